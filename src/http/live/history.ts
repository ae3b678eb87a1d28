/** The points of the page's charts. One is recorded every few seconds from the start of the node on, so that a page opens with the last hour. */
import { type Fields, fieldsOf, pairsOf, rowsNamed } from '../../health/info-fields.ts';

/** INFO at a moment of the process's uptime. */
export interface Reading {
  readonly fields: Fields;
  readonly atMs: number;
}

/** The node between two readings. Rates are for a second. */
export interface Point {
  readonly atMs: number;
  readonly commands: number;
  /** Error replies without MOVED and ASK, which are `redirects`. */
  readonly errors: number;
  readonly redirects: number;
  /** The mean time of execution; null without commands. */
  readonly commandUs: number | null;
  /** The mean time from the read of a request to its reply; null without requests. */
  readonly requestUs: number | null;
  /** The share of reads that found their key; null without reads. */
  readonly hitPercent: number | null;
  readonly receivedBytes: number;
  readonly sentBytes: number;
  readonly usedBytes: number;
  readonly keys: number;
  readonly clients: number;
}

export const historyPeriodMs = 5000;
export const historySections = ['clients', 'memory', 'stats', 'errorstats', 'requeststats', 'keyspace'] as const;
export const redirectKinds = ['MOVED', 'ASK'];
const pointsMax = 3_600_000 / historyPeriodMs;

export class History {
  readonly points: Point[] = [];
  latest: Reading | undefined;

  /** Takes INFO with the `historySections`. */
  record(info: string, atMs: number): void {
    const reading = { fields: fieldsOf(info), atMs };
    if (this.latest !== undefined) this.points.push(pointOf(reading, this.latest));
    if (this.points.length > pointsMax) this.points.shift();
    this.latest = reading;
  }
}

export function pointOf(now: Reading, before: Reading): Point {
  const rate = (name: string): number => rateOf(now, before, name);
  const redirects = redirectKinds.reduce((sum, kind) => sum + rateOf(now, before, `errorstat_${kind}`, 'count'), 0);
  const [commands, hits, misses] = [rate('total_commands_processed'), rate('keyspace_hits'), rate('keyspace_misses')];
  const requests = rateOf(now, before, 'requeststat_total', 'count');
  return {
    atMs: now.atMs, commands, errors: Math.max(0, rate('total_error_replies') - redirects), redirects,
    commandUs: commands === 0 ? null : rate('eventloop_duration_cmd_sum') / commands,
    requestUs: requests === 0 ? null : rateOf(now, before, 'requeststat_total', 'usec') / requests,
    hitPercent: hits + misses === 0 ? null : 100 * (hits / (hits + misses)),
    receivedBytes: rate('total_net_input_bytes'), sentBytes: rate('total_net_output_bytes'),
    usedBytes: Number(now.fields.get('used_memory')), keys: sumOfDatabases(now.fields, 'keys'), clients: Number(now.fields.get('connected_clients')),
  };
}

/** Returns how fast a counter grows in a second. It is a field, or the `part` of a field such as `calls=3,usec=9`. */
export function rateOf(now: Reading, before: Reading, name: string, part?: string): number {
  const [count = 0, earlier = 0] = [now, before].map(({ fields }) =>
    Number((part === undefined ? fields.get(name) : pairsOf(fields.get(name) ?? '').get(part)) ?? 0));
  // Counters begin anew with CONFIG RESETSTAT.
  return (1000 * (count < earlier ? count : count - earlier)) / Math.max(1, now.atMs - before.atMs);
}

export function sumOfDatabases(fields: Fields, part: 'keys' | 'expires'): number {
  return rowsNamed(fields, /^db\d+$/).reduce((sum, row) => sum + Number(row.get(part)), 0);
}
