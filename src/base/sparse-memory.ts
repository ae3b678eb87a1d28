/** Shared memory of which only a few pages are ever used. */
import { shrinkRing } from './system-memory.ts';

const mappedBytesMin = 2 * 1024 * 1024;

/** Below its threshold for mappings (src/launch.sh) the allocator writes the zeros, which makes all pages resident. */
export function sparseMemory(bytes: number): SharedArrayBuffer {
  const buffer = new SharedArrayBuffer(bytes);
  if (bytes < mappedBytesMin) shrinkRing({ buffer, byteOffset: 0, byteLength: bytes }, 0);
  return buffer;
}
