/**
 * Decides how healthy a node is, for the live page, `/health/ready` and the `status` commands alike. It reads the texts of INFO, CLUSTER INFO
 * and CLUSTER NODES and nothing else, so it works for a Redis or Valkey too.
 */
import { archiveProblems, archiveStateOf } from './archive-state.ts';
import { clusterProblems } from './cluster-problems.ts';
import { groupProblems } from './group-problems.ts';
import { groupStateOf } from './group-state.ts';
import { fieldsOf } from './info-fields.ts';
import { nodeProblems } from './node-problems.ts';
import { levels, type Problem } from './problem.ts';

export interface HealthFacts {
  /** INFO, with at least the `healthSections`. The default sections have them. */
  readonly info: string;
  /** CLUSTER INFO and CLUSTER NODES, for a node of a cluster. */
  readonly cluster?: { readonly info: string; readonly nodes: string } | undefined;
}

export interface Health {
  /** Whether clients can be sent to the node: no problem has the level `down`. */
  readonly isReady: boolean;
  /** Whether nothing needs to be repaired: there is at most advice. */
  readonly isWell: boolean;
  /** The worst comes first. */
  readonly problems: readonly Problem[];
}

export const healthSections = ['clients', 'memory', 'persistence', 'replication', 'group', 'archive', 'incidents', 'shards'] as const;

export function healthOf({ info, cluster }: HealthFacts): Health {
  const fields = fieldsOf(info);
  const [group, archive] = [groupStateOf(fields), archiveStateOf(fields)];
  const found = [
    ...nodeProblems(fields),
    ...(archive === undefined ? [] : archiveProblems(archive)),
    ...(group === undefined ? [] : groupProblems(group)),
    ...(cluster === undefined ? [] : clusterProblems(fieldsOf(cluster.info), cluster.nodes)),
  ];
  return {
    isReady: found.every(({ level }) => level !== 'down'),
    isWell: found.every(({ level }) => level === 'advice'),
    problems: worstFirst(found),
  };
}

/** Finds why the node serves no clients, or is a replica that does not keep up: without a link to its primary, or out of sync or with a failing disk in its group. */
export function findLag(facts: HealthFacts): Problem | undefined {
  const group = groupStateOf(fieldsOf(facts.info));
  // A primary whose disk fails still serves reads.
  const myself = group?.state === 'leading' ? undefined : group?.myself;
  return healthOf(facts).problems.find(({ level, code, nodeId }) =>
    level === 'down' || code === 'primary-link-down' || code === 'node-replacing' || (code.startsWith('member-') && nodeId === myself));
}

export function worstFirst(problems: readonly Problem[]): Problem[] {
  return problems.toSorted((a, b) => levels.indexOf(a.level) - levels.indexOf(b.level));
}
