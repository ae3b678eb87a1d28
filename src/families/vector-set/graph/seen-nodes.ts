/** The nodes that a search has met: a table with open addressing, which costs the same however many nodes there are. */
const leastCapacity = 4096;
const mostKept = 2 ** 18;
const spread = 0x9e37_79b1;

export class SeenNodes {
  #slots = new Int32Array(leastCapacity);
  #shift = 32 - Math.log2(leastCapacity);
  #count = 0;

  clear(): void {
    if (this.#slots.length > mostKept) this.#resize(leastCapacity);
    else if (this.#count > 0) this.#slots.fill(0);
    this.#count = 0;
  }

  /** Adds a node. Returns false if it was there. */
  add(node: number): boolean {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let at = Math.imul(node, spread) >>> this.#shift;
    for (let other = slots[at]!; other !== 0; other = slots[at]!) {
      if (other === node) return false;
      at = (at + 1) & mask;
    }
    slots[at] = node;
    if (++this.#count * 2 > slots.length) this.#grow();
    return true;
  }

  #grow(): void {
    const old = this.#slots;
    this.#resize(old.length * 2);
    this.#count = 0;
    for (const node of old) if (node !== 0) this.add(node);
  }

  #resize(capacity: number): void {
    this.#slots = new Int32Array(capacity);
    this.#shift = 32 - Math.log2(capacity);
  }
}
