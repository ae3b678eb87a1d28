/**
 * Redis's intsets in an arena, byte for byte: sorted distinct integers, all of one width, which
 * grows when a wider one comes and never shrinks. An intset is the beginning of one block.
 *
 *     0           4           8
 *     ┌───────────┬───────────┬─────────┬─────┐
 *     │ 2, 4 or 8 │ count     │ integer │ ... │   little endian, signed, ascending
 *     └───────────┴───────────┴─────────┴─────┘
 *
 * Integers are passed as Int64Words (a ListpackValue is one), so nothing is allocated. Methods that change an intset return its
 * new address; the old one may be invalid after that. After an ArenaFullError everything is as before.
 */
import { copyBytes } from '../base/copy-bytes.ts';
import { compareInt64Words, Int64Words } from '../base/int64-words.ts';
import { moveBytes } from '../base/move-bytes.ts';
import { Purpose, type Arena } from '../memory/arena.ts';
import { IntegerList } from './integer-list.ts';
import { INTSET_HEADER_BYTES, readInteger, widthOf } from './intset-reader.ts';

const LEAST_WIDTH = 2;
const LEAST_BLOCK_BYTES = 16;
/** The integer for which an intset has to become wider. */
const wider = new IntegerList();

export class Intset {
  readonly #arena: Arena;
  readonly #purpose: Purpose;
  readonly #cell = new Int64Words();
  readonly #given = new Int64Words();

  /** `purpose` is that under which the memory of the blocks is counted. */
  constructor(arena: Arena, purpose: Purpose = Purpose.value) {
    this.#arena = arena;
    this.#purpose = purpose;
  }

  /** Creates an empty intset, and returns its address. */
  create(): number {
    const addr = this.#arena.alloc(INTSET_HEADER_BYTES, this.#purpose);
    this.#setHeader(addr, LEAST_WIDTH, 0);
    return addr;
  }

