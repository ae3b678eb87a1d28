/**
 * Reads and prints text inside byte ranges without making strings.
 *
 * Integers are read as strictly as in Redis: an optional '-', then digits, no '+', no spaces, no leading zeros, no "-0", within
 * int64. `parseInteger` returns a plain number or one of two special values: NaN (NOT_AN_INTEGER), and ±Infinity for an int64
 * beyond the safe range, for which the caller uses `parseInteger64`.
 */
import { Int64Words } from '../base/int64-words.ts';

export { integerLength, writeInteger } from '../base/decimal.ts';

export const NOT_AN_INTEGER = Number.NaN;

const MINUS = 0x2d;
const DIGIT_ZERO = 0x30;
const SAFE_DIGITS = 15;
const long = new Int64Words();

/**
 * Returns the integer in `length` bytes from `offset`. The result is NaN if it is no integer, or beyond int64, and Infinity or
 * -Infinity if it is a valid int64 that a number cannot hold exactly.
 */
export function parseInteger(bytes: Uint8Array, offset: number, length: number): number {
  const end = offset + length;
  const negative = length > 1 && bytes[offset] === MINUS;
  const first = negative ? offset + 1 : offset;
  const digitCount = end - first;
  if (digitCount === 0 || digitCount > SAFE_DIGITS) return parseLong(bytes, offset, length);
  let value = bytes[first]! - DIGIT_ZERO;
  if (value === 0) return length === 1 ? 0 : NOT_AN_INTEGER;
  if (value < 0 || value > 9) return NOT_AN_INTEGER;
  for (let at = first + 1; at < end; at++) {
    const digit = bytes[at]! - DIGIT_ZERO;
    if (digit < 0 || digit > 9) return NOT_AN_INTEGER;
    value = value * 10 + digit;
  }
  return negative ? -value : value;
}

/** Returns the int64 in `length` bytes from `offset`, or undefined if there is none. It allocates memory. */
export function parseInteger64(bytes: Uint8Array, offset: number, length: number): bigint | undefined {
  return long.setText(bytes, offset, length) ? BigInt(long.toInt64()) : undefined;
}

/** Returns a lower-case ASCII word as bytes, for `equalsIgnoreCase`. */
export function wordBytes(lowerCaseWord: string): Uint8Array {
  return Uint8Array.from(Buffer.from(lowerCaseWord, 'latin1'));
}

/** Whether the range has the word, in any letter case. `lowerCaseWord` comes from `wordBytes`. */
export function equalsIgnoreCase(
  bytes: Uint8Array,
  offset: number,
  length: number,
  lowerCaseWord: Uint8Array,
): boolean {
  if (length !== lowerCaseWord.length) return false;
  for (let i = 0; i < length; i++) {
    if (lowerCase(bytes[offset + i]!) !== lowerCaseWord[i]) return false;
  }
  return true;
}

/** The arguments of a command, each of which is a range of `bytes`. */
interface Arguments {
  readonly bytes: Uint8Array;
  offset(i: number): number;
  length(i: number): number;
}

/** Whether two arguments are the same bytes. */
export function areEqual(args: Arguments, i: number, other: number): boolean {
  const length = args.length(i);
  if (length !== args.length(other)) return false;
  const { bytes } = args;
  const [offset, otherOffset] = [args.offset(i), args.offset(other)];
  for (let at = 0; at < length; at++) {
    if (bytes[offset + at] !== bytes[otherOffset + at]) return false;
  }
  return true;
}

/** Returns an ASCII letter in lower case, and any other byte unchanged. */
export function lowerCase(byte: number): number {
  return byte >= 0x41 && byte <= 0x5a ? byte | 0x20 : byte;
}

/** It serves any Uint8Array, of which `toString` would need a Buffer. */
const { latin1Slice } = Buffer.prototype as unknown as { latin1Slice(this: Uint8Array, start: number, end: number): string };

/** Returns the range as a string with one character for each byte. It allocates memory, so it is not for frequent calls. */
export function latin1(bytes: Uint8Array, offset: number, length: number): string {
  const end = Math.min(offset + length, bytes.length);
  return end > offset ? latin1Slice.call(bytes, offset, end) : '';
}

/** Returns the range decoded as UTF-8. It allocates memory, so it is not for frequent calls. */
export function utf8(bytes: Uint8Array, offset: number, length: number): string {
  return view(bytes).toString('utf8', offset, offset + length);
}

function view(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Deals with the rare texts that are no integers, or that may be too long for a number to hold exactly. */
function parseLong(bytes: Uint8Array, offset: number, length: number): number {
  if (!long.setText(bytes, offset, length)) return NOT_AN_INTEGER;
  const rounded = long.integer;
  if (Number.isSafeInteger(rounded)) return rounded;
  return rounded > 0 ? Number.POSITIVE_INFINITY : Number.NEGATIVE_INFINITY;
}
