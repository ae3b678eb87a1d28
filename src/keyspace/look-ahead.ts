/**
 * Finds the keys of the next commands together, while nothing has to wait for one of them (structures/prefetch.ts). An
 * entry that was found so is good until it leaves its table or its address: the keyspace tells.
 */
import type { Arena } from '../memory/arena.ts';
import type { KeyHash } from '../structures/key-hash.ts';
import { hasKey } from '../structures/keyed-record.ts';
import { Prefetch } from '../structures/prefetch.ts';
import type { Table } from '../structures/table.ts';
import type { SlotRoots } from './slot-roots.ts';

/** The most keys that are looked up at once. */
export const lookAheadMax = 64;

export class LookAhead {
  readonly #arena: Arena;
  readonly #hash: KeyHash;
  readonly #roots: SlotRoots;
  readonly #table: Table;
  readonly #found = new Prefetch(lookAheadMax);
  /** The database and the slot of the key at each place. */
  readonly #databases = new Int32Array(lookAheadMax);
  readonly #slots = new Int32Array(lookAheadMax);

  constructor(arena: Arena, hash: KeyHash, roots: SlotRoots, table: Table) {
    this.#arena = arena;
    this.#hash = hash;
    this.#roots = roots;
    this.#table = table;
  }

  /** Notes a key, and returns its place, or -1 if its slot has no root. At most `lookAheadMax` keys precede `run`. */
  add(db: number, slot: number, key: Uint8Array, offset: number, length: number): number {
    const root = this.#roots.of(db, slot);
    if (root === 0) return -1;
    const place = this.#found.add(root, this.#hash.hash(key, offset, length));
    this.#databases[place] = db;
    this.#slots[place] = slot;
    return place;
  }

  run(): void {
    this.#found.run(this.#arena.i32);
  }

  /** Returns the Int32 index of a slot's table root, or 0 if it has none. */
  rootOf(db: number, slot: number): number {
    return this.#roots.of(db, slot);
  }

  /** Returns the entry that is likely that of the key at `place` and still in its table, or 0. */
  likely(place: number): number {
    return this.#found.recordAt(place);
  }

  /** Returns the entry of the key at `place`, whose bytes these are, or 0. */
  find(place: number, key: Uint8Array, offset: number, length: number): number {
    const entry = this.likely(place);
    if (entry !== 0 && hasKey(this.#arena, entry, key, offset, length)) return entry;
    const root = this.#roots.of(this.#databases[place]!, this.#slots[place]!);
    return root === 0 ? 0 : this.#table.find(root, this.#found.hashAt(place), key, offset, length);
  }

  /** Has to be called when an entry leaves its table or its address. */
  forget(entry: number): void {
    this.#found.forget(entry);
  }

  /** Has to be called when many entries leave their tables or databases. */
  forgetAll(): void {
    this.#found.forgetAll();
  }
}
