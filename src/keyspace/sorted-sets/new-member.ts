/**
 * A member that is to be put into a sorted set, with its score: one value through all layers. Whoever puts members has one and
 * fills it anew for each, so that nothing is allocated.
 */
import type { Float } from '../../base/float.ts';

const noBytes = new Uint8Array(0);

export class NewMember {
  score: Float = 0;
  /** The member is the `length` bytes of `bytes` from `offset` on. */
  bytes: Uint8Array = noBytes;
  offset = 0;
  length = 0;

  of(score: number, bytes: Uint8Array, offset: number, length: number): this {
    this.score = score;
    this.bytes = bytes;
    this.offset = offset;
    this.length = length;
    return this;
  }

  /** Forgets the bytes, whose memory could otherwise not be freed. */
  clear(): void {
    this.bytes = noBytes;
  }
}
