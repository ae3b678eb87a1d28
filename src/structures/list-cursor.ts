/**
 * A position in the elements of one chunk, or of all chunks of a quicklist. A cursor is kept and used many times. It is on an
 * element until it steps off an end. Any change of the list makes it invalid.
 */
import type { Arena } from '../memory/arena.ts';
import { COPIED, readChunk } from './compressed-chunk.ts';
import { bytesOf, type ChunkMemory, countOf, elementBefore, endOf, isCompressed, isPlain, offsetOf, plainEquals, startOf } from './list-chunk.ts';
import { elementBytesAt, elementEquals, readElement, showElements, type ElementSink } from './listpack-encoding.ts';
import type { ListpackValue } from './listpack-value.ts';
import type { Quicklist } from './quicklist.ts';

export class ListCursor {
  readonly #arena: Arena;
  readonly #lists: Quicklist;
  /** The address of the quicklist; 0 if the cursor is in a single chunk. */
  #list = 0;
  /** The chunk, and the memory that it is in. */
  #chunk = 0;
  #memory: ChunkMemory;
  /** The index of the chunk's first element in the list. */
  #first = 0;
  #size = 0;
  #isPlain = false;
  /** The index of the element in its chunk, and its position in that memory. */
  #place = 0;
  #at = 0;

  constructor(arena: Arena, lists: Quicklist) {
    this.#arena = this.#memory = arena;
    this.#lists = lists;
  }

  /** The index of the element. */
  get index(): number {
    return this.#first + this.#place;
  }

  /** Goes to the element at `index` of a quicklist, 0 to count - 1. */
  seek(list: number, index: number): void {
    this.#list = list;
    this.#lists.locate(list, index);
    this.#enter(this.#lists.chunk, this.#lists.first, index);
  }

  /** Goes to the element at `index` of a chunk, 0 to count - 1. */
  seekInChunk(chunk: number, index: number): void {
    this.#list = 0;
    this.#enter(chunk, 0, index);
  }

  /** Reads the element. A string is valid until the list changes. */
  read(value: ListpackValue): void {
    const { i32, u8 } = this.#memory;
    if (this.#isPlain) value.setString(u8, this.#at, bytesOf(i32, this.#chunk));
    else readElement(u8, this.#at, value);
  }

  /** Whether the element equals the value, which was given as text. */
  equals(value: ListpackValue): boolean {
    const { i32, u8 } = this.#memory;
    return this.#isPlain ? plainEquals(i32, u8, this.#chunk, value) : elementEquals(u8, this.#at, value);
  }

  /** Passes `count` elements from this one on to `sink`. There must be that many. After that the cursor must be placed again. */
  show(count: number, value: ListpackValue, sink: ElementSink): void {
    for (let left = count; left > 0;) {
      const { i32, u8 } = this.#memory;
      const shown = Math.min(left, this.#size - this.#place);
      if (this.#isPlain) sink.string(u8, this.#at, bytesOf(i32, this.#chunk));
      else showElements(u8, this.#at, shown, value, sink);
      left -= shown;
      if (left > 0) this.seek(this.#list, this.#first + this.#size);
    }
  }

  /** Steps to the next element, or off the end. */
  next(): void {
    const { u8 } = this.#memory;
    if (++this.#place < this.#size) this.#at += elementBytesAt(u8, this.#at);
    else if (this.#list !== 0 && this.index < this.#lists.count(this.#list)) this.seek(this.#list, this.index);
  }

  /** Steps to the element before, or off the beginning. */
  prev(): void {
    const { u8 } = this.#memory;
    if (--this.#place >= 0) this.#at = elementBefore(u8, this.#at);
    else if (this.#list !== 0 && this.#first > 0) this.seek(this.#list, this.#first - 1);
  }

  #enter(stored: number, first: number, index: number): void {
    const isCopied = isCompressed(this.#arena.i32, stored);
    const chunk = isCopied ? COPIED : stored;
    this.#memory = isCopied ? readChunk(this.#arena, stored) : this.#arena;
    const { i32, u8 } = this.#memory;
    this.#chunk = chunk;
    this.#first = first;
    this.#size = countOf(i32, chunk);
    this.#isPlain = isPlain(i32, chunk);
    this.#place = index - first;
    if (this.#place === this.#size - 1 && !this.#isPlain) this.#at = elementBefore(u8, endOf(i32, chunk));
    else this.#at = startOf(i32, chunk) + (this.#place === 0 ? 0 : offsetOf(i32, u8, chunk, this.#place));
  }
}
