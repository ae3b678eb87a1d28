/** What eviction and cold values have in common: how keys are ranked, and what a shard knows of the others. */
import { type Control, Setting } from '../channel/control.ts';
import { frequencyOf, idleMinutes, idleSeconds } from '../keyspace/access-clock.ts';
import { accessClock } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';

/** An order in which keys go, or their values. */
export interface Ranking {
  /** The number of its board (channel/rank-board.ts). */
  readonly board: number;
  /** Ranks can be compared if this is the same. */
  readonly kind: number;
  readonly onlyVolatile: boolean;
  /** One of so many sampled keys goes. */
  readonly sampleSize: number;
  /** So many samples may come without a key that can go. */
  readonly triesMax: number;
  /** Returns the number of keys that a shard would sample from. It needs no lock. */
  countIn(keyspace: Keyspace): number;
  /** Returns a whole number: the lower, the earlier the key should go. It is Infinity for one that must stay. */
  rankOf(entry: number, db: number): number;
}

/** The shards that share a limit, as one thread sees them. */
export interface Peers {
  readonly keyspaces: readonly Keyspace[];
  /** Has a shard free memory soon, which may be the caller's own. */
  readonly askToFree: (shard: number) => void;
  /** Whether evicting a key would take too long for this thread. */
  readonly needsWorker?: (entry: number) => boolean;
}

/** What has come of a step of freeing. With `asked` there is something to free, and its shards have been asked to. */
export type Outcome = 'freed' | 'asked' | 'nothing';

/** In the place of a database, this stands for all of them. */
export const wholeNode = -1;
/** Memory grows while shards wait for one that is in a slow command, so they do that only for so long. */
const stuckAfterMs = 100;
/** More samples at once gain nothing, and would have each write look at many keys. */
const sampledMax = 64;

export function sampleSizeOf({ settings }: Control): number {
  return Math.min(sampledMax, settings[Setting.evictionSamples]!);
}

/** Returns the second of a key's last use, by its access clock. */
export function rankByLastUse(clock: number, nowMs: number): number {
  return Math.floor(nowMs / 1000) - idleSeconds(clock, nowMs);
}

/** Of keys that are used equally often, the one that has been idle for longer comes first. */
export function rankByFrequency(clock: number, nowMs: number, { settings }: Control): number {
  return frequencyOf(clock, nowMs, settings[Setting.lfuDecayMinutes]!) * 65_536 - idleMinutes(clock, nowMs);
}

/** Where databases have policies of their own, the time of the last use is all that their values share. */
export function ranksValuesByFrequency(control: Control): boolean {
  return control.databaseLimits.end === 0 && control.countsUses(0);
}

/** Returns the rank by which values are compressed, and go to disk. */
export function rankOfValue(control: Control, { arena, databaseCount }: Keyspace, entry: number, db: number, nowMs: number): number {
  const clock = accessClock(arena, entry);
  if (ranksValuesByFrequency(control)) return rankByFrequency(clock, nowMs, control);
  return control.countsUses(db % databaseCount) ? Math.floor(nowMs / 1000) - idleMinutes(clock, nowMs) * 60 : rankByLastUse(clock, nowMs);
}

/** Whether another shard is held by a slow command, or perhaps by a joint batch that waits for one. */
export function isStuck({ locks, shardCount }: Control, shard: number, nowMs: number): boolean {
  if (!locks.isHeld(shard)) return false;
  for (let each = 0; each < shardCount; each++) if (nowMs - (locks.busySinceMs(each) || nowMs) > stuckAfterMs) return true;
  return false;
}
