/** Tells whether V8 is busy compiling for this thread, whose code is then slower than it will be in a moment. */
import { v8 } from './lazy-modules.ts';

/** A warm thread gets less than this between two looks, and one that has just lost its optimized code several times as much. */
const compilingBytesMin = 48 * 1024;

export class CodeGrowth {
  #usedBytes = Infinity;

  /** Returns whether much machine code has been added since the last call. A thread calls this ten times a second. */
  isCompiling(): boolean {
    const beforeBytes = this.#usedBytes;
    this.#usedBytes =
      v8()
        .getHeapSpaceStatistics()
        .find((space) => space.space_name === 'code_space')?.space_used_size ?? 0;
    return this.#usedBytes - beforeBytes >= compilingBytesMin;
  }
}
