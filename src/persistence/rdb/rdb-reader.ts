/**
 * Reads the elements of Redis's RDB format (described in rdb-writer.ts) from untrusted bytes. Whatever is not as it should be
 * throws BadFormatError; nothing outside of the bytes is read, and no memory is taken for lengths that the bytes cannot hold.
 *
 * With a source, `bytes` is a window on the value that moves on demand. Any read may then replace `bytes`, and only
 * `offset` names a place in the value. Each window is new memory, so strings that have been read stay valid.
 */
import { copyOf } from '../../base/copy-bytes.ts';
import { writeInteger } from '../../base/decimal.ts';
import { noteShortLived } from '../../base/young-garbage.ts';
import { countListpack } from '../../structures/listpack-check.ts';
import { UNKNOWN_COUNT } from '../../structures/listpack-reader.ts';
import { withUsualLengths } from '../../structures/listpack-short-lengths.ts';
import { expectFormat } from './bad-format.ts';
import { decompressLzfInto } from './lzf.ts';
import { type ShapeSource, textScoreMax } from './value-shapes.ts';

/** The greatest ratio of a text's length to its compressed length: LZF puts 264 bytes into three. */
const COMPRESSION_MAX = 88;
/** The first bytes of counts that take 4 and 8 bytes more. */
const COUNT = 0x80;
const LONG_COUNT = 0x81;
/** The first byte of a compressed string. */
const COMPRESSED = 0xc3;
/** The most characters that an int32 has in decimal. */
const DIGITS_MAX = 11;
const SCRATCH_BYTES = 16 * 1024;

/** Returns the memory for a string of `length` bytes. */
export type RoomFor = (length: number) => Uint8Array;

/** A value that is not in memory. */
export interface RdbSource {
  readonly length: number;
  /** Returns new memory with at least `count` bytes of the value, from `offset` on. */
  read(offset: number, count: number): Uint8Array;
}

export class RdbReader implements ShapeSource {
  bytes: Uint8Array;
  end: number;
  pos: number;
  /** Whether the payload comes from a log. It was accepted once then, so what earlier versions accepted is still read. */
  isStored: boolean;
  /**
   * Whether the value contradicts itself, as in a count that is wrong, and was put right. redis-server takes such values as they
   * are, so there are data sets with some.
   */
  isMended = false;
  /** The number of elements of the listpack that was read last. */
  elementCount = 0;
  /**
   * The string that `readText` has read: `textBytes` bytes of `text` from `textAt` on. It stays valid while one more string is
   * read, and not longer.
   */
  text: Uint8Array;
  textAt = 0;
  textBytes = 0;
  /** The number of strings that have been skipped, and their bytes without compression. */
  skippedCount = 0;
  skippedBytes = 0;
  /** Most values need none. */
  #view: DataView | undefined;
  readonly #digits = new Uint8Array(2 * DIGITS_MAX);
  #digitsAt = 0;
  /** A reader of many values decompresses the first string of each into this. */
  #scratch: Uint8Array | undefined;
  #isScratchFree = false;
  #source: RdbSource | undefined;
  /** The offset of `bytes` in the source. */
  #windowOffset = 0;

  static from(source: RdbSource): RdbReader {
    const reader = new RdbReader(new Uint8Array(0), 0, 0, true);
    reader.#source = source;
    return reader;
  }

  constructor(bytes: Uint8Array, offset: number, length: number, isStored = false) {
    this.isStored = isStored;
    this.bytes = bytes;
    this.text = bytes;
    this.pos = offset;
    this.end = offset + length;
  }

  /** Begins another value. No string of the last one is valid any more. */
  pointAt(bytes: Uint8Array, offset: number, end: number): this {
    if (bytes !== this.bytes) this.#view = undefined;
    this.bytes = this.text = bytes;
    this.skippedCount = this.skippedBytes = 0;
    this.pos = offset;
    this.end = end;
    this.isMended = false;
    this.#isScratchFree = true;
    return this;
  }

  get isAtEnd(): boolean {
    return this.leftBytes === 0;
  }

  get leftBytes(): number {
    return this.#source === undefined ? this.end - this.pos : this.#source.length - this.offset;
  }

  /** The place of what is read next, to which `seek` returns. */
  get offset(): number {
    return this.#windowOffset + this.pos;
  }

  seek(offset: number): void {
    this.pos = offset - this.#windowOffset;
    if (this.pos >= 0 && this.pos <= this.end) return;
    this.#windowOffset = offset;
    this.pos = this.end = 0;
  }

