/**
 * Writes the elements of Redis's RDB format into a growing buffer. A length is
 *
 *   00xxxxxx                     6 bits        10000000 + 4 bytes   32 bits, big-endian
 *   01xxxxxx + 1 byte           14 bits        10000001 + 8 bytes   64 bits, big-endian
 *
 * and a string a length and its bytes, or 110000xx and an integer of 1, 2 or 4 bytes, little-endian.
 */
import { freeReplaced } from '../../base/spare-memory.ts';
import { freshBuffer } from '../../base/system-memory.ts';
import { WordCopier } from '../../base/word-copier.ts';
import { uint32Range } from '../../base/uint32-range.ts';
import { parseInteger } from '../../protocol/ascii.ts';

const FIRST_BYTES = 256;
/** Longer strings are not looked at as integers, as in Redis. */
const INTEGER_DIGITS_MAX = 11;
/** No writer compresses so short a string, as in Redis. */
const SHORT_STRING_BYTES_MAX = 20;

/**
 * Whose newer types are written where a value needs one. With `plain` hashes are written without the expiries of their fields, so that
 * every server reads them.
 */
export type RdbDialect = 'redis' | 'valkey' | 'plain';

export class RdbWriter {
  dialect: RdbDialect = 'redis';
  /** Whether the value is written for DUMP. Otherwise it has to go on exactly like the original when it is loaded. */
  isForClient = false;
  bytes: Buffer = Buffer.allocUnsafe(FIRST_BYTES);
  length = 0;
  readonly #copier = new WordCopier();

  /** Returns what has been written so far. It is valid until more is written. */
  view(): Buffer {
    return this.bytes.subarray(0, this.length);
  }

  byte(value: number): void {
    this.#reserve(1);
    this.bytes[this.length++] = value;
  }

  /** Writes a length or count from 0 to 2^53 - 1. */
  count(n: number): void {
    this.#reserve(9);
    if (n < 64) {
      this.bytes[this.length++] = n;
    } else if (n < 16384) {
      this.bytes[this.length++] = 0x40 | (n >>> 8);
      this.bytes[this.length++] = n & 0xff;
    } else if (n < uint32Range) {
      this.bytes[this.length++] = 0x80;
      this.length = this.bytes.writeUInt32BE(n, this.length);
    } else {
      this.bytes[this.length++] = 0x81;
      this.length = this.bytes.writeBigUInt64BE(BigInt(n), this.length);
    }
  }

  /** Writes a count that may be any uint64. */
  count64(n: bigint): void {
    if (n < 2n ** 32n) {
      this.count(Number(n));
      return;
    }
    this.#reserve(9);
    this.bytes[this.length++] = 0x81;
    this.length = this.bytes.writeBigUInt64BE(n, this.length);
  }

  /** Writes a string; the decimal form of an int32 becomes an integer. */
  string(source: Uint8Array, offset: number, length: number): void {
    if (length <= INTEGER_DIGITS_MAX && this.#integer(parseInteger(source, offset, length))) return;
    if (length > SHORT_STRING_BYTES_MAX) return this.blob(source, offset, length);
    // Most elements of collections are this short, and the general way takes twice as long for them.
    this.#reserve(1 + length);
    const { bytes } = this;
    let at = this.length;
    bytes[at++] = length;
    for (let i = 0; i < length; i++) bytes[at++] = source[offset + i]!;
    this.length = at;
    return undefined;
  }

  /** Writes a string as it is, even if it is an integer. */
  blob(source: Uint8Array, offset: number, length: number): void {
    this.beginBlob(length);
    this.raw(source, offset, length);
    this.endBlob();
  }

  /** Begins a string of `length` bytes that is kept as it is. They follow by `raw`, in any number of parts. */
  beginBlob(length: number): void {
    this.count(length);
  }

  endBlob(): void {}

  /** Writes bytes without a length. */
  raw(source: Uint8Array, offset: number, length: number): void {
    this.#reserve(length);
    this.#copier.copy(this.bytes, this.length, source, offset, length);
    this.length += length;
  }

  /** Writes a double in 8 bytes, little-endian. */
  double(value: number): void {
    this.#reserve(8);
    this.length = this.bytes.writeDoubleLE(value, this.length);
  }

  /** Writes an integer in 4 bytes, little-endian. */
  int32(value: number): void {
    this.#reserve(4);
    for (let shift = 0; shift < 32; shift += 8) this.bytes[this.length++] = value >> shift;
  }

  /** Writes an integer in 8 bytes, little-endian. */
  int64(value: bigint): void {
    this.#reserve(8);
    this.length = this.bytes.writeBigInt64LE(value, this.length);
  }

  #integer(n: number): boolean {
    if (!(n >= -(2 ** 31) && n < 2 ** 31)) return false;
    this.#reserve(5);
    if (n >= -128 && n < 128) {
      this.bytes[this.length++] = 0xc0;
      this.length = this.bytes.writeInt8(n, this.length);
    } else if (n >= -32768 && n < 32768) {
      this.bytes[this.length++] = 0xc1;
      this.length = this.bytes.writeInt16LE(n, this.length);
    } else {
      this.bytes[this.length++] = 0xc2;
      this.length = this.bytes.writeInt32LE(n, this.length);
    }
    return true;
  }

  #reserve(bytes: number): void {
    const needed = this.length + bytes;
    if (needed <= this.bytes.length) return;
    const grown = freshBuffer(Math.max(needed, this.bytes.length * 2));
    this.bytes.copy(grown, 0, 0, this.length);
    freeReplaced(this.bytes);
    this.bytes = grown;
  }
}
