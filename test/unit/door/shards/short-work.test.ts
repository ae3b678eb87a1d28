/** Tests what a door executes itself, and what it leaves to a shard's worker. */
import { describe, expect, it } from 'vitest';
import { firstCommandOf } from '../../../../src/channel/records.ts';
import { elementsToRead } from '../../../../src/commands/call/extent.ts';
import { extentOf } from '../../../../src/commands/table/table.ts';
import { doorAsStreamReader, StreamLog } from '../../../../src/effects/stream-log.ts';
import { ShardRig } from '../../shard/shard-rig.ts';
import { DoorRig } from '../door-rig.ts';

const ten = '0 1 2 3 4 5 6 7 8 9';

/** Returns whether the door answers a pipeline without a worker. Workers then execute what is left. */
async function executes(rig: DoorRig, ...lines: string[]): Promise<boolean> {
  const client = rig.connect();
  client.send(...lines);
  await rig.settle();
  const { isSettled } = client.session.replies;
  await rig.drain();
  return isSettled;
}

describe('a door', () => {
  it('executes quick commands, also over several shards, and no slow ones', async () => {
    const rig = new DoorRig(2, { doorsExecute: true });
    const [a, b] = [rig.keyOf(0), rig.keyOf(1)];
    expect(await executes(rig, `SET ${a} 1`, `INCR ${b}`)).toBe(true);
    expect(await executes(rig, `MSET ${a} 1 ${b} 2`)).toBe(true);
    expect(await executes(rig, `SORT ${a}`)).toBe(false);
    expect(await executes(rig, `EVAL "return 1" 2 ${a} ${b}`)).toBe(false);
  });

  it('leaves a part to the worker that reads many elements in all', async () => {
    const rig = new DoorRig(1, { doorsExecute: true });
    await executes(rig, `RPUSH list ${`${ten} `.repeat(2000)}`, 'XADD stream 1-1 a b');
    expect(await executes(rig, 'LRANGE list 0 -1')).toBe(true);
    expect(await executes(rig, 'LRANGE list 0 -1', 'LRANGE list 0 99')).toBe(true);
    expect(await executes(rig, 'LRANGE list 0 -1', 'LRANGE list 0 -1')).toBe(false);
    expect(await executes(rig, 'XTRIM stream MAXLEN 1000000', 'LRANGE list 0 -1', 'LRANGE list 0 -1')).toBe(false);
  });

  it('leaves a shard to its worker after replies that have filled a ring', async () => {
    const rig = new DoorRig(1, { doorsExecute: true });
    await executes(rig, 'SETRANGE k 3000000 x');
    expect([await executes(rig, 'GET k'), await executes(rig, 'GET none')]).toEqual([true, false]);
  });

  it('never executes while what replicas are to be sent could fill its ring', async () => {
    const rig = new DoorRig(1, { doorsExecute: true });
    rig.node.openStream({ number: 1, logs: [StreamLog.create(1 << 20, rig.logControl, doorAsStreamReader(rig.control)).handle] });
    expect(await executes(rig, 'GET k')).toBe(false);
  });

  it('never executes while the shard writes into a tap, in which only the door could make room', async () => {
    const rig = new DoorRig(1, { doorsExecute: true });
    rig.logs[0]!.setTapped(true);
    expect(await executes(rig, 'GET k')).toBe(false);
    rig.logs[0]!.setTapped(false);
    expect(await executes(rig, 'GET k')).toBe(true);
  });

  it('lets shards begin before the end of a turn once it has many commands, and not for each pipeline', () => {
    const rig = new DoorRig(1, { doorsExecute: true });
    const clients = Array.from({ length: 16 }, () => rig.connect());
    const pipeline = Array.from({ length: 64 }, () => 'GET k');
    for (const client of clients.slice(1)) client.send(...pipeline);
    expect(clients[1]!.received).toBe('');
    clients[0]!.send(...pipeline);
    expect(clients[1]!.received).toBe('$-1\r\n'.repeat(64));
  });
});

it.each([
  ['LRANGE', [`RPUSH key ${ten}`], 'LRANGE key 0 -1', 10],
  ['LRANGE of a part', [`RPUSH key ${ten} ${ten}`], 'LRANGE key -5 30', 5],
  ['LRANGE of nothing', [`RPUSH key ${ten}`], 'LRANGE key 5 3', 0],
  ['SMEMBERS', [`SADD key ${ten}`], 'SMEMBERS key', 10],
  ['HGETALL', ['HSET key a 1 b 2'], 'HGETALL key', 2],
  ['HKEYS', ['HSET key a 1 b 2'], 'HKEYS key', 2],
  ['ZRANGE', ['ZADD key 1 a 2 b 3 c'], 'ZRANGE key 1 1', 1],
  ['ZRANGE by scores', ['ZADD key 1 a 2 b 3 c'], 'ZRANGE key 1 1 BYSCORE', 3],
  ['ZRANGEBYSCORE', ['ZADD key 1 a 2 b 3 c'], 'ZRANGEBYSCORE key 1 1', 3],
  ['an XTRIM that has nothing to remove', ['XADD key 1-1 a b'], 'XTRIM key MAXLEN 1000', 0],
  ['a key of another type', ['SET key 1'], 'HGETALL key', 0],
  ['no key', ['SET other 1'], 'SMEMBERS key', 0],
])('the elements that a command reads are known beforehand: %s', (_, before, read, elements) => {
  const rig = new ShardRig();
  rig.request(before);
  rig.drain();
  rig.request([read]);
  rig.links[0]!.publish();
  const { call, queue } = rig.shard;
  queue.peek();
  const { i32, u8, firstRun, bytesOffset } = queue.first;
  call.load(i32, firstCommandOf(i32, firstRun), u8, bytesOffset);
  expect(elementsToRead(call, extentOf[call.id]!)).toBe(elements);
});