  /** Copies the intset of `length` bytes at `offset`, which was validated before. Returns the address of the copy. */
  fromBytes(bytes: Uint8Array, offset: number, length: number): number {
    const addr = this.#arena.alloc(length, this.#purpose);
    copyBytes(this.#arena.u8, addr * 8, bytes, offset, length);
    return addr;
  }

  free(addr: number): void {
    this.#arena.free(addr, this.#purpose);
  }

  /** Returns the length in bytes of the intset itself, which begins at u8[addr * 8]. */
  totalBytes(addr: number): number {
    return INTSET_HEADER_BYTES + this.count(addr) * this.width(addr);
  }

  count(addr: number): number {
    return this.#arena.i32[addr * 2 + 1]!;
  }

  /** Returns the number of bytes of each integer: 2, 4 or 8. */
  width(addr: number): number {
    return this.#arena.i32[addr * 2]!;
  }

  has(addr: number, value: Int64Words): boolean {
    return this.indexOf(addr, value) >= 0;
  }

  /** Returns the rank of the integer. If it is not there, the result is -1 minus the rank that it would have. */
  indexOf(addr: number, { hi, lo }: Int64Words): number {
    const { view } = this.#arena;
    const width = this.width(addr);
    const start = addr * 8 + INTSET_HEADER_BYTES;
    let low = 0;
    let high = this.count(addr);
    if (width < 8 && hi !== lo >> 31) return hi < 0 ? -1 : -1 - high;
    // The last integer is tried first, since integers often come in ascending order.
    for (let middle = high - 1; low < high; middle = (low + high) >>> 1) {
      const at = start + middle * width;
      const word = width === 2 ? view.getInt16(at, true) : view.getInt32(at, true);
      const order = width === 8 ? compareInt64Words(view.getInt32(at + 4, true), word, hi, lo) : word - lo;
      if (order === 0) return middle;
      if (order < 0) low = middle + 1;
      else high = middle;
    }
    return -1 - low;
  }

  /** Reads the integer at `index`, 0 to count - 1. The least one is at 0. */
  at(addr: number, index: number, value: Int64Words): void {
    readInteger(this.#arena.u8, addr * 8 + INTSET_HEADER_BYTES, this.width(addr), index, value);
  }

  /** Adds an integer. Returns the intset's address, or 0 if the integer is there already. */
  add(addr: number, value: Int64Words): number {
    if (widthOf(value.hi, value.lo) > this.width(addr)) {
      wider.length = 0;
      wider.push(value);
      return this.addAll(addr, wider);
    }
    const index = this.indexOf(addr, value);
    return index >= 0 ? 0 : this.#insert(addr, -1 - index, value);
  }

  /** Adds integers in one pass, and returns the intset's address. The list then has those that were new. */
  addAll(addr: number, integers: IntegerList): number {
    this.#keepNew(addr, integers);
    if (integers.length === 0) return addr;
    const given = this.#given;
    const cell = this.#cell;
    const oldWidth = this.width(addr);
    integers.read(0, cell);
    integers.read(integers.length - 1, given);
    const width = Math.max(oldWidth, widthOf(cell.hi, cell.lo), widthOf(given.hi, given.lo));
    const count = this.count(addr) + integers.length;
    const target = this.#withRoom(addr, INTSET_HEADER_BYTES + count * width);
    const { u8, view } = this.#arena;
    const start = target * 8 + INTSET_HEADER_BYTES;
    // The last integer is written first, so that none is overwritten before it was read.
    for (let old = this.count(target) - 1, added = integers.length - 1; added >= 0 || old >= 0;) {
      if (added < 0 && width === oldWidth) break;
      if (old >= 0) readInteger(u8, start, oldWidth, old, cell);
      if (added >= 0) integers.read(added, given);
      const isOld = added < 0 || (old >= 0 && compareInt64Words(cell.hi, cell.lo, given.hi, given.lo) > 0);
      writeInteger(view, start + (old + added + 1) * width, width, isOld ? cell : given);
      if (isOld) old--;
      else added--;
    }
    this.#setHeader(target, width, count);
    return target;
  }

  /** Removes an integer. Returns the intset's address, or 0 if the integer is not there. */
  remove(addr: number, value: Int64Words): number {
    const index = this.indexOf(addr, value);
    return index < 0 ? 0 : this.removeAt(addr, index);
  }

  /** Removes the integer at `index`, 0 to count - 1, and returns the intset's address. */
  removeAt(addr: number, index: number): number {
    const width = this.width(addr);
    const count = this.count(addr) - 1;
    const at = addr * 8 + INTSET_HEADER_BYTES + index * width;
    moveBytes(this.#arena, at, at + width, (count - index) * width);
    this.#setHeader(addr, width, count);
    return this.#tightened(addr);
  }

  /** Sorts a list, and leaves in it once each integer that the intset does not have. */
  #keepNew(addr: number, integers: IntegerList): void {
    const given = this.#given;
    const last = this.#cell;
    const { length } = integers;
    integers.sort();
    integers.length = 0;
    for (let index = 0; index < length; index++) {
      integers.read(index, given);
      if ((index === 0 || given.lo !== last.lo || given.hi !== last.hi) && !this.has(addr, given)) integers.push(given);
      last.setWords(given.hi, given.lo);
    }
  }

  #insert(addr: number, index: number, value: Int64Words): number {
    const width = this.width(addr);
    const count = this.count(addr);
    const target = this.#withRoom(addr, this.totalBytes(addr) + width);
    const start = target * 8 + INTSET_HEADER_BYTES;
    moveBytes(this.#arena, start + (index + 1) * width, start + index * width, (count - index) * width);
    writeInteger(this.#arena.view, start + index * width, width, value);
    this.#setHeader(target, width, count + 1);
    return target;
  }

  /** Returns the address of a block with room for `bytes`, to which the intset was moved if necessary. */
  #withRoom(addr: number, bytes: number): number {
    if (bytes <= this.#arena.capacityBytes(addr)) return addr;
    return this.#move(addr, this.#arena.alloc(bytes, this.#purpose));
  }

  /** Moves the intset to a smaller block if half of its block is unused. */
  #tightened(addr: number): number {
    const bytes = this.totalBytes(addr);
    const capacityBytes = this.#arena.capacityBytes(addr);
    if (bytes * 2 > capacityBytes || capacityBytes === LEAST_BLOCK_BYTES) return addr;
    const block = this.#arena.tryAlloc(bytes, this.#purpose);
    return block === 0 ? addr : this.#move(addr, block);
  }

  #move(addr: number, target: number): number {
    moveBytes(this.#arena, target * 8, addr * 8, this.totalBytes(addr));
    this.#arena.free(addr, this.#purpose);
    return target;
  }

  #setHeader(addr: number, width: number, count: number): void {
    const i32 = this.#arena.i32;
    i32[addr * 2] = width;
    i32[addr * 2 + 1] = count;
  }
}

function writeInteger(view: DataView, at: number, width: number, { hi, lo }: Int64Words): void {
  if (width === 2) view.setInt16(at, lo, true);
  else view.setInt32(at, lo, true);
  if (width === 8) view.setInt32(at + 4, hi, true);
}
