/**
 * A sorted set of any size, which Redis calls a skiplist: a table finds members, an ordered tree with
 * counts has them in order. Its root is a block of 8 words:
 *
 *   words 0-3  the table's root, over member records
 *   words 4, 5 the ordered tree's root; an item's key is the score, its ref the record
 *   word 6     granules that the records take
 *
 * After an ArenaFullError all is as before.
 *
 * While an empty one is being filled, its members are only in the table. The tree is then built of all of them at once.
 */
import { assert } from '../../base/assert.ts';
import { zeroWords } from '../../base/zero-words.ts';
import { Purpose, type Arena } from '../../memory/arena.ts';
import type { BlockMover } from '../../memory/block-mover.ts';
import { AddressList } from '../../structures/address-list.ts';
import type { KeyHash } from '../../structures/key-hash.ts';
import { KeyedItems } from '../../structures/keyed-items.ts';
import { keyLengthOf, keyOffsetOf } from '../../structures/keyed-record.ts';
import { OrderedTree } from '../../structures/ordered-tree.ts';
import { scanEnd } from '../../structures/scan-end.ts';
import { copyKeyed } from '../../structures/table-copy.ts';
import { moveBucket } from '../../structures/table-moving.ts';
import { Table } from '../../structures/table.ts';
import { touchRecords } from '../../structures/touch-records.ts';
import { TreeCursor } from '../../structures/tree-cursor.ts';
import { freeSomeOfTree } from '../../structures/tree-freeing.ts';
import { ROOT_NODE } from '../../structures/tree-node.ts';
import { MemberOrder, newMemberRecord, recordScore, setRecordScore } from './member-record.ts';
import type { NewMember } from './new-member.ts';

const ROOT_WORDS = 8;
const TREE = 4;
const RECORD_GRANULES = 6;

/** The records of the sorted set that this thread is filling. */
const filled = new KeyedItems();

export class LargeForm {
  readonly #arena: Arena;
  readonly #hash: KeyHash;
  readonly #order: MemberOrder;
  readonly #table: Table;
  readonly #tree: OrderedTree;
  readonly #cursor: TreeCursor;
  readonly #found = new AddressList();
  /** The address of the sorted set that is being filled, or 0. */
  #filling = 0;

  constructor(arena: Arena, hash: KeyHash) {
    this.#arena = arena;
    this.#hash = hash;
    this.#order = new MemberOrder(arena);
    this.#table = new Table(arena, hash);
    this.#tree = new OrderedTree(arena, this.#order);
    this.#cursor = new TreeCursor(arena);
  }

