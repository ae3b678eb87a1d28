/**
 * A listpack that is open for many look-ups and changes, which together take one walk and one rewrite.
 *
 * A row is `width` elements, of which the first is its name: a member of a set, a field with its value and expiry, a
 * member with its score. Rows are numbered as the walk reaches them, which goes only as far as look-ups need. The first
 * change that moves bytes copies the listpack out of the arena. New and changed rows are then put behind that copy, and
 * `write` puts all rows back in their order. Until then nothing else may use the listpack.
 *
 * Where rows are ordered, it is by a key that their last element stands for. A row that is given one moves to its place
 * in `write`. What is read is good until the next change, and what is written must not refer to the rows.
 */
import { compareBytes } from '../base/compare-bytes.ts';
import { copyUnshared } from '../base/copy-bytes.ts';
import { storeBytes } from '../base/store-bytes.ts';
import { withRoom } from '../base/with-room.ts';
import { type Arena, ArenaFullError } from '../memory/arena.ts';
import { KeyedItems, type TieOrder } from './keyed-items.ts';
import {
  backlengthBytes,
  elementBytesAt,
  elementEquals,
  encodedBytesOf,
  readElement,
  writeElement,
} from './listpack-encoding.ts';
import { countOf, EMPTY_LISTPACK_BYTES, LISTPACK_HEADER_BYTES } from './listpack-reader.ts';
import { ListpackValue } from './listpack-value.ts';
import { type Listpack, LISTPACK_BYTES_MAX } from './listpack.ts';
import { hashOfName, NameIndex } from './name-index.ts';

export interface RowOrder {
  keyOf(lastElement: ListpackValue): number;
  /** Whether rows with equal keys are ordered by their names. Otherwise the one that got its key last comes last. */
  readonly isByName: boolean;
}

/** The number of names from which on a command is quicker with rows than with a search for each. */
export const ROWS_LEAST_NAMES = 3;

/** The states of a row that has not moved. That of any other is its index in `#moves`. */
const STAYS = -1;
const REMOVED = -2;
/** Up to so many rows are searched without an index. */
const SEARCHED_ROWS = 8;
const LEAST_ROWS = 64;
const LEAST_BYTES = 1024;
/** A larger copy is given back after its use. */
const KEPT_BYTES = 2 ** 18;
const COPY_BYTES_MAX = 2 ** 31 - 1;
const LONGEST_INTEGER = 20;
const DIGIT_NINE = 0x39;

export class ListpackRows implements TieOrder {
  /** The number of rows, without those that were removed. */
  count = 0;
  #addr = 0;
  #width = 0;
  #order: RowOrder | undefined;
  #expectedCount = 0;
  #copy: Uint8Array = new Uint8Array(LEAST_BYTES);
  /** The arena's bytes or the copy, and the offset there from which positions count. */
  #bytes = this.#copy;
  #base = 0;
  /** The positions of the first row that the walk has not reached, of the listpack's end, and of the copy's. */
  #walkAt = 0;
  #listpackEnd = 0;
  #copyEnd = 0;
  /** The number of rows that were reached or added, and the positions at which they begin and end. */
  #known = 0;
  #starts = new Int32Array(LEAST_ROWS);
  #ends = new Int32Array(LEAST_ROWS);
  #states = new Int32Array(LEAST_ROWS);
  #lastFound = 0;
  #index = new NameIndex();
  #hasIndex = false;
  /** The rows that were given a key, in that order. */
  readonly #moves = new KeyedItems();
  /** The rows that are written, and those of them that have not moved, with their keys once these were read. */
  readonly #written = new KeyedItems();
  readonly #staying = new KeyedItems();
  readonly #element = new ListpackValue();
  readonly #otherName = new ListpackValue();
  readonly #digits = new Uint8Array(2 * LONGEST_INTEGER);

  /** Opens a listpack for about `nameCount` look-ups. If nothing is changed, it need not be written. */
  open(arena: Arena, addr: number, width: number, nameCount: number, order?: RowOrder): void {
    this.#addr = addr;
    this.#width = width;
    this.#order = order;
    this.#bytes = arena.u8;
    this.#base = addr * 8;
    this.count = (countOf(arena.u8, addr * 8) / width) | 0;
    this.#expectedCount = this.count + nameCount;
    this.#walkAt = LISTPACK_HEADER_BYTES;
    this.#listpackEnd = this.#copyEnd = arena.i32[addr * 2]! - 1;
    this.#known = 0;
    this.#lastFound = -1;
    this.#hasIndex = false;
    this.#moves.clear();
  }

