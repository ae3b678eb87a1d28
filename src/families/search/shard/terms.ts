/**
 * The terms of an index, each with the sorted list of its documents. A table finds a term, and a sorted list of their first bytes finds
 * those with a prefix. A term belongs to a group: all TEXT fields are one, and each field has one for its tags and one for its absence.
 *
 *   term   a keyed record: words 1-3 the list of its documents, word 4 free for whoever adds a document, word 5 the length of the key.
 *          The key is the group in two bytes, then the text
 */
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { Purpose } from '../../../memory/arena.ts';
import type { BlockMover } from '../../../memory/block-mover.ts';
import { latin1 } from '../../../protocol/ascii.ts';
import { keyLengthOf, writeKeyedHead } from '../../../structures/keyed-record.ts';
import { moveBucket } from '../../../structures/table-moving.ts';
import type { Documents } from './document.ts';
import type { Readers } from './readers.ts';
import { Cursor, listRootWords, SortedLists } from './sorted-lists.ts';
import type { Steps } from './steps.ts';

export const textGroup = 0;
export const tagGroup = (field: number): number => 1 + field * 2;
export const missingGroup = (field: number): number => 2 + field * 2;

export const TermWord = { documents: 1, scratch: 4 } as const;
const headerWords = 6;
const groupBytes = 2;
/** An entry of the sorted list: the group, the first bytes of the text in two words, the `pairBits` of the text, and the term. */
const SortedWord = { group: 0, head: 1, pairs: 3, term: 4 } as const;
const sortedWidth = 5;
const sortedBytes = 8;
const tableWords = 4;
/** A term moves only while its documents, which all have to be changed, take no more than this together. */
const movedBytesMax = 64 * 1024;
export const termsRootWords: number = tableWords + listRootWords;

let key = new Uint8Array(256);

export class Terms {
  /** The lists of documents. */
  readonly lists: SortedLists;
  readonly #keyspace: Keyspace;
  readonly #table: number = 0;
  readonly #sortedRoot: number = 0;
  readonly #sorted: SortedLists;
  readonly #readers: Readers;

  constructor(keyspace: Keyspace, root: number, readers: Readers) {
    this.#readers = readers;
    this.lists = new SortedLists(keyspace.arena, 1);
    this.#keyspace = keyspace;
    this.#table = root;
    this.#sortedRoot = root + tableWords;
    this.#sorted = new SortedLists(keyspace.arena, sortedWidth);
  }

  get count(): number {
    return this.#keyspace.table.count(this.#table);
  }

  /** Returns the term, or 0. */
  find(group: number, text: string): number {
    const length = setKey(group, text);
    return this.#keyspace.table.find(this.#table, this.#keyspace.hashOf(key, 0, length), key, 0, length);
  }

