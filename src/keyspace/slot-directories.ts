/**
 * A database's slot directory: the table root of each slot, and the tree of due-times.ts with a leaf for each root.
 *
 * A dense directory has a root for every slot of the shard, which makes 430 KB in all shards. A sparse one gives a slot
 * the next free root when it gets its first key, and doubles when it is full, until it is dense.
 *
 *   head   DirectoryWord. It never moves, so its address identifies the database
 *   body   the roots; the due times; if sparse, each root's slot, and then `slot << 16 | root` in ascending order;
 *          if dense, the number of keys in each group of roots, by which walks pass over empty ones
 */
import { zeroBytes } from '../base/copy-bytes.ts';
import { type Arena, ArenaFullError, Purpose } from '../memory/arena.ts';
import type { AddressList } from '../structures/address-list.ts';
import { formatTree, leafValue, lowerLeaf, treeFloats } from '../structures/min-tree.ts';
import { COUNT } from '../structures/segments.ts';

export const rootWords = 4;

/** With the words from `pins` on, unlinked.ts takes a database over without allocating. */
export const DirectoryWord = {
  body: 0,
  /** The roots for which the body has room, and those that belong to a slot. */
  capacity: 1,
  rootCount: 2,
  /** The number of snapshots that have yet to read the database. */
  pins: 3,
  /** The next directory in the list of unlinked or of retained databases. */
  next: 4,
  /** The root and the hash position up to which the keys are freed. */
  freedRoot: 5,
  position: 6,
  /** While the database is retained: its granules, and the first of its removed values that were not freed yet. */
  granules: 7,
  values: 8,
} as const;
const headWords = Object.keys(DirectoryWord).length;
const firstCapacity = 4;
const groupShift = 5;
const groupRoots = 1 << groupShift;
/** A sparse directory has room for at most this share of the slots. */
const sparseShare = 1 / 4;

export class SlotDirectories {
  readonly #arena: Arena;
  readonly #shard: number = 0;
  readonly #shardCount: number = 0;
  readonly #slotsHere: number = 0;
  /** The words of a dense body before the counts of its groups. */
  readonly #groupsAt: number = 0;

  constructor(arena: Arena, shard: number, shardCount: number, slotsHere: number) {
    this.#arena = arena;
    this.#shard = shard;
    this.#shardCount = shardCount;
    this.#slotsHere = slotsHere;
    this.#groupsAt = slotsHere * rootWords + 2 + treeFloats(slotsHere) * 2;
  }

  /** Throws ArenaFullError. */
  create(isDense: boolean): number {
    const arena = this.#arena;
    const capacity = isDense ? this.#slotsHere : firstCapacity;
    const body = this.#newBody(capacity);
    const directory = arena.tryAlloc(headWords * 4, Purpose.index);
    if (directory === 0) {
      arena.free(body, Purpose.index);
      throw new ArenaFullError(headWords * 4);
    }
    arena.i32.fill(0, directory * 2, directory * 2 + headWords);
    this.#setBody(directory, body, capacity);
    return directory;
  }

  free(directory: number): void {
    this.#arena.free(this.#word(directory, DirectoryWord.body), Purpose.index);
    this.#arena.free(directory, Purpose.index);
  }

  isDense(directory: number): boolean {
    return this.#word(directory, DirectoryWord.capacity) === this.#slotsHere;
  }

  rootCount(directory: number): number {
    return directory === 0 ? 0 : this.#word(directory, DirectoryWord.rootCount);
  }

  /** Returns the Int32 index of the root with a number. It is valid until a slot is added. */
  rootAt(directory: number, number: number): number {
    return this.#word(directory, DirectoryWord.body) * 2 + number * rootWords;
  }

  /** Returns the Int32 index of a slot's root; 0 if it has none, or the directory is 0. */
  rootOf(directory: number, slot: number): number {
    const number = directory === 0 ? -1 : this.numberOf(directory, slot);
    return number < 0 ? 0 : this.rootAt(directory, number);
  }

