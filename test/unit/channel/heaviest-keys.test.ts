/** The heaviest of many keys are found in a table that holds few, among random traffic whose true weights are known. */
import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { HeaviestKeys, nameBytesMax } from '../../../src/channel/heaviest-keys.ts';
import { KeyHash } from '../../../src/structures/key-hash.ts';
import { roundsOf } from '../../support/long-run.ts';
import { seed } from '../base/seed.ts';
import { twoViews } from './two-views.ts';

const hash = new KeyHash(1, 2);

function emptyTable(): HeaviestKeys {
  return twoViews((layout) => new HeaviestKeys(layout))[0];
}

function add(table: HeaviestKeys, name: string, weight: number): void {
  const bytes = Buffer.from(`..${name}`);
  table.add(bytes, 2, bytes.length - 2, hash.hash(bytes, 2, bytes.length - 2), Float64Array.of(weight));
}

function listed(table: HeaviestKeys, count = 2000): [string, number][] {
  return table.list(count).map(({ name, weight }) => [Buffer.from(name).toString(), weight]);
}

test('few keys have their exact weights, the heaviest first', () => {
  const table = emptyTable();
  for (const [name, weight] of [['a', 1], ['', 2.5], ['b', 10], ['a', 3]] as const) add(table, name, weight);
  expect(listed(table)).toEqual([['b', 10], ['a', 4], ['', 2.5]]);
  expect(listed(table, 1)).toEqual([['b', 10]]);
  table.fade(0.5);
  expect(listed(table)).toEqual([['b', 5], ['a', 2], ['', 1.25]]);
  table.clear();
  expect(listed(table)).toEqual([]);
});

test(`hot keys are found among 100,000 others, and none is said to be hotter than it is (seed ${seed})`, () => {
  const random = new Random(seed);
  const table = emptyTable();
  const weights = new Map<string, number>();
  const hot = Array.from({ length: 20 }, (_, i) => `hot:${i}`);
  const useCount = roundsOf(300_000);
  for (let i = 0; i < useCount; i++) {
    // Each hot key has between 0.5 and 1.5 % of the traffic.
    const name = random.below(5) === 0 ? hot[Math.floor((random.below(20) + random.below(20)) / 2)]! : `key:${random.below(100_000)}`;
    const weight = 1 + random.below(3);
    weights.set(name, (weights.get(name) ?? 0) + weight);
    add(table, name, weight);
  }
  const told = listed(table);
  expect(told.filter(([name, weight]) => weight > weights.get(name)!)).toEqual([]);
  const hottest = [...weights].filter(([, weight]) => weight > 2 * useCount * 0.005).map(([name]) => name);
  expect(hottest.length).toBeGreaterThan(10);
  expect(hottest.filter((name) => !told.slice(0, 20).some(([each]) => each === name))).toEqual([]);
  for (const name of hottest) expect(told.find(([each]) => each === name)![1]).toBeGreaterThan(weights.get(name)! * 0.8);
});

test('long names are told by their beginning, and stay apart', () => {
  const table = emptyTable();
  const beginning = 'n'.repeat(nameBytesMax);
  add(table, `${beginning}one`, 1);
  add(table, `${beginning}two`, 2);
  add(table, beginning, 4);
  expect(listed(table)).toEqual([[beginning, 4], [beginning, 2], [beginning, 1]]);
});
