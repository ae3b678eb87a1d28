/** Repeats measurements, and summarises them. */

/** Returns the middle value, or the mean of the two middle ones; NaN if there are none. */
export function median(values: readonly number[]): number {
  const sorted = [...values].toSorted((a, b) => a - b);
  const middle = sorted.length >> 1;
  if (sorted.length % 2 === 1) return sorted[middle]!;
  return sorted.length === 0 ? Number.NaN : (sorted[middle - 1]! + sorted[middle]!) / 2;
}

/**
 * Compares measurements that were taken in turn, and returns the median of the ratios within each turn. If a
 * shared machine is slower for a while, that affects both in the same way.
 */
export function medianRatio(ones: readonly number[], others: readonly number[]): number {
  return median(ones.map((one, turn) => one / others[turn]!));
}

/** Returns the smallest value that `fraction` of all values do not exceed; NaN if there are none. */
export function quantile(values: readonly number[], fraction: number): number {
  const sorted = [...values].toSorted((a, b) => a - b);
  return sorted[Math.max(0, Math.ceil(fraction * sorted.length) - 1)] ?? Number.NaN;
}

/** Measures all subjects in each round, in alternating order. Returns the results by subject and round. */
export async function byTurns<S, R>(
  subjects: readonly S[],
  rounds: number,
  measure: (subject: S, index: number) => Promise<R>,
): Promise<R[][]> {
  const results = subjects.map((): R[] => []);
  for (let turn = 0; turn < rounds; turn++) {
    const order = [...subjects.entries()];
    for (const [i, subject] of turn % 2 === 0 ? order : order.toReversed()) results[i]!.push(await measure(subject, i));
  }
  return results;
}
