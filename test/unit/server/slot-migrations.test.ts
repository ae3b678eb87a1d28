/** Tests when slot migrations wake the node, and when they ask others. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ClusterNode } from '../../../src/cluster/cluster-node.ts';
import { defaultValues } from '../../../src/config/options.ts';
import { SlotMigrations } from '../../../src/server/cluster/slot-migration/slot-migrations.ts';
import type { Host } from '../../../src/server/host.ts';
import { until } from '../../support/until.ts';
import { TestHost, me, other, owningAll, settings, stateWith } from '../cluster/support.ts';

beforeEach(() => { vi.useFakeTimers(); });
afterEach(() => { vi.useRealTimers(); });

/** A server that keeps no record of migrations that are over. */
const server = {
  pool: { control: { slotMarks: new Uint8Array(16384) }, feedReaders: new Set() },
  order: () => Promise.resolve([]),
  clock: { now: () => Date.now() },
  config: { values: { ...defaultValues(), 'cluster-slot-migration-log-max-len': 0 } },
  persistence: { snapshots: { withdraw: () => undefined } },
} as unknown as Host;

function openMigrations(port = 0, owner = other, host = server): SlotMigrations {
  const state = owningAll(stateWith({ id: other, ip: '127.0.0.1', port, busPort: 1 }), owner);
  const migrations = new SlotMigrations(host, new ClusterNode(new TestHost(), settings, state));
  migrations.open();
  return migrations;
}

it('sets no timer in a node that has none, has one while there are some, and none after the last', () => {
  // Other tests of this process may still set some.
  vi.clearAllTimers();
  const migrations = openMigrations();
  expect(vi.getTimerCount()).toBe(0);
  const wanted = migrations.requestImport([{ start: 0, end: 9 }]);
  expect(vi.getTimerCount()).toBe(1);
  if (!('id' in wanted)) throw new Error(wanted.error);
  migrations.cancel(wanted.id);
  vi.advanceTimersByTime(1000);
  expect(migrations.views()).toEqual([]);
  expect(vi.getTimerCount()).toBe(0);
});

it('sets no timer any more once they are stopped', () => {
  vi.clearAllTimers();
  const migrations = openMigrations();
  migrations.stop();
  migrations.requestImport([{ start: 0, end: 9 }]);
  expect(vi.getTimerCount()).toBe(0);
});

/** Starts a node that tells its id, and says OK to everything else. Calls `onRequest` for what it is sent. */
async function agreeableNode(onRequest: (text: string) => void): Promise<{ port: number; close: () => void }> {
  const node = createServer((socket) => {
    socket.on('data', (bytes) => {
      if (bytes.includes('MYID')) return void socket.write(`$40\r\n${other}\r\n`);
      onRequest(String(bytes));
      socket.write('+OK\r\n');
    });
  });
  node.listen(0, '127.0.0.1');
  await once(node, 'listening');
  return { port: (node.address() as AddressInfo).port, close: () => node.close() };
}

it('ask the source again if it has accepted a migration and does not begin', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'Date'] });
  let requests = 0;
  const source = await agreeableNode(() => { requests++; });
  const migrations = openMigrations(source.port);
  migrations.requestImport([{ start: 0, end: 9 }]);
  await until('the source is asked again', () => {
    vi.advanceTimersByTime(100);
    return requests > 1;
  });
  expect(migrations.views()).toEqual([expect.objectContaining({ failure: '', isOver: false })]);
  migrations.stop();
  source.close();
});

it('fail at a defect, and log it once', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'Date'] });
  const destination = await agreeableNode(() => undefined);
  const noteDefect = vi.fn<Host['noteDefect']>();
  // The tap of the slots cannot be opened, since the shards have no logs here.
  const logger = { notice: () => undefined };
  const host = { ...server, noteDefect, setting: () => undefined, logger } as unknown as Host;
  const migrations = openMigrations(destination.port, me, host);
  expect(migrations.beginExports(['SLOTSRANGE', '0', '9', 'NODE', other])).toBeUndefined();
  await until('the migration is over', () => migrations.activityAt(0) === undefined);
  expect(migrations.views()).toEqual([expect.objectContaining({ failure: "internal error: the server's log tells more", state: { redis: 'failed', valkey: 'failed' } })]);
  expect(noteDefect.mock.calls).toEqual([['a step of a slot migration', expect.any(TypeError)]]);
  await until('the slots are let go of', () => server.pool.control.slotMarks.every((mark) => mark === 0));
  migrations.stop();
  destination.close();
});
