/**
 * Gives back the room of gaps, for one segment at a time and a part of it in each step. Its live records are appended to the open segment,
 * and with the last of them it is closed.
 *
 * Where there is no room for that, as on a full disk, the segment is compacted in place: its live records move towards its beginning, and the
 * end is cut off. Only gaps are written over, so a write that fails harms no value. A record that is longer than the gap before it stays.
 */
import { type ColdPlace, type ColdRecord, headerBytes, isGapMark, isIntact, writeGapMark } from './cold-record.ts';
import { noRun, type ReadQueue, type ReadRequest } from './read-queue.ts';
import { errnoOf, Figure, indexOf, type Segments, segmentsMax, segmentsSpare, SegmentWord, Word } from './segments.ts';

/** A segment is compacted if less than this is alive, and while room is scarce if less than that is. */
const [worthAlways, worthInNeed] = [1 / 2, 7 / 8];
/** So much is compacted at a time when room is wanted, and else less, since commands wait meanwhile. */
const [partBytes, smallPartBytes] = [256 * 1024, 32 * 1024];
/** A buffer for reading that has grown beyond this is given up again. */
const keptBytes = 2 ** 20;
const notInPlace = -1;

/** The keys that know where their values are. */
export interface RecordOwners {
  /** Returns a number for the key whose value a record is, or 0 if the record is a gap. */
  find(record: ColdRecord): number;
  move(owner: number, place: Readonly<ColdPlace>): void;
}

/** What has become of a record: it is dealt with, it has to come again, or the rest of its segment cannot be trusted. */
type Outcome = 'done' | 'refused' | 'damaged';

export class SegmentCompaction {
  readonly #segments: Segments;
  readonly #words: Int32Array;
  readonly #ahead: ReadQueue;
  #part = Buffer.alloc(0);
  readonly #gapMark = Buffer.alloc(headerBytes);
  readonly #askedPart: ReadRequest = { file: -1, offset: 0, length: 0, number: noRun };
  /** How far files and gaps had grown when no segment was worth compacting, and whether room was scarce then. */
  #seenGrowth = 0;
  #wasScarce = false;

  constructor(segments: Segments, ahead: ReadQueue) {
    this.#segments = segments;
    this.#words = segments.words;
    this.#ahead = ahead;
  }

