/**
 * Draws keys of a shard that may be evicted, each as likely as any other, whatever slots and databases they lie in. One
 * sample is spread evenly over all keys, so that of a few keys none is missed. Of many keys it takes some that lie together:
 * keys are where their hashes put them, so neighbours are as good a choice as others, and cost less.
 *
 * A survey adds up how many keys each slot has. It is good for as many draws as there are such slots, or half the keys where there
 * are many, or until a sample finds all of its slots empty. Hidden slots are left out. Keys on their way to another node are
 * drawn only where there are no others: each would have to be deleted there as well, and the hand-over waits for the last change.
 * Where few keys may go, because they alone have an expiry or most others are blessed, those are searched for. Else a sample may hold
 * blessed keys.
 */
import type { Random } from '../base/random.ts';
import { withRoom } from '../base/with-room.ts';
import { type Control, SlotMark } from '../channel/control.ts';
import { expiryFlag, isBlessed } from '../keyspace/entry.ts';
import { type Keyspace, slotCount } from '../keyspace/keyspace.ts';
import { SlotRoots } from '../keyspace/slot-roots.ts';
import { AddressList } from '../structures/address-list.ts';
import { BUCKETS } from '../structures/segments.ts';
import { touchRecords } from '../structures/touch-records.ts';

/** Draws among all keys of a slot before one that may go is searched for. */
const searchTries = 16;
/** A search ends after so many buckets, and the next one goes on there. */
const bucketsPerSearch = 64;
const leastDraws = 16;
const positionEnd = 2 ** 32;
/** Draws take whole buckets of neighbours where there are so many keys. */
const manyKeys = 10_000;
/** Buckets may be empty. */
const triesPerKey = 4;

export class EvictionDraw {
  readonly #keyspace: Keyspace;
  readonly #roots: SlotRoots;
  readonly #marks: Uint8Array;
  readonly #random: Random;
  readonly #databases: readonly number[];
  /** Each slot with keys, with its database, and the number of keys up to there. */
  #places = new Int32Array(64);
  #sums = new Int32Array(64);
  #length = 0;
  #drawsLeft = 0;
  #onlyVolatile = false;
  /** Few keys may go. */
  #searches = false;
  /** That of the slots surveyed. */
  #mark = 0;
  /** There are many keys: the sums are of buckets instead. */
  #takesNeighbours = false;
  /** The hash position at which the last search ended. */
  #position = 0;
  readonly #found = new AddressList();
  readonly #drawnPlaces = new AddressList();
  readonly #entries = new AddressList();

  /** Keys are drawn from `databases`, by default from all that clients see. */
  constructor(keyspace: Keyspace, { slotMarks }: Pick<Control, 'slotMarks'>, random: Random, databases?: readonly number[]) {
    this.#keyspace = keyspace;
    this.#databases = databases ?? Array.from({ length: keyspace.databaseCount }, (_, db) => db);
    this.#roots = new SlotRoots(keyspace.arena, keyspace.shard, keyspace.shardCount, keyspace.databaseCount);
    this.#marks = slotMarks;
    this.#random = random;
  }

