/**
 * Advises the system about memory with `madvise`. Node can call that from version 26.9 on (`node:ffi`), and only on Linux does the
 * call mean what is needed here. Elsewhere, memory that was used once stays with the process.
 */
import { linuxFfi } from './ffi.ts';
import { noteGarbage } from './large-garbage.ts';

/** Gives the memory of a part of `buffer` back to the system. The part reads as zeros afterwards. Returns false if the system refuses. */
export type GiveBack = (buffer: SharedArrayBuffer, offset: number, bytes: number) => boolean;

/** The numbers of MADV_DONTNEED and MADV_HUGEPAGE on Linux. */
const dontNeed = 4;
const hugePage = 14;

type Advise = (buffer: SharedArrayBuffer, offset: number, bytes: number, advice: number) => boolean;

let advise: Advise | undefined;
let isLoaded = false;

/** Returns the function that gives memory back, or undefined where that is not possible. */
export function memoryReturn(): GiveBack | undefined {
  const known = adviser();
  return known === undefined ? undefined : (buffer, offset, bytes) => known(buffer, offset, bytes, dontNeed);
}

/**
 * Asks the system to use pages of 2 MB, where it can, for `buffer` from `offset` on, including the part to which it has yet to
 * grow. Using such memory for the first time costs a small part of what it does with pages of 4 KB, and look-ups in large
 * memories are faster.
 */
export function wantHugePages(buffer: SharedArrayBuffer, offset: number): void {
  adviser()?.(buffer, offset, buffer.maxByteLength - offset, hugePage);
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

function adviser(): Advise | undefined {
  if (!isLoaded) advise = load();
  isLoaded = true;
  return advise;
}

function load(): Advise | undefined {
  const ffi = linuxFfi();
  if (ffi === undefined) return undefined;
  const { functions } = ffi.dlopen(null, { madvise: { arguments: ['pointer', 'uint64', 'int32'], return: 'int32' } });
  // The types of Node's functions do not allow shared buffers.
  const addressOf = ffi.getRawPointer as unknown as (buffer: SharedArrayBuffer) => bigint;
  return (buffer, offset, bytes, advice) => functions.madvise(addressOf(buffer) + BigInt(offset), BigInt(bytes), advice) === 0;
}
