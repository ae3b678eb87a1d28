/**
 * The allocator of a shard's memory. An address is an int32 count of 8-byte granules: byte offset
 * `addr * 8`, Int32 index `addr * 2`; 0 is null. Blocks up to 416 KiB come from slabs of one size
 * class each, larger ones are runs of pages. A block whose size is a multiple of 64 bytes is
 * 64-byte aligned. Memory is not zeroed.
 *
 * One thread at a time uses an arena; everything but the views is in the buffer. Views change when
 * the arena grows: read them again after `alloc`.
 */
import { assert } from '../base/assert.ts';
import { checkArena } from './arena-check.ts';
import { growth, unpaidBytesMax } from './growth.ts';
import {
  ACCOUNT_STRIDE, ACCOUNTS, BUMP, CLASS, CLASS_PAGES, descriptorOf, FREE_LIST, KIND, KIND_BLOCKS, KIND_MORE_BLOCKS, KIND_RUN, LENGTH, LIVE, NEXT,
  OPEN_ENTRY, PAGE_BYTES, PAGE_GRANULES, PREV, ROOT_INDEX, SHAPE, SLAB, slabOf, USED_GRANULES, VALUE_RUN_BITS,
  VALUE_RUNS,
} from './layout.ts';
import { nobody, payer } from './payer.ts';
import { firstPageOf, SharedPages } from './shared-pages.ts';
import { blocksOfSlab, CLASS_COUNT, granulesOfClass, MAX_BLOCK_BYTES, MAX_CLASS_BYTES, pagesOfSlab, sizeClassOf } from './size-classes.ts';
import { newWasmMemory, type WasmMemory } from './wasm-memory.ts';

export { ROOT_WORDS } from './layout.ts';

/**
 * The purposes of blocks, for each of which the bytes in use are counted. There may be at most 8. `flat` is for values without elements, which
 * are strings and sketches, and is reported as `value`.
 */
export const Purpose = { entry: 0, table: 1, value: 2, structure: 3, index: 4, flat: 5 } as const;
export type Purpose = (typeof Purpose)[keyof typeof Purpose];

const PURPOSE_COUNT = 8;
/** A large block of class n has up to 2^n pages, and one of the last class any number. */
const RUN_CLASSES = 16;
const LEAST_FALLBACK_BYTES = 2 ** 30;
/** Room for a slab of every class. */
const SPARE_BYTES = 2 ** 24;
const MOST_BYTES = 2 ** 34;

let arenaCount = 0;

/** The arena cannot grow to hold a block. Nothing has changed. */
export class ArenaFullError extends Error {
  override readonly name = 'ArenaFullError';
  readonly bytes: number;

  constructor(bytes: number) {
    super(`no room for ${bytes} bytes`);
    this.bytes = bytes;
  }
}

export interface ArenaSize {
  readonly initialBytes: number;
  /** The address space to reserve, at most 16 GiB. It is halved, down to 1 GiB, while the system refuses it. */
  readonly maxBytes: number;
  /** For tests: blocks begin at this offset (base/head-start.ts). What lies below takes no memory, and counts nowhere. */
  readonly firstByte?: number;
}

export class Arena extends SharedPages {
  /** The Int32 index of ROOT_WORDS words that are 0 at first. They hold the keyspace's own state. */
  readonly rootIndex = ROOT_INDEX;
  /** Tells the arenas of a thread apart, without keeping their memory. */
  readonly number: number = ++arenaCount;
  /** Is told how the open collection grows and shrinks. */
  collections: { grow(db: number, entry: number, granules: number): void } | undefined;
  #grownGranules = 0;

  static create({ initialBytes, maxBytes, firstByte = 0 }: ArenaSize): Arena {
    const headerPages = firstPageOf(Math.ceil(Math.min(MOST_BYTES, maxBytes) / PAGE_BYTES));
    const skippedPages = Math.max(0, Math.floor(firstByte / PAGE_BYTES) - headerPages);
    if (skippedPages === 0) return new Arena(reserve(initialBytes, maxBytes));
    // V8 collects garbage for a memory that is created large, but not for one that grows.
    const arena = new Arena(reserve(0, skippedPages * PAGE_BYTES + maxBytes));
    arena.skipPages(skippedPages, headerPages, Math.ceil(Math.min(initialBytes, maxBytes) / PAGE_BYTES));
    return arena;
  }

  /** Returns the arena that another thread has created in `memory`. */
  static attach(memory: WasmMemory): Arena {
    return new Arena(memory);
  }

  /** Allocates a block of at least `bytes`, and returns its address. Throws ArenaFullError. */
  alloc(bytes: number, purpose: Purpose): number {
    const addr = this.tryAlloc(bytes, purpose);
    if (addr === 0) throw new ArenaFullError(bytes);
    return addr;
  }

