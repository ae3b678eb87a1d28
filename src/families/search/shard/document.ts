/**
 * The record of one key in an index. Its address names the document in all lists. It has all that is needed to test and to score the
 * document, and to take it out of the lists again, so the key's value is not read for that and may be on disk.
 *
 *   header      a keyed record: word 1 the granules before the body, 2 the slot, 3 the weighted number of words, 4 the words before the
 *               terms, 5 the number of terms, 6 the length of the key; then the key
 *   body        doubles: `Fact`; for each column the number of values up to its end; the values. A column is a NUMERIC field, a GEO
 *               field with longitude and latitude by turns, a GEOSHAPE field (shapes.ts), or a VECTOR field with the addresses of nodes
 *   terms       sorted by address, 3 words each: the term, its weighted frequency, and the number of positions up to its end
 *   positions   a word each: the position above the number of the field
 */
import { compareBytes } from '../../../base/compare-bytes.ts';
import type { Arena } from '../../../memory/arena.ts';
import { latin1 } from '../../../protocol/ascii.ts';
import { keyLengthOf } from '../../../structures/keyed-record.ts';

export const DocumentWord = { body: 1, slot: 2, length: 3, terms: 4, termCount: 5 } as const;
export const documentHeaderWords = 7;
/** `serial` tells a document from earlier ones of its key. `expiresMs` is when the key or one of its fields expires, or Infinity. */
export const Fact = { age: 0, score: 1, expiresMs: 2, serial: 3 } as const;
export const factCount = 4;
export const TermEntry = { term: 0, frequency: 1, positionsEnd: 2, words: 3 } as const;
export const fieldBits = 10;
export const positionMax: number = 2 ** (31 - fieldBits) - 1;

export class Documents {
  readonly arena: Arena;
  readonly columnCount: number = 0;

  constructor(arena: Arena, columnCount: number) {
    this.arena = arena;
    this.columnCount = columnCount;
  }

  word(document: number, word: number): number {
    return this.arena.i32[document * 2 + word]!;
  }

  fact(document: number, fact: number): number {
    return this.arena.f64[document + this.word(document, DocumentWord.body) + fact]!;
  }

  setFact(document: number, fact: number, value: number): void {
    this.arena.f64[document + this.word(document, DocumentWord.body) + fact] = value;
  }

  keyOffset(document: number): number {
    return document * 8 + documentHeaderWords * 4;
  }

  keyLength(document: number): number {
    return keyLengthOf(this.arena.i32, document);
  }

  key(document: number): string {
    return latin1(this.arena.u8, this.keyOffset(document), this.keyLength(document));
  }

  compareKeys(a: number, b: number): number {
    return compareBytes(this.arena.u8, this.keyOffset(a), this.keyLength(a), this.arena.u8, this.keyOffset(b), this.keyLength(b));
  }

  /** Returns the Float64 index of the first value of a column. Its values end where those of the next begin. */
  valuesAt(document: number, column: number): number {
    const ends = document + this.word(document, DocumentWord.body) + factCount;
    return ends + this.columnCount + (column === 0 ? 0 : this.arena.f64[ends + column - 1]!);
  }

  valuesOf(document: number, column: number): number[] {
    const values: number[] = [];
    const end = this.valuesAt(document, column + 1);
    for (let at = this.valuesAt(document, column); at < end; at++) values.push(this.arena.f64[at]!);
    return values;
  }

  /** Returns the Int32 index of the first term's entry. */
  termsAt(document: number): number {
    return document * 2 + this.word(document, DocumentWord.terms);
  }

  termsEnd(document: number): number {
    return this.termsAt(document) + this.word(document, DocumentWord.termCount) * TermEntry.words;
  }

  /** Returns the Int32 index of a term's entry, or 0. */
  entryOf(document: number, term: number): number {
    const { i32 } = this.arena;
    const first = this.termsAt(document);
    for (let low = 0, high = this.word(document, DocumentWord.termCount); low < high;) {
      const middle = (low + high) >> 1;
      const found = i32[first + middle * TermEntry.words]!;
      if (found === term) return first + middle * TermEntry.words;
      if (found < term) low = middle + 1;
      else high = middle;
    }
    return 0;
  }

  /** Gives a term's entry another address, and takes it with its positions to the place that it has by that. */
  replaceTerm(document: number, old: number, term: number): void {
    const { i32 } = this.arena;
    const { words } = TermEntry;
    const from = this.entryOf(document, old);
    let to = from;
    while (to > this.termsAt(document) && i32[to - words]! > term) to -= words;
    while (to + words < this.termsEnd(document) && i32[to + words]! < term) to += words;
    const [first, last] = [Math.min(from, to), Math.max(from, to)];
    const [start, end] = [this.positionsAt(document, first), this.positionsEnd(document, last)];
    const count = this.positionsEnd(document, from) - this.positionsAt(document, from);
    const direction = to > from ? -1 : 1;
    rotate(i32.subarray(start, end), direction * count);
    for (let entry = first; entry <= last; entry += words) i32[entry + TermEntry.positionsEnd]! += direction * count;
    rotate(i32.subarray(first, last + words), direction * words);
    i32[to + TermEntry.term] = term;
    i32[to + TermEntry.positionsEnd] = (to > from ? end : start + count) - this.termsEnd(document);
  }

  /** Returns the Int32 index of the first position of an entry. */
  positionsAt(document: number, entry: number): number {
    return entry === this.termsAt(document) ? this.termsEnd(document) : this.positionsEnd(document, entry - TermEntry.words);
  }

  positionsEnd(document: number, entry: number): number {
    return this.termsEnd(document) + this.arena.i32[entry + TermEntry.positionsEnd]!;
  }
}

/** Rotates words towards the end, or with a negative distance towards the start. */
function rotate(words: Int32Array, distance: number): void {
  const cut = distance > 0 ? words.length - distance : -distance;
  const front = words.slice(0, cut);
  words.copyWithin(0, cut);
  words.set(front, words.length - cut);
}
