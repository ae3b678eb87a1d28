/**
 * Active expiry: removes keys, and fields of hashes, whose time is over though nobody asks for them. It looks only where something is due
 * (keyspace/due-times.ts), the earliest first. Keys and fields are exact on access without it; it gives their memory back and sends their events.
 *
 * All state is in shared memory, so any holder of the lock can go on: a door that executes commands anyway (door-upkeep.ts), or else a worker.
 * A command that makes the shard grow removes some too (debts.ts).
 *
 * On a replica only those keys go whose expiry its own clients have set. The others wait for the primary's word.
 */
import type { Clock } from '../base/clock.ts';
import type { Step } from '../base/step.ts';
import { Setting, type Control } from '../channel/control.ts';
import { Counter, type ShardStats } from '../channel/shard-stats.ts';
import type { Call } from '../commands/call/call.ts';
import { expireFields, fieldsPerEvent, isOwnExpiryOver } from '../commands/call/expire-fields.ts';
import { fieldsClass } from '../effects/key-events.ts';
import { DueRange } from '../keyspace/due-times.ts';
import { expiryMs, fieldExpiryFlag } from '../keyspace/entry.ts';
import { slotCount, type Keyspace } from '../keyspace/keyspace.ts';
import { AddressList } from '../structures/address-list.ts';
import { scanEnd } from '../structures/scan-end.ts';
import { touchRecords } from '../structures/touch-records.ts';
import { stepMs } from './timed-step.ts';

export const periodMs = 100;
/** The step is asked once for so many entries looked at. */
const entriesPerPiece = 64;
/** What is due and must not go yet is looked at again after this time. */
const putOffMs = 500;
/** For INFO, so many buckets of each database are sampled this often. */
const [sampledBuckets, samplePeriodMs] = [16, 1000];
/** The weight of the last sample in the share of keys that are over. */
const newestWeight = 0.4;
/** A command looks at one entry at most for so many bytes of its growth. The smallest key has four times as many. */
const grownBytesPerEntry = 8;

type MayExpire = (keyspace: Keyspace, entry: number) => boolean;
const always: MayExpire = () => true;

export class ExpiryCycle {
  readonly #call: Call;
  readonly #keyspace: Keyspace;
  readonly #control: Control;
  readonly #stats: ShardStats;
  readonly #clock: Clock;
  readonly #found = new AddressList();
  readonly #range = new DueRange();
  /** The earliest time that is left in the range in hand. */
  #earliestMs = Infinity;
  /** Whether something is due there that this thread must not remove. */
  #isBlocked = false;

  constructor(call: Call, keyspace: Keyspace, control: Control, stats: ShardStats, clock: Clock) {
    this.#call = call;
    this.#keyspace = keyspace;
    this.#control = control;
    this.#stats = stats;
    this.#clock = clock;
  }