  /** Makes an empty sorted set with room for `count` members, and returns its address. */
  create(count = 0): number {
    const addr = this.#arena.alloc(ROOT_WORDS * 4, Purpose.value);
    zeroWords(this.#arena.i32, addr * 2, ROOT_WORDS);
    this.#table.reserve(addr * 2, count);
    return addr;
  }

  /**
   * Copies a sorted set that `from`, maybe of another shard, has at `source`, and returns the address of the copy. Throws
   * ArenaFullError.
   */
  copyFrom(from: LargeForm, source: number): number {
    const count = from.count(source);
    const records = this.#found;
    return this.fromSorted(count, (addr) => {
      for (let rank = 0; rank < count; rank += records.length) {
        records.clear();
        from.recordsFrom(source, rank, count - rank, records);
        for (let i = 0; i < records.length; i++) {
          const record = copyKeyed(from.#arena, records.at(i), this.#arena);
          this.#take(addr, this.#hashOfRecord(record), record);
        }
      }
    });
  }

  /** Makes a sorted set of about `count` members, which `fill` inserts in their order, and returns its address. Throws ArenaFullError. */
  fromSorted(count: number, fill: (addr: number) => void): number {
    const addr = this.create(count);
    this.beginFilling(addr);
    try {
      try {
        fill(addr);
      } finally {
        this.endFilling(true);
      }
    } catch (error) {
      this.free(addr);
      throw error;
    }
    return addr;
  }

  /** Until `endFilling`, members can only be found, added and given scores. */
  beginFilling(addr: number): void {
    this.#filling = addr;
  }

  /** After an ArenaFullError the sorted set can only be freed. */
  endFilling(isSorted = false): void {
    const addr = this.#filling;
    if (addr === 0) return;
    this.#filling = 0;
    const { keys, items, length } = filled;
    try {
      for (let i = 0; i < length; i++) keys[i] = this.scoreOf(items[i]!);
      if (!isSorted) filled.sort(this.#order);
      this.#tree.build(addr * 2 + TREE, keys, items, length);
    } catch (error) {
      for (let i = 0; i < length; i++) this.#forget(addr, items[i]!);
      throw error;
    } finally {
      filled.clear();
    }
  }

  free(addr: number): void {
    this.freeSome(addr, Infinity);
  }

  /** Frees about `budget` members. Returns true when all is gone. */
  freeSome(addr: number, budget: number): boolean {
    const arena = this.#arena;
    freeSomeOfTree(arena, addr * 2 + TREE, budget, (record) => arena.free(record, Purpose.value));
    if (arena.i32[addr * 2 + TREE + ROOT_NODE] !== 0) return false;
    this.#table.clear(addr * 2);
    arena.free(addr, Purpose.value);
    return true;
  }

  /** The positions are those of the table, and behind them the ranks of the tree. */
  moveSome(addr: number, mover: BlockMover, position: number): number {
    if (position >= scanEnd) return scanEnd + this.#tree.moveSome(addr * 2 + TREE, mover, position - scanEnd);
    return moveBucket(this.#arena, addr * 2, mover, position, (at) => {
      const record = this.#arena.i32[at]!;
      const copy = mover.copy(record);
      if (copy === 0) return;
      assert(this.#tree.replaceRef(addr * 2 + TREE, this.scoreOf(record), record, copy), 'the tree has each member of the table');
      this.#arena.i32[at] = copy;
      mover.release(record);
    });
  }

  usedBytes(addr: number): number {
    const recordBytes = this.#arena.i32[addr * 2 + RECORD_GRANULES]! * 8;
    return this.#arena.capacityBytes(addr) + recordBytes + this.#table.usedBytes(addr * 2) + this.#tree.usedBytes(addr * 2 + TREE);
  }

  count(addr: number): number {
    return this.#tree.count(addr * 2 + TREE);
  }

  hashOf(bytes: Uint8Array, offset: number, length: number): number {
    return this.#hash.hash(bytes, offset, length);
  }

  /** Returns the record of a member, or 0. */
  find(addr: number, hash: number, bytes: Uint8Array, offset: number, length: number): number {
    return this.#table.find(addr * 2, hash, bytes, offset, length);
  }

  scoreOf(record: number): number {
    return recordScore(this.#arena.view, record);
  }

  /** Adds a member that is not there. */
  insert(addr: number, hash: number, { score, bytes, offset, length }: NewMember): void {
    this.#take(addr, hash, newMemberRecord(this.#arena, score, bytes, offset, length));
  }

  /** Gives a record another score, which is not equal to the old one as a number. */
  setScore(addr: number, record: number, score: number): void {
    if (addr !== this.#filling) this.#tree.changeKey(addr * 2 + TREE, this.scoreOf(record), score, record);
    setRecordScore(this.#arena.view, record, score);
  }

  remove(addr: number, hash: number, record: number): void {
    this.#table.remove(addr * 2, hash, record);
    this.#tree.remove(addr * 2 + TREE, this.scoreOf(record), record);
    this.#countRecord(addr, record, -1);
    this.#arena.free(record, Purpose.value);
  }

  /** Takes out the members of `count` ranks from `rank` on. */
  removeRange(addr: number, rank: number, count: number): void {
    const removed = this.#found;
    for (let left = count; left > 0;) {
      removed.clear();
      left -= this.#tree.takeFrom(addr * 2 + TREE, rank, left, removed);
      for (let i = 0; i < removed.length; i++) this.#forget(addr, removed.at(i));
    }
  }

  rankOf(addr: number, record: number): number {
    return this.#tree.rank(addr * 2 + TREE, this.scoreOf(record), record);
  }

  /** Returns the number of members whose score is below `score`, or not above it if that is included. */
  rankOfScore(addr: number, score: number, isIncluded: boolean): number {
    const root = addr * 2 + TREE;
    return isIncluded ? this.#tree.upperBound(root, score, this.#cursor) : this.#tree.lowerBound(root, score, this.#cursor);
  }

  /** Returns the number of members before these bytes, or not after them if they are included. All members have one score. */
  rankOfBytes(addr: number, bytes: Uint8Array, offset: number, length: number, isIncluded: boolean): number {
    const root = addr * 2 + TREE;
    const cursor = this.#cursor;
    if (!this.#tree.first(root, cursor)) return 0;
    this.#order.setProbe(bytes, offset, length);
    return isIncluded ? this.#tree.upperBoundOfProbe(root, cursor.key, cursor) : this.#tree.lowerBoundOfProbe(root, cursor.key, cursor);
  }

  /** Places a cursor, whose refs are records, on the member of a rank. Returns false when there is none. */
  moveTo(addr: number, rank: number, cursor: TreeCursor): boolean {
    return cursor.moveTo(addr * 2 + TREE, rank);
  }

  /**
   * Appends the records of some of the `count` members from a rank on, all of which there are, to be read at once. Returns how
   * many.
   */
  recordsFrom(addr: number, rank: number, count: number, out: AddressList): number {
    const found = this.#tree.refsFrom(addr * 2 + TREE, rank, count, out);
    touchRecords(this.#arena.i32, out);
    return found;
  }

  /** Scans the records of members, as Table.scan does. */
  scan(addr: number, position: number, out: AddressList): number {
    return this.#table.scan(addr * 2, position, out);
  }

  /** Adds a record, or frees it and throws ArenaFullError. */
  #take(addr: number, hash: number, record: number): void {
    try {
      this.#table.insert(addr * 2, hash, record);
    } catch (error) {
      this.#arena.free(record, Purpose.value);
      throw error;
    }
    this.#countRecord(addr, record, 1);
    try {
      if (addr === this.#filling) filled.push(0, record);
      else this.#tree.insert(addr * 2 + TREE, this.scoreOf(record), record);
    } catch (error) {
      this.#forget(addr, record);
      throw error;
    }
  }

  #hashOfRecord(record: number): number {
    const { i32, view } = this.#arena;
    return this.#hash.hashIn(view, keyOffsetOf(i32, record), keyLengthOf(i32, record));
  }

  /** Removes a record that the tree does not have. */
  #forget(addr: number, record: number): void {
    this.#table.remove(addr * 2, this.#hashOfRecord(record), record);
    this.#countRecord(addr, record, -1);
    this.#arena.free(record, Purpose.value);
  }

  #countRecord(addr: number, record: number, sign: number): void {
    this.#arena.i32[addr * 2 + RECORD_GRANULES]! += sign * (this.#arena.capacityBytes(record) >>> 3);
  }
}
