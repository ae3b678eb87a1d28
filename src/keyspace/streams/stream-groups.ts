/**
 * A stream's groups of consumers, and the entries that are pending: delivered, but not acknowledged.
 * Groups and a group's consumers are in the order of their names. An entry that is pending has one record,
 * which is in two trees: its group's and its consumer's. group-records.ts has their layouts.
 *
 * Records are named by their addresses, which do not change. After an ArenaFullError all is as before;
 * taking away never fails.
 */
import { assert } from '../../base/assert.ts';
import { uint32Range } from '../../base/uint32-range.ts';
import { Purpose, type Arena } from '../../memory/arena.ts';
import { type BlockMover, moveEnd } from '../../memory/block-mover.ts';
import type { IdOrder } from '../../structures/id-order.ts';
import { NamedRecords } from '../../structures/named-records.ts';
import type { OrderedTree } from '../../structures/ordered-tree.ts';
import { StreamId } from '../../structures/stream-id.ts';
import { TreeCursor } from '../../structures/tree-cursor.ts';
import { freeSomeOfTree } from '../../structures/tree-freeing.ts';
import { CONSUMER_BYTES, ConsumerWord, consumerOf, GROUP_BYTES, GroupWord, PENDING_BYTES, PendingWord, writeLong } from './group-records.ts';
import { IdleOrder } from './idle-order.ts';
import { HeadWord } from './stream-head.ts';

const manyBlocks = 64;
/** Positions of further groups would not be exact as numbers. */
const movedGroupsMax = 2 ** 20;

export class StreamGroups {
  readonly idle: IdleOrder;
  readonly #arena: Arena;
  readonly #idOrder: IdOrder;
  readonly #byId: OrderedTree;
  readonly #groups: NamedRecords;
  readonly #consumers: NamedRecords;
  readonly #cursor: TreeCursor;
  readonly #id = new StreamId();

  constructor(arena: Arena, idOrder: IdOrder, byId: OrderedTree) {
    this.idle = new IdleOrder(arena, byId);
    this.#arena = arena;
    this.#idOrder = idOrder;
    this.#byId = byId;
    this.#groups = new NamedRecords(arena, GROUP_BYTES);
    this.#consumers = new NamedRecords(arena, CONSUMER_BYTES);
    this.#cursor = new TreeCursor(arena);
  }

  // Groups.

  count(head: number): number {
    return this.#groups.inOrder.count(head * 2 + HeadWord.groups);
  }

  /** Returns the group of a name, or 0. */
  find(head: number, name: Uint8Array, offset: number, length: number): number {
    return this.#groups.find(head * 2 + HeadWord.groups, name, offset, length);
  }

  /** Places the cursor on the first group; its refs are groups. */
  first(head: number, cursor: TreeCursor): boolean {
    return this.#groups.inOrder.first(head * 2 + HeadWord.groups, cursor);
  }

  /** Makes a group, whose name no other has. The caller sets its last id and how many entries it has read. */
  create(head: number, name: Uint8Array, offset: number, length: number): number {
    return this.#groups.create(head * 2 + HeadWord.groups, name, offset, length);
  }

  destroy(head: number, group: number): void {
    this.#groups.remove(head * 2 + HeadWord.groups, group);
    this.#freeGroup(group);
  }

