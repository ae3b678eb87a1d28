/**
 * Checks an increment against its checksum lines (effects/checksum-line.ts) before anything is loaded, and tells a torn end from damage.
 * A crash leaves a beginning of what was written. A power loss may also leave sectors of zeros, but only behind the last sync.
 *
 *   what follows the last good section                                       verdict
 *   whole commands without a line                                            edited or cut on purpose: loaded as they are
 *   the file ends inside a command, and the section's line is nowhere        torn: whoever loads it drops that command
 *   a sector of zeros, and no later line says that it had been synced        a hole: the file is cut before that section
 *   anything else                                                            damage
 */
import { crc32 } from 'node:zlib';
import { ChecksumLine, checksumLineBytesMax, checksumPrefix } from '../effects/checksum-line.ts';
import { AofReader, type Item } from './aof-reader.ts';
import { crcOfRange } from './checksums.ts';
import type { Files } from './files.ts';
import { DamageError } from './persistence-error.ts';
import { chunksOf } from './with-file.ts';

const sectorBytes = 512;
/** The disk may have a sector as it was before it was filled. So many zeros at its end are taken for that. */
const holeBytesMin = 16;

export interface FoundLine extends Pick<ChecksumLine, 'sectionBytes' | 'unsyncedBytes'> {
  readonly offset: number;
  readonly length: number;
}

/** Returns the offset at which the file has to be cut because of a hole, which only a log's last file may have. Throws DamageError. */
export function checkIncrement(files: Files, path: string, isLast: boolean): number | undefined {
  const reader = new AofReader(files, path);
  try {
    return new IncrementCheck(files, reader, isLast).run();
  } finally {
    reader.close();
  }
}

/** Finds what looks like checksum lines without parsing commands, so also behind damage, and inside of values. */
export function* searchLines(files: Files, path: string, start: number, end = Infinity): Generator<FoundLine> {
  const line = new ChecksumLine();
  let carried = Buffer.alloc(0);
  for (const chunk of chunksOf(files, path, start, end)) {
    const bytes = Buffer.concat([carried, chunk.bytes]);
    for (let at = bytes.indexOf(checksumPrefix); at >= 0; at = bytes.indexOf(checksumPrefix, at + 1)) {
      const length = line.parse(bytes, at);
      if (length === 0 || at + length <= carried.length) continue;
      yield { offset: chunk.offset - carried.length + at, length, sectionBytes: line.sectionBytes, unsyncedBytes: line.unsyncedBytes };
    }
    carried = bytes.subarray(-checksumLineBytesMax);
  }
}

class IncrementCheck {
  readonly #files: Files;
  readonly #reader: AofReader;
  readonly #isLast: boolean;
  readonly #line = new ChecksumLine();
  /** The offset behind the last good line. */
  #goodEnd = 0;

  constructor(files: Files, reader: AofReader, isLast: boolean) {
    this.#files = files;
    this.#reader = reader;
    this.#isLast = isLast;
  }

  run(): number | undefined {
    const reader = this.#reader;
    for (;;) {
      const item = this.#next();
      if (item === 'command') continue;
      if (item === 'end' || item === 'torn') return this.#judgeEnd(item === 'torn');
      if (item === 'malformed') return this.#judgeFault(`what stands at byte ${reader.itemOffset} is no command`, reader.offset);
      if (!reader.annotationBegins('CRC:')) continue;
      if (!this.#isSectionGood()) return this.#judgeFault(`the checksum at byte ${reader.itemOffset} is wrong`, reader.offset, reader.offset);
      this.#goodEnd = reader.offset;
    }
  }

  #next(): Item | 'malformed' {
    const reader = this.#reader;
    try {
      const item = reader.next();
      // A hole that begins in an annotation makes it reach to the next line end.
      return item === 'annotation' && reader.index[1]! >= sectorBytes && reader.item.includes(0) ? 'malformed' : item;
    } catch (error) {
      if (error instanceof DamageError) return 'malformed';
      throw error;
    }
  }