  /** Allocates like `alloc`, but returns 0 if there is no room. */
  tryAlloc(bytes: number, purpose: Purpose): number {
    if (!(bytes >= 0 && bytes <= MAX_BLOCK_BYTES)) return this.#allocLarge(bytes, purpose);
    const sizeClass = sizeClassOf(bytes);
    const addr = this.#takeBlock(sizeClass);
    if (addr !== 0) this.count(granulesOfClass(sizeClass), purpose);
    return addr;
  }

  /** Frees a block. `purpose` is the one for which it was allocated. */
  free(addr: number, purpose: Purpose): void {
    const i32 = this.i32;
    const slab = slabOf(i32, addr);
    const granules = i32[descriptorOf(slab) + SHAPE]! & 0xffff;
    if (i32[descriptorOf(slab) + KIND] !== KIND_BLOCKS || granules * 8 > MAX_BLOCK_BYTES) {
      this.#freeLarge(slab, addr, purpose);
      return;
    }
    this.count(-granules, purpose);
    this.#giveBlock(slab, addr);
  }

  /** Whether blocks of about `bytes` in all can be allocated. Each of their classes may need a new slab. */
  hasRoom(bytes: number): boolean {
    return this.reservedBytes + bytes + Math.min(SPARE_BYTES, this.maxBytes / 16) <= this.maxBytes;
  }

  /** Whether less than `denseShare` of a block's slab is in use, and its class is filling another. */
  isInSparseSlab(addr: number, denseShare: number): boolean {
    const i32 = this.i32;
    const slab = slabOf(i32, addr);
    const descriptor = descriptorOf(slab);
    if (i32[descriptor + KIND] !== KIND_BLOCKS || i32[CLASS_PAGES + i32[descriptor + CLASS]!] === slab) return false;
    return i32[descriptor + LIVE]! < (i32[descriptor + SHAPE]! >>> 16) * denseShare;
  }

  /**
   * Allocates a block of the same class as that at `addr`. Returns 0 if there is no room, or if that is a run. The two count as one block, so
   * `freeTwin` has to follow for either.
   */
  takeTwin(addr: number): number {
    const descriptor = descriptorOf(slabOf(this.i32, addr));
    return this.i32[descriptor + KIND] === KIND_BLOCKS ? this.#takeBlock(this.i32[descriptor + CLASS]!) : 0;
  }

  freeTwin(addr: number): void {
    this.#giveBlock(slabOf(this.i32, addr), addr);
  }

  /** About how many bytes would be gained by moving blocks together. Each class keeps one slab with room, which is half empty on average. */
  get fragmentedBytes(): number {
    let bytes = this.reservedBytes - this.usedBytes;
    for (let sizeClass = 0; sizeClass < CLASS_COUNT; sizeClass++) {
      const slab = this.i32[CLASS_PAGES + sizeClass]!;
      if (slab === 0) continue;
      const slabBytes = pagesOfSlab(sizeClass) * PAGE_BYTES;
      const isOnly = this.i32[descriptorOf(slab) + NEXT] === 0;
      bytes -= isOnly ? slabBytes - this.i32[descriptorOf(slab) + LIVE]! * granulesOfClass(sizeClass) * 8 : slabBytes / 2;
    }
    return Math.max(0, bytes);
  }

  /** Calls `visit` with the end of each class's first slab that no block has had yet. It may be overwritten. */
  eachUnusedEnd(visit: (offset: number, bytes: number) => void): void {
    for (let sizeClass = 0; sizeClass < CLASS_COUNT; sizeClass++) {
      const slab = this.i32[CLASS_PAGES + sizeClass]!;
      const offset = this.i32[descriptorOf(slab) + BUMP]! * 8;
      if (slab !== 0) visit(offset, (slab + pagesOfSlab(sizeClass)) * PAGE_BYTES - offset);
    }
  }

  /** Returns the real size of the block at `addr`, which is at least what was asked for. */
  capacityBytes(addr: number): number {
    const descriptor = descriptorOf(slabOf(this.i32, addr));
    if (this.i32[descriptor + KIND] === KIND_BLOCKS) return (this.i32[descriptor + SHAPE]! & 0xffff) * 8;
    return this.i32[descriptor + LENGTH]! * PAGE_BYTES;
  }

  /** The sum of the real sizes of all blocks in use. */
  get usedBytes(): number {
    let granules = 0;
    for (let purpose = 0; purpose < PURPOSE_COUNT; purpose++) granules += this.i32[USED_GRANULES + purpose]!;
    return granules * 8;
  }

  /** The bytes that this thread has added and not paid for (growth.ts). */
  get grownBytes(): number {
    return this.#grownGranules * 8;
  }

  get hasOutgrown(): boolean {
    return this.#grownGranules > unpaidBytesMax / 8;
  }

