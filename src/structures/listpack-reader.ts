/**
 * Reads a listpack at `base` of a block of the arena, of a payload or of a file.
 *
 *     0            4         6
 *     ┌────────────┬─────────┬──────────┬─────┬──────┐
 *     │ all bytes  │ count   │ element  │ ... │ 0xFF │   little endian; count 0xFFFF: too many to say
 *     └────────────┴─────────┴──────────┴─────┴──────┘
 *
 * An element is identified by its position, counted from the listpack's first byte; 0 means no element. The listpack is trusted,
 * so bytes from elsewhere must go through countListpack first.
 */
import {
  backlengthBefore, backlengthBytes, elementBytesAt, elementEquals, LISTPACK_END, readElement, SHORT_STRING, uint32At,
} from './listpack-encoding.ts';
import type { ListpackValue } from './listpack-value.ts';

export const LISTPACK_HEADER_BYTES = 6;
/** The bytes of a listpack without elements. */
export const EMPTY_LISTPACK_BYTES = 7;
/** The value of the count if there are this many elements or more. */
export const UNKNOWN_COUNT = 0xffff;

export function totalBytesOf(u8: Uint8Array, base: number): number {
  return uint32At(u8, base);
}

/** Returns the number of elements. If there are 65535 or more, they are counted one by one. */
export function countOf(u8: Uint8Array, base: number): number {
  const count = u8[base + 4]! | u8[base + 5]! << 8;
  return count === UNKNOWN_COUNT ? countFrom(u8, base, LISTPACK_HEADER_BYTES) : count;
}

/** Returns the number of elements from position p on, which may be the end. */
export function countFrom(u8: Uint8Array, base: number, p: number): number {
  let count = 0;
  for (let at = base + p; u8[at] !== LISTPACK_END; at += elementBytesAt(u8, at)) count++;
  return count;
}

/** The position of the first element, or 0. */
export function firstOf(u8: Uint8Array, base: number): number {
  return u8[base + LISTPACK_HEADER_BYTES] === LISTPACK_END ? 0 : LISTPACK_HEADER_BYTES;
}

/** The position of the last element, or 0. */
export function lastOf(u8: Uint8Array, base: number): number {
  return prevOf(u8, base, totalBytesOf(u8, base) - 1);
}

/** The position of the element behind the one at p, or 0. */
export function nextOf(u8: Uint8Array, base: number, p: number): number {
  const next = p + elementBytesAt(u8, base + p);
  return u8[base + next] === LISTPACK_END ? 0 : next;
}

/** Returns the position of the element before p, or 0. `p` may also be the end. */
export function prevOf(u8: Uint8Array, base: number, p: number): number {
  if (p === LISTPACK_HEADER_BYTES) return 0;
  const last = u8[base + p - 1]!;
  if (last < 0x80) return p - last - 1;
  const encodedBytes = backlengthBefore(u8, base + p);
  return p - encodedBytes - backlengthBytes(encodedBytes);
}

/**
 * Returns the position of the element at `index`, or 0 if there is none. A negative index counts from the end, where -1 is the
 * last element.
 */
export function seekIn(u8: Uint8Array, base: number, index: number): number {
  const count = u8[base + 4]! | u8[base + 5]! << 8;
  if (count === UNKNOWN_COUNT) return index < 0 ? seekBackward(u8, base, -1 - index) : seekForward(u8, base, index);
  const forward = index < 0 ? index + count : index;
  if (forward < 0 || forward >= count) return 0;
  return forward > count >> 1 ? seekBackward(u8, base, count - 1 - forward) : seekForward(u8, base, forward);
}

/** Reads the element at p into `value`. A string refers to `u8`. */
export function readAt(u8: Uint8Array, base: number, p: number, value: ListpackValue): void {
  readElement(u8, base + p, value);
}

/** Whether the element at p equals the value. */
export function equalsAt(u8: Uint8Array, base: number, p: number, value: ListpackValue): boolean {
  return elementEquals(u8, base + p, value);
}

/**
 * Returns the offset in `u8` of the first element that equals the value, or -1. The element at offset `start` is compared first, and after
 * each comparison `skip` elements are skipped.
 */
export function findFrom(u8: Uint8Array, start: number, value: ListpackValue, skip: number): number {
  // Most other elements differ from a short string in their first byte, which has their length, or in their last.
  const { length } = value;
  const head = length > 0 && length < 64 ? SHORT_STRING | length : -1;
  const last = head < 0 ? 0 : value.bytes[value.offset + length - 1]!;
  for (let at = start, first = u8[at]!; first !== LISTPACK_END; first = u8[at]!) {
    if ((first & 0xc0) === SHORT_STRING && head >= 0) {
      if (first === head && u8[at + length] === last && elementEquals(u8, at, value)) return at;
      at += (first & 63) + 2;
    } else {
      if (elementEquals(u8, at, value)) return at;
      at += elementBytesAt(u8, at);
    }
    for (let left = skip; left > 0 && u8[at] !== LISTPACK_END; left--) at += elementBytesAt(u8, at);
  }
  return -1;
}

function seekForward(u8: Uint8Array, base: number, index: number): number {
  let p = firstOf(u8, base);
  for (let left = index; left > 0 && p !== 0; left--) p = nextOf(u8, base, p);
  return p;
}

function seekBackward(u8: Uint8Array, base: number, index: number): number {
  let p = lastOf(u8, base);
  for (let left = index; left > 0 && p !== 0; left--) p = prevOf(u8, base, p);
  return p;
}
