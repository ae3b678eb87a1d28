/**
 * Reads doubles as clients write them: everything that glibc's strtod reads, decimal and hexadecimal, "inf" and "infinity",
 * correctly rounded. Most numbers of up to 18 digits, and "inf", are read without making a string, and times without a pattern.
 */
const PLUS = 0x2b;
const MINUS = 0x2d;
const POINT = 0x2e;
const DIGIT_ZERO = 0x30;
const LOWER_CASE = 0x20;
const infinity = Uint8Array.from('inf', (letter) => letter.charCodeAt(0));
/** The powers of ten up to this one are exact doubles. */
const EXACT_POWER = 22;
/** Digits are collected in two small integers of up to nine each. */
const PART_DIGITS = 9;
const FULL_PART_LEAST = 1e8;
/** Splits a double into halves whose products are exact. */
const SPLITTER = 2 ** 27 + 1;
/** Far more than the relative error of a quotient's correction. */
const CORRECTION_ERROR = 2 ** -30;
/** The longest number that is read without a pattern. None of these is too large or too small. */
const PLAIN_LENGTH = 40;
const SIGNIFICAND_BITS = 53;
const LEAST_EXPONENT = -1074;
const GREATEST_EXPONENT = 1024;
const EXPONENT_BOUND = 1e9;
/** It also serves plain Uint8Arrays and shared memory. */
const { latin1Slice } = Buffer.prototype as unknown as { latin1Slice(this: Uint8Array, start: number, end: number): string };
const powersOfTen = Float64Array.from({ length: EXACT_POWER + 1 }, (_, power) => Number(`1e${power}`));

