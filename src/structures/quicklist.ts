/**
 * Lists of chunks (list-chunk.ts), as long as memory lasts: Redis's quicklists, whose nodes the chunks
 * are. A list is one block, named by its address:
 *
 *     0         4        8        12       16                20
 *     ┌─────────┬────────┬────────┬────────┬─────────────────┬─────────────────┐
 *     │ count   │ head   │ tail   │ fill   │ the chunks in between, in order:  │
 *     │         │        │        │        │ a weighted sequence's root        │
 *     └─────────┴────────┴────────┴────────┴─────────────────┴─────────────────┘
 *
 * A further word is 1 once the list has had a compressed chunk (quicklist-depth.ts). The last two are the range of the
 * chunks in between that compression has tried, in positions of their sequence.
 *
 * Both ends can be reached directly, so pushing and popping are O(1); an index is found in O(log chunks). A list of one chunk has
 * no tail, and an empty one has no head. No chunk is ever empty. Nodes begin and end in the same places as in Redis
 * (node-fill.ts).
 *
 * The chunk that `locate`, `next` or `prev` has found is described by fields, which are valid until the list changes. After an
 * ArenaFullError everything is as before; removing never fails.
 */
import { assert } from '../base/assert.ts';
import { ArenaFullError, Purpose, type Arena } from '../memory/arena.ts';
import type { BlockMover } from '../memory/block-mover.ts';
import { compressChunk, expandChunk, trimChunk } from './compressed-chunk.ts';
import { countEqual, countOf, isCompressed, isPlain, ListChunks, sizeOf } from './list-chunk.ts';
import type { ListpackValue } from './listpack-value.ts';
import { allowsInsert, fillOf, isLarge } from './node-fill.ts';
import { WeightedSequence } from './weighted-sequence.ts';

const COUNT = 0;
const HEAD = 1;
const TAIL = 2;
const FILL = 3;
const BETWEEN = 4;
const HAS_COMPRESSED = 6;
const TRIED_FROM = 7;
const TRIED_TO = 8;
const LIST_BYTES = 36;

export class Quicklist {
  readonly chunks: ListChunks;
  readonly #arena: Arena;
  readonly #between: WeightedSequence;
  /** The chunk that was found, the index of its first element, and the number of its elements. */
  chunk = 0;
  first = 0;
  size = 0;

  constructor(arena: Arena, chunks: ListChunks) {
    this.#arena = arena;
    this.chunks = chunks;
    this.#between = new WeightedSequence(arena);
  }

  /** Creates an empty list, or one with an existing chunk. `fill` stays with the list. */
  create(fill: number, chunk = 0): number {
    const list = this.#arena.alloc(LIST_BYTES, Purpose.structure);
    const { i32 } = this.#arena;
    const at = list * 2;
    i32[at + COUNT] = chunk === 0 ? 0 : countOf(i32, chunk);
    i32[at + HEAD] = chunk;
    i32[at + TAIL] = 0;
    i32[at + FILL] = fillOf(fill);
    i32[at + BETWEEN] = 0;
    i32[at + BETWEEN + 1] = 0;
    i32[at + HAS_COMPRESSED] = i32[at + TRIED_FROM] = i32[at + TRIED_TO] = 0;
    return list;
  }

