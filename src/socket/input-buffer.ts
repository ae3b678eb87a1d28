/**
 * The bytes of a connection that could not be executed yet: a part of a command, or whole commands that wait.
 *
 * A connection needs no such memory while its commands arrive completely and are executed at once. A command that is announced as
 * large gets a growable SharedArrayBuffer of its size, which takes real memory only for the bytes that have arrived. The shard
 * borrows that same memory, so nothing in it is ever written over.
 */
import { copyBytes } from '../base/copy-bytes.ts';
import {
  giveMemoryBack, giveSharedMemoryBack, moveOut, ownBytes, takeMemory, takeSharedMemory,
} from './input-memory.ts';

const growthBytes = 1024 * 1024;
const pipelineBytes = 8 * 1024 * 1024;
const nothing = new Uint8Array(0);

export class InputBuffer {
  bytes: Uint8Array = nothing;
  start = 0;
  end = 0;
  #shared: SharedArrayBuffer | undefined;

  get length(): number {
    return this.end - this.start;
  }

  /** The size of the memory in bytes. */
  get capacityBytes(): number {
    return this.bytes.length;
  }

  /**
   * Appends bytes. `expectedBytes` is the least total length of the command at `start`, if it is known. Commands longer than
   * `sharedFromBytes` are put into shared memory.
   */
  append(source: Uint8Array, from: number, to: number, expectedBytes: number, sharedFromBytes: number): void {
    const total = this.length + to - from;
    const finalBytes = Math.max(expectedBytes, total);
    if (finalBytes > sharedFromBytes) this.#ensureShared(total, finalBytes);
    else this.#ensureSmall(total, finalBytes);
    copyBytes(this.bytes, this.end, source, from, to - from);
    this.end += to - from;
  }

  /** Drops everything before `position`. The memory is given back when nothing is left. */
  consume(position: number): void {
    const hasMoved = position > this.start;
    this.start = position;
    if (this.start === this.end) this.clear();
    else if (hasMoved && this.#shared !== undefined && this.length <= ownBytes) this.#moveTo(takeMemory(ownBytes));
  }

  clear(): void {
    this.start = 0;
    this.end = 0;
    if (this.#shared !== undefined || this.bytes.length > ownBytes) this.#replace(nothing);
  }

  /** Gives back the memory that an idle connection keeps for its next command. */
  releaseIfEmpty(): void {
    if (this.length === 0) this.#replace(nothing);
  }

  #replace(memory: Uint8Array): void {
    if (this.#shared !== undefined) giveSharedMemoryBack(this.#shared);
    else if (this.bytes !== nothing) giveMemoryBack(this.bytes);
    this.#shared = undefined;
    this.bytes = memory;
  }

  #ensureSmall(total: number, finalBytes: number): void {
    if (this.end + total - this.length <= this.bytes.length) return;
    this.#moveTo(total <= this.bytes.length && this.#shared === undefined ? this.bytes : takeMemory(finalBytes));
  }

  #ensureShared(total: number, expectedBytes: number): void {
    const shared = this.#shared;
    if (shared === undefined || shared.maxByteLength - this.start < expectedBytes) {
      // A command of many arguments shows its length only bit by bit. The memory doubles, so that the command is not copied for each,
      // and has room for further commands of a pipeline.
      const fresh = takeSharedMemory(committed(total, expectedBytes), shared === undefined ? expectedBytes : Math.max(expectedBytes, this.length * 2 + pipelineBytes));
      this.#moveTo(new Uint8Array(fresh, 0, fresh.byteLength));
      this.#shared = fresh;
    } else if (this.start + total > this.bytes.length) {
      const room = committed(this.start + total, shared.maxByteLength);
      shared.grow(room);
      this.bytes = new Uint8Array(shared, 0, room);
    }
  }

  #moveTo(target: Uint8Array): void {
    if (target === this.bytes) {
      target.copyWithin(0, this.start, this.end);
    } else {
      moveOut(target, 0, this.bytes, this.start, this.length);
      this.#replace(target);
    }
    this.end -= this.start;
    this.start = 0;
  }
}

function committed(total: number, limitBytes: number): number {
  return Math.min(limitBytes, Math.ceil(total / growthBytes) * growthBytes);
}
