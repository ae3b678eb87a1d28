/** A door that executes commands also expires and evicts the keys of other shards. No worker runs in these tests. */
import { expect, it, vi } from 'vitest';
import { evictionPolicies } from '../../../src/base/eviction-policy.ts';
import { Setting } from '../../../src/channel/control.ts';
import { EffectLog } from '../../../src/effects/effect-log.ts';
import { type SnapshotHandle, SnapshotReader } from '../../../src/effects/snapshot-logs.ts';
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
  const limit = (): void => {
    settings[Setting.evictionPolicy] = evictionPolicies.findIndex(({ name }) => name === 'allkeys-lru');
    settings[Setting.evictionSamples] = 5;
    settings[Setting.evictionTenacity] = 10;
    settings[Setting.maxmemory] = keyspaces[0]!.arena.usedBytes + keyspaces[1]!.arena.usedBytes - 6000;
  };
  return { rig, send, write, limit, wake: vi.spyOn(rig.control, 'wakeShard'), counts: () => keyspaces.map((keyspace) => keyspace.keyCount(0)) };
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

it('leaves a shard that is locked to its worker', async () => {
  const { rig, write, limit, wake, counts } = await open();
  limit();
  rig.control.locks.tryLock(1);
  await write();
  expect([counts(), wake.mock.calls]).toEqual([[1, 10], [[1]]]);
});

it('leaves keys to the worker while a snapshot may have to save them', async () => {
  const { rig, write, limit, wake, counts } = await open();
  openSnapshot(rig);
  rig.control.settings[Setting.activeExpire] = 1;
  limit();
  await write();
  expect([counts(), wake.mock.calls]).toEqual([[1, 10], [[1]]]);
});

it.each([[5000, 7, []], [40_000, 10, [[1]]]])('during a snapshot, a write beside keys of %i bytes leaves %i of them', async (bytes, left, woken) => {
  const { rig, send, limit, wake, counts } = await open(bytes);
  openSnapshot(rig);
  limit();
  await send(`DEL ${rig.keyOf(1, 10)}`);
  expect([counts(), wake.mock.calls]).toEqual([[1, left], woken]);
});
