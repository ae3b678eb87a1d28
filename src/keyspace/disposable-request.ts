/**
 * The large request that this thread executes, if nobody reads it afterwards. A string or a payload that is stored from
 * it gives its pages back while it is copied, so the process never holds it twice.
 */
import { assert } from '../base/assert.ts';
import { copyAndFree, freedRequestBytesMin } from '../base/spare-memory.ts';

/** A shorter value is not worth a system call. */
export const disposableBytesMin = 64 * 1024;

/** Keeps the limits while a value is stored in many steps (shard/load-relief.ts). */
export interface Relief {
  readonly makeRoom: (bytes: number) => void;
  /** Whether the command can still be refused, and would be if it took so many more bytes. */
  mayRefuse(bytes: number): boolean;
  /** Lets `store` take all the room that the data has left. Returns its result, or undefined if that is too little. */
  withAllRoom(store: () => number): number | undefined;
}

class DisposableRequest {
  relief: Relief | undefined;
  #bytes: Uint8Array | undefined;
  /** The end of the last value that has been moved. */
  #movedTo = 0;

  /** The request has `length` of these bytes. */
  begin(bytes: Uint8Array, length: number, relief: Relief): void {
    this.relief = relief;
    this.#bytes = length >= freedRequestBytesMin ? bytes : undefined;
    this.#movedTo = 0;
  }

  end(): void {
    this.#bytes = this.relief = undefined;
  }

  isIn(bytes: Uint8Array): boolean {
    return bytes === this.#bytes;
  }

  move(target: Uint8Array, targetOffset: number, offset: number, length: number): void {
    assert(offset >= this.#movedTo, 'a value is moved out of its request only once');
    this.#movedTo = offset + length;
    copyAndFree(target, targetOffset, this.#bytes!, offset, length);
  }
}

export const disposableRequest = new DisposableRequest();
