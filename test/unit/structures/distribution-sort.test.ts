/** Tests the distribution sort against a stable sort by comparisons. */
import { expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { DistributionSort } from '../../../src/structures/distribution-sort.ts';

const extremes = [-Infinity, Infinity, 0, -0, Number.MIN_VALUE, Number.MAX_VALUE, -Number.MAX_VALUE];
const compareTies = (i: number, j: number): number => (i % 3) - (j % 3);
const sorter = new DistributionSort();

it.each<[string, (random: Random) => number]>([
  ['even', (random) => random.below(1e6) / 7 - 5e4],
  ['few', (random) => random.below(5)],
  ['equal', () => 3],
  ['exponential', (random) => 1.5 ** random.below(1500)],
  ['tiny', (random) => random.below(9) * Number.MIN_VALUE],
  ['extreme', (random) => extremes[random.below(20)] ?? random.below(100)],
])('sorts %s keys, and keeps the order of equal elements', (_, keyOf) => {
  const random = new Random(1);
  for (const count of [0, 1, 2, 12, 13, 14, 100, 2000, 30]) {
    const keys = Array.from({ length: count }, () => keyOf(random));
    sorter.begin(count);
    sorter.keys.set(keys);
    sorter.sort(count, compareTies);
    const expected = [...keys.keys()].toSorted((i, j) => keys[i]! - keys[j]! || compareTies(i, j));
    expect([...sorter.order.subarray(0, count)]).toEqual(expected);
    sorter.end();
  }
});
