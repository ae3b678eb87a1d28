/**
 * The places of all slots' tables, and what databases and slots count. Layout from the arena's root area:
 *
 *   root word 0        address of the database array; per database 8 words:
 *                        slot directory address (0 until the first key), keys, keys with expiry,
 *                        hashes with fields that expire, keys whose expiry is a replica's own affair,
 *                        blessed keys, granules in use (accounts.ts), its first value that waits to be freed
 *                      behind the array stand the databases' rows of candidates.ts
 *        words 1 to 4  what waits to be freed (unlinked.ts)
 *                      behind those that clients see come as many hidden ones, for data that is to take their place
 *   slot directory     per slot of this shard a table root of 4 words; word 3 counts what active expiry
 *                        has to visit: keys with expiry and hashes with fields that expire. Behind the roots stand the times of due-times.ts
 *                      and then the trailer (TrailerWord)
 */
import { assert } from '../base/assert.ts';
import { Purpose, type Arena } from '../memory/arena.ts';
import { COUNT } from '../structures/segments.ts';
import { candidateRowWords } from './candidates.ts';
import { dueTimesBytes, formatDueTimes } from './due-times.ts';
import { blessedFlag, expiryFlag, fieldExpiryFlag, isBlessed, ownExpiryFlag } from './entry.ts';

export const slotCount = 16384;
export const rootWords = 4;
const volatileWord = 3;
const databaseWords = 8;
const keysWord = 1;
const expiringWord = 2;
const expiringFieldsWord = 3;
const ownExpiringWord = 4;
const blessedWord = 5;
const granulesWord = 6;
const unlinkedWord = 7;
const volatileFlags = expiryFlag | fieldExpiryFlag;
const countedFlags = volatileFlags | ownExpiryFlag;

/** The words at the end of a slot directory, with which unlinked.ts takes a database over without allocating. */
export const TrailerWord = {
  /** The number of snapshots that have yet to read the database. */
  pins: 0,
  /** The next directory in the list of unlinked or of retained databases. */
  next: 1,
  /** The slot index and hash position up to which the keys are freed. */
  slot: 2,
  position: 3,
  /** While the database is retained: its granules, and the first of its removed values that were not freed yet. */
  granules: 4,
  values: 5,
} as const;
const trailerBytes = Object.keys(TrailerWord).length * 4;

/** What a database counts, in the order of its words. */
export type SlotCounts = [keys: number, expiring: number, expiringFields: number, ownExpiring: number, blessed: number];

export class SlotRoots {
  readonly #arena: Arena;
  readonly #shard: number = 0;
  readonly #shardCount: number = 0;
  readonly #trailerOffsetBytes: number = 0;
  /** Those that clients see, and the hidden ones. */
  readonly databaseCount: number = 0;
  readonly slotsHere: number = 0;

  constructor(arena: Arena, shard: number, shardCount: number, databaseCount: number) {
    this.#arena = arena;
    this.#shard = shard;
    this.#shardCount = shardCount;
    this.databaseCount = 2 * databaseCount;
    this.slotsHere = slotsOfShard(shard, shardCount);
    this.#trailerOffsetBytes = this.slotsHere * rootWords * 4 + dueTimesBytes(this.slotsHere);
  }

