/** The margin holds for pipelined and queued writes while the only shard with victims is busy. */
import { expect, it, vi } from 'vitest';
import { evictionPolicies } from '../../../src/base/eviction-policy.ts';
import { Setting } from '../../../src/channel/control.ts';
import { End } from '../../../src/eviction/freeing.ts';
import { applyLimits } from '../../../src/eviction/limits.ts';
import { DoorRig } from './door-rig.ts';

const limits = ['maxmemory', 'database-maxmemory'];

/** The limit is just reached. Shard 1 has all keys with an expiry, and is locked. */
async function open(limit: string) {
  const rig = new DoorRig(2, { doorsExecute: true });
  const { control, node } = rig;
  const client = rig.connect();
  client.send(`SET ${rig.keyOf(0)} v`);
  for (let i = 0; i < 40; i++) client.send(`SET ${rig.keyOf(1, i)} v EX 100`, `SETRANGE ${rig.keyOf(1, i)} 50000 x`);
  while (client.received.split('\n').length <= 81) await rig.drain();
  const isOfNode = limit === 'maxmemory';
  const usedBytes = (): number =>
    node.keyspaces.reduce((sum, { arena, accounts }) => sum + (isOfNode ? arena.usedBytes : accounts.usedBytes(0)), 0);
  const limitBytes = usedBytes();
  control.settings[Setting.evictionPolicy] = evictionPolicies.findIndex(({ name }) => name === 'volatile-lru');
  if (isOfNode) control.settings[Setting.maxmemory] = limitBytes;
  else control.databaseLimits.replace([{ db: 0, limitBytes, policy: 'volatile-lru' }]);
  applyLimits({ control, keyspaces: node.keyspaces, clock: rig.door.links.clock });
  for (const keyspace of node.keyspaces) {
    rig.door.links.memory!.limits.updateRules(keyspace);
    while (keyspace.candidates.isIncomplete) keyspace.candidates.walkOn();
    rig.door.links.memory!.limits.report(keyspace);
  }
  control.locks.tryLockOwn(1);
  const run = async (): Promise<void> => {
    for (let i = 0; i < 10; i++) {
      await rig.settle();
      node.workers[0]!.step();
    }
  };
  return { rig, run, beyondBytes: () => usedBytes() - limitBytes - limitBytes / 32 };
}

/** Sends commands for shard 0 while it is locked, so that they are queued. */
async function sendQueued(rig: DoorRig, client: ReturnType<DoorRig['connect']>, lines: string[]): Promise<void> {
  rig.control.locks.tryLockOwn(0);
  client.send(...lines);
  await rig.settle();
  rig.control.locks.unlock(0);
}

it.each(limits.flatMap((limit) => [[limit, 1] as const, [limit, 15] as const]))(
  'under %s, clients that have sent %i writes each wait, and none is refused',
  async (limit, depth) => {
    const { rig, run, beyondBytes } = await open(limit);
    const writers = Array.from({ length: 90 / depth }, () => rig.connect());
    let keyCount = 0;
    const write = (): string => `SET ${rig.keyOf(0, ++keyCount)} ${'x'.repeat(4000)}`;
    rig.control.locks.tryLockOwn(0);
    for (const writer of writers) writer.send(...Array.from({ length: depth }, write));
    await rig.settle();
    rig.control.locks.unlock(0);
    await run();
    expect(beyondBytes()).toBeLessThanOrEqual(0);

    const reader = rig.connect();
    reader.send(`GET ${rig.keyOf(0)}`);
    await run();
    expect(reader.received).toBe('$1\r\nv\r\n');
    rig.control.locks.unlock(1);
    await expect.poll(() => writers.map(({ received }) => received).join('')).toBe('+OK\r\n'.repeat(90));
    expect(rig.control.memory.queuedUnits[0]).toBe(0);
  },
);

it.each(limits)('under %s, queued writes that take far more than their size are refused', async (limit) => {
  const { rig, run, beyondBytes } = await open(limit);
  const [writer, later] = [rig.connect(), rig.connect()];
  const writes = Array.from({ length: 14 }, (_, i) => `SETRANGE ${rig.keyOf(0, i + 1)} 100000 x`);
  await sendQueued(rig, writer, [...writes, `GET ${rig.keyOf(0)}`]);
  await run();
  expect(writer.received).toMatch(/^(:100001\r\n){2}(-OOM.*\r\n){12}\$1\r\nv\r\n$/);
  expect(beyondBytes()).toBeLessThan(200_000);
  later.send(`INCR ${rig.keyOf(0, 20)}`);
  rig.control.locks.unlock(1);
  await expect.poll(() => later.received).toBe(':1\r\n');
  expect(beyondBytes()).toBeLessThanOrEqual(0);
});

it('small writes do not overtake a large one that waits for the reservations of its lane', async () => {
  const { writes } = (await open('maxmemory')).rig.door.links.batches;
  const [large, small] = [-1, 10_000];
  writes.reserve(0, 100);
  expect([small, large, small].map((othersMax) => writes.admits(0, othersMax))).toEqual([true, false, false]);
  writes.reserve(0, -100);
  expect(writes.admits(0, large)).toBe(true);
});

it("an overdraft refuses no replayed write, such as one of a slot's import", async () => {
  const { rig, run } = await open('maxmemory');
  const writes = Array.from({ length: 14 }, (_, i) => `SETRANGE ${rig.keyOf(0, i + 1)} 100000 x`);
  await sendQueued(rig, rig.connect(), writes);
  await run();
  const { call, memory } = rig.node.workers[0]!.shard;
  const refuses = (isReplay: boolean): boolean => {
    call.setTime(rig, isReplay);
    return [memory, rig.door.links.memory!].some((guard) => guard.refuses(call));
  };
  expect([refuses(false), refuses(true)]).toEqual([true, false]);
});

it('a pipeline whose writes each take the whole time for eviction lets other clients in between', async () => {
  const { rig } = await open('maxmemory');
  using free = vi.spyOn(rig.door.links.memory!, 'free').mockReturnValue(End.timedOut);
  const writer = rig.connect();
  writer.send(...Array<string>(50).fill(`SET ${rig.keyOf(0)} w`));
  expect(free).toHaveBeenCalledOnce();
  await expect.poll(() => writer.received).toBe('+OK\r\n'.repeat(50));
});

it('queued transactions wait too, and none is refused', async () => {
  const { rig, run, beyondBytes } = await open('maxmemory');
  const writers = Array.from({ length: 20 }, () => rig.connect());
  rig.control.locks.tryLockOwn(0);
  for (const [i, writer] of writers.entries()) {
    writer.send('MULTI', `SET ${rig.keyOf(0, i + 1)} ${'x'.repeat(15_000)}`, 'EXEC');
  }
  await rig.settle();
  rig.control.locks.unlock(0);
  await run();
  expect(beyondBytes()).toBeLessThanOrEqual(0);
  rig.control.locks.unlock(1);
  await expect.poll(() => writers.every(({ received }) => received.endsWith('*1\r\n+OK\r\n'))).toBe(true);
});

it('a single write that takes far more has no others refused', async () => {
  const { rig, run } = await open('maxmemory');
  const writer = rig.connect();
  writer.send(
    `SETRANGE ${rig.keyOf(0, 1)} 500000 x`,
    ...Array<string>(14).fill(`SET ${rig.keyOf(0)} ${'v'.repeat(20)}`),
  );
  await run();
  expect(writer.received).toBe(`:500001\r\n${'+OK\r\n'.repeat(14)}`);
});
