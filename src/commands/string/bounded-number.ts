/** The two kinds of numbers that INCREX counts in: int64, exactly, and long double. */
import { INT64_MAX, INT64_MIN, type Int64 } from '../../base/int64.ts';
import {
  addLongDoubles, compareLongDoubles, formatLongDouble, type LongDouble, LONG_DOUBLE_MAX, LONG_DOUBLE_ZERO, negateLongDouble,
  parseLongDouble,
} from '../../base/long-double.ts';
import { parseInteger, parseInteger64, writeInteger } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import type { ReplyWriter } from '../../protocol/reply-writer.ts';

/** More than the 4,933 digits of the largest long double. */
export const textBytesMax = 5120;
const doubleMark = Uint8Array.of(0x2c);
const lineEnd = Uint8Array.of(0x0d, 0x0a);

export interface NumberKind<T> {
  readonly zero: T;
  readonly one: T;
  readonly least: T;
  readonly greatest: T;
  parse(bytes: Uint8Array, offset: number, length: number): T | undefined;
  /** Returns the sum, which is exact or rounded once, and may leave the range of the kind. */
  add(a: T, b: T): T;
  subtract(a: T, b: T): T;
  /** Returns a negative number, zero or a positive one as `a` is less than `b`, equal or greater. */
  compare(a: T, b: T): number;
  /** Whether a sum or difference can be a value, an increment or a reply. */
  isInRange(n: T): boolean;
  /** Prints a number at the beginning of `text`, and returns its length. */
  write(text: Uint8Array, n: T): number;
  reply(writer: ReplyWriter, n: T): void;
  readonly errors: {
    readonly value: string;
    /** The errors for a value or increment that parses but cannot be counted with. */
    readonly valueRange: string;
    readonly amountRange: string;
    readonly appliedRange: string;
    /** The error for the argument that is called `name`. */
    argument(name: string): string;
  };
}

/** Counts in numbers while these are safe integers, else in bigints. Results beyond int64 are exact, too. */
export const int64Kind: NumberKind<Int64> = {
  zero: 0,
  one: 1,
  least: INT64_MIN,
  greatest: INT64_MAX,
  parse: parseInt64,
  add: (a, b) => exactly(a, b, Number(a) + Number(b), 1n),
  subtract: (a, b) => exactly(a, b, Number(a) - Number(b), -1n),
  compare: (a, b) => (a < b ? -1 : a > b ? 1 : 0),
  isInRange: (n) => typeof n === 'number' || (n >= INT64_MIN && n <= INT64_MAX),
  write: (text, n) => (typeof n === 'number' ? writeInteger(text, 0, n) : writeLatin1(text, String(n))),
  reply: (writer, n) => (typeof n === 'number' ? writer.integer(n) : writer.integer64(n)),
  errors: {
    value: errors.notInteger,
    valueRange: errors.notInteger,
    amountRange: errors.namedNotInteger('Increment'),
    appliedRange: errors.appliedOverflow,
    argument: errors.namedNotInteger,
  },
};

export const longDoubleKind: NumberKind<LongDouble> = {
  zero: LONG_DOUBLE_ZERO,
  one: parseLongDouble(Buffer.from('1'), 0, 1)!,
  least: negateLongDouble(LONG_DOUBLE_MAX),
  greatest: LONG_DOUBLE_MAX,
  parse: parseLongDouble,
  add: addLongDoubles,
  subtract: (a, b) => addLongDoubles(a, negateLongDouble(b)),
  compare: compareLongDoubles,
  isInRange: ({ exponent }) => Number.isFinite(exponent),
  write: (text, n) => writeLatin1(text, formatLongDouble(n)),
  reply: replyLongDouble,
  errors: {
    value: errors.notFloat,
    valueRange: errors.valueInfinite,
    amountRange: errors.amountInfinite,
    appliedRange: errors.appliedInfinite,
    argument: errors.namedNotFloat,
  },
};

function parseInt64(bytes: Uint8Array, offset: number, length: number): Int64 | undefined {
  const n = parseInteger(bytes, offset, length);
  return Number.isFinite(n) ? n : parseInteger64(bytes, offset, length);
}

/** Returns a + sign × b without rounding. `rounded` is the same as a number. */
function exactly(a: Int64, b: Int64, rounded: number, sign: bigint): Int64 {
  const isExact = typeof a === 'number' && typeof b === 'number' && Number.isSafeInteger(rounded);
  return isExact ? rounded : BigInt(a) + sign * BigInt(b);
}

function writeLatin1(text: Uint8Array, printed: string): number {
  for (let i = 0; i < printed.length; i++) text[i] = printed.charCodeAt(i);
  return printed.length;
}

function replyLongDouble(writer: ReplyWriter, n: LongDouble): void {
  const text = Buffer.from(formatLongDouble(n), 'latin1');
  replyDecimal(writer, text, 0, text.length);
}

/** Answers with a printed number. RESP3 has doubles: all digits are sent, also those that a double would not hold. */
export function replyDecimal(writer: ReplyWriter, text: Uint8Array, offset: number, length: number): void {
  if (writer.resp === 2) return writer.bulk(text, offset, length);
  writer.raw(doubleMark, 0, doubleMark.length);
  writer.raw(text, offset, length);
  writer.raw(lineEnd, 0, lineEnd.length);
}
