/**
 * Keeps reads under exclusive locks from taking memory. A read neither waits nor is refused, and there may be no way to
 * free memory for it. So a cold value is only lent to it. At its end the value stays plain if it fits, and if it is
 * from the disk or is read again and again. Otherwise it is dropped.
 *
 * Between `begin` and `end` the shards stay locked, and nothing compacts them or frees memory for a limit.
 */
import { assert } from '../base/assert.ts';
import { freedBlocksPerStep } from '../base/capacities.ts';
import type { ColdOriginal } from '../keyspace/cold-originals.ts';
import { readsOfUse } from '../keyspace/compressed-values.ts';
import { inUseFlag, isCold, isCompressed, keyLength, keyOffset } from '../keyspace/entry.ts';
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
    const { arena, compressed, unlinked } = keyspace;
    const isWanted = !isCompressed(arena, entry) || compressed.quickReads(entry) >= readsOfUse;
    const exceeded = isWanted && !hasChanged ? this.#limits.of(db).filter((limit) => !limit.hasRoomForRead(held)) : [];
    const warm = keyspace.find(db, slot, arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
    if (warm === 0 || hasChanged || (isWanted && exceeded.length === 0)) {
      if (warm !== 0) arena.i32[warm * 2 + 2]! |= inUseFlag;
      return unnoticed(db, () => keyspace.discard(entry));
    }
    assert(isCold(arena, entry) && !isCold(arena, warm), 'a lent value is in memory until its read ends');
    for (const limit of exceeded) limit.wantRoom(keyspace.entryBytes(warm));
    if (isWanted && isCompressed(arena, entry)) compressed.noteRead(entry, false);
    if (isCompressed(arena, entry)) compressed.addTo('decompressions', -1);
    const { pendingCount } = unlinked;
    unnoticed(db, () => keyspace.install(db, slot, warm, entry));
    // A large collection has become the first of its database's unlinked values.
    while (unlinked.pendingCount > pendingCount) unlinked.freeSomeOf(db, freedBlocksPerStep);
  }
}
