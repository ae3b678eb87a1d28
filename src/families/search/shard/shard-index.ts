/**
 * One index over the keys of one shard. All that grows with the keys is in the arena; this object has the addresses and some counts,
 * and belongs to the shard's worker. An index does not change while it has readers, so a search in many steps sees one state.
 */
import { InvariantError } from '../../../base/assert.ts';
import { hasPrefix } from '../../../channel/definition-store.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { Purpose } from '../../../memory/arena.ts';
import { latin1 } from '../../../protocol/ascii.ts';
import { writeKeyedHead } from '../../../structures/keyed-record.ts';
import type { Failures, IndexFigures } from '../questions.ts';
import type { IndexDefinition } from '../schema.ts';
import { documentHeaderWords, Documents, DocumentWord, Fact, factCount, TermEntry } from './document.ts';
import { BadValue, type Extract, Extractor } from './extract.ts';
import { NumberLists, valueOfPoint } from './number-lists.ts';
import { Cursor, listRootWords, SortedLists } from './sorted-lists.ts';
import type { Source } from './source.ts';
import type { Steps } from './steps.ts';
import { Terms, termsRootWords, TermWord } from './terms.ts';
import { VectorIndex, vectorRootWords, type VectorTools } from './vector-index.ts';

export interface IndexParts {
  readonly keyspace: Keyspace;
  readonly source: Source;
  readonly vectorTools: VectorTools;
}

/** A key of database 0. Its bytes stay as they are while it is indexed. */
export interface Key {
  slot: number;
  bytes: Uint8Array;
  offset: number;
  length: number;
}

/** A field whose values documents have as doubles. */
export interface Column {
  readonly number: number;
  readonly field: number;
  readonly isGeo: boolean;
  /** The root of its list of numbers; 0 if it has none. */
  readonly list: number;
  readonly vectors: VectorIndex | undefined;
}

const RootWord = { table: 0, all: 4, expiring: 4 + listRootWords, terms: 4 + 2 * listRootWords, columns: 4 + 2 * listRootWords + termsRootWords } as const;
/** More than lists, tables and new pages of the arena can take for one change, and more than one occurrence of a term can. */
export const spareBytes: number = 16 * 2 ** 20;
const occurrenceBytes = 128;
const frequencyMax = 2 ** 31 - 1;

let distinct = new Int32Array(1024);

export class ShardIndex {
  readonly definition: IndexDefinition;
  readonly documents: Documents;
  readonly terms: Terms;
  readonly numbers: NumberLists;
  readonly columns: readonly Column[];
  /** The number of searches that are under way. */
  readers = 0;
  /** The part of the keys that the first scan has passed. */
  scannedShare = 0;
  totalLength = 0;
  readonly #keyspace: Keyspace;
  readonly #source: Source;
  readonly #extractor: Extractor;
  readonly #lists: SortedLists;
  readonly #root: number = 0;
  readonly #failures = new Map<string, Failures>();
  #addedCount = 0;
  #addedAtMs = 0;
  #recordCount = 0;
  #usedBytes = 0;

  /** Throws ArenaFullError. */
  constructor(definition: IndexDefinition, { keyspace, source, vectorTools }: IndexParts) {
    const { arena } = keyspace;
    const columnFields = [...definition.fields.entries()].filter(([, { type }]) => type !== 'TEXT' && type !== 'TAG');
    const rootWords = RootWord.columns + columnFields.length * vectorRootWords;
    const root = arena.alloc(rootWords * 4, Purpose.index) * 2;
    arena.i32.fill(0, root, root + rootWords);
    this.definition = definition;
    this.documents = new Documents(arena, columnFields.length);
    this.terms = new Terms(keyspace, root + RootWord.terms);
    this.numbers = new NumberLists(arena);
    this.columns = columnFields.map(([field, facts], number) => {
      const own = root + RootWord.columns + number * vectorRootWords;
      const vectors = facts.type === 'VECTOR' ? new VectorIndex(vectorTools, definition.name, facts, own) : undefined;
      return { number, field, isGeo: facts.type === 'GEO', vectors, list: vectors !== undefined || facts.flags.includes('NOINDEX') ? 0 : own };
    });
    this.#keyspace = keyspace;
    this.#source = source;
    this.#extractor = new Extractor(definition, source);
    this.#lists = new SortedLists(arena, 1);
    this.#root = root;
  }