  /** Returns the term, which is made if need be. A document has to be added to it. */
  make(group: number, text: string): number {
    const { arena, table } = this.#keyspace;
    const length = setKey(group, text);
    const hash = this.#keyspace.hashOf(key, 0, length);
    const found = table.find(this.#table, hash, key, 0, length);
    if (found !== 0) return found;
    const term = arena.alloc(headerWords * 4 + length, Purpose.index);
    const { i32, u8 } = arena;
    for (let i = 1; i < headerWords; i++) i32[term * 2 + i] = 0;
    writeKeyedHead(arena, term, headerWords, length);
    for (let i = 0; i < length; i++) u8[term * 8 + headerWords * 4 + i] = key[i]!;
    table.insert(this.#table, hash, term);
    this.#sortedEntry(key, 0, length, term).add(this.#sortedRoot);
    return term;
  }

  documentCount(term: number): number {
    return this.lists.count(term * 2 + TermWord.documents);
  }

  documentsOf(term: number): Cursor {
    return new Cursor(this.lists, term * 2 + TermWord.documents);
  }

  addDocument(term: number, document: number): void {
    this.lists.of(document).add(term * 2 + TermWord.documents);
  }

  /** A term goes with its last document, or after the searches that may know it. */
  removeDocument(term: number, document: number): void {
    this.lists.of(document).remove(term * 2 + TermWord.documents);
    if (this.documentCount(term) === 0 && !this.#readers.note(this.#readers.emptiedTerms, term)) this.#drop(term);
  }

  dropIfEmpty(term: number): void {
    this.#readers.emptiedTerms.delete(term);
    if (this.documentCount(term) === 0) this.#drop(term);
  }

  textOf(term: number): string {
    const { i32, u8 } = this.#keyspace.arena;
    return latin1(u8, term * 8 + headerWords * 4 + groupBytes, keyLengthOf(i32, term) - groupBytes);
  }

  /** Returns a walk through the terms of a group whose text may begin with `prefix`, and may have some `pairBits`. */
  walk(group: number, prefix = '', pairs = 0): TermWalk {
    const seek = (cursor: Cursor, text: string): Cursor => {
      this.#sortedEntry(key, 0, setKey(group, text), 0).entry[SortedWord.pairs] = -(2 ** 31);
      cursor.seek();
      return cursor;
    };
    const end = new Cursor(this.#sorted, this.#sortedRoot);
    this.#sortedEntry(key, 0, setKey(group, prefix.padEnd(sortedBytes, '\xff')), 0).entry.fill(2 ** 31 - 1, SortedWord.pairs);
    end.seek();
    return new TermWalk(seek(new Cursor(this.#sorted, this.#sortedRoot), prefix), end, pairs, seek);
  }

  /** Offers the terms of the table's bucket at a position. Returns the next position, or `scanEnd`. */
  moveSome(documents: Documents, mover: BlockMover, position: number): number {
    const { arena } = this.#keyspace;
    if (position === 0) this.#sorted.moveChunks(this.#sortedRoot, mover);
    return moveBucket(arena, this.#table, mover, position, (at) => {
      const term = this.#move(documents, mover, arena.i32[at]!);
      arena.i32[at] = term;
      this.lists.moveChunks(term * 2 + TermWord.documents, mover);
    });
  }

  *free(): Steps {
    const { arena } = this.#keyspace;
    while (this.count > 0) {
      const chunk = this.#sorted.chunkAt(this.#sortedRoot, this.#sorted.chunkCount(this.#sortedRoot) - 1);
      const term = arena.i32[chunk + arena.i32[chunk]! * sortedWidth]!;
      while (this.lists.freeSome(term * 2 + TermWord.documents)) yield;
      this.#drop(term);
      yield;
    }
    this.#keyspace.table.clear(this.#table);
  }

  /** Returns where the term is afterwards. */
  #move(documents: Documents, mover: BlockMover, old: number): number {
    const { arena } = this.#keyspace;
    const term = mover.copy(old);
    if (term === 0) return old;
    const own: number[] = [];
    for (let bytes = 0, cursor = this.documentsOf(old); cursor.at !== 0; ) {
      own.push(cursor.take());
      bytes += arena.capacityBytes(own.at(-1)!);
      if (bytes <= movedBytesMax) continue;
      mover.release(term);
      return old;
    }
    for (const document of own) documents.replaceTerm(document, old, term);
    this.#sortedEntry(arena.u8, old * 8 + headerWords * 4, keyLengthOf(arena.i32, old), old);
    this.#sorted.replaceAddress(this.#sortedRoot, term);
    mover.release(old);
    return term;
  }

  #drop(term: number): void {
    const { arena, table } = this.#keyspace;
    this.#readers.emptiedTerms.delete(term);
    const [offset, length] = [term * 8 + headerWords * 4, keyLengthOf(arena.i32, term)];
    this.#sortedEntry(arena.u8, offset, length, term).remove(this.#sortedRoot);
    table.remove(this.#table, this.#keyspace.hashOf(arena.u8, offset, length), term);
    arena.free(term, Purpose.index);
  }

  #sortedEntry(bytes: Uint8Array, offset: number, length: number, term: number): SortedLists {
    const { entry } = this.#sorted;
    entry[SortedWord.group] = (bytes[offset]! << 8) | bytes[offset + 1]!;
    for (let word = 1, at = groupBytes; word <= 2; word++) {
      let bits = 0;
      for (let i = 0; i < 4; i++, at++) bits = (bits << 8) | (at < length ? bytes[offset + at]! : 0);
      entry[word] = bits ^ (1 << 31);
    }
    let pairs = 0;
    for (let at = offset + groupBytes, end = offset + length; at < end; at++) pairs |= pairBit(bytes[at]!, at + 1 < end ? bytes[at + 1]! : 0);
    entry[SortedWord.pairs] = pairs;
    entry[SortedWord.term] = term;
    return this.#sorted;
  }
}

/** Goes through terms in the order of their first bytes. */
export class TermWalk {
  /** Whether the last term differs in its first bytes from the one before, so that it and all later ones are greater than all earlier ones. */
  isGreater = false;
  readonly #cursor: Cursor;
  readonly #end: Cursor;
  readonly #pairs: number;
  readonly #seek: (cursor: Cursor, text: string) => void;
  readonly #head = new Int32Array(2);

  constructor(cursor: Cursor, end: Cursor, pairs: number, seek: (cursor: Cursor, text: string) => void) {
    this.#cursor = cursor;
    this.#end = end;
    this.#pairs = pairs;
    this.#seek = seek;
  }

  get isOver(): boolean {
    return this.#cursor.at === this.#end.at;
  }

  /** Returns the next term, or 0 if the rest of a chunk has none. */
  next(): number {
    const [cursor, pairs, head] = [this.#cursor, this.#pairs, this.#head];
    const { i32 } = cursor.lists.arena;
    const end = this.#end.at > cursor.at && this.#end.at < cursor.chunkEnd ? this.#end.at : cursor.chunkEnd;
    let { at } = cursor;
    while (at < end && (i32[at + SortedWord.pairs]! & pairs) !== pairs) at += sortedWidth;
    cursor.moveTo(Math.min(at + sortedWidth, end));
    if (at === end) return 0;
    this.isGreater = head[0] !== i32[at + SortedWord.head] || head[1] !== i32[at + SortedWord.head + 1];
    head[0] = i32[at + SortedWord.head]!;
    head[1] = i32[at + SortedWord.head + 1]!;
    return i32[at + SortedWord.term]!;
  }

  /** Passes over terms that are less than a text, as far as their first bytes tell. The walk has no prefix. */
  skipTo(text: string): void {
    this.#seek(this.#cursor, text);
  }
}

/** Returns a bit for each pair of neighbouring bytes. A term has those of all its parts, and one for its last byte with a zero behind it. */
export function pairBits(text: string): number {
  let pairs = 0;
  for (let i = 1; i < text.length; i++) pairs |= pairBit(text.charCodeAt(i - 1), text.charCodeAt(i));
  return pairs;
}

function pairBit(first: number, second: number): number {
  return 1 << (Math.imul((first << 8) | second, 0x2c1b_3c6d) >>> 27);
}

/** Puts a term's key into `key`, and returns its length. */
function setKey(group: number, text: string): number {
  const length = groupBytes + text.length;
  if (length > key.length) key = new Uint8Array(length);
  key[0] = group >> 8;
  key[1] = group;
  for (let i = 0; i < text.length; i++) key[groupBytes + i] = text.charCodeAt(i);
  return length;
}
