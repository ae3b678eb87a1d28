/** Scripts over all shards that follow each other under the node lock. */
import { beforeEach, expect, it, vi } from 'vitest';
import { shortCallsMin } from '../../../src/scripting/placement.ts';
import { DoorRig } from './door-rig.ts';

let rig: DoorRig;

const push = (shard: number): string => `EVAL "return redis.call('rpush', ARGV[1], 'x')" 0 ${rig.keyOf(shard)}`;

async function send(...lines: string[]) {
  const client = rig.connect();
  client.send(...lines);
  await rig.settle();
  return client;
}

beforeEach(async () => {
  rig = new DoorRig(16, { doorsExecute: true });
  await send(...Array<string>(shortCallsMin).fill(push(0)));
  await rig.drain();
  await send(push(0), push(0));
});

it('they neither lock a shard nor read the arena of one that they do not use', async () => {
  const { locks } = rig.control;
  using tryLock = vi.spyOn(locks, 'tryLock');
  using refresh = vi.spyOn(rig.node.keyspaces[5]!.arena, 'refresh');
  expect((await send(push(1), push(1))).received).toBe(':1\r\n:2\r\n');
  expect([tryLock.mock.calls.map(([shard]) => shard), refresh.mock.calls.length]).toEqual([[], 0]);
});

it('they break a watch that began between them', async () => {
  const watcher = await send(`WATCH ${rig.keyOf(3)}`);
  await send(push(0), push(0), push(3));
  watcher.send('MULTI', 'PING', 'EXEC');
  await rig.drain();
  expect(watcher.received).toBe('+OK\r\n+OK\r\n+QUEUED\r\n*-1\r\n');
});

it.each([[[3]], [[4, 3]]])('they serve clients that blocked between them on shards %j', async (shards) => {
  const pop = `BLPOP ${shards.map((shard) => rig.keyOf(shard)).join(' ')} 0`;
  const waiters = [await send(pop), await send(pop)];
  expect((await send(push(1), push(1), push(3), push(3))).received).toBe(':1\r\n:2\r\n:1\r\n:1\r\n');
  for (const { received } of waiters) expect(received).toContain(`${rig.keyOf(3)}\r\n$1\r\nx\r\n`);
});
