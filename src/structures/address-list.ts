/** A growable list of arena addresses. It is filled and cleared many times, and keeps its memory. */
const firstCapacity = 64;
const keptCapacity = 16_384;

export class AddressList {
  #items = new Int32Array(firstCapacity);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** The address at `index`, which is below `length`. */
  at(index: number): number {
    return this.#items[index]!;
  }

  push(addr: number): void {
    if (this.#length === this.#items.length) this.#grow();
    this.#items[this.#length++] = addr;
  }

  /** Empties the list and keeps its memory. */
  clear(): void {
    this.#length = 0;
  }

  /** Empties the list, and keeps its memory only if that is small. */
  release(): void {
    this.#length = 0;
    if (this.#items.length > keptCapacity) this.#items = new Int32Array(firstCapacity);
  }

  #grow(): void {
    const items = new Int32Array(this.#length * 2);
    items.set(this.#items);
    this.#items = items;
  }
}
