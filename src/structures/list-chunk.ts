/**
 * Chunks: short runs of a list's elements, each the beginning of one block of an arena.
 *
 *     0         4         8         12              start              start + bytes
 *     ┌─────────┬─────────┬─────────┬───────────────┬──────────────────┬───────────────┐
 *     │ count   │ bytes   │ start   │ free          │ elements         │ free          │
 *     └─────────┴─────────┴─────────┴───────────────┴──────────────────┴───────────────┘
 *
 * The elements are encoded as in a listpack (listpack-encoding.ts). With a header and an end byte, a chunk becomes a listpack,
 * whose size is returned by `sizeOf`. Unlike a listpack, a chunk grows and shrinks at either end without moving its elements. A
 * plain chunk (start 0) has one element unencoded, from byte 12 on. It is for large elements.
 * Of a compressed chunk (compressed-chunk.ts) only the count and the size can be read here, and it can be copied whole and freed.
 *
 * Methods that change a chunk return its address. That is a new one if the block was too small or became much too large. After an
 * ArenaFullError everything is as before; removing never fails. A value that is written must not refer to bytes of the chunk that
 * is being changed. Offsets are in bytes from the first element.
 */
import { assert } from '../base/assert.ts';
import { copyBytes } from '../base/copy-bytes.ts';
import { moveBytes } from '../base/move-bytes.ts';
import { storeBytes } from '../base/store-bytes.ts';
import { Purpose, type Arena } from '../memory/arena.ts';
import type { ElementRun } from './element-run.ts';
import { backlengthBefore, backlengthBytes, elementBytesAt, elementEquals, encodedBytesOf, writeElement } from './listpack-encoding.ts';
import type { ListpackValue } from './listpack-value.ts';
import { copyPackedNode, freePackedNode } from './packed-node.ts';

export const COUNT = 0;
export const BYTES = 1;
export const START = 2;
export const HEADER_BYTES = 12;
/** What a compressed chunk has in the place of its start. */
export const CompressedStart = { packed: -1, plain: -2 } as const;
const LEAST_BLOCK_BYTES = 16;
/** The number of bytes that the header and the end of a listpack take. */
const LISTPACK_OVERHEAD_BYTES = 7;

/** An arena, or the copy of a compressed chunk. */
export interface ChunkMemory {
  readonly i32: Int32Array;
  readonly u8: Uint8Array;
}

/** The number of elements. */
export function countOf(i32: Int32Array, chunk: number): number {
  return i32[chunk * 2 + COUNT]!;
}

/** The bytes of the elements, encoded. */
export function bytesOf(i32: Int32Array, chunk: number): number {
  return i32[chunk * 2 + BYTES]!;
}

export function isPlain(i32: Int32Array, chunk: number): boolean {
  return i32[chunk * 2 + START] === 0 || i32[chunk * 2 + START] === CompressedStart.plain;
}

export function isCompressed(i32: Int32Array, chunk: number): boolean {
  return i32[chunk * 2 + START]! < 0;
}

/** Returns the size that the elements would have as a listpack, or that of a plain chunk's element. */
export function sizeOf(i32: Int32Array, chunk: number): number {
  return isPlain(i32, chunk) ? bytesOf(i32, chunk) : bytesOf(i32, chunk) + LISTPACK_OVERHEAD_BYTES;
}

/** The position of the first element in the arena's bytes. */
export function startOf(i32: Int32Array, chunk: number): number {
  return chunk * 8 + (i32[chunk * 2 + START] || HEADER_BYTES);
}

/** The position behind the last element. */
export function endOf(i32: Int32Array, chunk: number): number {
  return startOf(i32, chunk) + bytesOf(i32, chunk);
}

/** Returns the position of the element before the one at `at`, which may also be the end. */
export function elementBefore(u8: Uint8Array, at: number): number {
  const last = u8[at - 1]!;
  if (last < 0x80) return at - last - 1;
  const encodedBytes = backlengthBefore(u8, at);
  return at - encodedBytes - backlengthBytes(encodedBytes);
}

