/** Memory for one value at a time, which is kept for ordinary sizes and collected soon for larger ones. */
import { noteShortLived } from './young-garbage.ts';

export const keptBytes: number = 256 * 1024;

export class ScratchBuffer {
  #kept: Buffer | undefined;

  /** Returns at least `bytes`, which are valid until the next call. */
  of(bytes: number): Buffer {
    if (bytes <= keptBytes) return (this.#kept ??= Buffer.allocUnsafeSlow(keptBytes));
    noteShortLived(bytes);
    return Buffer.allocUnsafeSlow(bytes);
  }
}
