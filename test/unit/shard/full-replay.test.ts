/** An AOF loads as long as its data fits, also where clients' writes are refused for lack of spare room. */
import { expect, it } from 'vitest';
import { Clock } from '../../../src/base/clock.ts';
import { keySlot } from '../../../src/base/crc16.ts';
import { Random } from '../../../src/base/random.ts';
import { flagsOf } from '../../../src/commands/table/table.ts';
import { Purpose } from '../../../src/memory/arena.ts';
import { ChunkWriter } from '../../../src/persistence/load-chunk.ts';
import { ShardOrders } from '../../../src/shard/shard-orders.ts';
import { CommandBench } from '../commands/command-bench.ts';
import { ShardRig } from './shard-rig.ts';

it('replays a write into the spare room of an arena', () => {
  const bench = new CommandBench({ maxBytes: 2 ** 26 });
  const { keyspaces, stats, control } = bench;
  const { arena } = keyspaces[0]!;
  while (arena.hasRoom(0)) arena.alloc(2 ** 16, Purpose.index);
  expect(bench.run('RPUSH k v')).toMatch(/^-OOM/);

  const writer = new ChunkWriter(1);
  const bytes = Buffer.from('RPUSH k v');
  writer.begin(new SharedArrayBuffer(2 ** 22));
  writer.apply({ db: 0, bytes, index: Int32Array.of(0, 5, 6, 1, 8, 1), argc: 3 }, keySlot(bytes, 6, 1));
  const { memory, sections } = writer.end();
  const context = { keyspaces, stats, control, random: new Random(1), flagsOf, own: 0 };
  const rig = new ShardRig();
  const parts = { clock: new Clock(), room: rig.shard.memory.room };
  const orders = new ShardOrders(keyspaces[0]!, rig.log, rig.taps, context, parts);
  const plan = { origin: 'log', path: 'aof', databaseCount: 16, skipsUnreadable: false } as const;
  const answer = orders.execute({ order: 'store-chunk', number: 1, plan, memory, first: sections[0]!.firsts[0]!, forMs: 1 });

  expect(answer.failure).toBeUndefined();
  expect(bench.run('LLEN k')).toBe(':1\r\n');
  expect(bench.run('RPUSH k v')).toMatch(/^-OOM/);
});
