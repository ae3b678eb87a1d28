/**
 * Pages of one growable SharedArrayBuffer, handed out in runs. The buffer reserves its whole range
 * at once and grows in steps; shared pages that nobody touched cost nothing. It is the memory of
 * WebAssembly code, too, which compares vectors where they lie (families/vector-set/graph).
 *
 * Views have a fixed length and are made again after the buffer has grown, since a length-tracking view of a growable buffer is
 * 70 times slower. An older view still shows the same memory but ends earlier, so `u8`, `i32`, ... have to be read again after
 * anything that may allocate.
 */
import { assert } from '../base/assert.ts';
import { arenaGrowthPages } from '../base/capacities.ts';
import { losesFreeHugePages, refuseHugePages, wantHugePages } from '../base/system-memory.ts';
import { allowance } from './growth.ts';
import {
  CAPACITY_PAGES, descriptorOf, DESCRIPTORS, DESCRIPTOR_WORDS, EMPTY_BINS, FIRST_PAGE, FREE_RUNS, HELD_BINS, HELD_PAGES, HUGE, KIND,
  KIND_FREE, KIND_RUN_END, LEAST_FREE, LENGTH, MAGIC, MAGIC_VALUE, MAX_PAGES, NEXT, PAGE_BYTES, PREV, RESERVED_PAGES, RETURNED, TOP_PAGE,
  SKIPPED_PAGES, TOUCHED_PAGES,
} from './layout.ts';
import { BIN_COUNT, binOf } from './size-classes.ts';
import { bufferOf, expectLargeOffsets, type WasmMemory } from './wasm-memory.ts';

/** An arena that grows beyond so many pages gets huge ones. It waits longer where their first use is slow. */
const [hugeFromPages, slowHugeFromPages] = [1024, 3072];

export class SharedPages {
  /** What other threads are given to attach to the arena. */
  readonly memory: WasmMemory;
  readonly buffer: SharedArrayBuffer;
  u8!: Uint8Array<SharedArrayBuffer>;
  u16!: Uint16Array<SharedArrayBuffer>;
  i32!: Int32Array<SharedArrayBuffer>;
  f64!: Float64Array<SharedArrayBuffer>;
  view!: DataView<SharedArrayBuffer>;
  #viewPages = 0;

  /** Takes over a memory that has a layout already, or lays out one that is all zeros. */
  protected constructor(memory: WasmMemory) {
    this.memory = memory;
    this.buffer = bufferOf(memory);
    this.#makeViews();
    if (this.i32[MAGIC] === 0) this.#layOut();
    assert(this.i32[MAGIC] === MAGIC_VALUE, 'an attached memory was made by Arena.create');
  }

