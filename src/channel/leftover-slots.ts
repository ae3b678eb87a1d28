/**
 * The slots to which clients that have disconnected still have writes to execute (door/clients/leftovers.ts). Doors
 * read it without a lock. Such a client is running, or itself waits for a lock or for the running ones.
 */
import { SLOT_COUNT } from '../base/crc16.ts';
import type { Layout } from './layout.ts';

/** Stands for the slots of a command whose keys are not known. */
export const anySlot: number = SLOT_COUNT;

export interface Leftover {
  readonly slots: ReadonlySet<number>;
  readonly isRunning: boolean;
  /** Whether the client waits for commands that this node has forwarded. */
  readonly isRemote: boolean;
}

export class LeftoverSlots {
  /** The number of such clients, and of those that have been removed so far, are running, and are remote. */
  readonly #counts: Int32Array;
  readonly #running: Int32Array;
  readonly #waiting: Int32Array;

  constructor(layout: Layout) {
    this.#counts = layout.words(4);
    this.#running = layout.words(SLOT_COUNT + 1);
    this.#waiting = layout.words(SLOT_COUNT + 1);
  }

  get areSome(): boolean {
    return this.#counts[0] !== 0;
  }

  get someAreRunning(): boolean {
    return this.#counts[2] !== 0;
  }

  get someAreRemote(): boolean {
    return this.#counts[3] !== 0;
  }

  /** Changes whenever a client that waits for a slot may go on. */
  get removedCount(): number {
    return this.#counts[1]!;
  }

  /** A client goes from waiting to running, so these are read in that order. */
  has(slot: number): boolean {
    return Atomics.load(this.#waiting, slot) + Atomics.load(this.#waiting, anySlot) > 0 || this.hasRunning(slot);
  }

  hasRunning(slot: number): boolean {
    return this.#running[slot] !== 0 || this.#running[anySlot] !== 0;
  }

  add({ slots, isRunning, isRemote }: Leftover): void {
    Atomics.add(this.#counts, 2, Number(isRunning));
    Atomics.add(this.#counts, 3, Number(isRemote));
    for (const slot of slots) Atomics.add(isRunning ? this.#running : this.#waiting, slot, 1);
    Atomics.add(this.#counts, 0, 1);
  }

  remove({ slots, isRunning, isRemote }: Leftover): void {
    for (const slot of slots) Atomics.sub(isRunning ? this.#running : this.#waiting, slot, 1);
    Atomics.sub(this.#counts, 0, 1);
    Atomics.sub(this.#counts, 2, Number(isRunning));
    Atomics.sub(this.#counts, 3, Number(isRemote));
    Atomics.add(this.#counts, 1, 1);
  }
}
