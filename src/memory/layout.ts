/**
 * The layout of a shard's memory. All of the allocator's state is in the buffer, so that whichever thread holds the shard's lease
 * can allocate.
 *
 *     byte 0       2048          18432                       first page
 *     ┌────────────┬─────────────┬───────────────────────────┬────────┬────────┬─ ─ ─
 *     │ header     │ root words  │ descriptors, 32 bytes     │ page   │ page   │
 *     │            │ (keyspace)  │ for each page there may be│ 64 KiB │        │
 *     └────────────┴─────────────┴───────────────────────────┴────────┴────────┴─ ─ ─
 *
 * Descriptors are kept apart from the pages. In the pages they would all fall into the same few sets of the processor's cache.
 * Pages are numbered from the buffer's start, and page 0 is never handed out.
 */
export const PAGE_BYTES = 65536;
/** An address counts granules of 8 bytes, so `addr >>> PAGE_SHIFT` is the number of its page. */
export const PAGE_SHIFT = 13;
export const PAGE_GRANULES = 8192;

/** The Int32 indexes into the header. */
export const MAGIC = 0;
export const MAX_PAGES = 2;
/** The page from which on all pages are free: they were never handed out, or have been freed again. */
export const TOP_PAGE = 3;
export const FIRST_PAGE = 4;
export const RESERVED_PAGES = 5;
export const FREE_RUNS = 6;
/** The entry of the collection that allocated and freed blocks count for, or 0. */
export const OPEN_ENTRY = 7;
/** The granules in use, with a word for each purpose. */
export const USED_GRANULES = 8;
/** The page from which on pages have never been used, or were given back to the system. */
export const TOUCHED_PAGES = 16;
/** The number of pages in free runs below the top whose memory the system still counts as used. */
export const HELD_PAGES = 17;
/** The smallest number of free pages that held memory since this was last asked for. */
export const LEAST_FREE = 18;
/** The page from which on the system was first asked for huge pages, or 0. */
export const HUGE = 19;
/** The number of large blocks that hold values, for each of 16 classes of length: those of `Purpose.value`, and behind them those of `Purpose.flat`. */
export const VALUE_RUNS = 32;
/** A bit for each of those numbers that is not 0. */
export const VALUE_RUN_BITS = 20;
/** The unsigned index of the first database's count of granules, or 0 where there are no databases, and the distance from one to the next. */
export const ACCOUNTS = 21;
export const ACCOUNT_STRIDE = 22;
/** Each command reads this, so it shares no cache line with the counts that each allocation changes. */
export const CAPACITY_PAGES = 23;
/** The pages below the first that a test has left out. */
export const SKIPPED_PAGES = 24;
/** The first slab with room, for each size class. A slab is named by its first page. */
export const CLASS_PAGES = 384;
/** The first free run that holds memory, and the first that holds none, for each bin. */
export const HELD_BINS = 128;
export const EMPTY_BINS = 256;

export const MAGIC_VALUE = 0x54657373;

/** The first root words share a page of the system with the header, since each command reads both. */
export const ROOT_INDEX = 512;
/** The number of Int32 words in the area that belongs to the keyspace. root-words.ts assigns them. */
export const ROOT_WORDS = 4096;

export const DESCRIPTORS = ROOT_INDEX + ROOT_WORDS;
export const DESCRIPTOR_WORDS = 8;

/**
 * The words of a descriptor. In a run of pages, KIND is valid for the first and the last page. In a free run so is LENGTH
 * (boundary tags). The descriptors in between are out of date. PREV and NEXT link a slab with room to others of its class, and a
 * free run to others in its bin.
 */
export const KIND = 0;
/** The number of pages in a run. */
export const LENGTH = 1;
/** The size class of a slab, in the same word as LENGTH. */
export const CLASS = 1;
/** The first page of the slab, in each of its further pages. It is in the same word too. */
export const SLAB = 1;
export const PREV = 2;
export const NEXT = 3;
export const LIVE = 4;
/** The number of a free run's last pages that have been given back to the system. It is in the same word as LIVE. */
export const RETURNED = 4;
/** Bits 0 to 15 are the size of a block in granules; the bits above are the number of blocks in the slab. */
export const SHAPE = 5;
export const FREE_LIST = 6;
export const BUMP = 7;

export const KIND_BLOCKS = 1;
export const KIND_RUN = 2;
export const KIND_RUN_END = 3;
export const KIND_FREE = 4;
export const KIND_MORE_BLOCKS = 5;

/** Returns the Int32 index of a page's descriptor. */
export function descriptorOf(page: number): number {
  return DESCRIPTORS + page * DESCRIPTOR_WORDS;
}

/** Returns the first page of the slab or run that has the block at `addr`. */
export function slabOf(i32: Int32Array, addr: number): number {
  const page = addr >>> PAGE_SHIFT;
  return i32[descriptorOf(page) + KIND] === KIND_MORE_BLOCKS ? i32[descriptorOf(page) + SLAB]! : page;
}
