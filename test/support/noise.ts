/** Values that compression cannot shrink, with which a test reaches a memory limit. */
import { createHash } from 'node:crypto';

/** Returns bytes that look random, and are the same for the same seed. */
export function noise(length: number, seed: number | string = 0): Buffer {
  return createHash('shake128', { outputLength: length }).update(String(seed)).digest();
}