/** Returns the offset of the element at `index`. If `index` is the count, that is the offset of the end. */
export function offsetOf(i32: Int32Array, u8: Uint8Array, chunk: number, index: number): number {
  const count = countOf(i32, chunk);
  const start = startOf(i32, chunk);
  if (index === count) return bytesOf(i32, chunk);
  let at = start;
  if (index <= count >> 1) {
    for (let left = index; left > 0; left--) at += elementBytesAt(u8, at);
  } else {
    at = endOf(i32, chunk);
    for (let left = count - index; left > 0; left--) at = elementBefore(u8, at);
  }
  return at - start;
}

/** Whether the element of a plain chunk equals the value, which was given as text. */
export function plainEquals(i32: Int32Array, u8: Uint8Array, chunk: number, value: ListpackValue): boolean {
  if (value.length !== bytesOf(i32, chunk)) return false;
  const start = startOf(i32, chunk);
  return Buffer.prototype.compare.call(u8, value.bytes, value.offset, value.offset + value.length, start, start + value.length) === 0;
}

/** Returns how many elements equal the value, which was given as text. */
export function countEqual({ i32, u8 }: ChunkMemory, chunk: number, value: ListpackValue): number {
  if (isPlain(i32, chunk)) return Number(plainEquals(i32, u8, chunk, value));
  const end = endOf(i32, chunk);
  let count = 0;
  for (let at = startOf(i32, chunk); at < end; at += elementBytesAt(u8, at)) if (elementEquals(u8, at, value)) count++;
  return count;
}

