import { expect, test } from 'vitest';
import { CommandBench } from '../command-bench.ts';

test('ranges of a large sorted set are whole in both directions, wherever they begin and end', () => {
  const bench = new CommandBench({ shards: 1 });
  const members = Array.from({ length: 700 }, (_, rank) => `member:${rank}`);
  bench.run(['ZADD', 'board', ...members.flatMap((member, rank) => [String(rank), member])]);
  for (const [start, stop] of [[0, 0], [0, 127], [0, 128], [5, 400], [443, 699], [0, 5000], [700, 800]] as const) {
    expect(bench.read(['ZRANGE', 'board', String(start), String(stop)])).toEqual(members.slice(start, stop + 1));
    expect(bench.read(['ZREVRANGE', 'board', String(start), String(stop)])).toEqual(members.toReversed().slice(start, stop + 1));
  }
  expect(bench.read(['ZREVRANGEBYSCORE', 'board', '9', '0', 'LIMIT', '20', '5'])).toEqual([]);
  bench.checkAndFlush();
});
