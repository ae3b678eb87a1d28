/** Memory for one value at a time. It is kept for good for ordinary sizes, and for megabytes while it is in use. */
import { addPool, freeBuffer, type Pool } from './spare-memory.ts';
import { noteShortLived } from './young-garbage.ts';

export const keptBytes: number = 256 * 1024;
/** Only the pages that a value has touched are resident. A larger value gets memory of its own. */
const largeBytes = 5 * 2 ** 20;

export class ScratchBuffer implements Pool {
  #kept: Buffer | undefined;
  #large: Buffer | undefined;
  #isLargeUsed = false;

  constructor() {
    addPool(this);
  }

  /** Returns at least `bytes`, which are valid until the next call. */
  of(bytes: number): Buffer {
    if (bytes <= keptBytes) return (this.#kept ??= Buffer.allocUnsafeSlow(keptBytes));
    if (bytes > largeBytes) {
      noteShortLived(bytes);
      return Buffer.allocUnsafeSlow(bytes);
    }
    this.#isLargeUsed = true;
    return (this.#large ??= Buffer.allocUnsafeSlow(largeBytes));
  }

  dropUnused(): void {
    if (this.#large !== undefined && !this.#isLargeUsed) {
      freeBuffer(this.#large);
      this.#large = undefined;
    }
    this.#isLargeUsed = false;
  }
}
