/**
 * A set of documents that may also hold a few others: a bit for each hash. An intersection fills one from a list and passes its candidates
 * through it, which takes a few nanoseconds where a look at a document takes a cache miss.
 */
const bitsPerDocument = 16;
const spread = 0x9e37_79b1;

export class Sieve {
  readonly #words: Int32Array;
  readonly #shift: number = 0;

  constructor(count: number) {
    this.#shift = Math.clz32(Math.max(32, count * bitsPerDocument) - 1);
    this.#words = new Int32Array(2 ** (27 - this.#shift));
  }

  /** Adds every `stride`th word from one Int32 index up to another. */
  addAll(i32: Int32Array, from: number, to: number, stride: number): void {
    const [words, shift] = [this.#words, this.#shift];
    for (let at = from; at < to; at += stride) {
      const bit = Math.imul(i32[at]!, spread) >>> shift;
      words[bit >>> 5]! |= 1 << bit;
    }
  }

  /** Returns the index of the first such word that may be in the set, or one that is at least `to`. */
  findIn(i32: Int32Array, from: number, to: number, stride: number): number {
    const [words, shift] = [this.#words, this.#shift];
    let at = from;
    for (; at < to; at += stride) {
      const bit = Math.imul(i32[at]!, spread) >>> shift;
      if ((words[bit >>> 5]! & (1 << bit)) !== 0) break;
    }
    return at;
  }
}
