/**
 * One word with all that a read under shared locks has to know of a shard. It lies beside the lock, and so saves some
 * ten cache lines. Each exclusive holder clears it (`ShardLocks.unlock`), and the next reader computes it again.
 *
 *   database:16 | pages of the largest string or element:12 | ShardFlag:4
 */
import { assert, assertsAll } from '../base/assert.ts';
import type { ShardLocks } from '../channel/shard-locks.ts';
import { PAGE_BYTES } from '../memory/layout.ts';
import type { ShardParts } from './shard-parts.ts';

export const ShardFlag = { isKnown: 1, hasLongCommands: 2, isLogged: 4, hasExpiringFields: 8 } as const;

/** A value of so many pages is too large for any door. */
const pagesMax = 0xfff;

export class ShardFlags {
  readonly #locks: ShardLocks;
  readonly #keyspaces: ShardParts['keyspaces'];
  readonly #effectWriters: ShardParts['effectWriters'];

  constructor({ control, keyspaces, effectWriters }: ShardParts) {
    this.#locks = control.locks;
    this.#keyspaces = keyspaces;
    this.#effectWriters = effectWriters;
  }

  /** Updates this thread's views of shards whose locks it shares, and returns the union of their words. */
  enter(shards: readonly number[], db: number): number {
    let union = 0;
    for (let i = 0; i < shards.length; i++) {
      const shard = shards[i]!;
      let flags = this.#locks.readersFlags(shard);
      this.#keyspaces[shard]!.arena.refresh();
      if (flags === 0 || flags >>> 16 !== db) this.#locks.setReadersFlags(shard, (flags = this.#compute(shard, db)));
      if (assertsAll) assert(flags === this.#compute(shard, db), 'only an exclusive holder changes a shard');
      union |= flags;
    }
    return union;
  }

  #compute(shard: number, db: number): number {
    const keyspace = this.#keyspaces[shard]!;
    const { largestElementBytes, largestFlatBytes } = keyspace.arena;
    const pages = Math.ceil(Math.max(largestElementBytes, largestFlatBytes) / PAGE_BYTES);
    return (
      (db << 16) |
      (Math.min(pages, pagesMax) << 4) |
      ShardFlag.isKnown |
      (this.#locks.longCount(shard, false) > 0 ? ShardFlag.hasLongCommands : 0) |
      (this.#effectWriters[shard]!.enabled ? ShardFlag.isLogged : 0) |
      (keyspace.expiringFieldsCount(db) > 0 ? ShardFlag.hasExpiringFields : 0)
    );
  }
}

/** Returns a bound on the bytes of any string or element in the shards. It is 0 if all fit a page. */
export function largestBytesOf(flags: number): number {
  return ((flags >> 4) & pagesMax) * PAGE_BYTES;
}
