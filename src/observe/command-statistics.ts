/**
 * Calls, times and latency histograms for each command, summed over the shards and the door. Commands that share a name (the
 * hidden parts of DEBUG) count as one.
 */
import { bucketUpperUs, histogramBuckets, type ShardStats } from '../channel/shard-stats.ts';

const bucketsPerOctave = 4;
/** What ShardStats.addCalls sums up for each command. */
const figureCount = 4;

export interface CommandCount {
  readonly name: string;
  readonly calls: number;
  readonly us: number;
  readonly rejected: number;
  readonly failed: number;
}

export interface Histogram {
  readonly name: string;
  readonly total: number;
  /** The number of calls in each bucket (channel/shard-stats.ts). */
  readonly buckets: Float64Array;
}

export class CommandStatistics {
  readonly #stats: readonly ShardStats[];
  readonly #namesById: readonly string[];
  /** The ids of the commands with each name, in the order of the table. */
  readonly #idsByName: ReadonlyMap<string, readonly number[]>;
  readonly #sums: Float64Array;

  constructor(stats: readonly ShardStats[], namesById: readonly string[]) {
    this.#stats = stats;
    this.#namesById = namesById;
    this.#idsByName = Map.groupBy(namesById.keys(), (id) => namesById[id]!);
    this.#sums = new Float64Array(namesById.length * figureCount);
  }

  /** Returns the counts of every command that was called or refused. */
  counts(): CommandCount[] {
    const sums = this.#sums.fill(0);
    for (const stats of this.#stats) stats.addCalls(sums);
    const byName = new Map<string, { -readonly [Figure in keyof CommandCount]: CommandCount[Figure] }>();
    for (let at = 0; at < sums.length; at += figureCount) {
      if (!(sums[at]! + sums[at + 2]! + sums[at + 3]! > 0)) continue;
      const name = this.#namesById[at / figureCount]!;
      const sum = byName.get(name) ?? { name, calls: 0, us: 0, rejected: 0, failed: 0 };
      sum.calls += sums[at]!;
      sum.us += sums[at + 1]!;
      sum.rejected += sums[at + 2]!;
      sum.failed += sums[at + 3]!;
      byName.set(name, sum);
    }
    return [...byName.values()];
  }

  /** Returns the histograms of the commands that have latencies, or of the wanted ones among them. */
  histograms(wanted?: ReadonlySet<string>): Histogram[] {
    const idOf = (name: string): number => this.#idsByName.get(name)?.[0] ?? -1;
    const names = wanted === undefined ? this.counts().map(({ name }) => name) :
      [...wanted].filter((name) => idOf(name) >= 0).toSorted((a, b) => idOf(a) - idOf(b));
    return names.map((name) => this.histogramOf(name)).filter(({ total }) => total > 0);
  }

  histogramOf(name: string): Histogram {
    const buckets = new Float64Array(histogramBuckets);
    for (const id of this.#idsByName.get(name)!) for (const stats of this.#stats) stats.addLatencies(id, buckets);
    let total = 0;
    for (let i = 0; i < histogramBuckets; i++) total += buckets[i]!;
    return { name, total, buckets };
  }

  /**
   * Returns how many of a histogram's calls took less than 1, 2, 4, … microseconds. Bounds at which the number does not rise are
   * left out.
   */
  cumulativeCounts({ buckets }: Histogram): { readonly us: number; readonly count: number }[] {
    const steps: { us: number; count: number }[] = [];
    let seen = 0;
    let told = 0;
    for (const [bucket, count] of buckets.entries()) {
      seen += count;
      const isBound = bucket % bucketsPerOctave === 0 || bucket === histogramBuckets - 1;
      if (!isBound || seen === told) continue;
      told = seen;
      steps.push({ us: Math.round(bucketUpperUs(bucket)), count: seen });
    }
    return steps;
  }
}

/** Returns the latency in microseconds that `percentile` percent of the calls did not exceed, as exactly as the buckets allow. */
export function percentileUs({ total, buckets }: Histogram, percentile: number): number {
  const wanted = Math.max(1, Math.floor((percentile / 100) * total + 0.5));
  let seen = 0;
  for (let bucket = 0; bucket < buckets.length; bucket++) {
    seen += buckets[bucket]!;
    if (seen >= wanted) return bucketUpperUs(bucket);
  }
  return bucketUpperUs(histogramBuckets - 1);
}
