/**
 * Tells whether all links of a graph lead both ways, without looking for each one's way back: both ways of a link add the same secret number
 * to a sum without carries, where they cancel each other. No list may have a link twice.
 */
export class LinkBalance {
  readonly #hash: (bytes: Uint8Array) => number;
  readonly #link = new Int32Array(4);
  readonly #bytes = new Uint8Array(this.#link.buffer);
  #first = 0;
  #second = 0;

  /** `hash` has to be a keyed one, so that nobody can choose links whose numbers cancel each other. */
  constructor(hash: (bytes: Uint8Array) => number) {
    this.#hash = hash;
  }

  add(from: number, to: number, layer: number): void {
    const link = this.#link;
    link[0] = Math.min(from, to);
    link[1] = Math.max(from, to);
    link[2] = layer;
    link[3] = 0;
    this.#first ^= this.#hash(this.#bytes);
    link[3] = 1;
    this.#second ^= this.#hash(this.#bytes);
  }

  get isEven(): boolean {
    return this.#first === 0 && this.#second === 0;
  }
}