  /** Makes the views anew if another thread has grown the buffer. */
  refresh(): void {
    if (this.i32[CAPACITY_PAGES] !== this.#viewPages) this.#makeViews();
  }

  /** The number of bytes in the pages that are handed out. */
  get reservedBytes(): number {
    return this.i32[RESERVED_PAGES]! * PAGE_BYTES;
  }

  /**
   * The number of bytes in all pages whose memory the system counts as the process's: those that are handed out, and free ones
   * that were kept.
   */
  get residentBytes(): number {
    return (this.i32[RESERVED_PAGES]! + this.heldFreePages) * PAGE_BYTES;
  }

  /** The greatest size that the buffer can reach, in bytes. */
  get maxBytes(): number {
    return (this.i32[MAX_PAGES]! - this.i32[SKIPPED_PAGES]!) * PAGE_BYTES;
  }

  /** The number of free pages whose memory the system still counts as the process's. */
  get heldFreePages(): number {
    const i32 = this.i32;
    return i32[HELD_PAGES]! + Math.max(0, i32[TOUCHED_PAGES]! - i32[TOP_PAGE]!);
  }

  /** Returns the smallest value of `heldFreePages` since the last call. */
  takeLeastFree(): number {
    const least = Math.min(this.i32[LEAST_FREE]!, this.heldFreePages);
    this.i32[LEAST_FREE] = this.heldFreePages;
    return least;
  }

  /**
   * Lets `giveBack` return the memory of at most `pagesMax` free pages to the system, with one call for neighbouring pages.
   * Returns how many there were. That is 0 if none are left, or if `giveBack` returned false.
   */
  returnFree(pagesMax: number, giveBack: (offset: number, bytes: number) => boolean): number {
    const i32 = this.i32;
    const top = i32[TOP_PAGE]!;
    const touched = i32[TOUCHED_PAGES]!;
    if (touched > top) {
      const pages = Math.min(pagesMax, touched - top);
      if (!giveBack((touched - pages) * PAGE_BYTES, pages * PAGE_BYTES)) return 0;
      i32[TOUCHED_PAGES] = touched - pages;
      return pages;
    }
    let bin = BIN_COUNT - 1;
    while (bin >= 0 && i32[HELD_BINS + bin] === 0) bin--;
    if (bin < 0) return 0;
    const page = i32[HELD_BINS + bin]!;
    const length = i32[descriptorOf(page) + LENGTH]!;
    const returned = i32[descriptorOf(page) + RETURNED]!;
    const pages = Math.min(pagesMax, length - returned);
    if (!giveBack((page + length - returned - pages) * PAGE_BYTES, pages * PAGE_BYTES)) return 0;
    this.#unbin(page, length);
    this.#bin(page, length, returned + pages);
    return pages;
  }

  /**
   * Has the system make huge pages only above the top. Linux otherwise joins pages in use with their free neighbours in the background, and so
   * takes again what was given back.
   */
  limitHugePages(): void {
    const bytes = Math.max(this.i32[TOP_PAGE]!, this.i32[HUGE]!) * PAGE_BYTES;
    refuseHugePages(this.buffer, bytes);
    if (this.i32[HUGE] !== 0) wantHugePages(this.buffer, bytes);
  }

  /** Leaves `pages` of a new memory unused for good. The other two numbers are those of an arena without the gap. */
  protected skipPages(pages: number, headerPages: number, initialPages: number): void {
    this.i32[SKIPPED_PAGES] = pages;
    assert(this.#reach(pages + Math.max(headerPages, initialPages)), 'there is address space for the gap');
    this.i32[FIRST_PAGE] = this.i32[TOP_PAGE] = this.i32[TOUCHED_PAGES] = pages + headerPages;
  }

  /** Hands out `pages` neighbouring pages. Returns the number of the first one, or 0 if there is no room. */
  protected takeRun(pages: number): number {
    if (allowance.pages >= 0 && pages > allowance.pages && !allowance.isReserved) return 0;
    const page = this.#takeRun(pages);
    if (allowance.pages >= 0 && page !== 0) allowance.pages = Math.max(0, allowance.pages - pages);
    const free = this.heldFreePages;
    if (free < this.i32[LEAST_FREE]!) this.i32[LEAST_FREE] = free;
    return page;
  }

  #takeRun(pages: number): number {
    const i32 = this.i32;
    const page = i32[FREE_RUNS] === 0 ? 0 : this.#findRun(HELD_BINS, pages) || this.#findRun(EMPTY_BINS, pages);
    if (page !== 0) {
      const length = i32[descriptorOf(page) + LENGTH]!;
      const returned = i32[descriptorOf(page) + RETURNED]!;
      this.#unbin(page, length);
      if (length > pages) this.#bin(page + pages, length - pages, Math.min(returned, length - pages));
      return this.#handOut(page, pages);
    }
    const top = i32[TOP_PAGE]!;
    if (!this.#reach(top + pages)) return 0;
    this.i32[TOP_PAGE] = top + pages;
    if (this.i32[TOUCHED_PAGES]! < top + pages) this.i32[TOUCHED_PAGES] = top + pages;
    return this.#handOut(top, pages);
  }

  /** Takes a run back and joins it with its free neighbours. */
  protected giveRun(page: number, pages: number): void {
    const i32 = this.i32;
    i32[RESERVED_PAGES]! -= pages;
    if (allowance.pages >= 0) allowance.pages += pages;
    let first = page;
    let end = page + pages;
    let returned = 0;
    if (page > i32[FIRST_PAGE]! && i32[descriptorOf(page - 1) + KIND] === KIND_FREE) {
      const length = i32[descriptorOf(page - 1) + LENGTH]!;
      first -= length;
      this.#unbin(first, length);
    }
    if (end < i32[TOP_PAGE]! && i32[descriptorOf(end) + KIND] === KIND_FREE) {
      const length = i32[descriptorOf(end) + LENGTH]!;
      returned = i32[descriptorOf(end) + RETURNED]!;
      this.#unbin(end, length);
      end += length;
    }
    if (end === i32[TOP_PAGE]) i32[TOP_PAGE] = first;
    else this.#bin(first, end - first, returned);
  }

  /** Returns a free run of at least `pages` from the smallest bin of `bins` that has one, or 0. */
  #findRun(bins: number, pages: number): number {
    const i32 = this.i32;
    for (let bin = binOf(pages); bin < BIN_COUNT; bin++) {
      // Runs can only be too short in the first bin.
      for (let page = i32[bins + bin]!; page !== 0; page = i32[descriptorOf(page) + NEXT]!) {
        if (i32[descriptorOf(page) + LENGTH]! >= pages) return page;
      }
    }
    return 0;
  }

  #handOut(page: number, pages: number): number {
    this.i32[RESERVED_PAGES]! += pages;
    this.i32[descriptorOf(page + pages - 1) + KIND] = KIND_RUN_END;
    return page;
  }

