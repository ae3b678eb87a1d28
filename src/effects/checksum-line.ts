/**
 * The annotation that ends each write to an AOF increment. Redis and its tools read it as a comment.
 *
 *   #CRC:<length>:<CRC-32>[:<unsynced>]\r\n
 *
 * The checksum is that of the `length` bytes before the line, its section. `unsynced` is there after a sync, and says that all of the
 * file but so many bytes before the line was on the disk by then. The checksum has eight hexadecimal digits, and the others are decimal.
 */
import { writeLineEnd, writeNumber } from '../base/digit-words.ts';

export const checksumPrefix = Buffer.from('#CRC:');
export const checksumLineBytesMax = 48;
/** The line of an empty section ties an increment to the next (persistence/increment-link.ts). */
export const linkLine = Buffer.from('#CRC:0:00000000\r\n');

const colon = 0x3a;
const carriageReturn = 0x0d;
const lineFeed = 0x0a;

/** One object is filled again for each line, so that nothing is allocated. */
export class ChecksumLine {
  sectionBytes = 0;
  /** As an int32. */
  crc = 0;
  /** -1 if the line does not tell. */
  unsyncedBytes = -1;
  /** It begins with the prefix, and has room for what digit-words.ts overwrites. */
  readonly bytes = Uint8Array.from({ length: checksumLineBytesMax + 8 }, (_, i) => checksumPrefix[i] ?? 0);
  readonly view = new DataView(this.bytes.buffer);
  #at = 0;

  /** Writes the line into `bytes`, and returns its length. */
  print(): number {
    const { view, crc } = this;
    const at = writeNumber(view, checksumPrefix.length, this.sectionBytes);
    view.setUint8(at, colon);
    view.setInt32(at + 1, hexDigitsOf(crc >>> 16), true);
    view.setInt32(at + 5, hexDigitsOf(crc & 0xffff), true);
    if (this.unsyncedBytes < 0) return writeLineEnd(view, at + 9);
    view.setUint8(at + 9, colon);
    return writeLineEnd(view, writeNumber(view, at + 10, this.unsyncedBytes));
  }

  /** Reads a line whose prefix is at `start`. Returns its length, or 0 if it is malformed. */
  parse(source: Uint8Array, start: number): number {
    this.#at = start + checksumPrefix.length;
    this.sectionBytes = this.#parseDecimal(source);
    if (this.sectionBytes < 0 || source[this.#at++] !== colon) return 0;
    for (let i = 0; i < 8; i++) {
      const digit = hexValue(source[this.#at++]!);
      if (digit < 0) return 0;
      this.crc = (this.crc << 4) | digit;
    }
    const tellsSync = source[this.#at] === colon;
    if (tellsSync) this.#at++;
    this.unsyncedBytes = tellsSync ? this.#parseDecimal(source) : -1;
    return source[this.#at] === carriageReturn && source[this.#at + 1] === lineFeed ? this.#at + 2 - start : 0;
  }

  /** Returns -1 if there is no digit. */
  #parseDecimal(source: Uint8Array): number {
    const start = this.#at;
    let n = 0;
    while (source[this.#at]! >= 0x30 && source[this.#at]! <= 0x39) n = n * 10 + (source[this.#at++]! - 0x30);
    return this.#at === start ? -1 : n;
  }
}

/** Returns the four hexadecimal digits of 16 bits, the first in the lowest byte. */
function hexDigitsOf(n: number): number {
  const values = (n >> 12) | (n & 0xf00) | ((n & 0xf0) << 12) | ((n & 0xf) << 24);
  const areLetters = ((values + 0x06060606) >> 4) & 0x01010101;
  return values + 0x30303030 + areLetters * (0x61 - 0x3a);
}

/** Returns -1 for a byte that is no digit. */
export function hexValue(byte: number): number {
  if (byte >= 0x30 && byte <= 0x39) return byte - 0x30;
  return byte >= 0x61 && byte <= 0x66 ? byte - 0x57 : -1;
}
