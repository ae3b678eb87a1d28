/**
 * The suggestions of a key: an ordered tree of records, sorted by their lower case so that those with a prefix are neighbours.
 *
 *   value    int32 words: 0 and 1 the root of the tree, 2 the granules of all records
 *   record   word 0 the length of its name, 1 that of its lower case, 2 the number of its characters, 3 the length of its payload, then the score
 *            as a double, the name and the payload. The name is the lower case, a zero byte, and the text as it was given
 */
import type { Sha1Digest } from '../../../base/sha1-digest.ts';
import { setValueAddress, valueAddress } from '../../../keyspace/entry.ts';
import { type Arena, Purpose } from '../../../memory/arena.ts';
import { expectFormat } from '../../../persistence/rdb/bad-format.ts';
import type { FamilyKind } from '../../../persistence/rdb/family-codec.ts';
import type { ModuleReader, ModuleWriter } from '../../../persistence/rdb/module-items.ts';
import { latin1 } from '../../../protocol/ascii.ts';
import { nameKey, NameOrder } from '../../../structures/name-order.ts';
import { OrderedTree } from '../../../structures/ordered-tree.ts';
import { TreeCursor } from '../../../structures/tree-cursor.ts';
import { characterCount } from '../text/edits.ts';
import { lowerCase } from '../text/words.ts';

const Word = { nameBytes: 0, loweredBytes: 1, characters: 2, payloadBytes: 3 } as const;
const [scoreGranule, headerBytes] = [2, 24];
const [granulesWord, valueBytes] = [2, 16];
/** The versions of the encoding from which on a suggestion has a payload, and a count of documents. */
const [payloadVersion, countVersion] = [1, 2];

export class SuggestionKind implements FamilyKind {
  readonly #arena: Arena;
  readonly #order: NameOrder;
  readonly #tree: OrderedTree;
  readonly #cursor: TreeCursor;

  constructor(arena: Arena) {
    this.#arena = arena;
    this.#order = new NameOrder(arena, headerBytes);
    this.#tree = new OrderedTree(arena, this.#order);
    this.#cursor = new TreeCursor(arena);
  }

