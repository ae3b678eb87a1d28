/**
 * The part of a file that is in memory: the item being read, from its beginning, and what was read ahead. It grows with an
 * item that is larger than a chunk, and shrinks again, unless its reader lets go of what it has passed.
 */
import { fileWindowBytes } from '../base/capacities.ts';
import type { Files } from './files.ts';
import { PersistenceError } from './persistence-error.ts';

/** The largest item that fits, with a megabyte that is read ahead, since offsets are int32. */
const maxItemBytes = 2 ** 31 - 1 - 2 ** 20;

/** Thrown where the file ends inside an item; caught by whoever reads items. */
export const endOfFile = Symbol('end of file');

export class FileWindow {
  readonly path: string;
  bytes: Uint8Array;
  /** Positions in `bytes`: `itemStart` is where the item begins, `at` is what is read next. */
  itemStart = 0;
  at = 0;
  /** While this is set, an item does not make the window grow: its bytes are handed over once they are passed, and `itemStart` moves behind them. */
  onPassed: ((bytes: Uint8Array, offset: number, length: number) => void) | undefined;
  readonly #files: Files;
  readonly #file: number;
  readonly #endOffset: number;
  readonly #chunkBytes: number;
  /** File offset of bytes[0]; the bytes up to `#filled` are valid. */
  #bufferOffset = 0;
  #filled = 0;

  /** Reads the file at `path`. Close it after use. */
  constructor(files: Files, path: string, chunk = fileWindowBytes) {
    this.#files = files;
    this.path = path;
    this.#file = files.open(path, 'read');
    this.#endOffset = files.sizeBytes(this.#file);
    this.#chunkBytes = Math.max(1, Math.min(chunk, this.#endOffset));
    this.bytes = new Uint8Array(this.#chunkBytes);
  }

  close(): void {
    this.#files.close(this.#file);
  }

  get sizeBytes(): number {
    return this.#endOffset;
  }

  /** File offset of what is read next. */
  get offset(): number {
    return this.#bufferOffset + this.at;
  }

  /** Goes on at `offset`, where an item begins. */
  seek(offset: number): void {
    const at = offset - this.#bufferOffset;
    if (at >= 0 && at <= this.#filled) {
      this.at = at;
    } else {
      this.#bufferOffset = offset;
      this.#filled = 0;
      this.at = 0;
    }
    this.itemStart = this.at;
  }

  /** The number of bytes that can be read without a look into the file. */
  get bytesAhead(): number {
    return this.#filled - this.at;
  }

  byte(): number {
    if (this.at === this.#filled) this.need(1);
    return this.bytes[this.at++]!;
  }

  skip(count: number): void {
    if (this.onPassed !== undefined && count > fileWindowBytes) return this.#skipInChunks(count);
    this.need(count);
    this.at += count;
    return undefined;
  }

  /** Copies the bytes from file offset `from` up to the current position. Those that the window has let go of are read again. */
  copyPassed(from: number, target: Uint8Array, targetAt: number): void {
    if (from >= this.#bufferOffset) return target.set(this.bytes.subarray(from - this.#bufferOffset, this.at), targetAt);
    for (let position = from; position < this.offset;) {
      const at = targetAt + position - from;
      const piece = target.subarray(at, at + Math.min(fileWindowBytes, this.offset - position));
      const read = this.#files.read(this.#file, piece, 0, piece.length, position);
      if (read === 0) throw endOfFile;
      position += read;
    }
    return undefined;
  }

  /** Makes `count` bytes from the current position on available, which may move the item to the front of `bytes`. Throws `endOfFile`. */
  need(count: number): void {
    if (this.#filled - this.at >= count) return;
    if (this.offset + count > this.#endOffset) throw endOfFile;
    if (this.onPassed !== undefined && this.at - this.itemStart + count > fileWindowBytes) {
      this.onPassed(this.bytes, this.itemStart, this.at - this.itemStart);
      this.itemStart = this.at;
    }
    const wantedBytes = this.at - this.itemStart + count;
    if (wantedBytes > maxItemBytes) {
      throw new PersistenceError(`${this.path} holds more than 2 GiB in one piece at byte ${this.#bufferOffset + this.itemStart}, which this version cannot load`);
    }
    this.#moveItemToFront(wantedBytes);
    while (this.#filled - this.at < count) {
      const position = this.#bufferOffset + this.#filled;
      const length = Math.min(this.bytes.length - this.#filled, this.#endOffset - position);
      const read = this.#files.read(this.#file, this.bytes, this.#filled, length, position);
      if (read === 0) throw endOfFile;
      this.#filled += read;
    }
  }

  /** Whether the file holds nothing but zeros from `offset` on. */
  isZeroFrom(offset: number): boolean {
    const chunk = new Uint8Array(64 * 1024);
    for (let at = offset; at < this.#endOffset;) {
      const read = this.#files.read(this.#file, chunk, 0, Math.min(chunk.length, this.#endOffset - at), at);
      if (read === 0) return true;
      for (let i = 0; i < read; i++) if (chunk[i] !== 0) return false;
      at += read;
    }
    return true;
  }

  #skipInChunks(count: number): void {
    if (this.offset + count > this.#endOffset) throw endOfFile;
    for (let left = count; left > 0; left -= fileWindowBytes) this.skip(Math.min(left, fileWindowBytes));
  }

  /**
   * Moves the item to the front of the buffer, which grows by doubling, so that many arguments do not copy it often, and shrinks
   * again.
   */
  #moveItemToFront(wantedBytes: number): void {
    const { length } = this.bytes;
    let size = length;
    if (wantedBytes > length) size = Math.max(wantedBytes, Math.min(length * 2, maxItemBytes));
    else if (length > this.#chunkBytes && wantedBytes <= this.#chunkBytes && this.#filled - this.itemStart <= this.#chunkBytes) {
      size = this.#chunkBytes;
    }
    if (size === length) {
      this.bytes.copyWithin(0, this.itemStart, this.#filled);
    } else {
      const larger = new Uint8Array(size);
      larger.set(this.bytes.subarray(this.itemStart, this.#filled));
      this.bytes = larger;
    }
    this.#bufferOffset += this.itemStart;
    this.#filled -= this.itemStart;
    this.at -= this.itemStart;
    this.itemStart = 0;
  }
}
