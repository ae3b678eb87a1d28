/** Compares set algebra with a naive model, for numbers of keys on both sides of those whose inputs are kept. */
import { expect, test } from 'vitest';
import { Random } from '../../../../src/base/random.ts';
import { sortBySize } from '../../../../src/commands/call/inputs.ts';
import { seed } from '../../base/seed.ts';
import { CommandBench } from '../command-bench.ts';

const keyCounts = [1, 2, 3, 5, 16, 17, 40, 3, 2, 16];
const sorted = (members: unknown) => (members as unknown[]).map(String).toSorted();

/** Fills keys of which each has most of the members. Returns the scores by member for each. */
function fill(bench: CommandBench, random: Random, count: number, hasSortedSets: boolean): Map<string, number>[] {
  const [prefix, size] = [['', 'm'][random.below(2)], [8, 300][random.below(2)]!];
  return Array.from({ length: count }, (_, key) => {
    const isSorted = hasSortedSets && random.below(2) === 0;
    const kept = Array.from({ length: size }, (__, i) => `${prefix}${i}`).filter(() => random.below(count + 1) > 0);
    const scores = new Map(kept.map((member) => [member, isSorted ? random.below(9) : 1]));
    bench.run(['DEL', `k${key}`]);
    if (random.below(4 * count) === 0 || kept.length === 0) return new Map();
    const words = isSorted ? [...scores].flatMap(([member, score]) => [String(score), member]) : kept;
    bench.run([isSorted ? 'ZADD' : 'SADD', `k${key}`, ...words]);
    return scores;
  });
}

function resultsOf(inputs: Map<string, number>[]): [operation: string, members: string[]][] {
  const all = [...new Set(inputs.flatMap((input) => [...input.keys()]))];
  return [
    ['UNION', all],
    ['INTER', all.filter((member) => inputs.every((input) => input.has(member)))],
    ['DIFF', all.filter((member) => inputs.every((input, i) => input.has(member) === (i === 0)))],
  ];
}

test('sets are combined as the model does', () => {
  const [bench, random] = [new CommandBench({ shards: 3 }), new Random(seed)];
  for (const count of [...keyCounts, ...keyCounts]) {
    const inputs = fill(bench, random, count, false);
    const keys = inputs.map((_, key) => `k${key}`);
    for (const [operation, members] of resultsOf(inputs)) {
      expect(sorted(bench.read([`S${operation}`, ...keys]))).toEqual(sorted(members));
      expect(bench.read([`S${operation}CARD`, String(count), ...keys])).toBe(members.length);
      expect(bench.read([`S${operation}CARD`, String(count), ...keys, 'LIMIT', '2'])).toBe(Math.min(2, members.length));
      bench.run([`S${operation}STORE`, 'result', ...keys]);
      expect(sorted(bench.read('SMEMBERS result'))).toEqual(sorted(members));
    }
  }
  bench.checkAndFlush();
});

test('sorted sets and sets are combined as the model does, and no weight outlives its call', () => {
  const [bench, random] = [new CommandBench({ shards: 3 }), new Random(seed)];
  for (const count of [...keyCounts, ...keyCounts]) {
    const inputs = fill(bench, random, count, true);
    const keys = [String(count), ...inputs.map((_, key) => `k${key}`)];
    for (const [operation, members] of resultsOf(inputs)) {
      for (const hasWeights of operation === 'DIFF' ? [false] : [true, false]) {
        const weights = inputs.map(() => (hasWeights ? random.below(5) : 1));
        const scoreOf = (member: string) =>
          inputs.reduce((sum, input, i) => sum + (input.get(member) ?? 0) * weights[i]!, 0);
        const options = hasWeights ? ['WEIGHTS', ...weights.map(String)] : [];
        const expected = sorted(members).toSorted((a, b) => scoreOf(a) - scoreOf(b));
        expect(bench.read([`Z${operation}`, ...keys, ...options, 'WITHSCORES'])).toEqual(
          expected.flatMap((member) => [member, String(scoreOf(member))]),
        );
      }
    }
    expect(bench.read(['ZINTERCARD', ...keys])).toBe(resultsOf(inputs)[1]![1].length);
  }
  bench.checkAndFlush();
});

test.each([3, 16, 17, 50])('of %i inputs, those of one size keep their order', (count) => {
  const random = new Random(seed);
  for (const [first, direction] of [
    [0, 1],
    [0, -1],
    [1, -1],
  ] as const) {
    const inputs = Array.from({ length: count }, (_, i) => ({ i, size: random.below(4) }));
    const rest = inputs.slice(first).toSorted((a, b) => (a.size - b.size) * direction);
    const expected = [...inputs.slice(0, first), ...rest];
    sortBySize(inputs, first, direction);
    expect(inputs).toEqual(expected);
  }
});

test('a result that is only answered takes no memory for the name of a key', () => {
  const bench = new CommandBench({ maxBytes: 2 ** 23 });
  bench.run('SADD s 1 2');
  expect(bench.read(['SUNION', 'k'.repeat(9e6), 's'])).toEqual(['1', '2']);
});
