/** Lists of centroids, each a mean and a weight in two doubles: how they are sorted, and how neighbours are combined. */

/** Holds the left half of a merge, unless that is longer. */
const spare = new Float64Array(4096);

/** Sorts centroids by their means, and keeps the order of equal ones. The first `sortedCount` are in order already. */
export function sortCentroids(list: Float64Array, sortedCount: number): void {
  const sortedEnd = sortedCount * 2;
  if (sortedEnd === list.length) return;
  const buffer = list.length <= spare.length ? spare : new Float64Array(list.length);
  for (let run = 2; sortedEnd + run < list.length; run *= 2) {
    for (let start = sortedEnd; start + run < list.length; start += run * 2) {
      mergeRuns(list, start, start + run, Math.min(start + run * 2, list.length), buffer);
    }
  }
  mergeRuns(list, 0, sortedEnd, list.length, buffer);
}

/**
 * Combines neighbours of a sorted list into `target`, which may be the list itself, and returns how many centroids are left. A
 * centroid's weight is bounded by q(1 − q) at both of its ends, where q is the quantile, so the tails stay precise. To combine the
 * result again changes nothing.
 */
export function combineCentroids(list: Float64Array, total: number, compression: number, target: Float64Array): number {
  if (list.length === 0) return 0;
  const scale = compression / (2 * Math.PI * total * Math.log(total));
  let [mean, weight] = [list[0]!, list[1]!];
  let [weightBefore, end] = [0, 0];
  for (let at = 2; at < list.length; at += 2) {
    const [nextMean, nextWeight] = [list[at]!, list[at + 1]!];
    const joint = weight + nextWeight;
    const [from, to] = [weightBefore / total, (weightBefore + joint) / total];
    if (joint * scale <= Math.min(from * (1 - from), to * (1 - to))) {
      // The bound keeps the list sorted and finite, whatever the rounding.
      mean = Math.min(mean + ((nextMean - mean) * nextWeight) / joint, nextMean);
      weight = joint;
    } else {
      target[end++] = mean;
      target[end++] = weight;
      weightBefore += weight;
      mean = nextMean;
      weight = nextWeight;
    }
  }
  target[end++] = mean;
  target[end++] = weight;
  return end / 2;
}

function mergeRuns(list: Float64Array, start: number, middle: number, end: number, buffer: Float64Array): void {
  const leftLength = middle - start;
  for (let i = 0; i < leftLength; i++) buffer[i] = list[start + i]!;
  for (let left = 0, right = middle, to = start; left < leftLength; to += 2) {
    if (right < end && list[right]! < buffer[left]!) {
      list[to] = list[right++]!;
      list[to + 1] = list[right++]!;
    } else {
      list[to] = buffer[left++]!;
      list[to + 1] = buffer[left++]!;
    }
  }
}
