/** A primary that stops before its own link to a restarted replica works again. */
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
  } as never);
  const inSyncAtHandover: boolean[] = [];
  vi.spyOn(changes, 'handOver').mockImplementation(async () => void inSyncAtHandover.push(replica.isInSync));
  setImmediate(() => (replica.isInSync = true));
  await changes.leave();
  expect(inSyncAtHandover).toEqual([hasAsked]);
});