  /** Returns the number of a slot's root, or -1. */
  numberOf(directory: number, slot: number): number {
    if (this.isDense(directory)) return (slot / this.#shardCount) | 0;
    const rank = this.#rankOf(directory, slot);
    const pair = rank < this.rootCount(directory) ? this.#arena.i32[this.#pairs(directory) + rank]! : -1;
    return pair >> 16 === slot ? pair & 0xffff : -1;
  }

  slotAt(directory: number, number: number): number {
    if (this.isDense(directory)) return number * this.#shardCount + this.#shard;
    return this.#arena.i32[this.#slots(directory) + number]!;
  }

  /** Returns the address of the due times. */
  dueTimes(directory: number): number {
    return this.#word(directory, DirectoryWord.body) + this.#word(directory, DirectoryWord.capacity) * (rootWords / 2);
  }

  /** Has to be called when the number of keys changes in a slot of a dense body. */
  countInGroup(body: number, slot: number, change: number): void {
    this.#arena.i32[body * 2 + this.#groupsAt + ((slot / this.#shardCount) >> groupShift)]! += change;
  }

  /** Returns the first slot at or after `slot` in whose root a word is not 0, or -1. It has to be 0 in empty slots. */
  nextSlotWith(word: number, directory: number, slot: number): number {
    if (directory === 0) return -1;
    if (this.isDense(directory)) return this.#nextDenseSlotWith(word, this.rootAt(directory, 0), slot);
    const { i32 } = this.#arena;
    const words = this.rootAt(directory, 0) + word;
    const pairs = this.#pairs(directory);
    for (let rank = this.#rankOf(directory, slot), end = this.rootCount(directory); rank < end; rank++) {
      if (i32[words + (i32[pairs + rank]! & 0xffff) * rootWords] !== 0) return i32[pairs + rank]! >> 16;
    }
    return -1;
  }

  #nextDenseSlotWith(word: number, roots: number, slot: number): number {
    const { i32 } = this.#arena;
    const end = this.#slotsHere;
    let number = ((slot - this.#shard + this.#shardCount - 1) / this.#shardCount) | 0;
    for (let group = number >> groupShift; number < end; number = ++group << groupShift) {
      if (i32[roots + this.#groupsAt + group] === 0) continue;
      for (const groupEnd = Math.min(end, (group + 1) << groupShift); number < groupEnd; number++) {
        if (i32[roots + number * rootWords + word] !== 0) return number * this.#shardCount + this.#shard;
      }
    }
    return -1;
  }

  /** Returns the Int32 index of the root that has the key with `rank` others before it, or 0. */
  rootOfRank(directory: number, rank: number): number {
    if (directory === 0) return 0;
    const { i32 } = this.#arena;
    const roots = this.rootAt(directory, 0);
    const end = this.rootCount(directory);
    let left = rank;
    let number = 0;
    if (this.isDense(directory)) {
      for (let at = roots + this.#groupsAt; number < end && left >= i32[at]!; number += groupRoots) left -= i32[at++]!;
    }
    for (; number < end; number++) {
      left -= i32[roots + number * rootWords + COUNT]!;
      if (left < 0) return roots + number * rootWords;
    }
    return 0;
  }

  /**
   * Goes through the keys by rank, and picks runs of `length` keys that begin at the ranks `first`, `first + step` and
   * so on. Appends the Int32 index of each root with a part of a run, and behind it the number of keys in that part.
   */
  rootsOfRuns(directory: number, first: number, step: number, length: number, out: AddressList): void {
    const { i32 } = this.#arena;
    const roots = this.rootAt(directory, 0);
    const isDense = this.isDense(directory);
    // The keys before the next run. Below 0, that has begun in an earlier root.
    let left = first;
    for (let number = 0, end = this.rootCount(directory); number < end; number++) {
      const beginsGroup = isDense && number % groupRoots === 0;
      if (beginsGroup && left >= i32[roots + this.#groupsAt + (number >> groupShift)]!) {
        left -= i32[roots + this.#groupsAt + (number >> groupShift)]!;
        number += groupRoots - 1;
        continue;
      }
      const count = i32[roots + number * rootWords + COUNT]!;
      if (count === 0) continue;
      for (; left < count; left += step) {
        out.push(roots + number * rootWords);
        out.push(Math.min(left + length, count) - Math.max(left, 0));
        if (left + length > count) break;
      }
      left -= count;
    }
  }

  /** Gives a root to a slot that has none. Throws ArenaFullError. */
  add(directory: number, slot: number): void {
    if (this.isDense(directory)) return;
    const count = this.rootCount(directory);
    if (count === this.#word(directory, DirectoryWord.capacity)) this.#grow(directory);
    if (this.isDense(directory)) return;
    const { i32 } = this.#arena;
    let at = this.#pairs(directory) + count;
    for (const end = at - count + this.#rankOf(directory, slot); at > end; at--) i32[at] = i32[at - 1]!;
    i32[at] = (slot << 16) | count;
    i32[this.#slots(directory) + count] = slot;
    i32[directory * 2 + DirectoryWord.rootCount] = count + 1;
  }

  #grow(directory: number): void {
    const count = this.rootCount(directory);
    const capacity = 2 * count > this.#slotsHere * sparseShare ? this.#slotsHere : 2 * count;
    const body = this.#newBody(capacity);
    const { i32, f64 } = this.#arena;
    const oldBody = this.#word(directory, DirectoryWord.body);
    const oldTimes = this.dueTimes(directory);
    const oldPairs = this.#pairs(directory);
    this.#setBody(directory, body, capacity);
    const times = this.dueTimes(directory);
    i32.copyWithin(times * 2, oldTimes * 2, oldTimes * 2 + 2);
    for (let at = oldPairs; at < oldPairs + count; at++) {
      const from = i32[at]! & 0xffff;
      this.add(directory, i32[at]! >> 16);
      const to = this.numberOf(directory, i32[at]! >> 16);
      for (let word = 0; word < rootWords; word++)
        i32[body * 2 + to * rootWords + word] = i32[oldBody * 2 + from * rootWords + word]!;
      if (capacity === this.#slotsHere)
        this.countInGroup(body, i32[at]! >> 16, i32[body * 2 + to * rootWords + COUNT]!);
      lowerLeaf(f64, times + 1, to, leafValue(f64, oldTimes + 1, from));
    }
    this.#arena.free(oldBody, Purpose.index);
  }

  #newBody(capacity: number): number {
    const arena = this.#arena;
    const zeroedWords = capacity * rootWords + 2;
    const treeEnd = zeroedWords + treeFloats(capacity) * 2;
    const words = treeEnd + (capacity === this.#slotsHere ? ((capacity - 1) >> groupShift) + 1 : 2 * capacity);
    const body = arena.alloc(words * 4, Purpose.index);
    zeroBytes(arena.u8, body * 8, body * 8 + words * 4);
    formatTree(arena.f64, body + zeroedWords / 2, capacity, Infinity);
    return body;
  }

  #setBody(directory: number, body: number, capacity: number): void {
    const { i32 } = this.#arena;
    i32[directory * 2 + DirectoryWord.body] = body;
    i32[directory * 2 + DirectoryWord.capacity] = capacity;
    i32[directory * 2 + DirectoryWord.rootCount] = capacity === this.#slotsHere ? capacity : 0;
  }

  /** Returns how many slots of a sparse directory are below `slot`. */
  #rankOf(directory: number, slot: number): number {
    const { i32 } = this.#arena;
    const pairs = this.#pairs(directory);
    let low = 0;
    for (let high = this.rootCount(directory); low < high;) {
      const middle = (low + high) >>> 1;
      if (i32[pairs + middle]! >> 16 < slot) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #slots(directory: number): number {
    return (this.dueTimes(directory) + 1 + treeFloats(this.#word(directory, DirectoryWord.capacity))) * 2;
  }

  #pairs(directory: number): number {
    return this.#slots(directory) + this.#word(directory, DirectoryWord.capacity);
  }

  #word(directory: number, word: number): number {
    return this.#arena.i32[directory * 2 + word]!;
  }
}