const pattern = /^([+-]?)(?:((?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?)|0x([\da-f]+\.?[\da-f]*|\.[\da-f]+)(?:p([+-]?\d+))?|(inf(?:inity)?))$/i;

/**
 * Returns the double in `length` bytes from `offset`, or NaN for what Redis calls not a valid float: text with anything else
 * around the number, no digits, "nan", and numbers that are too large, or so small that they round to zero.
 */
export function parseDouble(bytes: Uint8Array, offset: number, length: number): number {
  const value = parseShort(bytes, offset, length);
  return Number.isNaN(value) ? parseText(textOf(bytes, offset, length), false) : value;
}

/**
 * Reads a number as C's strtod does: the text ends at a NUL, white space before the number is skipped, an empty text is 0, and a
 * number that is too large or too small becomes infinite or 0. Returns NaN if the text is no number.
 */
export function parseLenient(bytes: Uint8Array, offset: number, length: number): number {
  const value = parseShort(bytes, offset, length);
  if (!Number.isNaN(value)) return value;
  const text = textOf(bytes, offset, length).split('\0', 1)[0]!;
  return text === '' ? 0 : parseText(text.replace(/^[ \t\n\v\f\r]+/, ''), true);
}

/** Returns the number if it is short and has no more than digits, a point and a sign, or is infinite; NaN otherwise. */
export function parseShort(bytes: Uint8Array, offset: number, length: number): number {
  const end = offset + length;
  const sign = length > 0 ? bytes[offset]! : 0;
  let at = sign === MINUS || sign === PLUS ? offset + 1 : offset;
  const first = at;
  if (length > PLAIN_LENGTH) return Number.NaN;
  let upper = 0;
  let lower = 0;
  let lowerDigits = 0;
  let point = -1;
  for (; at < end; at++) {
    const byte = bytes[at]!;
    const digit = byte - DIGIT_ZERO;
    if (digit < 0 || digit > 9) {
      if (byte === POINT && point < 0) point = at;
      else if (at === first && isInfinity(bytes, at, end - at)) return sign === MINUS ? -Infinity : Infinity;
      else return Number.NaN;
    } else if (upper < FULL_PART_LEAST) {
      upper = upper * 10 + digit;
    } else if (++lowerDigits <= PART_DIGITS) {
      lower = lower * 10 + digit;
    }
  }
  const digitCount = end - first - (point < 0 ? 0 : 1);
  if (digitCount === 0) return Number.NaN;
  const decimals = point < 0 ? 0 : end - point - 1;
  const isShort = decimals <= EXACT_POWER && lowerDigits <= PART_DIGITS;
  const value = isShort ? divide(upper, lowerDigits, lower, decimals) : Number.NaN;
  if (Number.isNaN(value)) return Number(textOf(bytes, offset, length));
  return sign === MINUS ? -value : value;
}

/** Returns the nearest double to the digits of `upper` and `lower` with so many decimals, or NaN if that is too close to a tie. */
function divide(upper: number, lowerDigits: number, lower: number, decimals: number): number {
  const scale = powersOfTen[lowerDigits]!;
  const power = powersOfTen[decimals]!;
  const head = upper * scale + lower;
  const quotient = head / power;
  // If both numbers are exact, only the quotient is rounded.
  if (head <= Number.MAX_SAFE_INTEGER) return quotient;
  // The digits are exactly `head + tail`. The quotient is corrected by that of all that remains.
  const tail = upper * scale - head + lower + productError(upper, scale);
  const correction = (head - quotient * power - productError(quotient, power) + tail) / power;
  const value = quotient + correction * (1 + CORRECTION_ERROR);
  return value === quotient + correction * (1 - CORRECTION_ERROR) ? value : Number.NaN;
}

/** Returns what the exact product has more than `a * b` (Dekker, "A floating-point technique for extending the available precision"). */
function productError(a: number, b: number): number {
  const aHigh = a * SPLITTER - (a * SPLITTER - a);
  const bHigh = b * SPLITTER - (b * SPLITTER - b);
  const aLow = a - aHigh;
  const bLow = b - bHigh;
  return aHigh * bHigh - a * b + aHigh * bLow + aLow * bHigh + aLow * bLow;
}

function isInfinity(bytes: Uint8Array, offset: number, length: number): boolean {
  if (length !== infinity.length) return false;
  for (let i = 0; i < length; i++) if ((bytes[offset + i]! | LOWER_CASE) !== infinity[i]) return false;
  return true;
}

function parseText(text: string, isLenient: boolean): number {
  const match = pattern.exec(text);
  if (match === null) return Number.NaN;
  const [, sign, decimal, hexadecimal, exponent] = match;
  const factor = sign === '-' ? -1 : 1;
  if (decimal === undefined && hexadecimal === undefined) return factor * Number.POSITIVE_INFINITY;
  const value = decimal === undefined ? fromHexadecimal(hexadecimal!, Number(exponent ?? 0)) : Number(decimal);
  if (!isLenient && (value === Number.POSITIVE_INFINITY || (value === 0 && /[1-9a-f]/i.test(significandOf(decimal, hexadecimal))))) return Number.NaN;
  return factor * value;
}

function significandOf(decimal: string | undefined, hexadecimal: string | undefined): string {
  return decimal === undefined ? hexadecimal! : decimal.replace(/e.*/i, '');
}

/** Reads hexadecimal digits, which may have one point, and multiplies the number by two to the `exponent`. */
function fromHexadecimal(digits: string, exponent: number): number {
  const point = digits.indexOf('.');
  const significand = BigInt(`0x${point < 0 ? digits : digits.slice(0, point) + digits.slice(point + 1) || '0'}`);
  if (significand === 0n) return 0;
  const twos = Math.max(-EXPONENT_BOUND, Math.min(EXPONENT_BOUND, exponent)) - (point < 0 ? 0 : 4 * (digits.length - point - 1));
  const bits = significand.toString(2).length;
  if (bits + twos > GREATEST_EXPONENT) return Number.POSITIVE_INFINITY;
  if (bits + twos < LEAST_EXPONENT) return 0;
  const cutBits = Math.max(0, bits - SIGNIFICAND_BITS, LEAST_EXPONENT - twos);
  const kept = shiftHalfEven(significand, cutBits);
  // The scale may be beyond the exponents of a double although the product is not.
  const scale = twos + cutBits;
  const half = Math.trunc(scale / 2);
  return Number(kept) * 2 ** half * 2 ** (scale - half);
}

function shiftHalfEven(value: bigint, bits: number): bigint {
  if (bits === 0) return value;
  const kept = value >> BigInt(bits);
  const rest = value - (kept << BigInt(bits));
  const half = 1n << BigInt(bits - 1);
  return rest > half || (rest === half && (kept & 1n) === 1n) ? kept + 1n : kept;
}

function textOf(bytes: Uint8Array, offset: number, length: number): string {
  return latin1Slice.call(bytes, offset, offset + length);
}