export class ListChunks {
  readonly #arena: Arena;

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  /** Creates a chunk with one element. */
  create(value: ListpackValue): number {
    const encodedBytes = encodedBytesOf(value);
    const bytes = encodedBytes + backlengthBytes(encodedBytes);
    const chunk = this.#allocate(bytes, 1);
    writeElement(this.#arena.u8, chunk * 8 + HEADER_BYTES, value, encodedBytes);
    return chunk;
  }

  /** Creates a plain chunk with the value as text. */
  createPlain(value: ListpackValue): number {
    const chunk = this.#allocate(value.byteLength(), 1);
    this.#arena.i32[chunk * 2 + START] = 0;
    value.writeBytes(this.#arena.u8, chunk * 8 + HEADER_BYTES);
    return chunk;
  }

  /** Creates a chunk from `count` encoded elements, which take `bytes` from `offset` on. */
  fromBytes(source: Uint8Array, offset: number, bytes: number, count: number): number {
    const chunk = this.#allocate(bytes, count);
    copyBytes(this.#arena.u8, chunk * 8 + HEADER_BYTES, source, offset, bytes);
    return chunk;
  }

  /** Copies a chunk of this or of another arena. */
  copyFrom(from: Arena, chunk: number): number {
    const { i32, u8 } = from;
    if (isCompressed(i32, chunk)) return copyPackedNode(from, chunk, this.#arena);
    const copy = this.fromBytes(u8, startOf(i32, chunk), bytesOf(i32, chunk), countOf(i32, chunk));
    if (isPlain(i32, chunk)) this.#arena.i32[copy * 2 + START] = 0;
    return copy;
  }

  /** Creates a chunk with copies of the elements from `index` to before `end`. */
  copy(chunk: number, index: number, end: number): number {
    const { i32, u8 } = this.#arena;
    const from = offsetOf(i32, u8, chunk, index);
    const bytes = offsetOf(i32, u8, chunk, end) - from;
    const start = startOf(i32, chunk);
    return this.fromBytes(u8, start + from, bytes, end - index);
  }

  free(chunk: number): void {
    if (isCompressed(this.#arena.i32, chunk)) freePackedNode(this.#arena, chunk);
    else this.#arena.free(chunk, Purpose.value);
  }

  prepend(chunk: number, value: ListpackValue): number {
    return this.#put(chunk, 0, 0, 1, value);
  }

  append(chunk: number, value: ListpackValue): number {
    return this.#put(chunk, bytesOf(this.#arena.i32, chunk), 0, 1, value);
  }

  /** Adds the elements of a run at its end of the chunk. */
  addRun(chunk: number, run: ElementRun): number {
    const offset = run.isLeft ? 0 : bytesOf(this.#arena.i32, chunk);
    const moved = this.#splice(chunk, offset, 0, run.end - run.start);
    const { i32, u8 } = this.#arena;
    storeBytes(u8, startOf(i32, moved) + offset, run.bytes, run.start, run.end - run.start);
    i32[moved * 2 + COUNT]! += run.count;
    return moved;
  }

  /** Inserts an element at `index`. The element that was there comes after it. */
  insert(chunk: number, index: number, value: ListpackValue): number {
    const { i32, u8 } = this.#arena;
    return this.#put(chunk, offsetOf(i32, u8, chunk, index), 0, 1, value);
  }

  replace(chunk: number, index: number, value: ListpackValue): number {
    const { i32, u8 } = this.#arena;
    const offset = offsetOf(i32, u8, chunk, index);
    return this.#put(chunk, offset, elementBytesAt(u8, startOf(i32, chunk) + offset), 0, value);
  }

  /** Removes `n` elements from `index` on. At least one element has to stay. */
  remove(chunk: number, index: number, n: number): number {
    const { i32, u8 } = this.#arena;
    const from = offsetOf(i32, u8, chunk, index);
    return this.removeBytes(chunk, from, offsetOf(i32, u8, chunk, index + n) - from, n);
  }

  /** Removes `n` elements that take `bytes` from `offset` on. At least one element has to stay. */
  removeBytes(chunk: number, offset: number, bytes: number, n: number): number {
    assert(n < countOf(this.#arena.i32, chunk), 'a chunk keeps an element');
    const moved = this.#splice(chunk, offset, bytes, 0);
    this.#arena.i32[moved * 2 + COUNT]! -= n;
    return moved;
  }

  /**
   * Removes `n` elements that equal the value, after skipping the first `skip` of them. There must be that many, and at least one
   * element has to stay.
   */
  removeEqual(chunk: number, value: ListpackValue, skip: number, n: number): number {
    const { i32, u8 } = this.#arena;
    const start = startOf(i32, chunk);
    const end = endOf(i32, chunk);
    let met = 0;
    let kept = start;
    let run = start;
    for (let at = start; at < end && met < skip + n;) {
      const next = at + elementBytesAt(u8, at);
      if (elementEquals(u8, at, value) && ++met > skip) {
        moveBytes(this.#arena, kept, run, at - run);
        kept += at - run;
        run = next;
      }
      at = next;
    }
    moveBytes(this.#arena, kept, run, end - run);
    // The elements that stay are together now. The bytes behind them are removed.
    return this.removeBytes(chunk, kept + end - run - start, run - kept, n);
  }

  /** Appends copies of the elements of `other` to `chunk`. Returns 0 if there is no memory; nothing has changed then. */
  tryConcat(chunk: number, other: number): number {
    const arena = this.#arena;
    const bytes = bytesOf(arena.i32, chunk);
    const otherBytes = bytesOf(arena.i32, other);
    const whole = this.#reserve(chunk, bytes, 0, otherBytes, true);
    if (whole === 0) return 0;
    const { i32, u8 } = arena;
    copyBytes(u8, startOf(i32, whole) + bytes, u8, startOf(i32, other), otherBytes);
    i32[whole * 2 + COUNT]! += countOf(i32, other);
    return whole;
  }

  #allocate(bytes: number, count: number): number {
    const chunk = this.#arena.alloc(HEADER_BYTES + bytes, Purpose.value);
    const { i32 } = this.#arena;
    i32[chunk * 2 + COUNT] = count;
    i32[chunk * 2 + BYTES] = bytes;
    i32[chunk * 2 + START] = HEADER_BYTES;
    return chunk;
  }

  /** Writes the value at `offset` in place of `removedBytes`. */
  #put(chunk: number, offset: number, removedBytes: number, added: number, value: ListpackValue): number {
    const encodedBytes = encodedBytesOf(value);
    const moved = this.#splice(chunk, offset, removedBytes, encodedBytes + backlengthBytes(encodedBytes));
    const { i32, u8 } = this.#arena;
    writeElement(u8, startOf(i32, moved) + offset, value, encodedBytes);
    i32[moved * 2 + COUNT]! += added;
    return moved;
  }

  /** Removes bytes at `offset`, and makes room for others there. */
  #splice(chunk: number, offset: number, removedBytes: number, addedBytes: number): number {
    return this.#reserve(chunk, offset, removedBytes, addedBytes, false);
  }

  #reserve(chunk: number, offset: number, removedBytes: number, addedBytes: number, isTrial: boolean): number {
    const arena = this.#arena;
    const total = bytesOf(arena.i32, chunk) - removedBytes + addedBytes;
    const capacityBytes = arena.capacityBytes(chunk);
    const neededBytes = HEADER_BYTES + total;
    if (neededBytes > capacityBytes) {
      const fresh = isTrial ? arena.tryAlloc(neededBytes, Purpose.value) : arena.alloc(neededBytes, Purpose.value);
      return fresh === 0 ? 0 : this.#move(chunk, fresh, offset, removedBytes, addedBytes);
    }
    if (removedBytes > addedBytes && neededBytes * 2 <= capacityBytes && capacityBytes > LEAST_BLOCK_BYTES) {
      const smaller = arena.tryAlloc(neededBytes, Purpose.value);
      if (smaller !== 0) return this.#move(chunk, smaller, offset, removedBytes, addedBytes);
    }
    this.#shift(chunk, capacityBytes, offset, removedBytes, addedBytes);
    return chunk;
  }

  /** Moves a chunk to a new block. The free room of that is put at the end that grows. */
  #move(chunk: number, fresh: number, offset: number, removedBytes: number, addedBytes: number): number {
    const arena = this.#arena;
    const { i32, u8 } = arena;
    const bytes = bytesOf(i32, chunk);
    const total = bytes - removedBytes + addedBytes;
    const growsInFront = offset === 0 && addedBytes > 0;
    const start = growsInFront ? arena.capacityBytes(fresh) - total : HEADER_BYTES;
    const from = startOf(i32, chunk);
    storeBytes(u8, fresh * 8 + start, u8, from, offset);
    storeBytes(u8, fresh * 8 + start + offset + addedBytes, u8, from + offset + removedBytes, bytes - offset - removedBytes);
    i32[fresh * 2 + COUNT] = countOf(i32, chunk);
    i32[fresh * 2 + BYTES] = total;
    i32[fresh * 2 + START] = start;
    this.free(chunk);
    return fresh;
  }

  /** Makes room within the block by moving what is before or behind the place. The smaller part is moved if there is room on its side. */
  #shift(chunk: number, capacityBytes: number, offset: number, removedBytes: number, addedBytes: number): void {
    const { i32 } = this.#arena;
    const base = chunk * 8;
    const bytes = bytesOf(i32, chunk);
    const start = i32[chunk * 2 + START]!;
    const difference = addedBytes - removedBytes;
    const tailBytes = bytes - offset - removedBytes;
    const tail = start + offset + removedBytes;
    const fitsInFront = start - difference >= HEADER_BYTES;
    const fitsBehind = start + bytes + difference <= capacityBytes;
    let newStart = start;
    if (fitsInFront && (offset <= tailBytes || !fitsBehind)) {
      newStart = start - difference;
      moveBytes(this.#arena, base + newStart, base + start, offset);
    } else if (fitsBehind) {
      moveBytes(this.#arena, base + tail + difference, base + tail, tailBytes);
    } else {
      newStart = HEADER_BYTES + ((capacityBytes - HEADER_BYTES - bytes - difference) >> 1);
      if (newStart < start) moveBytes(this.#arena, base + newStart, base + start, offset);
      moveBytes(this.#arena, base + newStart + offset + addedBytes, base + tail, tailBytes);
      if (newStart > start) moveBytes(this.#arena, base + newStart, base + start, offset);
    }
    i32[chunk * 2 + START] = newStart;
    i32[chunk * 2 + BYTES] = bytes + difference;
  }
}
