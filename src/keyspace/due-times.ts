/**
 * Tells active expiry where keys are due. Each slot has a time before which none of its keys or fields expires, in a tree that finds the
 * earliest (structures/min-tree.ts). A large slot gets a tree of its own when it is first due, with such a time for each range of hashes
 * that has about ten keys.
 *
 * The times are lower bounds. A write lowers them; to delete a key or to extend its life costs nothing. Only active
 * expiry raises a time, once it has looked at the keys. No entry's address is kept.
 *
 * In a database's slot directory (slot-directories.ts) stand:
 *
 *   word 0   the address of an array with the address of each slot's tree, or 0 while no slot has one
 *   word 1   the number of those trees
 *   then the tree over the slots
 */
import { uint32Range } from '../base/uint32-range.ts';
import { type Arena, Purpose } from '../memory/arena.ts';
import type { BlockMover } from '../memory/block-mover.ts';
import { formatTree, leafCountOf, leafValue, lowerLeaf, lowestLeaf, lowestOf, setLeaf, treeFloats } from '../structures/min-tree.ts';
import { expiryFlag, expiryMs, fieldExpiryFlag } from './entry.ts';
import type { Keyspace } from './keyspace.ts';
import type { SlotRoots } from './slot-roots.ts';

/** The keys of a range in a new tree, and the numbers beyond which that is given up. */
const [rangeKeys, rangeKeysMin, rangeKeysMax] = [10, 4, 24];
/** A slot with so many keys gets its tree as it is written, since the first key that is due would wait for a walk through all. */
const hugeSlotKeys = 16_384;

/** One of `count` equal ranges of a slot's hashes. */
export class DueRange {
  db = 0;
  slot = 0;
  index = 0;
  count = 0;

  /** The scan positions that enclose it. */
  get start(): number {
    return Math.floor((this.index * uint32Range) / this.count);
  }

  get end(): number {
    return Math.ceil(((this.index + 1) * uint32Range) / this.count);
  }

  has(hash: number): boolean {
    return rangeOf(hash, this.count) === this.index;
  }
}

export class DueTimes {
  readonly #keyspace: Keyspace;
  readonly #arena: Arena;
  readonly #roots: SlotRoots;

  constructor(keyspace: Keyspace, roots: SlotRoots) {
    this.#keyspace = keyspace;
    this.#arena = keyspace.arena;
    this.#roots = roots;
  }

  /** Returns a time before which nothing of a database expires. Without the lock it is a hint, and 0 where this thread's views are too short. */
  earliestMs(db: number): number {
    const head = this.#roots.dueTimes(db);
    const { f64 } = this.#arena;
    if (head === 0) return Infinity;
    return head + 2 < f64.length ? lowestOf(f64, head + 1) : 0;
  }

