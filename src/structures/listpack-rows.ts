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
import { requestViews, viewOf } from '../base/byte-views.ts';
import { areSameBytes, compareBytes } from '../base/compare-bytes.ts';
import { copyUnshared } from '../base/copy-bytes.ts';
import { moveBytes, type ViewedBytes } from '../base/move-bytes.ts';
import type { Random } from '../base/random.ts';
import { withRoom } from '../base/with-room.ts';
import { copyWords, WORDS_MOST_BYTES } from '../base/word-copier.ts';
import { type Arena, ArenaFullError } from '../memory/arena.ts';
import { KeyedItems, type TieOrder } from './keyed-items.ts';
import {
  backlengthBytes,
  elementBytesAt,
  elementEquals,
  encodedBytesOf,
  readElement,
  SHORT_STRING,
  writeElement,
} from './listpack-encoding.ts';
import { countOf, LISTPACK_HEADER_BYTES } from './listpack-reader.ts';
import { ListpackValue } from './listpack-value.ts';
import { type Listpack, LISTPACK_BYTES_MAX } from './listpack.ts';
import { hashOfInteger, hashOfText, NameIndex } from './name-index.ts';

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
/** To put a row into the index takes about as long as to compare it so often. */
const COMPARISONS_PER_ROW = 2;
/** The least first byte of a string of 64 bytes or more. */
const LONG_STRING = 0xe0;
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
  #openedCount = 0;
  #expectedCount = 0;
  #copy = viewed(new Uint8Array(LEAST_BYTES));
  /** The arena's bytes or the copy's, and the offset there from which positions count. */
  #bytes = this.#copy.u8;
  #view = this.#copy.view;
  #isCopied = false;
  #base = 0;
  /** The positions of the first row that the walk has not reached, of the listpack's end, and of the copy's. */
  #walkAt = 0;
  #listpackEnd = 0;
  #copyEnd = 0;
  /** The size of the listpack that would be written. */
  #totalBytes = 0;
  /** The number of rows that were reached or added, and the positions at which they begin and end. */
  #known = 0;
  #starts = new Int32Array(LEAST_ROWS);
  #ends = new Int32Array(LEAST_ROWS);
  #states = new Int32Array(LEAST_ROWS);
  #lastFound = 0;
  #index = new NameIndex();
  /** How many more rows may be compared one by one before the index is made; -1 once it is. */
  #comparisonsLeft = 0;
  /** The rows that were given a key, in that order. */
  readonly #moves = new KeyedItems();
  /** The other rows, with their keys once these were read. */
  readonly #staying = new KeyedItems();
  /** While rows are written: the range of the copy that is to come next, and where it goes. */
  #pieceStart = 0;
  #pieceEnd = 0;
  #pieceTo = 0;
  readonly #element = new ListpackValue();
  readonly #otherName = new ListpackValue();
  readonly #digits = new Uint8Array(2 * LONGEST_INTEGER);

  /** Opens a listpack for about `nameCount` look-ups. If nothing is changed, it need not be written. */
  open(arena: Arena, addr: number, width: number, nameCount: number, order?: RowOrder): void {
    this.#addr = addr;
    this.#width = width;
    this.#order = order;
    this.#bytes = arena.u8;
    this.#view = arena.view;
    this.#isCopied = false;
    this.#base = addr * 8;
    this.count = this.#openedCount = (countOf(arena.u8, addr * 8) / width) | 0;
    this.#expectedCount = this.count + nameCount;
    this.#walkAt = LISTPACK_HEADER_BYTES;
    this.#totalBytes = arena.i32[addr * 2]!;
    this.#listpackEnd = this.#copyEnd = this.#totalBytes - 1;
    this.#known = 0;
    this.#lastFound = -1;
    this.#comparisonsLeft = COMPARISONS_PER_ROW * Math.min(this.#expectedCount, this.count + LEAST_ROWS);
    this.#moves.clear();
  }

  /** Returns the row with a name, which knows whether it is an integer, or -1. */
  find(name: ListpackValue): number {
    const view = name.length < 0 ? this.#view : requestViews.of(name.bytes);
    // Applications mostly name fields in the order in which they have set them.
    const last = this.#lastFound;
    if ((last + 1 < this.#known || this.#walk()) && this.#has(last + 1, name, view)) return ++this.#lastFound;
    if (last >= 0 && this.#has(last, name, view)) return last;
    const row = this.#comparisonsLeft > 0 ? this.#search(name, view) : this.#lookUp(name, view);
    if (row >= 0) this.#lastFound = row;
    return row;
  }

  /** Returns one of the rows that are left of those that were opened, each as likely as any other. */
  draw(random: Random): number {
    for (;;) {
      const row = random.below(this.#openedCount);
      while (row >= this.#known) this.#walk();
      if (this.#states[row] !== REMOVED) return row;
    }
  }

  read(row: number, column: number, value: ListpackValue): void {
    readElement(this.#bytes, this.#base + this.#positionOf(row, column), value);
  }

  /** Whether `bytes` more may be added without exceeding Redis's limit for listpacks. */
  mayAdd(bytes: number): boolean {
    return this.#totalBytes + bytes <= LISTPACK_BYTES_MAX;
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
    this.#totalBytes -= oldBytes;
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
    this.#totalBytes -= this.#ends[row]! - this.#starts[row]!;
    this.count--;
  }

  /** Writes the changes, and returns the listpack's address. Throws ArenaFullError only if it has grown. */
  write(arena: Arena, listpack: Listpack): number {
    if (!this.#isCopied) return this.#addr;
    const addr = listpack.resize(this.#addr, this.#totalBytes, this.count * this.#width);
    this.#pieceStart = this.#pieceEnd = 0;
    this.#pieceTo = addr * 8 + LISTPACK_HEADER_BYTES;
    if (this.#moves.length > 0) this.#writeInOrder(arena);
    else for (let row = 0; row < this.#known; row++) if (this.#states[row] === STAYS) this.#writeRow(arena, row);
    this.#writeRange(arena, this.#walkAt, this.#listpackEnd);
    this.#writeRange(arena, 0, 0);
    if (this.#bytes.length > KEPT_BYTES) this.#useCopy(new Uint8Array(LEAST_BYTES));
    return addr;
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
    const bytes = this.#bytes;
    const base = this.#base;
    let end = start;
    for (let left = this.#width; left > 0; left--) end += elementBytesAt(bytes, base + end);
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

  /** `view` is that of the name's bytes, if it has any. */
  #has(row: number, name: ListpackValue, view: DataView): boolean {
    const at = this.#base + this.#starts[row]!;
    const head = this.#bytes[at]!;
    const isEqual =
      (head & 0xc0) === SHORT_STRING
        ? head - SHORT_STRING === name.length && areSameBytes(this.#view, at + 1, view, name.offset, name.length)
        : (name.isInteger || head >= LONG_STRING) && elementEquals(this.#bytes, at, name);
    return isEqual && this.#states[row] !== REMOVED;
  }

  #search(name: ListpackValue, view: DataView): number {
    let row = 0;
    while ((row < this.#known || this.#walk()) && !this.#has(row, name, view)) row++;
    this.#comparisonsLeft = Math.max(0, this.#comparisonsLeft - row);
    return row < this.#known ? row : -1;
  }

  #lookUp(name: ListpackValue, view: DataView): number {
    const index = this.#index;
    if (this.#comparisonsLeft === 0) index.begin(this.#expectedCount);
    this.#comparisonsLeft = -1;
    const hash = name.isInteger ? hashOfInteger(name) : hashOfText(view, name.offset, name.length);
    for (let row = index.last(hash); row >= 0; row = index.before(row)) if (this.#has(row, name, view)) return row;
    for (let row = index.length; row < this.#known || this.#walk(); row++) {
      const other = this.#hashAt(this.#base + this.#starts[row]!);
      index.add(other);
      if (other === hash && this.#has(row, name, view)) return row;
    }
    return -1;
  }

  #hashAt(at: number): number {
    const bytes = this.#bytes;
    const isPlain = (bytes[at]! & 0xc0) === SHORT_STRING && bytes[at + 1]! > DIGIT_NINE;
    if (isPlain) return hashOfText(this.#view, at + 1, bytes[at]! - SHORT_STRING);
    const name = this.#element;
    readElement(bytes, at, name);
    // A listpack from elsewhere may have an integer as text.
    if (!name.isInteger) name.setBytes(bytes, name.offset, name.length);
    return name.isInteger ? hashOfInteger(name) : hashOfText(this.#view, name.offset, name.length);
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
    if (this.#isCopied) return;
    const bytes = this.#bytes;
    this.#useCopy(withRoom(this.#copy.u8, this.#listpackEnd));
    copyUnshared(this.#bytes, 0, bytes, this.#base, this.#listpackEnd);
    this.#base = 0;
    this.#isCopied = true;
  }

  #useCopy(bytes: Uint8Array): void {
    if (bytes !== this.#copy.u8) this.#copy = viewed(bytes);
    this.#bytes = bytes;
    this.#view = this.#copy.view;
  }

  #append(value: ListpackValue): void {
    const encodedBytes = encodedBytesOf(value);
    const bytes = encodedBytes + backlengthBytes(encodedBytes);
    const at = this.#reserve(bytes);
    this.#totalBytes += bytes;
    writeElement(this.#bytes, at, value, encodedBytes);
  }

  #appendRange(start: number, end: number): void {
    const at = this.#reserve(end - start);
    moveBytes(this.#copy, at, start, end - start);
  }

  /** Returns the position of `bytes` more at the end of the copy. */
  #reserve(bytes: number): number {
    const at = this.#copyEnd;
    if (at + bytes > this.#bytes.length) {
      if (at + bytes > COPY_BYTES_MAX) throw new ArenaFullError(at + bytes);
      this.#useCopy(withRoom(this.#bytes, at + bytes));
    }
    this.#copyEnd = at + bytes;
    return at;
  }

  /** Sorts the rows that have moved, and writes them between the others. */
  #writeInOrder(arena: Arena): void {
    while (this.#walk());
    const moves = this.#moves;
    const staying = this.#staying;
    staying.clear();
    for (let row = 0; row < this.#known; row++) if (this.#states[row] === STAYS) staying.push(Number.NaN, row);
    const moveCount = moves.length;
    moves.length = 0;
    for (let i = 0; i < moveCount; i++) {
      if (this.#states[moves.items[i]!] === i) moves.push(moves.keys[i]!, moves.items[i]!);
    }
    moves.sort(this);
    let next = 0;
    for (let i = 0; i < moves.length; i++) {
      for (const end = this.#placeOf(i, next); next < end; next++) this.#writeRow(arena, staying.items[next]!);
      this.#writeRow(arena, moves.items[i]!);
    }
    for (; next < staying.length; next++) this.#writeRow(arena, staying.items[next]!);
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

  #writeRow(arena: Arena, row: number): void {
    this.#writeRange(arena, this.#starts[row]!, this.#ends[row]!);
  }

  /** Ranges that follow each other in the copy are one piece, which is written when another begins. */
  #writeRange({ u8, view }: Arena, start: number, end: number): void {
    if (start !== this.#pieceEnd) {
      const bytes = this.#pieceEnd - this.#pieceStart;
      if (bytes < 8 || bytes > WORDS_MOST_BYTES) copyUnshared(u8, this.#pieceTo, this.#bytes, this.#pieceStart, bytes);
      else copyWords(view, this.#pieceTo, this.#view, this.#pieceStart, bytes);
      this.#pieceTo += bytes;
      this.#pieceStart = start;
    }
    this.#pieceEnd = end;
  }
}

function viewed(u8: Uint8Array): ViewedBytes {
  return { u8, view: viewOf(u8) };
}
