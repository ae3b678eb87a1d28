/**
 * Decides how healthy a node is, for the live page, `/health/ready`, the `status` commands and `tessera doctor` alike. It needs only the texts
 * of INFO, CLUSTER INFO and CLUSTER NODES, so it works for a Redis or Valkey too.
 */
import { archiveProblems, archiveStateOf } from './archive-state.ts';
import { clusterProblems } from './cluster-problems.ts';
import { commandProblems } from './command-problems.ts';
import { groupProblems } from './group-problems.ts';
import { groupStateOf } from './group-state.ts';
import { type Fields, fieldsOf } from './info-fields.ts';
import { loadProblems, starvationProblems } from './load-problems.ts';
import { nodeProblems } from './node-problems.ts';
import { levels, needsRepair, type Problem } from './problem.ts';
import { latencyProblems, requestLatencyOf } from './request-latency.ts';
import type { Watch } from './watch.ts';

export interface HealthFacts {
  /** INFO, with at least the `healthSections`. The default sections have them. */
  readonly info: string;
  /** CLUSTER INFO and CLUSTER NODES, for a node of a cluster. */
  readonly cluster?: { readonly info: string; readonly nodes: string } | undefined;
  /** What has happened in the seconds up to `info`. With it, causes are found in the node's load too. */
  readonly watch?: Watch;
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
const symptoms = ['slow-command', 'cpu-starved', 'slow-requests', 'slow-forwarding', 'doors-busy', 'shards-busy', 'main-thread-busy', 'not-examined'];
/** What in the load may explain slow requests. */
const burdens = new Set(['keys-command', 'large-read', 'connection-storm', 'evicting', 'hot-key']);

export function healthOf({ info, cluster, watch }: HealthFacts): Health {
  const fields = fieldsOf(info);
  const [group, archive] = [groupStateOf(fields), archiveStateOf(fields)];
  const found = [
    ...speedProblems(fields, watch),
    ...nodeProblems(fields),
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

function speedProblems(info: Fields, watch: Watch | undefined): Problem[] {
  const ofLatency = latencyProblems(requestLatencyOf(info, watch?.before));
  if (watch === undefined) return ofLatency;
  const ofLoad = [...commandProblems(watch), ...loadProblems(watch), ...(ofLatency.length > 0 ? starvationProblems(watch) : [])];
  const lacksCause = ofLatency.some(({ code }) => symptoms.includes(code));
  return [...ofLoad.map((problem): Problem => (lacksCause && burdens.has(problem.code) ? { ...problem, level: 'slow' } : problem)), ...ofLatency];
}