  /** Sees to it that `bytes` has the next `length` bytes. */
  need(length: number, rule = 'the payload is complete'): void {
    if (length > this.end - this.pos) this.#moveWindow(length, rule);
  }

  byte(): number {
    this.need(1);
    return this.bytes[this.pos++]!;
  }

  /** Returns the next byte and leaves it unread, or -1 at the end. */
  peek(): number {
    if (this.pos === this.end && this.isAtEnd) return -1;
    this.need(1);
    return this.bytes[this.pos]!;
  }

  /** A length or count up to 2^53 - 1. */
  count(): number {
    const first = this.byte();
    expectFormat(first >>> 6 !== 3, 'a count is no encoded string');
    return this.#countFrom(first);
  }

  /** The count of elements that take at least `leastBytes` each. */
  countOf(leastBytes: number): number {
    const n = this.count();
    expectFormat(n * leastBytes <= this.leftBytes, 'there are as many elements as announced');
    return n;
  }

  /** Reads a count that may be any uint64. */
  count64(): bigint {
    if (this.peek() !== LONG_COUNT) return BigInt(this.count());
    this.pos++;
    return this.#viewOf(8).getBigUint64(this.#take(8));
  }

  /** Reads a count that may be any uint64 into two words, the upper one first. */
  countInto(i32: Int32Array, at: number): void {
    const isLong = this.peek() === LONG_COUNT;
    if (isLong) this.pos++;
    i32[at] = isLong ? this.#viewOf(4).getInt32(this.#take(4)) : 0;
    i32[at + 1] = isLong ? this.#viewOf(4).getInt32(this.#take(4)) : this.count();
  }

  /** Reads an integer of 8 bytes, little-endian, into two words, the upper one first. */
  int64Into(i32: Int32Array, at: number): void {
    i32[at + 1] = this.#viewOf(8).getInt32(this.#take(4), true);
    i32[at] = this.#viewOf(4).getInt32(this.#take(4), true);
  }

  /** Reads a string into `text`, `textAt` and `textBytes`, and allocates nothing unless it is compressed. */
  readText(): void {
    const first = this.byte();
    if (first >>> 6 === 3) {
      this.#readEncoded(first & 63);
      return;
    }
    const length = this.#countFrom(first);
    this.need(length, 'a string is complete');
    this.text = this.bytes;
    this.textAt = this.pos;
    this.textBytes = length;
    this.pos += length;
  }

  /** Reads a string into the memory that `roomFor` returns for its length, a window at a time. */
  readTextInto(roomFor: RoomFor): void {
    const first = this.peek();
    if (first === COMPRESSED) {
      this.pos++;
      this.#readCompressed(roomFor);
    } else if (first >>> 6 === 3) {
      const digits = this.string();
      roomFor(digits.length).set(digits);
    } else {
      this.copyInto(roomFor(this.countOf(1)));
    }
  }

  /** Fills `target` with the next bytes, a window at a time. */
  copyInto(target: Uint8Array): void {
    for (let done = 0; done < target.length;) {
      this.need(1);
      const piece = this.raw(Math.min(target.length - done, this.end - this.pos));
      target.set(piece, done);
      done += piece.length;
    }
  }

  /** A string's bytes, which may be a part of the payload. */
  string(): Uint8Array {
    this.readText();
    const end = this.textAt + this.textBytes;
    return this.text === this.#digits ? copyOf(this.text, this.textAt, end) : this.text.subarray(this.textAt, end);
  }

  /** Reads a string that is a listpack, and puts the count in its header right. */
  listpack(): Uint8Array {
    let bytes = this.string();
    let count = countListpack(bytes);
    if (count < 0) {
      bytes = withUsualLengths(bytes) ?? bytes;
      count = countListpack(bytes);
      expectFormat(count >= 0, 'a listpack is whole');
      // Others could not read the payload as it is.
      this.isMended = true;
    }
    this.elementCount = count;
    const stated = bytes[4]! | bytes[5]! << 8;
    if (stated === UNKNOWN_COUNT || stated === count) return bytes;
    this.isMended = true;
    const mended = copyOf(bytes, 0, bytes.length);
    new DataView(mended.buffer, mended.byteOffset).setUint16(4, Math.min(count, UNKNOWN_COUNT), true);
    return mended;
  }