  /** Lays out a fresh arena. Threads that attach to it later must not. */
  format(): void {
    assert(this.#arena.i32[this.#arena.rootIndex] === 0, 'a keyspace is laid out once');
    const databases = this.#allocateZeroed(this.databaseCount * (databaseWords + candidateRowWords) * 4);
    this.#arena.i32[this.#arena.rootIndex] = databases;
    this.#arena.openAccounts(this.#database(0) + granulesWord, databaseWords);
  }

  /** Returns the Int32 index of a slot's table root, or 0 while the database is empty. */
  of(db: number, slot: number): number {
    const { i32, rootIndex } = this.#arena;
    const directory = i32[i32[rootIndex]! * 2 + db * databaseWords]!;
    return directory === 0 ? 0 : this.rootIn(directory, slot);
  }

  /** Returns the Int32 index of a slot's table root in a directory. */
  rootIn(directory: number, slot: number): number {
    return directory * 2 + (this.#shardCount === 1 ? slot : (slot / this.#shardCount) | 0) * rootWords;
  }

  /** Returns what `of` does, and makes the database's directory if need be. Throws ArenaFullError. */
  forWrite(db: number, slot: number): number {
    if (this.directory(db) === 0) {
      const directory = this.#allocateZeroed(this.#trailerOffsetBytes + trailerBytes);
      this.#arena.i32[this.#database(db)] = directory;
      formatDueTimes(this.#arena, this.dueTimes(db), this.slotsHere);
    }
    return this.of(db, slot);
  }

  /** Returns the address of the slots' table roots, or 0. */
  directory(db: number): number {
    return this.#arena.i32[this.#database(db)]!;
  }

  /** Returns the address of the times behind the table roots, or 0. */
  dueTimes(db: number): number {
    const directory = this.directory(db);
    return directory === 0 ? 0 : directory + this.slotsHere * (rootWords / 2);
  }

  /** Returns the Int32 index of a directory's trailer. */
  trailer(directory: number): number {
    return directory * 2 + this.#trailerOffsetBytes / 4;
  }

  keyCount(db: number): number {
    return this.#arena.i32[this.#database(db) + keysWord]!;
  }

  expiringCount(db: number): number {
    return this.#arena.i32[this.#database(db) + expiringWord]!;
  }

  expiringFieldsCount(db: number): number {
    return this.#arena.i32[this.#database(db) + expiringFieldsWord]!;
  }

  /** Returns the number of keys that this node removes when their time is over even while it is a replica. */
  ownExpiringCount(db: number): number {
    return this.#arena.i32[this.#database(db) + ownExpiringWord]!;
  }

  blessedCount(db: number): number {
    return this.#arena.i32[this.#database(db) + blessedWord]!;
  }

  /** Returns the Int32 index of a database's row of candidates.ts. */
  candidateRow(db: number): number {
    return this.#database(0) + this.databaseCount * databaseWords + db * candidateRowWords;
  }

  /** Returns the number of keys and hashes that active expiry has to visit in a slot. */
  slotVolatileCount(db: number, slot: number): number {
    const root = this.of(db, slot);
    return root === 0 ? 0 : this.#arena.i32[root + volatileWord]!;
  }

  /** Returns the first slot at or after `slot` that active expiry has to visit, or -1. */
  nextVolatileSlot(db: number, slot: number): number {
    return this.#nextSlotWith(volatileWord, this.directory(db), slot);
  }

  nextUsedSlot(db: number, slot: number): number {
    return this.nextUsedSlotIn(this.directory(db), slot);
  }

  nextUsedSlotIn(directory: number, slot: number): number {
    return this.#nextSlotWith(COUNT, directory, slot);
  }

  #nextSlotWith(word: number, address: number, slot: number): number {
    const { i32 } = this.#arena;
    const directory = address * 2;
    if (directory === 0) return -1;
    const end = directory + this.slotsHere * rootWords;
    const first = Math.max(0, Math.ceil((slot - this.#shard) / this.#shardCount));
    for (let root = directory + first * rootWords; root < end; root += rootWords) {
      if (i32[root + word] !== 0) return ((root - directory) / rootWords) * this.#shardCount + this.#shard;
    }
    return -1;
  }

  /** Returns the table root of the slot that has the key with `rank` others before it, or 0. */
  rootOfRank(db: number, rank: number): number {
    const { i32 } = this.#arena;
    const directory = this.directory(db) * 2;
    if (directory === 0) return 0;
    for (let root = directory, left = rank; root < directory + this.slotsHere * rootWords; root += rootWords) {
      left -= i32[root + COUNT]!;
      if (left < 0) return root;
    }
    return 0;
  }

  usedBytes(db: number): number {
    return this.#arena.i32[this.#database(db) + granulesWord]! * 8;
  }

  countBytes(db: number, change: number): void {
    this.#arena.i32[this.#database(db) + granulesWord]! += change / 8;
  }

  /** Returns the Int32 index of the word with the database's first value that waits to be freed. */
  unlinkedList(db: number): number {
    return this.#database(db) + unlinkedWord;
  }

  countKeys(db: number, change: number): void {
    this.#arena.i32[this.#database(db) + keysWord]! += change;
  }

  /** Counts an entry whose head word was `before` and is `after` now. 0 stands for no entry. */
  countFlags(db: number, slot: number, entry: number, before: number, after: number): void {
    if (isBlessed(this.#arena, entry)) this.countBlessed(db, flag(after, -1) - flag(before, -1));
    if (((before ^ after) & countedFlags) === 0) return;
    const { i32 } = this.#arena;
    const at = this.#database(db);
    i32[at + expiringWord]! += flag(after, expiryFlag) - flag(before, expiryFlag);
    i32[at + expiringFieldsWord]! += flag(after, fieldExpiryFlag) - flag(before, fieldExpiryFlag);
    i32[at + ownExpiringWord]! += flag(after, ownExpiryFlag) - flag(before, ownExpiryFlag);
    i32[this.of(db, slot) + volatileWord]! += flag(after, volatileFlags) - flag(before, volatileFlags);
  }

  countBlessed(db: number, change: number): void {
    this.#arena.i32[this.#database(db) + blessedWord]! += change;
  }

  /** Frees the directory of a database whose slots are empty. */
  drop(db: number): void {
    const { i32 } = this.#arena;
    const at = this.#database(db);
    if (i32[at] !== 0) this.#arena.free(i32[at]!, Purpose.index);
    i32.fill(0, at, at + databaseWords);
  }

  /** Empties a database whose directory another has taken over. */
  forget(db: number): void {
    const at = this.#database(db);
    this.#arena.i32.fill(0, at, at + databaseWords);
  }

  /** Exchanges two databases. */
  swap(a: number, b: number): void {
    exchange(this.#arena.i32, this.#database(a), this.#database(b), databaseWords);
  }

  /** Exchanges the table roots of one slot; the counts of the databases are the caller's. */
  swapSlot(a: number, b: number, slot: number): void {
    const [rootA, rootB] = [this.forWrite(a, slot), this.forWrite(b, slot)];
    exchange(this.#arena.i32, rootA, rootB, rootWords);
  }

  /** Adds to what a database counts. */
  addCounts(db: number, counts: SlotCounts): void {
    const at = this.#database(db) + keysWord;
    for (let i = 0; i < counts.length; i++) this.#arena.i32[at + i]! += counts[i]!;
  }

  #database(db: number): number {
    assert(db >= 0 && db < this.databaseCount, 'a database index is in range');
    return this.#arena.i32[this.#arena.rootIndex]! * 2 + db * databaseWords;
  }

  #allocateZeroed(bytes: number): number {
    const address = this.#arena.alloc(bytes, Purpose.index);
    this.#arena.u8.fill(0, address * 8, address * 8 + bytes);
    return address;
  }
}

/** Adds an entry to the counts of its slot. */
export function addEntry(counts: SlotCounts, { i32 }: Arena, entry: number): void {
  const [head, marks] = [i32[entry * 2]!, i32[entry * 2 + 2]!];
  counts[0]++;
  counts[1] += flag(head, expiryFlag);
  counts[2] += flag(head, fieldExpiryFlag);
  counts[3] += flag(head, ownExpiryFlag);
  counts[4] += flag(marks, blessedFlag);
}

/** Returns how many slots belong to a shard. */
export function slotsOfShard(shard: number, shardCount: number): number {
  return Math.ceil((slotCount - shard) / shardCount);
}

function flag(head: number, mask: number): number {
  return (head & mask) === 0 ? 0 : 1;
}

function exchange(i32: Int32Array, a: number, b: number, words: number): void {
  for (let word = 0; word < words; word++) {
    const kept = i32[a + word]!;
    i32[a + word] = i32[b + word]!;
    i32[b + word] = kept;
  }
}