  forgetGrowth(): void {
    this.#grownGranules = 0;
  }

  usedBytesOf(purpose: Purpose): number {
    return this.i32[USED_GRANULES + purpose]! * 8;
  }

  /** Whether any block of a key or a value is larger than MAX_BLOCK_BYTES. */
  get hasLargeValues(): boolean {
    return this.i32[VALUE_RUN_BITS] !== 0;
  }

  /** A bound on the size of the blocks of `Purpose.value`, or 0 if none is large. */
  get largestElementBytes(): number {
    return bytesOfLargestClass(this.i32[VALUE_RUN_BITS]! & 0xffff);
  }

  /** The same for `Purpose.flat`, and for entries, which only a long key makes large. */
  get largestFlatBytes(): number {
    return bytesOfLargestClass(this.i32[VALUE_RUN_BITS]! >>> RUN_CLASSES);
  }

  /** Returns the bytes in use by the names of their purposes. */
  usedByPurpose(): Record<Exclude<keyof typeof Purpose, 'flat'>, number> {
    const { entry, table, value, structure, index, flat } = Purpose;
    return {
      entry: this.usedBytesOf(entry), table: this.usedBytesOf(table), value: this.usedBytesOf(value) + this.usedBytesOf(flat),
      structure: this.usedBytesOf(structure), index: this.usedBytesOf(index),
    };
  }

  /** Asserts that the whole arena is consistent. */
  check(): void {
    assert(checkArena(this.i32) * 8 === this.usedBytes, 'the bytes in use are counted');
  }

  /** Has the granules of all purposes but `index` counted by database too (payer.ts): in the word at `first`, and those `stride` apart behind it. */
  openAccounts(first: number, stride: number): void {
    this.i32[ACCOUNTS] = first;
    this.i32[ACCOUNT_STRIDE] = stride;
  }

  /**
   * Has the blocks that a database pays for count for the collection of an entry too, or with 0 for none. Returns the
   * former entry. The arena holds it, so that whichever thread frees or moves an entry can close it.
   */
  open(entry: number): number {
    const former = this.i32[OPEN_ENTRY]!;
    if (former !== entry) this.i32[OPEN_ENTRY] = entry;
    return former;
  }

  /** Takes blocks off the payer's account that will be freed later, while nobody pays. */
  disown(bytes: number): void {
    this.#charge(-bytes / 8);
  }

  protected count(granules: number, purpose: Purpose): void {
    this.i32[USED_GRANULES + purpose]! += granules;
    this.#grownGranules = Math.max(0, this.#grownGranules + granules);
    if (this.hasOutgrown) growth.isDue = true;
    if (purpose !== Purpose.index) this.#charge(granules);
  }