  /** Returns when a key or the first of its fields expires; Infinity for never. */
  timeOf(entry: number): number {
    const flags = this.#arena.i32[entry * 2]!;
    const keyMs = (flags & expiryFlag) === 0 ? Infinity : expiryMs(this.#arena, entry);
    return (flags & fieldExpiryFlag) === 0 ? keyMs : Math.min(keyMs, this.#keyspace.expiringKindOf(entry).earliestExpiry(entry));
  }

  /** Has to be called for a key that may expire earlier than before, or whose fields may. It may allocate, and never fails. */
  note(db: number, slot: number, entry: number): void {
    if ((this.#arena.i32[entry * 2]! & (expiryFlag | fieldExpiryFlag)) === 0) return;
    if (this.#keyspace.slotKeyCount(db, slot) >= hugeSlotKeys) this.#divide(db, slot);
    const { f64 } = this.#arena;
    const head = this.#roots.dueTimes(db);
    const tree = this.#treeOf(head, slot);
    const atMs = this.timeOf(entry);
    lowerLeaf(f64, head + 1, this.#leafOf(db, slot), atMs);
    if (tree !== 0) lowerLeaf(f64, tree, rangeOf(this.#keyspace.hashOfEntry(entry), leafCountOf(f64, tree)), atMs);
  }

  /** Has to be called for a slot that has lost keys. */
  shrink(db: number, slot: number): void {
    const head = this.#roots.dueTimes(db);
    const tree = this.#treeOf(head, slot);
    if (tree !== 0 && this.#keyspace.slotKeyCount(db, slot) < leafCountOf(this.#arena.f64, tree) * rangeKeysMin) this.#dropTree(head, slot);
  }

  /** Frees all that a database has beside its directory. */
  release(db: number): void {
    const head = this.#roots.dueTimes(db);
    const { shard, shardCount } = this.#keyspace;
    if (head === 0) return;
    for (let slot = shard; this.#arena.i32[head * 2] !== 0; slot += shardCount) this.#dropTree(head, slot);
  }

  /** Notes that two databases have exchanged the keys of a slot. */
  swapSlot(a: number, b: number, slot: number): void {
    const { f64 } = this.#arena;
    const times = [a, b].map((db) => leafValue(f64, this.#roots.dueTimes(db) + 1, this.#leafOf(db, slot)));
    for (const [i, db] of [a, b].entries()) {
      this.#dropTree(this.#roots.dueTimes(db), slot);
      this.putOff(db, slot, times[1 - i]!);
    }
  }

  /** Offers the tree of a slot to compaction. */
  moveTree(db: number, slot: number, mover: BlockMover): void {
    const head = this.#roots.dueTimes(db);
    if (this.#treeOf(head, slot) !== 0) mover.moveAt(this.#arena.i32[head * 2]! * 2 + this.#indexOf(slot));
  }

  /** Whether active expiry will come to an entry in time. This is for checks. */
  covers(db: number, slot: number, entry: number): boolean {
    const { f64 } = this.#arena;
    const head = this.#roots.dueTimes(db);
    const tree = this.#treeOf(head, slot);
    const rangeMs = tree === 0 ? -Infinity : leafValue(f64, tree, rangeOf(this.#keyspace.hashOfEntry(entry), leafCountOf(f64, tree)));
    const slotMs = leafValue(f64, head + 1, this.#leafOf(db, slot));
    return Math.max(rangeMs, slotMs, this.earliestMs(db)) <= this.timeOf(entry);
  }

  // Active expiry.

  /** Returns the slot that has the time of `earliestMs`. */
  firstSlot(db: number): number {
    const leaf = lowestLeaf(this.#arena.f64, this.#roots.dueTimes(db) + 1);
    return this.#roots.directories.slotAt(this.#roots.directory(db), leaf);
  }

  /** Sets the time at which a slot is looked at again. */
  putOff(db: number, slot: number, untilMs: number): void {
    setLeaf(this.#arena.f64, this.#roots.dueTimes(db) + 1, this.#leafOf(db, slot), untilMs);
  }

  /** Fills in the range with the earliest time of the first slot. That is the whole slot if it is small, or if there is no memory for a tree. */
  firstRange(db: number, slot: number, range: DueRange): void {
    const head = this.#roots.dueTimes(db);
    this.#divide(db, slot);
    range.db = db;
    range.slot = slot;
    range.count = this.#rangeCount(head, slot);
    range.index = range.count === 1 ? 0 : lowestLeaf(this.#arena.f64, this.#treeOf(head, slot));
  }

  /** Sets the time of a range whose keys have all been looked at. A slot that has lost its tree meanwhile stays due. */
  settle({ db, slot, index, count }: DueRange, earliestMs: number): void {
    const { f64 } = this.#arena;
    const tree = this.#treeOf(this.#roots.dueTimes(db), slot);
    if (count === 1) this.putOff(db, slot, earliestMs);
    if (tree === 0) return;
    setLeaf(f64, tree, index, earliestMs);
    this.putOff(db, slot, lowestOf(f64, tree));
  }

  #leafOf(db: number, slot: number): number {
    return this.#roots.directories.numberOf(this.#roots.directory(db), slot);
  }

  #indexOf(slot: number): number {
    return (slot / this.#keyspace.shardCount) | 0;
  }

  #treeOf(head: number, slot: number): number {
    const { i32 } = this.#arena;
    return i32[head * 2] === 0 ? 0 : i32[i32[head * 2]! * 2 + this.#indexOf(slot)]!;
  }

  #rangeCount(head: number, slot: number): number {
    const tree = this.#treeOf(head, slot);
    return tree === 0 ? 1 : leafCountOf(this.#arena.f64, tree);
  }

  /** Gives a slot a new tree if its ranges have too many keys. */
  #divide(db: number, slot: number): void {
    const head = this.#roots.dueTimes(db);
    const keyCount = this.#keyspace.slotKeyCount(db, slot);
    if (keyCount <= this.#rangeCount(head, slot) * rangeKeysMax) return;
    this.#makeTree(db, slot, Math.ceil(keyCount / rangeKeys));
  }

  /** All ranges begin with the time of the slot. */
  #makeTree(db: number, slot: number, rangeCount: number): void {
    const head = this.#roots.dueTimes(db);
    const arena = this.#arena;
    const tree = arena.tryAlloc(treeFloats(rangeCount) * 8, Purpose.index);
    if (tree === 0) return;
    this.#dropTree(head, slot);
    const trees = arena.i32[head * 2] || this.#tryTreeArray();
    if (trees === 0) {
      arena.free(tree, Purpose.index);
      return;
    }
    const { i32, f64 } = arena;
    i32[head * 2] = trees;
    i32[head * 2 + 1]! += 1;
    i32[trees * 2 + this.#indexOf(slot)] = tree;
    formatTree(f64, tree, rangeCount, leafValue(f64, head + 1, this.#leafOf(db, slot)));
  }

  #tryTreeArray(): number {
    const { slotsHere } = this.#roots;
    const trees = this.#arena.tryAlloc(slotsHere * 4, Purpose.index);
    if (trees !== 0) this.#arena.i32.fill(0, trees * 2, trees * 2 + slotsHere);
    return trees;
  }

  #dropTree(head: number, slot: number): void {
    const { i32 } = this.#arena;
    const tree = this.#treeOf(head, slot);
    if (tree === 0) return;
    this.#arena.free(tree, Purpose.index);
    i32[i32[head * 2]! * 2 + this.#indexOf(slot)] = 0;
    if (--i32[head * 2 + 1]! > 0) return;
    this.#arena.free(i32[head * 2]!, Purpose.index);
    i32[head * 2] = 0;
  }
}

function rangeOf(hash: number, rangeCount: number): number {
  return Math.floor(((hash >>> 0) * rangeCount) / uint32Range);
}
