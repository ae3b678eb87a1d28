/**
 * The large form of a hash: a table of field records, and an ordered tree of those that expire, by their
 * time, so that due fields are found without looking at others. A hash is named by its header block:
 *
 *   words 0-3   the table's root; word 3 counts the granules of all records
 *   words 4,5   the root of the tree: (expiry, record)
 */
import { zeroWords } from '../../base/zero-words.ts';
import { ArenaFullError, Purpose, type Arena } from '../../memory/arena.ts';
import type { BlockMover } from '../../memory/block-mover.ts';
import type { Random } from '../../base/random.ts';
import type { AddressList } from '../../structures/address-list.ts';
import type { KeyHash } from '../../structures/key-hash.ts';
import { keyLengthOf, keyOffsetOf } from '../../structures/keyed-record.ts';
import type { ListpackValue } from '../../structures/listpack-value.ts';
import { OrderedTree } from '../../structures/ordered-tree.ts';
import { copyTable, type RecordCopier } from '../../structures/table-copy.ts';
import { moveBucket } from '../../structures/table-moving.ts';
import { Table } from '../../structures/table.ts';
import { TreeCursor } from '../../structures/tree-cursor.ts';
import { freeSomeOfTree } from '../../structures/tree-freeing.ts';
import { RefOrder } from '../../structures/tree-search.ts';
import { scanEnd } from '../../structures/scan-end.ts';
import {
  clearRecordExpiry, copyRecord, createRecord, createRoomyRecord, fitsRecord, freeHusk, freeRecord, hasExpiryRoom, moveRecordValue,
  recordBytes, recordExpiry, writeRecordExpiry, writeRecordName, writeRecordValue,
} from './field-record.ts';
import { NewField } from './new-field.ts';

const HEADER_BYTES = 24;
const HEADER_WORDS = 6;
const RECORD_GRANULES = 3;
const TREE_ROOT = 4;
const LONGEST_INTEGER = 20;

/** The field that comes from a listpack. */
const converted = new NewField();
const digits = new Uint8Array(2 * LONGEST_INTEGER);

export class FieldTable {
  readonly #arena: Arena;
  readonly #hash: KeyHash;
  readonly #table: Table;
  readonly #tree: OrderedTree;
  readonly #cursor: TreeCursor;

  constructor(arena: Arena, hash: KeyHash) {
    this.#arena = arena;
    this.#hash = hash;
    this.#table = new Table(arena, hash);
    this.#tree = new OrderedTree(arena, new RefOrder());
    this.#cursor = new TreeCursor(arena);
  }

