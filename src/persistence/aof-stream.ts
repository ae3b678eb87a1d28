/**
 * The commands of a multi-part append-only file in order, with their database. SELECT, MULTI, EXEC
 * and annotations are understood here and not passed on. A transaction is looked through up to its
 * EXEC before its first command is passed on, so that one without an end never half happens; that
 * costs a second reading of it and no memory.
 *
 * Only the last file may end inside an item or a transaction, and only if `loadTruncated`: `torn`
 * then says where the whole part ends.
 */
import { keySlot } from '../base/crc16.ts';
import { ChecksumLine } from '../effects/checksum-line.ts';
import { AofReader } from './aof-reader.ts';
import type { Files } from './files.ts';
import type { KeyLoader, KeyTarget } from './key-loader.ts';
import type { CheckedEnd } from './log-end.ts';
import { DamageError, PersistenceError } from './persistence-error.ts';
import type { FoundKey } from './rdb/found-key.ts';
import { LeftOut } from './rdb/left-out.ts';
import { RdbAofReader } from './rdb-aof-reader.ts';

/** A transaction of several shards as earlier releases wrote it: the log of each has all of it, behind a `#TX` line. */
export interface SharedTransaction {
  readonly id: number;
  readonly participants: readonly number[];
  /** The offset of its annotation in its file. */
  readonly offset: number;
  /** The database that is selected before the transaction. */
  readonly db: number;
}

export interface TornTail {
  readonly path: string;
  /** Where the whole part of the file ends. */
  readonly offset: number;
  readonly droppedBytes: number;
}

export interface StreamOptions {
  readonly loadTruncated: boolean;
  /** The number of bytes that are read at once. */
  readonly chunkBytes?: number;
  /** Where what is left out of parts in RDB format is noted. */
  readonly leftOut?: LeftOut;
  /** Annotations other than `#TX` and `#CRC` are passed on too, with `argc` 0 and their text as the first pair of `index`. */
  readonly passesAnnotations?: boolean;
}

export class AofStream {
  db = 0;
  /** The transaction to which the command last read belongs, if any: the same object for all its commands. */
  transaction: SharedTransaction | undefined;
  torn: TornTail | undefined;
  fileIndex = 0;
  /** The offset at which the last file ends, without a torn tail. It is known once `next` has returned false. */
  endOffset = 0;
  /** What the checksum lines that have been passed in the present file say. They are verified before (increment-check.ts). */
  checked: CheckedEnd = { checkedOffset: 0, syncedOffset: 0 };
  readonly leftOut: LeftOut;
  readonly #line = new ChecksumLine();
  readonly #files: Files;
  readonly #paths: readonly string[];
  readonly #options: StreamOptions;
  #reader: AofReader;
  /** File offset behind the EXEC of the transaction being passed on, 0 outside. */
  #transactionEnd = 0;
  /** The database that is selected at that EXEC. */
  #dbAtEnd = 0;
  #finishedBytes = 0;

  /** `paths` are at least one file, in order. */
  constructor(files: Files, paths: readonly string[], options: StreamOptions) {
    this.#files = files;
    this.#paths = paths;
    this.#options = options;
    this.leftOut = options.leftOut ?? new LeftOut();
    this.#reader = this.#open(0);
  }

  close(): void {
    this.#reader.close();
  }

  /** Returns a reader of the keys in RDB format with which the files begin, if they do. Those that it leaves come as commands. */
  keyLoader(target: KeyTarget): KeyLoader | undefined {
    return this.#reader instanceof RdbAofReader ? this.#reader.keyLoader(target) : undefined;
  }

  /** The command last read: `argc` pairs (offset, length) into `bytes`, until the next call. */
  get bytes(): Uint8Array {
    return this.#reader.bytes;
  }

  get index(): Int32Array {
    return this.#reader.index;
  }

  get argc(): number {
    return this.#reader.argc;
  }

