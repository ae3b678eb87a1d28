/**
 * A sequence lock: it guards plain shared memory that is read often and written seldom. Readers write nothing. They read at once, and find out
 * afterwards whether a writer was at work, so they have to cope with half-written memory until then. A reader that has failed takes the lock
 * and reads again, so nobody spins or starves.
 *
 *   int32 [0] the lock   [1] the version, odd while somebody writes
 */
import { fence } from './memory-order.ts';
import { lock, unlock } from './shared-lock.ts';

const lockWord = 0;
const versionWord = 1;

export class SequenceLock {
  static readonly byteLength = 8;
  readonly #words: Int32Array;

  constructor(buffer: SharedArrayBuffer, byteOffset: number) {
    this.#words = new Int32Array(buffer, byteOffset, SequenceLock.byteLength / 4);
  }

  /** Returns the version for `isValid`. */
  beginRead(): number {
    return Atomics.load(this.#words, versionWord);
  }

  /** Whether nobody has written since `beginRead`. */
  isValid(version: number): boolean {
    fence();
    return (version & 1) === 0 && Atomics.load(this.#words, versionWord) === version;
  }

  /** Keeps writers out until `unlock`. */
  lock(): void {
    lock(this.#words, lockWord);
  }

  unlock(): void {
    unlock(this.#words, lockWord);
  }

  beginWrite(): void {
    this.lock();
    Atomics.add(this.#words, versionWord, 1);
    fence();
  }

  endWrite(): void {
    Atomics.add(this.#words, versionWord, 1);
    this.unlock();
  }
}
