/**
 * How far an effect log has come, in numbers that do not wrap. Its positions have 32 bits, which is enough within the
 * ring. But the disk may be gigabytes behind, and a reply may wait while gigabytes go by. So what outlasts the ring is
 * compared by lengths: the length at a position is that of the log up to there, and has the position as its low bits.
 */
import { OrderedFloats, readAfterAtomic } from '../channel/memory-order.ts';
import type { LogControl } from './log-control.ts';

const [consumedAt, durableAt] = [0, 1];

export class LogProgress {
  readonly #lengths: Float64Array;
  readonly #ordered: OrderedFloats;
  readonly #consumed: Int32Array;
  readonly #capacityBytes: number = 0;
  readonly #control: LogControl;

  /** `lengths` are two shared floats, and `consumed` begins with the log's word of that name. */
  constructor(lengths: Float64Array, consumed: Int32Array, capacityBytes: number, control: LogControl) {
    this.#consumed = consumed;
    this.#control = control;
    this.#lengths = lengths;
    this.#ordered = new OrderedFloats(lengths);
    this.#capacityBytes = capacityBytes;
  }

  /** Prepares the memory of a log that begins at a position. */
  format(position: number): void {
    this.#lengths.fill(position);
  }

  /** Returns the length at a position. One that is 4 GiB old counts as younger than it is, never as older. */
  lengthAt(position: number): number {
    const limit = this.#lengths[consumedAt]! + this.#capacityBytes;
    return limit - ((limit - position) >>> 0);
  }

  /** The length that is synced. */
  get durableLength(): number {
    return this.#ordered.get(durableAt);
  }

  /** Whether replies may rely on the file up to a position. Under `appendfsync always` it has to be synced. */
  isSaved(position: number): boolean {
    return this.#control.policy === 'always' ? this.isDurable(position) : this.isConsumed(position);
  }

  isConsumed(position: number): boolean {
    const aheadBytes = (position - readAfterAtomic(this.#consumed, 0)) | 0;
    return aheadBytes <= 0 || aheadBytes > this.#capacityBytes;
  }

  isDurable(position: number): boolean {
    return this.lengthAt(position) <= this.durableLength;
  }

  /** Has to be called before the writer learns of the room. */
  noteConsumed(position: number): void {
    this.#lengths[consumedAt]! += (position - this.#lengths[consumedAt]!) | 0;
  }

  setDurable(length: number): void {
    this.#ordered.set(durableAt, length);
  }
}
