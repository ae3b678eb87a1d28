/** From 8 GiB on, an Int32 index into an arena no longer fits into an int32. */
import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { List } from '../../../src/keyspace/candidates.ts';
import { Arena, type ArenaSize } from '../../../src/memory/arena.ts';
import { AddressList } from '../../../src/structures/address-list.ts';
import { CommandBench } from '../commands/command-bench.ts';
import { EvictionRig } from '../shard/eviction-rig.ts';

const makeArena = (size: ArenaSize) => Arena.create({ ...size, firstByte: 2 ** 33 });

test('a database counts its bytes', () => {
  const bench = new CommandBench({ makeArena });
  bench.run('HSET key name value');
  expect(bench.keyspaces[0]!.accounts.usedBytes(0)).toBeGreaterThan(0);
  bench.keyspaces[0]!.accounts.check();
});

test('ARLASTITEMS finds the elements', () => {
  const bench = new CommandBench({ makeArena });
  bench.run('ARINSERT key x y');
  expect(bench.read('ARLASTITEMS key 2')).toEqual(['x', 'y']);
});

test('a cache draws its candidates from all keys', () => {
  const { bench } = new EvictionRig('allkeys-lru', 16, { makeArena });
  for (let i = 0; i < 3000; i++) bench.run(`SET {06S}${i} value`);
  const drawn = new AddressList();
  bench.keyspaces[0]!.candidates.sample(0, List.evict, 10, new Random(1), drawn);
  // The first and the last run of three keys may be cut short.
  expect(drawn.length).toBeGreaterThanOrEqual(8);
});
