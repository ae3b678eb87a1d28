/**
 * Finds a key with a string value in an RDB file by looking at the lengths alone, without copying anything. Most files consist of
 * such keys:
 *
 *   [252 <expiry, 8 bytes>]  [248 <seconds without a use> | 249 <how often it is used>]  0  <length> <key>  <value>
 *
 * The value is text, compressed text or an integer (rdb-writer.ts). Keys and values longer than 16 KB, and other forms, are left
 * to the slower way (rdb-file.ts).
 */
import { copyBytes } from '../../base/copy-bytes.ts';
import { writeInteger } from '../../base/decimal.ts';
import { uint32Range } from '../../base/uint32-range.ts';
import type { NewString } from '../../keyspace/new-string.ts';
import { encodingOfBytes } from '../../keyspace/string-encoding.ts';
import { decompressLzfInto } from './lzf.ts';
import { RdbType } from './rdb-types.ts';

const expiryOpcode = 252;
const idleOpcode = 248;
const frequencyOpcode = 249;
const expiryRecordBytes = 9;
/** The most bytes that all parts before a value take, without the key. */
const headBytesMax = 32;
const shortCountMax = 2 ** 14;
/** Expiries below 2^53 are exact as numbers; this is the bound for their upper 32 bits. */
const exactHighMax = 2 ** 21;
const Form = { text: 0, integer: 1, compressed: 2 } as const;

/** The part of NewString that takes a key and its value. */
type StringTaker = { [Name in 'under' | 'of']: (...words: Parameters<NewString[Name]>) => void };

export class PlainString {
  /** Milliseconds since 1970; 0 for none. */
  expiresAt = 0;
  /** How much the key is used, as in RdbKey. */
  idleSeconds: number | undefined;
  frequency: number | undefined;
  keyAt = 0;
  keyBytes = 0;
  /** The position behind the value. */
  end = 0;
  #valueAt = 0;
  /** The length of the value as it stands in the file, and, if it is not stored as text, its length in clear. */
  #storedBytes = 0;
  #valueBytes = 0;
  #form: number = Form.text;
  readonly #scratch = new Uint8Array(2 * shortCountMax);

  /** Looks at the record at `at`. Returns false if it is no such string, or goes on behind `limit`. */
  find(bytes: Uint8Array, at: number, limit: number): boolean {
    if (limit - at < headBytesMax) return false;
    const typeAt = this.#findUse(bytes, this.#findExpiry(bytes, at));
    if (bytes[typeAt] !== RdbType.string) return false;
    const form = bytes[typeAt + 1]! >>> 6;
    if (form > 1) return false;
    this.keyAt = typeAt + 2 + form;
    this.keyBytes = shortCount(bytes, typeAt + 1);
    const valueAt = this.keyAt + this.keyBytes;
    if (valueAt + headBytesMax > limit || !this.#findValue(bytes, valueAt)) return false;
    this.end = this.#valueAt + this.#storedBytes;
    return this.end <= limit;
  }

  /** Fills in key, value and expiry of `string`. Throws BadFormatError. */
  into(string: StringTaker, bytes: Uint8Array): void {
    const expiry = this.expiresAt === 0 ? 'none' : this.expiresAt;
    if (this.#form === Form.text) {
      string.under(bytes, this.keyAt, this.keyBytes);
      string.of(bytes, this.#valueAt, this.#storedBytes, encodingOfBytes(bytes, this.#valueAt, this.#storedBytes), expiry);
      return;
    }
    const value = this.#scratch;
    // Key and value are put into one buffer, since copies from two buffers by turns are slow (base/word-copier.ts).
    copyBytes(value, shortCountMax, bytes, this.keyAt, this.keyBytes);
    string.under(value, shortCountMax, this.keyBytes);
    if (this.#form === Form.integer) this.#valueBytes = writeInteger(value, 0, integerAt(bytes, this.#valueAt, this.#storedBytes));
    else decompressLzfInto(value, this.#valueBytes, bytes, this.#valueAt, this.end);
    string.of(value, 0, this.#valueBytes, encodingOfBytes(value, 0, this.#valueBytes), expiry);
  }

  /** Reads the expiry, if there is one, and returns the position behind it. */
  #findExpiry(bytes: Uint8Array, at: number): number {
    this.expiresAt = 0;
    if (bytes[at] !== expiryOpcode) return at;
    const high = int32At(bytes, at + 5);
    const low = int32At(bytes, at + 1) >>> 0;
    // These expiries are left to the slower way, as `find` sees no type at `at`: 0 would mean that there is none.
    if (high < 0 || high >= exactHighMax || (high === 0 && low === 0)) return at;
    this.expiresAt = high * uint32Range + low;
    return at + expiryRecordBytes;
  }

  /** Reads how much the key is used, if the file tells, and returns the position of the value's type. */
  #findUse(bytes: Uint8Array, at: number): number {
    this.idleSeconds = undefined;
    this.frequency = undefined;
    if (bytes[at] === frequencyOpcode) {
      this.frequency = bytes[at + 1]!;
      return at + 2;
    }
    if (bytes[at] !== idleOpcode) return at;
    const first = bytes[at + 1]!;
    if (first === 0x80) {
      this.idleSeconds = ((bytes[at + 2]! << 24) | (bytes[at + 3]! << 16) | (bytes[at + 4]! << 8) | bytes[at + 5]!) >>> 0;
      return at + 6;
    }
    // Longer counts are left to the slower way, as `find` sees no type at `at`.
    if (first >= 0x80) return at;
    this.idleSeconds = shortCount(bytes, at + 1);
    return at + 2 + (first >>> 6);
  }

  #findValue(bytes: Uint8Array, at: number): boolean {
    const first = bytes[at]!;
    const form = first >>> 6;
    if (form < 2) {
      this.#form = Form.text;
      this.#valueAt = at + 1 + form;
      this.#storedBytes = shortCount(bytes, at);
    } else if (first >= 0xc0 && first <= 0xc2) {
      this.#form = Form.integer;
      this.#valueAt = at + 1;
      this.#storedBytes = 1 << (first & 3);
    } else {
      return first === 0xc3 && this.#findCompressed(bytes, at + 1);
    }
    return true;
  }

  #findCompressed(bytes: Uint8Array, at: number): boolean {
    const storedForm = bytes[at]! >>> 6;
    const lengthAt = at + 1 + storedForm;
    const lengthForm = bytes[lengthAt]! >>> 6;
    if (storedForm > 1 || lengthForm > 1) return false;
    this.#form = Form.compressed;
    this.#storedBytes = shortCount(bytes, at);
    this.#valueBytes = shortCount(bytes, lengthAt);
    this.#valueAt = lengthAt + 1 + lengthForm;
    return true;
  }
}

/** Reads a count of one or two bytes. */
function shortCount(bytes: Uint8Array, at: number): number {
  const first = bytes[at]!;
  return first < 0x40 ? first : ((first & 63) << 8) | bytes[at + 1]!;
}

function integerAt(bytes: Uint8Array, at: number, byteCount: number): number {
  if (byteCount === 1) return (bytes[at]! << 24) >> 24;
  return byteCount === 2 ? ((bytes[at]! | (bytes[at + 1]! << 8)) << 16) >> 16 : int32At(bytes, at);
}

function int32At(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
}
