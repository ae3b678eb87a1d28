/**
 * Copies bytes between ranges that do not overlap, in the way that is fastest for their number: with a loop, with the native
 * copy, or with a fill of exactly the right length. Node's fill is a plain memcpy. V8 copies between shared memories word by
 * word, and byte by byte if the two ranges are aligned differently to eight bytes, so for 32 KB a fill takes 0.5 µs instead of 5.
 */
import { assert } from './assert.ts';

const LOOP_MOST_BYTES = 24;
const ZEROED_BY_LOOP_MOST_BYTES = 96;
const zeros = new Uint8Array(4096);
/** The length from which on `fill` is faster than anything else, even with the view that it needs. */
const FILL_LEAST_BYTES = 2048;

/** Both functions also work on plain Uint8Arrays and shared memory, and the copy needs no view. */
const { copy: nativeCopy, fill: nativeFill } = Buffer.prototype as unknown as {
  copy(this: Uint8Array, target: Uint8Array, targetStart: number, sourceStart: number, sourceEnd: number): void;
  fill(this: Uint8Array, source: Uint8Array, targetStart: number, targetEnd: number): void;
};

/** Node 24, 25 and early releases of 26 cut the offsets of `copy` to 32 bits, without an error. `fill` does not. */
const [major, minor] = process.versions.node.split('.').map(Number) as [number, number];
const cutsOffsets = major < 26 || (major === 26 && minor < 15);

export function copyBytes(target: Uint8Array, targetOffset: number, source: Uint8Array, offset: number, length: number): void {
  if (length <= LOOP_MOST_BYTES) {
    for (let i = 0; i < length; i++) target[targetOffset + i] = source[offset + i]!;
  } else if (length < FILL_LEAST_BYTES && !isBeyondCopy(targetOffset, offset)) {
    nativeCopy.call(source, target, targetOffset, offset, offset + length);
  } else {
    copyByFill(target, targetOffset, source, offset, length);
  }
}

export function copyByFill(target: Uint8Array, to: number, source: Uint8Array, from: number, length: number): void {
  const piece = source.subarray(from, from + length);
  assert(piece.length === length, 'the bytes to copy are there');
  nativeFill.call(target, piece, to, to + length);
}

/** Copies between ranges that are aligned alike to eight bytes. It allocates nothing, whatever the length. */
export function copyAligned(target: Uint8Array, targetOffset: number, source: Uint8Array, offset: number, length: number): void {
  if (length <= LOOP_MOST_BYTES || isBeyondCopy(targetOffset, offset)) copyBytes(target, targetOffset, source, offset, length);
  else nativeCopy.call(source, target, targetOffset, offset, offset + length);
}

/** The same for any alignment, where one of the two memories is not shared. */
export const copyUnshared: typeof copyAligned = copyAligned;

/** Sets the bytes from `start` to before `end` to 0. With a number, shared memory is filled byte by byte. */
export function zeroBytes(target: Uint8Array, start: number, end: number): void {
  if (end - start > ZEROED_BY_LOOP_MOST_BYTES) nativeFill.call(target, zeros, start, end);
  else for (let at = start; at < end; at++) target[at] = 0;
}

/** Returns a copy of [start, end) that shares no memory with its source, as the result of Buffer's own slice does. */
export function copyOf(source: Uint8Array, start: number, end: number): Uint8Array {
  const copy = new Uint8Array(end - start);
  copyBytes(copy, 0, source, start, end - start);
  return copy;
}

function isBeyondCopy(targetOffset: number, offset: number): boolean {
  return cutsOffsets && (targetOffset > 0xffff_ffff || offset > 0xffff_ffff);
}
