/**
 * Has values of a shard go to disk when memory is wanted: of those that were drawn lately the one that has not been used for longest, or
 * is used least under an LFU policy. It also compacts segments that have large gaps, so that the disk gets its room back.
 */
import { type Control, Setting } from '../channel/control.ts';
import type { ColdFiles } from '../cold/cold-files.ts';
import type { ColdPlace, ColdRecord } from '../cold/cold-record.ts';
import type { RecordOwners } from '../cold/segment-compaction.ts';
import type { Random } from '../base/random.ts';
import { frequencyOf, idleMinutes, idleSeconds } from '../keyspace/access-clock.ts';
import { accessClock, isCold, readColdPlace, writeColdPlace } from '../keyspace/entry.ts';
import { type Keyspace, slotCount } from '../keyspace/keyspace.ts';
import { goCold, mayGoCold } from '../persistence/cold-values.ts';
import { AddressList } from '../structures/address-list.ts';
import { scanEnd } from '../structures/scan-end.ts';
import { EvictionDraw } from './eviction-draw.ts';
import { EvictionPool } from './eviction-pool.ts';

/** So many samples may come without enough keys whose values may go: most are on disk already. */
const samplesMax = 256;
/** The time after which the shard looks again if there was nothing to be had, and if the disk has refused a value. */
const [searchAgainMs, writeAgainMs] = [100, 1000];
/** Keys of all slots go, those on their way from or to another node too. */
const noMarks = new Uint8Array(slotCount);

export class ColdShift {
  readonly #keyspace: Keyspace;
  readonly #cold: ColdFiles;
  readonly #control: Control;
  readonly #settings: Float64Array;
  readonly #draw: EvictionDraw;
  readonly #pool: EvictionPool;
  readonly #found = new AddressList();
  readonly #place: ColdPlace = { segment: 0, offset: 0, length: 0 };
  #nowMs = 0;
  #offered = 0;
  readonly #offer = (db: number, slot: number, entry: number): void => {
    if (!mayGoCold(this.#keyspace, entry)) return;
    this.#offered++;
    this.#pool.offer(db, slot, entry);
  };

  readonly #owners: RecordOwners = {
    find: (record) => this.#ownerOf(record),
    move: (entry, place) => writeColdPlace(this.#keyspace.arena, entry, place),
  };

  constructor(keyspace: Keyspace, cold: ColdFiles, control: Control, random: Random) {
    this.#keyspace = keyspace;
    this.#cold = cold;
    this.#control = control;
    this.#settings = control.settings;
    // Hidden databases are those in which a data set arrives.
    this.#draw = new EvictionDraw(keyspace, { slotMarks: noMarks }, random, Array.from({ length: 2 * keyspace.databaseCount }, (_, db) => db));
    this.#pool = new EvictionPool(keyspace, (entry, db) => this.#rankOf(entry, db % keyspace.databaseCount));
  }

  /** Moves a value to disk, or makes some room there; false if neither is possible now. */
  step(nowMs: number): boolean {
    const cold = this.#cold;
    if (!cold.takesMore(nowMs)) return false;
    this.#nowMs = nowMs;
    const entry = this.#choose();
    if (entry === 0) {
      cold.restsUntilMs = nowMs + searchAgainMs;
      return false;
    }
    if (goCold(this.#keyspace, this.#pool.db, this.#pool.slot, entry)) return true;
    if (cold.refusal === 'values') return false;
    if (this.tidy(true)) return true;
    cold.restsUntilMs = nowMs + (cold.refusal === 'disk' ? writeAgainMs : searchAgainMs);
    return false;
  }

  /** Moves all values to disk, even small ones, so that tests find out who forgets that they may be there. */
  moveAll(): void {
    const keyspace = this.#keyspace;
    for (let db = 0; db < keyspace.databaseCount; db++) {
      for (let slot = keyspace.nextUsedSlot(db, 0); slot >= 0; slot = keyspace.nextUsedSlot(db, slot + 1)) {
        const found = new AddressList();
        for (let position = 0; position < scanEnd;) position = keyspace.scanSlot(db, slot, position, found);
        for (const entry of new Set(Array.from({ length: found.length }, (_, i) => found.at(i)))) {
          if (mayGoCold(keyspace, entry, 0)) goCold(keyspace, db, slot, entry);
        }
      }
    }
  }

  /** Goes on with a segment that has large gaps; false if there is none, the disk refuses it, or nothing to do now unless it `mayWait`. */
  tidy(mayWait = false): boolean {
    const { compaction } = this.#cold;
    return compaction.hasGaps && compaction.nextPart(this.#owners, mayWait);
  }

  #choose(): number {
    const wanted = this.#settings[Setting.evictionSamples]!;
    this.#offered = 0;
    for (let samples = 0; samples < samplesMax && this.#offered * 2 < wanted; samples++) {
      if (!this.#draw.sample(wanted, false, this.#offer)) break;
    }
    return this.#pool.take();
  }

  /** The lower it is, the earlier the value should go. Where databases have policies of their own, the time of the last use is all that they share. */
  #rankOf(entry: number, db: number): number {
    const clock = accessClock(this.#keyspace.arena, entry);
    if (!this.#control.countsUses(db)) return Math.floor(this.#nowMs / 1000) - idleSeconds(clock, this.#nowMs);
    if (this.#control.databaseLimits.end !== 0) return Math.floor(this.#nowMs / 1000) - idleMinutes(clock, this.#nowMs) * 60;
    return frequencyOf(clock, this.#nowMs, this.#settings[Setting.lfuDecayMinutes]!) - idleMinutes(clock, this.#nowMs) / 65_536;
  }

  /** Returns the entry whose value a record is, or 0. Databases may have been exchanged since it was written. */
  #ownerOf({ segment, offset, hash, slot }: ColdRecord): number {
    const keyspace = this.#keyspace;
    if (!(slot >= 0 && slot < slotCount) || slot % keyspace.shardCount !== keyspace.shard) return 0;
    const found = this.#found;
    for (let db = 0; db < 2 * keyspace.databaseCount; db++) {
      found.clear();
      keyspace.scanSlot(db, slot, hash >>> 0, found);
      for (let i = 0; i < found.length; i++) {
        const entry = found.at(i);
        if (!isCold(keyspace.arena, entry)) continue;
        const place = readColdPlace(keyspace.arena, entry, this.#place);
        if (place.segment === segment && place.offset === offset) return entry;
      }
    }
    return 0;
  }
}

/**
 * Returns what is to be called after each key that a shard takes in from files: it has values go to disk while the shard has more than an
 * equal share of maxmemory.
 */
export function reliefWhileLoading(keyspace: Keyspace, control: Control, random: Random, clock: { now(): number }): () => void {
  const { cold, arena } = keyspace;
  if (cold === undefined) return () => undefined;
  const shift = new ColdShift(keyspace, cold, control, random);
  return () => {
    const shareBytes = (control.settings[Setting.maxmemory]! || Infinity) / control.shardCount;
    while (arena.usedBytes > shareBytes && shift.step(clock.now()));
  };
}
