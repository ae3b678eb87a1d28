/**
 * Prints numbers into replies and logs four digits at a time. Each function returns the position behind what it has
 * printed, and may overwrite three bytes there.
 */
const zeros = 0x30303030;
const lineEnd = 0x0a0d;
const minus = 0x2d;
const dollar = 0x24;

/** Prints a type byte, a safe integer and CR LF. */
export function writeNumberLine(view: DataView, pos: number, typeByte: number, n: number): number {
  if (n >= 0 && n < 10) {
    view.setInt32(pos, typeByte | ((0x30 + n) << 8) | (lineEnd << 16), true);
    return pos + 4;
  }
  if (n >= 10 && n < 100) {
    const tens = Math.imul(n, 103) >> 10;
    view.setInt32(pos, typeByte | (tens << 8) | ((n - tens * 10) << 16) | 0x0d303000, true);
    view.setUint8(pos + 4, 0x0a);
    return pos + 5;
  }
  view.setUint8(pos, typeByte);
  return writeLineEnd(view, writeNumber(view, pos + 1, n));
}

/** Prints a safe integer as a bulk string. The digits come first, behind room for a length of one digit or two. */
export function writeBulkInteger(view: DataView, pos: number, n: number): number {
  const start = pos + (n > -1e8 && n < 1e9 ? 4 : 5);
  const end = writeNumber(view, start, n);
  writeNumberLine(view, pos, dollar, end - start);
  return writeLineEnd(view, end);
}

export function writeLineEnd(view: DataView, pos: number): number {
  view.setUint16(pos, lineEnd, true);
  return pos + 2;
}

/** Prints a safe integer. */
export function writeNumber(view: DataView, pos: number, n: number): number {
  return n < 0 || n >= 1e8 ? writeLong(view, pos, n) : writeShort(view, pos, n | 0);
}

function writeLong(view: DataView, pos: number, n: number): number {
  if (n < 0) {
    view.setUint8(pos, minus);
    return writeNumber(view, pos + 1, -n);
  }
  const upper = Math.floor(n / 1e8);
  const lower = (n - upper * 1e8) | 0;
  const middle = (lower / 1e4) | 0;
  return writeFour(view, writeFour(view, writeNumber(view, pos, upper), middle), lower - middle * 1e4);
}

/** Prints up to eight digits. */
function writeShort(view: DataView, pos: number, n: number): number {
  const upper = (n / 1e4) | 0;
  const digits = digitsOf(upper === 0 ? n : upper);
  // The leading zeros are the lowest bytes. The last digit always stays.
  const marked = digits | (1 << 24);
  const zeroBits = (31 - Math.clz32(marked & -marked)) & 24;
  view.setInt32(pos, (digits | zeros) >> zeroBits, true);
  const end = pos + 4 - (zeroBits >> 3);
  return upper === 0 ? end : writeFour(view, end, n - upper * 1e4);
}

function writeFour(view: DataView, pos: number, n: number): number {
  view.setInt32(pos, digitsOf(n) | zeros, true);
  return pos + 4;
}

/** Returns the four digits of a number below 10,000, the first in the lowest byte. It divides by multiplying. */
function digitsOf(n: number): number {
  const hundreds = Math.imul(n, 5243) >> 19;
  const pairs = hundreds | ((n - Math.imul(hundreds, 100)) << 16);
  const tens = (Math.imul(pairs, 103) >> 10) & 0x000f000f;
  return tens | ((pairs - Math.imul(tens, 10)) << 8);
}
