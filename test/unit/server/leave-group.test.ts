/** A primary that stops while other members start or stop. */
import { expect, test, vi } from 'vitest';
import { GroupChanges } from '../../../src/server/group/group-changes.ts';
import { SyncPrimary } from '../../../src/server/replication/sync-primary.ts';

test.each([true, false])('waits for a replica that has asked for the data: %s', async (hasAsked) => {
  const host = {
    clock: { uptimeMs: () => 0 },
    config: { values: { 'shutdown-timeout': 10, 'group-timeout': 1000 } },
    logger: { notice() {} },
    pool: { effectLogs: [] },
  } as never;
  const feed = { replicas: hasAsked ? [{ syncName: 'b', isOnline: false }] : [] };
  const primary = new SyncPrimary(host, feed as never, { inSync: [], timeoutMs: 100 } as never, {} as never);
  primary.end();
  const replica = { name: 'b', role: 'replica', isInSync: false, isReachable: true };
  const changes = new GroupChanges(host, {
    group: { view: () => ({ members: [replica] }) },
    member: { role: 'leading' },
    replication: { sync: { primary } },
    failureOf: () => 'Connection refused',
    askAll() {},
  } as never);
  const inSyncAtHandover: boolean[] = [];
  vi.spyOn(changes, 'handOver').mockImplementation(async () => void inSyncAtHandover.push(replica.isInSync));
  setImmediate(() => (replica.isInSync = true));
  await changes.leave();
  expect(inSyncAtHandover).toEqual([hasAsked]);
});

test.each([[['b']], [['c', 'd', 'e']]])('does not wait for an election once %j have stopped too', async (stopped) => {
  const host = {
    clock: { uptimeMs: () => 0 },
    config: { values: { 'shutdown-timeout': 10, 'group-timeout': 3_600_000 } },
    disk: { unlessHeld() {} },
    door: { pause: { begin() {}, end() {} } },
    doors: { each: () => [] },
    logger: { notice() {}, warning() {} },
  } as never;
  const members = ['a', 'b', 'c', 'd', 'e'].map((name) => {
    return { name, role: name === 'a' ? 'primary' : 'replica', isInSync: true, isReachable: true };
  });
  const resign = vi.fn<(name: string) => void>();
  // A link learns that its member has stopped only when it asks.
  let failed: string[] = [];
  const changes = new GroupChanges(host, {
    group: { view: () => ({ me: 'a', state: 'leading', members }), handover: { announce() {}, noteStreamEnds() {} } },
    member: { role: 'leading', resign },
    replication: { sync: {}, history: { offset: 0 } },
    failureOf: (name: string) => (failed.includes(name) ? 'Connection refused' : ''),
    askAll: () => (failed = stopped),
  } as never);
  await changes.leave();
  expect([resign.mock.calls, failed]).toEqual([[['b']], stopped]);
});

test('resigns only once the roster that it is saving can be told', async () => {
  const host = {
    clock: { uptimeMs: () => 0 },
    config: { values: { 'group-timeout': 1000 } },
    disk: { unlessHeld: () => setImmediate(() => (member.isEngaged = false)) },
    door: { pause: { begin() {}, end() {} } },
    doors: { each: () => [] },
    logger: { notice() {} },
  } as never;
  const members = [
    { name: 'a', isReachable: true },
    { name: 'b', role: 'replica', isInSync: true, isReachable: true },
  ];
  const view = { me: 'a', state: 'leading', members };
  const savingAtResignation: boolean[] = [];
  const resign = (name: string): void => {
    savingAtResignation.push(member.isEngaged);
    Object.assign(view, { primary: { name } });
  };
  const member = { role: 'leading', isEngaged: true, resign };
  const changes = new GroupChanges(host, {
    group: { view: () => view, handover: { announce() {}, noteStreamEnds() {} } },
    member,
    replication: { sync: {}, history: { offset: 0 } },
  } as never);
  expect([await changes.handOver(undefined), savingAtResignation]).toEqual([undefined, [false]]);
});
