/** The access clock of a key that a command uses, which is what the policy of its database and compression go by. */
import { type Control, Setting } from '../../channel/control.ts';
import { clockAfterCountedUse, clockOfSecond, idleMinutes, idleSeconds } from '../../keyspace/access-clock.ts';
import { accessClock, inUseFlag, setAccessClock } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Call } from './call.ts';

/** Readers that share a lock may race here, which at worst loses one use of an LFU counter. */
export function noteUse(call: Call, db: number, { arena }: Keyspace, entry: number, isWrite: boolean): void {
  const clock = accessClock(arena, entry);
  const wasInUse = (arena.i32[entry * 2 + 2]! & inUseFlag) !== 0;
  if (wasInUse && !isInUse(call.control, db, clock, call.countedFromMs)) arena.i32[entry * 2 + 2]! &= ~inUseFlag;
  const next = clockAfterUse(call, db, clock, isWrite);
  if (next !== clock) setAccessClock(arena, entry, next);
}

/** Returns the access clock of a key after a use. `clock` is the one before it, or 0 for a new key. */
export function clockAfterUse({ control, random, countedFromMs }: Call, db: number, clock: number, isWrite: boolean): number {
  const { settings } = control;
  const { order } = control.policyOf(db);
  if (order === 'lfu') {
    return clockAfterCountedUse(clock, countedFromMs, settings[Setting.lfuLogFactor]!, settings[Setting.lfuDecayMinutes]!, random);
  }
  return order === 'lrm' && !isWrite ? clock : clockOfSecond(countedFromMs);
}

/**
 * Whether a key may have been used within value-compression-idle. Under an LFU policy its clock has only the minute.
 */
export function isInUse(control: Control, db: number, clock: number, nowMs: number): boolean {
  const seconds = control.countsUses(db) ? Math.max(0, idleMinutes(clock, nowMs) - 1) * 60 : idleSeconds(clock, nowMs);
  return seconds < control.settings[Setting.compressionIdleSeconds]!;
}
