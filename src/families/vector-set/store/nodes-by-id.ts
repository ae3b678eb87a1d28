/** Finds elements of a vector set by their numbers while it is read. */
import type { Arena } from '../../../memory/arena.ts';
import { idOf } from '../graph/vector-node.ts';

const spread = 0x9e37_79b1;

export class NodesById {
  readonly #arena: Arena;
  readonly #slots: Int32Array;

  constructor(arena: Arena, count: number) {
    this.#arena = arena;
    this.#slots = new Int32Array(2 ** Math.ceil(Math.log2(Math.max(2, count * 2))));
  }

  /** Adds a node that has its number. Returns false if another has the same. */
  add(node: number): boolean {
    const slot = this.#slotOf(idOf(this.#arena.i32, node));
    if (this.#slots[slot] !== 0) return false;
    this.#slots[slot] = node;
    return true;
  }

  /** Returns the node with a number, or 0. */
  find(id: number): number {
    return this.#slots[this.#slotOf(id)]!;
  }

  #slotOf(id: number): number {
    const slots = this.#slots;
    const { i32 } = this.#arena;
    const mask = slots.length - 1;
    const mixed = Math.imul((id | 0) ^ Math.floor(id / 2 ** 32), spread);
    let at = (mixed ^ (mixed >>> 15)) & mask;
    while (slots[at] !== 0 && idOf(i32, slots[at]!) !== id) at = (at + 1) & mask;
    return at;
  }
}
