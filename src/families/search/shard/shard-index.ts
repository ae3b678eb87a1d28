/**
 * One index over the keys of one shard. All that grows with the keys is in the arena; this object has the addresses and some counts,
 * which go from worker to worker (handover.ts). A search in many steps sees one state of it (readers.ts).
 * A large document is indexed in many steps too, during which searches of the index pause and there is no other update.
 */
import { InvariantError } from '../../../base/assert.ts';
import type { Control } from '../../../channel/control.ts';
import { hasPrefix } from '../../../channel/definition-store.ts';
import { Counter, type ShardStats } from '../../../channel/shard-stats.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { ArenaFullError, Purpose } from '../../../memory/arena.ts';
import { type BlockMover, moveEnd } from '../../../memory/block-mover.ts';
import { MAX_BLOCK_BYTES } from '../../../memory/size-classes.ts';
import { latin1 } from '../../../protocol/ascii.ts';
import { writeKeyedHead } from '../../../structures/keyed-record.ts';
import { scanEnd } from '../../../structures/scan-end.ts';
import { moveBucket } from '../../../structures/table-moving.ts';
import type { Failures, IndexFigures } from '../questions.ts';
import type { IndexDefinition } from '../schema.ts';
import { stemmedBytesMinOf } from '../settings.ts';
import { type Column, listedValuesOf } from './column.ts';
import { documentHeaderWords, Documents, DocumentWord, Fact, factCount, TermEntry } from './document.ts';
import { BadValue, type Extract, Extractor } from './extract.ts';
import { NumberLists } from './number-lists.ts';
import { Readers } from './readers.ts';
import { Cursor, listRootWords, SortedLists } from './sorted-lists.ts';
import { Place, type Source } from './source.ts';
import { inSteps, sortInSteps, type Steps } from './steps.ts';
import { Terms, termsRootWords, TermWord } from './terms.ts';
import { VectorIndex, vectorRootWords, type VectorState, type VectorTools } from './vector-index.ts';

export interface IndexParts {
  readonly keyspace: Keyspace;
  readonly control: Control;
  readonly source: Source;
  readonly vectorTools: VectorTools;
  readonly stats?: ShardStats;
}

/** A key of database 0. Its bytes stay as they are while it is indexed. */
export interface Key {
  slot: number;
  bytes: Uint8Array;
  offset: number;
  length: number;
}

/** All of an index at rest that is not in the arena. Plain data. */
export interface IndexState {
  readonly root: number;
  readonly counts: readonly [number, number, number, number, number, number, number];
  readonly failures: readonly Failures[];
  /** One for each column. */
  readonly vectors: readonly (VectorState | null)[];
}

const RootWord = { table: 0, all: 4, expiring: 4 + listRootWords, terms: 4 + 2 * listRootWords, columns: 4 + 2 * listRootWords + termsRootWords } as const;
/** More than lists, tables and new pages of the arena can take in one step. */
export const spareBytes: number = 16 * 2 ** 20;
const frequencyMax = 2 ** 31 - 1;
const purgedAtOnce = 64;
/** So many entries of lists, or so many words of a document's record, are written between two yields. */
const [entriesPerStep, wordsPerStep] = [64, 2048];

export class ShardIndex {
  definition: IndexDefinition;
  readonly documents: Documents;
  readonly terms: Terms;
  readonly numbers: NumberLists;
  readonly columns: readonly Column[];
  readonly readers = new Readers();
  /** False once the index has been dropped or is made anew, from when on it gets no changes. */
  isKept = true;
  indexingMs = 0;
  /** The part of the keys that the first scan has passed. */
  scannedShare = 0;
  totalLength = 0;
  readonly #keyspace: Keyspace;
  readonly #control: Control;
  readonly #stats: ShardStats | undefined;
  readonly #source: Source;
  /** Is made for the first key, since an index without any should cost little. */
  #extractor: Extractor | undefined;
  readonly #lists: SortedLists;
  readonly #root: number = 0;
  readonly #failures = new Map<string, Failures>();
  #addedCount = 0;
  #addedAtMs = 0;
  #recordCount = 0;
  #usedBytes = 0;

