/**
 * What the five kinds of sketches share: their layout in the arena, and with it how they are freed, measured and copied.
 * A sketch is a root block of doubles, with a row for each further block:
 *
 *     root   ┌───────────┬──────────────────────┬───────┬───────┬─ ─
 *            │ row count │ fields of the sketch │ row 0 │ row 1 │
 *            └───────────┴──────────────────────┴───────┴───────┴─ ─
 *     row    address of the block (0 for none), its length in bytes, fields of the row
 *
 * An address is also an index into `arena.f64`. The root moves when a row is added.
 */
import { copyAligned, copyBytes } from '../../base/copy-bytes.ts';
import type { Sha1Digest } from '../../base/sha1-digest.ts';
import { setValueAddress, valueAddress } from '../../keyspace/entry.ts';
import type { ValueKind } from '../../keyspace/value-kind.ts';
import { type Arena, ArenaFullError, Purpose } from '../../memory/arena.ts';

const rowCountField = 0;
/** The index of a kind's first field of its own in the root, and in a row. */
export const firstField = 1;
export const firstRowField = 2;
export const Row = { address: 0, bytes: 1 } as const;

export abstract class SketchKind implements ValueKind {
  readonly arena: Arena;
  readonly #rowsAt: number;
  readonly #rowLength: number;

  /** `fields` and `rowFields` have the indexes of the kind's own fields by their names. */
  constructor(arena: Arena, fields: object, rowFields: object = {}) {
    this.arena = arena;
    this.#rowsAt = firstField + Object.keys(fields).length;
    this.#rowLength = firstRowField + Object.keys(rowFields).length;
  }

  get(entry: number, field: number): number {
    return this.arena.f64[valueAddress(this.arena, entry) + field]!;
  }

  set(entry: number, field: number, value: number): void {
    this.arena.f64[valueAddress(this.arena, entry) + field] = value;
  }

  /** Adds 1 to a count. It stops where files could no longer hold it exactly, which only a count from a payload comes near. */
  increment(entry: number, field: number): void {
    this.set(entry, field, Math.min(this.get(entry, field) + 1, Number.MAX_SAFE_INTEGER));
  }

  rowCount(entry: number): number {
    return this.get(entry, rowCountField) | 0;
  }

  /** Returns the index of row `i` in `arena.f64`. */
  row(entry: number, i: number): number {
    return valueAddress(this.arena, entry) + this.#rowsAt + i * this.#rowLength;
  }

  lastRow(entry: number): number {
    return this.row(entry, this.rowCount(entry) - 1);
  }

  /** Returns the indexes of all rows. */
  rows(entry: number): number[] {
    return Array.from({ length: this.rowCount(entry) }, (_, i) => this.row(entry, i));
  }

  /** Returns a view of a row's block. */
  block(row: number): Uint8Array {
    const { f64, u8 } = this.arena;
    const offset = f64[row + Row.address]! * 8;
    return u8.subarray(offset, offset + f64[row + Row.bytes]!);
  }

  /** Returns the sum of the lengths of all blocks but the root. */
  dataBytes(entry: number): number {
    let bytes = 0;
    for (let i = this.rowCount(entry) - 1; i >= 0; i--) bytes += this.arena.f64[this.row(entry, i) + Row.bytes]!;
    return bytes;
  }

