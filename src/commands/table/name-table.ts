/**
 * Finds a command's name in any case, where it lies in a client's bytes: an open hash table of positions, and behind it
 * all names in one array, each with the room that the longest needs.
 */
import { assert } from '../../base/assert.ts';
import { requestViews } from '../../base/byte-views.ts';

const placeBits = 11;
const spellingBits = 8;
const firstLetter = 0x61;
const lastLetter = 0x7a;
const caseBit = 0x20;

class Spelling {
  first = 0;
  last = 0;
  length = 0;
  position = -1;
}

export class NameTable {
  /** Positions + 1; 0 is an empty place. */
  readonly #places = new Uint16Array(1 << placeBits);
  /** The results for short names as they were last spelled, which are compared in two words. */
  readonly #spellings = Array.from({ length: 1 << spellingBits }, () => new Spelling());
  readonly #names: Uint8Array;
  readonly #lengths: Int32Array;
  /** Each name has room for two to the power of this number of bytes. */
  readonly #nameBits: number;

  /** `names` are Latin-1, in lower case; none is found by an empty one. Those up to `findable` are found by `find`, all are known to `isNamed`. */
  constructor(names: readonly string[], findable: number) {
    assert(findable * 2 < this.#places.length, 'the table is at most half full');
    this.#lengths = Int32Array.from(names, ({ length }) => length);
    this.#nameBits = 32 - Math.clz32(Math.max(...this.#lengths) - 1);
    this.#names = Buffer.from(names.map((name) => name.padEnd(1 << this.#nameBits)).join(''), 'latin1');
    for (let position = 0; position < findable; position++) if (names[position] !== '') this.#add(position);
  }

  /** The position of a name, or -1. */
  find(bytes: Uint8Array, offset: number, length: number): number {
    if (length < 3 || length > 8 || offset + 4 > bytes.length) return this.#search(bytes, offset, length);
    // Two words, which may overlap, have all of the name.
    const view = requestViews.of(bytes);
    const first = length === 3 ? view.getInt32(offset, true) & 0xffffff : view.getInt32(offset, true);
    const last = length === 3 ? 0 : view.getInt32(offset + length - 4, true);
    const spelling = this.#spellings[Math.imul(first ^ (last << 3) ^ length, 0x9e3779b1) >>> (32 - spellingBits)]!;
    if (spelling.first !== first || spelling.last !== last || spelling.length !== length) {
      spelling.first = first;
      spelling.last = last;
      spelling.length = length;
      spelling.position = this.#search(bytes, offset, length);
    }
    return spelling.position;
  }

  #search(bytes: Uint8Array, offset: number, length: number): number {
    if (length === 0) return -1;
    const places = this.#places;
    for (let at = this.#hash(bytes, offset, length); ; at = (at + 1) & (places.length - 1)) {
      const position = places[at]! - 1;
      if (position < 0 || this.isNamed(position, bytes, offset, length)) return position;
    }
  }

  isNamed(position: number, bytes: Uint8Array, offset: number, length: number): boolean {
    if (this.#lengths[position] !== length) return false;
    const names = this.#names;
    const first = position << this.#nameBits;
    for (let i = 0; i < length; i++) {
      const letter = names[first + i]!;
      const difference = letter ^ bytes[offset + i]!;
      if (difference !== 0 && (difference !== caseBit || letter < firstLetter || letter > lastLetter)) return false;
    }
    return true;
  }

  #add(position: number): void {
    let at = this.#hash(this.#names, position << this.#nameBits, this.#lengths[position]!);
    while (this.#places[at] !== 0) at = (at + 1) & (this.#places.length - 1);
    this.#places[at] = position + 1;
  }

  /** Returns the place at which the search for a name begins. Three letters and the length tell most names apart. */
  #hash(bytes: Uint8Array, offset: number, length: number): number {
    const letters = (bytes[offset]! << 8) ^ (bytes[offset + (length >> 1)]! << 16) ^ (bytes[offset + length - 1]! << 24);
    return Math.imul((letters | 0x20202020) ^ length, 0x9e3779b1) >>> (32 - placeBits);
  }
}
