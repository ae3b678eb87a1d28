/** A file for what must not stand in memory. It has no name, so it is gone however the process ends. */
import { randomUUID } from 'node:crypto';
import { closeSync, ftruncateSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reasonOf } from '../reason.ts';
import { CommandError } from '../usage.ts';
import type { LongString, Sink } from './resp-reader.ts';

/** A long value as DUMP gives it, which is read piece by piece. */
export interface LongPayload extends LongString {
  pieces(): Generator<Buffer>;
}

const pieceBytes = 2 ** 20;

export class Spool {
  sizeBytes = 0;
  #file: number | undefined;

  /** Throws CommandError. */
  append(bytes: Buffer): void {
    try {
      for (let at = 0; at < bytes.length;) at += writeSync(this.file, bytes, at, bytes.length - at, this.sizeBytes + at);
    } catch (error) {
      throw error instanceof CommandError ? error : unwritable(error);
    }
    this.sizeBytes += bytes.length;
  }

  get file(): number {
    if (this.#file !== undefined) return this.#file;
    const path = join(tmpdir(), `tessera-import-${randomUUID()}`);
    try {
      this.#file = openSync(path, 'wx+', 0o600);
    } catch (error) {
      throw unwritable(error);
    }
    unlinkSync(path);
    return this.#file;
  }

  /** Returns the bytes from `from` on, up to `to` or as many as make a piece. */
  read(from: number, to: number): Buffer {
    const piece = Buffer.allocUnsafe(Math.min(pieceBytes, to - from));
    return piece.subarray(0, readSync(this.file, piece, 0, piece.length, from));
  }

  *pieces(from: number, to: number): Generator<Buffer> {
    for (let at = from; at < to; at += pieceBytes) yield this.read(at, to);
  }

  clear(): void {
    if (this.sizeBytes > 0) ftruncateSync(this.file);
    this.sizeBytes = 0;
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file);
    this.#file = undefined;
  }
}

export function inPieces(payload: Buffer): LongPayload {
  return {
    byteLength: payload.length,
    *pieces() {
      for (let at = 0; at < payload.length; at += pieceBytes) yield payload.subarray(at, at + pieceBytes);
    },
  };
}

function unwritable(error: unknown): CommandError {
  return new CommandError(`cannot write a file in ${tmpdir()}: ${reasonOf(error)}. TMPDIR names another directory`, { cause: error });
}

/** Keeps a long string in a file of its own. Whoever gets the string closes that. */
export function spoolingSink(byteLength: number): Sink {
  const spool = new Spool();
  const payload: SpooledPayload = { byteLength, pieces: () => spool.pieces(0, byteLength), close: () => spool.close() };
  return { take: (piece) => spool.append(piece), end: () => payload };
}

export interface SpooledPayload extends LongPayload {
  close(): void;
}
