/**
 * Keeps chunks of a snapshot that shards had to write before the file can take them: some megabytes in memory, and the rest in a file without
 * a name. Where that file cannot be written they all stay in memory. Either way they are at most what the snapshot still lacks.
 * A slot migration keeps there what its destination is too slow for, and MIGRATE its payloads.
 */
import { closeSync, ftruncateSync, openSync, readSync, rmSync, writeSync } from 'node:fs';
import { spoolBytesMax } from '../../base/capacities.ts';

/** A chunk that is kept: its bytes, or their place in the file. */
export type Spooled = Buffer | { readonly offset: number; readonly length: number };

export class Spool {
  readonly #path: string;
  readonly #memoryBytesMax: number;
  #memoryBytes = 0;
  #file: number | undefined;
  #hasFailed = false;
  /** The size of the file, and how many of its bytes are not taken yet. */
  #fileBytes = 0;
  #untakenBytes = 0;
  #read = Buffer.alloc(0);

  /** The file has the name `path` for a moment, if it is needed. */
  constructor(path: string, memoryBytesMax = spoolBytesMax) {
    this.#memoryBytesMax = memoryBytesMax;
    this.#path = path;
  }

  put(chunk: Buffer): Spooled {
    const { length } = chunk;
    if (this.#memoryBytes + length > this.#memoryBytesMax && this.#write(chunk))
      return { offset: this.#fileBytes - length, length };
    this.#memoryBytes += length;
    return Buffer.from(chunk);
  }

  /** Returns the bytes of a chunk, once. They are valid until the next one is taken. Throws what the file system throws. */
  take(spooled: Spooled): Buffer {
    const bytes = this.read(spooled);
    if (spooled instanceof Uint8Array) {
      this.#memoryBytes -= bytes.length;
    } else if ((this.#untakenBytes -= bytes.length) === 0) {
      ftruncateSync(this.#file!);
      this.#fileBytes = 0;
    }
    return bytes;
  }

  /** Does the same, and keeps the chunk. */
  read(spooled: Spooled): Buffer {
    if (spooled instanceof Uint8Array) return spooled;
    const { length } = spooled;
    if (this.#read.length < length) this.#read = Buffer.allocUnsafeSlow(2 * length);
    for (let done = 0; done < length;) {
      const count = readSync(this.#file!, this.#read, done, length - done, spooled.offset + done);
      if (count === 0) throw new Error('a temporary file is shorter than what was written to it');
      done += count;
    }
    return this.#read.subarray(0, length);
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file);
    this.#file = undefined;
  }

  /** Appends a chunk to the file. Returns false if that cannot be written. */
  #write(chunk: Buffer): boolean {
    if (this.#hasFailed) return false;
    try {
      if (this.#file === undefined) {
        this.#file = openSync(this.#path, 'w+', 0o600);
        rmSync(this.#path);
      }
      for (let done = 0; done < chunk.length;) done += writeSync(this.#file, chunk, done, chunk.length - done, this.#fileBytes + done);
    } catch (error) {
      if (typeof (error as NodeJS.ErrnoException).errno !== 'number') throw error;
      this.#hasFailed = true;
      return false;
    }
    this.#fileBytes += chunk.length;
    this.#untakenBytes += chunk.length;
    return true;
  }
}
