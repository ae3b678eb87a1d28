/** The pools of a thread, which keep memory for later use, and how that memory goes back to the system. */
import { copyBytes } from './copy-bytes.ts';
import { noteGarbage } from './large-garbage.ts';
import { type MemoryRange, shrinkRing } from './system-memory.ts';
import { scavenge } from './young-garbage.ts';

export interface Pool {
  /** Frees the memory that has not been used since the last call. */
  dropUnused(): void;
}

/** The time between two calls of `dropUnusedMemory`. */
export const spareSeconds = 3;
/** A shorter buffer has too few whole pages to be worth a system call. */
const releasedBytesMin = 16 * 1024;
const replacedBytesMin = 256 * 1024;

/** Requests from this size on are not held twice. Smaller ones keep their pages, since new ones double their time. */
export const freedRequestBytesMin = 16 * 1024 * 1024;
/** `copyAndFree` holds so many bytes twice. */
const stepBytes = 2 * 1024 * 1024;
/** It leaves so many at the beginning, which command logs show. */
const shownBytes = 4096;

const pools = new Set<WeakRef<Pool>>();

/** Has a pool shrunk for as long as it exists. */
export function addPool(pool: Pool): void {
  pools.add(new WeakRef(pool));
}

export function dropUnusedMemory(): void {
  for (const reference of pools) {
    const pool = reference.deref();
    if (pool === undefined) pools.delete(reference);
    else pool.dropUnused();
  }
}

/** Frees all that pools keep for later. */
export function dropSpareMemory(): void {
  dropUnusedMemory();
  dropUnusedMemory();
}

/** Frees what a thread can within a millisecond or two: its pools, and the buffers that have died young. */
export function dropShortLivedMemory(): void {
  dropSpareMemory();
  scavenge();
}

/**
 * Gives the pages of a buffer back that nobody uses any more. They would otherwise stay until each thread that has seen
 * the buffer has overwritten its last reference to it, and has collected its garbage.
 */
export function freeBuffer(range: MemoryRange): void {
  if (range.byteLength >= releasedBytesMin) shrinkRing(range, 0);
  noteGarbage(range.byteLength);
}

/** Does the same for a buffer that another one replaces. A small one is left, since the allocator soon reuses it. */
export function freeReplaced(range: MemoryRange): void {
  if (range.byteLength >= replacedBytesMin) freeBuffer(range);
}

/** Copies bytes, and gives their pages back step by step. Most of them read as zeros afterwards. */
export function copyAndFree(target: Uint8Array, to: number, source: Uint8Array, from: number, length: number): void {
  for (let done = 0; done < length; done += stepBytes) {
    const end = Math.min(length, done + stepBytes);
    copyBytes(target, to + done, source, from + done, end - done);
    // The step before is included for the page that the two share.
    shrinkRing(source.subarray(from + Math.max(0, done - stepBytes), from + end), shownBytes);
  }
}
