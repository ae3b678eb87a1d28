/** Works out how long commands took in the last second, from what LATENCY HISTOGRAM has counted since the start. */

/** The number of calls by the least power of two in microseconds that they did not exceed. */
export type Buckets = ReadonlyMap<number, number>;

export interface Latencies {
  readonly medianUs: number;
  readonly p99Us: number;
}

/** Reads the reply, whose counts are cumulative, and sums over all commands. */
export function bucketsOf(reply: unknown): Buckets {
  const sums = new Map<number, number>();
  if (!Array.isArray(reply)) return sums;
  for (let i = 1; i < reply.length; i += 2) {
    const steps = (reply[i] as readonly unknown[])[3] as readonly string[];
    let seen = 0;
    for (let j = 0; j < steps.length; j += 2) {
      const [us, count] = [Number(steps[j]), Number(steps[j + 1])];
      sums.set(us, (sums.get(us) ?? 0) + count - seen);
      seen = count;
    }
  }
  return sums;
}

/** Returns the median and the latency that 99 of 100 calls did not exceed; null if there were no calls. */
export function latenciesSince(now: Buckets, before: Buckets): Latencies | null {
  const fresh = [...now]
    .map(([us, count]) => [us, count - (before.get(us) ?? 0)] as const)
    .filter(([, count]) => count > 0)
    .toSorted(([a], [b]) => a - b);
  const total = fresh.reduce((sum, [, count]) => sum + count, 0);
  return total === 0 ? null : { medianUs: percentile(fresh, total * 0.5), p99Us: percentile(fresh, total * 0.99) };
}

/** Within a bucket, calls are taken to be spread evenly. */
function percentile(buckets: readonly (readonly [us: number, count: number])[], rank: number): number {
  let seen = 0;
  for (const [us, count] of buckets) {
    if (seen + count >= rank) return us / 2 + (us / 2) * ((rank - seen) / count);
    seen += count;
  }
  return buckets.at(-1)![0];
}
