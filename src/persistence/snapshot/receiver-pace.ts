/**
 * Tells a receiver behind a slow link or disk, for which compression saves time, from one that pauses now and then. It
 * counts as slow until it has shown otherwise, since each uncompressed byte is dear on a slow link.
 */
import { receiverJudgedBytes, snapshotPausingBytes } from '../../base/capacities.ts';
import type { Clock } from '../../base/clock.ts';

/** A slow receiver holds the snapshot up for longer within `receiverJudgedBytes` than it takes to compress them. */
const heldMsMax = 150;

export class ReceiverPace {
  isSlow = true;
  readonly #clock: Pick<Clock, 'uptimeMs'>;
  #pendingBytes = 0;
  #notedMs = 0;
  #takenBytes = 0;
  #heldMs = 0;

  constructor(clock: Pick<Clock, 'uptimeMs'>) {
    this.#clock = clock;
  }

  /** Has to be told each change of the bytes that wait for the receiver. */
  note(pendingBytes: number): void {
    const nowMs = this.#clock.uptimeMs();
    if (this.#pendingBytes > snapshotPausingBytes) this.#heldMs += nowMs - this.#notedMs;
    this.#takenBytes += Math.max(0, this.#pendingBytes - pendingBytes);
    this.#pendingBytes = pendingBytes;
    this.#notedMs = nowMs;
    if (this.#heldMs <= heldMsMax && this.#takenBytes < receiverJudgedBytes) return;
    this.isSlow = this.#heldMs > heldMsMax;
    this.#takenBytes = this.#heldMs = 0;
  }
}
