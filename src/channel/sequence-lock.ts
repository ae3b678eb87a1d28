/**
 * A sequence lock: it guards plain shared memory that is read often and written seldom. Readers write nothing. They read at once, and find out
 * afterwards whether a writer was at work, so they have to cope with half-written memory until then. A reader that has failed takes the lock
 * and reads again, so nobody spins or starves.
 *
 *   int32 [0] the lock   [1] the version, odd while somebody writes
 */
import { fence } from './memory-order.ts';
import { locked } from './shared-lock.ts';

const lockWord = 0;
const versionWord = 1;

export class SequenceLock {
  readonly #words: Int32Array;

  constructor(words: Int32Array) {
    this.#words = words;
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

  /** Keeps writers out during the work. */
  locked<Result>(work: () => Result): Result {
    return locked(this.#words, lockWord, work);
  }

  write(change: () => void): void {
    this.locked(() => {
      Atomics.add(this.#words, versionWord, 1);
      fence();
      try {
        change();
      } finally {
        Atomics.add(this.#words, versionWord, 1);
      }
    });
  }
}
