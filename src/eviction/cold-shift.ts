/**
 * Has values of a shard go to disk when memory is wanted: those of the node that have not been used for longest (candidates.ts), or
 * are used least under an LFU policy. It also compacts segments that have large gaps, so that the disk gets its room back.
 */
import type { Control } from '../channel/control.ts';
import { coldBoard } from '../channel/rank-board.ts';
import type { ColdFiles } from '../cold/cold-files.ts';
import type { ColdPlace, ColdRecord } from '../cold/cold-record.ts';
import type { RecordOwners } from '../cold/segment-compaction.ts';
import type { Random } from '../base/random.ts';
import { isOnDisk, readColdPlace, writeColdPlace } from '../keyspace/entry.ts';
import { type Keyspace, slotCount } from '../keyspace/keyspace.ts';
import { goCold, mayGoCold } from '../persistence/cold-values.ts';
import { AddressList } from '../structures/address-list.ts';
import { scanEnd } from '../structures/scan-end.ts';
import { Candidates, elsewhere } from './candidates.ts';
import { EvictionDraw } from './eviction-draw.ts';
import { type Outcome, type Peers, type Ranking, rankOfValue, ranksValuesByFrequency, sampleSizeOf } from './ranking.ts';

const [byLastUse, byFrequency] = [1, 2];
/** The time after which the shard looks again if there was nothing to be had, and if the disk has refused a value. */
const [searchAgainMs, writeAgainMs] = [100, 1000];
/** Keys of all slots go, those on their way from or to another node too. */
const noMarks = new Uint8Array(slotCount);

export class ColdShift implements Ranking {
  readonly board = coldBoard;
  readonly onlyVolatile = false;
  /** Most values may be on disk already. */
  readonly triesMax = 256;
  readonly #keyspace: Keyspace;
  readonly #cold: ColdFiles;
  readonly #control: Control;
  readonly #peers: Peers | undefined;
  readonly #candidates: Candidates;
  readonly #found = new AddressList();
  readonly #place: ColdPlace = { segment: 0, offset: 0, length: 0 };
  #nowMs = 0;

  readonly #owners: RecordOwners = {
    find: (record) => this.#ownerOf(record),
    move: (entry, place) => writeColdPlace(this.#keyspace.arena, entry, place),
  };

  /** Without `peers` the shard compares only its own values. */
  constructor(keyspace: Keyspace, cold: ColdFiles, control: Control, random: Random, peers?: Peers) {
    this.#keyspace = keyspace;
    this.#cold = cold;
    this.#control = control;
    this.#peers = peers;
    // Hidden databases are those in which a data set arrives.
    const draw = new EvictionDraw(keyspace, { slotMarks: noMarks }, random, Array.from({ length: 2 * keyspace.databaseCount }, (_, db) => db));
    this.#candidates = new Candidates({ own: keyspace, control, random, peers }, this, draw);
  }

  get kind(): number {
    return ranksValuesByFrequency(this.#control) ? byFrequency : byLastUse;
  }

  get sampleSize(): number {
    return sampleSizeOf(this.#control);
  }

  countIn(keyspace: Keyspace): number {
    if (!keyspace.cold!.takesMore(this.#nowMs)) return 0;
    let count = 0;
    for (let db = 0; db < 2 * keyspace.databaseCount; db++) count += keyspace.keyCount(db);
    return count;
  }

  rankOf(entry: number, db: number): number {
    return mayGoCold(this.#keyspace, entry) ? rankOfValue(this.#control, this.#keyspace, entry, db, this.#nowMs) : Infinity;
  }

  /** Moves a value to disk or makes some room there, if the next one to go is in this shard. */
  step(nowMs: number, insists = true): Outcome {
    const cold = this.#cold;
    const candidates = this.#candidates;
    this.#nowMs = nowMs;
    if (cold.takesMore(nowMs)) {
      const entry = candidates.take(nowMs, insists);
      if (entry > 0 && this.#store(entry)) return 'freed';
      if (entry <= 0 && candidates.isExhausted && this.countIn(this.#keyspace) > 0) cold.restsUntilMs = nowMs + searchAgainMs;
      if (entry <= 0) return entry === elsewhere ? 'asked' : this.#askTheRest(insists);
    }
    if (cold.isFull) {
      // Other shards find that out when they try. Eviction does not wait for them, or it would before nearly every key.
      this.#askTheRest(insists);
      return 'nothing';
    }
    return candidates.askOthers(nowMs, insists) ? 'asked' : this.#askTheRest(insists);
  }

  /** Has the next step look for values again, unless the disk has just refused one. */
  endRest(nowMs: number): void {
    if (this.#cold.restsUntilMs <= nowMs + searchAgainMs) this.#cold.restsUntilMs = 0;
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

  /** A plan leaves out shards that are slow, or have had no values lately. No key is evicted before those have looked too. */
  #askTheRest(insists: boolean): Outcome {
    if (this.#peers === undefined) return 'nothing';
    let outcome: Outcome = 'nothing';
    for (const keyspace of this.#peers.keyspaces) {
      if (keyspace === this.#keyspace || this.countIn(keyspace) === 0) continue;
      if (insists) this.#peers.askToFree(keyspace.shard);
      outcome = 'asked';
    }
    return outcome;
  }

  #store(entry: number): boolean {
    const cold = this.#cold;
    const { db, slot } = this.#candidates.pool;
    if (goCold(this.#keyspace, db, slot, entry)) return true;
    if (cold.refusal === 'values') return false;
    if (this.tidy(true)) return true;
    cold.restsUntilMs = this.#nowMs + (cold.refusal === 'disk' ? writeAgainMs : searchAgainMs);
    return false;
  }

  /** Returns the entry whose value a record is, or 0. Databases may have been exchanged since it was written. */
  #ownerOf({ segment, offset, hash, slot }: ColdRecord): number {
    const keyspace = this.#keyspace;
    if (!(slot >= 0 && slot < slotCount) || slot % keyspace.shardCount !== keyspace.shard) return 0;
    const found = this.#found;
    found.clear();
    for (let db = 0; db < 2 * keyspace.databaseCount; db++) keyspace.scanSlot(db, slot, hash >>> 0, found);
    keyspace.unlinked.scanRetained(slot, hash >>> 0, found);
    for (let i = 0; i < found.length; i++) {
      const entry = found.at(i);
      if (!isOnDisk(keyspace.arena, entry)) continue;
      const place = readColdPlace(keyspace.arena, entry, this.#place);
      if (place.segment === segment && place.offset === offset) return entry;
    }
    return 0;
  }
}
