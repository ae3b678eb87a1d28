/**
 * One word with all that a direct command has to know of a shard. It lies beside the lock, and so saves
 * some ten cache lines. An exclusive holder clears it (`ShardLocks.unlock`), and the next one to need it computes it
 * again. A plain hold, which changes only keys, updates it instead.
 *
 *   database:16 | pages of the largest string or element:9 | ShardFlag:7
 */
import { assert, assertsAll } from '../base/assert.ts';
import type { ShardLocks } from '../channel/shard-locks.ts';
import { PAGE_BYTES } from '../memory/layout.ts';
import type { ShardParts } from './shard-parts.ts';

export const ShardFlag = {
  isKnown: 1,
  hasLongCommands: 2,
  isLogged: 4,
  hasExpiringFields: 8,
  isTapped: 16,
  /** A client waits here that also waits in another shard. */
  hasSpanningWaits: 32,
  /** Replicas get the shard's writes, or clients watch or wait for some of its keys. */
  isObserved: 64,
} as const;

const pagesShift = 7;
/** A value of so many pages is too large for any door. */
const pagesMax = 0x1ff;
/** The bits that tell of values for which a quick command may take long. */
export const valueFlags: number = ShardFlag.hasExpiringFields | (pagesMax << pagesShift);

export class ShardFlags {
  readonly #locks: ShardLocks;
  readonly #keyspaces: ShardParts['keyspaces'];
  readonly #effectWriters: ShardParts['effectWriters'];

  constructor({ control, keyspaces, effectWriters }: ShardParts) {
    this.#locks = control.locks;
    this.#keyspaces = keyspaces;
    this.#effectWriters = effectWriters;
  }

  /** Updates this thread's views of a shard whose lock it has just taken, and returns its word. */
  enter(shard: number, db: number): number {
    let flags = this.#locks.readersFlags(shard);
    if (flags !== 0 && flags >>> 16 === db) this.#keyspaces[shard]!.arena.refresh();
    else this.#locks.setReadersFlags(shard, (flags = this.compute(shard, db)));
    if (assertsAll) assert(flags === this.compute(shard, db), 'only an exclusive holder changes a shard');
    return flags;
  }

  /** The same at any time. */
  compute(shard: number, db: number): number {
    const { arena, waits, watches } = this.#keyspaces[shard]!;
    const { enabled, log } = this.#effectWriters[shard]!;
    arena.refresh();
    const hasWaits = waits.count > 0;
    const flags =
      (db << 16) |
      ShardFlag.isKnown |
      (this.#locks.longCount(shard, false) > 0 ? ShardFlag.hasLongCommands : 0) |
      (enabled ? ShardFlag.isLogged : 0) |
      (log.tapCount > 0 ? ShardFlag.isTapped : 0) |
      (hasWaits && waits.spanningCount > 0 ? ShardFlag.hasSpanningWaits : 0) |
      (log.streamNumber !== 0 || hasWaits || watches.count > 0 ? ShardFlag.isObserved : 0);
    return this.afterWrite(shard, db, flags);
  }

  /** Returns a shard's word after commands that have changed nothing but keys. */
  afterWrite(shard: number, db: number, flags: number): number {
    const keyspace = this.#keyspaces[shard]!;
    const { arena } = keyspace;
    const largestBytes = arena.hasLargeValues ? Math.max(arena.largestElementBytes, arena.largestFlatBytes) : 0;
    return (
      (flags & ~valueFlags) |
      (largestBytes === 0 ? 0 : Math.min(Math.ceil(largestBytes / PAGE_BYTES), pagesMax) << pagesShift) |
      (keyspace.expiringFieldsCount(db) > 0 ? ShardFlag.hasExpiringFields : 0)
    );
  }
}

/** Returns a bound on the bytes of any string or element in the shards. It is 0 if all fit a page. */
export function largestBytesOf(flags: number): number {
  return ((flags >> pagesShift) & pagesMax) * PAGE_BYTES;
}
