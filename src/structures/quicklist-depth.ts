/**
 * Keeps the chunks of quicklists compressed that have at least `depth` others on either side, as list-compress-depth does in Redis. With 0
 * nothing is compressed. A compressed chunk that comes near an end stays so until it is changed.
 *
 * Without a depth, value-compression takes the chunks that pushes or a load leave far from both ends, and those of an
 * idle list (`compressSome`). Pushes leave them plain during a burst of growth.
 */
import type { Arena } from '../memory/arena.ts';
import { COPIED, readChunk } from './compressed-chunk.ts';
import { countEqual, isCompressed } from './list-chunk.ts';
import type { ListpackValue } from './listpack-value.ts';
import { plainEndNodes } from './packed-node.ts';
import type { Quicklist } from './quicklist.ts';
import { Trend, trendOf } from './trend.ts';

interface DepthLimits {
  readonly listCompressDepth: number;
  readonly valueCompression?: number;
}

/** It takes as long to pass so many compressed chunks as to compress one. */
const passedChunksMax = 64;

export class QuicklistDepth {
  readonly #arena: Arena;
  readonly #lists: Quicklist;
  readonly #limits: DepthLimits;

  constructor(arena: Arena, lists: Quicklist, limits: DepthLimits) {
    this.#arena = arena;
    this.#lists = lists;
    this.#limits = limits;
  }

  /** Compresses the chunk that a new one at an end has pushed inwards. */
  compressBehindEnd(list: number, isLeft: boolean): void {
    const depth = trendOf(this.#arena) === Trend.growing ? this.#limits.listCompressDepth : this.#depthOfNew();
    if (depth === 0) return;
    const index = isLeft ? this.#forward(list, 0, depth) : this.#back(list, this.#lists.count(list), depth) - 1;
    this.compress(list, index, index + 1, depth);
  }

  /** Compresses a list that was put together from chunks. */
  compressAll(list: number): void {
    this.compress(list, 0, this.#lists.count(list), this.#depthOfNew());
  }

  /** Compresses the next plain chunk from the element at `index` on. Returns the index behind it, or -1 at the end. */
  compressSome(list: number, index: number): number {
    const lists = this.#lists;
    let at = index;
    for (let left = passedChunksMax; left > 0 && at < lists.count(list); left--) {
      lists.locate(list, at);
      at = lists.first + lists.size;
      if (isCompressed(this.#arena.i32, lists.chunk)) continue;
      lists.compress(list);
      break;
    }
    return at < lists.count(list) ? at : -1;
  }

  /** Compresses the chunk of an element, and `reach` more on either side. */
  compressAround(list: number, index: number, reach: number): void {
    if (this.#limits.listCompressDepth !== 0) this.compress(list, this.#back(list, index + 1, reach + 1), this.#forward(list, index, reach + 1));
  }

  /** Compresses the chunks with the elements from `from` to before `to`, as far as they are deep enough. */
  compress(list: number, from: number, to: number, depth: number = this.#limits.listCompressDepth): void {
    const lists = this.#lists;
    if (depth === 0) return;
    const end = Math.min(to, this.#back(list, lists.count(list), depth));
    for (let index = Math.max(from, this.#forward(list, 0, depth)); index < end; index = lists.first + lists.size) {
      lists.locate(list, index);
      lists.compress(list);
    }
  }

  /** Does what Quicklist.removeEqual does. The chunks that change are expanded first, so nothing is removed if it throws ArenaFullError. */
  removeEqual(list: number, value: ListpackValue, limit: number, fromTail: boolean): number {
    const lists = this.#lists;
    if (!lists.hasCompressed(list)) return lists.removeEqual(list, value, limit, fromTail);
    const count = lists.count(list);
    let [from, to] = [count, 0];
    for (let passed = 0, met = 0; passed < count && met < limit; passed += lists.size) {
      lists.locate(list, fromTail ? count - 1 - passed : passed);
      const equal = this.#countEqual(lists.chunk, value);
      if (equal === 0) continue;
      met += equal;
      lists.expand(list);
      [from, to] = [Math.min(from, lists.first), Math.max(to, lists.first + lists.size)];
    }
    const removed = lists.removeEqual(list, value, limit, fromTail);
    this.compress(list, from, to - removed);
    return removed;
  }

  #depthOfNew(): number {
    return this.#limits.listCompressDepth || (this.#limits.valueCompression === 1 ? plainEndNodes : 0);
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