  /** Gives an entry without a value a root with `rowCount` rows, in which all else is 0. Throws ArenaFullError. */
  createRoot(entry: number, rowCount: number): void {
    setValueAddress(this.arena, entry, this.#allocZeroed(this.#rootBytes(rowCount)));
    this.set(entry, rowCountField, rowCount);
  }

  /** Appends a row with a block of zeros, and returns the row. Throws ArenaFullError; nothing has changed then. */
  addRow(entry: number, bytes: number): number {
    const rowCount = this.rowCount(entry);
    this.#reserveRows(entry, rowCount + 1);
    const row = this.row(entry, rowCount);
    this.arena.f64.fill(0, row, row + this.#rowLength);
    this.resizeBlock(row, bytes);
    this.set(entry, rowCountField, rowCount + 1);
    return row;
  }

  /** Appends a row like `addRow`, but returns 0 if the arena is full or the sketch would have more than `maxBytes`. */
  tryAddRow(entry: number, bytes: number, maxBytes: number): number {
    if (!(this.dataBytes(entry) + bytes <= maxBytes)) return 0;
    try {
      return this.addRow(entry, bytes);
    } catch (error) {
      if (error instanceof ArenaFullError) return 0;
      throw error;
    }
  }

  removeLastRow(entry: number): void {
    const last = this.rowCount(entry) - 1;
    this.freeBlock(this.row(entry, last));
    this.set(entry, rowCountField, last);
  }

  /** Gives a row a longer block, which has the bytes of the old one and then zeros. Throws ArenaFullError. */
  resizeBlock(row: number, bytes: number): void {
    const address = this.#allocZeroed(bytes);
    const { f64, u8 } = this.arena;
    copyAligned(u8, address * 8, u8, f64[row + Row.address]! * 8, f64[row + Row.bytes]!);
    this.freeBlock(row);
    f64[row + Row.address] = address;
    f64[row + Row.bytes] = bytes;
  }

  freeBlock(row: number): void {
    const { f64 } = this.arena;
    if (f64[row + Row.address] !== 0) this.arena.free(f64[row + Row.address]!, Purpose.flat);
    f64[row + Row.address] = f64[row + Row.bytes] = 0;
  }

  free(entry: number): void {
    this.freeSome(entry, Infinity);
  }

  freeSome(entry: number, budget: number): boolean {
    const root = valueAddress(this.arena, entry);
    if (root === 0) return true;
    for (let freed = 0; this.rowCount(entry) > 0; freed++) {
      if (freed >= budget) return false;
      this.removeLastRow(entry);
    }
    this.arena.free(root, Purpose.flat);
    setValueAddress(this.arena, entry, 0);
    return true;
  }

  usedBytes(entry: number): number {
    const { arena } = this;
    let bytes = arena.capacityBytes(valueAddress(arena, entry));
    for (let i = this.rowCount(entry) - 1; i >= 0; i--) {
      const address = arena.f64[this.row(entry, i) + Row.address]!;
      if (address !== 0) bytes += arena.capacityBytes(address);
    }
    return bytes;
  }

  blockCount(entry: number): number {
    return 1 + this.rowCount(entry);
  }

  /** A sketch counts as one element, so that its key stays while it has no items. */
  length(): number {
    return 1;
  }

  encodingName(): string {
    return 'raw';
  }

  copyFrom(from: ValueKind, source: number, entry: number): void {
    const other = from as SketchKind;
    const rowCount = other.rowCount(source);
    this.createRoot(entry, rowCount);
    for (let field = firstField; field < this.#rowsAt; field++) this.set(entry, field, other.get(source, field));
    for (let i = 0; i < rowCount; i++) {
      const [row, sourceRow] = [this.row(entry, i), other.row(source, i)];
      for (let field = firstRowField; field < this.#rowLength; field++) this.arena.f64[row + field] = other.arena.f64[sourceRow + field]!;
      if (other.arena.f64[sourceRow + Row.address] !== 0) this.storeBlock(row, other.block(sourceRow));
    }
  }

  /** Adds all fields and blocks to DEBUG DIGEST. */
  digest(digest: Sha1Digest, entry: number): void {
    const { u8 } = this.arena;
    const root = valueAddress(this.arena, entry);
    digest.mix(u8.subarray(root * 8, (root + this.#rowsAt) * 8));
    for (const row of this.rows(entry)) digest.mix(u8.subarray((row + Row.bytes) * 8, (row + this.#rowLength) * 8)).mix(this.block(row));
  }

  /** Gives a row without a block a copy of `bytes`. Throws ArenaFullError. */
  storeBlock(row: number, bytes: Uint8Array): void {
    const address = this.arena.alloc(bytes.length, Purpose.flat);
    const { f64, u8 } = this.arena;
    copyBytes(u8, address * 8, bytes, 0, bytes.length);
    f64[row + Row.address] = address;
    f64[row + Row.bytes] = bytes.length;
  }

  #rootBytes(rowCount: number): number {
    return (this.#rowsAt + rowCount * this.#rowLength) * 8;
  }

  #reserveRows(entry: number, rowCount: number): void {
    const { arena } = this;
    const root = valueAddress(arena, entry);
    if (this.#rootBytes(rowCount) <= arena.capacityBytes(root)) return;
    const grown = arena.alloc(this.#rootBytes(rowCount), Purpose.flat);
    copyAligned(arena.u8, grown * 8, arena.u8, root * 8, this.#rootBytes(this.rowCount(entry)));
    arena.free(root, Purpose.flat);
    setValueAddress(arena, entry, grown);
  }

  #allocZeroed(bytes: number): number {
    const address = this.arena.alloc(bytes, Purpose.flat);
    this.arena.f64.fill(0, address, address + Math.ceil(bytes / 8));
    return address;
  }
}
