import { expect, test } from 'vitest';
import { Random } from '../../../../src/base/random.ts';
import { seed } from '../../base/seed.ts';
import { CommandBench } from '../command-bench.ts';

type Model = Map<string, number>;

const models: Record<string, (a: Model, b: Model) => [string, number][]> = {
  ZUNION: (a, b) => [...new Map([...a, ...b]).keys()].map((name) => [name, (a.get(name) ?? 0) + (b.get(name) ?? 0)]),
  ZINTER: (a, b) => [...a].filter(([name]) => b.has(name)).map(([name, score]) => [name, score + b.get(name)!]),
  ZDIFF: (a, b) => [...a].filter(([name]) => !b.has(name)),
};

function fill(bench: CommandBench, random: Random, key: string, count: number): Model {
  const model: Model = new Map();
  const longName = random.below(3) === 0 ? 'x'.repeat(65) : 'x';
  for (let i = 0; i < count; i++) model.set(['', 'm'][random.below(2)]! + random.below(count), random.below(9) - 4);
  model.set(longName, 1);
  bench.run(['DEL', key]);
  bench.run(['ZADD', key, ...[...model].flatMap(([name, score]) => [String(score), name])]);
  return model;
}

test.each(Object.keys(models))(`%s and its STORE agree with a plain model (seed ${seed})`, (name) => {
  const bench = new CommandBench({ shards: 3 });
  const random = new Random(seed);
  for (const count of [1, 2, 3, 5, 20, 90, 130, 200, 600, 20_000, 4]) {
    const made = models[name]!(fill(bench, random, 'a', count), fill(bench, random, 'b', count));
    made.sort(([a, ofA], [b, ofB]) => ofA - ofB || (a < b ? -1 : 1));
    const expected = made.flatMap(([member, score]) => [member, String(score)]);
    expect(bench.read(`${name} 2 a b WITHSCORES`)).toEqual(expected);
    expect(bench.read(`${name}STORE a 2 a b`)).toBe(made.length);
    expect(bench.read('ZRANGE a 0 -1 WITHSCORES')).toEqual(expected);
    const isSmall = made.length <= 128 && made.every(([member]) => member.length <= 64);
    expect(bench.read('OBJECT ENCODING a')).toBe(made.length === 0 ? null : isSmall ? 'listpack' : 'skiplist');
  }
  bench.checkAndFlush();
});
