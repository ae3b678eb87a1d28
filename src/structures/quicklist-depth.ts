/**
 * Keeps the chunks of quicklists compressed that have at least `depth` others on either side, as list-compress-depth does in Redis. With 0
 * nothing is compressed. A compressed chunk that comes near an end stays so until it is changed.
 *
 * Also settles the chunks that a change in the middle has expanded, after value-compression had compressed them.
 */
import type { Arena } from '../memory/arena.ts';
import { COPIED, readChunk } from './compressed-chunk.ts';
import { countEqual, isCompressed } from './list-chunk.ts';
import type { ListpackValue } from './listpack-value.ts';
import type { Quicklist } from './quicklist.ts';

interface DepthLimits {
  readonly listCompressDepth: number;
}

export class QuicklistDepth {
  readonly #arena: Arena;
  readonly #lists: Quicklist;
  readonly #limits: DepthLimits;
  readonly #packsAgain: () => boolean;

  /** `packsAgain` tells whether expanded chunks have to be compressed again at once. */
  constructor(arena: Arena, lists: Quicklist, limits: DepthLimits, packsAgain: () => boolean) {
    this.#arena = arena;
    this.#lists = lists;
    this.#limits = limits;
    this.#packsAgain = packsAgain;
  }

  /** Compresses the chunk that a new one at an end has pushed inwards. */
  compressBehindEnd(list: number, isLeft: boolean): void {
    const depth = this.#limits.listCompressDepth;
    if (depth === 0) return;
    const index = isLeft ? this.#forward(list, 0, depth) : this.#back(list, this.#lists.count(list), depth) - 1;
    this.compress(list, index, index + 1);
  }

  /** Follows a change of the chunk of an element, and of `reach` more on either side. */
  afterChangeAround(list: number, index: number, reach: number): void {
    if (this.#limits.listCompressDepth === 0 && !this.#lists.hasCompressed(list)) return;
    this.afterChange(list, this.#back(list, index + 1, reach + 1), this.#forward(list, index, reach + 1));
  }

  /** Follows a change of the chunks with the elements from `from` to before `to`. */
  afterChange(list: number, from: number, to: number): void {
    const lists = this.#lists;
    this.compress(list, from, to);
    if (!lists.hasCompressed(list) || lists.count(list) === 0) return;
    if (this.#packsAgain()) lists.compressAgain(list, from, to);
    else lists.forgetTried(list);
  }

  /** Compresses the chunks with the elements from `from` to before `to`, as far as they are deep enough. */
  compress(list: number, from: number, to: number): void {
    const lists = this.#lists;
    const depth = this.#limits.listCompressDepth;
    if (depth === 0) return;
    const end = Math.min(to, this.#back(list, lists.count(list), depth));
    for (let index = Math.max(from, this.#forward(list, 0, depth)); index < end; index = lists.first + lists.size) {
      lists.locate(list, index);
      lists.compress(list);
    }
  }

  /**
   * Does what Quicklist.removeEqual does, and expands one chunk at a time. Nothing is removed if it throws
   * ArenaFullError.
   */
  removeEqual(list: number, value: ListpackValue, limit: number, fromTail: boolean): number {
    const lists = this.#lists;
    if (!lists.hasCompressed(list)) return lists.removeEqual(list, value, limit, fromTail);
    if (!this.#arena.hasRoom(0)) this.#expandEqual(list, value, limit, fromTail);
    let removed = 0;
    for (let passed = 0; passed < lists.count(list) && removed < limit;) {
      lists.locate(list, fromTail ? lists.count(list) - 1 - passed : passed);
      const { first, size } = lists;
      const met = this.#countEqual(lists.chunk, value);
      const taken = Math.min(met, limit - removed);
      if (taken === size) {
        lists.dropChunk(list);
      } else if (taken > 0) {
        const wasCompressed = isCompressed(this.#arena.i32, lists.chunk);
        lists.changeChunk(list, lists.chunks.removeEqual(lists.expand(list), value, fromTail ? met - taken : 0, taken));
        if (wasCompressed && this.#packsAgain()) lists.compress(list);
        else if (wasCompressed) lists.forgetTried(list);
        this.compress(list, first, first + 1);
      }
      removed += taken;
      passed += size - taken;
    }
    return removed;
  }

  /** In an arena that is nearly full, all chunks that will change are expanded before the first one does. */
  #expandEqual(list: number, value: ListpackValue, limit: number, fromTail: boolean): void {
    const lists = this.#lists;
    const count = lists.count(list);
    lists.forgetTried(list);
    for (let passed = 0, met = 0; passed < count && met < limit; passed += lists.size) {
      lists.locate(list, fromTail ? count - 1 - passed : passed);
      const equal = this.#countEqual(lists.chunk, value);
      met += equal;
      if (equal > 0) lists.expand(list);
    }
  }

  #countEqual(chunk: number, value: ListpackValue): number {
    const arena = this.#arena;
    return isCompressed(arena.i32, chunk) ? countEqual(readChunk(arena, chunk), COPIED, value) : countEqual(arena, chunk, value);
  }

  /** Returns the index behind so many chunks, of which the first has the element at `index`. */
  #forward(list: number, index: number, chunkCount: number): number {
    const lists = this.#lists;
    let at = index;
    for (let left = chunkCount; left > 0 && at < lists.count(list); left--) {
      lists.locate(list, at);
      at = lists.first + lists.size;
    }
    return at;
  }

  /** Returns the index at which so many chunks begin, of which the last has the element before `end`. */
  #back(list: number, end: number, chunkCount: number): number {
    let at = end;
    for (let left = chunkCount; left > 0 && at > 0; left--) {
      this.#lists.locate(list, at - 1);
      at = this.#lists.first;
    }
    return at;
  }
}
