/** Tells a steady stream of messages, to one channel or from one client, in which a new subscriber cannot count on any single one. */
import { keySlot } from '../base/crc16.ts';
import type { Request } from '../protocol/request.ts';

const hashCount = 4096;
/** A channel or a client is busy after so many messages without a pause of a whole tick. */
const channelMessagesMin = 32;
const clientMessagesMin = 250;

export class BusyChannels {
  /** By the hash of a channel and then by that of a client, the number of messages in a row, and the tick of the last. */
  readonly #counts = new Uint8Array(2 * hashCount);
  readonly #lastTicks = new Float64Array(2 * hashCount);
  #tick = 0;

  /** Counts a PUBLISH of the client at a position, and returns whether that or the channel is busy. */
  note(position: number, request: Request): boolean {
    const isChannelBusy = this.#count(hashOfChannel(request), channelMessagesMin);
    return this.#count(hashOfClient(position), clientMessagesMin) || isChannelBusy;
  }

  /** Returns the same, and counts nothing. */
  isBusy(position: number, request: Request): boolean {
    const isClientBusy = this.#countOf(hashOfClient(position)) === clientMessagesMin;
    return isClientBusy || this.#countOf(hashOfChannel(request)) === channelMessagesMin;
  }

  #countOf(hash: number): number {
    return this.#tick - this.#lastTicks[hash]! > 1 ? 0 : this.#counts[hash]!;
  }

  #count(hash: number, messagesMin: number): boolean {
    const count = this.#countOf(hash);
    this.#lastTicks[hash] = this.#tick;
    this.#counts[hash] = Math.min(count + 1, messagesMin);
    return count === messagesMin;
  }

  tick(): void {
    this.#tick++;
  }

  /** Has all count as if they had paused. */
  clear(): void {
    this.#tick += 2;
  }
}

function hashOfChannel(request: Request): number {
  return keySlot(request.bytes, request.offset(1), request.length(1)) % hashCount;
}

function hashOfClient(position: number): number {
  return hashCount + (position % hashCount);
}
