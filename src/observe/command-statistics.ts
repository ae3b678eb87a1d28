/**
 * Calls, times and latency histograms for each command, summed over the shards and the door. Commands that share a name (the
 * hidden parts of DEBUG) count as one.
 */
import { bucketUpperUs, histogramBuckets, type ShardStats } from '../channel/shard-stats.ts';

const bucketsPerOctave = 4;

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

  constructor(stats: readonly ShardStats[], namesById: readonly string[]) {
    this.#stats = stats;
    this.#namesById = namesById;
    this.#idsByName = Map.groupBy(namesById.keys(), (id) => namesById[id]!);
  }

  /** Returns the counts of every command that was called or refused. */
  counts(): CommandCount[] {
    return this.#used().map(([name, ids]) => {
      const sum = { name, calls: 0, us: 0, rejected: 0, failed: 0 };
      for (const id of ids) {
        for (const stats of this.#stats) {
          const { calls, us, rejected, failed } = stats.calls(id);
          sum.calls += calls;
          sum.us += us;
          sum.rejected += rejected;
          sum.failed += failed;
        }
      }
      return sum;
    });
  }

  /** Returns the histograms of all wanted commands that have latencies. */
  histograms(isWanted: (name: string) => boolean = () => true): Histogram[] {
    return this.#used().filter(([name]) => isWanted(name)).map(([name, ids]) => {
      const buckets = new Float64Array(histogramBuckets);
      for (const id of ids) for (const stats of this.#stats) stats.addLatencies(id, buckets);
      return { name, total: buckets.reduce((sum, count) => sum + count, 0), buckets };
    }).filter(({ total }) => total > 0);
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

  /** Returns the names and ids of the commands that were called or rejected. Most never are, and to add up their zeros would take most of the time. */
  #used(): (readonly [string, readonly number[]])[] {
    const isUsed = new Uint8Array(this.#namesById.length);
    for (const stats of this.#stats) for (let id = 0; id < isUsed.length; id++) if (stats.hasCounted(id)) isUsed[id] = 1;
    const names = this.#namesById.filter((_, id) => isUsed[id] === 1);
    return Array.from(new Set(names), (name) => [name, this.#idsByName.get(name)!]);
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
