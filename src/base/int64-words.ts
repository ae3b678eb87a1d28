/**
 * A signed 64-bit integer in two words, which is read into and written from many times, so that nothing is allocated however
 * large the number is. `hi` and `lo` are the int32 words of its two's complement.
 *
 * Text is read as strictly as Redis reads an integer: an optional '-', then digits, no '+', no
 * spaces, no leading zeros, no "-0", within int64.
 */
import { uint32Range } from './uint32-range.ts';
import { integerLength, writeDigits, writeInteger } from './decimal.ts';
import type { Int64 } from './int64.ts';

const MINUS = 0x2d;
const DIGIT_ZERO = 0x30;
const SAFE_DIGITS = 15;
const LONGEST_DIGITS = 19;
const SIGN = 0x80000000 | 0;
/** Long numbers are read and printed in two parts, of which the lower has so many digits. */
const LOWER_DIGITS = 8;
const LOWER_BASE = 10 ** LOWER_DIGITS;
const counted = new Uint8Array(LONGEST_DIGITS + 1);

export class Int64Words {
  hi = 0;
  lo = 0;

  /** The integer as a number. It is exact if it is a safe integer, and the nearest number otherwise. */
  get integer(): number {
    return this.hi * uint32Range + (this.lo >>> 0);
  }

  /** Whether `integer` is exact. */
  get isSafe(): boolean {
    return Number.isSafeInteger(this.integer);
  }

  /** Returns the integer in its canonical form. Beyond the safe integers that is a bigint, which is allocated. */
  toInt64(): Int64 {
    const integer = this.integer;
    if (Number.isSafeInteger(integer)) return integer;
    return (BigInt(this.hi) << 32n) | BigInt(this.lo >>> 0);
  }

  /** Takes a safe integer. */
  setInteger(integer: number): void {
    this.lo = integer | 0;
    this.hi = integer === this.lo ? this.lo >> 31 : Math.floor(integer / uint32Range);
  }

  setInt64(value: Int64): void {
    if (typeof value === 'number') this.setInteger(value);
    else this.setWords(Number(BigInt.asIntN(32, value >> 32n)), Number(BigInt.asIntN(32, value)));
  }

  /** Takes the two words, int32. */
  setWords(hi: number, lo: number): void {
    this.hi = hi;
    this.lo = lo;
  }

  /** Adds another integer. Returns false if the sum has wrapped around. */
  add(other: Int64Words): boolean {
    const lo = (this.lo + other.lo) | 0;
    const hi = (this.hi + other.hi + (lo >>> 0 < this.lo >>> 0 ? 1 : 0)) | 0;
    const isInRange = ((this.hi ^ hi) & (other.hi ^ hi)) >= 0;
    this.setWords(hi, lo);
    return isInRange;
  }

  /** Reads the integer in `length` bytes of text. Returns false and changes nothing if the text is no integer. */
  setText(bytes: Uint8Array, offset: number, length: number): boolean {
    if (length === 0) return false;
    const isNegative = bytes[offset] === MINUS;
    const first = isNegative ? offset + 1 : offset;
    const end = offset + length;
    const digitCount = end - first;
    const leading = digitCount === 0 ? 0 : bytes[first]! - DIGIT_ZERO;
    if (leading === 0 && length === 1 && !isNegative) {
      this.setWords(0, 0);
      return true;
    }
    if (leading < 1 || leading > 9 || digitCount > LONGEST_DIGITS) return false;
    if (digitCount > SAFE_DIGITS) return this.#setLongText(bytes, first, end, isNegative);
    let value = leading;
    for (let at = first + 1; at < end; at++) {
      const digit = bytes[at]! - DIGIT_ZERO;
      if (digit < 0 || digit > 9) return false;
      value = value * 10 + digit;
    }
    this.setInteger(isNegative ? -value : value);
    return true;
  }

  /** Returns how many bytes `writeText` prints: 1 to 20. */
  textLength(): number {
    const integer = this.integer;
    if (Number.isSafeInteger(integer)) return integerLength(integer);
    // The nearest number may have one digit more than the integer, so the digits are counted exactly.
    return writeLong(counted, 0, this.hi, this.lo);
  }

  /** Prints the integer at `pos` (at most 20 bytes) and returns the position behind it. */
  writeText(bytes: Uint8Array, pos: number): number {
    const integer = this.integer;
    if (Number.isSafeInteger(integer)) return writeInteger(bytes, pos, integer);
    return writeLong(bytes, pos, this.hi, this.lo);
  }

  #setLongText(bytes: Uint8Array, first: number, end: number, isNegative: boolean): boolean {
    // The magnitude of 19 digits fits an unsigned 64-bit integer.
    let upper = 0;
    let lower = 0;
    for (let at = first; at < end; at++) {
      const digit = bytes[at]! - DIGIT_ZERO;
      if (digit < 0 || digit > 9) return false;
      if (at < end - LOWER_DIGITS) upper = upper * 10 + digit;
      else lower = lower * 10 + digit;
    }
    const lo = (Math.imul(upper | 0, LOWER_BASE) + lower) >>> 0;
    // The product is off by some thousands at most.
    const hi = Math.round((upper * LOWER_BASE + (lower - lo)) / uint32Range);
    const isLeast = isNegative && hi === 2 ** 31 && lo === 0;
    if (hi >= 2 ** 31 && !isLeast) return false;
    if (isNegative) this.setWords(~hi + (lo === 0 ? 1 : 0) | 0, -lo | 0);
    else this.setWords(hi | 0, lo | 0);
    return true;
  }
}

/**
 * Returns a number that is less than, equal to or greater than 0, as the first integer is compared with the second. All arguments
 * are int32 words.
 */
export function compareInt64Words(aHi: number, aLo: number, bHi: number, bLo: number): number {
  return aHi !== bHi ? aHi - bHi : (aLo >>> 0) - (bLo >>> 0);
}

/** Prints an integer beyond the safe ones at `pos`, and returns the position behind it. */
function writeLong(bytes: Uint8Array, pos: number, hi: number, lo: number): number {
  const isNegative = (hi & SIGN) !== 0;
  const high = isNegative ? (~hi + (lo === 0 ? 1 : 0)) >>> 0 : hi;
  const low = isNegative ? -lo >>> 0 : lo >>> 0;
  // The quotient may be off by one. The lower words tell the exact rest, and so that too.
  const estimate = Math.floor((high * uint32Range + low) / LOWER_BASE);
  const rest = (low - Math.imul(estimate | 0, LOWER_BASE)) | 0;
  const carry = Math.floor(rest / LOWER_BASE);
  if (isNegative) bytes[pos] = MINUS;
  const at = writeInteger(bytes, isNegative ? pos + 1 : pos, estimate + carry);
  writeDigits(bytes, at, at + LOWER_DIGITS, rest - carry * LOWER_BASE);
  return at + LOWER_DIGITS;
}
