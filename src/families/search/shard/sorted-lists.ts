/**
 * Sorted lists of entries of a few int32 words each, in an arena. Entries compare word by word and are all different. They lie in
 * chunks, so a change moves half a chunk whatever the size of the list.
 *
 *   root    3 words at any Int32 index, all 0 when empty: the number of entries, the number of chunks, and the only chunk or an array of all
 *   chunk   word 0 the number of its entries, then these. The only chunk of a list grows by doubling; several have the full size
 *
 * Whoever adds has made sure that the arena has room. Removing never allocates.
 */
import { type Arena, Purpose } from '../../../memory/arena.ts';
import type { BlockMover } from '../../../memory/block-mover.ts';

export const listRootWords = 3;
const RootWord = { count: 0, chunkCount: 1, chunks: 2 } as const;
const chunkEntries = 127;

export class SortedLists {
  readonly arena: Arena;
  readonly width: number = 0;
  /** The entry that `add`, `remove` and `Cursor.seek` are about. */
  readonly entry: Int32Array;

  constructor(arena: Arena, width: number) {
    this.arena = arena;
    this.width = width;
    this.entry = new Int32Array(width);
  }

  /** Sets the entry of a list whose entries have one word. */
  of(word: number): this {
    this.entry[0] = word;
    return this;
  }

  count(root: number): number {
    return this.arena.i32[root + RootWord.count]!;
  }

  chunkCount(root: number): number {
    return this.arena.i32[root + RootWord.chunkCount]!;
  }

  /** Returns the Int32 index of a chunk. */
  chunkAt(root: number, index: number): number {
    const { i32 } = this.arena;
    const chunks = i32[root + RootWord.chunks]!;
    return 2 * (i32[root + RootWord.chunkCount] === 1 ? chunks : i32[chunks * 2 + index]!);
  }

  /** Returns the first word of the last entry of a list that has one. */
  last(root: number): number {
    const chunk = this.chunkAt(root, this.chunkCount(root) - 1);
    return this.arena.i32[chunk + 1 + (this.arena.i32[chunk]! - 1) * this.width]!;
  }

  add(root: number): void {
    const { arena, width, entry } = this;
    if (this.chunkCount(root) === 0) {
      const only = this.#newChunk(1);
      arena.i32[root + RootWord.chunks] = only / 2;
      arena.i32[root + RootWord.chunkCount] = 1;
    }
    const index = this.chunkFor(root, 0);
    let chunk = this.chunkAt(root, index);
    let place = this.placeIn(chunk);
    if (arena.i32[chunk] === chunkEntries) {
      // Entries that come in order leave full chunks behind.
      const kept = place === chunkEntries ? chunkEntries : chunkEntries >> 1;
      const upper = this.#split(root, index, kept);
      if (place >= kept) [chunk, place] = [upper, place - kept];
    } else if (this.chunkCount(root) === 1 && (1 + (arena.i32[chunk]! + 1) * width) * 4 > arena.capacityBytes(chunk / 2)) {
      chunk = this.#resize(root, chunk, Math.min(chunkEntries, arena.i32[chunk]! * 2 + 1));
    }
    const { i32 } = arena;
    const at = chunk + 1 + place * width;
    for (let from = chunk + i32[chunk]! * width; from >= at; from--) i32[from + width] = i32[from]!;
    for (let i = 0; i < width; i++) i32[at + i] = entry[i]!;
    i32[chunk]!++;
    i32[root + RootWord.count]!++;
  }

  /** Returns false if the list does not have the entry. */
  remove(root: number): boolean {
    if (this.count(root) === 0) return false;
    const { arena: { i32 }, width } = this;
    const index = this.chunkFor(root, 0);
    const chunk = this.chunkAt(root, index);
    const place = this.placeIn(chunk);
    if (place === i32[chunk] || this.compare(chunk + 1 + place * width) !== 0) return false;
    const left = --i32[chunk]!;
    for (let to = chunk + 1 + place * width, end = chunk + 1 + left * width; to < end; to++) i32[to] = i32[to + width]!;
    i32[root + RootWord.count]!--;
    if (left === 0) {
      this.#dropChunk(root, index);
    } else if (index > 0 && left + i32[this.chunkAt(root, index - 1)]! <= chunkEntries * 3 / 4) {
      this.#move(chunk, 0, this.chunkAt(root, index - 1));
      this.#dropChunk(root, index);
    }
    return true;
  }

