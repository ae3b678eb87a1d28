/** A binary heap of nodes with their distances, the least on top. Where the greatest is wanted there, distances are stored below zero. */
const firstCapacity = 256;
/** A heap that was larger gives its memory back when it is cleared. */
const mostKept = 65_536;

export class DistanceHeap {
  #keys = new Float32Array(firstCapacity);
  #refs = new Int32Array(firstCapacity);
  length = 0;

  /** The least key. There has to be one. */
  get topKey(): number {
    return this.#keys[0]!;
  }

  clear(): void {
    this.length = 0;
    if (this.#keys.length <= mostKept) return;
    this.#keys = new Float32Array(firstCapacity);
    this.#refs = new Int32Array(firstCapacity);
  }

  push(key: number, ref: number): void {
    if (this.length === this.#keys.length) this.#grow();
    const [keys, refs] = [this.#keys, this.#refs];
    let at = this.length++;
    while (at > 0) {
      const parent = (at - 1) >>> 1;
      if (keys[parent]! <= key) break;
      keys[at] = keys[parent]!;
      refs[at] = refs[parent]!;
      at = parent;
    }
    keys[at] = key;
    refs[at] = ref;
  }

  /** Takes the entry with the least key out, and returns its ref. */
  pop(): number {
    const [keys, refs] = [this.#keys, this.#refs];
    const top = refs[0]!;
    const last = --this.length;
    const key = keys[last]!;
    let at = 0;
    for (;;) {
      let child = at * 2 + 1;
      if (child >= last) break;
      if (child + 1 < last && keys[child + 1]! < keys[child]!) child++;
      if (keys[child]! >= key) break;
      keys[at] = keys[child]!;
      refs[at] = refs[child]!;
      at = child;
    }
    keys[at] = key;
    refs[at] = refs[last]!;
    return top;
  }

  #grow(): void {
    const keys = new Float32Array(this.length * 2);
    const refs = new Int32Array(this.length * 2);
    keys.set(this.#keys);
    refs.set(this.#refs);
    this.#keys = keys;
    this.#refs = refs;
  }
}
