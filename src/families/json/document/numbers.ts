/** The numbers of documents: exact integers from -2^63 to 2^64 - 1, doubles, and the short floats of packed arrays. */
import type { Int64 } from '../../../base/int64.ts';
import { parseDouble } from '../../../base/parse-double.ts';
import { latin1 } from '../../../protocol/ascii.ts';
import { Form, minus, skipValue, zero } from './text.ts';

/** A decimal number of up to so many digits is the shortest text of its double, and an integer of them is safe. */
export const exactDigits = 15;
/** The significant digits that tell any two floats of 32 bits apart. */
const floatDigits = 9;
const exactPowerMax = 22;

const single = new Float32Array(1);
const singleBits = new Int32Array(single.buffer);
const half = new Float16Array(1);
const halfBits = new Uint16Array(half.buffer);

/** Reads an integer of canonical text. It is a bigint only if it is not safe. */
export function readInteger(bytes: Uint8Array, at: number): Int64 {
  const end = skipValue(bytes, at);
  const isNegative = bytes[at] === minus;
  let value = 0;
  for (let next = isNegative ? at + 1 : at; next < end; next++) value = value * 10 + (bytes[next]! - zero);
  if (!Number.isSafeInteger(value)) return BigInt(latin1(bytes, at, end - at));
  return isNegative ? -value : value;
}

/** Reads any number of canonical text as a double. */
export function readDouble(bytes: Uint8Array, at: number): number {
  const length = skipValue(bytes, at) - at;
  return length <= exactDigits ? parseDouble(bytes, at, length) : Number(latin1(bytes, at, length));
}

/** Prints a finite double as Redis's JSON does: `100.0`, `0.00001`, `1e-6`, `1e16`. */
export function doubleText(value: number): string {
  const magnitude = Math.abs(value);
  if (magnitude === 0) return Object.is(value, -0) ? '-0.0' : '0.0';
  if (magnitude < 1e-5 || magnitude >= 1e16) return value.toExponential().replace('+', '');
  return Number.isInteger(value) ? `${value}.0` : String(value);
}

/** Returns the bits of the nearest float of a packed form. */
export function toBits(form: number, value: number): number {
  if (form === Form.float16) {
    half[0] = value;
    return halfBits[0]!;
  }
  single[0] = value;
  const bits = singleBits[0]!;
  // A bfloat16 is the upper half of a float32, rounded to even.
  return form === Form.float32 ? bits : (bits + 0x7fff + ((bits >>> 16) & 1)) >>> 16;
}

export function fromBits(form: number, bits: number): number {
  if (form === Form.float16) {
    halfBits[0] = bits;
    return half[0]!;
  }
  singleBits[0] = form === Form.float32 ? bits : bits << 16;
  return single[0]!;
}

/** Returns the nearest float of a packed form, which is infinite for a value beyond its range. */
export function rounded(form: number, value: number): number {
  return fromBits(form, toBits(form, value));
}

/** Returns the number with the fewest digits that is rounded to the float `value`. Packed arrays are printed so. */
export function shortest(form: number, value: number): number {
  if (value === 0 || (form !== Form.float32 && Number.isInteger(value))) return value;
  const exponent = Math.floor(Math.log10(Math.abs(value)));
  for (let digits = 1; digits <= floatDigits; digits++) {
    const decimals = digits - 1 - exponent;
    const power = 10 ** decimals;
    const candidate = decimals >= 0 && decimals <= exactPowerMax ? Math.round(value * power) / power : Number(value.toPrecision(digits));
    if (rounded(form, candidate) === value) return candidate;
  }
  return value;
}

/** Whether a packed array can take a double, and prints it as any other array does. */
export function fitsForm(form: number, value: number): boolean {
  return rounded(form, value) === value && shortest(form, value) === value;
}
