/**
 * Gives the free pages of an arena back to the system, so that a server that has deleted much becomes as small as its data.
 *
 * Pages that are free only for a moment are used again, and cost less if they stay. So every few seconds this looks how many
 * pages have been free all the time since the last look. Those are given back between the shard's batches, in steps of a fraction
 * of a millisecond.
 *
 * Each size class also has a slab that is partly filled, a megabyte or two in all. An arena that has come to rest gives
 * their unused ends back.
 */
import { memoryReturn, shrinkRing } from '../base/system-memory.ts';
import type { Arena } from './arena.ts';

const periodMs = 5000;
const pagesPerStep = 64;

/** Gives all free pages back at once. The arena's shard has to be locked. */
export function returnFreePages(arena: Arena): void {
  const pages = new PageReturn(arena);
  while (pages.step(0, true));
}

export class PageReturn {
  readonly #arena: Arena;
  readonly #system: typeof memoryReturn;
  #lookAtMs = 0;
  #due = 0;
  /** The bytes in use at the last look, and when the ends of slabs were last given back. */
  #seenBytes = 0;
  #restedBytes = 0;

  /** `system` returns what gives memory back to the system. */
  constructor(arena: Arena, system = memoryReturn) {
    this.#arena = arena;
    this.#system = system;
  }

  /** Gives some pages back if any are due, which all are if it `isUrgent`. Returns true while there are more. */
  step(nowMs: number, isUrgent = false): boolean {
    if (nowMs >= this.#lookAtMs) this.#look(nowMs);
    if (isUrgent && this.#due <= pagesPerStep) this.planAll();
    if (this.#due === 0) return false;
    const giveBack = this.#system();
    const { buffer } = this.#arena;
    const returned = giveBack === undefined
      ? 0
      : this.#arena.returnFree(Math.min(this.#due, pagesPerStep), (offset, bytes) => giveBack(buffer, offset, bytes));
    this.#due = returned === 0 ? 0 : this.#due - returned;
    return this.#due > 0;
  }

  /** Makes all pages due that are free now. */
  planAll(): void {
    this.#plan(this.#arena.heldFreePages);
  }

  #look(nowMs: number): void {
    this.#plan(Math.max(this.#due, this.#arena.takeLeastFree()));
    this.#lookAtMs = nowMs + periodMs;
    const { usedBytes, buffer } = this.#arena;
    if (usedBytes === this.#seenBytes && usedBytes !== this.#restedBytes) {
      this.#restedBytes = usedBytes;
      this.#arena.limitHugePages();
      this.#arena.eachUnusedEnd((byteOffset, byteLength) => shrinkRing({ buffer, byteOffset, byteLength }, 0));
    }
    this.#seenBytes = usedBytes;
  }

  #plan(pages: number): void {
    this.#due = pages;
    if (pages > 0) this.#arena.limitHugePages();
  }
}
