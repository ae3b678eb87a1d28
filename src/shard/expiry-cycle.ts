/**
 * Active expiry: removes keys, and fields of hashes, whose time is over though nobody asks for them, with
 * bounded effort.
 *
 * Each run walks on through the slots that hold keys with an expiry or hashes with fields that expire, within
 * a budget of time that grows with `active-expire-effort`. It goes round all slots and databases and takes up
 * where it stopped; a hash knows its due fields, so no others are looked at. A database in which hardly any time was
 * over is left alone for a while after a round that has taken long, unless many of its keys are over at once. Keys and
 * fields are exact on access without all this; it only gives their memory back.
 *
 * On a replica only those keys go whose expiry its own clients have set. The others wait for the primary's word.
 */
import type { Clock } from '../base/clock.ts';
import { Setting, type Control } from '../channel/control.ts';
import { Counter, type ShardStats } from '../channel/shard-stats.ts';
import type { Call } from '../commands/call/call.ts';
import { expireFields, fieldsPerEvent } from '../commands/call/expire-fields.ts';
import { fieldsClass } from '../effects/key-events.ts';
import { expiryFlag, expiryMs, fieldExpiryFlag, ownExpiryFlag } from '../keyspace/entry.ts';
import { slotCount, type Keyspace } from '../keyspace/keyspace.ts';
import { AddressList } from '../structures/address-list.ts';
import { scanEnd } from '../structures/scan-end.ts';

export const periodMs = 100;
/** A run takes at most so long, times the effort's factor: 2.5% of the time at effort 1, 25% at 10. */
const budgetMs = 2.5;
/** The clock is read once for so many entries looked at. */
const entriesPerReading = 64;
/** The least share of what expires that has to have gone for the database to be gone through again at once. */
const worthwhileShare = 0.01;
/** Else it is left alone for so many times as long as that has taken, divided by the effort. */
const restPerWork = 100;
/** Meanwhile each run looks at so many places of it. If half of the keys there are over, it is gone through after all. */
const placesOfSample = 16;
/** The weight of the last run in the share of keys that are over. */
const newestWeight = 0.05;

export class ExpiryCycle {
  readonly #call: Call;
  readonly #keyspace: Keyspace;
  readonly #control: Control;
  readonly #stats: ShardStats;
  readonly #clock: Clock;
  readonly #found = new AddressList();
  /** When the next run is due, by the clock that tests neither move nor stop. */
  #dueMs = 0;
  #db = 0;
  #slot = 0;
  #position = 0;
  /** Keys with an expiry that were met on the way through the database, and how long they still live together. */
  #aliveCount = 0;
  #aliveMs = 0;
  /** Keys with an expiry that this run has met, and those whose time was over. */
  #metCount = 0;
  #overCount = 0;
  /** How long the way through the database has taken so far, and how many keys and fields have gone. */
  #workMs = 0;
  #goneCount = 0;
  /** The earliest expiry that was met on that way. */
  #earliestMs = Infinity;
  /** Until when each database is left alone, by the clock that tests neither move nor stop. */
  readonly #restsUntilMs: Float64Array;
  /** Whether the node is a replica. */
  #isFollowing = false;

  constructor(call: Call, keyspace: Keyspace, control: Control, stats: ShardStats, clock: Clock) {
    this.#call = call;
    this.#keyspace = keyspace;
    this.#control = control;
    this.#stats = stats;
    this.#clock = clock;
    this.#restsUntilMs = new Float64Array(keyspace.databaseCount);
  }

  get isDue(): boolean {
    return this.#clock.uptimeMs() >= this.#dueMs;
  }

  /** Whether any key or field has an expiry. This can be asked without the lock. */
  get hasCandidates(): boolean {
    const keyspace = this.#keyspace;
    for (let db = 0; db < keyspace.databaseCount; db++) if (keyspace.volatileCount(db) + keyspace.expiringFieldsCount(db) > 0) return true;
    return false;
  }

