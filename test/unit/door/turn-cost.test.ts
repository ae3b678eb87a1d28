/** What a lone request costs all threads together. e2e/threads/wake-ups.test.ts counts the system calls. */
import { closeSync, openSync } from 'node:fs';
import { devNull } from 'node:os';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Horizon } from '../../../src/channel/sequence.ts';
import { doorAsStreamReader, StreamLog } from '../../../src/effects/stream-log.ts';
import { StreamMerger } from '../../../src/replication/stream-merger.ts';
import { sized } from '../../support/long-run.ts';
import { DoorRig } from './door-rig.ts';

const operations = ['add', 'and', 'compareExchange', 'exchange', 'load', 'or', 'store', 'sub', 'xor'] as const;

function lendFiles({ logs, logControl }: DoorRig): void {
  const file = openSync(devNull, 'w');
  onTestFinished(() => closeSync(file));
  for (const log of logs) {
    log.setFile(file);
    log.setSwitched();
  }
  logControl.setPolicy('everysec');
  logControl.keeper.lend();
}

function openStream({ node, control, logControl, door }: DoorRig): void {
  const logs = node.logs.map(() => StreamLog.create(2 ** 23, logControl, doorAsStreamReader(control)));
  const merger = new StreamMerger(logs, [], { db: -1, append() {}, moment() {} });
  node.openStream({ number: 1, logs: logs.map((log) => log.handle), doorLogs: [] });
  door.services.afterReplies = () => merger.pump(() => control.sequence.horizon(Horizon.executed));
}

/** Counts the last of some equal requests. */
async function costOf(rig: DoorRig, line: string) {
  const client = rig.connect('tcp', 1);
  for (let i = 0; i < 3; i++) {
    client.send(line);
    await rig.settle();
  }
  const notify = vi.spyOn(Atomics, 'notify');
  const spies = operations.map((name) => vi.spyOn(Atomics, name));
  onTestFinished(() => void vi.restoreAllMocks());
  client.send(line);
  await rig.settle();
  expect(client.received).toMatch(/^((\+OK|\$-1)\r\n){4}$/);
  return { atomics: spies.reduce((sum, { mock }) => sum + mock.calls.length, 0), wakeUps: notify.mock.calls.length };
}

// Other processors need atomic loads where x64 does not (channel/memory-order.ts). The tests' assertions count too.
describe.runIf(process.arch === 'x64').each([
  [1, 3],
  [sized(6, 64), sized(4, 9)],
])('with %i shards and %i doors', (shardCount, doorCount) => {
  it.each([
    ['GET k', 'nothing', 7, 0],
    ['SET k v', 'nothing', 7, 0],
    ['GET k', 'an AOF and a stream', 7, 0],
    ['SET k v', 'an AOF and a stream', 30, 1],
    ['SET k v', 'an AOF and a polled stream', 17, 0],
  ])('%s with %s takes %i atomic operations and %i wake-ups', async (line, setUp, atomics, wakeUps) => {
    const rig = new DoorRig(shardCount, { doorCount, doorsExecute: true, logged: setUp.includes('AOF') });
    if (setUp.includes('AOF')) lendFiles(rig);
    if (setUp.includes('stream')) openStream(rig);
    rig.logControl.setStreamPolled(setUp.includes('polled'));
    expect(await costOf(rig, line)).toEqual({ atomics, wakeUps });
  });
});

it('a write over several shards wakes the main thread once, when its round can be closed with all of it', async () => {
  const rig = new DoorRig(3, { doorCount: 2, doorsExecute: true, logged: true });
  const { control } = rig;
  lendFiles(rig);
  openStream(rig);
  control.rounds.turnOn();
  const seen: unknown[] = [];
  const wakeDoor = control.wakeDoor.bind(control);
  control.wakeDoor = (door = 0) => {
    if (door === 0) seen.push([control.rounds.isWanted, control.sequence.horizon(Horizon.saved)]);
    wakeDoor(door);
  };
  rig.connect('tcp', 1).send(`SET ${rig.keyOf(0)} 1`, `SET ${rig.keyOf(1)} 1`);
  await rig.settle();
  expect(seen).toEqual([[true, Infinity]]);
});
