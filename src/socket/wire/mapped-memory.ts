/** Memory of the system's own, whose address stays: the kernel may write to it, or read from it, at any time. */
import { type Ffi, openSocketCalls } from '../../base/ffi.ts';

export interface MappedMemory {
  readonly address: bigint;
  readonly buffer: ArrayBuffer;
}

const readWrite = 3;
const privateAnonymous = 0x22;

/** What gives back each piece of memory that this thread has mapped. */
const unmappers: (() => void)[] = [];

/** Returns fresh memory full of zeros. */
export function mapAnonymous(ffi: Ffi, byteCount: number): MappedMemory {
  return mapMemory(ffi, byteCount, privateAnonymous, -1, 0n);
}

export function mapMemory(ffi: Ffi, byteCount: number, flags: number, descriptor: number, offset: bigint): MappedMemory {
  const { mmap, munmap } = openSocketCalls(ffi);
  const address = mmap(0n, BigInt(byteCount), readWrite, flags, descriptor, offset);
  unmappers.push(() => void munmap(address, BigInt(byteCount), 0, 0));
  return { address, buffer: ffi.toArrayBuffer(address, byteCount, false) };
}

/** Neither this thread nor the kernel may touch any of its mapped memory afterwards. */
export function unmapAll(): void {
  for (const unmap of unmappers.splice(0)) unmap();
}
