/**
 * The annotation that ends each write to an AOF increment. Redis and its tools read it as a comment.
 *
 *   #CRC:<length>:<CRC-32>[:<unsynced>]\r\n
 *
 * The checksum is that of the `length` bytes before the line, its section. `unsynced` is there after a sync, and says that all of the
 * file but so many bytes before the line was on the disk by then. The checksum has eight hexadecimal digits, and the others are decimal.
 */
export const checksumPrefix = Buffer.from('#CRC:');
export const checksumLineBytesMax = 48;
/** The line of an empty section ties an increment to the next (persistence/increment-link.ts). */
export const linkLine = Buffer.from('#CRC:0:00000000\r\n');

const colon = 0x3a;
const carriageReturn = 0x0d;
const lineFeed = 0x0a;
const hexDigits = Buffer.from('0123456789abcdef');

/** One object is filled again for each line, so that nothing is allocated. */
export class ChecksumLine {
  sectionBytes = 0;
  /** As an int32. */
  crc = 0;
  /** -1 if the line does not tell. */
  unsyncedBytes = -1;
  readonly bytes = new Uint8Array(checksumLineBytesMax);
  #at = 0;

  /** Writes the line into the end of `bytes`, and returns where it begins. */
  print(): number {
    const { bytes, crc } = this;
    this.#at = bytes.length;
    bytes[--this.#at] = lineFeed;
    bytes[--this.#at] = carriageReturn;
    if (this.unsyncedBytes >= 0) {
      this.#printDecimal(this.unsyncedBytes);
      bytes[--this.#at] = colon;
    }
    for (let shift = 0; shift < 32; shift += 4) bytes[--this.#at] = hexDigits[(crc >> shift) & 15]!;
    bytes[--this.#at] = colon;
    this.#printDecimal(this.sectionBytes);
    for (let i = checksumPrefix.length - 1; i >= 0; i--) bytes[--this.#at] = checksumPrefix[i]!;
    return this.#at;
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

  #printDecimal(n: number): void {
    let rest = n;
    do {
      this.bytes[--this.#at] = 0x30 + (rest % 10);
      rest = Math.floor(rest / 10);
    } while (rest > 0);
  }

  /** Returns -1 if there is no digit. */
  #parseDecimal(source: Uint8Array): number {
    const start = this.#at;
    let n = 0;
    while (source[this.#at]! >= 0x30 && source[this.#at]! <= 0x39) n = n * 10 + (source[this.#at++]! - 0x30);
    return this.#at === start ? -1 : n;
  }
}

/** Returns -1 for a byte that is no digit. */
export function hexValue(byte: number): number {
  if (byte >= 0x30 && byte <= 0x39) return byte - 0x30;
  return byte >= 0x61 && byte <= 0x66 ? byte - 0x57 : -1;
}