  /** Frees a list that has at most one chunk. Returns that chunk, or 0. */
  dissolve(list: number): number {
    const chunk = this.#arena.i32[list * 2 + HEAD]!;
    assert(this.#arena.i32[list * 2 + TAIL] === 0, 'a list that is dissolved has one chunk');
    this.#arena.free(list, Purpose.structure);
    return chunk;
  }

  free(list: number): void {
    this.each(list, (chunk) => this.chunks.free(chunk));
    this.#between.clear(list * 2 + BETWEEN);
    this.#arena.free(list, Purpose.structure);
  }

  /** Returns the approximate number of blocks of the list. If there are many, the result is higher than the true number. */
  blockCount(list: number): number {
    return 3 + this.#between.blockCount(list * 2 + BETWEEN);
  }

  /**
   * Frees about `budget` chunks of a list. After the first call, the list may only be freed further. Returns false when only the
   * two ends are left.
   */
  freeSome(list: number, budget: number): boolean {
    let freed = 0;
    while (freed < budget) {
      const count = this.#between.freeLast(list * 2 + BETWEEN, (chunk) => this.chunks.free(chunk));
      if (count === 0) return false;
      freed += count;
    }
    return true;
  }

  /** Offers one chunk: the head, the tail, and then those in between. */
  moveSome(list: number, mover: BlockMover, position: number): number {
    if (position >= 2) return 2 + this.#between.moveSome(list * 2 + BETWEEN, mover, position - 2);
    mover.moveAt(list * 2 + (position === 0 ? HEAD : TAIL));
    return position + 1;
  }

  /** The number of elements. */
  count(list: number): number {
    return this.#arena.i32[list * 2 + COUNT]!;
  }

  fill(list: number): number {
    return this.#arena.i32[list * 2 + FILL]!;
  }

  /** Whether some chunks may be compressed. */
  hasCompressed(list: number): boolean {
    return this.#arena.i32[list * 2 + HAS_COMPRESSED] === 1;
  }

  /** The only chunk, or 0 when there are more or none. */
  onlyChunk(list: number): number {
    return this.#arena.i32[list * 2 + TAIL] === 0 ? this.#arena.i32[list * 2 + HEAD]! : 0;
  }

  /** Calls `visit` with each chunk in order. It may free the chunk, but nothing else may change. */
  each(list: number, visit: (chunk: number) => void): void {
    const { i32 } = this.#arena;
    const [head, tail] = [i32[list * 2 + HEAD]!, i32[list * 2 + TAIL]!];
    if (head !== 0) visit(head);
    this.#between.each(list * 2 + BETWEEN, visit);
    if (tail !== 0) visit(tail);
  }

  /** The real size of the blocks that the list owns. O(chunks). */
  usedBytes(list: number): number {
    let bytes = this.#arena.capacityBytes(list) + this.#between.usedBytes(list * 2 + BETWEEN);
    this.each(list, (chunk) => (bytes += this.#arena.capacityBytes(chunk)));
    return bytes;
  }

  /** Finds the chunk with the element at `index`, 0 to count - 1. */
  locate(list: number, index: number): void {
    const { i32 } = this.#arena;
    const at = list * 2;
    const head = i32[at + HEAD]!;
    const headCount = countOf(i32, head);
    if (index < headCount) {
      this.#stand(head, 0, headCount);
      return;
    }
    const tail = i32[at + TAIL]!;
    const tailCount = countOf(i32, tail);
    const tailFirst = i32[at + COUNT]! - tailCount;
    if (index >= tailFirst) {
      this.#stand(tail, tailFirst, tailCount);
    } else {
      const between = this.#between;
      between.find(at + BETWEEN, index - headCount);
      this.#stand(between.ref, headCount + between.first, between.weight);
    }
  }

  /** Adds an element at an end. Returns whether it has begun a chunk. */
  push(list: number, isLeft: boolean, value: ListpackValue): boolean {
    const { i32 } = this.#arena;
    const at = list * 2;
    const fill = i32[at + FILL]!;
    const bytes = value.length >= 0 ? value.length : value.byteLength();
    const end = isLeft || i32[at + TAIL] === 0 ? HEAD : TAIL;
    let chunk = i32[at + end]!;
    if (chunk === 0 || !this.admits(chunk, fill, bytes)) {
      const fresh = isLarge(fill, bytes) ? this.chunks.createPlain(value) : this.chunks.create(value);
      this.addChunk(list, isLeft ? 0 : this.count(list), fresh);
      return true;
    }
    if (isCompressed(i32, chunk)) {
      this.locate(list, isLeft ? 0 : this.count(list) - 1);
      chunk = this.expand(list);
    }
    const grown = isLeft ? this.chunks.prepend(chunk, value) : this.chunks.append(chunk, value);
    this.#arena.i32[at + end] = grown;
    this.#arena.i32[at + COUNT]! += 1;
    return false;
  }

  /** Removes `n` elements from `index` on. There must be that many. */
  removeRange(list: number, index: number, n: number): void {
    assert(index >= 0 && n >= 0 && index + n <= this.count(list), 'a range that is removed is in the list');
    for (let left = n; left > 0;) {
      this.locate(list, index);
      const offset = index - this.first;
      const taken = Math.min(left, this.size - offset);
      if (taken === this.size) this.dropChunk(list);
      else if (this.tryExpand(list)) this.changeChunk(list, this.chunks.remove(this.chunk, offset, taken));
      else this.changeChunk(list, trimChunk(this.#arena, this.chunk, offset, taken));
      left -= taken;
    }
  }

  /**
   * Removes at most `limit` elements that equal the value, which was given as text, beginning at the head or at the tail. Returns
   * how many there were. Compressed chunks are passed over.
   */
  removeEqual(list: number, value: ListpackValue, limit: number, fromTail: boolean): number {
    let removed = 0;
    for (let index = fromTail ? this.count(list) : 0; removed < limit && index < this.count(list) + Number(fromTail) && index >= Number(fromTail);) {
      this.locate(list, fromTail ? index - 1 : index);
      const { chunk, first, size } = this;
      const met = isCompressed(this.#arena.i32, chunk) ? 0 : countEqual(this.#arena, chunk, value);
      const taken = Math.min(met, limit - removed);
      if (taken === size) this.dropChunk(list);
      else if (taken > 0) this.changeChunk(list, this.chunks.removeEqual(chunk, value, fromTail ? met - taken : 0, taken));
      removed += taken;
      index = fromTail ? first : first + size - taken;
    }
    return removed;
  }

  /** Compresses the chunk found, if it shrinks. */
  compress(list: number): void {
    if (isCompressed(this.#arena.i32, this.chunk) || !this.#exchange(list, compressChunk(this.#arena, this.chunk))) return;
    this.#arena.i32[list * 2 + HAS_COMPRESSED] = 1;
  }

  /** Compresses a chunk next to those that have been tried. Returns false if there is none, and compresses the ends. */
  compressNext(list: number): boolean {
    const { i32 } = this.#arena;
    const at = list * 2;
    const [from, to] = [i32[at + TRIED_FROM]!, i32[at + TRIED_TO]!];
    if (from === 0 && to === this.#between.total(at + BETWEEN)) {
      if (this.count(list) > 0) this.#compressAt(list, 0);
      if (i32[at + TAIL] !== 0) this.#compressAt(list, this.count(list) - 1);
      return false;
    }
    this.#compressAt(list, countOf(i32, i32[at + HEAD]!) + (from > 0 ? from - 1 : to));
    if (from > 0) i32[at + TRIED_FROM] = from - this.size;
    else i32[at + TRIED_TO] = to + this.size;
    return true;
  }

  /** Compresses the chunks with the elements from `from` to before `to` again, as far as they have been tried. */
  compressAgain(list: number, from: number, to: number): void {
    const { i32 } = this.#arena;
    const headCount = countOf(i32, i32[list * 2 + HEAD]!);
    const end = Math.min(to, headCount + i32[list * 2 + TRIED_TO]!);
    let index = Math.max(from, headCount + i32[list * 2 + TRIED_FROM]!);
    for (; index < end; index = this.first + this.size) this.#compressAt(list, index);
  }

  /** Has all chunks count as not tried. */
  forgetTried(list: number): void {
    this.#arena.i32.fill(0, list * 2 + TRIED_FROM, list * 2 + TRIED_TO + 1);
  }

  /** Makes the chunk found one that can be changed, and returns it. Throws ArenaFullError. */
  expand(list: number): number {
    if (!this.tryExpand(list)) throw new ArenaFullError(sizeOf(this.#arena.i32, this.chunk));
    return this.chunk;
  }

  tryExpand(list: number): boolean {
    return !isCompressed(this.#arena.i32, this.chunk) || this.#exchange(list, expandChunk(this.#arena, this.chunk));
  }

  // These methods are for quicklist-change.ts, which changes lists in the middle.

  /** Whether an element of this many bytes may be added to a chunk. */
  admits(chunk: number, fill: number, bytes: number): boolean {
    const { i32 } = this.#arena;
    return !isPlain(i32, chunk) && !isLarge(fill, bytes) && allowsInsert(fill, sizeOf(i32, chunk), countOf(i32, chunk), bytes);
  }

  /**
   * Adds a chunk, whose first element gets the index `position`. A chunk must begin there, or the list end. If that fails, the
   * new chunk is freed.
   */
  addChunk(list: number, position: number, chunk: number): void {
    const { i32 } = this.#arena;
    const at = list * 2;
    const [head, tail] = [i32[at + HEAD]!, i32[at + TAIL]!];
    const count = i32[at + COUNT]!;
    if (isCompressed(i32, chunk)) i32[at + HAS_COMPRESSED] = 1;
    if (head === 0) {
      i32[at + HEAD] = chunk;
    } else if (position === 0) {
      if (tail === 0) i32[at + TAIL] = head;
      else this.#insertBetween(list, 0, head, chunk);
      this.#arena.i32[at + HEAD] = chunk;
    } else if (position === count) {
      if (tail !== 0) this.#insertBetween(list, this.#between.total(at + BETWEEN), tail, chunk);
      this.#arena.i32[at + TAIL] = chunk;
    } else {
      this.#insertBetween(list, position - countOf(i32, head), chunk, chunk);
    }
    this.#arena.i32[at + COUNT] = count + countOf(this.#arena.i32, chunk);
  }

  /** Removes the chunk found from the list, and frees it. */
  dropChunk(list: number): void {
    const { i32 } = this.#arena;
    const at = list * 2;
    const { chunk } = this;
    if (chunk === i32[at + HEAD]) this.#dropHead(at);
    else if (chunk === i32[at + TAIL]) this.#dropTail(at);
    else this.#removeBetween(at, this.first - countOf(i32, i32[at + HEAD]!), this.size);
    i32[at + COUNT]! -= this.size;
    this.chunks.free(chunk);
  }

  /** Replaces the chunk found by another one, or updates its count. This never fails. */
  changeChunk(list: number, chunk: number): void {
    const { i32 } = this.#arena;
    const at = list * 2;
    const difference = countOf(i32, chunk) - this.size;
    if (this.chunk === i32[at + HEAD]) {
      i32[at + HEAD] = chunk;
    } else if (this.chunk === i32[at + TAIL]) {
      i32[at + TAIL] = chunk;
    } else {
      const position = this.first - countOf(i32, i32[at + HEAD]!);
      if (chunk !== this.chunk) this.#between.setRef(at + BETWEEN, position, chunk);
      if (difference !== 0) this.#between.addWeight(at + BETWEEN, position, difference);
      this.#shiftTried(at, position, difference);
    }
    i32[at + COUNT]! += difference;
    this.chunk = chunk;
    this.size += difference;
  }

  /** Puts another form of the chunk found in its place; false if that is 0. */
  #exchange(list: number, fresh: number): boolean {
    if (fresh === 0) return false;
    const old = this.chunk;
    this.changeChunk(list, fresh);
    this.chunks.free(old);
    return true;
  }

  /** Inserts `moved` between head and tail. If that fails, `fresh` is freed. */
  #insertBetween(list: number, position: number, moved: number, fresh: number): void {
    try {
      this.#between.insert(list * 2 + BETWEEN, position, moved, countOf(this.#arena.i32, moved));
    } catch (error) {
      this.chunks.free(fresh);
      throw error;
    }
    const isBefore = position === this.#arena.i32[list * 2 + TRIED_FROM];
    this.#shiftTried(list * 2, isBefore ? -1 : position, countOf(this.#arena.i32, moved));
  }

  #removeBetween(at: number, position: number, count: number): void {
    this.#between.remove(at + BETWEEN, position);
    this.#shiftTried(at, position, -count);
  }

  /** Follows a change of the number of elements of the chunk that begins at `position`. */
  #shiftTried(at: number, position: number, difference: number): void {
    const { i32 } = this.#arena;
    if (position < i32[at + TRIED_TO]!) i32[at + TRIED_TO]! += difference;
    if (position < i32[at + TRIED_FROM]!) i32[at + TRIED_FROM]! += difference;
  }

  #compressAt(list: number, index: number): void {
    this.locate(list, index);
    this.compress(list);
  }

  #dropHead(at: number): void {
    const { i32 } = this.#arena;
    const between = this.#between;
    if (between.total(at + BETWEEN) > 0) {
      between.find(at + BETWEEN, 0);
      i32[at + HEAD] = between.ref;
      this.#removeBetween(at, 0, between.weight);
    } else {
      i32[at + HEAD] = i32[at + TAIL]!;
      i32[at + TAIL] = 0;
    }
  }

  #dropTail(at: number): void {
    const { i32 } = this.#arena;
    const between = this.#between;
    const last = between.total(at + BETWEEN) - 1;
    if (last < 0) {
      i32[at + TAIL] = 0;
      return;
    }
    between.find(at + BETWEEN, last);
    i32[at + TAIL] = between.ref;
    this.#removeBetween(at, between.first, between.weight);
  }

  #stand(chunk: number, first: number, size: number): void {
    this.chunk = chunk;
    this.first = first;
    this.size = size;
  }
}
