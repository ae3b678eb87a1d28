/**
 * The JSON documents of a keyspace. Whoever reads documents by path needs `select` with a path from `compilePath`, and `values` for
 * what it has matched. Changes stand between `beginChange` and `endChange`.
 */
import type { Sha1Digest } from '../../base/sha1-digest.ts';
import { beginChange } from '../../keyspace/change-mark.ts';
import { setValueAddress, valueAddress } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { type Arena, Purpose } from '../../memory/arena.ts';
import { type BlockMover, moveEnd } from '../../memory/block-mover.ts';
import type { FamilyKind } from '../../persistence/rdb/family-codec.ts';
import type { ModuleReader, ModuleWriter } from '../../persistence/rdb/module-items.ts';
import type { Budget } from '../../structures/automaton.ts';
import { readDocument, versionOf, writeDocument } from './codec.ts';
import { Editor } from './document/editor.ts';
import { moveSlot } from './document/moving.ts';
import { documentBytes, documentGranulesWord, setSlot, Tag } from './document/slots.ts';
import { Store } from './document/store.ts';
import { TextBuffer } from './document/text-buffer.ts';
import { type Ref, refOfSlot, Values } from './document/values.ts';
import { writeValue } from './document/writer.ts';
import { type Matches, rootPlace } from './path/matches.ts';
import type { Path } from './path/query.ts';
import { Search } from './path/search.ts';

/** A search may take so many steps, and some more for each byte of its document. A long path, such as a filter with many terms, gets more. */
const leastSteps = 2 ** 17;
const stepsPerByte = ({ length }: Path): number => Math.min(64, 2 + (length >> 4));
/** The Budget of a command has so many steps, and more for each byte of its documents, which is enough to go through them once. */
export const [leastBudget, budgetPerByte] = [2 ** 25, 8];
/** The bytes that count as one block where documents are freed in parts. */
const bytesPerBlock = 128;
/** Compaction takes a document in one step, so larger ones stay where they are. */
const movedBytesMax = 64 * 1024;

export class Documents implements FamilyKind {
  readonly isCompressible = true;
  readonly values: Values;
  readonly store: Store;
  readonly editor: Editor;
  readonly #arena: Arena;
  readonly #search: Search;
  /** The document that is being changed, and the granules that were in use in the arena before. */
  #changed = 0;
  #granulesBefore = 0;

  constructor(keyspace: Keyspace) {
    this.#arena = keyspace.arena;
    this.values = new Values(keyspace);
    this.store = new Store(this.values);
    this.editor = new Editor(this.values, this.store);
    this.#search = new Search(this.values);
  }

  root(entry: number): Ref {
    return refOfSlot(valueAddress(this.#arena, entry));
  }

  /**
   * Returns what a path selects; that is good until the next call. Throws JsonError if it takes too many steps, or more than are left in
   * `budget`. An infinite budget is for a command that has been executed before, and lifts both limits.
   */
  select(entry: number, path: Path, budget: Budget = { stepsLeft: leastBudget + budgetPerByte * this.usedBytes(entry) }): Matches {
    this.#search.budget = budget;
    this.#search.stepsLeft = budget.stepsLeft === Infinity ? Infinity : leastSteps + stepsPerByte(path) * this.usedBytes(entry);
    return this.#search.run(path, this.root(entry));
  }

  /** Gives an entry without a value the document of a draft. Throws ArenaFullError; the entry has to be discarded then. */
  create(entry: number, draft: TextBuffer): void {
    const arena = this.#arena;
    const usedBefore = arena.usedBytes;
    const document = arena.alloc(documentBytes, Purpose.value);
    setSlot(arena.i32, document, Tag.integer, 0);
    arena.i32[document * 2 + documentGranulesWord] = 0;
    setValueAddress(arena, entry, document);
    this.store.set(document, draft.bytes, 0, draft.length);
    arena.i32[document * 2 + documentGranulesWord] = (arena.usedBytes - usedBefore) / 8;
  }

  beginChange(entry: number): void {
    beginChange(this.#arena, entry);
    this.#changed = valueAddress(this.#arena, entry);
    this.#granulesBefore = this.#arena.usedBytes / 8;
  }

  /** Leads the editor to a place of the last `select`. `Editor.begin` describes `addedBytes`. */
  reach(place: number, addedBytes: number): Editor {
    const { matches } = this.#search;
    if (place === rootPlace) this.editor.begin(this.#changed, addedBytes);
    else this.reach(matches.parentOf(place), addedBytes).descend(matches.indexOf(place));
    return this.editor;
  }

  endChange(): void {
    this.#arena.i32[this.#changed * 2 + documentGranulesWord]! += this.#arena.usedBytes / 8 - this.#granulesBefore;
  }

  free(entry: number): void {
    this.freeSome(entry, Infinity);
  }

  moveSome(entry: number, mover: BlockMover): number {
    if (this.usedBytes(entry) <= movedBytesMax) moveSlot(this.#arena, valueAddress(this.#arena, entry), mover);
    return moveEnd;
  }

  freeSome(entry: number, budget: number): boolean {
    const document = valueAddress(this.#arena, entry);
    if (this.store.emptySome(document, budget) < 0) return false;
    this.#arena.free(document, Purpose.value);
    return true;
  }

  usedBytes(entry: number): number {
    return this.#arena.i32[valueAddress(this.#arena, entry) * 2 + documentGranulesWord]! * 8;
  }

  blockCount(entry: number): number {
    return this.values.nodeOf(this.root(entry)) === 0 ? 2 : Math.ceil(this.usedBytes(entry) / bytesPerBlock);
  }

  /** An empty array or object is a document too. */
  length(): number {
    return 1;
  }

  encodingName(): string {
    return 'raw';
  }

  version(entry: number): number {
    return versionOf(this.values, this.root(entry));
  }

  write(writer: ModuleWriter, entry: number): void {
    writeDocument(writer, this.values, this.root(entry));
  }

  read(reader: ModuleReader, entry: number): void {
    readDocument(reader, (draft) => this.create(entry, draft));
  }

  digest(digest: Sha1Digest, entry: number): void {
    const text = new TextBuffer();
    writeValue(text, this.values, this.root(entry));
    digest.mix(text.bytes.subarray(0, text.length));
  }
}