  /** Puts a free run into its bin. Its last `returned` pages hold no memory. */
  #bin(page: number, length: number, returned: number): void {
    const i32 = this.i32;
    const bin = (returned === length ? EMPTY_BINS : HELD_BINS) + binOf(length);
    const next = i32[bin]!;
    const descriptor = descriptorOf(page);
    i32[descriptor + PREV] = 0;
    i32[descriptor + NEXT] = next;
    if (next !== 0) i32[descriptorOf(next) + PREV] = page;
    i32[bin] = page;
    i32[descriptor + KIND] = KIND_FREE;
    i32[descriptor + LENGTH] = length;
    i32[descriptor + RETURNED] = returned;
    const end = descriptorOf(page + length - 1);
    i32[end + KIND] = KIND_FREE;
    i32[end + LENGTH] = length;
    i32[FREE_RUNS]! += 1;
    i32[HELD_PAGES]! += length - returned;
  }

  #unbin(page: number, length: number): void {
    const i32 = this.i32;
    const descriptor = descriptorOf(page);
    const returned = i32[descriptor + RETURNED]!;
    const prev = i32[descriptor + PREV]!;
    const next = i32[descriptor + NEXT]!;
    if (prev !== 0) i32[descriptorOf(prev) + NEXT] = next;
    else i32[(returned === length ? EMPTY_BINS : HELD_BINS) + binOf(length)] = next;
    if (next !== 0) i32[descriptorOf(next) + PREV] = prev;
    i32[FREE_RUNS]! -= 1;
    i32[HELD_PAGES]! -= length - returned;
  }

  /** Grows the buffer until it has `pages`. Returns false if that is not possible. */
  #reach(pages: number): boolean {
    const capacity = this.i32[CAPACITY_PAGES]!;
    if (pages <= capacity) return true;
    const max = this.i32[MAX_PAGES]!;
    if (pages > max) return false;
    const goal = Math.min(max, Math.max(pages, capacity + arenaGrowthPages));
    if (!tryGrow(this.memory, goal - capacity) && !tryGrow(this.memory, pages - capacity)) return false;
    this.#makeViews();
    this.i32[CAPACITY_PAGES] = this.#viewPages;
    // Small arenas stay without huge pages, since such a page takes memory as a whole.
    const smallPagesMax = losesFreeHugePages() ? slowHugeFromPages : hugeFromPages;
    if (this.i32[HUGE] === 0 && goal - this.i32[SKIPPED_PAGES]! > smallPagesMax) {
      this.i32[HUGE] = capacity;
      wantHugePages(this.buffer, capacity * PAGE_BYTES);
    }
    return true;
  }

  #makeViews(): void {
    const buffer = this.buffer;
    const pages = Math.floor(buffer.byteLength / PAGE_BYTES);
    const bytes = pages * PAGE_BYTES;
    this.u8 = new Uint8Array(buffer, 0, bytes);
    this.u16 = new Uint16Array(buffer, 0, bytes / 2);
    this.i32 = new Int32Array(buffer, 0, bytes / 4);
    this.f64 = new Float64Array(buffer, 0, bytes / 8);
    this.view = new DataView(buffer, 0, bytes);
    if (bytes > 2 ** 31 && this.#viewPages * PAGE_BYTES <= 2 ** 31) expectLargeOffsets();
    this.#viewPages = pages;
  }

  #layOut(): void {
    const i32 = this.i32;
    const maxPages = Math.floor(this.buffer.maxByteLength / PAGE_BYTES);
    const firstPage = firstPageOf(maxPages);
    i32[CAPACITY_PAGES] = this.#viewPages;
    i32[MAX_PAGES] = maxPages;
    i32[FIRST_PAGE] = firstPage;
    i32[TOP_PAGE] = firstPage;
    i32[TOUCHED_PAGES] = firstPage;
    i32[MAGIC] = MAGIC_VALUE;
  }
}

/** Returns the first page after the header and the descriptors of `maxPages` pages. */
export function firstPageOf(maxPages: number): number {
  return Math.ceil(((DESCRIPTORS + maxPages * DESCRIPTOR_WORDS) * 4) / PAGE_BYTES);
}

function tryGrow(memory: WasmMemory, pages: number): boolean {
  try {
    memory.grow(BigInt(pages));
    return true;
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}
