/**
 * The memory of each database in a shard: its entries, values and tables, and its large values that wait to be freed. The arena keeps the
 * accounts as it allocates and frees (memory/payer.ts). Here are the cases in which memory changes its database without that.
 *
 * The same blocks count for the shard's open collection (`Arena.open`), whose entry thus has its size. Making a key or
 * finding it for a write opens it. Code that changes several collections, or one found otherwise, opens each itself.
 * Entries, strings and the tables of keys are allocated and freed with none open.
 */
import { assert } from '../base/assert.ts';
import { AddressList } from '../structures/address-list.ts';
import { scanEnd } from '../structures/scan-end.ts';
import { granulesIndex, isCollection, valueAddress } from './entry.ts';
import type { Keyspace } from './keyspace.ts';
import type { SlotRoots } from './slot-roots.ts';

export { chargeTo, nobody, payer } from '../memory/payer.ts';

export class Accounts {
  readonly #keyspace: Keyspace;
  readonly #roots: SlotRoots;

  constructor(keyspace: Keyspace, roots: SlotRoots) {
    this.#keyspace = keyspace;
    this.#roots = roots;
    keyspace.arena.collections = this;
  }

  /** This can be asked without the lock. */
  usedBytes(db: number): number {
    return this.#roots.usedBytes(db);
  }

  /** Has to be called for an entry whose value may change. */
  openForWrite(db: number, entry: number): void {
    const { arena, candidates } = this.#keyspace;
    candidates.noteWrite(db, entry);
    if (isCollection(arena, entry)) arena.open(entry);
  }

  /** Returns the size of a collection without its entry. */
  valueBytes(entry: number): number {
    const { arena } = this.#keyspace;
    return arena.i32[granulesIndex(arena, entry)]! * 8;
  }

  /** Adds to the size of a collection, and to the bytes of its lists of candidates. */
  grow(db: number, entry: number, granules: number): void {
    const { arena, candidates } = this.#keyspace;
    arena.i32[granulesIndex(arena, entry)]! += granules;
    candidates.noteGrowth(db, entry, granules);
  }

  /** Notes that memory has gone from one database to another. */
  move(bytes: number, from: number, to: number): void {
    if (from === to) return;
    this.#roots.countBytes(from, -bytes);
    this.#roots.countBytes(to, bytes);
  }

  /** Notes that two databases have exchanged the keys of a slot. */
  swapSlot(a: number, b: number, slot: number): void {
    this.move(this.#slotBytes(b, slot) - this.#slotBytes(a, slot), a, b);
  }

  /** Asserts that each account is the sum of what its database holds. It leaves out those with values that wait to be freed. */
  check(): void {
    const keyspace = this.#keyspace;
    for (let db = 0; db < this.#roots.databaseCount; db++) {
      let bytes = 0;
      for (let slot = keyspace.nextUsedSlot(db, 0); slot >= 0; slot = keyspace.nextUsedSlot(db, slot + 1)) {
        bytes += this.#slotBytes(db, slot, (entry) => this.checkValue(entry));
      }
      assert(keyspace.unlinked.hasAnyOf(db) || bytes === this.usedBytes(db), `database ${db} holds ${bytes} bytes, and its account has ${this.usedBytes(db)}`);
    }
  }

  /** Asserts that the size of a collection is that of its blocks. */
  checkValue(entry: number): void {
    const keyspace = this.#keyspace;
    if (!isCollection(keyspace.arena, entry) || valueAddress(keyspace.arena, entry) === 0) return;
    assert(keyspace.kindOf(entry).usedBytes(entry) === this.valueBytes(entry), 'a collection knows its size');
  }

  #slotBytes(db: number, slot: number, visit?: (entry: number) => void): number {
    const keyspace = this.#keyspace;
    let bytes = keyspace.tableBytes(db, slot);
    if (keyspace.slotKeyCount(db, slot) === 0) return bytes;
    const found = new AddressList();
    for (let position = 0; position < scanEnd;) position = keyspace.scanSlot(db, slot, position, found);
    for (let i = 0; i < found.length; i++) {
      visit?.(found.at(i));
      bytes += keyspace.entryBytes(found.at(i));
    }
    return bytes;
  }
}