  /** Returns the row with a name, which knows whether it is an integer, or -1. */
  find(name: ListpackValue): number {
    // Applications mostly name fields in the order in which they have set them.
    const last = this.#lastFound;
    if ((last + 1 < this.#known || this.#walk()) && this.#has(last + 1, name)) return ++this.#lastFound;
    if (last >= 0 && this.#has(last, name)) return last;
    const row = this.#expectedCount <= SEARCHED_ROWS ? this.#search(name) : this.#lookUp(name);
    if (row >= 0) this.#lastFound = row;
    return row;
  }

  read(row: number, column: number, value: ListpackValue): void {
    readElement(this.#bytes, this.#base + this.#positionOf(row, column), value);
  }

  /** Whether `bytes` more may be added without exceeding Redis's limit for listpacks. */
  mayAdd(bytes: number): boolean {
    return this.#copyEnd + bytes < LISTPACK_BYTES_MAX;
  }

  /** Adds a last row with a name that no other has, and returns it. Its other elements have to follow by `extend`. */
  add(name: ListpackValue): number {
    while (this.#walk());
    this.#own();
    const row = (this.#lastFound = this.#addRow(this.#copyEnd, this.#copyEnd));
    this.count++;
    this.extend(name);
    return row;
  }

  /** Gives the row that was added last its next element. */
  extend(value: ListpackValue): void {
    this.#append(value);
    this.#ends[this.#known - 1] = this.#copyEnd;
  }

  /** Puts a value in the place of an element that is neither the name nor the key. */
  replace(row: number, column: number, value: ListpackValue): void {
    const p = this.#positionOf(row, column);
    const oldBytes = elementBytesAt(this.#bytes, this.#base + p);
    const encodedBytes = encodedBytesOf(value);
    if (encodedBytes + backlengthBytes(encodedBytes) === oldBytes) {
      return writeElement(this.#bytes, this.#base + p, value, encodedBytes);
    }
    this.#own();
    const start = this.#starts[row]!;
    const end = this.#ends[row]!;
    if (p + oldBytes === this.#copyEnd && p >= this.#listpackEnd) {
      this.#copyEnd = p;
    } else {
      this.#starts[row] = this.#copyEnd;
      this.#appendRange(start, p);
    }
    this.#append(value);
    this.#appendRange(p + oldBytes, end);
    this.#ends[row] = this.#copyEnd;
  }

  /** Replaces the last element of a row, which stands for `key`. */
  setKey(row: number, value: ListpackValue, key: number): void {
    this.#own();
    this.replace(row, this.#width - 1, value);
    this.move(row, key);
  }

  /** Tells the key of a new row. */
  move(row: number, key: number): void {
    this.#states[row] = this.#moves.length;
    this.#moves.push(key, row);
  }

  remove(row: number): void {
    this.#own();
    this.#states[row] = REMOVED;
    this.count--;
  }

  /** Writes the changes, and returns the listpack's address. Throws ArenaFullError only if it has grown. */
  write(arena: Arena, listpack: Listpack): number {
    if (this.#bytes !== this.#copy) return this.#addr;
    try {
      const written = this.#written;
      written.clear();
      if (this.#moves.length === 0) this.#collectStaying(written);
      else this.#mergeMoved();
      let bytes = EMPTY_LISTPACK_BYTES + this.#listpackEnd - this.#walkAt;
      for (let i = 0; i < written.length; i++) {
        bytes += this.#ends[written.items[i]!]! - this.#starts[written.items[i]!]!;
      }
      const addr = listpack.resize(this.#addr, bytes, this.count * this.#width);
      this.#writeRows(arena.u8, addr * 8 + LISTPACK_HEADER_BYTES);
      return addr;
    } finally {
      if (this.#copy.length > KEPT_BYTES) this.#bytes = this.#copy = new Uint8Array(LEAST_BYTES);
    }
  }

  /** Compares two rows with equal keys. */
  compare(row: number, other: number): number {
    if (!this.#order!.isByName) return this.#states[row]! - this.#states[other]!;
    const a = this.#readText(row, this.#element, 0);
    const b = this.#readText(other, this.#otherName, LONGEST_INTEGER);
    return compareBytes(a.bytes, a.offset, a.length, b.bytes, b.offset, b.length);
  }

  /** Reaches the next row. Returns false if there is none. */
  #walk(): boolean {
    const start = this.#walkAt;
    if (start === this.#listpackEnd) return false;
    let end = start;
    for (let left = this.#width; left > 0; left--) end += elementBytesAt(this.#bytes, this.#base + end);
    this.#walkAt = end;
    this.#addRow(start, end);
    return true;
  }

  #addRow(start: number, end: number): number {
    const row = this.#known++;
    if (row === this.#starts.length) {
      this.#starts = withRoom(this.#starts, row + 1);
      this.#ends = withRoom(this.#ends, row + 1);
      this.#states = withRoom(this.#states, row + 1);
    }
    this.#starts[row] = start;
    this.#ends[row] = end;
    this.#states[row] = STAYS;
    return row;
  }

  #has(row: number, name: ListpackValue): boolean {
    return elementEquals(this.#bytes, this.#base + this.#starts[row]!, name) && this.#states[row] !== REMOVED;
  }

  #search(name: ListpackValue): number {
    for (let row = 0; row < this.#known || this.#walk(); row++) if (this.#has(row, name)) return row;
    return -1;
  }

  #lookUp(name: ListpackValue): number {
    const index = this.#index;
    if (!this.#hasIndex) index.begin(this.#expectedCount);
    this.#hasIndex = true;
    const hash = hashOfName(name);
    for (let row = index.last(hash); row >= 0; row = index.before(row)) if (this.#has(row, name)) return row;
    for (let row = index.length; row < this.#known || this.#walk(); row++) {
      const other = this.#hashAt(row);
      index.add(other);
      if (other === hash && this.#has(row, name)) return row;
    }
    return -1;
  }

  #hashAt(row: number): number {
    const name = this.#element;
    readElement(this.#bytes, this.#base + this.#starts[row]!, name);
    // A listpack from elsewhere may have an integer as text.
    if (!name.isInteger && name.bytes[name.offset]! <= DIGIT_NINE) name.setBytes(name.bytes, name.offset, name.length);
    return hashOfName(name);
  }

  #positionOf(row: number, column: number): number {
    let p = this.#starts[row]!;
    for (let left = column; left > 0; left--) p += elementBytesAt(this.#bytes, this.#base + p);
    return p;
  }

  #readText(row: number, name: ListpackValue, digitsAt: number): ListpackValue {
    this.read(row, 0, name);
    if (name.isInteger) name.setString(this.#digits, digitsAt, name.writeText(this.#digits, digitsAt) - digitsAt);
    return name;
  }

  /** Copies the listpack out of the arena, unless that has been done. */
  #own(): void {
    if (this.#bytes === this.#copy) return;
    this.#copy = withRoom(this.#copy, this.#listpackEnd);
    copyUnshared(this.#copy, 0, this.#bytes, this.#base, this.#listpackEnd);
    this.#bytes = this.#copy;
    this.#base = 0;
  }

  #append(value: ListpackValue): void {
    const encodedBytes = encodedBytesOf(value);
    const at = this.#reserve(encodedBytes + backlengthBytes(encodedBytes));
    writeElement(this.#copy, at, value, encodedBytes);
  }

  #appendRange(start: number, end: number): void {
    const at = this.#reserve(end - start);
    storeBytes(this.#copy, at, this.#copy, start, end - start);
  }

  /** Returns the position of `bytes` more at the end of the copy. */
  #reserve(bytes: number): number {
    const at = this.#copyEnd;
    if (at + bytes > COPY_BYTES_MAX) throw new ArenaFullError(at + bytes);
    if (at + bytes > this.#copy.length) this.#bytes = this.#copy = withRoom(this.#copy, at + bytes);
    this.#copyEnd = at + bytes;
    return at;
  }

  #collectStaying(rows: KeyedItems): void {
    for (let row = 0; row < this.#known; row++) if (this.#states[row] === STAYS) rows.push(Number.NaN, row);
  }

  /** Sorts the rows that have moved, and puts them between the others. */
  #mergeMoved(): void {
    while (this.#walk());
    const moves = this.#moves;
    const staying = this.#staying;
    staying.clear();
    this.#collectStaying(staying);
    const moveCount = moves.length;
    moves.length = 0;
    for (let i = 0; i < moveCount; i++) {
      if (this.#states[moves.items[i]!] === i) moves.push(moves.keys[i]!, moves.items[i]!);
    }
    moves.sort(this);
    let next = 0;
    for (let i = 0; i < moves.length; i++) {
      for (const end = this.#placeOf(i, next); next < end; next++) this.#written.push(0, staying.items[next]!);
      this.#written.push(0, moves.items[i]!);
    }
    for (; next < staying.length; next++) this.#written.push(0, staying.items[next]!);
  }

  /** Returns how many of the rows that stay come before one that has moved. That is `least` or more. */
  #placeOf(move: number, least: number): number {
    const key = this.#moves.keys[move]!;
    const { keys, items } = this.#staying;
    let low = least;
    let high = this.#staying.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (Number.isNaN(keys[middle])) {
        this.read(items[middle]!, this.#width - 1, this.#element);
        keys[middle] = this.#order!.keyOf(this.#element);
      }
      const other = keys[middle]!;
      if (other < key || (other === key && this.compare(items[middle]!, this.#moves.items[move]!) < 0)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Copies the rows, and what the walk has not reached. Rows that follow each other in the copy are one piece. */
  #writeRows(u8: Uint8Array, first: number): void {
    const { items, length } = this.#written;
    let at = first;
    let start = 0;
    let end = 0;
    for (let i = 0; i < length; i++) {
      const row = items[i]!;
      if (this.#starts[row] !== end) {
        storeBytes(u8, at, this.#copy, start, end - start);
        at += end - start;
        start = this.#starts[row]!;
      }
      end = this.#ends[row]!;
    }
    storeBytes(u8, at, this.#copy, start, end - start);
    storeBytes(u8, at + end - start, this.#copy, this.#walkAt, this.#listpackEnd - this.#walkAt);
  }
}