  /** Has `take` have about `count` keys, of which some may be the same; false if there are none. */
  sample(count: number, onlyVolatile: boolean, take: (db: number, slot: number, entry: number) => void): boolean {
    if (this.#drawsLeft <= 0 || this.#length === 0 || onlyVolatile !== this.#onlyVolatile) this.#survey(onlyVolatile);
    if (this.#length === 0) return false;
    this.#drawsLeft -= count;
    if (this.#takesNeighbours) return this.#sampleNeighbours(count, take);
    const { i32 } = this.#keyspace.arena;
    const places = this.#drawnPlaces;
    const entries = this.#entries;
    this.#drawSlots(count);
    if (places.length === 0) this.#drawsLeft = 0;
    // Tables are read together, and then keys, so that their cache misses overlap.
    entries.clear();
    for (let i = 0; i < places.length; i++) entries.push(i32[this.#rootOf(places.at(i)) + BUCKETS]!);
    touchRecords(i32, entries);
    entries.clear();
    for (let i = 0; i < places.length; i++) {
      const root = this.#rootOf(places.at(i));
      entries.push(this.#searches ? this.#drawFew(root) : this.#drawAny(root));
    }
    touchRecords(i32, entries);
    for (let i = 0; i < places.length; i++) if (entries.at(i) !== 0) take(dbOf(places.at(i)), slotOf(places.at(i)), entries.at(i));
    return true;
  }

  /** Fills `#drawnPlaces` with the slots of evenly spaced keys. */
  #drawSlots(count: number): void {
    const keyCount = this.#sums[this.#length - 1]!;
    const step = keyCount / count;
    this.#drawnPlaces.clear();
    for (let rank = this.#random.float() * step; rank < keyCount; rank += Math.max(1, step)) {
      const place = this.#places[this.#slotOfRank(rank | 0)]!;
      const isHidden = (this.#marks[slotOf(place)]! & SlotMark.hidden) !== 0;
      if (!isHidden && this.#countOf(dbOf(place), slotOf(place)) > 0) this.#drawnPlaces.push(place);
    }
  }

  #rootOf(place: number): number {
    return this.#roots.of(dbOf(place), slotOf(place));
  }

  /** Takes whole buckets, each as likely as any other, until there are about as many keys as wanted: most have five or six. */
  #sampleNeighbours(count: number, take: (db: number, slot: number, entry: number) => void): true {
    const { arena, table } = this.#keyspace;
    const entries = this.#entries;
    let taken = 0;
    for (let tries = count * triesPerKey; tries > 0 && taken * 2 < count; tries--) {
      const place = this.#places[this.#slotOfRank(this.#random.below(this.#sums[this.#length - 1]!))]!;
      const db = dbOf(place);
      const slot = slotOf(place);
      if (this.#countOf(db, slot) === 0 || this.#marks[slot] !== this.#mark) continue;
      entries.clear();
      table.recordsBeside(table.drawPlace(this.#roots.of(db, slot), this.#random) >>> 0, entries);
      touchRecords(arena.i32, entries);
      for (let at = 0; at < entries.length; at++) take(db, slot, entries.at(at));
      taken += entries.length;
    }
    if (taken === 0) this.#drawsLeft = 0;
    return true;
  }

  #survey(onlyVolatile: boolean): void {
    this.#onlyVolatile = onlyVolatile;
    this.#length = 0;
    const keyCount = this.#keyCount;
    this.#searches = onlyVolatile || this.#blessedCount > keyCount / 2;
    this.#takesNeighbours = !this.#searches && keyCount >= manyKeys;
    this.#add(0);
    if (this.#length === 0) this.#add(SlotMark.leaving);
    this.#drawsLeft = this.#takesNeighbours ? keyCount / 2 : Math.max(leastDraws, this.#length);
  }

  /** Adds the slots with this mark. */
  #add(mark: number): void {
    this.#mark = mark;
    const keyspace = this.#keyspace;
    let sum = 0;
    for (const db of this.#databases) {
      // A survey that finds nothing is repeated for each sample, so it has to be quick.
      if ((this.#onlyVolatile ? keyspace.volatileCount(db) : keyspace.keyCount(db)) === 0) continue;
      for (let slot = keyspace.nextUsedSlot(db, 0); slot >= 0; slot = keyspace.nextUsedSlot(db, slot + 1)) {
        const keyCount = this.#countOf(db, slot);
        if (keyCount === 0 || this.#marks[slot] !== mark) continue;
        this.#places = withRoom(this.#places, this.#length + 1);
        this.#sums = withRoom(this.#sums, this.#length + 1);
        this.#places[this.#length] = db * slotCount + slot;
        this.#sums[this.#length] = sum += this.#takesNeighbours ? keyspace.table.drawnBuckets(this.#roots.of(db, slot)) : keyCount;
        this.#length++;
      }
    }
  }

  get #keyCount(): number {
    let count = 0;
    for (const db of this.#databases) count += this.#keyspace.keyCount(db);
    return count;
  }

  get #blessedCount(): number {
    let count = 0;
    for (const db of this.#databases) count += this.#keyspace.blessings.count(db);
    return count;
  }

  /** How many keys of a slot may go, and with them a few that only have fields that expire. */
  #countOf(db: number, slot: number): number {
    return this.#onlyVolatile ? this.#keyspace.slotVolatileCount(db, slot) : this.#keyspace.slotKeyCount(db, slot);
  }

  /** Returns the place of the slot that has the key of this rank. */
  #slotOfRank(rank: number): number {
    let low = 0;
    for (let left = this.#length; left > 1; left -= left >> 1) {
      // A mask takes the place of a branch, which the processor could not predict.
      low += (left >> 1) & ~((rank - this.#sums[low + (left >> 1) - 1]!) >> 31);
    }
    return low;
  }

  /** Most places of a table with one bucket are empty, so its keys are listed instead of tried for. */
  #drawAny(root: number): number {
    const { table } = this.#keyspace;
    if (table.drawnBuckets(root) > 1) return table.random(root, this.#random);
    const found = this.#found;
    found.clear();
    table.recordsBeside(this.#keyspace.arena.i32[root + BUCKETS]! * 2, found);
    return found.at(found.length === 1 ? 0 : this.#random.below(found.length));
  }

  /** A key that may go, of a slot that has some; 0 if they are few, and none was met. */
  #drawFew(root: number): number {
    for (let tries = 0; tries < searchTries; tries++) {
      const entry = this.#drawAny(root);
      if (this.#mayGo(entry)) return entry;
    }
    return this.#search(root);
  }

  /** The next key that may go in the order of the hashes; 0 if there is none nearby. */
  #search(root: number): number {
    const { table } = this.#keyspace;
    const found = this.#found;
    for (let buckets = 0; buckets < bucketsPerSearch; buckets++) {
      found.clear();
      this.#position = table.scan(root, this.#position, found) % positionEnd;
      for (let i = 0; i < found.length; i++) if (this.#mayGo(found.at(i))) return found.at(i);
    }
    return 0;
  }

  #mayGo(entry: number): boolean {
    const { arena } = this.#keyspace;
    return !isBlessed(arena, entry) && (!this.#onlyVolatile || (arena.i32[entry * 2]! & expiryFlag) !== 0);
  }
}

function dbOf(place: number): number {
  return (place / slotCount) | 0;
}

function slotOf(place: number): number {
  return place & (slotCount - 1);
}
