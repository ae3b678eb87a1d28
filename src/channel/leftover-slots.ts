/**
 * The slots to which clients that have disconnected still have writes to execute (door/clients/leftovers.ts). Doors
 * read it without a lock.
 */
import { SLOT_COUNT } from '../base/crc16.ts';
import type { Layout } from './layout.ts';

/** Stands for the slots of a command whose keys are not known. */
export const anySlot: number = SLOT_COUNT;

export class LeftoverSlots {
  /** The number of such clients, and of those that have been removed so far. */
  readonly #counts: Int32Array;
  readonly #bySlot: Int32Array;

  constructor(layout: Layout) {
    this.#counts = layout.words(2);
    this.#bySlot = layout.words(SLOT_COUNT + 1);
  }

  get areSome(): boolean {
    return this.#counts[0] !== 0;
  }

  /** Changes whenever a client that waits for a slot may go on. */
  get removedCount(): number {
    return this.#counts[1]!;
  }

  has(slot: number): boolean {
    return this.#bySlot[slot] !== 0 || this.#bySlot[anySlot] !== 0;
  }

  add(slots: Iterable<number>): void {
    for (const slot of slots) Atomics.add(this.#bySlot, slot, 1);
    Atomics.add(this.#counts, 0, 1);
  }

  remove(slots: Iterable<number>): void {
    for (const slot of slots) Atomics.sub(this.#bySlot, slot, 1);
    Atomics.sub(this.#counts, 0, 1);
    Atomics.add(this.#counts, 1, 1);
  }
}
