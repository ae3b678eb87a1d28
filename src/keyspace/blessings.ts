/** Marks keys that eviction passes over (BLESS), and tells how many there are. A key keeps its mark when it gets another value. */
import type { Arena } from '../memory/arena.ts';
import type { Candidates } from './candidates.ts';
import { changeMark } from './change-mark.ts';
import { blessedFlag, isBlessed } from './entry.ts';
import type { SlotRoots } from './slot-roots.ts';

export class Blessings {
  readonly #arena: Arena;
  readonly #roots: SlotRoots;
  readonly #candidates: Candidates;

  constructor(arena: Arena, roots: SlotRoots, candidates: Candidates) {
    this.#arena = arena;
    this.#roots = roots;
    this.#candidates = candidates;
  }

  count(db: number): number {
    return this.#roots.blessedCount(db);
  }

  /** Marks a key, or takes its mark away; false if nothing had to change. */
  set(db: number, entry: number, isWanted: boolean): boolean {
    if (isBlessed(this.#arena, entry) === isWanted) return false;
    changeMark.isSet = true;
    this.#arena.i32[entry * 2 + 2]! ^= blessedFlag;
    this.#roots.countBlessed(db, isWanted ? 1 : -1);
    this.#candidates.update(db, entry);
    return true;
  }
}
