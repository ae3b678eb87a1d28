/** Tells the channels of a steady stream of messages, in which a new subscriber cannot count on any single one. Channels are known by a hash. */
import { keySlot } from '../base/crc16.ts';
import type { Request } from '../protocol/request.ts';

const hashCount = 4096;
/** A channel is busy after so many messages without a pause of a whole tick. */
const messagesMin = 32;

export class BusyChannels {
  /** By hash, the number of messages in a row, and the tick of the last. */
  readonly #counts = new Uint8Array(hashCount);
  readonly #lastTicks = new Float64Array(hashCount);
  #tick = 0;

  /** Counts a PUBLISH, and returns whether its channel is busy. */
  note(request: Request): boolean {
    const hash = keySlot(request.bytes, request.offset(1), request.length(1)) % hashCount;
    const count = this.#tick - this.#lastTicks[hash]! > 1 ? 0 : this.#counts[hash]!;
    this.#lastTicks[hash] = this.#tick;
    this.#counts[hash] = Math.min(count + 1, messagesMin);
    return count === messagesMin;
  }

  tick(): void {
    this.#tick++;
  }

  /** Has all channels count as if they had paused. */
  clear(): void {
    this.#tick += 2;
  }
}
