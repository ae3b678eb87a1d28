/**
 * A small sorted set as one listpack, byte for byte as Redis has it: member, score, member, score, ...
 * in the order of scores, among equal ones of the members' bytes. A score is an integer element up to
 * 2^62, else the text of formatDouble; -0 becomes 0.
 *
 * The value address of the entry is the listpack's. A place is the position of a member in it; 0 is
 * none. In a batch it is the member's row plus 1 (listpack-rows.ts). After an ArenaFullError all is as before.
 */
import { compareBytes } from '../../base/compare-bytes.ts';
import { DOUBLE_TEXT_BYTES_MAX, writeDouble } from '../../base/format-double.ts';
import { parseDouble } from '../../base/parse-double.ts';
import { withRoom } from '../../base/with-room.ts';
import type { Arena } from '../../memory/arena.ts';
import { Listpack } from '../../structures/listpack.ts';
import { elementBytesAt, LISTPACK_END } from '../../structures/listpack-encoding.ts';
import { LISTPACK_HEADER_BYTES } from '../../structures/listpack-reader.ts';
import { ListpackRows, type RowOrder } from '../../structures/listpack-rows.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import { setValueAddress, valueAddress } from '../entry.ts';
import type { NewMember } from './new-member.ts';

const LARGEST_INTEGER_SCORE = 2 ** 62;
const INTEGER_TEXT_BYTES = 20;

const byScore: RowOrder = { keyOf: scoreOfElement, isByName: true };
/** A thread has one batch at a time. */
const rows = new ListpackRows();
/** The places of all members of a listpack that is bisected, and its end. Finding them is quicker than reading their scores. */
let places = new Int32Array(256);

export function scoreOfElement(element: ListpackValue): number {
  return element.isInteger ? element.integer : parseDouble(element.bytes, element.offset, element.length);
}

export class CompactForm {
  readonly listpack: Listpack;
  readonly #arena: Arena;
  readonly #wanted = new ListpackValue();
  readonly #score = new ListpackValue();
  readonly #read = new ListpackValue();
  readonly #integerText = new Uint8Array(INTEGER_TEXT_BYTES);
  readonly #scoreText = new Uint8Array(DOUBLE_TEXT_BYTES_MAX);
  /** The sorted set that is in a batch, or 0. */
  #batched = 0;

  constructor(arena: Arena) {
    this.#arena = arena;
    this.listpack = new Listpack(arena);
  }

