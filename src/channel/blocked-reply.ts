/** What a shard tells a door in the place of a reply when it blocks a client: two float64, as they are in memory. */
import { copyBytes } from '../base/copy-bytes.ts';

export class BlockedReply {
  readonly #floats = new Float64Array(2);
  readonly bytes = new Uint8Array(this.#floats.buffer);
  #filledBytes = 0;

  /** 0 is for ever. */
  get timeoutMs(): number {
    return this.#floats[0]!;
  }

  /** The cursor that the command has come to, if it has one. */
  get cursor(): number | undefined {
    return Number.isNaN(this.#floats[1]) ? undefined : this.#floats[1];
  }

  set(timeoutMs: number, cursor = NaN): this {
    this.#floats[0] = timeoutMs;
    this.#floats[1] = cursor;
    return this;
  }

  /** Takes the next piece of one. */
  append(source: Uint8Array, offset: number, length: number): void {
    copyBytes(this.bytes, this.#filledBytes, source, offset, length);
    this.#filledBytes = (this.#filledBytes + length) % this.bytes.length;
  }
}
