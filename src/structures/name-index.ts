/**
 * Finds the rows of a listpack by the hashes of their names. Rows are numbered from 0 and added in that order.
 *
 * The hash has no secret: names that collide on purpose only bring back the cost of searching the listpack itself.
 */
import type { Int64Words } from '../base/int64-words.ts';
import { withRoom } from '../base/with-room.ts';

const leastRows = 64;
/** Commands may name far more than a listpack takes. */
const expectedRowsMax = 2 ** 12 - 1;
const golden = 0x9e3779b1 | 0;

export class NameIndex {
  /** The number of rows. */
  length = 0;
  /** The last row of each chain, and the one before each row; -1 for none. */
  #heads = new Int32Array(leastRows);
  #links = new Int32Array(leastRows);
  #hashes = new Int32Array(leastRows);
  #shift = 0;

  /** Empties the index, for about `count` rows but no more than `countMax`. */
  begin(count: number, countMax: number = expectedRowsMax): void {
    this.length = 0;
    this.#shift = Math.clz32(Math.min(Math.max(count, leastRows >> 2), countMax));
    const chains = 1 << (32 - this.#shift);
    this.#heads = withRoom(this.#heads, chains);
    this.#heads.fill(-1, 0, chains);
  }

  add(hash: number): void {
    const row = this.length++;
    if (row === this.#links.length) {
      this.#links = withRoom(this.#links, row + 1);
      this.#hashes = withRoom(this.#hashes, row + 1);
    }
    this.#hashes[row] = hash;
    this.#links[row] = this.#heads[hash >>> this.#shift]!;
    this.#heads[hash >>> this.#shift] = row;
  }

  /** Returns the last row with this hash, or -1. */
  last(hash: number): number {
    return this.#from(this.#heads[hash >>> this.#shift]!, hash);
  }

  /** Returns the row before `row` that has the same hash, or -1. */
  before(row: number): number {
    return this.#from(this.#links[row]!, this.#hashes[row]!);
  }

  #from(first: number, hash: number): number {
    let row = first;
    while (row >= 0 && this.#hashes[row] !== hash) row = this.#links[row]!;
    return row;
  }
}

export function hashOfInteger({ hi, lo }: Int64Words): number {
  return Math.imul(lo ^ Math.imul(hi, golden), golden);
}

export function hashOfText(view: DataView, offset: number, length: number): number {
  let hash = length;
  if (length < 4) {
    for (let at = 0; at < length; at++) hash = (hash << 8) | view.getUint8(offset + at);
    return Math.imul(hash, golden);
  }
  for (let at = 0; at < length - 4; at += 4) {
    hash = Math.imul(hash ^ view.getInt32(offset + at, true), golden);
    hash ^= hash >>> 15;
  }
  // The last word may overlap the one before.
  return Math.imul(hash ^ view.getInt32(offset + length - 4, false), golden);
}
