/**
 * Arrays: elements by their index, with any gaps between them (array-nodes.ts), and the place where ARINSERT has put the last one.
 *
 *   the value   word 0 the root of the elements, 1 the tree's height, 2 the number of elements, 3 the granules that they take,
 *               4 and 5 the index of the last insertion, low and high; both are -1 for none
 */
import { type Arena, Purpose } from '../../memory/arena.ts';
import { WideIndex } from './wide-index.ts';
import { changeMark } from '../../keyspace/change-mark.ts';
import { setValueAddress, valueAddress } from '../../keyspace/entry.ts';
import type { ValueKind } from '../../keyspace/value-kind.ts';
import { ArrayNodes } from './array-nodes.ts';

const headBytes = 24;
const levelsWord = 1;
const countWord = 2;
const granulesWord = 3;
const insertedWord = 4;
/** The index of the last element that there may be. */
const greatest = new WideIndex().set(0xffff_ffff, 0xffff_fffe);

export class Arrays implements ValueKind {
  readonly arena: Arena;
  readonly #nodes: ArrayNodes;

  constructor(arena: Arena) {
    this.arena = arena;
    this.#nodes = new ArrayNodes(arena);
  }

  free(entry: number): void {
    this.freeSome(entry, Infinity);
  }

  blockCount(entry: number): number {
    return this.arena.i32[valueAddress(this.arena, entry) * 2 + granulesWord]! >>> 4;
  }

  freeSome(entry: number, budget: number): boolean {
    const at = valueAddress(this.arena, entry) * 2;
    const { i32 } = this.arena;
    const isGone = i32[at] === 0 || this.#nodes.free(i32[at]!, i32[at + levelsWord]!, budget);
    this.#settle(at);
    if (isGone) this.arena.free(at / 2, Purpose.value);
    return isGone;
  }

  usedBytes(entry: number): number {
    const addr = valueAddress(this.arena, entry);
    return this.arena.capacityBytes(addr) + this.arena.i32[addr * 2 + granulesWord]! * 8;
  }

  /** Returns the number of elements. */
  length(entry: number): number {
    return this.arena.i32[valueAddress(this.arena, entry) * 2 + countWord]!;
  }

  encodingName(): string {
    return 'sliced-array';
  }

  /** Gives an entry that has no value an array without elements. Throws ArenaFullError. */
  begin(entry: number): void {
    const addr = this.arena.alloc(headBytes, Purpose.value);
    this.arena.i32.fill(0, addr * 2, addr * 2 + insertedWord);
    this.arena.i32.fill(-1, addr * 2 + insertedWord, addr * 2 + insertedWord + 2);
    setValueAddress(this.arena, entry, addr);
  }

  /** Returns the word of an element, for `elementOffset` and `elementLength`, or 0 if there is none. */
  find(entry: number, index: WideIndex): number {
    const at = valueAddress(this.arena, entry) * 2;
    const { i32 } = this.arena;
    return i32[at] === 0 ? 0 : this.#nodes.find(i32[at]!, i32[at + levelsWord]!, index);
  }

  elementOffset(word: number): number {
    return this.#nodes.elementOffset(word);
  }

  elementLength(word: number): number {
    return this.#nodes.elementLength(word);
  }

