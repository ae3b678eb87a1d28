/** The waits of the commands that operate a cluster last as long as there is progress, and no longer. */
import { expect, test, vi } from 'vitest';
import { Fleet } from '../../../src/cli/cluster/fleet.ts';
import type { Member } from '../../../src/cli/cluster/members.ts';
import { moveAtomically } from '../../../src/cli/cluster/move-atomically.ts';
import { untilNoneMigrates } from '../../../src/cli/cluster/move-slots.ts';
import type { Report } from '../../../src/cli/cluster/report.ts';
import { figuresOf } from '../../../src/cli/cluster/node-figures.ts';

/** This many looks take longer than the timeout, since the pause between two is at least 25 ms. */
const lookCount = 8;

function fleetOf(fields: () => Record<string, string>): Fleet {
  const fleet = new Fleet({ access: {}, timeoutMs: 100, report: { heartbeat: () => {} } as unknown as Report, signal: new AbortController().signal });
  vi.spyOn(fleet, 'look').mockImplementation(async () => {
    const info = new Map(Object.entries({ tessera_version: '1', ...fields() }));
    return [{ id: 'a', name: 'a:1', flags: [], primaryId: '', info, figures: figuresOf(info) } as unknown as Member];
  });
  return fleet;
}

test.each([
  ['gets on', (look: number) => look, 'done'], ['stands still', () => 1, 'gave up after 0.1 s: loading'], ['begins again and again', (look: number) => look % 2, 'gave up after 0.1 s: loading'],
])('the wait for a full sync that %s', async (_, bytesAt, end) => {
  let look = 0;
  const fleet = fleetOf(() => ({ master_sync_in_progress: '1', master_sync_read_bytes: String(bytesAt(look++)) }));
  expect(await fleet.until(() => (look > lookCount ? undefined : 'loading')).then(() => 'done', (error: Error) => error.message)).toBe(end);
});

test.each([['snapshotting', 'done'], ['failover-granted', 'gave up after 0.1 s: a:1 is moving slots (failover-granted)']])('the wait for a migration that stays %s', async (state, end) => {
  let look = 0;
  const fleet = fleetOf(() => ({}));
  vi.spyOn(fleet, 'call').mockImplementation(async () => [['name', 'm', 'state', look++ < lookCount ? state : 'success']]);
  expect(await untilNoneMigrates(fleet).then(() => 'done', (error: Error) => error.message)).toBe(end);
});

test('a move gives up if its source never learns how the hand-over has ended', async () => {
  const fleet = fleetOf(() => ({}));
  const [node] = await fleet.look();
  vi.spyOn(fleet, 'call').mockResolvedValueOnce([]).mockResolvedValue([['name', 'm', 'state', 'failover-granted']]);
  await expect(moveAtomically(fleet, node!, node!, [7])).rejects.toThrow('gave up after 0.1 s: slot 7 on the way to a:1 (failover-granted)');
});
