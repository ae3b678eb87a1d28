/** Reads the latency of requests from INFO, and finds whether clients wait too long, and for what. */
import { type WaitCause, waitCauses } from '../base/wait-causes.ts';
import { type Fields, pairsOf, rowsNamed } from './info-fields.ts';
import type { Problem } from './problem.ts';
import { percentText, timeText } from './wording.ts';

export interface Waits {
  readonly count: number;
  readonly us: number;
  /** Of the requests that took `latency-target` or longer. */
  readonly slowCount: number;
  readonly slowUs: number;
}

export interface RequestLatency {
  readonly targetUs: number;
  /** The oldest request that is not answered yet. */
  readonly oldest: { readonly us: number; readonly cause: WaitCause };
  readonly total: Waits;
  readonly causes: readonly (Waits & { readonly cause: WaitCause })[];
  readonly replicas: readonly (Waits & { readonly address: string })[];
}

/** `replica` is the address of the one that requests wait for. */
export type LatencyProblem = Problem & { readonly replica?: string };

/** Fewer slow requests are chance, unless they have taken so long together. */
const [slowCountMin, slowUsMin] = [3, 1e6];
/** Slow requests matter from this share of all requests on, or from this share of the time that clients have waited. */
const [requestShareMin, timeShareMin] = [0.01, 0.5];
/** The disk and replicas delay every write. So they are slow already if so many waits take this share of the target on average. */
const [steadyCountMin, steadyShare] = [20, 0.2];

const phrases: Readonly<Record<WaitCause, string>> = {
  door: 'in an I/O thread', shard: 'waiting for a shard', execution: 'in execution',
  disk: 'waiting for the disk', replicas: 'waiting for replicas', forwarding: 'waiting for another node',
};
const findCommands = 'SLOWLOG GET shows long commands and scripts once they have ended. If there are none, look for a lack of CPU time.';
const remedies: Readonly<Record<WaitCause, string>> = {
  door: 'Look for CLIENT PAUSE, rate limits (INFO throttling) and a lack of CPU time. If I/O threads are busy, raise io-threads.',
  shard: findCommands,
  execution: findCommands,
  disk: 'Find what else uses the disk, or move the data to a faster one. With appendfsync everysec, replies do not wait for syncs.',
  replicas: 'INFO requests has the time of each replica. If all are quick, the replication stream waits for a slow command or for the main thread.',
  forwarding: 'Look at the node that has the data, and at the network to it.',
};

/** Returns the latency of the last ten seconds, or that since the reading `before`. Without the fields, all its figures are 0. */
export function requestLatencyOf(info: Fields, before?: Fields): RequestLatency {
  const prefix = before === undefined ? 'request' : 'requeststat';
  const named = (name: string): Waits => waitsOf(pairsOf(info.get(`${prefix}_${name}`) ?? ''), pairsOf(before?.get(`${prefix}_${name}`) ?? ''));
  const replicasOf = (fields: Fields = new Map()): Map<string, Fields> =>
    new Map(rowsNamed(fields, new RegExp(`^${prefix}_replica\\d+$`)).map((row) => [row.get('address')!, row]));
  const oldest = pairsOf(info.get('oldest_request') ?? '');
  return {
    targetUs: 1000 * Number(info.get('latency_target_ms') ?? 0),
    oldest: { us: Number(oldest.get('usec') ?? 0), cause: waitCauses.find((cause) => cause === oldest.get('cause')) ?? 'door' },
    total: named('total'),
    causes: waitCauses.map((cause) => ({ cause, ...named(cause) })),
    replicas: Array.from(replicasOf(info), ([address, row]) => ({ address, ...waitsOf(row, replicasOf(before).get(address)) })),
  };
}