  /** Gives an entry an empty value. Throws ArenaFullError. */
  create(entry: number): void {
    const value = this.#arena.alloc(valueBytes, Purpose.value);
    this.#arena.i32.fill(0, value * 2, value * 2 + valueBytes / 4);
    setValueAddress(this.#arena, entry, value);
  }

  /** Returns the record of a text, or 0. */
  find(entry: number, text: string): number {
    const name = nameOf(text);
    this.rankOf(entry, name);
    return this.#cursor.onItem && this.#order.compareProbe(this.#cursor.ref) === 0 ? this.#cursor.ref : 0;
  }

  /** Returns the number of suggestions whose lower case is less than a text. */
  rankOf(entry: number, lowered: string): number {
    return this.#tree.lowerBoundOfProbe(this.#rootOf(entry), this.#order.setProbe(Buffer.from(lowered, 'latin1'), 0, lowered.length), this.#cursor);
  }

  /** Returns a cursor at a rank, whose refs are records. It is good until the next call of this kind that takes an entry. */
  cursorAt(entry: number, rank: number): TreeCursor {
    this.#tree.at(this.#rootOf(entry), rank, this.#cursor);
    return this.#cursor;
  }

  /** Scores are 32-bit floats, as in Redis. An empty payload keeps the old one. Throws ArenaFullError; nothing has changed then. */
  set(entry: number, text: string, score: number, payload: Uint8Array): void {
    const arena = this.#arena;
    const old = this.find(entry, text);
    const record = old !== 0 && payload.length === 0 ? old : this.#newRecord(text, payload);
    arena.f64[record + scoreGranule] = Math.fround(score);
    if (record === old) return;
    const root = this.#rootOf(entry);
    try {
      if (old === 0) this.#tree.insert(root, this.#keyOf(record), record);
      else this.#tree.replaceRef(root, this.#keyOf(record), old, record);
    } catch (error) {
      arena.free(record, Purpose.value);
      throw error;
    }
    arena.i32[root + granulesWord]! += arena.capacityBytes(record) / 8;
    if (old !== 0) this.#freeRecord(root, old);
  }

  remove(entry: number, record: number): void {
    this.#tree.remove(this.#rootOf(entry), this.#keyOf(record), record);
    this.#freeRecord(this.#rootOf(entry), record);
  }

  scoreOf(record: number): number {
    return this.#arena.f64[record + scoreGranule]!;
  }

  characterCountOf(record: number): number {
    return this.#word(record, Word.characters);
  }

  loweredOf(record: number): string {
    return latin1(this.#arena.u8, record * 8 + headerBytes, this.#word(record, Word.loweredBytes));
  }

  textOf(record: number): string {
    const skipped = this.#word(record, Word.loweredBytes) + 1;
    return latin1(this.#arena.u8, record * 8 + headerBytes + skipped, this.#word(record, Word.nameBytes) - skipped);
  }

  payloadOf(record: number): Uint8Array {
    const at = record * 8 + headerBytes + this.#word(record, Word.nameBytes);
    return this.#arena.u8.subarray(at, at + this.#word(record, Word.payloadBytes));
  }

  length(entry: number): number {
    return valueAddress(this.#arena, entry) === 0 ? 0 : this.#tree.count(this.#rootOf(entry));
  }

  encodingName(): string {
    return 'raw';
  }

  blockCount(entry: number): number {
    return 2 + this.length(entry);
  }

  usedBytes(entry: number): number {
    const root = this.#rootOf(entry);
    return this.#arena.capacityBytes(root / 2) + this.#tree.usedBytes(root) + this.#arena.i32[root + granulesWord]! * 8;
  }

  free(entry: number): void {
    this.freeSome(entry, Infinity);
  }

  freeSome(entry: number, budget: number): boolean {
    const root = this.#rootOf(entry);
    if (root === 0) return true;
    for (let freed = 0; this.#tree.last(root, this.#cursor); freed++) {
      if (freed >= budget) return false;
      const { ref } = this.#cursor;
      this.#tree.removeRange(root, this.#tree.count(root) - 1, 1);
      this.#freeRecord(root, ref);
    }
    this.#tree.clear(root);
    this.#arena.free(root / 2, Purpose.value);
    setValueAddress(this.#arena, entry, 0);
    return true;
  }

  /** Texts and payloads end with a zero byte. */
  write(writer: ModuleWriter, entry: number): void {
    const writeEnded = (bytes: Uint8Array): void => writer.blob(Buffer.concat([bytes], bytes.length + 1), 0, bytes.length + 1);
    writer.unsigned(this.length(entry));
    for (const cursor = this.cursorAt(entry, 0); cursor.onItem; cursor.next()) {
      writeEnded(Buffer.from(this.textOf(cursor.ref), 'latin1'));
      writer.double(this.scoreOf(cursor.ref));
      writeEnded(this.payloadOf(cursor.ref));
    }
  }

  read(reader: ModuleReader, entry: number): void {
    this.create(entry);
    for (let left = reader.countOf(1); left > 0; left--) {
      const text = Buffer.from(reader.string().subarray(0, -1)).toString('latin1');
      const score = reader.double();
      expectFormat(!Number.isNaN(score), 'a suggestion has a score');
      this.set(entry, text, score, reader.version >= payloadVersion ? reader.string().subarray(0, -1) : new Uint8Array(0));
      if (reader.version >= countVersion) reader.unsigned64();
    }
  }

  digest(digest: Sha1Digest, entry: number): void {
    for (const cursor = this.cursorAt(entry, 0); cursor.onItem; cursor.next()) {
      digest.mix(Buffer.from(`${this.scoreOf(cursor.ref)} ${this.textOf(cursor.ref)}`, 'latin1')).mix(this.payloadOf(cursor.ref));
    }
  }

  #newRecord(text: string, payload: Uint8Array): number {
    const name = nameOf(text);
    const record = this.#arena.alloc(headerBytes + name.length + payload.length, Purpose.value);
    const { i32, u8 } = this.#arena;
    i32.set([name.length, name.length - text.length - 1, characterCount(text), payload.length], record * 2);
    u8.set(Buffer.from(name, 'latin1'), record * 8 + headerBytes);
    u8.set(payload, record * 8 + headerBytes + name.length);
    return record;
  }

  #freeRecord(root: number, record: number): void {
    this.#arena.i32[root + granulesWord]! -= this.#arena.capacityBytes(record) / 8;
    this.#arena.free(record, Purpose.value);
  }

  #keyOf(record: number): number {
    return nameKey(this.#arena.u8, record * 8 + headerBytes, this.#word(record, Word.nameBytes));
  }

  #word(record: number, word: number): number {
    return this.#arena.i32[record * 2 + word]!;
  }

  #rootOf(entry: number): number {
    return valueAddress(this.#arena, entry) * 2;
  }
}

function nameOf(text: string): string {
  return `${lowerCase(text)}\0${text}`;
}
