/**
 * Keeps reads within the margin. A read neither waits nor is refused, and there may be no way to free memory for it.
 * So a cold value is only lent to it: at its end the value stays in memory if it fits, and is dropped otherwise.
 *
 * Between `begin` and `end` the shards stay locked, and nothing compacts them or frees memory for a limit.
 */
import { assert } from '../base/assert.ts';
import { freedBlocksPerStep } from '../base/capacities.ts';
import type { ColdOriginal } from '../keyspace/cold-originals.ts';
import { isCold, keyLength, keyOffset } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { unnoticed } from '../persistence/cold-values.ts';
import type { Limits } from './limits.ts';

export class ColdLoans {
  readonly #limits: Limits;

  constructor(limits: Limits) {
    this.#limits = limits;
  }

  begin(held: readonly Keyspace[]): void {
    for (let i = 0; i < held.length; i++) {
      const { originals } = held[i]!.unlinked;
      assert(!originals.areKept, 'each read has returned the cold values that do not fit');
      originals.areKept = true;
    }
  }

  /** If the read `hasChanged` data, as PFCOUNT may, the originals are outdated. */
  end(held: readonly Keyspace[], hasChanged: boolean): void {
    for (let i = 0; i < held.length; i++) {
      const { originals } = held[i]!.unlinked;
      originals.areKept = false;
      while (originals.list.length > 0) this.#settle(held, held[i]!, originals.list.pop()!, hasChanged);
    }
  }

  #settle(held: readonly Keyspace[], keyspace: Keyspace, { db, slot, entry }: ColdOriginal, hasChanged: boolean): void {
    const { arena, unlinked } = keyspace;
    const exceeded = hasChanged ? [] : this.#limits.of(db).filter((limit) => !limit.hasRoomForRead(held));
    const warm = keyspace.find(db, slot, arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
    if (warm === 0 || exceeded.length === 0) return unnoticed(db, () => keyspace.discard(entry));
    // Rare: a cold value that has been read does not fit into memory.
    assert(isCold(arena, entry) && !isCold(arena, warm), 'a lent value is in memory until its read ends');
    for (const limit of exceeded) limit.wantRoom(keyspace.entryBytes(warm));
    const { pendingCount } = unlinked;
    unnoticed(db, () => keyspace.install(db, slot, warm, entry));
    // A large collection has become the first of its database's unlinked values.
    while (unlinked.pendingCount > pendingCount) unlinked.freeSomeOf(db, freedBlocksPerStep);
  }
}