export function latencyProblems(latency: RequestLatency): LatencyProblem[] {
  const { targetUs, oldest: { us, cause } } = latency;
  if (targetUs === 0) return [];
  const found = problemsOfAnswered(latency);
  if (found.length > 0 || us < Math.max(targetUs, slowUsMin)) return found;
  return [problemOf(cause, `A request has had no reply for ${timeText(us)}, and is still ${phrases[cause]}.`)];
}

/** Whether requests wait for a node that the problem does not name, such as a replica that has confirmed nothing. */
export function waitsForUnnamedNode({ summary }: Problem): boolean {
  return summary.endsWith(phrases.replicas) || summary.endsWith(phrases.forwarding);
}

function problemsOfAnswered({ targetUs, total, causes, replicas }: RequestLatency): LatencyProblem[] {
  const isSteady = ({ count, us }: Waits): boolean => count >= steadyCountMin && us / count >= steadyShare * targetUs;
  const hasSlow = hasManySlow(total);
  const timeOf = ({ us, slowUs }: Waits): number => (hasSlow ? slowUs : us);
  const worst = causes.toSorted((a, b) => timeOf(b) - timeOf(a))[0]!;
  const { cause } = worst;
  if (!(hasSlow || ((cause === 'disk' || cause === 'replicas') && isSteady(worst)))) return [];

  const extent = hasSlow ? `${slowText(total, 'requests', targetUs)}.` : `Requests took ${timeText(total.us / total.count)} on average.`;
  const evidence = `${extent} They spent ${percentText(timeOf(worst) / timeOf(total))} of that time ${phrases[cause]}.`;
  const problem = problemOf(cause, evidence);
  const longestUs = Math.max(...replicas.map(({ us }) => us));
  const culprits = cause === 'replicas' ? replicas.filter((each) => each.us >= longestUs / 2 && (hasManySlow(each) || isSteady(each))) : [];
  if (culprits.length === 0) return [problem];
  return culprits.toSorted((a, b) => b.us - a.us).map((replica) => ({
    ...problem, code: 'slow-replica', replica: replica.address, summary: `writes wait for the slow replica ${replica.address}`,
    evidence: `${evidence} ${confirmationsText(replica, targetUs)}.`,
    detail: "Look at that replica's CPU time, disk and network. With sync-eligible no on it, writes do not wait for it, and it cannot be elected: " +
      'keep another replica that can.',
  }));
}

function problemOf(cause: WaitCause, evidence: string): Problem {
  const problem = { level: 'slow', scope: 'node', evidence, detail: remedies[cause] } as const;
  if (cause === 'disk') return { ...problem, code: 'slow-disk', summary: 'replies wait for a slow disk' };
  return { ...problem, code: cause === 'forwarding' ? 'slow-forwarding' : 'slow-requests', summary: `requests spend too long ${phrases[cause]}` };
}

function waitsOf(row: Fields, before: Fields | undefined): Waits {
  // The counts begin anew with CONFIG RESETSTAT.
  const base = Number(before?.get('count')) <= Number(row.get('count')) ? before : undefined;
  const figure = (name: string): number => Math.max(0, Number(row.get(name) ?? 0) - Number(base?.get(name) ?? 0));
  return { count: figure('count'), us: figure('usec'), slowCount: figure('slow_count'), slowUs: figure('slow_usec') };
}

function hasManySlow({ count, us, slowCount, slowUs }: Waits): boolean {
  return (slowCount >= slowCountMin || slowUs >= slowUsMin) && (slowCount >= requestShareMin * count || slowUs >= timeShareMin * us);
}

function confirmationsText(replica: Waits, targetUs: number): string {
  if (hasManySlow(replica)) return slowText(replica, 'confirmations of this replica', targetUs);
  return `This replica took ${timeText(replica.us / replica.count)} to confirm a write`;
}

function slowText({ count, slowCount, slowUs }: Waits, what: string, targetUs: number): string {
  return `${slowCount} of ${count} ${what} took over ${timeText(targetUs)}, on average ${timeText(slowUs / slowCount)}`;
}