  /** Whether a segment has such gaps that it is worth compacting. */
  get hasGaps(): boolean {
    const words = this.#words;
    if (words[Word.leaving] !== 0) return true;
    const { figures, room } = this.#segments;
    // This grows with the files and with their gaps.
    const growth = 2 * figures[Figure.fileBytes]! - figures[Figure.aliveBytes]!;
    const isScarce = words[Word.errno] !== 0 || !room.mayGrow(segmentsSpare + 2);
    if (growth < this.#seenGrowth) this.#seenGrowth = growth;
    if (growth - this.#seenGrowth < this.#segments.segmentBytes / 4 && isScarce === this.#wasScarce) return false;
    this.#segments.endOversized();
    const found = this.#worthMost(isScarce);
    this.#seenGrowth = found < 0 ? growth : 0;
    this.#wasScarce = isScarce;
    words[Word.leaving] = found + 1;
    words[Word.leavingAt] = 0;
    words[Word.packedTo] = notInPlace;
    return found >= 0;
  }

  /**
   * Goes on with the segment that `hasGaps` has found. Returns false if the disk refuses that, and unless `mayWait` if the part has to be read
   * from the disk first.
   */
  nextPart(owners: RecordOwners, mayWait: boolean): boolean {
    const words = this.#words;
    const segment = words[Word.leaving]! - 1;
    const from = words[Word.leavingAt]!;
    const end = words[indexOf(segment) + SegmentWord.written]!;
    if (this.#part.length === 0 || this.#part.length > keptBytes) this.#part = Buffer.allocUnsafeSlow(partBytes);
    let bytes = Math.min(mayWait ? partBytes : smallPartBytes, end - from);
    if (!this.#segments.disk.readAtHand(this.#segments.fileOf(segment), this.#part, bytes, from)) {
      if (!mayWait && this.#askForPart(segment, from, bytes)) return false;
      bytes = this.#readPart(segment, from, bytes);
    }
    let at = 0;
    while (at + headerBytes <= bytes) {
      const length = this.#part.readInt32LE(at + 12);
      const next = at + headerBytes + length;
      if (length < 0 || from + next > end) break;
      if (next > bytes) {
        if (at > 0) break;
        bytes = this.#readPart(segment, from, next);
        if (bytes < next) break;
      }
      const record = {
        segment, offset: from + at, length, checksum: this.#part.readInt32LE(at), hash: this.#part.readInt32LE(at + 4), slot: this.#part.readInt32LE(at + 8),
      };
      if (words[Word.packedTo] !== notInPlace) {
        const outcome = this.#pack(owners, record, this.#part.subarray(at, next));
        if (outcome !== 'done') return outcome === 'damaged' ? this.#giveUp(segment) : at > 0;
      } else if (!this.#moveOut(owners, record, this.#part.subarray(at + headerBytes, next))) {
        words[Word.leavingAt] = words[Word.packedTo] = 0;
        return true;
      }
      // With the last value the segment has gone.
      if (words[Word.leaving] !== segment + 1) return true;
      at = next;
      words[Word.leavingAt] = from + at;
    }
    if (from + at >= end && words[Word.packedTo] !== notInPlace) return this.#cutOff(segment);
    return at === 0 || from + at >= end ? this.#giveUp(segment) : true;
  }

  /** Returns false if there is no room. A record that is damaged stays where it is, so that its key goes on answering with an error. */
  #moveOut(owners: RecordOwners, record: ColdRecord, value: Buffer): boolean {
    const segments = this.#segments;
    const owner = owners.find(record);
    if (owner === 0 || !isIntact(record, value)) return true;
    if (!segments.append(record.hash, record.slot, value, true)) return false;
    owners.move(owner, segments.place);
    segments.release(record);
    return true;
  }

  /** `bytes` are the record with its header. Gaps are checked too: behind a length that is wrong, live records would be taken for gaps. */
  #pack(owners: RecordOwners, record: ColdRecord, bytes: Buffer): Outcome {
    if (isGapMark(record)) return 'done';
    if (!isIntact(record, bytes.subarray(headerBytes))) return 'damaged';
    const owner = owners.find(record);
    if (owner === 0) return 'done';
    const { segment, length } = record;
    const gapAt = this.#words[Word.packedTo]!;
    const gapBytes = record.offset - gapAt;
    const offset = gapBytes >= bytes.length ? gapAt : record.offset;
    if (offset !== record.offset) {
      if (!this.#segments.overwrite(segment, bytes, offset)) return 'refused';
      owners.move(owner, { segment, offset, length });
    } else if (gapBytes > 0) {
      writeGapMark(this.#gapMark, gapBytes - headerBytes);
      if (!this.#segments.overwrite(segment, this.#gapMark, gapAt)) return 'refused';
    }
    this.#words[Word.packedTo] = offset + bytes.length;
    return 'done';
  }

  #cutOff(segment: number): boolean {
    const words = this.#words;
    if (!this.#segments.truncate(segment, words[Word.packedTo]!)) return false;
    words[indexOf(segment) + SegmentWord.packedAlive] = words[indexOf(segment) + SegmentWord.alive]!;
    words[Word.leaving] = 0;
    return true;
  }

  /** What is left cannot be read. Its keys still say where it is, and answer with an error. */
  #giveUp(segment: number): true {
    this.#words[indexOf(segment) + SegmentWord.isStuck] = 1;
    this.#words[Word.leaving] = 0;
    return true;
  }

  /** Returns the segment with the least alive of those that are worth compacting, or -1. */
  #worthMost(isScarce: boolean): number {
    const words = this.#words;
    let least = isScarce ? worthInNeed : worthAlways;
    let found = -1;
    for (let segment = 0; segment < segmentsMax; segment++) {
      const index = indexOf(segment);
      if (words[index + SegmentWord.written] === 0 || words[Word.open] === segment + 1 || words[index + SegmentWord.isStuck] !== 0) continue;
      // Gaps that compaction in place has left are no reason to try again.
      const share = words[index + SegmentWord.alive]! / (words[index + SegmentWord.packedAlive]! || words[index + SegmentWord.written]!);
      if (share >= least) continue;
      least = share;
      found = segment;
    }
    return found;
  }

  /** Has a part of a file read meanwhile; false if that was asked for before, and there was time for it. */
  #askForPart(segment: number, offset: number, length: number): boolean {
    const part = this.#askedPart;
    const file = this.#segments.fileOf(segment);
    if (length === 0 || (part.file === file && part.offset === offset)) return false;
    part.file = file;
    part.offset = offset;
    part.length = length;
    return this.#ahead.ask(part);
  }

  /** Returns the number of bytes read; 0 if the disk fails. */
  #readPart(segment: number, from: number, length: number): number {
    if (length > this.#part.length) this.#part = Buffer.allocUnsafeSlow(length);
    let count = 0;
    errnoOf(() => { count = this.#segments.read(segment, this.#part, length, from); });
    return count;
  }
}