  run(): void {
    const startMs = this.#clock.now();
    this.#dueMs = nextTickMs(this.#clock, periodMs);
    const { settings } = this.#control;
    this.#isFollowing = settings[Setting.followsPrimary] === 1;
    if (settings[Setting.activeExpire] !== 1 || (settings[Setting.pausedUntilMs]! > startMs && !this.#isFollowing)) return;
    const effort = Math.max(1, settings[Setting.activeExpireEffort]!);
    this.#call.setTime(Math.floor(startMs));
    this.#metCount = 0;
    this.#overCount = 0;
    const [keysBefore, fieldsBefore] = [this.#stats.get(Counter.expiredKeys), this.#stats.get(Counter.expiredFields)];
    if (!this.#walk(startMs + budgetMs * effort, effort)) this.#stats.add(Counter.expiredTimeCapReached, 1);
    this.#stats.add(Counter.activelyExpiredKeys, this.#stats.get(Counter.expiredKeys) - keysBefore);
    this.#stats.add(Counter.activelyExpiredFields, this.#stats.get(Counter.expiredFields) - fieldsBefore);
    this.#stats.add(Counter.expireCycleUs, (this.#clock.now() - startMs) * 1000);
    const overPercent = this.#metCount === 0 ? 0 : (this.#overCount * 100) / this.#metCount;
    this.#stats.set(Counter.expiredStalePercent, this.#stats.get(Counter.expiredStalePercent) * (1 - newestWeight) + overPercent * newestWeight);
  }

  /** Goes once round everything, or until the deadline (false). */
  #walk(deadlineMs: number, effort: number): boolean {
    for (let databases = 0; databases < this.#keyspace.databaseCount; databases++) {
      if (this.#countIn(this.#db) > 0 && (this.#clock.uptimeMs() >= this.#restsUntilMs[this.#db]! || this.#hasManyOver())) {
        const fromMs = this.#clock.uptimeMs();
        const isDone = this.#walkDatabase(deadlineMs);
        this.#workMs += this.#clock.uptimeMs() - fromMs;
        if (this.#aliveCount > 0) this.#stats.setAverageTtl(this.#db, this.#aliveMs / this.#aliveCount);
        if (!isDone) return false;
        this.#rest(effort);
      }
      this.#aliveCount = this.#aliveMs = this.#workMs = this.#goneCount = 0;
      this.#earliestMs = Infinity;
      this.#db = (this.#db + 1) % this.#keyspace.databaseCount;
      this.#slot = 0;
      this.#position = 0;
    }
    return true;
  }

  /** Leaves the database alone for a while if hardly anything has gone. While no key is about to go, all shards together spend what one would. */
  #rest(effort: number): void {
    if (this.#goneCount >= this.#aliveCount * worthwhileShare && this.#goneCount > 0) return;
    const restMs = (this.#workMs * restPerWork) / effort;
    const isQuiet = this.#goneCount === 0 && this.#keyspace.expiringFieldsCount(this.#db) === 0;
    const quietMs = isQuiet ? Math.min(restMs * this.#control.shardCount, this.#earliestMs - this.#call.nowMs) : 0;
    this.#restsUntilMs[this.#db] = this.#clock.uptimeMs() + Math.max(restMs, quietMs);
  }

  /** Whether many keys of the database seem to be over, as they are at once if they have come at once. */
  #hasManyOver(): boolean {
    const { random } = this.#call;
    const keyspace = this.#keyspace;
    const found = this.#found;
    found.clear();
    let slot = random.below(slotCount);
    for (let places = 0; places < placesOfSample; places++) {
      slot = keyspace.nextVolatileSlot(this.#db, slot);
      if (slot < 0) slot = keyspace.nextVolatileSlot(this.#db, 0);
      keyspace.scanSlot(this.#db, slot, random.below(scanEnd), found);
      slot++;
    }
    const flags = this.#isFollowing ? ownExpiryFlag : expiryFlag | fieldExpiryFlag;
    let [expiring, over] = [0, 0];
    for (let i = 0; i < found.length; i++) {
      if ((keyspace.arena.i32[found.at(i) * 2]! & flags) === 0) continue;
      expiring++;
      if (this.#call.isExpired(keyspace, found.at(i))) over++;
    }
    return over > 0 && over >= expiring / 2;
  }

  /** Returns how many keys of the database may go. */
  #countIn(db: number): number {
    const keyspace = this.#keyspace;
    return this.#isFollowing ? keyspace.ownExpiringCount(db) : keyspace.volatileCount(db) + keyspace.expiringFieldsCount(db);
  }

  #walkDatabase(deadlineMs: number): boolean {
    let looked = 0;
    for (let slot = this.#keyspace.nextVolatileSlot(this.#db, this.#slot); slot >= 0;) {
      if (slot !== this.#slot) this.#position = 0;
      this.#slot = slot;
      while (this.#position < scanEnd && !this.#control.isHidden(slot) && this.#keyspace.slotVolatileCount(this.#db, slot) > 0) {
        looked += this.#expireAround(slot);
        if (looked < entriesPerReading) continue;
        looked = 0;
        if (this.#clock.now() >= deadlineMs) return false;
      }
      this.#slot = slot + 1;
      this.#position = 0;
      slot = this.#keyspace.nextVolatileSlot(this.#db, slot + 1);
    }
    return true;
  }

  /** Looks at the entries around the position, and steps on unless a hash has more due fields; returns how much was looked at. */
  #expireAround(slot: number): number {
    const found = this.#found;
    found.clear();
    const next = this.#keyspace.scanSlot(this.#db, slot, this.#position, found);
    let isDone = true;
    let fields = 0;
    for (let i = 0; i < found.length; i++) {
      const removed = this.#expire(slot, found.at(i));
      if (removed === fieldsPerEvent) isDone = false;
      fields += removed;
    }
    if (isDone) this.#position = next;
    this.#goneCount += fields;
    return found.length + fields + 1;
  }

  /** Removes an entry whose time is over, or some of its fields, whose number is returned. */
  #expire(slot: number, entry: number): number {
    const call = this.#call;
    const keyspace = this.#keyspace;
    if (this.#isFollowing && (keyspace.arena.i32[entry * 2]! & ownExpiryFlag) === 0) return 0;
    const isOver = call.isExpired(keyspace, entry);
    if ((keyspace.arena.i32[entry * 2]! & expiryFlag) !== 0) this.#count(entry, isOver);
    if (isOver && (this.#isFollowing || !this.#goesInParts(entry))) call.expire(keyspace, slot, entry, this.#db);
    else if (!this.#isFollowing && (keyspace.arena.i32[entry * 2]! & fieldExpiryFlag) !== 0) return expireFields(call, this.#db, slot, entry, fieldsPerEvent);
    return 0;
  }

  /** Whether a hash that is over loses its fields some at a time: to name all of a large one to subscribers at once would hold others up. */
  #goesInParts(entry: number): boolean {
    if ((this.#control.settings[Setting.eventClasses]! & fieldsClass) === 0) return false;
    if ((this.#keyspace.arena.i32[entry * 2]! & fieldExpiryFlag) === 0) return false;
    const kind = this.#keyspace.expiringKindOf(entry);
    return kind.length(entry) > fieldsPerEvent && kind.isOver(entry, this.#call.nowMs);
  }

  #count(entry: number, isOver: boolean): void {
    this.#metCount++;
    if (isOver) {
      this.#overCount++;
      this.#goneCount++;
    } else {
      this.#aliveCount++;
      this.#earliestMs = Math.min(this.#earliestMs, expiryMs(this.#keyspace.arena, entry));
      this.#aliveMs += expiryMs(this.#keyspace.arena, entry) - this.#call.nowMs;
    }
  }
}

/**
 * Returns the uptime at which the next period begins. All workers keep the same beat: a pipeline needs most shards, so it would wait for each
 * of them in turn if they were locked at different times.
 */
export function nextTickMs(clock: Clock, everyMs: number): number {
  return (Math.floor(clock.uptimeMs() / everyMs) + 1) * everyMs;
}