  /** Returns about how many blocks the groups take: more than `manyBlocks` where there are many. */
  blockCount(head: number): number {
    let count = 0;
    const cursor = new TreeCursor(this.#arena);
    for (let on = this.first(head, cursor); on && count <= manyBlocks; on = cursor.next()) {
      count += 1 + this.#consumers.inOrder.count(cursor.ref * 2 + GroupWord.consumers) + this.pendingCount(cursor.ref);
    }
    return count;
  }

  /** Frees about `budget` blocks of groups that are only freed from then on. Returns true when none is left. */
  freeSome(head: number, budget: number): boolean {
    const cursor = new TreeCursor(this.#arena);
    for (let left = budget; this.first(head, cursor);) {
      left -= 1 + this.#emptySome(cursor.ref, left);
      if (left <= 0) return false;
      this.destroy(head, cursor.ref);
    }
    return true;
  }

  /**
   * Offers a group and one of its pending entries. A position is the group's rank times 2^32, plus the entry's. Consumers do not move, since
   * any number of entries refer to one.
   */
  moveSome(head: number, mover: BlockMover, position: number): number {
    const root = head * 2 + HeadWord.groups;
    const groupRank = Math.floor(position / uint32Range);
    const rank = position % uint32Range;
    if (groupRank >= movedGroupsMax || this.#groups.inOrder.moveSome(root, mover, groupRank) === moveEnd) return moveEnd;
    this.#cursor.moveTo(root, groupRank);
    const group = this.#groups.inOrder.moveRecord(root, mover, this.#cursor);
    if (this.#byId.moveSome(group * 2 + GroupWord.pending, mover, rank) === moveEnd) return (groupRank + 1) * uint32Range;
    this.#byId.moveSome(group * 2 + GroupWord.idle, mover, rank);
    this.#cursor.moveTo(group * 2 + GroupWord.pending, rank);
    this.#movePending(group, mover, this.#cursor);
    return position + 1;
  }

  #movePending(group: number, mover: BlockMover, { key, ref: pending }: TreeCursor): void {
    const tree = this.#byId;
    const consumer = consumerOf(this.#arena, pending);
    const own = consumer * 2 + ConsumerWord.pending;
    if (consumer !== 0) tree.moveSome(own, mover, tree.rank(own, key, pending));
    const copy = mover.copy(pending);
    if (copy === 0) return;
    assert(tree.replaceRef(group * 2 + GroupWord.pending, key, pending, copy), 'a group has its pending entries');
    assert(consumer === 0 || tree.replaceRef(own, key, pending, copy), 'a consumer has its pending entries');
    this.idle.replace(group, pending, copy);
    mover.release(pending);
  }

  // Consumers.

  consumerCount(group: number): number {
    return this.#consumers.inOrder.count(group * 2 + GroupWord.consumers);
  }

  findConsumer(group: number, name: Uint8Array, offset: number, length: number): number {
    return this.#consumers.find(group * 2 + GroupWord.consumers, name, offset, length);
  }

  firstConsumer(group: number, cursor: TreeCursor): boolean {
    return this.#consumers.inOrder.first(group * 2 + GroupWord.consumers, cursor);
  }

  /** Makes a consumer, whose name no other of the group has. It has been seen at no time, and was never active. */
  createConsumer(group: number, name: Uint8Array, offset: number, length: number): number {
    const consumer = this.#consumers.create(group * 2 + GroupWord.consumers, name, offset, length);
    writeLong(this.#arena.i32, consumer * 2 + ConsumerWord.activeAt, -1);
    return consumer;
  }

  /** Removes a consumer with what is pending for it. */
  removeConsumer(group: number, consumer: number): void {
    const own = consumer * 2 + ConsumerWord.pending;
    for (let on = this.#byId.first(own, this.#cursor); on; on = this.#cursor.next()) {
      const pending = this.#cursor.ref;
      this.idle.remove(group, pending);
      this.#byId.remove(group * 2 + GroupWord.pending, this.#keyOf(pending), pending);
      this.#arena.free(pending, Purpose.structure);
    }
    this.#byId.clear(own);
    this.#consumers.remove(group * 2 + GroupWord.consumers, consumer);
    this.#arena.free(consumer, Purpose.structure);
  }

  // Pending entries.

  pendingCount(group: number): number {
    return this.#byId.count(group * 2 + GroupWord.pending);
  }

  pendingCountOf(consumer: number): number {
    return this.#byId.count(consumer * 2 + ConsumerWord.pending);
  }

  /** Returns the pending entry with this id, or 0. */
  findPending(group: number, id: StreamId): number {
    if (!this.#seek(group * 2 + GroupWord.pending, id, this.#cursor)) return 0;
    const pending = this.#cursor.ref;
    return id.compareAt(this.#arena.i32, pending * 2) === 0 ? pending : 0;
  }

  /** Places the cursor on the group's first pending entry whose id is not below `id`. */
  seekPending(group: number, id: StreamId, cursor: TreeCursor): boolean {
    return this.#seek(group * 2 + GroupWord.pending, id, cursor);
  }

  seekPendingOf(consumer: number, id: StreamId, cursor: TreeCursor): boolean {
    return this.#seek(consumer * 2 + ConsumerWord.pending, id, cursor);
  }

  lastPending(group: number, cursor: TreeCursor): boolean {
    return this.#byId.last(group * 2 + GroupWord.pending, cursor);
  }

  /** Makes a pending entry, which the group has not got yet, delivered 0 times at time 0. It is no one's if `consumer` is 0. */
  addPending(group: number, consumer: number, id: StreamId): number {
    const pending = this.#arena.alloc(PENDING_BYTES, Purpose.structure);
    const { i32 } = this.#arena;
    i32.fill(0, pending * 2, pending * 2 + PENDING_BYTES / 4);
    id.store(i32, pending * 2);
    try {
      this.#insert(group * 2 + GroupWord.pending, pending);
    } catch (error) {
      this.#arena.free(pending, Purpose.structure);
      throw error;
    }
    try {
      if (consumer !== 0) this.#insert(consumer * 2 + ConsumerWord.pending, pending);
    } catch (error) {
      this.#byId.remove(group * 2 + GroupWord.pending, this.#keyOf(pending), pending);
      this.#arena.free(pending, Purpose.structure);
      throw error;
    }
    this.#arena.i32[pending * 2 + PendingWord.consumer] = consumer;
    if (consumer === 0) this.#arena.i32[group * 2 + GroupWord.unowned]! += 1;
    return pending;
  }

  /** Hands a pending entry to another consumer, 0 for none. */
  assign(group: number, pending: number, consumer: number): void {
    const before = consumerOf(this.#arena, pending);
    if (before === consumer) return;
    if (consumer !== 0) this.#insert(consumer * 2 + ConsumerWord.pending, pending);
    this.#letGo(group, pending, before);
    this.#arena.i32[pending * 2 + PendingWord.consumer] = consumer;
    if (consumer === 0) this.#arena.i32[group * 2 + GroupWord.unowned]! += 1;
  }

  removePending(group: number, pending: number): void {
    this.idle.remove(group, pending);
    this.#letGo(group, pending, consumerOf(this.#arena, pending));
    this.#byId.remove(group * 2 + GroupWord.pending, this.#keyOf(pending), pending);
    this.#arena.free(pending, Purpose.structure);
  }

  usedBytes(head: number): number {
    let bytes = this.#groups.inOrder.usedBytes(head * 2 + HeadWord.groups);
    const cursor = new TreeCursor(this.#arena);
    for (let on = this.first(head, cursor); on; on = cursor.next()) bytes += this.#groupBytes(cursor.ref);
    return bytes;
  }

  // Helpers.

  #letGo(group: number, pending: number, consumer: number): void {
    if (consumer !== 0) this.#byId.remove(consumer * 2 + ConsumerWord.pending, this.#keyOf(pending), pending);
    else this.#arena.i32[group * 2 + GroupWord.unowned]! -= 1;
  }

  #insert(root: number, pending: number): void {
    this.#byId.insert(root, this.#keyOf(pending), pending);
  }

  #keyOf(pending: number): number {
    this.#id.load(this.#arena.i32, pending * 2);
    return this.#id.ms;
  }

  #seek(root: number, id: StreamId, cursor: TreeCursor): boolean {
    this.#idOrder.probe.copy(id);
    this.#byId.lowerBoundOfProbe(root, id.ms, cursor);
    return cursor.onItem;
  }

  #freeGroup(group: number): void {
    this.#emptySome(group, Infinity);
    this.#arena.free(group, Purpose.structure);
  }

  /** Frees about `budget` pending entries and consumers of a group. Returns how many, which are less when it has no more. */
  #emptySome(group: number, budget: number): number {
    const arena = this.#arena;
    const cursor = new TreeCursor(arena);
    let freed = freeSomeOfTree(arena, group * 2 + GroupWord.idle, budget);
    if (freed >= budget) return freed;
    freed += freeSomeOfTree(arena, group * 2 + GroupWord.pending, budget - freed, (pending) => arena.free(pending, Purpose.structure));
    for (; freed < budget && this.firstConsumer(group, cursor); freed++) {
      const consumer = cursor.ref;
      freed += freeSomeOfTree(arena, consumer * 2 + ConsumerWord.pending, budget - freed);
      if (freed >= budget) return freed;
      this.#consumers.remove(group * 2 + GroupWord.consumers, consumer);
      arena.free(consumer, Purpose.structure);
    }
    return freed;
  }

  #groupBytes(group: number): number {
    const arena = this.#arena;
    let bytes = arena.capacityBytes(group) + this.#consumers.inOrder.usedBytes(group * 2 + GroupWord.consumers);
    bytes += this.#byId.usedBytes(group * 2 + GroupWord.pending) + this.#byId.usedBytes(group * 2 + GroupWord.idle);
    const cursor = new TreeCursor(arena);
    for (let on = this.firstConsumer(group, cursor); on; on = cursor.next()) {
      bytes += arena.capacityBytes(cursor.ref) + this.#byId.usedBytes(cursor.ref * 2 + ConsumerWord.pending);
    }
    // All records of pending entries are of one size.
    if (this.#byId.first(group * 2 + GroupWord.pending, cursor)) bytes += arena.capacityBytes(cursor.ref) * this.pendingCount(group);
    return bytes;
  }
}