  /** Throws ArenaFullError. */
  constructor(definition: IndexDefinition, parts: IndexParts, state?: IndexState) {
    const { keyspace, control, source, vectorTools, stats } = parts;
    const { arena } = keyspace;
    const columnFields = [...definition.fields.entries()].filter(([, { type }]) => type !== 'TEXT' && type !== 'TAG');
    const rootWords = RootWord.columns + columnFields.length * vectorRootWords;
    const root = state?.root ?? arena.alloc(rootWords * 4, Purpose.index) * 2;
    if (state === undefined) arena.i32.fill(0, root, root + rootWords);
    this.definition = definition;
    this.documents = new Documents(arena, columnFields.length);
    this.terms = new Terms(keyspace, root + RootWord.terms, this.readers);
    this.numbers = new NumberLists(arena);
    this.columns = columnFields.map(([field, facts], number) => {
      const own = root + RootWord.columns + number * vectorRootWords;
      const vectors = facts.type === 'VECTOR' ? new VectorIndex(vectorTools, definition.name, facts, own) : undefined;
      return { number, field, isGeo: facts.type === 'GEO', vectors, list: vectors !== undefined || facts.type === 'GEOSHAPE' || facts.flags.includes('NOINDEX') ? 0 : own };
    });
    this.#keyspace = keyspace;
    this.#control = control;
    this.#stats = stats;
    this.#source = source;
    this.#lists = new SortedLists(arena, 1);
    this.#root = root;
    if (state === undefined) return;
    [this.indexingMs, this.scannedShare, this.totalLength, this.#addedCount, this.#addedAtMs, this.#recordCount, this.#usedBytes] = state.counts;
    for (const failures of state.failures) this.#failures.set(failures.field, failures);
    for (const { vectors, number } of this.columns) if (vectors !== undefined) vectors.state = state.vectors[number]!;
  }

  get state(): IndexState {
    return {
      root: this.#root,
      counts: [this.indexingMs, this.scannedShare, this.totalLength, this.#addedCount, this.#addedAtMs, this.#recordCount, this.#usedBytes],
      failures: [...this.#failures.values()],
      vectors: this.columns.map(({ vectors }) => vectors?.state ?? null),
    };
  }

  /** Whether documents or terms have stayed for searches. */
  get hasLeftovers(): boolean {
    return this.readers.removed.size + this.readers.emptiedTerms.size > 0;
  }

  get documentCount(): number {
    return this.#lists.count(this.#root + RootWord.all) - this.readers.removed.size;
  }

  get stemmedBytesMin(): number {
    return stemmedBytesMinOf(this.#control);
  }

  get figures(): IndexFigures {
    const sum = (of: (vectors: VectorIndex) => number): number => this.columns.reduce((all, { vectors }) => all + (vectors === undefined ? 0 : of(vectors)), 0);
    const vectorBytes = sum(({ usedBytes }) => usedBytes);
    return {
      documentCount: this.documentCount, addedCount: this.#addedCount, termCount: this.terms.count, recordCount: this.#recordCount,
      usedBytes: this.#usedBytes + vectorBytes, vectorBytes, unlinkedCount: sum(({ unlinkedCount }) => unlinkedCount),
      restoredCount: sum(({ restoredCount }) => restoredCount), unsavedCount: sum(({ unsavedCount }) => unsavedCount),
      shardCount: 1, scannedShares: this.scannedShare, addedAtMs: this.#addedAtMs, indexingMs: this.indexingMs, failures: [...this.#failures.values()],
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

  /** Has the source open the key of a document. Returns false if that is none any more. */
  openKey(document: number, nowMs: number): boolean {
    const { documents } = this;
    const slot = documents.word(document, DocumentWord.slot);
    const [offset, length] = [documents.keyOffset(document), documents.keyLength(document)];
    const entry = this.#keyspace.find(0, slot, documents.arena.u8, offset, length);
    return this.#source.use(this.definition.keyType, slot, entry, nowMs);
  }

  payloadOf(document: number): string | null {
    const { payloadField } = this.definition;
    return payloadField !== undefined && this.openKey(document, 0) ? this.#source.text(new Place(payloadField)) : null;
  }

  /** Takes a definition that differs only in what concerns later documents, or none. */
  adopt(definition: IndexDefinition): void {
    this.definition = definition;
    this.#extractor = undefined;
  }

  /** Makes the index agree with what a key that it covers holds at the first step. */
  update(key: Key, nowMs: number, age: number): Steps {
    return this.#change(this.#update(key, nowMs, age));
  }

  /** Returns the work of removing some of what has stayed for searches that have ended, if there is any. */
  purge(): Steps | undefined {
    const { readers } = this;
    if (!this.hasLeftovers) return undefined;
    const [documents, terms] = [readers.seenByAll(readers.removed, purgedAtOnce), readers.seenByAll(readers.emptiedTerms, purgedAtOnce)];
    return documents.length + terms.length === 0 ? undefined : this.#change(this.#purge(documents, terms));
  }

  /**
   * Offers some blocks for compaction. The positions are those of the table of documents, then those of the terms.
   * The arena has room, and the index has no readers, no leftovers and no work that is half done.
   */
  moveSome(mover: BlockMover, position: number): number {
    const { arena } = this.#keyspace;
    const bytesBefore = arena.usedBytesOf(Purpose.index);
    if (position === 0) {
      this.#lists.moveChunks(this.#root + RootWord.all, mover);
      this.numbers.moveChunks(this.#root + RootWord.expiring, mover);
      for (const { list, vectors } of this.columns) {
        if (list !== 0) this.numbers.moveChunks(list, mover);
        vectors?.moveChunks(mover);
      }
    }
    const next = position < scanEnd
      ? moveBucket(arena, this.#root + RootWord.table, mover, position, (at) => this.#moveDocument(at, mover))
      : scanEnd + this.terms.moveSome(this.documents, mover, position - scanEnd);
    this.#usedBytes += arena.usedBytesOf(Purpose.index) - bytesBefore;
    if (mover.hasCopiedMuch) return position;
    return next < 2 * scanEnd ? next : moveEnd;
  }

  /** Offers the document that the table has at an Int32 index. A large one stays, since it is in many lists. */
  #moveDocument(at: number, mover: BlockMover): void {
    const { documents, numbers } = this;
    const { arena } = this.#keyspace;
    const old = arena.i32[at]!;
    const document = (arena.capacityBytes(old) <= MAX_BLOCK_BYTES && mover.copy(old)) || old;
    for (const { vectors, number } of this.columns) {
      if (vectors === undefined) continue;
      const nodes = documents.valuesOf(document, number).map((node) => vectors.move(node, mover));
      arena.f64.set(nodes, documents.valuesAt(document, number));
      for (const node of nodes) vectors.setDocument(node, document);
    }
    if (document === old) return;
    arena.i32[at] = document;
    this.#lists.of(old).replaceAddress(this.#root + RootWord.all, document);
    numbers.at(documents.fact(old, Fact.expiresMs), old).replaceAddress(this.#root + RootWord.expiring, document);
    for (let entry = documents.termsAt(old); entry < documents.termsEnd(old); entry += TermEntry.words) {
      this.#lists.of(old).replaceAddress(arena.i32[entry]! * 2 + TermWord.documents, document);
    }
    for (const column of this.columns) {
      const values = listedValuesOf(documents, old, column);
      for (const value of values) numbers.at(value, old).replaceAddress(column.list, document);
    }
    mover.release(old);
  }

  *free(): Steps {
    const { arena, table } = this.#keyspace;
    const root = this.#root;
    const cursor = this.all();
    for (let document = cursor.take(); document !== 0; document = cursor.take()) {
      const hash = this.#keyspace.hashOf(arena.u8, this.documents.keyOffset(document), this.documents.keyLength(document));
      if (!this.readers.removed.has(document)) table.remove(root + RootWord.table, hash, document);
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

  *#change(steps: Steps): Steps {
    const { arena } = this.#keyspace;
    for (; ; yield) {
      const bytesBefore = arena.usedBytesOf(Purpose.index);
      this.readers.park();
      const { done } = steps.next();
      this.#usedBytes += arena.usedBytesOf(Purpose.index) - bytesBefore;
      if (done === true) return;
    }
  }

  *#purge(documents: readonly number[], terms: readonly number[]): Steps {
    for (const term of terms) this.terms.dropIfEmpty(term);
    for (const document of documents) {
      this.readers.removed.delete(document);
      yield yield* this.#unlist(document);
    }
  }

  *#update(key: Key, nowMs: number, age: number): Steps {
    const { table } = this.#keyspace;
    const extract = yield* this.#read(key, nowMs);
    const hash = this.#keyspace.hashOf(key.bytes, key.offset, key.length);
    const root = this.#root + RootWord.table;
    const old = table.find(root, hash, key.bytes, key.offset, key.length);
    // The new document comes first, so that it can keep terms and vectors of the old one.
    const fresh = extract === undefined ? 0 : yield* this.#add(key, extract, old);
    if (fresh === 0 && old === 0) return;
    if (fresh !== 0) this.documents.setFact(fresh, Fact.age, age);
    if (old === 0) table.insert(root, hash, fresh);
    else if (fresh === 0) table.remove(root, hash, old);
    else table.replace(root, hash, old, fresh);
    if (old !== 0) yield* this.#remove(old);
    if (fresh !== 0) this.#addedAtMs = nowMs;
  }

  /** Returns undefined if the key is no document. */
  *#read(key: Key, nowMs: number): Steps<Extract | undefined> {
    const { slot, bytes, offset, length } = key;
    const name = (): string => latin1(bytes, offset, length);
    const extractor = this.#extractor ??= new Extractor(this.definition, this.#source);
    try {
      const found = this.#keyspace.find(0, slot, bytes, offset, length);
      if (!this.#source.open(this.definition.keyType, slot, found, nowMs) || !extractor.accepts(name)) return undefined;
      const extract = extractor.extract(this.stemmedBytesMin);
      yield* extractor.split(extract);
      return extract;
    } catch (error) {
      // Nothing has changed yet. A value that ended the node here would do so again at each start.
      if (error instanceof InvariantError) throw error;
      this.#countFailure(key, error as Error);
      return undefined;
    }
  }

  #countFailure({ bytes, offset, length }: Key, error: Error): void {
    const field = error instanceof BadValue ? error.field : '';
    const count = (this.#failures.get(field)?.count ?? 0) + 1;
    this.#stats?.add(Counter.indexingFailures, 1);
    this.#failures.delete(field);
    this.#failures.set(field, { field, count, reason: error.message, key: latin1(bytes, offset, Math.min(length, 1024)) });
  }

  /** Returns the new document, or 0 if the arena is full. Commands may fill that between two steps, so each step first looks for room. */
  *#add(key: Key, extract: Extract, old: number): Steps<number> {
    const { terms } = this;
    const { arena } = this.#keyspace;
    const occurrences: number[] = [];
    const distinct: number[] = [];
    let document = 0;
    try {
      yield* this.#withRoom(extract.texts.length, (i) => {
        const term = occurrences[i] = terms.make(extract.groups[i]!, extract.texts[i]!);
        const scratch = term * 2 + TermWord.scratch;
        if (distinct[arena.i32[scratch]!] !== term) arena.i32[scratch] = distinct.push(term) - 1;
      });
      document = this.#newDocument(key, extract, distinct.length);
      yield* this.#writeTerms(document, distinct, occurrences, extract);
      yield* this.#withRoom(distinct.length, (i) => terms.addDocument(distinct[i]!, document));
      for (const column of this.columns) {
        const values = listedValuesOf(this.documents, document, column);
        yield* this.#withRoom(values.length, (i) => this.numbers.at(values[i]!, document).add(column.list));
      }
      this.#keyspace.assureRoom(spareBytes + extract.vectorBytes);
    } catch (error) {
      if (!(error instanceof ArenaFullError)) throw error;
      this.#countFailure(key, error);
      yield* document === 0 ? inSteps(distinct.length, entriesPerStep, (i) => terms.removeDocument(distinct[i]!, 0)) : this.#discard(document);
      return 0;
    }
    this.#enter(document, key, extract, old);
    return document;
  }

  #withRoom(count: number, each: (i: number) => void): Steps {
    return inSteps(count, entriesPerStep, (i) => {
      if (i % entriesPerStep === 0) this.#keyspace.assureRoom(spareBytes);
      each(i);
    });
  }

  /** Returns a record with all but its terms and the nodes of its vectors. Throws ArenaFullError. */
  #newDocument(key: Key, extract: Extract, termCount: number): number {
    const { arena } = this.#keyspace;
    const counts = this.columns.map(({ field }) => (extract.numbers[field] ?? extract.vectors[field])?.length ?? 0);
    const body = (documentHeaderWords * 4 + key.length + 7) >> 3;
    const termsAt = 2 * counts.reduce((sum, count) => sum + count, body + factCount + counts.length);
    const document = arena.alloc((termsAt + termCount * TermEntry.words + extract.texts.length) * 4, Purpose.index);
    const { i32, u8, f64 } = arena;
    writeKeyedHead(arena, document, documentHeaderWords, key.length);
    for (let i = 0, at = this.documents.keyOffset(document); i < key.length; i++) u8[at + i] = key.bytes[key.offset + i]!;
    i32[document * 2 + DocumentWord.body] = body;
    i32[document * 2 + DocumentWord.slot] = key.slot;
    i32[document * 2 + DocumentWord.length] = Math.min(extract.length, frequencyMax);
    i32[document * 2 + DocumentWord.terms] = termsAt;
    i32[document * 2 + DocumentWord.termCount] = termCount;
    f64[document + body + Fact.serial] = ++this.#addedCount;
    f64[document + body + Fact.score] = extract.score;
    f64[document + body + Fact.expiresMs] = extract.expiresMs;
    for (let column = 0, ends = document + body + factCount, count = 0; column < counts.length; column++) {
      const numbers = extract.numbers[this.columns[column]!.field];
      if (numbers !== undefined) f64.set(numbers, ends + counts.length + count);
      f64[ends + column] = count += counts[column]!;
    }
    return document;
  }

  /** Leaves the place of each term in its scratch word. */
  *#writeTerms(document: number, distinct: readonly number[], occurrences: readonly number[], { positions, weights }: Extract): Steps {
    const { arena } = this.#keyspace;
    const [first, end] = [this.documents.termsAt(document), this.documents.termsEnd(document)];
    const entryOf = (occurrence: number): number => first + arena.i32[occurrences[occurrence]! * 2 + TermWord.scratch]! * TermEntry.words;
    const sorted = new Int32Array(distinct);
    yield* sortInSteps(sorted);
    yield* inSteps(sorted.length, wordsPerStep, (place) => {
      const { i32 } = arena;
      const entry = first + place * TermEntry.words;
      i32[sorted[place]! * 2 + TermWord.scratch] = place;
      i32[entry + TermEntry.term] = sorted[place]!;
      i32[entry + TermEntry.frequency] = i32[entry + TermEntry.positionsEnd] = 0;
    });
    yield* inSteps(occurrences.length, wordsPerStep, (i) => {
      const { i32 } = arena;
      const entry = entryOf(i);
      i32[entry + TermEntry.frequency] = Math.min(i32[entry + TermEntry.frequency]! + weights[i]!, frequencyMax);
      if (positions[i]! >= 0) i32[entry + TermEntry.positionsEnd]!++;
    });
    // Each count becomes the start of its term's positions, and moves to their end as they are written.
    for (let entry = first, start = 0, { i32 } = arena; entry < end; entry += TermEntry.words) {
      const count = i32[entry + TermEntry.positionsEnd]!;
      i32[entry + TermEntry.positionsEnd] = start;
      start += count;
    }
    yield* inSteps(occurrences.length, wordsPerStep, (i) => {
      if (positions[i]! >= 0) arena.i32[end + arena.i32[entryOf(i) + TermEntry.positionsEnd]!++] = positions[i]!;
    });
  }

  /** Gives a document its vectors, and makes it one of the index. */
  #enter(document: number, key: Key, extract: Extract, old: number): void {
    const { documents } = this;
    for (const { field, number, vectors } of this.columns) {
      if (vectors === undefined) continue;
      const reusable = old === 0 || !this.readers.isEmpty ? [] : this.documents.valuesOf(old, number);
      const nodes = vectors.nodesFor(extract.vectors[field] ?? [], key, reusable);
      this.#keyspace.arena.f64.set(nodes, documents.valuesAt(document, number));
      for (const node of nodes) vectors.setDocument(node, document);
    }
    this.#lists.of(document).add(this.#root + RootWord.all);
    this.readers.note(this.readers.added, document);
    if (extract.expiresMs !== Infinity) this.numbers.at(extract.expiresMs, document).add(this.#root + RootWord.expiring);
    this.totalLength += documents.word(document, DocumentWord.length);
    this.#recordCount += documents.word(document, DocumentWord.termCount);
  }

  *#remove(document: number): Steps {
    const { documents, readers } = this;
    this.numbers.at(documents.fact(document, Fact.expiresMs), document).remove(this.#root + RootWord.expiring);
    this.totalLength -= documents.word(document, DocumentWord.length);
    this.#recordCount -= documents.word(document, DocumentWord.termCount);
    if (!readers.note(readers.removed, document)) yield* this.#unlist(document);
  }

  #unlist(document: number): Steps {
    this.#removeVectors(document);
    this.#lists.of(document).remove(this.#root + RootWord.all);
    return this.#discard(document);
  }

  /** Takes a document out of the lists of its terms and numbers, as far as it is in them, and frees it. */
  *#discard(document: number): Steps {
    const { documents, terms } = this;
    const { arena } = this.#keyspace;
    const first = documents.termsAt(document);
    yield* inSteps(documents.word(document, DocumentWord.termCount), entriesPerStep, (i) => terms.removeDocument(arena.i32[first + i * TermEntry.words]!, document));
    for (const column of this.columns) {
      const values = listedValuesOf(documents, document, column);
      yield* inSteps(values.length, entriesPerStep, (i) => void this.numbers.at(values[i]!, document).remove(column.list));
    }
    arena.free(document, Purpose.index);
  }

  #removeVectors(document: number): void {
    for (const { vectors, number } of this.columns) {
      if (vectors !== undefined) {
        for (const node of this.documents.valuesOf(document, number)) {
          if (vectors.documentOf(node) === document) vectors.remove(node);
        }
      }
    }
  }
}
