/** Compares byte strings: byte by byte, and a string that is the beginning of another comes first. */
import type { ViewedBytes } from './move-bytes.ts';

const loopLimitBytes = 40;
const wordLoopLimitBytes = 128;
/** Buffer's compare also works on plain Uint8Arrays and on shared memory. */
const { compare: nativeCompare } = Buffer.prototype;

/** Returns a negative number if the first range comes before the second, a positive one if it comes after it, and 0 if they are equal. */
// Two ranges as objects that are filled for each comparison take twice as long.
// oxlint-disable-next-line max-params
export function compareBytes(
  a: Uint8Array, aOffset: number, aLength: number, b: Uint8Array, bOffset: number, bLength: number,
): number {
  const common = aLength < bLength ? aLength : bLength;
  const looped = common < loopLimitBytes ? common : loopLimitBytes;
  for (let i = 0; i < looped; i++) {
    const difference = a[aOffset + i]! - b[bOffset + i]!;
    if (difference !== 0) return difference;
  }
  if (looped === common) return aLength - bLength;
  return nativeCompare.call(a, b, bOffset + looped, bOffset + bLength, aOffset + looped, aOffset + aLength);
}

/** The same for two ranges of one memory, four bytes at a time. */
export function compareWithin({ u8, view }: ViewedBytes, aOffset: number, aLength: number, bOffset: number, bLength: number): number {
  const common = aLength < bLength ? aLength : bLength;
  let at = 0;
  for (; at + 4 <= common; at += 4) {
    if (at === wordLoopLimitBytes) return nativeCompare.call(u8, u8, bOffset + at, bOffset + bLength, aOffset + at, aOffset + aLength);
    if (view.getInt32(aOffset + at, true) !== view.getInt32(bOffset + at, true)) break;
  }
  for (; at < common; at++) {
    const difference = u8[aOffset + at]! - u8[bOffset + at]!;
    if (difference !== 0) return difference;
  }
  return aLength - bLength;
}

/** Whether two ranges of the same length have the same bytes. It begins at the end, where names with a prefix differ. */
export function areSameBytes(a: DataView, aOffset: number, b: DataView, bOffset: number, length: number): boolean {
  if (length < 4) {
    for (let at = 0; at < length; at++) if (a.getUint8(aOffset + at) !== b.getUint8(bOffset + at)) return false;
    return true;
  }
  for (let at = length - 4; at > 0; at -= 4) if (a.getInt32(aOffset + at, true) !== b.getInt32(bOffset + at, true)) return false;
  return a.getInt32(aOffset, true) === b.getInt32(bOffset, true);
}