  /** Returns the key that the command last read makes, if its value has stayed in the file. It has no words then. */
  largeKey(): FoundKey | undefined {
    const found = this.#reader.largeKey;
    if (found === undefined) return undefined;
    found.db = this.db;
    found.slot = keySlot(found.key, found.keyAt, found.keyBytes);
    found.offset = this.offset;
    return found;
  }

  /** The bytes of the command last read, as a client would send it; valid until the next call. */
  get request(): Uint8Array {
    return this.#reader.item;
  }

  commandIs(name: string): boolean {
    return this.#reader.argumentIs(0, name);
  }

  argument(i: number): string {
    return this.#reader.argument(i);
  }

  /** An error that names the command last read. */
  corrupt(reason: string): PersistenceError {
    return this.#reader.corrupt(reason);
  }

  /** The file that is being read. */
  get path(): string {
    return this.#reader.path;
  }

  /** What a part in RDB format has said so far of its place in replication. */
  get facts(): Readonly<Record<string, string>> {
    return this.#reader instanceof RdbAofReader ? this.#reader.facts : {};
  }

  /** File offset of the command last read. */
  get commandOffset(): number {
    return this.#reader.itemOffset;
  }

  /** File offset of the next item. */
  get offset(): number {
    return this.#reader.offset;
  }

  /** The number of bytes read so far, of all files together. */
  get readBytes(): number {
    return this.#finishedBytes + this.#reader.offset;
  }

  /** Goes on at `offset` of file `fileIndex`, outside of transactions, with `db` selected. */
  seek(fileIndex: number, offset: number, db: number): void {
    if (fileIndex !== this.fileIndex) this.#goTo(fileIndex);
    this.#reader.seek(offset);
    this.db = db;
    this.transaction = undefined;
    this.#transactionEnd = 0;
  }

