/**
 * The keys that should go first among all that were sampled lately, as in Redis: what one sample has too much of serves the
 * next evictions. They may have gone or been used meanwhile, which shows when one is taken.
 */
import { type Keyspace, slotCount } from '../keyspace/keyspace.ts';
import { SlotRoots } from '../keyspace/slot-roots.ts';

const keptMax = 16;

export class EvictionPool {
  readonly #keyspace: Keyspace;
  readonly #roots: SlotRoots;
  readonly #rankOf: (entry: number, db: number) => number;
  /** Those with the lowest rank stand last. Of each its database and slot, its entry's address, and its key's hash. */
  readonly #places = new Int32Array(keptMax);
  readonly #entries = new Int32Array(keptMax);
  readonly #hashes = new Int32Array(keptMax);
  readonly #ranks = new Float64Array(keptMax);
  #length = 0;
  /** The database and slot of the key taken last. */
  db = 0;
  slot = 0;

  /** The lower the rank of an entry is, the earlier it should go; it rises when the key is used. */
  constructor(keyspace: Keyspace, rankOf: (entry: number, db: number) => number) {
    this.#keyspace = keyspace;
    this.#roots = new SlotRoots(keyspace.arena, keyspace.shard, keyspace.shardCount, keyspace.databaseCount);
    this.#rankOf = rankOf;
  }

  offer(db: number, slot: number, entry: number, rank = this.#rankOf(entry, db)): void {
    let at = 0;
    while (at < this.#length && this.#ranks[at]! > rank) at++;
    if (this.#length < keptMax) {
      for (let i = this.#length++; i > at; i--) this.#move(i - 1, i);
    } else {
      if (at-- === 0) return;
      for (let i = 0; i < at; i++) this.#move(i + 1, i);
    }
    this.#places[at] = db * slotCount + slot;
    this.#entries[at] = entry;
    this.#hashes[at] = this.#keyspace.hashOfEntry(entry);
    this.#ranks[at] = rank;
  }

  clear(): void {
    this.#length = 0;
  }

  /** Takes the first key that is still there and has not been used since; its entry, or 0 if there is none. */
  take(): number {
    while (this.#length > 0) {
      const at = --this.#length;
      const place = this.#places[at]!;
      const entry = this.#entries[at]!;
      this.db = Math.floor(place / slotCount);
      this.slot = place % slotCount;
      if (this.#isThere(this.#hashes[at]!, entry) && this.#rankOf(entry, this.db) <= this.#ranks[at]!) return entry;
    }
    return 0;
  }

  /** Whether a key with this hash still has its entry at this address, where there may be something else by now. */
  #isThere(hash: number, entry: number): boolean {
    const root = this.#roots.of(this.db, this.slot);
    return root !== 0 && this.#keyspace.table.has(root, hash, entry);
  }

  #move(from: number, to: number): void {
    this.#places[to] = this.#places[from]!;
    this.#entries[to] = this.#entries[from]!;
    this.#hashes[to] = this.#hashes[from]!;
    this.#ranks[to] = this.#ranks[from]!;
  }
}
