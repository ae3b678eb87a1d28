/**
 * Finds where the elements of an RDB file (described in rdb-writer.ts) end while the file is read chunk by chunk, and says why a
 * file cannot be loaded.
 */
import { noteShortLived } from '../../base/young-garbage.ts';
import { endOfFile, type FileWindow } from '../file-window.ts';
import { DamageError, PersistenceError } from '../persistence-error.ts';
import { BadFormatError } from './bad-format.ts';
import { RdbReader } from './rdb-reader.ts';
import { type ShapePart, type ShapeSource, skipParts, textScoreMax } from './value-shapes.ts';

const oneString = ['string'] as const;

/** Whether the file is a snapshot, part of a log, or what a primary sends, which decides the advice how to write it anew. */
export type RdbOrigin = 'dump' | 'log' | 'primary';

/** A position in a file. */
export interface RdbPlace {
  readonly path: string;
  readonly offset: number;
  readonly origin: RdbOrigin;
}

/**
 * Returns the error for a file with something that cannot be loaded. `remedy` is what has to be done on the server that wrote
 * the file before it is written anew, and `otherwise` another way out.
 */
export function unsupportedAt(place: RdbPlace, reason: string, remedy: string, otherwise: string): PersistenceError {
  const advice = place.origin === 'primary' ? `On the primary, ${remedy}`
    : `On the server that wrote the file, ${remedy} and run ${place.origin === 'dump' ? 'SAVE' : 'BGREWRITEAOF'}, then start again with the new file`;
  return new PersistenceError(`${findingAt(place, reason)}. ${advice}${otherwise}`);
}

function findingAt({ path, offset }: Omit<RdbPlace, 'origin'>, reason: string): string {
  return `${path} cannot be loaded: at byte ${offset} ${reason}`;
}

export class RdbScanner implements ShapeSource {
  readonly window: FileWindow;
  /** Whether the file has a newer version of the format than is known whole. */
  isNewer = false;
  readonly #origin: RdbOrigin;

  constructor(window: FileWindow, origin: RdbOrigin) {
    this.window = window;
    this.#origin = origin;
  }

  skip(parts: readonly ShapePart[]): void {
    skipParts(this, parts);
  }

  /** A copy of the bytes of some parts. */
  copy(parts: readonly ShapePart[]): Buffer {
    return this.copyWith(() => this.skip(parts), 0, 0);
  }

  /** A copy of the bytes that `skip` reads past, with room before and behind them. */
  copyWith(skip: () => void, roomBefore: number, roomBehind: number): Buffer {
    const from = this.window.offset;
    skip();
    return this.copyFrom(from, roomBefore, roomBehind);
  }

  /** A copy of the bytes that have been passed since the file offset `from`, with room before and behind them. */
  copyFrom(from: number, roomBefore: number, roomBehind: number): Buffer {
    const { window } = this;
    noteShortLived(window.offset - from);
    const copied = Buffer.allocUnsafe(roomBefore + window.offset - from + roomBehind);
    window.copyPassed(from, copied, roomBefore);
    return copied;
  }

  /** The next string. */
  string(): Uint8Array {
    const bytes = this.copy(oneString);
    const isShort = bytes[0]! < 64;
    return isShort ? bytes.subarray(1) : this.decode(bytes, (reader) => reader.string());
  }

  /** Decodes bytes that `copy` has returned. */
  decode<T>(bytes: Uint8Array, decode: (reader: RdbReader) => T): T {
    return decode(new RdbReader(bytes, 0, bytes.length));
  }

  count(): number {
    return this.#countFrom(this.window.byte());
  }

  /** Turns an error met while reading into one that tells the operator what it means. */
  explain(error: unknown): unknown {
    if (error === endOfFile) return this.damaged('it ends too early');
    return error instanceof BadFormatError ? this.malformed(`it breaks the rule that ${error.message}`) : error;
  }

  damaged(reason: string): DamageError {
    const tool = this.#origin === 'log' ? 'redis-check-aof' : 'redis-check-rdb';
    const remedy = `The file is damaged: bring it back from a copy. ${tool} ${this.window.path} shows what is left of it`;
    return new DamageError(findingAt(this.window, reason), remedy);
  }

  /** Returns the error for bytes that break the format as it is known, which a newer version may allow. */
  malformed(reason: string): PersistenceError {
    if (!this.isNewer) return this.damaged(reason);
    return this.unknown(`${reason}, and the file's format is newer than this server`);
  }

  compressed(program: string): PersistenceError {
    const { path } = this.window;
    return new PersistenceError(`${path} cannot be loaded, since it is compressed with ${program}: unpack it first`);
  }

  unknown(reason: string): PersistenceError {
    return this.#refusal(reason, this.#origin === 'log' ? 'On the server that wrote the file, set aof-use-rdb-preamble to no and run BGREWRITEAOF, then start again'
      : 'A newer version of this server may know it');
  }

  unsupported(reason: string, remedy: string, otherwise = ''): PersistenceError {
    const { path, offset } = this.window;
    return unsupportedAt({ path, offset, origin: this.#origin }, reason, remedy, otherwise);
  }

  #refusal(reason: string, advice: string): PersistenceError {
    return new PersistenceError(`${findingAt(this.window, reason)}. ${advice}`);
  }

  skipCount(): void {
    this.count();
  }

  skipBytes(count: number): void {
    this.window.skip(count);
  }

  skipScore(): void {
    const length = this.window.byte();
    if (length <= textScoreMax) this.window.skip(length);
  }

  skipString(): void {
    const { window } = this;
    const first = window.byte();
    if (first >>> 6 !== 3) return window.skip(this.#countFrom(first));
    const form = first & 63;
    if (form > 3) throw this.malformed('a string has an encoding that is not known');
    if (form < 3) return window.skip(1 << form);
    const compressedBytes = this.count();
    this.count();
    window.skip(compressedBytes);
  }

  #countFrom(first: number): number {
    const { window } = this;
    if (first < 0x40) return first;
    if (first < 0x80) return ((first & 63) << 8) | window.byte();
    if (first > 0x81) throw this.malformed('a count has a form that is not known');
    const length = first === 0x80 ? 4 : 8;
    window.skip(length);
    const bytes = Buffer.from(window.bytes.buffer, window.at - length, length);
    return length === 4 ? bytes.readUInt32BE() : Number(bytes.readBigUInt64BE());
  }
}