  /** Sets an element; true if there was none. Throws ArenaFullError. */
  set(entry: number, index: WideIndex, bytes: Uint8Array, offset: number, length: number): boolean {
    changeMark.isSet = true;
    const word = this.find(entry, index);
    if (word !== 0 && this.elementLength(word) === length) {
      this.#nodes.overwrite(word, bytes, offset);
      return false;
    }
    const at = valueAddress(this.arena, entry) * 2;
    const levels = ArrayNodes.levelsFor(index);
    if (this.arena.i32[at] === 0) this.arena.i32[at + levelsWord] = levels;
    while (this.arena.i32[at + levelsWord]! < levels) {
      const root = this.#nodes.raise(this.arena.i32[at]!);
      this.arena.i32[at] = root;
      this.arena.i32[at + levelsWord]! += 1;
    }
    const height = this.arena.i32[at + levelsWord]!;
    this.#nodes.aim(index, height);
    const root = this.#nodes.set(this.arena.i32[at]!, height, bytes, offset, length);
    this.arena.i32[at] = root;
    if (this.#nodes.isNew) this.arena.i32[at + countWord]! += 1;
    this.#settle(at);
    return this.#nodes.isNew;
  }

  /** Removes an element; false if there is none. */
  remove(entry: number, index: WideIndex): boolean {
    return this.removeRange(entry, index, index) > 0;
  }

  /** Removes the elements from `first` to `last`, and returns how many there were. */
  removeRange(entry: number, first: WideIndex, last: WideIndex): number {
    const at = valueAddress(this.arena, entry) * 2;
    const { i32 } = this.arena;
    if (i32[at] === 0) return 0;
    i32[at] = this.#nodes.remove(i32[at]!, i32[at + levelsWord]!, first, last);
    const count = this.#nodes.removedCount;
    if (count > 0) changeMark.isSet = true;
    i32[at + countWord]! -= count;
    this.#settle(at);
    return count;
  }

  /**
   * Finds the first element at `index` or behind it, or with step -1 the last at it or before it. Returns its word, or 0 if there is
   * none, and puts its index into `index`.
   */
  seek(entry: number, index: WideIndex, step: 1 | -1): number {
    const at = valueAddress(this.arena, entry) * 2;
    const { i32 } = this.arena;
    return i32[at] === 0 ? 0 : this.#nodes.seek(i32[at]!, i32[at + levelsWord]!, index, step);
  }

  /**
   * Goes on from the element at `word` and `index`, which the last `seek` or `next` has found, to the next one or the
   * one before. The index is not the outermost. Returns as `seek` does.
   */
  next(entry: number, word: number, index: WideIndex, step: 1 | -1): number {
    index.step(step);
    return this.#nodes.beside(word, step) || this.seek(entry, index, step);
  }

  /** Puts the index of the last element, which there is, into `index`. */
  seekLast(entry: number, index: WideIndex): WideIndex {
    this.seek(entry, index.copy(greatest), -1);
    return index;
  }

  /** Reads where the last element was inserted; false if none was. */
  readInserted(entry: number, index: WideIndex): boolean {
    const at = valueAddress(this.arena, entry) * 2 + insertedWord;
    const { i32 } = this.arena;
    return !index.set(i32[at + 1]! >>> 0, i32[at]! >>> 0).isLast;
  }

  /** Notes where the last element was inserted; undefined for nowhere. */
  setInserted(entry: number, index: WideIndex | undefined): void {
    changeMark.isSet = true;
    const at = valueAddress(this.arena, entry) * 2 + insertedWord;
    this.arena.i32[at] = index === undefined ? -1 : index.low | 0;
    this.arena.i32[at + 1] = index === undefined ? -1 : index.high | 0;
  }

  /** Gives an entry without a value a copy of the array that `from`, maybe of another shard, has at `source`. Throws ArenaFullError. */
  copyFrom(from: Arrays, source: number, entry: number): void {
    this.begin(entry);
    const [own, theirs] = [valueAddress(this.arena, entry) * 2, valueAddress(from.arena, source) * 2];
    const { i32 } = from.arena;
    if (i32[theirs] !== 0) {
      const root = this.#nodes.copyFrom(from.#nodes, i32[theirs]!, i32[theirs + levelsWord]!);
      this.arena.i32[own] = root;
    }
    for (const word of [levelsWord, countWord, insertedWord, insertedWord + 1]) this.arena.i32[own + word] = from.arena.i32[theirs + word]!;
    this.#settle(own);
  }

  /** Adds up the memory that has changed. */
  #settle(at: number): void {
    this.arena.i32[at + granulesWord]! += this.#nodes.granules;
    this.#nodes.granules = 0;
  }
}
