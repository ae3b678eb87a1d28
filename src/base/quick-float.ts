/**
 * The sums of INCRBYFLOAT for plain decimals, with the results of long-double.ts and without bigints. Each method
 * returns false or -1 where it cannot be sure of that result, and the caller then takes the other way.
 *
 * A long double is kept as the exact sum of two doubles. The first has its upper 53 bits, and the second the rest.
 * Sums and products of doubles are made exact by computing their errors (T. J. Dekker, "A floating-point technique for
 * extending the available precision", 1971).
 */
import { writeDigits, writeInteger } from './decimal.ts';
import type { Float } from './float.ts';
import { addLongDoubles, type LongDouble, longDoubleOf } from './long-double.ts';

const [minus, point, digitZero] = [0x2d, 0x2e, 0x30];
const wholeDigitsMax = 15;
/** The 17 decimals are taken in two groups. */
const [upperDigits, lowerDigits] = [8, 9];
const [upperBase, lowerBase] = [1e8, 1e9];
/** The sum of two numbers is exact in two doubles while one is at most so many times the other. */
const ratioMax = 2 ** 36;
/** A number that is this near to the middle between two results may be rounded either way, for all that is known. */
const nearHalf = 0.5 - 2 ** -16;

const bits = new DataView(new ArrayBuffer(8));

export class QuickFloat {
  #high: Float = 0;
  #low: Float = 0;

  /** Takes a number such as `-12.5`, with 1 to 15 digits before its point and at most 17 behind it. */
  read(bytes: Uint8Array, offset: number, length: number): boolean {
    const end = offset + length;
    const first = length > 0 && bytes[offset] === minus ? offset + 1 : offset;
    let at = first;
    let whole = 0;
    for (; at < end && isDigit(bytes[at]!); at++) whole = whole * 10 + (bytes[at]! - digitZero);
    if (at === first || at - first > wholeDigitsMax) return false;
    this.#high = whole;
    this.#low = 0;
    if (at < end && !(bytes[at] === point && this.#addDecimals(bytes, at + 1, end))) return false;
    if (first > offset) this.negate();
    return true;
  }

  toLongDouble(): LongDouble {
    return addLongDoubles(longDoubleOf(this.#high), longDoubleOf(this.#low));
  }

  isBelow(other: QuickFloat): boolean {
    return this.#high - other.#high < other.#low - this.#low;
  }

  negate(): void {
    this.#high = -this.#high;
    this.#low = -this.#low;
  }

  /** Nothing has changed if this returns false. */
  add(other: QuickFloat): boolean {
    const a = Math.abs(this.#high);
    const b = Math.abs(other.#high);
    if (a !== 0 && b !== 0 && (a > b * ratioMax || b > a * ratioMax)) return false;
    const sum = this.#high + other.#high;
    this.#low += errorOfSum(this.#high, other.#high, sum) + other.#low;
    this.#high = sum;
    this.#round();
    return true;
  }

  /** Prints the number in at most 35 bytes, and returns the position behind it. */
  write(bytes: Uint8Array, pos: number): number {
    const high = Math.abs(this.#high);
    const low = this.#high < 0 ? -this.#low : this.#low;
    let whole = Math.floor(high);
    const fraction = high - whole + low;
    const scaled = fraction * upperBase;
    let upper = Math.floor(scaled);
    const error = errorOfProduct(fraction, upperBase, scaled) + errorOfSum(high - whole, low, fraction) * upperBase;
    const rest = (scaled - upper + error) * lowerBase;
    let lower = Math.round(rest);
    if (Math.abs(rest - lower) > nearHalf) return -1;
    // Each group may be a little out of its range.
    upper += Math.floor(lower / lowerBase);
    lower -= Math.floor(lower / lowerBase) * lowerBase;
    whole += Math.floor(upper / upperBase);
    upper -= Math.floor(upper / upperBase) * upperBase;

    let end = pos;
    if (this.#high < 0 && whole + upper + lower > 0) bytes[end++] = minus;
    end = writeInteger(bytes, end, whole);
    if (upper + lower === 0) return end;
    bytes[end++] = point;
    writeDigits(bytes, end, (end += upperDigits), upper);
    if (lower > 0) writeDigits(bytes, end, (end += lowerDigits), lower);
    while (bytes[end - 1] === digitZero) end--;
    return end;
  }

  #addDecimals(bytes: Uint8Array, start: number, end: number): boolean {
    if (end - start > upperDigits + lowerDigits) return false;
    for (let at = start; at < end; at++) if (!isDigit(bytes[at]!)) return false;
    // The product is exact: without its factor 2^9 it has 48 bits.
    const upper = digitsAt(bytes, start, upperDigits, end) * lowerBase;
    const lower = digitsAt(bytes, start + upperDigits, lowerDigits, end);
    const decimals = upper + lower;
    const divisor = upperBase * lowerBase;
    const fraction = decimals / divisor;
    const product = fraction * divisor;
    const rest = decimals - product - errorOfProduct(fraction, divisor, product) + errorOfSum(upper, lower, decimals);
    const sum = this.#high + fraction;
    this.#low = errorOfSum(this.#high, fraction, sum) + rest / divisor;
    this.#high = sum;
    return this.#round();
  }

  /** Rounds to 64 bits, half even. Returns false if the number was about in the middle between two such. */
  #round(): boolean {
    const high = this.#high + this.#low;
    const low = errorOfSum(this.#high, this.#low, high);
    this.#high = high;
    this.#low = 0;
    if (low === 0) return true;
    bits.setFloat64(0, high);
    bits.setInt32(0, bits.getInt32(0) & 0x7ff0_0000);
    bits.setInt32(4, 0);
    const power = bits.getFloat64(0);
    const isBelowPower = Math.abs(high) === power && high * low < 0;
    const unit = power * (isBelowPower ? 2 ** -64 : 2 ** -63);
    // In a sum with this, the last bit is one unit.
    const large = unit * (1.5 * 2 ** 52);
    this.#low = low + large - large;
    return Math.abs(low - this.#low) <= unit * nearHalf;
  }
}

function isDigit(byte: number): boolean {
  return byte >= digitZero && byte <= digitZero + 9;
}

/** Returns the number in up to nine digits from `start`. Those from `end` on are zeros. */
function digitsAt(bytes: Uint8Array, start: number, count: number, end: number): number {
  let value = 0;
  for (let at = start; at < start + count; at++) value = value * 10 + (at < end ? bytes[at]! - digitZero : 0);
  return value;
}

/** Returns by how much a + b is above `sum`, which is the nearest double. */
function errorOfSum(a: number, b: number, sum: number): number {
  const ofB = sum - a;
  return a - (sum - ofB) + (b - ofB);
}

function errorOfProduct(a: number, b: number, product: number): number {
  const highA = upperHalf(a);
  const highB = upperHalf(b);
  return highA * highB - product + highA * (b - highB) + (a - highA) * highB + (a - highA) * (b - highB);
}

/** Returns the upper 26 bits of a double. */
function upperHalf(value: number): number {
  const scaled = value * (2 ** 27 + 1);
  return scaled - (scaled - value);
}
