/**
 * A set of documents that may also hold a few others: a bit for each hash. An intersection fills one from a list and passes its candidates
 * through it, which takes a few nanoseconds where a look at a document takes a cache miss.
 */
const bitsPerDocument = 16;
const spreads = [0x9e37_79b1, 0x85eb_ca6b].map((factor) => factor | 0);

export class Sieve {
  readonly #words: Int32Array;
  readonly #shift: number = 0;
  readonly #spread: number = 0;
  readonly #gate: Sieve | undefined;

  /** Only the documents that pass `gate` are added. It has another hash, so that its mistakes are not repeated. */
  constructor(count: number, gate?: Sieve) {
    this.#spread = spreads[gate === undefined ? 0 : 1]!;
    this.#gate = gate;
    this.#shift = Math.clz32(Math.max(32, count * bitsPerDocument) - 1);
    this.#words = new Int32Array(2 ** (27 - this.#shift));
  }

  /** Adds every `stride`th word from one Int32 index up to another. */
  addAll(i32: Int32Array, from: number, to: number, stride: number): void {
    const [words, shift, spread] = [this.#words, this.#shift, this.#spread];
    for (let at = from; at < to; at += stride) {
      if (this.#gate !== undefined && (at = this.#gate.findIn(i32, at, to, stride)) >= to) return;
      const bit = Math.imul(i32[at]!, spread) >>> shift;
      words[bit >>> 5]! |= 1 << bit;
    }
  }

  /** Returns the index of the first such word that may be in the set, or one that is at least `to`. */
  findIn(i32: Int32Array, from: number, to: number, stride: number): number {
    const [words, shift, spread] = [this.#words, this.#shift, this.#spread];
    let at = from;
    for (; at < to; at += stride) {
      const bit = Math.imul(i32[at]!, spread) >>> shift;
      if ((words[bit >>> 5]! & (1 << bit)) !== 0) break;
    }
    return at;
  }
}
