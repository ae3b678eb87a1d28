/** A door that executes commands also expires and evicts the keys of other shards. No worker helps with that. */
import { expect, it, vi } from 'vitest';
import { evictionPolicies } from '../../../src/base/eviction-policy.ts';
import { Setting } from '../../../src/channel/control.ts';
import { Wait } from '../../../src/door/clients/wait.ts';
import { EffectLog } from '../../../src/effects/effect-log.ts';
import { type SnapshotHandle, SnapshotReader } from '../../../src/effects/snapshot-logs.ts';
import { applyLimits, Limits } from '../../../src/eviction/limits.ts';
import { allDatabases } from '../../../src/keyspace/candidates.ts';
import { DoorRig } from './door-rig.ts';

/** Shard 1 has ten keys that were written 10 s ago, to live for 5 s. */
async function open(valueBytes = 5000) {
  const rig = new DoorRig(2, { doorsExecute: true });
  const { settings } = rig.control;
  const { keyspaces } = rig.node;
  const client = rig.connect();
  const send = async (line: string): Promise<void> => {
    client.send(line);
    await rig.settle();
  };
  rig.door.links.clock.uptimeMs = () => rig.nowMs;
  for (let i = 0; i < 10; i++) await send(`SET ${rig.keyOf(1, i)} ${'x'.repeat(valueBytes)} EX 5`);
  rig.nowMs += 10_000;
  const write = (): Promise<void> => send(`INCR ${rig.keyOf(0)}`);
  await write();
  const wake = vi.spyOn(rig.control, 'wakeShard');
  const limit = (): void => {
    settings[Setting.evictionPolicy] = evictionPolicies.findIndex(({ name }) => name === 'allkeys-lru');
    settings[Setting.evictionSamples] = 5;
    settings[Setting.evictionTenacity] = 10;
    settings[Setting.maxmemory] = keyspaces[0]!.arena.usedBytes + keyspaces[1]!.arena.usedBytes - 6000;
    applyLimits({ control: rig.control, keyspaces, clock: rig.door.links.clock });
    wake.mockClear();
  };
  return { rig, send, write, limit, wake, counts: () => keyspaces.map((keyspace) => keyspace.keyCount(0)) };
}

/** Opens a snapshot on shard 1. */
function openSnapshot(rig: DoorRig): void {
  const reader = new SnapshotReader();
  const snapshot: SnapshotHandle = {
    id: 'one', notes: { kind: 'none', nowMs: 0, decayMinutes: 0 }, slots: new Uint8Array(16384).fill(1), databases: new Uint8Array(16).fill(1),
    compresses: false, dialect: 'redis', isCommands: false, reader: reader.buffer,
    views: new SharedArrayBuffer(1024),
    logs: [0, 1].map(() => EffectLog.create(2 << 20, rig.logControl, reader).handle),
  };
  for (const taps of rig.node.threadTaps) taps.follow([snapshot]);
  rig.node.workers[1]!.taps.open(snapshot);
}

it('removes keys that are due', async () => {
  const { rig, write, wake, counts } = await open();
  rig.control.settings[Setting.activeExpire] = 1;
  await write();
  expect([counts(), wake.mock.calls]).toEqual([[1, 0], []]);
});

it('evicts idle keys of another shard than the one that is written', async () => {
  const { write, limit, wake, counts } = await open();
  limit();
  await write();
  expect([counts(), wake.mock.calls]).toEqual([[1, 8], []]);
});

it('heeds noeviction at once, although a thread that was evicting reports by the former policy', async () => {
  const { rig, write, limit, counts } = await open();
  limit();
  await write();
  const node = { control: rig.control, keyspaces: rig.node.keyspaces, clock: rig.door.links.clock };
  const [former] = new Limits(node).of(allDatabases);
  rig.control.settings[Setting.evictionPolicy] = evictionPolicies.findIndex(({ name }) => name === 'noeviction');
  rig.control.settings[Setting.maxmemory] = 1;
  applyLimits(node);
  former!.report(node.keyspaces[1]!);
  expect(new Limits(node).maxmemory!.isFull()).toBe(true);
  await write();
  expect(counts()).toEqual([1, 8]);
});

it('leaves a busy shard to a worker, and goes on with writes within the margin', async () => {
  const { rig, write, limit, wake, counts } = await open();
  limit();
  await write();
  limit();
  rig.control.locks.tryLockOwn(1);
  await write();
  expect([counts(), rig.door.waiting.for(Wait.memory).size]).toEqual([[1, 8], 0]);
  expect(wake).toHaveBeenCalled();
});

it('beyond the margin has writes wait for a busy shard, while reads and deletions go on', async () => {
  const { rig, send, write, limit, counts } = await open();
  for (let i = 0; i < 10; i++) {
    await send(`SETRANGE ${rig.keyOf(1, i)} 200000 x`);
    rig.node.work(1);
    await rig.settle();
  }
  await send(`BLESS SET ${rig.keyOf(0)} NO-EVICT`);
  limit();
  await write();
  rig.control.locks.tryLockOwn(1);
  await send(`SETRANGE ${rig.keyOf(0)} 1200000 x`);
  rig.node.work(0);
  const [writer, reader] = [rig.connect(), rig.connect()];
  writer.send(`INCR ${rig.keyOf(0, 2)}`);
  for (const line of [`DEL ${rig.keyOf(0, 1)}`, 'MULTI', `STRLEN ${rig.keyOf(0)}`, 'EXEC']) reader.send(line);
  await rig.settle();
  expect([writer.received, reader.received]).toEqual(['', ':0\r\n+OK\r\n+QUEUED\r\n*1\r\n:1200001\r\n']);
  rig.control.locks.unlock(1);
  await expect.poll(() => writer.received).toBe(':1\r\n');
  expect(counts()[1]).toBeLessThan(5);
});

it('leaves expiry to the worker while a snapshot may have to save the keys', async () => {
  const { rig, write, counts } = await open();
  openSnapshot(rig);
  rig.control.settings[Setting.activeExpire] = 1;
  await write();
  expect(counts()).toEqual([1, 10]);
});

it.each([5000, 50_000])('during a snapshot it evicts keys of %i bytes itself', async (bytes) => {
  const { rig, write, limit, wake, counts } = await open(bytes);
  openSnapshot(rig);
  limit();
  await write();
  expect([counts()[1]! < 10, wake.mock.calls]).toEqual([true, []]);
});

it("leaves a key to a worker if the snapshot's log has no room for it", async () => {
  const { rig, send, write, limit, wake, counts } = await open();
  for (let i = 0; i < 10; i++) {
    await send(`SETRANGE ${rig.keyOf(1, i)} 2500000 x`);
    rig.node.work(1);
    await rig.settle();
  }
  await send(`BLESS SET ${rig.keyOf(0)} NO-EVICT`);
  openSnapshot(rig);
  limit();
  await write();
  expect([counts()[1], wake.mock.calls.length > 0]).toEqual([10, true]);
});