  /** Frees the last chunk. Returns whether there are more. */
  freeSome(root: number): boolean {
    const index = this.chunkCount(root) - 1;
    if (index < 0) return false;
    this.arena.i32[root + RootWord.count]! -= this.arena.i32[this.chunkAt(root, index)]!;
    this.#dropChunk(root, index);
    return index > 0;
  }

  /** Replaces the address that is the last word of `entry`. Returns false if the list does not have the entry. */
  replaceAddress(root: number, address: number): boolean {
    if (!this.remove(root)) return false;
    this.entry[this.width - 1] = address;
    this.add(root);
    return true;
  }

  /** Offers the chunks until the mover has copied much. An only chunk that is mostly empty becomes a smaller one. */
  moveChunks(root: number, mover: BlockMover): void {
    const count = this.chunkCount(root);
    if (count === 0) return;
    const chunks = mover.moveAt(root + RootWord.chunks);
    if (count > 1) {
      for (let index = 0; index < count && !mover.hasCopiedMuch; index++) mover.moveAt(chunks * 2 + index);
    } else if ((1 + this.count(root) * this.width) * 4 <= this.arena.capacityBytes(chunks) / 4) {
      this.#resize(root, chunks * 2, this.count(root));
    }
  }

  /** Returns the sign of the entry at an Int32 index minus `entry`. */
  compare(at: number): number {
    const { arena: { i32 }, entry } = this;
    for (let i = 0; i < entry.length; i++) if (i32[at + i] !== entry[i]) return i32[at + i]! < entry[i]! ? -1 : 1;
    return 0;
  }

  /** Returns the last chunk from `first` on that begins with `entry` or a lesser one; `first` if there is none. */
  chunkFor(root: number, first: number): number {
    let low = first;
    let high = this.chunkCount(root) - 1;
    if (low < high && this.compare(this.chunkAt(root, high) + 1) <= 0) return high;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if (this.compare(this.chunkAt(root, middle) + 1) <= 0) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /** Returns the first place whose entry is not less than `entry`. */
  placeIn(chunk: number): number {
    let low = 0;
    let high = this.arena.i32[chunk]!;
    if (low < high && this.compare(chunk + 1 + (high - 1) * this.width) < 0) return high;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.compare(chunk + 1 + middle * this.width) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #newChunk(entries: number): number {
    const chunk = this.arena.alloc((1 + entries * this.width) * 4, Purpose.index) * 2;
    this.arena.i32[chunk] = 0;
    return chunk;
  }

  #resize(root: number, chunk: number, entries: number): number {
    const resized = this.#newChunk(entries);
    this.#move(chunk, 0, resized);
    this.arena.free(chunk / 2, Purpose.index);
    this.arena.i32[root + RootWord.chunks] = resized / 2;
    return resized;
  }

  /** Appends the entries of a chunk from a place on to another chunk. */
  #move(from: number, place: number, to: number): void {
    const { arena: { i32 }, width } = this;
    i32.copyWithin(to + 1 + i32[to]! * width, from + 1 + place * width, from + 1 + i32[from]! * width);
    i32[to]! += i32[from]! - place;
    i32[from] = place;
  }

  /** Moves all but `kept` entries of a chunk to a new one behind it, which is returned. */
  #split(root: number, index: number, kept: number): number {
    const { arena } = this;
    const count = this.chunkCount(root);
    const lower = this.chunkAt(root, index);
    const upper = this.#newChunk(chunkEntries);
    let chunks = arena.i32[root + RootWord.chunks]!;
    if (count === 1 || (count + 1) * 4 > arena.capacityBytes(chunks)) {
      const larger = arena.alloc(count * 8, Purpose.index);
      for (let i = 0; i < count; i++) arena.i32[larger * 2 + i] = this.chunkAt(root, i) / 2;
      if (count > 1) arena.free(chunks, Purpose.index);
      chunks = arena.i32[root + RootWord.chunks] = larger;
    }
    arena.i32.copyWithin(chunks * 2 + index + 2, chunks * 2 + index + 1, chunks * 2 + count);
    arena.i32[chunks * 2 + index + 1] = upper / 2;
    arena.i32[root + RootWord.chunkCount] = count + 1;
    this.#move(lower, kept, upper);
    return upper;
  }

  #dropChunk(root: number, index: number): void {
    const { arena } = this;
    const { i32 } = arena;
    const count = this.chunkCount(root);
    const chunks = i32[root + RootWord.chunks]!;
    arena.free(this.chunkAt(root, index) / 2, Purpose.index);
    i32[root + RootWord.chunkCount] = count - 1;
    if (count === 1) return;
    i32.copyWithin(chunks * 2 + index, chunks * 2 + index + 1, chunks * 2 + count);
    if (count > 2) return;
    i32[root + RootWord.chunks] = i32[chunks * 2]!;
    arena.free(chunks, Purpose.index);
  }
}

