import { expect, it } from 'vitest';
import { CommandBench } from '../commands/command-bench.ts';

const usedBytes = ({ keyspaces }: CommandBench): number =>
  keyspaces.reduce((sum, { arena }) => sum + arena.usedBytes, 0);

const stateOf = (bench: CommandBench): unknown => [
  bench.run('KEYS *'),
  bench.keyspaces.map(({ dueTimes }) => [dueTimes.earliestMs(bench.db), dueTimes.firstSlot(bench.db)]),
];

it.each([1, 16])('a small database takes little memory beside its keys, with %i shards', (shards) => {
  const bench = new CommandBench({ shards });
  const emptyBytes = usedBytes(bench);
  bench.db = 3;
  bench.run('SET key:0 v EX 100');
  expect(usedBytes(bench) - emptyBytes).toBeLessThan(500);
  for (let i = 1; i < 1000; i++) bench.run(`SET key:${i} v EX 100`);
  expect(usedBytes(bench) - emptyBytes).toBeLessThan(170_000);
  bench.run('FLUSHDB ASYNC');
  bench.checkAndFlush();
});

it('a database keeps its keys, their order and their due times while its directory grows until it is dense', () => {
  const [dense, growing] = [0, 1].map((db) => Object.assign(new CommandBench({ shards: 3 }), { db }));
  for (let i = 1; i <= 8192; i++) {
    for (const bench of [dense!, growing!]) bench.run(`SET key:${i} v EX ${(i * 7919) % 10_007}`);
    if (i < 16 || (i & (i - 1)) !== 0) continue;
    expect(stateOf(growing!)).toEqual(stateOf(dense!));
    growing!.check();
  }
  expect(usedBytes(growing!)).toBe(usedBytes(dense!));
  growing!.checkAndFlush();
});
