/** The access clock of a key that a command uses, which is what the policy of its database and compression go by. */
import { type Control, Setting } from '../../channel/control.ts';
import { clockAfterCountedUse, clockOfSecond, idleMinutes, secondsBetween } from '../../keyspace/access-clock.ts';
import { accessClock, inUseFlag, isCold, setAccessClock } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { Trend, trendOf } from '../../structures/trend.ts';
import type { Call } from './call.ts';

type Now = Pick<Call, 'countedFromMs'>;

/** A use repeats the one before within so many times the idle time, and a value that is used so stays plain as long. */
export const repeatFactor = 12;

/**
 * A repeated use marks a key. In a shard that is being filled a write only keeps the mark, since many build one value.
 * Readers that share a lock may race here, which at worst loses a mark or one use of an LFU counter.
 */
export function noteUse(call: Call, db: number, keyspace: Keyspace, entry: number, isWrite: boolean): void {
  const { arena } = keyspace;
  const clock = accessClock(arena, entry);
  const isMarked = (arena.i32[entry * 2 + 2]! & inUseFlag) !== 0;
  const isClocked = isWrite || clocksReads(call.control, db);
  const counts = isMarked || !isWrite || trendOf(arena) === Trend.steady;
  const marks = isClocked ? counts && isRepeatedUse(call, db, keyspace, clock) : !isCold(arena, entry);
  if (marks !== isMarked) arena.i32[entry * 2 + 2]! ^= inUseFlag;
  const next = isClocked ? clockAfterUse(call, db, clock) : clock;
  if (next !== clock) setAccessClock(arena, entry, next);
}

/** Whether a read that is about to be noted repeats the use before. */
export function isRepeatedRead(call: Call, db: number, keyspace: Keyspace, entry: number): boolean {
  return !clocksReads(call.control, db) || isRepeatedUse(call, db, keyspace, accessClock(keyspace.arena, entry));
}

/** While writers have to compress, a use has to follow sooner: a job that rewrites all keys must not mark them. */
function isRepeatedUse(call: Call, db: number, { arena }: Keyspace, clock: number): boolean {
  return isInUse(call.control, db, clock, call, trendOf(arena) === Trend.pressed ? 1 : repeatFactor);
}

/** Under an LRM policy a read leaves only a mark or a count, which the hand takes away (idle-compression.ts). */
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

/**
 * Whether a key may have been used within `factor` times value-compression-idle. Under an LFU policy its clock has only
 * the minute.
 */
export function isInUse(control: Control, db: number, clock: number, now: Now, factor = 1): boolean {
  const seconds = control.countsUses(db)
    ? Math.max(0, idleMinutes(clock, now.countedFromMs) - 1) * 60
    : secondsBetween(clock, clockOfSecond(now.countedFromMs));
  return seconds < control.settings[Setting.compressionIdleSeconds]! * factor;
}
