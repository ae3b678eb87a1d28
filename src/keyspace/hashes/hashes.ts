/**
 * Hashes: fields with a value each, of which any may expire. Small ones are one listpack
 * (hashes/field-listpack.ts), large ones a table (hashes/field-table.ts); they never become compact again.
 *
 * Expiry is not judged here: fields are there until they are removed. Whoever makes fields expire or
 * removes them tells the keyspace whether some still do (`Keyspace.setFieldExpiry`).
 *
 * `find` and the walks answer in `field`, `value` and `expiryMs`, which are good until the hash changes.
 * After an ArenaFullError a hash is as before, though it may have become a table.
 *
 * Whoever finds, sets or removes many fields does so in a batch, in which nothing else may be done with the hash.
 */
import { assert } from '../../base/assert.ts';
import type { Float } from '../../base/float.ts';
import type { Random } from '../../base/random.ts';
import type { Arena } from '../../memory/arena.ts';
import { type BlockMover, moveEnd } from '../../memory/block-mover.ts';
import { AddressList } from '../../structures/address-list.ts';
import type { KeyHash } from '../../structures/key-hash.ts';
import { keyLengthOf, keyOffsetOf } from '../../structures/keyed-record.ts';
import { ROWS_LEAST_NAMES } from '../../structures/listpack-rows.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import { scanEnd } from '../../structures/scan-end.ts';
import { changeMark } from '../change-mark.ts';
import { encodingOf, freeingPosition, setEncoding, setFreeingPosition, setValueAddress, valueAddress } from '../entry.ts';
import { FieldListpack } from './field-listpack.ts';
import { recordExpiry, recordValueLength, recordValueOffset } from './field-record.ts';
import { FieldRows } from './field-rows.ts';
import { FieldTable } from './field-table.ts';
import type { NewField } from './new-field.ts';
import type { ExpiringKind } from '../value-kind.ts';
import type { ValueLimits } from '../value-limits.ts';

export const HashEncoding = { listpack: 0, listpackex: 1, hashtable: 2 } as const;

type Outcome = 'added' | 'changed' | 'full';

const encodingNames: readonly string[] = ['listpack', 'listpackex', 'hashtable'];
/** A thread has one batch at a time. */
const batch = new FieldRows();

export class Hashes implements ExpiringKind {
  readonly field = new ListpackValue();
  readonly element = this.field;
  readonly value = new ListpackValue();
  /** Milliseconds since 1970; 0 for none. */
  expiryMs = 0;
  readonly #arena: Arena;
  readonly #limits: ValueLimits;
  readonly #compact: FieldListpack;
  readonly #table: FieldTable;
  readonly #key = new ListpackValue();
  readonly #given = new ListpackValue();
  readonly #scratch = new AddressList();
  readonly #found = new AddressList();
  /** The walk's entry, its next position (in the listpack or of the hashes), and how far the records found are told. */
  #walked = 0;
  #position: Float = 0;
  #told = 0;
  /** The next record of the walk through fields that expire. */
  #expiring = 0;
  /** The compact hash that is in a batch, or 0, and the number of fields that the batch names. */
  #batched = 0;
  #batchCount = 0;

  constructor(arena: Arena, hash: KeyHash, limits: ValueLimits) {
    this.#arena = arena;
    this.#limits = limits;
    this.#compact = new FieldListpack(arena);
    this.#table = new FieldTable(arena, hash);
  }

  // What every kind does.