  #charge(granules: number): void {
    const i32 = this.i32;
    const { db } = payer;
    if (db === nobody || i32[ACCOUNTS] === 0) return;
    i32[(i32[ACCOUNTS]! >>> 0) + db * i32[ACCOUNT_STRIDE]!]! += granules;
    if (i32[OPEN_ENTRY] !== 0) this.collections!.grow(db, i32[OPEN_ENTRY]!, granules);
  }

  #takeBlock(sizeClass: number): number {
    const slab = this.i32[CLASS_PAGES + sizeClass]! || this.#openSlab(sizeClass);
    if (slab === 0) return 0;
    const i32 = this.i32;
    const descriptor = descriptorOf(slab);
    const shape = i32[descriptor + SHAPE]!;
    let addr = i32[descriptor + FREE_LIST]!;
    if (addr === 0) {
      addr = i32[descriptor + BUMP]!;
      i32[descriptor + BUMP] = addr + (shape & 0xffff);
    } else {
      i32[descriptor + FREE_LIST] = i32[addr * 2]!;
    }
    const live = i32[descriptor + LIVE]! + 1;
    i32[descriptor + LIVE] = live;
    if (live === shape >>> 16) this.#unlink(sizeClass, descriptor);
    return addr;
  }

  #giveBlock(slab: number, addr: number): void {
    const i32 = this.i32;
    const descriptor = descriptorOf(slab);
    const live = i32[descriptor + LIVE]! - 1;
    i32[descriptor + LIVE] = live;
    i32[addr * 2] = i32[descriptor + FREE_LIST]!;
    i32[descriptor + FREE_LIST] = addr;
    if (live + 1 === i32[descriptor + SHAPE]! >>> 16) this.#link(i32[descriptor + CLASS]!, slab);
    if (live === 0) this.#closeSlab(slab);
  }

  #openSlab(sizeClass: number): number {
    const pages = pagesOfSlab(sizeClass);
    const slab = this.takeRun(pages);
    if (slab === 0) return 0;
    const i32 = this.i32;
    const descriptor = descriptorOf(slab);
    i32[descriptor + KIND] = KIND_BLOCKS;
    i32[descriptor + CLASS] = sizeClass;
    i32[descriptor + LIVE] = 0;
    i32[descriptor + SHAPE] = (blocksOfSlab(sizeClass) << 16) | granulesOfClass(sizeClass);
    i32[descriptor + FREE_LIST] = 0;
    i32[descriptor + BUMP] = slab * PAGE_GRANULES;
    for (let page = slab + 1; page < slab + pages; page++) {
      i32[descriptorOf(page) + KIND] = KIND_MORE_BLOCKS;
      i32[descriptorOf(page) + SLAB] = slab;
    }
    this.#link(sizeClass, slab);
    return slab;
  }

  #closeSlab(slab: number): void {
    const sizeClass = this.i32[descriptorOf(slab) + CLASS]!;
    this.#unlink(sizeClass, descriptorOf(slab));
    this.giveRun(slab, pagesOfSlab(sizeClass));
  }

  #link(sizeClass: number, page: number): void {
    const i32 = this.i32;
    const descriptor = descriptorOf(page);
    const next = i32[CLASS_PAGES + sizeClass]!;
    i32[descriptor + PREV] = 0;
    i32[descriptor + NEXT] = next;
    if (next !== 0) i32[descriptorOf(next) + PREV] = page;
    i32[CLASS_PAGES + sizeClass] = page;
  }

  #unlink(sizeClass: number, descriptor: number): void {
    const i32 = this.i32;
    const prev = i32[descriptor + PREV]!;
    const next = i32[descriptor + NEXT]!;
    if (prev !== 0) i32[descriptorOf(prev) + NEXT] = next;
    else i32[CLASS_PAGES + sizeClass] = next;
    if (next !== 0) i32[descriptorOf(next) + PREV] = prev;
  }

  #allocLarge(bytes: number, purpose: Purpose): number {
    assert(bytes > 0, 'a block has a size');
    const addr = bytes <= MAX_CLASS_BYTES ? this.#takeBlock(sizeClassOf(bytes)) : this.#allocRun(Math.ceil(bytes / PAGE_BYTES));
    if (addr !== 0) this.#countLarge(this.capacityBytes(addr), purpose, 1);
    return addr;
  }

  #allocRun(pages: number): number {
    const page = this.takeRun(pages);
    if (page === 0) return 0;
    this.i32[descriptorOf(page) + KIND] = KIND_RUN;
    this.i32[descriptorOf(page) + LENGTH] = pages;
    return page * PAGE_GRANULES;
  }

  #freeLarge(page: number, addr: number, purpose: Purpose): void {
    const kind = this.i32[descriptorOf(page) + KIND];
    const bytes = this.capacityBytes(addr);
    assert((kind === KIND_RUN || kind === KIND_BLOCKS) && (addr * 8 - page * PAGE_BYTES) % bytes === 0, 'a freed address is that of a block');
    this.#countLarge(bytes, purpose, -1);
    if (kind === KIND_RUN) this.giveRun(page, bytes / PAGE_BYTES);
    else this.#giveBlock(page, addr);
  }

  #countLarge(bytes: number, purpose: Purpose, change: number): void {
    this.count((change * bytes) / 8, purpose);
    if (purpose !== Purpose.value && purpose !== Purpose.flat && purpose !== Purpose.entry) return;
    const i32 = this.i32;
    const pages = Math.ceil(bytes / PAGE_BYTES);
    const bit = Math.min(32 - Math.clz32(pages - 1), RUN_CLASSES - 1) + (purpose === Purpose.value ? 0 : RUN_CLASSES);
    i32[VALUE_RUNS + bit]! += change;
    if (i32[VALUE_RUNS + bit] === 0) i32[VALUE_RUN_BITS]! &= ~(1 << bit);
    else i32[VALUE_RUN_BITS]! |= 1 << bit;
  }
}

function bytesOfLargestClass(bits: number): number {
  return bits === 0 ? 0 : bits >= 0x8000 ? MOST_BYTES : (1 << (31 - Math.clz32(bits))) * PAGE_BYTES;
}

function reserve(initialBytes: number, maxBytes: number): WasmMemory {
  let maxPages = Math.ceil(Math.min(MOST_BYTES, maxBytes) / PAGE_BYTES);
  for (;;) {
    const headerPages = firstPageOf(maxPages);
    maxPages = Math.max(maxPages, headerPages);
    const wantedPages = Math.max(headerPages, Math.ceil(initialBytes / PAGE_BYTES));
    try {
      return newWasmMemory(Math.min(wantedPages, maxPages), maxPages);
    } catch (error) {
      if (!(error instanceof RangeError) || (maxPages / 2) * PAGE_BYTES < LEAST_FALLBACK_BYTES) throw error;
      maxPages = Math.floor(maxPages / 2);
    }
  }
}
