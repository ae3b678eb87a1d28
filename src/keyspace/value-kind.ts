/**
 * What the keyspace and the commands about keys of any type need to know of the values of one type.
 * There is one object for each type and keyspace; all that it knows is in the arena, so a thread that
 * takes the shard over can use its own.
 *
 * An entry's value is at `valueAddress` (entry.ts) and its encoding in the entry's head; both change
 * with the value, the entry's address never does. An entry with value address 0 has no value yet.
 */
import type { BlockMover } from '../memory/block-mover.ts';
import type { ListpackValue } from '../structures/listpack-value.ts';

export interface ValueKind {
  /** Frees all blocks of the entry's value. */
  free(entry: number): void;
  /** Returns the real size of the blocks of the entry's value. */
  usedBytes(entry: number): number;
  /** Returns at once about how many blocks the value consists of. Where there are many, the number is above 64. */
  blockCount(entry: number): number;
  /**
   * Frees about `budget` blocks of a value that nobody sees any more and that is only freed from then on. Returns true when all is
   * gone. Where a step has ended may be kept in the entry (`freeingPosition` of entry.ts, which is 0 at first).
   */
  freeSome(entry: number, budget: number): boolean;
  /**
   * Offers some blocks of the value for compaction (memory/block-mover.ts). The block at `valueAddress` has just been offered, so only the entry
   * may refer to that. Values of kinds without this method never move; their entries do.
   */
  moveSome?(entry: number, mover: BlockMover, position: number): number;
  /**
   * Offers the block at `valueAddress` in place of the walk, for a kind in which more than the entry may refer to it.
   */
  moveHead?(entry: number, mover: BlockMover): void;
  /** Returns the number of elements: members, fields, entries. */
  length(entry: number): number;
  /** Whether the value must not go to disk, since it is reached in other ways than by its key. */
  staysInMemory?(entry: number): boolean;
  /** Whether a family's values are compressed. They have to come back from RDB format exactly as they were. */
  readonly isCompressible?: boolean;
  /** Compresses a node that has not been tried since it changed. Returns false once it has done the last ones. */
  compressSome?(entry: number): boolean;
  /** Returns about how much more the value would take if none of its nodes were compressed. O(nodes). */
  savedBytes?(entry: number): number;
  /** Returns the name that OBJECT ENCODING tells. */
  encodingName(entry: number): string;
  /**
   * Gives an entry without a value a copy of what `from`, a kind of the same type, maybe of another shard, has at `source`. Throws
   * ArenaFullError. Values of kinds without it are copied by way of a payload.
   */
  copyFrom?(from: ValueKind, source: number, entry: number): void;
}

/** A kind whose elements may expire, each at a time of its own. Expiry is not judged there: elements stay until they are removed. */
export interface ExpiringKind extends ValueKind {
  /** The element that `nextExpiring` has read. It is good until the value changes. */
  readonly element: ListpackValue;
  /** Returns whether any element expires. */
  hasExpiries(entry: number): boolean;
  /** Returns when the first element expires; Infinity if none does. */
  earliestExpiry(entry: number): number;
  /** Returns whether the time of every element is `nowMs` or before. */
  isOver(entry: number, nowMs: number): boolean;
  /** Returns the number of elements whose time is `nowMs` or before. */
  dueCount(entry: number, nowMs: number): number;
  /** Begins a walk through the elements that expire, those first that expire first. */
  startExpiring(entry: number): void;
  /** Reads the walk's next element, which there is, into `element`. */
  nextExpiring(): void;
  /** Removes the `count` elements that expire first. */
  removeFirst(entry: number, count: number): void;
}
