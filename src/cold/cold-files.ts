/**
 * The values of one shard that lie on disk instead of in its memory: stores and reads them, within the room that they may take. segments.ts
 * has the files, and segment-compaction.ts closes their gaps.
 *
 * All state is in shared memory, and whoever has the shard may use it. The place of a value is kept in its key's entry.
 */
import { coldBytesAtHandMax } from '../base/capacities.ts';
import { checksumOf, type ColdPlace, headerBytes } from './cold-record.ts';
import type { ReadQueue, ReadRequest } from './read-queue.ts';
import { SegmentCompaction } from './segment-compaction.ts';
import { Figure, memoryBytes, Segments, type SegmentsParts, Word } from './segments.ts';

/** Why a value was not stored: values take all the room there is for them, gaps do, or the disk has refused it. */
export type Refusal = 'values' | 'gaps' | 'disk';

/** A value cannot be read from disk, or is not what was written there. */
export class ColdReadError extends Error {
  override readonly name = 'ColdReadError';
}

export interface ColdFilesParts extends SegmentsParts {
  readonly clock: { now(): number };
}

/** The most bytes of a value that keyspace/entry.ts has room for. Values that may go to disk are much smaller. */
const valueBytesMax = 2 ** 24 - 1;
/** A buffer for reading that has grown beyond this is given up again. */
const keptBytes = 2 ** 20;

export class ColdFiles {
  /** Where the value lies that was stored last. */
  readonly place: Readonly<ColdPlace>;
  /** Why `store` has returned false. */
  refusal: Refusal = 'disk';
  /** What the front door has read for the shard. */
  readonly ahead: ReadQueue;
  /** Whether the values that are read now were asked for before, so that the system has them in memory even if it cannot tell. */
  isAskedFor = false;
  readonly compaction: SegmentCompaction;
  readonly #parts: ColdFilesParts;
  readonly #segments: Segments;
  readonly #words: Int32Array;
  readonly #figures: Float64Array;
  #read = Buffer.alloc(0);

  static memory(): SharedArrayBuffer {
    return new SharedArrayBuffer(memoryBytes);
  }