  /** Whether a run would find work, and no thread has been done with the shard within the last `restMs`. This can be asked without the lock. */
  isDue(restMs: number): boolean {
    const { shard, databaseCount, dueTimes } = this.#keyspace;
    const uptimeMs = this.#clock.uptimeMs();
    if (uptimeMs < this.#control.expiryDoneMs[shard]! + restMs || this.#isOff()) return false;
    const nowMs = this.#clock.now();
    const isSampleDue = uptimeMs >= this.#control.expirySampleDueMs[shard]!;
    for (let db = 0; db < databaseCount; db++) if (this.#hasCandidates(db) && (isSampleDue || dueTimes.earliestMs(db) <= nowMs)) return true;
    this.#control.expiryDoneMs[shard] = uptimeMs;
    return false;
  }

  /** Returns a time for which nothing will be due, unless keys change. This can be asked without the lock. */
  untilNextMs(): number {
    const { databaseCount, dueTimes } = this.#keyspace;
    let earliestMs = Infinity;
    for (let db = 0; db < databaseCount; db++) {
      if (this.#hasCandidates(db)) earliestMs = Math.min(earliestMs, dueTimes.earliestMs(db));
    }
    return earliestMs - this.#clock.now();
  }

  /** The length of a step, by active-expire-effort. */
  get stepMs(): number {
    return stepMs * Math.max(1, this.#control.settings[Setting.activeExpireEffort]!);
  }

  /** Removes what is due, until the step is over. Returns false if some is left. */
  run(step: Step): boolean {
    if (this.#isOff()) return true;
    const stats = this.#stats;
    const { shard, databaseCount } = this.#keyspace;
    const startMs = this.#clock.uptimeMs();
    const [keysBefore, fieldsBefore] = [stats.get(Counter.expiredKeys), stats.get(Counter.expiredFields)];
    this.#call.setTime({ nowMs: this.#clock.now() });
    if (startMs >= this.#control.expirySampleDueMs[shard]!) this.#sample(startMs);
    let isDone = true;
    // Each database gets a piece even if the step is over, so that none waits for the backlog of another.
    for (let db = 0; db < databaseCount; db++) if (!this.#expireDatabase(db, step)) isDone = false;
    if (isDone) this.#control.expiryDoneMs[shard] = startMs;
    stats.add(Counter.activelyExpiredKeys, stats.get(Counter.expiredKeys) - keysBefore);
    stats.add(Counter.activelyExpiredFields, stats.get(Counter.expiredFields) - fieldsBefore);
    stats.add(Counter.expireCycleUs, (this.#clock.uptimeMs() - startMs) * 1000);
    return isDone;
  }

  /** Removes what is due at the call's time, until as many bytes are free as this thread has added to the shard. */
  removeForGrowth(mayExpire: MayExpire): void {
    if (this.#isOff()) return;
    const { arena, databaseCount, unlinked } = this.#keyspace;
    const { stats } = this.#call;
    const keysBefore = stats.get(Counter.expiredKeys);
    const fieldsBefore = stats.get(Counter.expiredFields);
    let entriesLeft = arena.grownBytes / grownBytesPerEntry;
    for (let db = 0; db < databaseCount; db++) {
      this.#isBlocked = false;
      while (arena.grownBytes > 0 && entriesLeft > 0 && !this.#isBlocked && this.#hasDue(db)) {
        entriesLeft -= 1 + this.#expireFirst(db, mayExpire);
        unlinked.freeForGrowth();
      }
    }
    stats.add(Counter.activelyExpiredKeys, stats.get(Counter.expiredKeys) - keysBefore);
    stats.add(Counter.activelyExpiredFields, stats.get(Counter.expiredFields) - fieldsBefore);
  }

  #isFollowing(): boolean {
    return this.#control.settings[Setting.followsPrimary] === 1;
  }

  #isOff(): boolean {
    const { settings } = this.#control;
    return settings[Setting.activeExpire] !== 1 || (settings[Setting.pausedUntilMs]! > this.#clock.now() && !this.#isFollowing());
  }

  #hasCandidates(db: number): boolean {
    const keyspace = this.#keyspace;
    return (this.#isFollowing() ? keyspace.ownExpiringCount(db) : keyspace.volatileCount(db) + keyspace.expiringFieldsCount(db)) > 0;
  }

  #hasDue(db: number): boolean {
    return this.#hasCandidates(db) && this.#keyspace.dueTimes.earliestMs(db) <= this.#call.nowMs;
  }

  #expireDatabase(db: number, step: Step): boolean {
    for (let looked = 0; this.#hasDue(db); looked++) {
      if (looked >= entriesPerPiece) {
        if (step.isOver) return false;
        looked = 0;
      }
      looked += this.#expireFirst(db, always);
    }
    return true;
  }

  /** Sees to the slot that is due first. Returns how much was looked at. */
  #expireFirst(db: number, mayExpire: MayExpire): number {
    const { dueTimes } = this.#keyspace;
    const slot = dueTimes.firstSlot(db);
    if (this.#keyspace.slotVolatileCount(db, slot) === 0) dueTimes.putOff(db, slot, Infinity);
    else if (this.#control.isHidden(slot)) dueTimes.putOff(db, slot, this.#call.nowMs + putOffMs);
    else return this.#expireRange(db, slot, mayExpire);
    return 0;
  }

  /** Goes through the range of a slot that is due first. Returns how much was looked at. */
  #expireRange(db: number, slot: number, mayExpire: MayExpire): number {
    const keyspace = this.#keyspace;
    const range = this.#range;
    const found = this.#found;
    keyspace.dueTimes.firstRange(db, slot, range);
    this.#earliestMs = Infinity;
    let looked = 0;
    for (let position = range.start, { end } = range; position < end;) {
      found.clear();
      while (position < end && found.length < entriesPerPiece) position = keyspace.scanSlot(db, slot, position, found);
      touchRecords(keyspace.arena.i32, found);
      for (let i = 0; i < found.length; i++) looked += 1 + this.#expire(found.at(i), mayExpire);
    }
    keyspace.dueTimes.settle(range, this.#earliestMs);
    return looked;
  }

  /** Removes an entry whose time is over, or some of its fields, whose number is returned. */
  #expire(entry: number, mayExpire: MayExpire): number {
    const call = this.#call;
    const keyspace = this.#keyspace;
    const range = this.#range;
    let atMs = keyspace.dueTimes.timeOf(entry);
    let fields = 0;
    if (atMs <= call.nowMs && !mayExpire(keyspace, entry)) {
      this.#isBlocked = true;
    } else if (atMs <= call.nowMs) {
      // A pause of clients may have begun during this run.
      const isHeld = this.#isFollowing() || call.isDataHeld;
      if (isHeld ? isOwnExpiryOver(call, keyspace, entry) : call.isExpired(keyspace, entry) && !this.#goesInParts(entry)) {
        if (call.expire(keyspace, range.slot, entry, range.db)) return 0;
      } else if (!isHeld) {
        fields = expireFields(call, range.db, range.slot, entry, fieldsPerEvent);
      }
      atMs = isHeld ? call.nowMs + putOffMs : keyspace.dueTimes.timeOf(entry);
    }
    // Buckets also hold keys of the neighbouring ranges.
    if (atMs < this.#earliestMs && (range.count === 1 || range.has(keyspace.hashOfEntry(entry)))) this.#earliestMs = atMs;
    return fields;
  }

  /** Whether a hash that is over loses its fields some at a time: to name all of a large one to subscribers at once would hold others up. */
  #goesInParts(entry: number): boolean {
    if ((this.#control.settings[Setting.eventClasses]! & fieldsClass) === 0) return false;
    if ((this.#keyspace.arena.i32[entry * 2]! & fieldExpiryFlag) === 0) return false;
    const kind = this.#keyspace.expiringKindOf(entry);
    return kind.length(entry) > fieldsPerEvent && kind.isOver(entry, this.#call.nowMs);
  }

  /** Estimates how long keys still live, and how many are over. */
  #sample(uptimeMs: number): void {
    const { arena, databaseCount, shard } = this.#keyspace;
    const { nowMs } = this.#call;
    const stats = this.#stats;
    let [metCount, overCount] = [0, 0];
    for (let db = 0; db < databaseCount; db++) {
      if (!this.#hasCandidates(db)) continue;
      const found = this.#drawKeys(db);
      let [aliveCount, aliveMs] = [0, 0];
      for (let i = 0; i < found.length; i++) {
        const atMs = expiryMs(arena, found.at(i));
        if (atMs < 0) continue;
        metCount++;
        if (atMs > nowMs) aliveCount++;
        else overCount++;
        aliveMs += Math.max(0, atMs - nowMs);
      }
      if (aliveCount > 0) stats.setAverageTtl(db, aliveMs / aliveCount);
    }
    this.#control.expirySampleDueMs[shard] = uptimeMs + samplePeriodMs;
    const overPercent = (overCount * 100) / Math.max(1, metCount);
    stats.set(Counter.expiredStalePercent, stats.get(Counter.expiredStalePercent) * (1 - newestWeight) + overPercent * newestWeight);
  }

  #drawKeys(db: number): AddressList {
    const { random } = this.#call;
    const keyspace = this.#keyspace;
    const bucketCount = Math.min(sampledBuckets, keyspace.volatileCount(db) + keyspace.expiringFieldsCount(db));
    this.#found.clear();
    for (let buckets = 0, slot = random.below(slotCount); buckets < bucketCount; buckets++, slot++) {
      slot = keyspace.nextVolatileSlot(db, slot);
      if (slot < 0) slot = keyspace.nextVolatileSlot(db, 0);
      keyspace.scanSlot(db, slot, random.below(scanEnd), this.#found);
    }
    return this.#found;
  }
}

/**
 * Returns the uptime at which the next period begins. All workers keep the same beat: a pipeline needs most shards, so it would wait for each
 * of them in turn if they were locked at different times.
 */
export function nextTickMs(clock: Clock, everyMs: number): number {
  return (Math.floor(clock.uptimeMs() / everyMs) + 1) * everyMs;
}
