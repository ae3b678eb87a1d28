/** XXH32 with the seed 0, the checksum of LZ4 frames, of bytes that come in pieces. */
const [prime1, prime2, prime3, prime4, prime5] = [0x9e3779b1, 0x85ebca77, 0xc2b2ae3d, 0x27d4eb2f, 0x165667b1];
const stripeBytes = 16;

export class Xxh32 {
  readonly #lanes = Int32Array.of(prime1 + prime2, prime2, 0, -prime1);
  /** The bytes behind the last whole stripe. */
  #rest = Buffer.alloc(0);
  #byteCount = 0;

  update(piece: Uint8Array): this {
    const bytes = Buffer.concat([this.#rest, piece]);
    const lanes = this.#lanes;
    const end = bytes.length - (bytes.length % stripeBytes);
    for (let at = 0; at < end; at += 4) {
      const lane = (at >> 2) & 3;
      lanes[lane] = Math.imul(rotate(lanes[lane]! + Math.imul(bytes.readInt32LE(at), prime2), 13), prime1);
    }
    this.#rest = bytes.subarray(end);
    this.#byteCount += piece.length;
    return this;
  }

  digest(): number {
    const [lanes, rest] = [this.#lanes, this.#rest];
    const merged = rotate(lanes[0]!, 1) + rotate(lanes[1]!, 7) + rotate(lanes[2]!, 12) + rotate(lanes[3]!, 18);
    let hash = (this.#byteCount < stripeBytes ? prime5 : merged) + this.#byteCount;
    let at = 0;
    for (; at + 4 <= rest.length; at += 4) {
      hash = Math.imul(rotate(hash + Math.imul(rest.readInt32LE(at), prime3), 17), prime4);
    }
    for (; at < rest.length; at++) hash = Math.imul(rotate(hash + Math.imul(rest[at]!, prime5), 11), prime1);
    hash = Math.imul(hash ^ (hash >>> 15), prime2);
    hash = Math.imul(hash ^ (hash >>> 13), prime3);
    return (hash ^ (hash >>> 16)) >>> 0;
  }
}

function rotate(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits));
}
