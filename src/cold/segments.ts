/**
 * The files in which the cold values of one shard lie. Records (cold-record.ts) are appended to the one that is open, by way of a buffer in
 * shared memory. What is no longer needed leaves a gap. A segment without anything alive is closed, which gives its room back.
 *
 *   words      see `Word` and `Figure`; then for each segment see `SegmentWord`; then the buffer
 */
import { assert } from '../base/assert.ts';
import { type ColdDisk, coldDisk } from './cold-disk.ts';
import { checksumOf, type ColdPlace, headerBytes, writeHeader } from './cold-record.ts';
import type { ColdRoom } from './cold-room.ts';
import { noRun, type ReadQueue, toClose } from './read-queue.ts';

export interface SegmentsParts {
  readonly shard: number;
  readonly directory: string;
  /** The shared memory, of `memoryBytes`. */
  readonly buffer: SharedArrayBuffer;
  readonly ahead: ReadQueue;
  readonly room: ColdRoom;
  readonly disk?: ColdDisk;
}

/** The most segments that keyspace/entry.ts has room for. */
export const segmentsMax = 1024;
/** Segments that are kept free for what is written anew. */
export const segmentsSpare = 2;
const bufferBytes = 64 * 1024;

/** The header: one int32 each. */
export const Word = {
  /** One more than the segment that is being filled; 0 for none. */
  open: 0,
  /** How much of it is in its file; the rest is in the buffer. */
  flushed: 1,
  /** The errno of the last write that failed; 0 since one has succeeded. */
  errno: 2,
  /** One more than the segment that is being compacted, and how far that is. */
  leaving: 3,
  leavingAt: 4,
  values: 5,
  /** How many files there have been. */
  created: 6,
  /** The size of the value for which there was no room the last time; 0 since one was stored. */
  unfitting: 7,
  /** Where the next record goes in a segment that is compacted in place; -1 while its records go to other segments. */
  packedTo: 8,
  /** The bytes of the record that is being stored (cold-room.ts). */
  reserved: 9,
  /** The size of the last write at the end of a file. */
  attempted: 10,
} as const;

/** Float64 figures behind the words. */
export const Figure = {
  aliveBytes: 8, fileBytes: 9, reads: 10, waits: 11, waitedMs: 12, longestWaitMs: 13, written: 14, restsUntilMs: 15,
  /** The size of all shards' files when that rest began. */
  restFileBytes: 16,
} as const;

export const SegmentWord = {
  /** The descriptor plus one, or 0 where there is no file. */
  file: 0,
  /** Bytes written, and those of them that are alive. */
  written: 1,
  alive: 2,
  /** 1 if the rest of it cannot be read. */
  isStuck: 3,
  /** The bytes that were alive when it had been compacted in place; 0 if it has not been. */
  packedAlive: 4,
} as const;

const firstSegmentWord = 34;
const segmentWords = 5;
const bufferAt = (firstSegmentWord + segmentsMax * segmentWords) * 4;
export const memoryBytes = bufferAt + bufferBytes;

/** Returns the index of a segment's first word. */
export function indexOf(segment: number): number {
  return firstSegmentWord + segment * segmentWords;
}

export function figuresOf(buffer: SharedArrayBuffer): Float64Array {
  return new Float64Array(buffer, 0, firstSegmentWord / 2);
}

export class Segments {
  readonly words: Int32Array;
  readonly figures: Float64Array;
  readonly disk: ColdDisk;
  readonly room: ColdRoom;
  /** Where the value lies that was appended last. */
  readonly place: ColdPlace = { segment: 0, offset: 0, length: 0 };
  /** Why `append` has returned false: the files take all the room that they may, or the disk has refused. */
  refusal: 'gaps' | 'disk' = 'disk';
  readonly #parts: SegmentsParts;
  readonly #buffer: Buffer;
  readonly #header = Buffer.alloc(headerBytes);

  constructor(parts: SegmentsParts) {
    this.#parts = parts;
    this.disk = parts.disk ?? coldDisk;
    this.room = parts.room;
    this.words = new Int32Array(parts.buffer, 0, bufferAt / 4);
    this.figures = figuresOf(parts.buffer);
    this.#buffer = Buffer.from(parts.buffer, bufferAt, bufferBytes);
  }