  constructor(parts: ColdFilesParts) {
    this.#parts = parts;
    this.ahead = parts.ahead;
    this.#segments = new Segments(parts);
    this.place = this.#segments.place;
    this.#words = this.#segments.words;
    this.#figures = this.#segments.figures;
    this.compaction = new SegmentCompaction(this.#segments, parts.ahead);
  }

  // Figures, which may be read at any time.

  get valueCount(): number {
    return this.#words[Word.values]!;
  }

  /** The size of all values with their headers. */
  get aliveBytes(): number {
    return this.#figures[Figure.aliveBytes]!;
  }

  /** The size of the files, with what is about to be written to them. */
  get fileBytes(): number {
    return this.#figures[Figure.fileBytes]!;
  }

  get writtenBytes(): number {
    return this.#figures[Figure.written]!;
  }

  /** The number of values that were read from files. */
  get readCount(): number {
    return this.#figures[Figure.reads]!;
  }

  /** The number of these for which the shard had to wait, how long that took together, and the longest time, in milliseconds. */
  get waitCount(): number {
    return this.#figures[Figure.waits]!;
  }

  get waitedMs(): number {
    return this.#figures[Figure.waitedMs]!;
  }

  get longestWaitMs(): number {
    return this.#figures[Figure.longestWaitMs]!;
  }

  /** Why nothing can be written, as an errno; 0 if it can be. */
  get errno(): number {
    return this.#words[Word.errno]!;
  }

  /** Has no value go out until that time, or until any shard's files shrink: there was no room, or a write failed. */
  restUntil(ms: number): void {
    this.#figures[Figure.restFileBytes] = this.#parts.room.fileBytes;
    this.#figures[Figure.restsUntilMs] = ms;
  }

  // Values.

  /** Whether values may go to disk now, as far as is known. */
  takesMore(nowMs: number): boolean {
    const figures = this.#figures;
    const rests = nowMs < figures[Figure.restsUntilMs]! && this.#parts.room.fileBytes >= figures[Figure.restFileBytes]!;
    return !rests && !this.isFull;
  }

  /** Whether the room of all shards is too small for the value that this one was refused last, or for any. */
  get isFull(): boolean {
    return !this.#hasRoom(headerBytes + this.#words[Word.unfitting]!);
  }

  /** Stores the value of a key and notes its place; false if there is no room or the disk refuses it. */
  store(hash: number, slot: number, value: Buffer): boolean {
    const { length } = value;
    this.refusal = 'values';
    this.#words[Word.unfitting] = length;
    if (length > valueBytesMax || !this.#hasRoom(headerBytes + length)) return false;
    const { room, shard } = this.#parts;
    const refusal = room.reserve(shard, headerBytes + length);
    if (refusal !== 'values') this.#words[Word.unfitting] = 0;
    const isStored = refusal === undefined && this.#segments.append(hash, slot, value, false);
    room.endReservation(shard);
    this.refusal = refusal ?? this.#segments.refusal;
    return isStored;
  }

  /** Clears `errno` if the disk takes writes again. */
  probe(): void {
    if (this.errno !== 0) this.#segments.probe();
  }

  /** Whether a value can be read without waiting for the disk, as far as the system tells. */
  isAtHand({ segment, offset, length }: Readonly<ColdPlace>): boolean {
    const segments = this.#segments;
    if (segments.isBuffered(segment, offset)) return true;
    const recordBytes = headerBytes + length;
    return recordBytes <= coldBytesAtHandMax && segments.disk.readAtHand(segments.fileOf(segment), this.#bufferFor(recordBytes), recordBytes, offset);
  }

  /** Has `request` name the part of a file in which a value lies that is not at hand. */
  locate({ segment, offset, length }: Readonly<ColdPlace>, request: ReadRequest): void {
    request.file = this.#segments.fileOf(segment);
    request.offset = offset;
    request.length = headerBytes + length;
  }

  /** Reads the value of a key. It is valid until the next one is read. Throws ColdReadError. */
  read({ segment, offset, length }: Readonly<ColdPlace>, hash: number): Buffer {
    const recordBytes = headerBytes + length;
    const record = this.#bufferFor(recordBytes);
    const segments = this.#segments;
    if (segments.isBuffered(segment, offset)) {
      segments.copyBuffered(record, offset, recordBytes);
    } else {
      this.#figures[Figure.reads]! += 1;
      if (!segments.disk.readAtHand(segments.fileOf(segment), record, recordBytes, offset)) this.#readWaiting(segment, record, recordBytes, offset);
    }
    const value = record.subarray(headerBytes, recordBytes);
    if (record.readInt32LE(12) !== length || checksumOf(value, hash) !== record.readInt32LE(0)) throw new ColdReadError('its bytes are damaged');
    return value;
  }

  /** Forgets a value. */
  release(place: Readonly<ColdPlace>): void {
    this.#segments.release(place);
  }

  /** Closes all files, which ends the values in them. */
  close(): void {
    this.#segments.close();
  }

  #bufferFor(recordBytes: number): Buffer {
    if (this.#read.length < recordBytes || this.#read.length > keptBytes) this.#read = Buffer.allocUnsafeSlow(Math.max(recordBytes, 4096));
    return this.#read;
  }

  /** Whether `bytes` more may be alive. */
  #hasRoom(bytes: number): boolean {
    return bytes <= this.#parts.room.freeBytes;
  }

  #readWaiting(segment: number, target: Buffer, length: number, position: number): void {
    const { clock } = this.#parts;
    const figures = this.#figures;
    const startMs = clock.now();
    const count = this.#readFully(segment, target, length, position);
    const tookMs = clock.now() - startMs;
    if (!this.isAskedFor) {
      figures[Figure.waits]! += 1;
      figures[Figure.waitedMs]! += tookMs;
      figures[Figure.longestWaitMs] = Math.max(figures[Figure.longestWaitMs]!, tookMs);
    }
    if (count < length) throw new ColdReadError('its file is too short');
  }

  #readFully(segment: number, target: Buffer, length: number, position: number): number {
    try {
      return this.#segments.read(segment, target, length, position);
    } catch (error) {
      throw new ColdReadError((error as Error).message, { cause: error });
    }
  }
}
