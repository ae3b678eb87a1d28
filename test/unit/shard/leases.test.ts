/** Tests when the transactions of leases that follow each other go into the files. */
import { beforeEach, expect, test } from 'vitest';
import { keySlot } from '../../../src/base/crc16.ts';
import { Random } from '../../../src/base/random.ts';
import { Control, Setting } from '../../../src/channel/control.ts';
import { packContext } from '../../../src/channel/records.ts';
import { Ring } from '../../../src/channel/ring.ts';
import { ShardStats } from '../../../src/channel/shard-stats.ts';
import { lookup, rows } from '../../../src/commands/table/table.ts';
import type { ShardLink } from '../../../src/door/shards/shard-link.ts';
import { ShardLinks } from '../../../src/door/shards/shard-links.ts';
import { EffectLog } from '../../../src/effects/effect-log.ts';
import { EffectWriter } from '../../../src/effects/effect-writer.ts';
import { LogControl } from '../../../src/effects/log-control.ts';
import { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { Arena } from '../../../src/memory/arena.ts';
import { Request } from '../../../src/protocol/request.ts';
import { RunsAside } from '../../../src/shard/runs-aside.ts';
import { Shard } from '../../../src/shard/shard.ts';
import { KeyHash } from '../../../src/structures/key-hash.ts';
import { takePublished } from '../effects/effect-bytes.ts';
import { StillClock } from './begun-play.ts';
import { takeReplies } from './shard-rig.ts';

const shards = [0, 1, 2];
/** The key of each shard. */
const keys = shards.map((shard) => Array.from({ length: 50 }, (_, i) => `k${i}`).find((key) => slotOf(key) % shards.length === shard)!);
const unexpected = (): never => expect.unreachable();

let control: Control;
let links: ShardLinks;
let shard: Shard;
let replies: Ring;
/** Each write to a file: the shard, and the values that it sets. */
let writes: string[];
/** The shards that anybody could have taken while their file was written. */
let unheld: number[];

beforeEach(() => {
  control = Control.create(shards.length);
  control.settings[Setting.slowerThanUs] = -1;
  control.settings[Setting.maxBulkBytes] = 2 ** 29;
  const logControl = LogControl.create('no');
  const logs = shards.map((index) => EffectLog.create(1 << 18, logControl, { published: (log) => write(index, log), interrupt: unexpected, mayBlock: false }));
  for (const log of logs) {
    log.switchFile(1, 1);
    log.setSwitched();
  }
  const memories = shards.map(() => ({ requests: Ring.create(1 << 18), replies: Ring.create(1 << 16), aside: new RunsAside(RunsAside.memory(), control) }));
  const rings = memories.map((each) => ({ ...each, requests: new Ring(each.requests.buffer, 'consumer') }));
  const keyspaces = shards.map((index) =>
    new Keyspace(Arena.create({ initialBytes: 1 << 20, maxBytes: 1 << 26 }), new KeyHash(1, 2), { shard: index, shardCount: shards.length, databaseCount: 1 }));
  for (const keyspace of keyspaces) keyspace.format();
  shard = new Shard({
    index: 0, control, ...rings[0]!, rings, keyspaces, effectWriters: logs.map((log) => new EffectWriter(log)), stats: ShardStats.create(rows.length, 1),
    clock: new StillClock(), random: new Random(1), takeBig: unexpected, onOrder: unexpected, onSlow: unexpected,
  });
  links = new ShardLinks(memories as unknown as ShardLink[], control, undefined);
  replies = new Ring(memories[0]!.replies.buffer, 'consumer');
  // The threads of the other shards do this when they go to sleep.
  for (const other of shards.slice(1)) control.giveBack(other);
  [writes, unheld] = [[], []];
});

function slotOf(key: string): number {
  return keySlot(Buffer.from(key), 0, key.length);
}

function write(index: number, log: EffectLog): void {
  const values = new Set(takePublished(log).toString('latin1').match(/v\d+/g));
  if (values.size === 0) return;
  writes.push(`${index}: ${[...values].join(' ')}`);
  if (control.tryBorrow(index)) unheld.push(index);
}

function send(to: readonly number[], ...words: string[]): void {
  const bytes = words.map((word) => Buffer.from(word));
  const request = Request.of(lookup(bytes[0]!, 0, bytes[0]!.length), bytes);
  request.slot = slotOf(keys[to[0]!]!);
  const sender = { connection: 0, run: 0, context: packContext(0, 2, 0) };
  if (to.length === 1) links.writeOne(to[0]!, sender, request, false);
  else links.writeLeased(to, sender, request, undefined);
  links.complete(to);
}

function set(to: readonly number[], value: string): void {
  send(to, 'MSET', ...to.flatMap((each) => [keys[each]!, value]));
}

function execute(): void {
  links.publish();
  shard.drain();
}

test('leases of the same shards take one write for each file, before the shards are given back', () => {
  for (const value of ['v1', 'v2', 'v3']) set([0, 1], value);
  execute();
  expect(writes).toEqual(['0: v1 v2 v3', '1: v1 v2 v3']);
  expect([unheld, control.tryBorrow(1)]).toEqual([[], true]);
});

test('a lease of other shards, or a command of the own, ends the series', () => {
  set([0, 1], 'v1');
  set([0, 2], 'v2');
  set([0], 'v3');
  execute();
  expect(writes).toEqual(['0: v1', '1: v1', '0: v2', '2: v2', '0: v3']);
  expect(unheld).toEqual([]);
});

test('a transaction is written at once if other effects are before it', () => {
  set([0], 'v1');
  for (const value of ['v2', 'v3', 'v4']) set([0, 1], value);
  execute();
  expect(writes).toEqual(['0: v1 v2', '1: v2', '0: v3 v4', '1: v3 v4']);
});

test('a shard that has something to do between two leases is given back to its thread, with its file written', () => {
  set([0, 1], 'v1');
  set([1], 'v2');
  set([0, 1], 'v3');
  const waited = new Error('the coordinator waits');
  control.awaitLoan = () => { throw waited; };
  expect(execute).toThrow(waited);
  expect(writes).toEqual(['0: v1', '1: v1']);
});

test('transactions are written before the shard waits for room for replies, which may be taken only then', () => {
  set([0, 1], 'v1');
  send([0, 1], 'EVAL', "return string.rep('x', 200000)", '0');
  let writtenThen: string[] | undefined;
  shard.onFullReplies = () => {
    writtenThen ??= [...writes];
    takeReplies(replies);
  };
  execute();
  expect(writtenThen).toEqual(['0: v1', '1: v1']);
});
