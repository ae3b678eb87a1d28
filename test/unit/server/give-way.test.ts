/** A primary whose write hangs, and whose replica has been silent since. */
import { expect, test, vi } from 'vitest';
import { GroupChanges } from '../../../src/server/group/group-changes.ts';
import { SyncPrimary } from '../../../src/server/replication/sync-primary.ts';

test.each([
  { writeWaitMs: 2000, canWrite: true, hasSlowDisk: false, resigns: true },
  { writeWaitMs: 1900, canWrite: true, hasSlowDisk: false, resigns: false },
  { writeWaitMs: 2000, canWrite: false, hasSlowDisk: false, resigns: false },
  { writeWaitMs: 2000, canWrite: true, hasSlowDisk: true, resigns: false },
  { writeWaitMs: 6100, canWrite: true, hasSlowDisk: true, resigns: true },
  { writeWaitMs: 6100, canWrite: false, hasSlowDisk: true, resigns: false },
])('gives way to a silent replica: %j', async ({ writeWaitMs, canWrite, hasSlowDisk, resigns }) => {
  const host = {
    clock: { uptimeMs: () => writeWaitMs },
    config: { values: { 'disk-timeout': 1000 } },
    disk: { isStalled: true, holdsReplies: true, writeWaitMs },
    logger: { warning() {} },
    persistence: { directory: { loss: '' } },
    pool: { effectLogs: [] },
    stuckShards: { areAny: false },
  } as never;
  const feed = { replicas: [{ syncName: 'b', isOnline: true, leasedAtMs: 0, hasSlowDisk }] };
  const primary = new SyncPrimary(host, feed as never, { inSync: [], timeoutMs: 100 } as never, {} as never);
  primary.end();
  const members = [{ name: 'b', role: 'replica', isInSync: true, isReachable: true, canVote: true, canWrite }];
  const resign = vi.fn<(name: string) => void>();
  const parts = { group: { view: () => ({ members }) }, member: { resign }, replication: { sync: { primary } } };
  await new GroupChanges(host, parts as never).giveWay();
  expect(resign.mock.calls).toEqual(resigns ? [['b']] : []);
});