  /** The header of a new hash without fields, with room for `count`. */
  create(count = 0): number {
    const header = this.#arena.alloc(HEADER_BYTES, Purpose.value);
    zeroWords(this.#arena.i32, header * 2, HEADER_WORDS);
    this.#table.reserve(header * 2, count);
    return header;
  }

  /** The header of a copy of a hash that `from`, maybe of another shard, has at `source`. Throws ArenaFullError. */
  copyFrom(from: FieldTable, source: number): number {
    const header = this.create();
    const [own, others] = [this.#arena, from.#arena];
    const copier: RecordCopier = {
      copy: (record) => this.#take(header, copyRecord(others, record, own)),
      free: (copy) => freeRecord(own, copy),
    };
    try {
      copyTable(others, source * 2, own, header * 2, copier);
    } catch (error) {
      this.#tree.clear(header * 2 + TREE_ROOT);
      own.free(header, Purpose.value);
      throw error;
    }
    return header;
  }

  free(header: number, scratch: AddressList): void {
    this.freeSome(header, 0, Infinity, scratch);
  }

  /** Frees about `budget` fields from a scan's position on; the next position, or scanEnd when the hash is gone. */
  freeSome(header: number, from: number, budget: number, scratch: AddressList): number {
    let freed = freeSomeOfTree(this.#arena, header * 2 + TREE_ROOT, budget);
    let position = from;
    for (; position < scanEnd && freed < budget; freed += scratch.length + 1) {
      scratch.clear();
      position = this.#table.walk(header * 2, position, scratch);
      for (let i = 0; i < scratch.length; i++) freeRecord(this.#arena, scratch.at(i));
    }
    if (position < scanEnd) return position;
    this.#table.clear(header * 2);
    this.#arena.free(header, Purpose.value);
    return scanEnd;
  }

  /** The positions are those of the table, and behind them the ranks of the tree. */
  moveSome(header: number, mover: BlockMover, position: number): number {
    if (position >= scanEnd) return scanEnd + this.#tree.moveSome(header * 2 + TREE_ROOT, mover, position - scanEnd);
    return moveBucket(this.#arena, header * 2, mover, position, (at) => this.#moveRecord(header, mover, at));
  }

  usedBytes(header: number): number {
    const records = this.#arena.i32[header * 2 + RECORD_GRANULES]! * 8;
    const tree = this.#tree.usedBytes(header * 2 + TREE_ROOT);
    return this.#arena.capacityBytes(header) + records + this.#table.usedBytes(header * 2) + tree;
  }

  count(header: number): number {
    return this.#table.count(header * 2);
  }

  /** The record of a field, or 0. `hash` is `hashOf` the field. */
  find(header: number, hash: number, field: Uint8Array, fieldAt: number, fieldBytes: number): number {
    return this.#table.find(header * 2, hash, field, fieldAt, fieldBytes);
  }

  hashOf(field: Uint8Array, fieldAt: number, fieldBytes: number): number {
    return this.#hash.hash(field, fieldAt, fieldBytes);
  }

  /** Sets a field; true when it is new. Throws ArenaFullError. */
  set(header: number, field: NewField): boolean {
    const { name, nameAt, nameBytes } = field;
    const hash = this.hashOf(name, nameAt, nameBytes);
    const record = this.find(header, hash, name, nameAt, nameBytes);
    const target = record === 0 ? this.add(header, hash, field) : this.write(header, hash, record, field);
    if (field.expiryMs !== 0) this.setExpiry(header, hash, target, field.expiryMs);
    else if (record !== 0 && !field.keepsExpiry) this.clearExpiry(header, target);
    return record === 0;
  }

  /** Adds a field of a listpack, which the hash does not have. Integers become text. Throws ArenaFullError. */
  addElements(header: number, field: ListpackValue, value: ListpackValue, expiryMs: number): void {
    makeText(field, 0);
    makeText(value, LONGEST_INTEGER);
    const hash = this.hashOf(field.bytes, field.offset, field.length);
    converted.named(field.bytes, field.offset, field.length).of(value.bytes, value.offset, value.length);
    const record = this.add(header, hash, converted.expiring(expiryMs));
    if (expiryMs !== 0) this.setExpiry(header, hash, record, expiryMs);
  }

  /** Adds a field that the hash does not have, with room for its expiry but without that; throws ArenaFullError. */
  add(header: number, hash: number, { name, nameAt, nameBytes, value, valueAt, valueBytes, expiryMs }: NewField): number {
    const arena = this.#arena;
    const record = createRecord(arena, nameBytes, valueBytes, expiryMs !== 0);
    writeRecordName(arena, record, name, nameAt, nameBytes);
    writeRecordValue(arena, record, value, valueAt, valueBytes);
    try {
      this.#table.insert(header * 2, hash, record);
    } catch (error) {
      freeRecord(arena, record);
      throw error;
    }
    this.#countBytes(header, recordBytes(arena, record));
    return record;
  }

  /** Gives a field another value; its expiry stays. Returns its record. Throws ArenaFullError. */
  write(header: number, hash: number, record: number, { value, valueAt, valueBytes }: NewField): number {
    const arena = this.#arena;
    if (fitsRecord(arena, record, valueBytes)) {
      writeRecordValue(arena, record, value, valueAt, valueBytes);
      return record;
    }
    const { i32 } = arena;
    const atMs = recordExpiry(i32, record);
    const nameBytes = keyLengthOf(i32, record);
    const moved = createRecord(arena, nameBytes, valueBytes, atMs !== 0);
    writeRecordName(arena, moved, arena.u8, keyOffsetOf(i32, record), nameBytes);
    writeRecordValue(arena, moved, value, valueAt, valueBytes);
    try {
      if (atMs !== 0) this.#takeOverExpiry(header, record, moved, atMs);
    } catch (error) {
      freeRecord(arena, moved);
      throw error;
    }
    this.#table.replace(header * 2, hash, record, moved);
    this.#countBytes(header, recordBytes(arena, moved) - recordBytes(arena, record));
    freeRecord(arena, record);
    return moved;
  }

  /** Lets a field expire at a time that is not 0. Throws ArenaFullError. */
  setExpiry(header: number, hash: number, record: number, atMs: number): void {
    const arena = this.#arena;
    const before = recordExpiry(arena.i32, record);
    if (before === atMs) return;
    if (hasExpiryRoom(arena.i32, record)) {
      this.#tree.insert(header * 2 + TREE_ROOT, atMs, record);
      if (before !== 0) this.#tree.remove(header * 2 + TREE_ROOT, before, record);
      writeRecordExpiry(arena.i32, record, atMs);
      return;
    }
    const roomy = createRoomyRecord(arena, record);
    try {
      this.#takeOverExpiry(header, record, roomy, atMs);
    } catch (error) {
      freeHusk(arena, roomy);
      throw error;
    }
    this.#table.replace(header * 2, hash, record, roomy);
    this.#countBytes(header, arena.capacityBytes(roomy) - arena.capacityBytes(record));
    freeHusk(arena, record);
  }

  /** Lets a field expire no more; false if it did not. */
  clearExpiry(header: number, record: number): boolean {
    const { i32 } = this.#arena;
    const atMs = recordExpiry(i32, record);
    if (atMs === 0) return false;
    this.#tree.remove(header * 2 + TREE_ROOT, atMs, record);
    clearRecordExpiry(i32, record);
    return true;
  }

  remove(header: number, hash: number, record: number): void {
    this.clearExpiry(header, record);
    this.#table.remove(header * 2, hash, record);
    this.#countBytes(header, -recordBytes(this.#arena, record));
    freeRecord(this.#arena, record);
  }

  /** The time of the field that expires first; Infinity for none. */
  earliest(header: number): number {
    return this.#tree.first(header * 2 + TREE_ROOT, this.#cursor) ? this.#cursor.key : Infinity;
  }

  /** The number of fields whose time is `nowMs` or before. */
  dueCount(header: number, nowMs: number): number {
    return this.#tree.upperBound(header * 2 + TREE_ROOT, nowMs, this.#cursor);
  }

  /** The record of the field that expires first, or 0. `nextExpiring` gives the others. */
  firstExpiring(header: number): number {
    return this.#tree.first(header * 2 + TREE_ROOT, this.#cursor) ? this.#cursor.ref : 0;
  }

  /** The record that expires next, or 0. */
  nextExpiring(): number {
    return this.#cursor.next() ? this.#cursor.ref : 0;
  }

  /** Removes the `count` fields that expire first. */
  removeFirst(header: number, count: number): void {
    for (let left = count; left > 0; left--) {
      const record = this.firstExpiring(header);
      const { i32, u8 } = this.#arena;
      this.remove(header, this.#hash.hash(u8, keyOffsetOf(i32, record), keyLengthOf(i32, record)), record);
    }
  }

  scan(header: number, position: number, out: AddressList): number {
    return this.#table.scan(header * 2, position, out);
  }

  walk(header: number, position: number, out: AddressList): number {
    return this.#table.walk(header * 2, position, out);
  }

  /** A record drawn uniformly. */
  random(header: number, random: Random): number {
    return this.#table.random(header * 2, random);
  }

  /** Asserts that the table and the tree are consistent. */
  check(header: number): void {
    this.#table.check(header * 2);
    this.#tree.check(header * 2 + TREE_ROOT);
  }

  /** The tree orders equal times by address, so a record that moves is inserted anew. It stays if there is no memory for that. */
  #moveRecord(header: number, mover: BlockMover, at: number): void {
    const record = this.#arena.i32[at]!;
    moveRecordValue(this.#arena, record, mover);
    const copy = mover.copy(record);
    if (copy === 0) return;
    const atMs = recordExpiry(this.#arena.i32, record);
    try {
      if (atMs !== 0) this.#takeOverExpiry(header, record, copy, atMs);
    } catch (error) {
      if (!(error instanceof ArenaFullError)) throw error;
      mover.release(copy);
      return;
    }
    this.#arena.i32[at] = copy;
    mover.release(record);
  }

  /** Counts a record that comes with its expiry. */
  #take(header: number, record: number): number {
    const atMs = recordExpiry(this.#arena.i32, record);
    try {
      if (atMs !== 0) this.#tree.insert(header * 2 + TREE_ROOT, atMs, record);
    } catch (error) {
      freeRecord(this.#arena, record);
      throw error;
    }
    this.#countBytes(header, recordBytes(this.#arena, record));
    return record;
  }

  /** Lets the tree refer to `moved` instead of `record`, to expire at a time; throws ArenaFullError. */
  #takeOverExpiry(header: number, record: number, moved: number, atMs: number): void {
    const root = header * 2 + TREE_ROOT;
    this.#tree.insert(root, atMs, moved);
    const before = recordExpiry(this.#arena.i32, record);
    if (before !== 0) this.#tree.remove(root, before, record);
    writeRecordExpiry(this.#arena.i32, moved, atMs);
  }

  #countBytes(header: number, bytes: number): void {
    this.#arena.i32[header * 2 + RECORD_GRANULES]! += bytes / 8;
  }
}

/** Makes an integer a string of its digits, which are kept from `at` on. */
function makeText(value: ListpackValue, at: number): void {
  if (value.isInteger) value.setString(digits, at, value.writeText(digits, at) - at);
}