  get segmentBytes(): number {
    return this.room.segmentBytes(this.#parts.shard);
  }

  /** Ends an open segment that was sized for many more values than the shard has now, so that it can be compacted. */
  endOversized(): void {
    const open = this.words[Word.open]! - 1;
    if (open >= 0 && this.words[indexOf(open) + SegmentWord.written]! > 2 * this.segmentBytes && this.#flush()) this.words[Word.open] = 0;
  }

  fileOf(segment: number): number {
    return this.words[indexOf(segment)]! - 1;
  }

  /** Appends a record and notes its place; false if that is not possible. With `isMoved` it may use the segments that are kept free. */
  append(hash: number, slot: number, value: Buffer, isMoved: boolean): boolean {
    const { length } = value;
    const recordBytes = headerBytes + length;
    this.refusal = 'disk';
    if (!this.#prepare(recordBytes, isMoved)) return false;
    const header = this.#header;
    writeHeader(header, checksumOf(value, hash), hash, slot, length);
    const { words, place } = this;
    const segment = words[Word.open]! - 1;
    const index = indexOf(segment);
    const offset = words[index + SegmentWord.written]!;
    const buffered = offset - words[Word.flushed]!;
    if (recordBytes <= bufferBytes) {
      header.copy(this.#buffer, buffered);
      value.copy(this.#buffer, buffered + headerBytes);
    } else if (this.#extend(segment, header, offset) && this.#extend(segment, value, offset + headerBytes)) {
      words[Word.flushed] = offset + recordBytes;
    } else {
      return false;
    }
    words[index + SegmentWord.written] = offset + recordBytes;
    words[index + SegmentWord.alive]! += recordBytes;
    words[Word.values]! += 1;
    this.figures[Figure.aliveBytes]! += recordBytes;
    this.figures[Figure.fileBytes]! += recordBytes;
    place.segment = segment;
    place.offset = offset;
    place.length = length;
    return true;
  }

  /** Forgets a value, and closes its segment if nothing else is alive there. */
  release({ segment, length }: Readonly<ColdPlace>): void {
    const { words } = this;
    const index = indexOf(segment);
    const recordBytes = headerBytes + length;
    words[index + SegmentWord.alive]! -= recordBytes;
    words[Word.values]! -= 1;
    this.figures[Figure.aliveBytes]! -= recordBytes;
    assert(words[index + SegmentWord.alive]! >= 0, 'a value on disk is forgotten once');
    if (words[index + SegmentWord.alive] === 0) this.#drop(segment);
  }

  /** Whether a record has not been written to its file yet. */
  isBuffered(segment: number, offset: number): boolean {
    return this.words[Word.open] === segment + 1 && offset >= this.words[Word.flushed]!;
  }

  copyBuffered(target: Buffer, offset: number, length: number): void {
    const at = offset - this.words[Word.flushed]!;
    this.#buffer.copy(target, 0, at, at + length);
  }

  /** Returns the number of bytes read, which is less than `length` at the end of the file. Throws what the file system throws. */
  read(segment: number, target: Buffer, length: number, position: number): number {
    let done = 0;
    while (done < length) {
      const count = this.disk.read(this.fileOf(segment), target, done, length - done, position + done);
      if (count === 0) break;
      done += count;
    }
    return done;
  }

  /** Writes over a gap, which needs no room on most file systems; false if the disk refuses it. */
  overwrite(segment: number, source: Buffer, position: number): boolean {
    return errnoOf(() => this.#write(this.fileOf(segment), source, position)) === 0;
  }

  /** Gives back the room behind the first `length` bytes of a segment that is not open; false if the disk refuses it. */
  truncate(segment: number, length: number): boolean {
    if (errnoOf(() => this.disk.truncate(this.fileOf(segment), length)) !== 0) return false;
    const at = indexOf(segment) + SegmentWord.written;
    this.figures[Figure.fileBytes]! -= this.words[at]! - length;
    this.words[at] = length;
    return true;
  }

  /** Tries a write as large as the one that has failed, so that the error ends even if no value has to be stored. */
  probe(): void {
    const { words, disk } = this;
    const filler = Buffer.alloc(Math.max(bufferBytes, words[Word.attempted]!));
    const open = words[Word.open]! - 1;
    const end = open < 0 ? 0 : words[Word.flushed]!;
    const { directory, shard } = this.#parts;
    this.#attempt(() => {
      const file = open < 0 ? disk.create(directory, `${process.pid}-${shard}-probe`) : this.fileOf(open);
      try {
        this.#write(file, filler, end);
      } finally {
        if (open < 0) disk.close(file);
        else disk.truncate(file, end);
      }
    });
  }

  /** Closes all files, which ends the values in them. */
  close(): void {
    for (let segment = 0; segment < segmentsMax; segment++) if (this.words[indexOf(segment)] !== 0) this.#drop(segment);
  }

  /** Makes room for a record behind the last one, in the buffer if it fits there. */
  #prepare(recordBytes: number, isMoved: boolean): boolean {
    const { words } = this;
    const segment = words[Word.open]! - 1;
    const written = segment < 0 ? 0 : words[indexOf(segment) + SegmentWord.written]!;
    if (segment < 0 || (written > 0 && written + recordBytes > this.segmentBytes)) return this.#flush() && this.#open(isMoved);
    return written - words[Word.flushed]! + recordBytes <= bufferBytes || this.#flush();
  }

  /** Writes what is in the buffer to its file. It stays there if that fails. */
  #flush(): boolean {
    const { words } = this;
    const segment = words[Word.open]! - 1;
    if (segment < 0) return true;
    const written = words[indexOf(segment) + SegmentWord.written]!;
    const from = words[Word.flushed]!;
    if (written > from && !this.#extend(segment, this.#buffer.subarray(0, written - from), from)) return false;
    words[Word.flushed] = written;
    return true;
  }

  #open(isMoved: boolean): boolean {
    const { words } = this;
    this.refusal = 'gaps';
    if (!this.room.mayGrow(isMoved ? 1 : 1 + segmentsSpare)) return false;
    const segment = this.#nextToFill();
    if (segment < 0) return false;
    this.refusal = 'disk';
    const index = indexOf(segment);
    if (words[index] === 0 && !this.#create(segment)) return false;
    words[Word.open] = segment + 1;
    words[Word.flushed] = words[index + SegmentWord.written]!;
    words[index + SegmentWord.packedAlive] = 0;
    return true;
  }

  /** Returns a segment that has become short by compaction in place, so that those do not become many, or else an unused one, or -1. */
  #nextToFill(): number {
    const { words, segmentBytes } = this;
    let unused = -1;
    for (let segment = segmentsMax - 1; segment >= 0; segment--) {
      const index = indexOf(segment);
      const written = words[index + SegmentWord.written]!;
      const isShort = words[index + SegmentWord.packedAlive] !== 0 && written < segmentBytes / 2;
      if (isShort && words[index + SegmentWord.isStuck] === 0 && words[Word.leaving] !== segment + 1) return segment;
      if (written === 0) unused = segment;
    }
    return unused;
  }

  #create(segment: number): boolean {
    const { directory, shard } = this.#parts;
    const name = `${process.pid}-${shard}-${this.words[Word.created]!}`;
    if (!this.#attempt(() => { this.words[indexOf(segment)] = this.disk.create(directory, name) + 1; })) return false;
    this.words[Word.created]! += 1;
    return true;
  }

  #drop(segment: number): void {
    const { words } = this;
    const index = indexOf(segment);
    const file = this.fileOf(segment);
    const isClosed = this.#parts.ahead.ask({ file, offset: 0, length: toClose, number: noRun });
    // A file that cannot be closed now serves again. If it were closed here, a read that was asked for could meet another one with its number.
    if (!isClosed) this.disk.truncate(file, 0);
    this.figures[Figure.fileBytes]! -= words[index + SegmentWord.written]!;
    words.fill(0, isClosed ? index : index + SegmentWord.written, index + segmentWords);
    if (words[Word.open] === segment + 1) words[Word.open] = 0;
    if (words[Word.leaving] === segment + 1) words[Word.leaving] = 0;
  }

  #extend(segment: number, source: Buffer, position: number): boolean {
    this.words[Word.attempted] = source.length;
    return this.#attempt(() => this.#write(this.fileOf(segment), source, position));
  }

  #write(file: number, source: Buffer, position: number): void {
    const { length } = source;
    for (let done = 0; done < length;) done += this.disk.write(file, source, done, length - done, position + done);
    this.figures[Figure.written]! += length;
  }

  /** Does what needs room on the disk, and keeps the reason if that is refused. */
  #attempt(action: () => void): boolean {
    this.words[Word.errno] = errnoOf(action);
    return this.words[Word.errno] === 0;
  }
}

/** Does what the disk may refuse. Returns the reason, or 0. */
export function errnoOf(action: () => void): number {
  try {
    action();
    return 0;
  } catch (error) {
    if (typeof (error as NodeJS.ErrnoException).errno !== 'number') throw error;
    return Math.abs((error as NodeJS.ErrnoException).errno!);
  }
}
