/**
 * Asserts that a read leaves the data alone on a replica, and while clients are paused. The one exception is a key
 * whose expiry a client of a writable replica has set, since no primary will ever delete that.
 */
import { assert } from '../base/assert.ts';
import { Counter } from '../channel/shard-stats.ts';
import type { Call } from '../commands/call/call.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { flagsOf } from '../commands/table/table.ts';
import { changeMark } from '../keyspace/change-mark.ts';

/** Returns a number that grows with each removal that the command must not make, or NaN if it may change data. */
export function forbiddenRemovals(call: Call): number {
  if ((flagsOf[call.id]! & CommandFlag.readonly) === 0 || call.nowMs === 0 || !call.isDataHeld) return Number.NaN;
  let count = call.stats.get(Counter.expiredKeys) + call.stats.get(Counter.expiredFields);
  for (const keyspace of call.heldKeyspaces()) count += keyspace.ownExpiringCount(call.db);
  return count;
}

/** `before` is what `forbiddenRemovals` has returned before the command. */
export function assertHeldDataStays(call: Call, before: number): void {
  const removals = forbiddenRemovals(call) - before;
  if (Number.isNaN(removals)) return;
  // Bug switch replica-read-deletes-field: skip.
  assert(removals <= 0 && !changeMark.isSet, 'a read changes no data on a replica, or while clients are paused');
}
