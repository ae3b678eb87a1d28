/** Memory for one value at a time, which is kept for ordinary sizes and collected soon for larger ones. */
import { scavenge } from './young-garbage.ts';

const keptBytes = 256 * 1024;
/** V8 would let tens of megabytes of dead buffers gather in one transaction, beyond the process's reserve. */
const garbageBytesMax = 4 * 2 ** 20;

let garbageBytes = 0;

export class ScratchBuffer {
  #kept: Buffer | undefined;

  /** Returns at least `bytes`, which are valid until the next call. */
  of(bytes: number): Buffer {
    if (bytes <= keptBytes) return (this.#kept ??= Buffer.allocUnsafeSlow(keptBytes));
    if (garbageBytes > garbageBytesMax) {
      garbageBytes = 0;
      scavenge();
    }
    garbageBytes += bytes;
    return Buffer.allocUnsafeSlow(bytes);
  }
}