  /** Returns the next `length` bytes of the payload itself. */
  raw(length: number): Uint8Array {
    const start = this.#take(length);
    return this.bytes.subarray(start, start + length);
  }

  /** Reads a double of 8 bytes, little-endian. */
  double(): number {
    return this.#viewOf(8).getFloat64(this.#take(8), true);
  }

  /** Reads an unsigned integer of 4 bytes, little-endian. */
  uint32(): number {
    return this.#viewOf(4).getUint32(this.#take(4), true);
  }

  /** Reads an integer of 8 bytes, little-endian. */
  int64(): bigint {
    return this.#viewOf(8).getBigInt64(this.#take(8), true);
  }

  skipCount(): void {
    this.count64();
  }

  /** Returns the position of the bytes in `bytes`, which has to be read after the call. */
  skipBytes(count: number): number {
    return this.#take(count);
  }

  skipScore(): void {
    const length = this.byte();
    if (length <= textScoreMax) this.#take(length);
  }

  skipString(): void {
    const first = this.byte();
    this.skippedCount++;
    if (first >>> 6 !== 3) {
      const length = this.#countFrom(first);
      this.#take(length);
      this.skippedBytes += length;
      return;
    }
    const form = first & 63;
    expectFormat(form <= 3, 'a string has an encoding that is known');
    if (form < 3) {
      this.#take(1 << form);
      return;
    }
    const compressedBytes = this.count();
    this.skippedBytes += this.count();
    this.#take(compressedBytes);
  }

  /** Returns a view of `bytes`, which have the next `length`. */
  #viewOf(length: number): DataView {
    this.need(length);
    return (this.#view ??= new DataView(this.bytes.buffer, this.bytes.byteOffset, this.bytes.byteLength));
  }

  #countFrom(first: number): number {
    if (first < 0x40) return first;
    if (first < 0x80) return ((first & 63) << 8) | this.byte();
    expectFormat(first === COUNT || first === LONG_COUNT, 'a count has a form that is known');
    if (first === COUNT) return this.#viewOf(4).getUint32(this.#take(4));
    const n = this.#viewOf(8).getBigUint64(this.#take(8));
    expectFormat(n <= BigInt(Number.MAX_SAFE_INTEGER), 'a count is within bounds');
    return Number(n);
  }

  #readEncoded(form: number): void {
    switch (form) {
      case 0: return this.#readInteger(this.#viewOf(1).getInt8(this.#take(1)));
      case 1: return this.#readInteger(this.#viewOf(2).getInt16(this.#take(2), true));
      case 2: return this.#readInteger(this.#viewOf(4).getInt32(this.#take(4), true));
      default:
        expectFormat(form === 3, 'a string has an encoding that is known');
        this.#readCompressed();
    }
  }

  /** Writes the integer's digits into `#digits`, which has room for two integers, so that a field stays valid while its value is read. */
  #readInteger(n: number): void {
    this.text = this.#digits;
    this.textAt = this.#digitsAt;
    this.textBytes = writeInteger(this.#digits, this.textAt, n) - this.textAt;
    this.#digitsAt = DIGITS_MAX - this.#digitsAt;
  }

  /** Decompresses into `text`, which is what `roomFor` returns if that is given. */
  #readCompressed(roomFor?: RoomFor): void {
    const length = this.count();
    const outBytes = this.count();
    expectFormat(outBytes <= length * COMPRESSION_MAX, 'a compressed string has a length that is possible');
    expectFormat(length <= this.leftBytes, 'the payload is complete');
    this.textAt = 0;
    this.textBytes = outBytes;
    this.text = roomFor === undefined ? this.#roomFor(outBytes) : roomFor(outBytes);
    decompressLzfInto(this.text, outBytes, this, length);
  }

  #roomFor(length: number): Uint8Array {
    if (this.#isScratchFree && length <= SCRATCH_BYTES) {
      this.#isScratchFree = false;
      return (this.#scratch ??= new Uint8Array(SCRATCH_BYTES));
    }
    noteShortLived(length);
    return new Uint8Array(length);
  }

  #take(length: number): number {
    this.need(length);
    const start = this.pos;
    this.pos += length;
    return start;
  }

  #moveWindow(length: number, rule: string): void {
    expectFormat(length <= this.leftBytes, rule);
    this.#windowOffset = this.offset;
    this.bytes = this.#source!.read(this.#windowOffset, length);
    this.#view = undefined;
    this.pos = 0;
    this.end = this.bytes.length;
  }
}
