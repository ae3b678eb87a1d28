/**
 * The compact forms of a hash, each one listpack: field, value, field, value, ... and, once a field
 * expires, field, value, expiry, field, ... as Redis's listpackex has it: in the order of their expiries,
 * fields without one, whose expiry is 0, last. So the field that expires first is the first, and those
 * that are due are the beginning.
 *
 * `width` is 2 or 3, the elements of one field. Where a listpack is after a change, `addr` says, also when
 * the change ended with an ArenaFullError: then the listpack has the elements that it had.
 */
import { storeBytes } from '../../base/store-bytes.ts';
import type { Arena } from '../../memory/arena.ts';
import { Listpack } from '../../structures/listpack.ts';
import { elementBytesAt, LISTPACK_END, writeElement } from '../../structures/listpack-encoding.ts';
import { LISTPACK_HEADER_BYTES } from '../../structures/listpack-reader.ts';
import type { ListpackRows } from '../../structures/listpack-rows.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import { isOverdue } from './field-record.ts';

const NO_EXPIRY_BYTES = 2;

export class FieldListpack {
  /** The address of the listpack that was changed last. */
  addr = 0;
  readonly #arena: Arena;
  readonly #listpack: Listpack;
  readonly #expiry = new ListpackValue();

  constructor(arena: Arena) {
    this.#arena = arena;
    this.#listpack = new Listpack(arena);
  }

  create(reservedBytes = 0): number {
    return this.#listpack.create(reservedBytes);
  }

  fromBytes(bytes: Uint8Array, offset: number, length: number): number {
    return this.#listpack.fromBytes(bytes, offset, length);
  }

  free(addr: number): void {
    this.#listpack.free(addr);
  }

  usedBytes(addr: number): number {
    return this.#arena.capacityBytes(addr);
  }

  totalBytes(addr: number): number {
    return this.#listpack.totalBytes(addr);
  }

  count(addr: number, width: number): number {
    return this.#listpack.count(addr) / width;
  }

  /** The position of the first field, or 0. */
  first(addr: number): number {
    return this.#listpack.first(addr);
  }

  /** The position of the element behind, or 0. */
  next(addr: number, p: number): number {
    return this.#listpack.next(addr, p);
  }

  /** The position of the field behind the one at p, or 0. */
  nextField(addr: number, p: number, width: number): number {
    let at = p;
    for (let left = width; left > 0 && at !== 0; left--) at = this.#listpack.next(addr, at);
    return at;
  }

  /** The position of the field that is the `rank`-th, or 0. */
  seek(addr: number, rank: number, width: number): number {
    return this.#listpack.seek(addr, rank * width);
  }

  read(addr: number, p: number, out: ListpackValue): void {
    this.#listpack.read(addr, p, out);
  }

  /** The position of a field, or 0. */
  find(addr: number, field: ListpackValue, width: number): number {
    return this.#listpack.find(addr, this.#listpack.first(addr), field, width - 1);
  }

  /** The expiry of the field at p; 0 for none. */
  expiry(addr: number, p: number, width: number): number {
    if (width === 2) return 0;
    this.#listpack.read(addr, this.#listpack.next(addr, this.#listpack.next(addr, p)), this.#expiry);
    return this.#expiry.integer;
  }

  /** Adds a field that the hash does not have, without an expiry. */
  add(addr: number, field: ListpackValue, value: ListpackValue, width: number): void {
    this.#insert(addr, this.#listpack.totalBytes(addr) - 1, field, value, width === 3 ? 0 : -1);
  }

  /** Gives the field at p another value; its expiry stays. */
  write(addr: number, p: number, value: ListpackValue): void {
    this.addr = addr;
    this.addr = this.#listpack.replace(addr, this.#listpack.next(addr, p), value);
  }

  /** Gives the field at p of a listpack of width 3 another value and no expiry. `field` is the field. */
  rewrite(addr: number, p: number, field: ListpackValue, value: ListpackValue): void {
    this.add(addr, field, value, 3);
    this.remove(this.addr, p, 3);
  }

  remove(addr: number, p: number, width: number): void {
    this.addr = this.#listpack.deleteFrom(addr, p, width);
  }

  /** Removes the `count` first fields of a listpack of width 3. */
  removeFirst(addr: number, count: number): void {
    this.addr = this.#listpack.deleteFrom(addr, this.#listpack.first(addr), count * 3);
  }

  /** The number of fields whose time is `nowMs` or before. */
  dueCount(addr: number, nowMs: number): number {
    let count = 0;
    for (let p = this.first(addr); p !== 0; p = this.nextField(addr, p, 3)) {
      if (!isOverdue(this.expiry(addr, p, 3), nowMs)) break;
      // Fields are mostly given their expiries together.
      if (count++ === 0 && this.#isLastDue(addr, nowMs)) return this.count(addr, 3);
    }
    return count;
  }

  /** Makes a listpack of width 2 one of width 3, and returns its address. */
  widen(addr: number): number {
    const count = this.count(addr, 2);
    if (count === 0) return addr;
    const total = this.totalBytes(addr) + count * NO_EXPIRY_BYTES;
    const wide = this.#listpack.resize(this.#listpack.create(total), total, count * 3);
    const { u8 } = this.#arena;
    this.#expiry.setInteger(0);
    for (let from = addr * 8 + LISTPACK_HEADER_BYTES, to = wide * 8 + LISTPACK_HEADER_BYTES; u8[from] !== LISTPACK_END;) {
      const nameBytes = elementBytesAt(u8, from);
      const bytes = nameBytes + elementBytesAt(u8, from + nameBytes);
      storeBytes(u8, to, u8, from, bytes);
      writeElement(u8, to + bytes, this.#expiry, 1);
      from += bytes;
      to += bytes + NO_EXPIRY_BYTES;
    }
    this.free(addr);
    return wide;
  }

  /** Writes the changes of a batch, and returns the listpack's address. */
  writeRows(rows: ListpackRows): number {
    return rows.write(this.#arena, this.#listpack);
  }

  #isLastDue(addr: number, nowMs: number): boolean {
    this.#listpack.read(addr, this.#listpack.last(addr), this.#expiry);
    return isOverdue(this.#expiry.integer, nowMs);
  }

  /** Puts the elements of one field at p, the last of them first, so that p stays where they go. `atMs` is -1 in a listpack of width 2. */
  #insert(addr: number, p: number, field: ListpackValue, value: ListpackValue, atMs: number): void {
    const listpack = this.#listpack;
    let inserted = 0;
    this.addr = addr;
    try {
      if (atMs >= 0) {
        this.#expiry.setInteger(atMs);
        this.addr = listpack.insertBefore(this.addr, p, this.#expiry);
        inserted++;
      }
      this.addr = listpack.insertBefore(this.addr, p, value);
      inserted++;
      this.addr = listpack.insertBefore(this.addr, p, field);
    } catch (error) {
      this.addr = listpack.deleteFrom(this.addr, p, inserted);
      throw error;
    }
  }
}
