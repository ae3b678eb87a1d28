/**
 * Thousands of byte strings in one buffer. A command collects them from the keyspace before it sorts or stores them, since memory
 * there may move. They are numbered in the order in which they were added.
 */
import { compareBytes } from '../base/compare-bytes.ts';
import { assureProcessRoom } from '../base/process-room.ts';
import { freeBuffer } from '../base/spare-memory.ts';
import { WordCopier } from '../base/word-copier.ts';
import { noteShortLived } from '../base/young-garbage.ts';

const roomBytes = 4096;
/** Memory beyond this is given back when the strings are cleared. */
const keptBytes = 2 ** 20;
/** About what a command keeps for each string, with its score and its places in an index and a sort. */
const bytesPerString = 48;

export class ByteStrings {
  bytes: Uint8Array = new Uint8Array(roomBytes);
  #ends = new Float64Array(roomBytes / 16);
  length = 0;
  #copier = new WordCopier();

  offsetOf(i: number): number {
    return i === 0 ? 0 : this.#ends[i - 1]!;
  }

  lengthOf(i: number): number {
    return this.#ends[i]! - this.offsetOf(i);
  }

  add(source: Uint8Array, offset: number, length: number): void {
    const start = this.reserve(length);
    this.#copier.copy(this.bytes, start, source, offset, length);
  }

  /** Adds a string of `length` bytes, which the caller writes at the offset that is returned. */
  reserve(length: number): number {
    const start = this.offsetOf(this.length);
    if (start + length > this.bytes.length) this.#growBytes(start + length);
    if (this.length === this.#ends.length) this.#growEnds(this.length * 2);
    this.#ends[this.length++] = start + length;
    return start;
  }

  /** Makes room for `count` more strings of `bytes` in total, for which the buffer would otherwise grow step by step. */
  expect(count: number, bytes: number): void {
    const end = this.offsetOf(this.length) + bytes;
    if (end > this.bytes.length) this.#growBytes(end);
    if (this.length + count > this.#ends.length) this.#growEnds(this.length + count);
  }

  /** Negative, zero or positive as string `i` is less than, equal to or greater than `j`, byte for byte. */
  compare(i: number, j: number): number {
    return compareBytes(this.bytes, this.offsetOf(i), this.lengthOf(i), this.bytes, this.offsetOf(j), this.lengthOf(j));
  }

  clear(): void {
    this.length = 0;
    if (this.bytes.length > keptBytes) {
      freeBuffer(this.bytes);
      this.bytes = new Uint8Array(roomBytes);
      this.#copier = new WordCopier();
    }
    if (this.#ends.length > keptBytes) this.#ends = new Float64Array(roomBytes / 16);
  }

  #growBytes(needed: number): void {
    const length = Math.max(needed, this.bytes.length * 2);
    assureProcessRoom(length);
    noteShortLived(length);
    const bytes = new Uint8Array(length);
    bytes.set(this.bytes);
    this.bytes = bytes;
  }

  #growEnds(count: number): void {
    assureProcessRoom(count * bytesPerString);
    const ends = new Float64Array(count);
    ends.set(this.#ends);
    this.#ends = ends;
  }
}
