/**
 * Advises the system about memory with `madvise`, and asks what is resident. Node can call that from version 26.9 on (`node:ffi`), and only
 * on Linux do the calls mean what is needed here. Elsewhere, memory that was used once stays with the process.
 */
import { closeSync, openSync, readFileSync, readSync } from 'node:fs';
import { type Ffi, linuxFfi } from './ffi.ts';
import { collectSoon, noteGarbage } from './large-garbage.ts';

/** Gives the memory of a part of `buffer` back to the system. The part reads as zeros afterwards. Returns false if the system refuses. */
export type GiveBack = (buffer: SharedArrayBuffer, offset: number, bytes: number) => boolean;

export type MemoryRange = Pick<Uint8Array, 'buffer' | 'byteOffset' | 'byteLength'>;

/** The numbers of MADV_DONTNEED, MADV_HUGEPAGE, MADV_NOHUGEPAGE and MADV_COLD on Linux. */
const dontNeed = 4;
const hugePage = 14;
const noHugePage = 15;
const cold = 20;

/** A ring keeps this many bytes at its beginning, which ordinary work uses all the time. */
const ringKeptBytes = 256 * 1024;
/** The time between two calls of `shrinkRing` for a ring. Steady work that needs more of it pays for new pages this often. */
export const ringShrinkSeconds = 5;

/** Has the size from which Linux reports free blocks, as a power of two of pages. */
const reportedOrderPath = '/sys/module/page_reporting/parameters/page_reporting_order';
const hugePageOrder = 9;

let reportedOrder: number | undefined;
let pages: Pages | undefined;
let isLoaded = false;

/** Returns the function that gives memory back, or undefined where that is not possible. */
export function memoryReturn(): GiveBack | undefined {
  return systemPages()?.giveBack;
}

/** Gives back all of a ring but its beginning, which has its header. Nobody may read or write the rest meanwhile, and it reads as zeros afterwards. */
export function shrinkRing(ring: MemoryRange, keptBytes = ringKeptBytes): void {
  const known = systemPages();
  if (known === undefined) return;
  const { offset, bytes } = known.wholePagesOf(ring, keptBytes);
  if (bytes > 0) known.giveBack(ring.buffer, offset, bytes);
}

/**
 * Reports dropped rings that some thread shrinks. Little of them is resident then, so a collection in the background is
 * soon enough. A forced one would stop the thread for tens of milliseconds, and have V8 discard compiled code.
 */
export function noteDroppedRings(bytes: number): void {
  if (systemPages() === undefined) noteGarbage(bytes);
  else collectSoon();
}

/**
 * Returns how much of the ranges is in memory, or 0 where the system does not tell. It does not call mincore(2), for
 * which systemd's usual filter of system calls kills a process.
 */
export function residentBytesOf(ranges: readonly MemoryRange[]): number {
  const known = systemPages();
  if (known === undefined) return 0;
  let pageMap: number | undefined;
  try {
    pageMap = openSync('/proc/self/pagemap', 'r');
    return ranges.reduce((sum, range) => sum + known.residentBytesOf(pageMap!, range), 0);
  } catch {
    return 0;
  } finally {
    if (pageMap !== undefined) closeSync(pageMap);
  }
}

/** Returns the resident memory of the process. Its peak stands in while no descriptor is left to read that with. */
export function processResidentBytes(): number {
  try {
    return process.memoryUsage.rss();
  } catch {
    return process.resourceUsage().maxRSS * 1024;
  }
}

/** Returns the resident memory that maps files, which are Node and its libraries, or undefined where the system does not tell. */
export function residentFileBytes(): number | undefined {
  try {
    const kilobytes = /^RssFile:\s+(\d+)/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1];
    return kilobytes === undefined ? undefined : Number(kilobytes) * 1024;
  } catch {
    return undefined;
  }
}

/**
 * Asks the system to use pages of 2 MB, where it can, for `buffer` from `offset` on, including the part to which it has yet to
 * grow. Using such memory for the first time costs a small part of what it does with pages of 4 KB, and look-ups in large
 * memories are faster.
 */
export function wantHugePages(buffer: SharedArrayBuffer, offset: number): void {
  systemPages()?.advise(buffer, offset, buffer.maxByteLength - offset, hugePage);
}

