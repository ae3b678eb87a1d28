/**
 * HalfSipHash-1-3 with 32 bits of output (Aumasson and Bernstein, "SipHash: a fast short-input PRF";
 * the 32-bit variant is the one of their reference repository): a keyed hash, so that a client
 * cannot choose keys that collide.
 */
import { requestViews } from '../base/byte-views.ts';

export class KeyHash {
  readonly #seed0: number = 0;
  readonly #seed1: number = 0;

  /** The seed consists of two secret 32-bit words. */
  constructor(seed0: number, seed1: number) {
    this.#seed0 = seed0 | 0;
    this.#seed1 = seed1 | 0;
  }

  /** The int32 hash of `length` bytes from `offset`. */
  hash(bytes: Uint8Array, offset: number, length: number): number {
    return this.hashIn(requestViews.of(bytes), offset, length);
  }

  /** The same for a caller that has a view. */
  hashIn(view: DataView, offset: number, length: number): number {
    // Without `| 0` V8 adds in floating point here, which doubles the time for a short key.
    let v0 = this.#seed0 | 0;
    let v1 = this.#seed1 | 0;
    let v2 = v0 ^ 0x6c796765;
    let v3 = v1 ^ 0x74656462;
    const wordBytes = length & ~3;
    for (let at = 0; at < wordBytes; at = (at + 4) | 0) {
      const word = view.getInt32(offset + at, true);
      v3 ^= word;
      v0 = (v0 + v1) | 0;
      v1 = ((v1 << 5) | (v1 >>> 27)) ^ v0;
      v0 = (v0 << 16) | (v0 >>> 16);
      v2 = (v2 + v3) | 0;
      v3 = ((v3 << 8) | (v3 >>> 24)) ^ v2;
      v0 = (v0 + v3) | 0;
      v3 = ((v3 << 7) | (v3 >>> 25)) ^ v0;
      v2 = (v2 + v1) | 0;
      v1 = ((v1 << 13) | (v1 >>> 19)) ^ v2;
      v2 = (v2 << 16) | (v2 >>> 16);
      v0 ^= word;
    }
    let word = length << 24;
    if ((length & 2) !== 0) word |= view.getUint16(offset + wordBytes, true);
    if ((length & 1) !== 0) word |= view.getUint8(offset + length - 1) << ((length & 2) << 3);
    v3 ^= word;
    // The last word takes one round, and three more finish the hash.
    for (let round = 0; round < 4; round++) {
      v0 = (v0 + v1) | 0;
      v1 = ((v1 << 5) | (v1 >>> 27)) ^ v0;
      v0 = (v0 << 16) | (v0 >>> 16);
      v2 = (v2 + v3) | 0;
      v3 = ((v3 << 8) | (v3 >>> 24)) ^ v2;
      v0 = (v0 + v3) | 0;
      v3 = ((v3 << 7) | (v3 >>> 25)) ^ v0;
      v2 = (v2 + v1) | 0;
      v1 = ((v1 << 13) | (v1 >>> 19)) ^ v2;
      v2 = (v2 << 16) | (v2 >>> 16);
      if (round === 0) {
        v0 ^= word;
        v2 ^= 0xff;
      }
    }
    return v1 ^ v3;
  }
}