  get documentCount(): number {
    return this.#lists.count(this.#root + RootWord.all);
  }

  get figures(): IndexFigures {
    const sum = (of: (vectors: VectorIndex) => number): number => this.columns.reduce((all, { vectors }) => all + (vectors === undefined ? 0 : of(vectors)), 0);
    const vectorBytes = sum(({ usedBytes }) => usedBytes);
    return {
      documentCount: this.documentCount, addedCount: this.#addedCount, termCount: this.terms.count, recordCount: this.#recordCount,
      usedBytes: this.#usedBytes + vectorBytes, vectorBytes, unlinkedCount: sum(({ unlinkedCount }) => unlinkedCount),
      restoredCount: sum(({ restoredCount }) => restoredCount), unsavedCount: sum(({ unsavedCount }) => unsavedCount),
      shardCount: 1, scannedShares: this.scannedShare, addedAtMs: this.#addedAtMs, failures: [...this.#failures.values()],
    };
  }

  all(): Cursor {
    return new Cursor(this.#lists, this.#root + RootWord.all);
  }

  /** Returns a document that is outdated at a time, because its key or a field has expired by then; 0 if there is none. */
  expiredBy(atMs: number): number {
    const root = this.#root + RootWord.expiring;
    const first = this.numbers.count(root) === 0 ? 0 : this.#keyspace.arena.i32[this.numbers.chunkAt(root, 0) + 3]!;
    return first !== 0 && this.documents.fact(first, Fact.expiresMs) <= atMs ? first : 0;
  }

  covers({ bytes, offset, length }: Key): boolean {
    return hasPrefix(this.definition.prefixes, bytes, offset, length);
  }

  /** Returns the document of a key, or 0. */
  find(bytes: Uint8Array, offset: number, length: number): number {
    return this.#keyspace.table.find(this.#root + RootWord.table, this.#keyspace.hashOf(bytes, offset, length), bytes, offset, length);
  }

  /** Makes the index agree with what a key that it covers holds now. */
  update(key: Key, nowMs: number): void {
    const { arena, table } = this.#keyspace;
    const extract = this.#read(key, nowMs);
    const hash = this.#keyspace.hashOf(key.bytes, key.offset, key.length);
    const root = this.#root + RootWord.table;
    const old = table.find(root, hash, key.bytes, key.offset, key.length);
    if (extract === undefined && old === 0) return;
    const bytesBefore = arena.usedBytesOf(Purpose.index);
    // The new document comes first, so that it can keep terms and vectors of the old one.
    const fresh = extract === undefined ? 0 : this.#add(key, extract, old);
    if (old === 0) table.insert(root, hash, fresh);
    else if (fresh === 0) table.remove(root, hash, old);
    else table.replace(root, hash, old, fresh);
    if (old !== 0) this.#remove(old);
    if (fresh !== 0) this.#addedAtMs = nowMs;
    this.#usedBytes += arena.usedBytesOf(Purpose.index) - bytesBefore;
  }

  *free(): Steps {
    const { arena, table } = this.#keyspace;
    const root = this.#root;
    const cursor = this.all();
    for (let document = cursor.take(); document !== 0; document = cursor.take()) {
      table.remove(root + RootWord.table, this.#keyspace.hashOf(arena.u8, this.documents.keyOffset(document), this.documents.keyLength(document)), document);
      this.#removeVectors(document);
      arena.free(document, Purpose.index);
      yield;
    }
    table.clear(root + RootWord.table);
    yield* this.terms.free();
    for (const list of [RootWord.all, RootWord.expiring]) while (this.#lists.freeSome(root + list)) yield;
    for (const { list, vectors } of this.columns) {
      if (vectors !== undefined) yield* vectors.free();
      if (list !== 0) while (this.numbers.freeSome(list)) yield;
    }
    arena.free(root / 2, Purpose.index);
  }

  /** Returns undefined if the key is no document. Else the arena has room for it. */
  #read({ slot, bytes, offset, length }: Key, nowMs: number): Extract | undefined {
    const name = (): string => latin1(bytes, offset, length);
    try {
      if (!this.#source.open(this.definition.keyType, slot, this.#keyspace.find(0, slot, bytes, offset, length), nowMs) || !this.#extractor.accepts(name)) return undefined;
      const extract = this.#extractor.extract();
      let valueBytes = 0;
      for (const { field } of this.columns) {
        valueBytes += (extract.numbers[field]?.length ?? 0) * occurrenceBytes;
        for (const vector of extract.vectors[field] ?? []) valueBytes += 2 * vector.byteLength + 16 * occurrenceBytes;
      }
      this.#keyspace.assureRoom(spareBytes + length + 4 * extract.textBytes + extract.texts.length * occurrenceBytes + valueBytes);
      return extract;
    } catch (error) {
      // Nothing has changed yet. A value that ended the node here would do so again at each start.
      if (error instanceof InvariantError) throw error;
      const field = error instanceof BadValue ? error.field : '';
      const count = (this.#failures.get(field)?.count ?? 0) + 1;
      this.#failures.delete(field);
      this.#failures.set(field, { field, count, reason: (error as Error).message, key: latin1(bytes, offset, Math.min(length, 1024)) });
      return undefined;
    }
  }

  #add(key: Key, extract: Extract, old: number): number {
    const { arena } = this.#keyspace;
    const occurrences = extract.texts.map((text, i) => this.terms.make(extract.groups[i]!, text));
    const termCount = this.#sortTerms(occurrences);
    const values = this.columns.map(({ field, number, vectors }) => (vectors === undefined ? extract.numbers[field] ?? []
      : vectors.nodesFor(extract.vectors[field] ?? [], key, old === 0 ? [] : this.#valuesOf(old, number))));
    const body = (documentHeaderWords * 4 + key.length + 7) >> 3;
    const termsAt = 2 * values.reduce((sum, { length }) => sum + length, body + factCount + values.length);
    const document = arena.alloc((termsAt + termCount * TermEntry.words + occurrences.length) * 4, Purpose.index);
    const { i32, u8, f64 } = arena;
    writeKeyedHead(arena, document, documentHeaderWords, key.length);
    for (let i = 0, at = this.documents.keyOffset(document); i < key.length; i++) u8[at + i] = key.bytes[key.offset + i]!;
    i32[document * 2 + DocumentWord.body] = body;
    i32[document * 2 + DocumentWord.slot] = key.slot;
    i32[document * 2 + DocumentWord.length] = Math.min(extract.length, frequencyMax);
    i32[document * 2 + DocumentWord.terms] = termsAt;
    i32[document * 2 + DocumentWord.termCount] = termCount;
    f64[document + body + Fact.age] = ++this.#addedCount;
    f64[document + body + Fact.score] = extract.score;
    f64[document + body + Fact.expiresMs] = this.#source.expiresMs;
    for (let column = 0, ends = document + body + factCount, count = 0; column < values.length; column++) {
      for (const value of values[column]!) f64[ends + values.length + count++] = value;
      f64[ends + column] = count;
    }
    this.#writeTerms(document, occurrences, extract);
    this.#enter(document);
    return document;
  }

  /** Leaves each term once in `distinct`, sorted, and its place there in its scratch word. Returns their number. */
  #sortTerms(occurrences: readonly number[]): number {
    const { i32 } = this.#keyspace.arena;
    if (distinct.length < occurrences.length) distinct = new Int32Array(occurrences.length);
    let count = 0;
    for (const term of occurrences) {
      const place = i32[term * 2 + TermWord.scratch]!;
      if (place < count && distinct[place] === term) continue;
      i32[term * 2 + TermWord.scratch] = count;
      distinct[count++] = term;
    }
    distinct.subarray(0, count).sort();
    for (let place = 0; place < count; place++) i32[distinct[place]! * 2 + TermWord.scratch] = place;
    return count;
  }

  #writeTerms(document: number, occurrences: readonly number[], { positions, weights }: Extract): void {
    const { i32 } = this.#keyspace.arena;
    const [first, end] = [this.documents.termsAt(document), this.documents.termsEnd(document)];
    for (let entry = first, place = 0; entry < end; entry += TermEntry.words) {
      i32[entry + TermEntry.term] = distinct[place++]!;
      i32[entry + TermEntry.frequency] = i32[entry + TermEntry.positionsEnd] = 0;
    }
    for (let i = 0; i < occurrences.length; i++) {
      const entry = first + i32[occurrences[i]! * 2 + TermWord.scratch]! * TermEntry.words;
      i32[entry + TermEntry.frequency] = Math.min(i32[entry + TermEntry.frequency]! + weights[i]!, frequencyMax);
      if (positions[i]! >= 0) i32[entry + TermEntry.positionsEnd]!++;
    }
    // Each count becomes the start of its term's positions, and moves to their end as they are written.
    for (let entry = first, start = 0; entry < end; entry += TermEntry.words) {
      const count = i32[entry + TermEntry.positionsEnd]!;
      i32[entry + TermEntry.positionsEnd] = start;
      start += count;
    }
    for (let i = 0; i < occurrences.length; i++) {
      const entry = first + i32[occurrences[i]! * 2 + TermWord.scratch]! * TermEntry.words;
      if (positions[i]! >= 0) i32[end + i32[entry + TermEntry.positionsEnd]!++] = positions[i]!;
    }
  }

  /** Adds a document to all of its lists. */
  #enter(document: number): void {
    const { documents, terms } = this;
    const { arena } = this.#keyspace;
    for (let entry = documents.termsAt(document); entry < documents.termsEnd(document); entry += TermEntry.words) terms.addDocument(arena.i32[entry]!, document);
    for (const column of this.columns) {
      if (column.list !== 0) for (const value of this.#listedValuesOf(document, column)) this.numbers.at(value, document).add(column.list);
      if (column.vectors !== undefined) for (const node of this.#valuesOf(document, column.number)) column.vectors.setDocument(node, document);
    }
    this.#lists.of(document).add(this.#root + RootWord.all);
    const expiresMs = documents.fact(document, Fact.expiresMs);
    if (expiresMs !== Infinity) this.numbers.at(expiresMs, document).add(this.#root + RootWord.expiring);
    this.totalLength += documents.word(document, DocumentWord.length);
    this.#recordCount += documents.word(document, DocumentWord.termCount);
  }

  #remove(document: number): void {
    const { documents, terms } = this;
    const { arena } = this.#keyspace;
    for (let entry = documents.termsAt(document); entry < documents.termsEnd(document); entry += TermEntry.words) terms.removeDocument(arena.i32[entry]!, document);
    for (const column of this.columns) {
      if (column.list !== 0) for (const value of this.#listedValuesOf(document, column)) this.numbers.at(value, document).remove(column.list);
    }
    this.#removeVectors(document);
    this.#lists.of(document).remove(this.#root + RootWord.all);
    this.numbers.at(documents.fact(document, Fact.expiresMs), document).remove(this.#root + RootWord.expiring);
    this.totalLength -= documents.word(document, DocumentWord.length);
    this.#recordCount -= documents.word(document, DocumentWord.termCount);
    arena.free(document, Purpose.index);
  }

  #removeVectors(document: number): void {
    for (const { vectors, number } of this.columns) {
      if (vectors !== undefined) for (const node of this.#valuesOf(document, number)) if (vectors.documentOf(node) === document) vectors.remove(node);
    }
  }

  /** Returns the values under which a document is in a column's list, each once. */
  #listedValuesOf(document: number, { number, isGeo }: Column): number[] {
    const own = this.#valuesOf(document, number);
    const values = isGeo ? own.flatMap((longitude, i) => (i % 2 === 0 ? valueOfPoint(longitude, own[i + 1]!) : [])) : own;
    return values.length > 1 ? [...new Set(values)] : values;
  }

  #valuesOf(document: number, column: number): number[] {
    const { f64 } = this.#keyspace.arena;
    const values: number[] = [];
    for (let at = this.documents.valuesAt(document, column), end = this.documents.valuesAt(document, column + 1); at < end; at++) values.push(f64[at]!);
    return values;
  }
}
