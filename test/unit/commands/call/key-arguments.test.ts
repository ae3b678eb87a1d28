import { expect, test } from 'vitest';
import { keySlot } from '../../../../src/base/crc16.ts';
import { KeyArguments } from '../../../../src/commands/call/key-arguments.ts';
import { CommandBench } from '../command-bench.ts';

test('a key is looked up again only after a change of its shard, in another database, or by another command', () => {
  const bench = new CommandBench({ shards: 1 });
  const keyspace = bench.keyspaces[0]!;
  const bytes = Buffer.from('k');
  const slot = keySlot(bytes, 0, 1);
  const call = {
    db: 0,
    argc: 3,
    shardCount: 1,
    foundArgument: 0,
    bytes,
    offset: () => 0,
    length: () => 1,
    lookUp: (): number => keyspace.find(call.db, slot, bytes, 0, 1),
  };
  const keys = new KeyArguments();
  for (const line of [
    'DEL k',
    'SET k v',
    `SET k ${'v'.repeat(200)}`,
    'EXPIRE k 100',
    'DEL k',
    'SADD k a',
    'MOVE k 1',
  ]) {
    bench.run(line);
    expect(keys.find(call, keyspace, slot, 2)).toBe(call.lookUp());
    expect(keys.of(call, 2)).toMatchObject({ slot, entry: call.lookUp(), tableVersion: keyspace.table.version });
  }
  call.db = 1;
  expect(keys.find(call, keyspace, slot, 2)).toBeGreaterThan(0);
  call.foundArgument = 0;
  expect(keys.of(call, 2).tableVersion).toBe(-1);
  bench.checkAndFlush();
});