  beginBatch(entry: number, count: number): void {
    rows.open(this.#arena, valueAddress(this.#arena, entry), 2, count, byScore);
    this.#batched = entry;
  }

  endBatch(): void {
    const entry = this.#batched;
    this.#batched = 0;
    if (entry !== 0) setValueAddress(this.#arena, entry, rows.write(this.#arena, this.listpack));
  }

  /** Ends a batch without its changes. */
  dropBatch(): void {
    this.#batched = 0;
  }

  count(entry: number): number {
    return entry === this.#batched ? rows.count : this.listpack.count(valueAddress(this.#arena, entry)) >>> 1;
  }

  mayAdd(entry: number, bytes: number): boolean {
    return entry === this.#batched ? rows.mayAdd(bytes) : this.listpack.mayAdd(valueAddress(this.#arena, entry), bytes);
  }

  /** Returns the place of a member, or 0. */
  find(entry: number, bytes: Uint8Array, offset: number, length: number): number {
    this.#wanted.setBytes(bytes, offset, length);
    if (entry === this.#batched) return rows.find(this.#wanted) + 1;
    const addr = valueAddress(this.#arena, entry);
    return this.listpack.find(addr, this.listpack.first(addr), this.#wanted, 1);
  }

  scoreAt(entry: number, place: number): number {
    if (entry !== this.#batched) return this.#scoreBehind(valueAddress(this.#arena, entry), place);
    rows.read(place - 1, 1, this.#read);
    return scoreOfElement(this.#read);
  }

  /** Adds a member that is not there. Its bytes must not be the listpack's own. */
  insert(entry: number, member: NewMember): void {
    if (entry !== this.#batched) return this.#insertAt(entry, this.#placeFor(valueAddress(this.#arena, entry), member), member);
    this.#wanted.setBytes(member.bytes, member.offset, member.length);
    this.#setScoreValue(member.score);
    const row = rows.add(this.#wanted);
    rows.extend(this.#score);
    rows.move(row, member.score);
  }

  /** Gives the member at a place its new score. Its bytes must not be the listpack's own. */
  setScore(entry: number, place: number, member: NewMember): void {
    if (entry === this.#batched) {
      this.#setScoreValue(member.score);
      return rows.setKey(place - 1, this.#score, member.score);
    }
    const { listpack } = this;
    const addr = valueAddress(this.#arena, entry);
    const scoreAt = listpack.next(addr, place);
    const target = this.#placeFor(addr, member);
    if (target === place || target === this.#behind(addr, scoreAt)) {
      this.#setScoreValue(member.score);
      setValueAddress(this.#arena, entry, listpack.replace(addr, scoreAt, this.#score));
      return;
    }
    const before = listpack.totalBytes(addr);
    this.#insertAt(entry, target, member);
    const grown = valueAddress(this.#arena, entry);
    const moved = target < place ? place + listpack.totalBytes(grown) - before : place;
    setValueAddress(this.#arena, entry, listpack.deleteFrom(grown, moved, 2));
  }

  remove(entry: number, place: number): void {
    if (entry === this.#batched) rows.remove(place - 1);
    else this.#removeFrom(entry, place, 1);
  }

  removeRange(entry: number, rank: number, count: number): void {
    if (count > 0) this.#removeFrom(entry, this.listpack.seek(valueAddress(this.#arena, entry), rank * 2), count);
  }

  /** Returns the number of members before a place. */
  rankOf(entry: number, place: number): number {
    const addr = valueAddress(this.#arena, entry);
    let rank = 0;
    for (let p = this.listpack.first(addr); p !== place; p = this.#nextPair(addr, p)) rank++;
    return rank;
  }

  /** Returns the number of members whose score is below `score`, or not above it if that is included. */
  rankOfScore(entry: number, score: number, isIncluded: boolean): number {
    const addr = valueAddress(this.#arena, entry);
    let low = 0;
    for (let high = this.#findPlaces(addr); low < high;) {
      const middle = (low + high) >>> 1;
      const other = this.#scoreBehind(addr, places[middle]!);
      if (isIncluded ? other > score : other >= score) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /** Returns the number of members before these bytes, with a member that is equal if it is included. */
  rankOfBytes(entry: number, bytes: Uint8Array, offset: number, length: number, isIncluded: boolean): number {
    const addr = valueAddress(this.#arena, entry);
    let rank = 0;
    for (let p = this.listpack.first(addr); p !== 0; p = this.#nextPair(addr, p), rank++) {
      const order = this.#compare(addr, p, bytes, offset, length);
      if (isIncluded ? order > 0 : order >= 0) break;
    }
    return rank;
  }

  /** Reads the score of the member at a place. */
  #scoreBehind(addr: number, place: number): number {
    this.listpack.read(addr, this.listpack.next(addr, place), this.#read);
    return scoreOfElement(this.#read);
  }

  /** Fills `places`, and returns the number of members. */
  #findPlaces(addr: number): number {
    const { u8 } = this.#arena;
    const base = addr * 8;
    const found = (places = withRoom(places, (this.listpack.count(addr) >>> 1) + 1));
    let count = 0;
    let p = LISTPACK_HEADER_BYTES;
    while (u8[base + p] !== LISTPACK_END) {
      found[count++] = p;
      p += elementBytesAt(u8, base + p);
      p += elementBytesAt(u8, base + p);
    }
    found[count] = p;
    return count;
  }

  #insertAt(entry: number, place: number, member: NewMember): void {
    const { listpack } = this;
    this.#wanted.setBytes(member.bytes, member.offset, member.length);
    const addr = listpack.insertBefore(valueAddress(this.#arena, entry), place, this.#wanted);
    setValueAddress(this.#arena, entry, addr);
    this.#setScoreValue(member.score);
    try {
      setValueAddress(this.#arena, entry, listpack.insertAfter(addr, place, this.#score));
    } catch (error) {
      setValueAddress(this.#arena, entry, listpack.delete(addr, place));
      throw error;
    }
  }

  #removeFrom(entry: number, place: number, count: number): void {
    setValueAddress(this.#arena, entry, this.listpack.deleteFrom(valueAddress(this.#arena, entry), place, count * 2));
  }

  /** The place of the first pair that comes behind a member, or the end's position: there the member belongs. */
  #placeFor(addr: number, { score, bytes, offset, length }: NewMember): number {
    let low = 0;
    for (let high = this.#findPlaces(addr); low < high;) {
      const middle = (low + high) >>> 1;
      const p = places[middle]!;
      const other = this.#scoreBehind(addr, p);
      if (other > score || (other === score && this.#compare(addr, p, bytes, offset, length) > 0)) high = middle;
      else low = middle + 1;
    }
    return places[low]!;
  }

  /** Compares the member at p with these bytes: the result is below 0, 0 or above 0. */
  #compare(addr: number, p: number, bytes: Uint8Array, offset: number, length: number): number {
    const read = this.#read;
    this.listpack.read(addr, p, read);
    if (!read.isInteger) return compareBytes(read.bytes, read.offset, read.length, bytes, offset, length);
    return compareBytes(this.#integerText, 0, read.writeText(this.#integerText, 0), bytes, offset, length);
  }

  #setScoreValue(score: number): void {
    if (Number.isInteger(score) && score >= -LARGEST_INTEGER_SCORE && score <= LARGEST_INTEGER_SCORE) this.#score.setInteger(score + 0);
    else this.#score.setBytes(this.#scoreText, 0, writeDouble(this.#scoreText, 0, score));
  }

  #nextPair(addr: number, p: number): number {
    return this.listpack.next(addr, this.listpack.next(addr, p));
  }

  /** Returns the position behind a score, which is that of the next pair or the end. */
  #behind(addr: number, scoreAt: number): number {
    return this.listpack.next(addr, scoreAt) || this.listpack.totalBytes(addr) - 1;
  }
}
