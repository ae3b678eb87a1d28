/** The access clock of a key that a command uses, which is what the policy of its database and compression go by. */
import { type Control, Setting } from '../../channel/control.ts';
import { clockAfterCountedUse, clockOfSecond, idleMinutes, secondsBetween } from '../../keyspace/access-clock.ts';
import { accessClock, isCold, setAccessClock, wasReadFlag } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { asksLength } from '../table/command.ts';
import type { Call } from './call.ts';

type Now = Pick<Call, 'countedFromMs'>;

/** While memory is short, reads make a value plain only if they follow each other within so many seconds. */
const quickSeconds = 2;

/** Readers that share a lock may race here, which at worst loses one use of an LFU counter. */
export function noteUse(call: Call, db: number, { arena }: Keyspace, entry: number, isWrite: boolean): void {
  if (isWrite || clocksReads(call.control, db)) {
    const clock = accessClock(arena, entry);
    const next = clockAfterUse(call, db, clock);
    if (next !== clock) setAccessClock(arena, entry, next);
  } else if (!isCold(arena, entry) && (arena.i32[entry * 2 + 2]! & wasReadFlag) === 0) {
    arena.i32[entry * 2 + 2]! |= wasReadFlag;
  }
}

/** Whether the current command counts as a read of a compressed value. Monitoring tools ask for every key's length. */
export function countsAsRead(call: Call): boolean {
  return !call.noTouch && (call.flags & asksLength) === 0;
}

/** Whether a read that is about to be noted follows soon after the use before. */
export function isRepeatedRead(call: Call, db: number, keyspace: Keyspace, entry: number): boolean {
  const { control } = call;
  if (!clocksReads(control, db)) return true;
  const seconds = secondsIdle(control, db, accessClock(keyspace.arena, entry), call);
  if (seconds >= control.settings[Setting.compressionIdleSeconds]!) return false;
  return seconds < quickSeconds || !keyspace.compressed.isMemoryShort();
}

/** Under an LRM policy a read leaves only a mark or a count, which idle compression takes away. */
export function clocksReads(control: Control, db: number): boolean {
  return control.policyOf(db).order !== 'lrm';
}

/** Returns the access clock of a key after a use. `clock` is the one before it, or 0 for a new key. */
export function clockAfterUse({ control, random, countedFromMs }: Call, db: number, clock: number): number {
  const { settings } = control;
  const { order } = control.policyOf(db);
  if (order === 'lfu') {
    return clockAfterCountedUse(clock, countedFromMs, settings[Setting.lfuLogFactor]!, settings[Setting.lfuDecayMinutes]!, random);
  }
  return clockOfSecond(countedFromMs);
}

/** Returns the least time for which a key has not been used. Under an LFU policy its clock has only the minute. */
export function secondsIdle(control: Control, db: number, clock: number, now: Now): number {
  if (control.countsUses(db)) return Math.max(0, idleMinutes(clock, now.countedFromMs) - 1) * 60;
  return secondsBetween(clock, clockOfSecond(now.countedFromMs));
}
