/**
 * The places of all slots' tables, and what databases and slots count. Layout from the arena's root area:
 *
 *   a root word        address of the database array; per database 9 words:
 *                        slot directory address (0 until the first key), keys, keys with expiry,
 *                        hashes with fields that expire, keys whose expiry is a replica's own affair,
 *                        blessed keys, granules in use (accounts.ts), its first value that waits to be freed,
 *                        the address of its roots if the directory is dense
 *                      behind the array stand the databases' rows of candidates.ts
 *                      behind those that clients see come as many hidden ones, for data that is to take their place
 *   a slot's root      4 words in the directory (slot-directories.ts); word 3 counts what active expiry has to visit:
 *                      keys with expiry and hashes with fields that expire
 */
import { assert } from '../base/assert.ts';
import { Purpose, type Arena } from '../memory/arena.ts';
import { rootWord } from '../memory/root-words.ts';
import { COUNT } from '../structures/segments.ts';
import { candidateRowWords } from './candidates.ts';
import { blessedFlag, expiryFlag, fieldExpiryFlag, isBlessed, ownExpiryFlag } from './entry.ts';
import { rootWords, SlotDirectories } from './slot-directories.ts';

export const slotCount = 16384;
const databasesWord = rootWord('databases');
const volatileWord = 3;
const databaseWords = 9;
const keysWord = 1;
const expiringWord = 2;
const expiringFieldsWord = 3;
const ownExpiringWord = 4;
const blessedWord = 5;
const granulesWord = 6;
const unlinkedWord = 7;
const denseWord = 8;
const volatileFlags = expiryFlag | fieldExpiryFlag;
const countedFlags = volatileFlags | ownExpiryFlag;

/** What a database counts, in the order of its words. */
export type SlotCounts = [keys: number, expiring: number, expiringFields: number, ownExpiring: number, blessed: number];

export class SlotRoots {
  readonly directories: SlotDirectories;
  readonly #arena: Arena;
  readonly #shardCount: number = 0;
  /** Those that clients see, and the hidden ones. */
  readonly databaseCount: number = 0;
  readonly slotsHere: number = 0;

  constructor(arena: Arena, shard: number, shardCount: number, databaseCount: number) {
    this.#arena = arena;
    this.#shardCount = shardCount;
    this.databaseCount = 2 * databaseCount;
    this.slotsHere = slotsOfShard(shard, shardCount);
    this.directories = new SlotDirectories(arena, shard, shardCount, this.slotsHere);
  }

  /** Lays out a fresh arena. Threads that attach to it later must not. */
  format(): void {
    assert(this.#arena.i32[this.#arena.rootIndex + databasesWord] === 0, 'a keyspace is laid out once');
    const databases = this.#allocateZeroed(this.databaseCount * (databaseWords + candidateRowWords) * 4);
    this.#arena.i32[this.#arena.rootIndex + databasesWord] = databases;
    this.#arena.openAccounts(this.#database(0) + granulesWord, databaseWords);
  }

  /** Returns the Int32 index of a slot's table root, which is valid until a key is added. An empty slot may have 0. */
  of(db: number, slot: number): number {
    const { i32, rootIndex } = this.#arena;
    const database = i32[rootIndex + databasesWord]! * 2 + db * databaseWords;
    const dense = i32[database + denseWord]!;
    if (dense === 0) return i32[database] === 0 ? 0 : this.directories.rootOf(i32[database]!, slot);
    return dense * 2 + (this.#shardCount === 1 ? slot : (slot / this.#shardCount) | 0) * rootWords;
  }

  /** Returns what `of` does, and makes the root if need be. Throws ArenaFullError. */
  forWrite(db: number, slot: number): number {
    return this.of(db, slot) || this.#addRoot(db, slot);
  }

  /** Database 0, which most applications use, is dense from the start. So is the hidden one that takes its place. */
  #addRoot(db: number, slot: number): number {
    const { directories } = this;
    const at = this.#database(db);
    const directory = this.directory(db) || directories.create(db % (this.databaseCount / 2) === 0);
    this.#arena.i32[at] = directory;
    directories.add(directory, slot);
    if (directories.isDense(directory)) this.#arena.i32[at + denseWord] = directories.rootAt(directory, 0) / 2;
    return this.of(db, slot);
  }

  /** Returns the address of the slot directory, or 0. */
  directory(db: number): number {
    return this.#arena.i32[this.#database(db)]!;
  }

  /** Returns the address of the times behind the table roots, or 0. */
  dueTimes(db: number): number {
    const directory = this.directory(db);
    return directory === 0 ? 0 : this.directories.dueTimes(directory);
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
    return this.directories.nextSlotWith(volatileWord, this.directory(db), slot);
  }

  nextUsedSlot(db: number, slot: number): number {
    return this.keyCount(db) === 0 ? -1 : this.nextUsedSlotIn(this.directory(db), slot);
  }

  nextUsedSlotIn(directory: number, slot: number): number {
    return this.directories.nextSlotWith(COUNT, directory, slot);
  }

  /** Returns the table root of the slot that has the key with `rank` others before it, or 0. */
  rootOfRank(db: number, rank: number): number {
    return this.directories.rootOfRank(this.directory(db), rank);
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

  /** Has to be called whenever the table of a slot gains or loses keys. */
  countKeys(db: number, slot: number, change: number): void {
    const { i32 } = this.#arena;
    const at = this.#database(db);
    i32[at + keysWord]! += change;
    if (i32[at + denseWord] !== 0) this.directories.countInGroup(i32[at + denseWord]!, slot, change);
  }

  /** Counts an entry whose head word was `before` and is `after` now. 0 stands for no entry. */
  countFlags(db: number, slot: number, entry: number, before: number, after: number): void {
    if (isBlessed(this.#arena, entry)) this.countBlessed(db, flag(after, -1) - flag(before, -1));
    const changed = before ^ after;
    if ((changed & countedFlags) === 0) return;
    const { i32 } = this.#arena;
    const at = this.#database(db);
    if ((changed & expiryFlag) !== 0) i32[at + expiringWord]! += (after & expiryFlag) === 0 ? -1 : 1;
    if ((changed & fieldExpiryFlag) !== 0) i32[at + expiringFieldsWord]! += (after & fieldExpiryFlag) === 0 ? -1 : 1;
    if ((changed & ownExpiryFlag) !== 0) i32[at + ownExpiringWord]! += (after & ownExpiryFlag) === 0 ? -1 : 1;
    i32[this.of(db, slot) + volatileWord]! += +((after & volatileFlags) !== 0) - +((before & volatileFlags) !== 0);
  }

  countBlessed(db: number, change: number): void {
    this.#arena.i32[this.#database(db) + blessedWord]! += change;
  }

  /** Frees the directory of a database whose slots are empty. */
  drop(db: number): void {
    const { i32 } = this.#arena;
    const at = this.#database(db);
    if (i32[at] !== 0) this.directories.free(i32[at]!);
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

  /** Adds to what a database counts, for a slot. */
  addCounts(db: number, slot: number, counts: SlotCounts): void {
    const at = this.#database(db) + keysWord;
    this.countKeys(db, slot, counts[0]);
    for (let i = 1; i < counts.length; i++) this.#arena.i32[at + i]! += counts[i]!;
  }

  #database(db: number): number {
    assert(db >= 0 && db < this.databaseCount, 'a database index is in range');
    return this.#arena.i32[this.#arena.rootIndex + databasesWord]! * 2 + db * databaseWords;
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