/**
 * Whether this is a virtual machine that reports free blocks of 2 MB to its host, which takes them away. The first use
 * of a huge page then waits for the host, and takes four times as long as that of small pages, which stay.
 */
export function losesFreeHugePages(): boolean {
  try {
    reportedOrder ??= systemPages() === undefined ? -1 : Number(readFileSync(reportedOrderPath, 'latin1'));
  } catch {
    reportedOrder = -1;
  }
  return reportedOrder === hugePageOrder;
}

/** Asks the system to make no further pages of 2 MB in the first `bytes` of `buffer`. Those that are there stay. */
export function refuseHugePages(buffer: SharedArrayBuffer, bytes: number): void {
  systemPages()?.advise(buffer, 0, bytes, noHugePage);
}

const largeBytes = 2 ** 22;

/** Returns a buffer with memory of its own. Buffers of several megabytes use huge pages. */
export function freshBuffer(bytes: number): Buffer {
  if (bytes < largeBytes) return Buffer.allocUnsafeSlow(bytes);
  // The system takes advice only from the beginning of a page on, and only memory that can grow begins there.
  const memory = new SharedArrayBuffer(bytes, { maxByteLength: bytes });
  wantHugePages(memory, 0);
  noteGarbage(bytes);
  return Buffer.from(memory, 0, bytes);
}

function systemPages(): Pages | undefined {
  if (isLoaded) return pages;
  isLoaded = true;
  const ffi = linuxFfi();
  return (pages = ffi === undefined ? undefined : openPages(ffi));
}

type Pages = ReturnType<typeof openPages>;

/** The functions have four arguments each, as ffi.ts explains. */
function openPages(ffi: Ffi) {
  const { madvise, getpagesize } = ffi.dlopen(null, {
    madvise: { arguments: ['pointer', 'uint64', 'int32', 'int32'], return: 'int32' },
    getpagesize: { arguments: ['int32', 'int32', 'int32', 'int32'], return: 'int32' },
  }).functions;
  // The types of Node's functions do not allow shared buffers.
  const addressOf = ffi.getRawPointer as unknown as (buffer: ArrayBufferLike) => bigint;
  const pageBytes = getpagesize(0, 0, 0, 0);
  /** Entries of the page map: 8 bytes for each page, whose highest bit says whether it is resident. */
  const entries = Buffer.alloc(32 * 1024);

  /** Returns the pages that lie within a range from `from` on. Other things may be on its first and last page. */
  function wholePagesOf({ buffer, byteOffset, byteLength }: MemoryRange, from: number): { readonly offset: number; readonly bytes: number } {
    const skew = Number(addressOf(buffer) % BigInt(pageBytes));
    const offset = Math.ceil((skew + byteOffset + from) / pageBytes) * pageBytes - skew;
    return { offset, bytes: Math.max(0, Math.floor((byteOffset + byteLength - offset) / pageBytes) * pageBytes) };
  }

  const advise = (buffer: ArrayBufferLike, offset: number, bytes: number, advice: number): boolean =>
    madvise(addressOf(buffer) + BigInt(offset), BigInt(bytes), advice, 0) === 0;

  return {
    wholePagesOf,
    advise,
    /**
     * Linux frees no part of a huge page before it splits the page, which MADV_COLD does to those at a range's ends.
     */
    giveBack(this: void, buffer: ArrayBufferLike, offset: number, bytes: number): boolean {
      advise(buffer, offset, bytes, cold);
      return advise(buffer, offset, bytes, dontNeed);
    },
    residentBytesOf(pageMap: number, range: MemoryRange): number {
      const { offset, bytes } = wholePagesOf(range, 0);
      const start = 8 * ((Number(addressOf(range.buffer)) + offset) / pageBytes);
      const end = start + 8 * (bytes / pageBytes);
      let count = 0;
      for (let position = start; position < end; position += entries.length) {
        const length = readSync(pageMap, entries, 0, Math.min(entries.length, end - position), position);
        for (let at = 7; at < length; at += 8) count += entries[at]! >> 7;
      }
      return count * pageBytes;
    },
  };
}