  /** Skips the rest of the transaction to which the command last read belongs, if there is one. */
  skipTransaction(): void {
    if (this.#transactionEnd !== 0) this.seek(this.fileIndex, this.#transactionEnd, this.#dbAtEnd);
  }

  /** Reads the next command; false at the end of the last file. */
  next(): boolean {
    for (;;) {
      const start = this.#reader.offset;
      const item = this.#reader.next();
      if (item === 'command') {
        if (this.#reader.argumentIs(0, 'SELECT')) this.db = this.#selected();
        else if (this.#reader.argumentIs(0, 'MULTI')) this.#multi(start, undefined);
        else if (this.#reader.argumentIs(0, 'EXEC')) this.#exec();
        else return true;
      } else if (item === 'annotation') {
        if (this.#reader.annotationBegins('TX:')) this.#sharedTransaction(start);
        else if (this.#reader.annotationBegins('CRC:')) this.#noteChecksum();
        else if (this.#options.passesAnnotations === true) return true;
      } else if (item === 'torn') {
        this.#tear(start);
      } else if (!this.#nextFile()) {
        return false;
      }
    }
  }

  #noteChecksum(): void {
    const { bytes, index, itemOffset, offset } = this.#reader;
    const line = this.#line;
    this.checked.checkedOffset = offset;
    if (line.parse(bytes, index[0]! - 1) === 0 || line.unsyncedBytes < 0) return;
    // A line that finds all synced is synced at once itself (log-end.ts).
    this.checked.syncedOffset = line.unsyncedBytes === 0 ? offset : Math.max(0, itemOffset - line.unsyncedBytes);
  }

  /** Returns the database of the SELECT that was just read. */
  #selected(): number {
    const db = this.#reader.argc === 2 ? Number(this.#reader.argument(1)) : -1;
    if (!Number.isInteger(db) || db < 0) throw this.corrupt('SELECT names no database');
    return db;
  }

  /**
   * Looks through the transaction whose MULTI was just read. The reader is then at the first command after MULTI, or at the end
   * of the file if there is no EXEC.
   */
  #multi(start: number, shared: { id: number; participants: number[] } | undefined): void {
    if (this.#transactionEnd !== 0) throw this.corrupt('MULTI inside a transaction');
    const reader = this.#reader;
    const bodyOffset = reader.offset;
    this.#dbAtEnd = this.db;
    for (;;) {
      const item = reader.next();
      if (item === 'end' || item === 'torn') {
        this.#tear(start);
        return;
      }
      if (item === 'command' && reader.argumentIs(0, 'EXEC')) break;
      if (item === 'command' && reader.argumentIs(0, 'MULTI')) throw this.corrupt('MULTI inside a transaction');
      if (item === 'command' && reader.argumentIs(0, 'SELECT')) this.#dbAtEnd = this.#selected();
    }
    this.#transactionEnd = reader.offset;
    if (shared !== undefined) this.transaction = { ...shared, offset: start, db: this.db };
    reader.seek(bodyOffset);
  }

  #exec(): void {
    if (this.#transactionEnd === 0) throw this.corrupt('EXEC without MULTI');
    this.#transactionEnd = 0;
    this.transaction = undefined;
  }

  /** Handles the annotation `#TX:<id>:<shard>,<shard>…`, which belongs to the MULTI that follows. */
  #sharedTransaction(start: number): void {
    const text = this.#reader.annotation;
    const match = /^TX:([1-9]\d*):(\d+(?:,\d+)*)$/.exec(text);
    const id = Number(match?.[1]);
    if (match === null || !Number.isSafeInteger(id)) throw this.corrupt('a transaction annotation is malformed');
    const item = this.#reader.next();
    if (item === 'end') {
      // This is what redis-check-aof --fix leaves of a torn transaction.
      if (this.#isLastFile) this.#cutAt(start);
    } else if (item === 'torn') {
      this.#tear(start);
    } else if (item === 'command' && this.#reader.argumentIs(0, 'MULTI')) {
      this.#multi(start, { id, participants: match[2]!.split(',').map(Number) });
    } else {
      throw this.corrupt('a transaction annotation stands before MULTI');
    }
  }

  /** Notes that the file's whole part ends at `offset`, and leaves the reader at the end of the file. */
  #tear(offset: number): void {
    const { path } = this.#reader;
    if (!this.#isLastFile) {
      throw new DamageError(`The append only file ${path} ends inside a command, and more files follow it: it was cut off, so bring it back from a copy`);
    }
    if (!this.#options.loadTruncated) {
      throw new PersistenceError(
        `Unexpected end of file reading the append only file ${path} at byte ${offset}. You can: `
        + `1) make a backup of the file, then use redis-check-aof --fix ${path}; `
        + '2) or set the \'aof-load-truncated\' option to yes and start again',
      );
    }
    this.#cutAt(offset);
  }

  #cutAt(offset: number): void {
    const { path, sizeBytes } = this.#reader;
    this.torn = { path, offset, droppedBytes: sizeBytes - offset };
    this.#reader.seek(sizeBytes);
  }

  get #isLastFile(): boolean {
    return this.fileIndex === this.#paths.length - 1;
  }

  #nextFile(): boolean {
    if (this.#isLastFile) {
      this.endOffset = this.torn?.offset ?? this.#reader.offset;
      return false;
    }
    this.#finishedBytes += this.#reader.sizeBytes;
    this.#goTo(this.fileIndex + 1);
    this.db = 0;
    return true;
  }

  #goTo(fileIndex: number): void {
    const next = this.#open(fileIndex);
    this.#reader.close();
    this.#reader = next;
    this.fileIndex = fileIndex;
    this.checked = { checkedOffset: 0, syncedOffset: 0 };
  }

  #open(fileIndex: number): AofReader {
    const path = this.#paths[fileIndex]!;
    const { chunkBytes } = this.#options;
    const reader = new AofReader(this.#files, path, chunkBytes);
    if (!RdbAofReader.begins(reader)) return reader;
    reader.close();
    return new RdbAofReader(this.#files, path, { leftOut: this.leftOut, chunkBytes });
  }
}
