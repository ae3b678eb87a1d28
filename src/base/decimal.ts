/** Prints safe integers as decimal digits into byte ranges, without making strings. */
const MINUS = 0x2d;
const DIGIT_ZERO = 0x30;
/** Larger numbers are printed in two parts, each of which is an int32. */
const LOWER_DIGITS = 8;
const LOWER_BASE = 10 ** LOWER_DIGITS;
const POWERS_OF_TEN = Float64Array.from({ length: 21 }, (_, exponent) => 10 ** exponent);

/** Returns how many bytes `writeInteger` prints for the safe integer `n`. */
export function integerLength(n: number): number {
  // A branch for each length would deoptimize all callers whenever a counter gains a digit.
  const magnitude = Math.abs(n);
  let digits = 0;
  do digits++;
  while (magnitude >= POWERS_OF_TEN[digits]!);
  return n < 0 ? digits + 1 : digits;
}

/** Prints the safe integer `n` at `pos` (at most 17 bytes) and returns the position behind it. */
export function writeInteger(bytes: Uint8Array, pos: number, n: number): number {
  if (n >= 0 && n < 10) {
    bytes[pos] = DIGIT_ZERO + n;
    return pos + 1;
  }
  if (n >= 10 && n < 100) {
    const tens = Math.imul(n, 103) >> 10;
    bytes[pos] = DIGIT_ZERO + tens;
    bytes[pos + 1] = DIGIT_ZERO + n - tens * 10;
    return pos + 2;
  }
  const end = pos + integerLength(n);
  let rest = n;
  if (n < 0) {
    bytes[pos] = MINUS;
    rest = -n;
  }
  if (rest > 0x3fff_ffff) {
    const upper = Math.floor(rest / LOWER_BASE);
    writeDigits(bytes, end - LOWER_DIGITS, end, rest - upper * LOWER_BASE);
    writeDigits(bytes, n < 0 ? pos + 1 : pos, end - LOWER_DIGITS, upper);
  } else {
    writeDigits(bytes, n < 0 ? pos + 1 : pos, end, rest);
  }
  return end;
}

/** Fills the bytes from `start` to before `end` with the digits of an int32, which has no more digits than fit there. */
export function writeDigits(bytes: Uint8Array, start: number, end: number, n: number): void {
  let rest = n | 0;
  for (let at = end - 1; at >= start; at--) {
    const quotient = (rest / 10) | 0;
    bytes[at] = DIGIT_ZERO + (rest - quotient * 10);
    rest = quotient;
  }
}
