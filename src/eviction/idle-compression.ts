/**
 * Compresses the values of a shard that have been idle for value-compression-idle. Samples would miss some for long, so a worker walks through
 * all keys, a little at a time, and then pauses. Its place is in the arena, and any worker can go on from there.
 */
import { endlessStep, type Step } from '../base/step.ts';
import { type Control, Setting } from '../channel/control.ts';
import { idleMinutes, idleSeconds } from '../keyspace/access-clock.ts';
import type { SweepPlace } from '../keyspace/compressed-values.ts';
import { accessClock } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { type CompressionMode, compressValue, mayCompress } from '../persistence/compress-value.ts';
import { AddressList } from '../structures/address-list.ts';
import { scanEnd } from '../structures/scan-end.ts';
import { touchRecords } from '../structures/touch-records.ts';

/** The pause is a quarter of the idle time, at least a second, and so long for each key of the node that walks take about 1% of a core. */
const [pauseShare, pauseMsMin, pauseMsPerKey] = [0.25, 1000, 0.01];

export function compressionModeOf({ settings }: Control): CompressionMode {
  return { usesDictionary: settings[Setting.compressionDictionary] === 1, isForced: settings[Setting.allCold] === 1 };
}

/** Returns for how long a key has not been used at least. Under an LFU policy its clock has only the minute. */
export function idleSecondsOf(control: Control, db: number, clock: number, nowMs: number): number {
  return control.countsUses(db) ? Math.max(0, idleMinutes(clock, nowMs) - 1) * 60 : idleSeconds(clock, nowMs);
}

export class IdleCompression {
  readonly #keyspace: Keyspace;
  readonly #control: Control;
  readonly #clock: { now(): number };
  readonly #found = new AddressList();

  constructor(keyspace: Keyspace, control: Control, clock: { now(): number }) {
    this.#keyspace = keyspace;
    this.#control = control;
    this.#clock = clock;
  }

  /** Whether a walk is to begin or to go on. This needs no lock. */
  get isDue(): boolean {
    const { settings, shardCount } = this.#control;
    if (settings[Setting.valueCompression] !== 1) return false;
    const keyspace = this.#keyspace;
    let keyCount = 0;
    for (let db = 0; db < keyspace.databaseCount; db++) keyCount += keyspace.keyCount(db);
    const pauseMs = Math.max(pauseMsMin, settings[Setting.compressionIdleSeconds]! * 1000 * pauseShare, keyCount * shardCount * pauseMsPerKey);
    // The clock may have been put back.
    return keyCount > 0 && Math.abs(this.#clock.now() - keyspace.compressed.figure('sweptAtMs')) >= pauseMs;
  }

  /** Goes on for a step if that is due. Returns whether there is more to do. */
  step(step: Step): boolean {
    if (!this.isDue) return false;
    const { compressed } = this.#keyspace;
    const place = compressed.sweepPlace;
    const hasMore = this.#walk(place, step);
    compressed.sweepPlace = hasMore ? place : { db: 0, slot: 0, position: 0 };
    if (!hasMore) compressed.setFigure('sweptAtMs', this.#clock.now());
    return hasMore;
  }

  /** Walks through all keys at once, which is for DEBUG SET-ALL-COLD. */
  walkAll(): void {
    this.#walk({ db: 0, slot: 0, position: 0 }, endlessStep);
  }

  /** Returns false at the end of the keys. */
  #walk(place: SweepPlace, step: Step): boolean {
    const keyspace = this.#keyspace;
    const { arena } = keyspace;
    const found = this.#found;
    const mode = compressionModeOf(this.#control);
    const secondsMin = mode.isForced === true ? 0 : this.#control.settings[Setting.compressionIdleSeconds]!;
    const nowMs = this.#clock.now();
    while (this.#findKeys(place)) {
      const { db, slot } = place;
      found.clear();
      const next = keyspace.scanSlot(db, slot, place.position, found);
      touchRecords(arena.i32, found);
      for (let i = 0; i < found.length; i++) {
        const entry = found.at(i);
        if (idleSecondsOf(this.#control, db, accessClock(arena, entry), nowMs) < secondsMin) continue;
        if (!mayCompress(keyspace, entry, mode.isForced === true ? 0 : undefined)) continue;
        compressValue(keyspace, db, slot, entry, mode);
        if (step.isOver && i + 1 < found.length) return true;
      }
      place.position = next % scanEnd;
      if (next === scanEnd) place.slot++;
      if (step.isOver) return true;
    }
    return false;
  }

  /** Goes on to the next slot that has keys, unless the place is in one; false if there is none. */
  #findKeys(place: SweepPlace): boolean {
    for (; place.db < this.#keyspace.databaseCount; place.db++, place.slot = 0, place.position = 0) {
      const slot = this.#keyspace.nextUsedSlot(place.db, place.slot);
      if (slot < 0) continue;
      if (slot !== place.slot) place.position = 0;
      place.slot = slot;
      return true;
    }
    return false;
  }
}
