/** Reads an intset at `base` of an arena or of a payload. The layout is described in intset.ts. */
import { compareInt64Words, type Int64Words } from '../base/int64-words.ts';

export const INTSET_HEADER_BYTES = 8;

/** The bytes that an integer needs: 2, 4 or 8. */
export function widthOf(hi: number, lo: number): number {
  if (hi !== lo >> 31) return 8;
  return lo >= -0x8000 && lo <= 0x7fff ? 2 : 4;
}

/** Reads the integer at `index` of the intset at `base`. */
export function intsetAt(u8: Uint8Array, base: number, index: number, value: Int64Words): void {
  readInteger(u8, base + INTSET_HEADER_BYTES, wordAt(u8, base), index, value);
}

/** Reads the integer at `index`. `start` is where the integers begin. */
export function readInteger(u8: Uint8Array, start: number, width: number, index: number, value: Int64Words): void {
  const at = start + index * width;
  const lo = lowWordAt(u8, at, width);
  value.setWords(width === 8 ? wordAt(u8, at + 4) : lo >> 31, lo);
}

/**
 * Returns the number of integers of the intset in the `length` bytes from `offset`, or -1 if they are no valid intset. As in
 * Redis, an empty one is not valid. The order is only checked if `isDeep`. In both cases nothing outside the intset is read
 * later, but look-ups rely on the order.
 */
export function validateIntset(u8: Uint8Array, offset: number, length: number, isDeep: boolean): number {
  if (length < INTSET_HEADER_BYTES || offset + length > u8.length) return -1;
  const width = wordAt(u8, offset);
  if (width !== 2 && width !== 4 && width !== 8) return -1;
  const count = wordAt(u8, offset + 4) >>> 0;
  if (count === 0 || INTSET_HEADER_BYTES + count * width !== length) return -1;
  return !isDeep || isAscending(u8, offset + INTSET_HEADER_BYTES, width, count) ? count : -1;
}

function isAscending(u8: Uint8Array, start: number, width: number, count: number): boolean {
  for (let index = 1; index < count; index++) {
    const at = start + index * width;
    const lo = lowWordAt(u8, at, width);
    if (compareAt(u8, at - width, width, width === 8 ? wordAt(u8, at + 4) : lo >> 31, lo) >= 0) return false;
  }
  return true;
}

/** Compares the integer at `at` with another one. */
function compareAt(u8: Uint8Array, at: number, width: number, hi: number, lo: number): number {
  const word = lowWordAt(u8, at, width);
  return compareInt64Words(width === 8 ? wordAt(u8, at + 4) : word >> 31, word, hi, lo);
}

function lowWordAt(u8: Uint8Array, at: number, width: number): number {
  return width === 2 ? (u8[at]! << 16 | u8[at + 1]! << 24) >> 16 : wordAt(u8, at);
}

function wordAt(u8: Uint8Array, at: number): number {
  return u8[at]! | u8[at + 1]! << 8 | u8[at + 2]! << 16 | u8[at + 3]! << 24;
}