  /** Checks the section whose line was just read. */
  #isSectionGood(): boolean {
    const { bytes, index, itemOffset, path } = this.#reader;
    const line = this.#line;
    const at = index[0]! - 1;
    if (line.parse(bytes, at) === 0) return false;
    const start = itemOffset - line.sectionBytes;
    if (start < this.#goodEnd || (start > this.#goodEnd && this.#hasSwallowedLine(start))) return false;
    const isInMemory = line.sectionBytes <= at;
    const crc = isInMemory ? crc32(bytes.subarray(at - line.sectionBytes, at)) : crcOfRange(this.#files, path, start, itemOffset);
    // Bug switch checksums-are-not-compared: true.
    return (crc | 0) === line.crc;
  }

  #judgeEnd(isTorn: boolean): number | undefined {
    const { sizeBytes, itemOffset } = this.#reader;
    if (this.#goodEnd === sizeBytes) return undefined;
    if (this.#hasSwallowedLine(sizeBytes) || this.#hasSwallowedLine(sizeBytes, itemOffset)) {
      return this.#judgeFault('a command there reaches beyond its checksum', itemOffset);
    }
    // A power loss may happen to end a file behind a command, but then also at the end of a sector.
    const mayBeTorn = isTorn || sizeBytes % sectorBytes === 0;
    return this.#isLast && mayBeTorn && this.#findHole(sizeBytes) !== undefined ? this.#goodEnd : undefined;
  }

  /**
   * Whether a changed length has made a line before `end` a part of a value. That is the next section's line, or one whose section has the
   * beginning of the torn command. The sections of a log that is stored as a value begin inside of that value.
   */
  #hasSwallowedLine(end: number, tornOffset = this.#goodEnd): boolean {
    return searchLines(this.#files, this.#reader.path, tornOffset, end)
      .some(({ offset, sectionBytes }) => offset - sectionBytes >= this.#goodEnd && offset - sectionBytes <= tornOffset);
  }

  /** Returns the offset of the line of the section behind the last good one, or Infinity if that is not found up to shortly behind `end`. */
  #findSectionEnd(end: number): number {
    return searchLines(this.#files, this.#reader.path, this.#goodEnd, end + 2 * sectorBytes)
      .find(({ offset, sectionBytes }) => offset - sectionBytes === this.#goodEnd)?.offset ?? Infinity;
  }

  /** Judges a section in which something before `end` is wrong. */
  #judgeFault(reason: string, end: number, sectionEnd = this.#findSectionEnd(end)): number {
    const { path } = this.#reader;
    const hole = this.#isLast ? this.#findHole(end, sectionEnd) : undefined;
    const tellsOfSync = ({ offset, unsyncedBytes }: FoundLine): boolean => unsyncedBytes >= 0 && offset - unsyncedBytes > hole!;
    if (hole !== undefined && !searchLines(this.#files, path, hole).some(tellsOfSync)) return this.#goodEnd;
    throw new DamageError(
      `Bad file format reading the append only file ${path} at byte ${this.#goodEnd}: it is damaged, since ${reason}`,
      'Bring it back from a copy. If you have edited it, delete the first #CRC line behind each change. '
      + `To give up all writes from there on, make a backup of the directory, ${this.#isLast ? '' : 'empty the increments that follow, '}`
      + `then use: truncate -s ${this.#goodEnd} ${path}`);
  }

  /**
   * Returns the offset of the last zero in the first sector that looks unwritten, among those up to the one behind `end`.
   * Zeros that begin behind the section do not explain what is wrong in it.
   */
  #findHole(end: number, sectionEnd = end): number | undefined {
    const { path, sizeBytes } = this.#reader;
    let zeroCount = 0;
    for (const { offset, bytes } of chunksOf(this.#files, path, this.#goodEnd, end + 2 * sectorBytes)) {
      for (let i = 0; i < bytes.length; i++) {
        zeroCount = bytes[i] === 0 ? zeroCount + 1 : 0;
        const next = offset + i + 1;
        if (next - zeroCount >= sectionEnd) return undefined;
        if (zeroCount === 0 || (next % sectorBytes !== 0 && next !== sizeBytes)) continue;
        if (next === sizeBytes || zeroCount >= Math.min(holeBytesMin, next - this.#goodEnd)) return next - 1;
      }
    }
    return undefined;
  }
}
