/**
 * Keeps a trickle of old garbage from adding up. V8 waits until a heap has grown by half (src/node-options.txt). Clients that come and go
 * and code that is compiled anew take many minutes for that, in each thread, and the pages then stay with the process.
 *
 * `gc()` would stop the thread for a whole collection. A measurement of memory has V8 begin its usual one, which marks in the background. That
 * happens 10 to 20 seconds later, unless there has been one by then, so work that makes much garbage gets no further collections.
 */
import { vm } from './lazy-modules.ts';

/** A collection is asked for when old objects have grown by so many bytes and by this share. */
const [growthBytesMin, growthShareMin] = [2 * 2 ** 20, 1 / 16];

export class OldGarbage {
  readonly #collectSoon: () => Promise<unknown>;
  /** The least size since the last collection that was asked for. */
  #leastBytes = Infinity;
  #isWaiting = false;

  constructor(collectSoon: () => Promise<unknown> = () => vm().measureMemory()) {
    this.#collectSoon = collectSoon;
  }

  /** Takes the size of the thread's old objects and code, dead ones included. */
  note(usedBytes: number): void {
    this.#leastBytes = Math.min(this.#leastBytes, usedBytes);
    if (usedBytes - this.#leastBytes >= Math.max(growthBytesMin, this.#leastBytes * growthShareMin)) this.collect();
  }

  /** Asks for a collection, unless one is pending. */
  collect(): void {
    if (this.#isWaiting) return;
    this.#isWaiting = true;
    void this.#collectSoon().then(this.#startOver, this.#startOver);
  }

  readonly #startOver = (): void => {
    this.#isWaiting = false;
    this.#leastBytes = Infinity;
  };
}

/** This thread's. */
export const oldGarbage: OldGarbage = new OldGarbage();