  free(entry: number): void {
    const addr = valueAddress(this.#arena, entry);
    if (this.#isTable(entry)) this.#table.free(addr, this.#scratch);
    else this.#compact.free(addr);
  }

  blockCount(entry: number): number {
    return this.#isTable(entry) ? this.#table.count(valueAddress(this.#arena, entry)) : 1;
  }

  freeSome(entry: number, budget: number): boolean {
    const position = this.#table.freeSome(valueAddress(this.#arena, entry), freeingPosition(this.#arena, entry), budget, this.#scratch);
    setFreeingPosition(this.#arena, entry, position);
    return position === scanEnd;
  }

  moveSome(entry: number, mover: BlockMover, position: number): number {
    return this.#isTable(entry) ? this.#table.moveSome(valueAddress(this.#arena, entry), mover, position) : moveEnd;
  }

  usedBytes(entry: number): number {
    const addr = valueAddress(this.#arena, entry);
    return this.#isTable(entry) ? this.#table.usedBytes(addr) : this.#compact.usedBytes(addr);
  }

  length(entry: number): number {
    const addr = valueAddress(this.#arena, entry);
    return this.#isTable(entry) ? this.#table.count(addr) : this.#compact.count(addr, this.#width(entry));
  }

  encodingName(entry: number): string {
    return encodingNames[encodingOf(this.#arena, entry)]!;
  }

  // Single fields.

  /** Gives an entry that has no value a hash without fields, in the form for `count` of them. Throws ArenaFullError. */
  begin(entry: number, count = 0): void {
    const isLarge = count > this.#limits.hashMaxListpackEntries;
    setValueAddress(this.#arena, entry, isLarge ? this.#table.create(count) : this.#compact.create());
    setEncoding(this.#arena, entry, isLarge ? HashEncoding.hashtable : HashEncoding.listpack);
  }

  /** Begins a batch that names `count` fields. `endBatch` has to follow, also after an error. `entry` may be 0. */
  beginBatch(entry: number, count: number): void {
    if (count >= ROWS_LEAST_NAMES && entry !== 0 && !this.#isTable(entry)) this.#open(entry, count);
  }

  /** Throws ArenaFullError only if the hash has grown. */
  endBatch(): void {
    const entry = this.#batched;
    if (entry === 0) return;
    this.#batched = 0;
    setValueAddress(this.#arena, entry, this.#compact.writeRows(batch.rows));
  }

  /** Whether the hash has a field; if so `value` and `expiryMs` are the field's. */
  find(entry: number, field: Uint8Array, offset: number, length: number): boolean {
    const addr = valueAddress(this.#arena, entry);
    if (this.#isTable(entry)) {
      const record = this.#table.find(addr, this.#table.hashOf(field, offset, length), field, offset, length);
      if (record !== 0) this.#readRecordValue(record);
      return record !== 0;
    }
    this.#key.setBytes(field, offset, length);
    if (entry === this.#batched) return this.#readRow(batch.rows.find(this.#key));
    const p = this.#compact.find(addr, this.#key, this.#width(entry));
    if (p === 0) return false;
    this.#compact.read(addr, this.#compact.next(addr, p), this.value);
    this.expiryMs = this.#compact.expiry(addr, p, this.#width(entry));
    return true;
  }

  /** Sets a field; true when it is new. Throws ArenaFullError. */
  set(entry: number, field: NewField): boolean {
    changeMark.isSet = true;
    const longest = this.#limits.hashMaxListpackValue;
    if (this.#isTable(entry)) return this.#setInTable(entry, field);
    if (field.nameBytes <= longest && field.valueBytes <= longest) {
      if (field.expiryMs !== 0 && !this.isWide(entry)) this.#widen(entry);
      this.#key.setBytes(field.name, field.nameAt, field.nameBytes);
      this.#given.setBytes(field.value, field.valueAt, field.valueBytes);
      const outcome = entry === this.#batched ? this.#setRow(field) : this.#setInListpack(entry, field);
      if (outcome !== 'full') return outcome === 'added';
    }
    this.#convert(entry);
    return this.#setInTable(entry, field);
  }

  /** Removes a field; false if there is none. */
  remove(entry: number, field: Uint8Array, offset: number, length: number): boolean {
    changeMark.isSet = true;
    const addr = valueAddress(this.#arena, entry);
    if (this.#isTable(entry)) {
      const hash = this.#table.hashOf(field, offset, length);
      const record = this.#table.find(addr, hash, field, offset, length);
      if (record !== 0) this.#table.remove(addr, hash, record);
      return record !== 0;
    }
    this.#key.setBytes(field, offset, length);
    if (entry === this.#batched) {
      const row = batch.rows.find(this.#key);
      if (row >= 0) batch.rows.remove(row);
      return row >= 0;
    }
    const p = this.#compact.find(addr, this.#key, this.#width(entry));
    if (p === 0) return false;
    this.#compact.remove(addr, p, this.#width(entry));
    setValueAddress(this.#arena, entry, this.#compact.addr);
    return true;
  }

  /** Lets a field, which there is, expire at a time; never for 0. Throws ArenaFullError. */
  setExpiry(entry: number, field: Uint8Array, offset: number, length: number, atMs: number): void {
    changeMark.isSet = true;
    if (this.#isTable(entry)) {
      const addr = valueAddress(this.#arena, entry);
      const hash = this.#table.hashOf(field, offset, length);
      const record = this.#table.find(addr, hash, field, offset, length);
      assert(record !== 0, 'a field that is to expire is there');
      if (atMs === 0) this.#table.clearExpiry(addr, record);
      else this.#table.setExpiry(addr, hash, record, atMs);
      return;
    }
    if (encodingOf(this.#arena, entry) === HashEncoding.listpack) {
      if (atMs === 0) return;
      this.#widen(entry);
    }
    this.#key.setBytes(field, offset, length);
    const isAlone = entry !== this.#batched;
    if (isAlone) batch.open(this.#arena, valueAddress(this.#arena, entry), 3, 0);
    const row = batch.rows.find(this.#key);
    assert(row >= 0, 'a field that is to expire is there');
    batch.setExpiry(row, atMs);
    if (isAlone) setValueAddress(this.#arena, entry, this.#compact.writeRows(batch.rows));
  }

  // Fields that expire.

  /** Whether any field expires. */
  hasExpiries(entry: number): boolean {
    return this.earliestExpiry(entry) !== Infinity;
  }

  /** The time at which the first field expires; Infinity if none does. */
  earliestExpiry(entry: number): number {
    const addr = valueAddress(this.#arena, entry);
    const encoding = encodingOf(this.#arena, entry);
    if (encoding === HashEncoding.hashtable) return this.#table.earliest(addr);
    if (encoding === HashEncoding.listpack) return Infinity;
    const first = this.#compact.first(addr);
    return (first === 0 ? 0 : this.#compact.expiry(addr, first, 3)) || Infinity;
  }

  /** Whether the time of every field is `nowMs` or before. */
  isOver(entry: number, nowMs: number): boolean {
    return this.earliestExpiry(entry) <= nowMs && this.dueCount(entry, nowMs) === this.length(entry);
  }

  /** The number of fields whose time is `nowMs` or before. */
  dueCount(entry: number, nowMs: number): number {
    const addr = valueAddress(this.#arena, entry);
    const encoding = encodingOf(this.#arena, entry);
    if (encoding === HashEncoding.hashtable) return this.#table.dueCount(addr, nowMs);
    return encoding === HashEncoding.listpack ? 0 : this.#compact.dueCount(addr, nowMs);
  }

  /** Begins a walk through the fields that expire, those first that expire first. */
  startExpiring(entry: number): void {
    this.startWalk(entry);
    this.#expiring = this.#isTable(entry) ? this.#table.firstExpiring(valueAddress(this.#arena, entry)) : 0;
  }

  /** Reads the name of the walk's next field, which there is, into `field`. */
  nextExpiring(): void {
    if (this.#isTable(this.#walked)) {
      this.#readRecordField(this.#expiring);
      this.#expiring = this.#table.nextExpiring();
    } else {
      this.nextField();
    }
  }

  /** Removes the `count` fields that expire first. */
  removeFirst(entry: number, count: number): void {
    changeMark.isSet = true;
    const addr = valueAddress(this.#arena, entry);
    if (this.#isTable(entry)) {
      this.#table.removeFirst(addr, count);
    } else {
      this.#compact.removeFirst(addr, count);
      setValueAddress(this.#arena, entry, this.#compact.addr);
    }
  }

  // Walks. There is one at a time, and the hash does not change meanwhile.

  /** Begins a walk through all fields. */
  startWalk(entry: number): void {
    this.#walked = entry;
    this.#told = 0;
    this.#found.clear();
    this.#position = this.#isTable(entry) ? 0 : this.#compact.first(valueAddress(this.#arena, entry));
  }

  /** Goes to the walk's next field; false at the end. */
  nextField(): boolean {
    const entry = this.#walked;
    const addr = valueAddress(this.#arena, entry);
    if (this.#isTable(entry)) return this.#nextRecord(addr);
    if (this.#position === 0) return false;
    const width = this.#width(entry);
    this.#compact.read(addr, this.#position, this.field);
    const valueAt = this.#compact.next(addr, this.#position);
    this.#compact.read(addr, valueAt, this.value);
    this.expiryMs = width === 2 ? 0 : this.#compact.expiry(addr, this.#position, width);
    this.#position = width === 2 ? this.#compact.next(addr, valueAt) : this.#compact.nextField(addr, this.#position, width);
    return true;
  }

  /** Reads a field drawn uniformly into `field`, `value` and `expiryMs`. The hash has fields. */
  readRandom(entry: number, random: Random): void {
    const addr = valueAddress(this.#arena, entry);
    if (this.#isTable(entry)) {
      this.readRecord(this.#table.random(addr, random));
      return;
    }
    const p = this.#compact.seek(addr, random.below(this.length(entry)), this.#width(entry));
    this.#compact.read(addr, p, this.field);
    this.#compact.read(addr, this.#compact.next(addr, p), this.value);
    this.expiryMs = this.#compact.expiry(addr, p, this.#width(entry));
  }

  /** The address of a record of a hash that is a table, drawn uniformly: for drawing fields only once. */
  randomRecord(entry: number, random: Random): number {
    return this.#table.random(valueAddress(this.#arena, entry), random);
  }

  /**
   * Appends the records around hash position `position` of a hash that is a table to `out`; returns the next
   * position, 2^32 at the end. A field that is there from position 0 to the end is found.
   */
  scan(entry: number, position: number, out: AddressList): number {
    return this.#table.scan(valueAddress(this.#arena, entry), position, out);
  }

  /** Scans many records at once, for whoever reads all of them. */
  walk(entry: number, position: number, out: AddressList): number {
    return this.#table.walk(valueAddress(this.#arena, entry), position, out);
  }

  readRecord(record: number): void {
    this.#readRecordField(record);
    this.#readRecordValue(record);
  }

  isTable(entry: number): boolean {
    return this.#isTable(entry);
  }

  // What the codec needs.

  /** Gives an entry without a value the listpack that is `length` bytes from `offset`, validated before, of 2 or 3 elements a field. */
  adopt(entry: number, bytes: Uint8Array, offset: number, length: number, width: 2 | 3): void {
    setValueAddress(this.#arena, entry, this.#compact.fromBytes(bytes, offset, length));
    setEncoding(this.#arena, entry, width === 2 ? HashEncoding.listpack : HashEncoding.listpackex);
    if (this.length(entry) > this.#limits.hashMaxListpackEntries) this.#convert(entry);
  }

  /** Makes a compact hash a table, whatever the limits are. Throws ArenaFullError. */
  makeTable(entry: number): void {
    this.#convert(entry);
  }

  /** Gives an entry without a value a copy of a hash that `from`, maybe of another shard, has at `source`. Throws ArenaFullError. */
  copyFrom(from: Hashes, source: number, entry: number): void {
    const addr = valueAddress(from.#arena, source);
    const copy = from.#isTable(source)
      ? this.#table.copyFrom(from.#table, addr)
      : this.#compact.fromBytes(from.#arena.u8, addr * 8, from.#compact.totalBytes(addr));
    setValueAddress(this.#arena, entry, copy);
    setEncoding(this.#arena, entry, encodingOf(from.#arena, source));
  }

  /** The offset of a compact hash's listpack, in bytes. */
  listpackOffset(entry: number): number {
    return valueAddress(this.#arena, entry) * 8;
  }

  listpackBytes(entry: number): number {
    return this.#compact.totalBytes(valueAddress(this.#arena, entry));
  }

  /** Whether a compact hash has room for expiries. */
  isWide(entry: number): boolean {
    return encodingOf(this.#arena, entry) === HashEncoding.listpackex;
  }

  /** Asserts that the hash is consistent. */
  check(entry: number): void {
    if (this.#isTable(entry)) this.#table.check(valueAddress(this.#arena, entry));
  }

  #isTable(entry: number): boolean {
    return encodingOf(this.#arena, entry) === HashEncoding.hashtable;
  }

  /** Elements a field of a compact hash. */
  #width(entry: number): number {
    return encodingOf(this.#arena, entry) === HashEncoding.listpack ? 2 : 3;
  }

  #setInTable(entry: number, field: NewField): boolean {
    return this.#table.set(valueAddress(this.#arena, entry), field);
  }

  #open(entry: number, count: number): void {
    batch.open(this.#arena, valueAddress(this.#arena, entry), this.#width(entry), count);
    this.#batched = entry;
    this.#batchCount = count;
  }

  #readRow(row: number): boolean {
    if (row < 0) return false;
    batch.readValue(row, this.value);
    this.expiryMs = batch.expiry(row);
    return true;
  }

  /** Sets field `#key` to `#given`, unless the listpack has no room for it. */
  #setRow(field: NewField): Outcome {
    const row = batch.rows.find(this.#key);
    if (row < 0 && batch.rows.count >= this.#limits.hashMaxListpackEntries) return 'full';
    if (row < 0) batch.add(this.#key, this.#given, field);
    else batch.write(row, this.#given, field);
    return row < 0 ? 'added' : 'changed';
  }

  /** The same outside of a batch. */
  #setInListpack(entry: number, field: NewField): Outcome {
    const compact = this.#compact;
    const addr = valueAddress(this.#arena, entry);
    const width = this.#width(entry);
    const p = compact.find(addr, this.#key, width);
    if (p === 0 && compact.count(addr, width) >= this.#limits.hashMaxListpackEntries) return 'full';
    try {
      if (p === 0) compact.add(addr, this.#key, this.#given, width);
      else if (field.keepsExpiry || compact.expiry(addr, p, width) === 0) compact.write(addr, p, this.#given);
      else compact.rewrite(addr, p, this.#key, this.#given);
    } finally {
      setValueAddress(this.#arena, entry, compact.addr);
    }
    if (field.expiryMs !== 0) this.setExpiry(entry, field.name, field.nameAt, field.nameBytes, field.expiryMs);
    return p === 0 ? 'added' : 'changed';
  }

  #nextRecord(addr: number): boolean {
    while (this.#told === this.#found.length) {
      if (this.#position === scanEnd) return false;
      this.#found.clear();
      this.#told = 0;
      this.#position = this.#table.walk(addr, this.#position, this.#found);
    }
    this.readRecord(this.#found.at(this.#told++));
    return true;
  }

  #readRecordField(record: number): void {
    const { i32, u8 } = this.#arena;
    this.field.setString(u8, keyOffsetOf(i32, record), keyLengthOf(i32, record));
  }

  #readRecordValue(record: number): void {
    const { i32, u8 } = this.#arena;
    this.value.setString(u8, recordValueOffset(i32, record), recordValueLength(i32, record));
    this.expiryMs = recordExpiry(i32, record);
  }

  /** Gives the fields of a listpack room for expiries. */
  #widen(entry: number): void {
    const isBatched = entry === this.#batched;
    this.endBatch();
    const narrow = valueAddress(this.#arena, entry);
    setValueAddress(this.#arena, entry, this.#compact.widen(narrow));
    setEncoding(this.#arena, entry, HashEncoding.listpackex);
    if (isBatched) this.#open(entry, this.#batchCount);
  }

  /** Makes a compact hash a table, which needs no batch. */
  #convert(entry: number): void {
    const namedCount = entry === this.#batched ? this.#batchCount : 0;
    this.endBatch();
    const header = this.#table.create(Math.max(this.length(entry), namedCount));
    try {
      this.startWalk(entry);
      while (this.nextField()) this.#table.addElements(header, this.field, this.value, this.expiryMs);
    } catch (error) {
      this.#table.free(header, this.#scratch);
      throw error;
    }
    this.#compact.free(valueAddress(this.#arena, entry));
    setValueAddress(this.#arena, entry, header);
    setEncoding(this.#arena, entry, HashEncoding.hashtable);
  }
}
