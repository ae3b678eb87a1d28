/**
 * What a shard has answered to its part of a batch: one stream of bytes, and where in it each run ends. Mostly all of it is one record, which is
 * delivered straight from the ring. What has to wait is copied, so that a shard never waits for another one or for a client.
 */
import { copyOf } from '../../base/copy-bytes.ts';
import { empty } from '../../base/empty.ts';
import { withRoom } from '../../base/with-room.ts';
import { replyWord, runEndBits } from '../../channel/records.ts';
import type { Ring } from '../../channel/ring.ts';
import type { Chunk as OutputChunk } from '../../socket/chunk-pool.ts';

export interface Receiver {
  append(source: Uint8Array, offset: number, length: number): void;
}

export interface ChunkReceiver extends Receiver {
  /** Takes a chunk over, with the reply in it. */
  appendChunk(chunk: OutputChunk): void;
  /** Takes bytes that never change, and so need no copy. */
  appendLasting?(bytes: Uint8Array): void;
  /** Takes a message that has a number (base/message-number.ts). */
  appendShared?(bytes: Uint8Array, length: number, number: number): void;
}

export const nobody: ChunkReceiver = { append: () => undefined, appendChunk: () => undefined };

const noBytes = new Uint8Array(0);

/** The payload of one record: bytes `start` to `end` of the stream, the first of which is `bytes[offset]`. */
class Chunk {
  bytes: Uint8Array = noBytes;
  offset = 0;
  start = 0;
  end = 0;
  /** The number of its bytes that have not been delivered. */
  left = 0;
  isInRing = false;

  deliver(from: number, to: number, receiver: Receiver): void {
    receiver.append(this.bytes, (this.offset + from - this.start) | 0, (to - from) | 0);
    this.left -= to - from;
  }

  keep(): void {
    if (!this.isInRing) return;
    this.bytes = this.left === 0 ? noBytes : copyOf(this.bytes, this.offset, this.offset + this.end - this.start);
    this.offset = 0;
    this.isInRing = false;
  }
}

export class PartReplies {
  /** The index of the part's request record, and the room that it takes in the lane. */
  record = 0;
  roomBytes = 0;
  /** The memory that is reserved for its writes. */
  reservedBytes = 0;
  isMarked = false;
  /** Whether the part has a slow command, behind which a command over several shards would hold up the others. */
  isSlow = false;
  isAnswered = false;
  /** Whether the part's messages come before its last record. */
  awaitsNews = false;
  /** For each client that gets push messages and begins in this part: its index in the batch, and the number of its first run. */
  readonly listeners: number[] = [];
  /** Whether a record has come, and the position in the shard's effect log that the newest has to wait for. */
  hasBegun = false;
  effectPosition = 0;
  /** Whether the part has been looked through for runs that a busy script keeps waiting. */
  isInspected = false;
  /** The number of runs that have ended. */
  endCount = 0;

  /** Where each of those ends in the stream, and its RunEnd bits. */
  #ends = new Float64Array(4);
  #flags = new Uint8Array(4);
  #newest = new Chunk();
  readonly #older: Chunk[] = [];

  /** Takes the reply record at `index`, which has to stay in its ring until `keep` is called. */
  take({ i32, u8 }: Ring, index: number): void {
    const start = this.#newest.end;
    const length = i32[index + replyWord.payloadBytes]!;
    const count = i32[index + replyWord.ends]!;
    if (this.#newest.left > 0) {
      this.#older.push(this.#newest);
      this.#newest = new Chunk();
    }
    const chunk = this.#newest;
    chunk.bytes = u8;
    chunk.offset = (index + replyWord.body) * 4;
    chunk.start = start;
    chunk.end = start + length;
    chunk.left = length;
    chunk.isInRing = true;
    if (this.endCount + count > this.#ends.length) this.#grow(this.endCount + count);
    for (let i = 0, at = (chunk.offset + length + 3) >> 2; i < count; i++, at++) {
      this.#ends[this.endCount] = start + (i32[at]! >> runEndBits);
      this.#flags[this.endCount++] = i32[at]! & ((1 << runEndBits) - 1);
    }
    this.hasBegun = true;
    this.effectPosition = i32[index + replyWord.effectPosition]!;
  }

  /** Returns the RunEnd bits of a run that has ended. */
  flagsOf(run: number): number {
    return this.#flags[run]!;
  }

  /** Returns the number of bytes that have come of a run's replies. */
  bytesOf(run: number): number {
    return run > this.endCount ? 0 : this.#endOf(run) - this.#startOf(run);
  }

  /** Delivers what has come of a run that has begun, but for its first `skipped` bytes. */
  deliver(run: number, skipped: number, receiver: Receiver): void {
    let from = this.#startOf(run) + skipped;
    const to = this.#endOf(run);
    const older = this.#older;
    for (let i = 0; i < older.length && from < to; i++) {
      const chunk = older[i]!;
      if (chunk.end <= from) continue;
      chunk.deliver(from, Math.min(to, chunk.end), receiver);
      from = chunk.end;
      if (chunk.left === 0) older.splice(i--, 1);
    }
    if (from < to) this.#newest.deliver(from, to, receiver);
  }

  /** Copies what is still in the ring and has not been delivered. */
  keep(): void {
    this.#newest.keep();
    for (let i = this.#older.length - 1; i >= 0 && this.#older[i]!.isInRing; i--) this.#older[i]!.keep();
  }

  clear(): void {
    this.roomBytes = this.reservedBytes = this.endCount = this.#newest.end = this.#newest.left = 0;
    this.isAnswered = this.awaitsNews = this.hasBegun = this.isInspected = false;
    this.#newest.isInRing = false;
    this.#newest.bytes = noBytes;
    empty(this.#older);
    empty(this.listeners);
  }

  #startOf(run: number): number {
    return run === 0 ? 0 : this.#ends[run - 1]!;
  }

  #endOf(run: number): number {
    return run < this.endCount ? this.#ends[run]! : this.#newest.end;
  }

  #grow(needed: number): void {
    this.#ends = withRoom(this.#ends, needed);
    this.#flags = withRoom(this.#flags, needed);
  }
}