/** Gets each cursor that is made. */
let notedCursors: Cursor[] | undefined;

/** Has the cursors that are made from now on added to a list, so that all those of a search can be parked. */
export function noteCursors(list: Cursor[] | undefined): void {
  notedCursors = list;
}

/** A position in a list, which changes only while the cursor is parked. */
export class Cursor {
  readonly lists: SortedLists;
  /** The Int32 index of the entry at the position, 0 behind the last; and the one behind the entries of its chunk. */
  at = 0;
  chunkEnd = 0;
  readonly #root: number = 0;
  #index = 0;
  #chunk = 0;
  #parkedAt: Int32Array | undefined;

  /** Begins at the first entry. */
  constructor(lists: SortedLists, root: number) {
    this.lists = lists;
    this.#root = root;
    this.#enter(0);
    notedCursors?.push(this);
  }

  /** About the number of entries before the position. */
  get rank(): number {
    const count = this.lists.count(this.#root);
    const first = this.#chunk + 1;
    return this.at === 0 ? count : (this.#index + (this.at - first) / (this.chunkEnd - first)) * count / this.lists.chunkCount(this.#root);
  }

  park(): void {
    if (this.at !== 0) this.#parkedAt = this.lists.arena.i32.slice(this.at, this.at + this.lists.width);
  }

  /** Goes to the entry at which it was parked, or to the next if that has gone. */
  unpark(): void {
    if (this.#parkedAt === undefined) return;
    this.lists.entry.set(this.#parkedAt);
    this.#parkedAt = undefined;
    this.#enter(0);
    this.seek();
  }

  /** Goes behind the last entry. */
  close(): void {
    this.at = 0;
    if (notedCursors?.at(-1) === this) notedCursors.pop();
  }

  copy(): Cursor {
    const copy = new Cursor(this.lists, this.#root);
    copy.#enter(this.#index);
    copy.at = this.at;
    return copy;
  }

  /** Returns the first word of the entry and goes to the next; 0 at the end. */
  take(): number {
    if (this.at === 0) return 0;
    const word = this.lists.arena.i32[this.at]!;
    this.next();
    return word;
  }

  next(): void {
    this.moveTo(this.at + this.lists.width);
  }

  /** Goes to an entry of the same chunk, or from its end to the next chunk. */
  moveTo(at: number): void {
    if (at === this.chunkEnd) this.#enter(this.#index + 1);
    else this.at = at;
  }

  /** Goes forward to the first entry that is not less than the lists' `entry`. */
  seek(): void {
    const { lists } = this;
    if (this.at === 0 || lists.compare(this.at) >= 0) return;
    this.#enter(lists.chunkFor(this.#root, this.#index));
    this.moveTo(this.at + lists.placeIn(this.#chunk) * lists.width);
  }

  #enter(index: number): void {
    const { lists } = this;
    const isThere = index < lists.chunkCount(this.#root);
    this.#index = index;
    this.#chunk = isThere ? lists.chunkAt(this.#root, index) : 0;
    this.at = isThere ? this.#chunk + 1 : 0;
    this.chunkEnd = isThere ? this.at + lists.arena.i32[this.#chunk]! * lists.width : 0;
  }
}
