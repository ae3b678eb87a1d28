/**
 * Decides how healthy a node is, for the live page, `/health/ready`, the `status` commands and `tessera doctor` alike. It needs only the texts
 * of INFO, CLUSTER INFO and CLUSTER NODES, so it works for a Redis or Valkey too.
 */
import { archiveProblems, archiveStateOf } from './archive-state.ts';
import { clusterProblems } from './cluster-problems.ts';
import { plainReplicaProblems } from './fullness.ts';
import { groupProblems } from './group-problems.ts';
import { groupStateOf } from './group-state.ts';
import { type Fields, fieldsOf } from './info-fields.ts';
import { nodeProblems } from './node-problems.ts';
import { levels, needsRepair, type Problem } from './problem.ts';
import { latencyProblems, requestLatencyOf } from './request-latency.ts';
import { slowReplicaProblems } from './slow-links.ts';
import { stuckProblems } from './stuck-problems.ts';

export interface HealthFacts {
  /** INFO, with at least the `healthSections`. The default sections have them. */
  readonly info: string;
  /** CLUSTER INFO and CLUSTER NODES, for a node of a cluster. */
  readonly cluster?: { readonly info: string; readonly nodes: string } | undefined;
  /** An earlier INFO. With it, latency is that since then, and not that of the last ten seconds. */
  readonly before?: Fields;
}

export interface Health {
  /** Whether clients can be sent to the node: no problem has the level `down`. */
  readonly isReady: boolean;
  /** Whether nothing needs to be repaired: the node is at most slow, or there is advice. */
  readonly isWell: boolean;
  /** The worst comes first. */
  readonly problems: readonly Problem[];
}

export const healthSections = ['clients', 'memory', 'persistence', 'replication', 'group', 'archive', 'audit', 'tls', 'requests', 'incidents', 'shards'] as const;

/** Problems that may have another one as their cause. They come behind the others of their level, in this order. */
const symptoms = [
  'growing-key',
  'commands-failing', 'cache-misses', 'slow-command', 'lock-contention', 'cpu-starved', 'process-stalled',
  'slow-requests', 'slow-forwarding', 'doors-busy', 'shards-busy', 'main-thread-busy', 'not-examined',
];

export function healthOf({ info, cluster, before }: HealthFacts): Health {
  const fields = fieldsOf(info);
  const [group, archive] = [groupStateOf(fields), archiveStateOf(fields)];
  const found = [
    ...latencyProblems(requestLatencyOf(fields, before)),
    ...stuckProblems(fields),
    ...nodeProblems(fields),
    ...slowReplicaProblems(fields),
    ...plainReplicaProblems(fields),
    ...(archive === undefined ? [] : archiveProblems(archive)),
    ...(group === undefined ? [] : groupProblems(group)),
    ...(cluster === undefined ? [] : clusterProblems(fieldsOf(cluster.info), cluster.nodes)),
  ];
  return {
    isReady: found.every(({ level }) => level !== 'down'),
    isWell: found.every(({ level, code }) => !needsRepair(level, code)),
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

export function worstFirst<Found extends Problem>(problems: readonly Found[]): Found[] {
  return problems.toSorted((a, b) => levels.indexOf(a.level) - levels.indexOf(b.level) || symptoms.indexOf(a.code) - symptoms.indexOf(b.code));
}
