/** Tells a receiver behind a slow link or disk, for which compression saves time, from one that pauses now and then. */
import { snapshotPausingBytes } from '../../base/capacities.ts';

/** The verdict changes when so many batches in a row contradict it. */
const batchesToChange = 32;

export class ReceiverPace {
  #isSlow = false;
  #contraryCount = 0;

  /** Has to be asked once for each batch, with the bytes that wait for the receiver. */
  isSlow(pendingBytes: number): boolean {
    const isBehind = pendingBytes > snapshotPausingBytes / 2;
    this.#contraryCount = isBehind === this.#isSlow ? 0 : this.#contraryCount + 1;
    if (this.#contraryCount === batchesToChange) {
      this.#isSlow = isBehind;
      this.#contraryCount = 0;
    }
    return this.#isSlow;
  }
}
