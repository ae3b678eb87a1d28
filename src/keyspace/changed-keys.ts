/**
 * The keys of database 0 that have changed since indexes last looked at them, each once and the oldest first. A write only adds its
 * key here, so it cannot fail because of an index. The shard's worker takes the keys out.
 *
 *   root words           the records' table, the first, the last, whether any key may have changed, the last ticket
 *   record               a keyed record: word 1 the next record, word 2 the slot, word 3 its ticket, words 4 and 5 the order of the last write, word 6 the length of the key
 */
import { type Arena, ArenaFullError, Purpose } from '../memory/arena.ts';
import { chargeTo, nobody } from '../memory/payer.ts';
import { rootWord } from '../memory/root-words.ts';
import { keyLengthOf, keyOffsetOf, writeKeyedHead } from '../structures/keyed-record.ts';
import type { KeyHash } from '../structures/key-hash.ts';
import { SEGMENT_WORDS } from '../structures/segments.ts';
import type { Table } from '../structures/table.ts';

const RootWord = {
  table: rootWord('changedKeysTable', SEGMENT_WORDS),
  first: rootWord('changedKeysFirst'),
  last: rootWord('changedKeysLast'),
  all: rootWord('changedKeysAll'),
  ticket: rootWord('changedKeysTicket'),
} as const;
const Word = { next: 1, slot: 2, ticket: 3 } as const;
const orderGranule = 2;
const headerWords = 7;

export class ChangedKeys {
  readonly #arena: Arena;
  readonly #table: Table;
  readonly #hash: KeyHash;
  readonly #root: number = 0;

  constructor(arena: Arena, table: Table, hash: KeyHash) {
    this.#arena = arena;
    this.#table = table;
    this.#hash = hash;
    this.#root = arena.rootIndex;
  }

  /** The keyed record of the oldest key, or 0. */
  get first(): number {
    return this.#arena.i32[this.#root + RootWord.first]!;
  }

  get hasAny(): boolean {
    return this.first !== 0 || this.#arena.i32[this.#root + RootWord.all] === 1;
  }

  get count(): number {
    return this.#table.count(this.#root + RootWord.table);
  }

  /** Each record gets the next ticket. They wrap around. */
  get lastTicket(): number {
    return this.#arena.i32[this.#root + RootWord.ticket]!;
  }

  /** Returns the record behind another, or 0. Behind 0 comes the first. */
  behind(record: number): number {
    return this.#arena.i32[this.#linkOf(record)]!;
  }

  cameAfter(record: number, ticket: number): boolean {
    return ((this.#arena.i32[record * 2 + Word.ticket]! - ticket) | 0) > 0;
  }

  slotOf(record: number): number {
    return this.#arena.i32[record * 2 + Word.slot]!;
  }

  /** Returns a number that is greater for later writes, also for those of other shards. */
  orderOf(record: number): number {
    return this.#arena.f64[record + orderGranule]!;
  }

  has(key: Uint8Array, offset: number, length: number): boolean {
    return this.first !== 0 && this.#table.find(this.#root + RootWord.table, this.#hash.hash(key, offset, length), key, offset, length) !== 0;
  }

  add(slot: number, key: Uint8Array, offset: number, length: number, order: number): void {
    const arena = this.#arena;
    const root = this.#root;
    const hash = this.#hash.hash(key, offset, length);
    let record = this.#table.find(root + RootWord.table, hash, key, offset, length);
    if (record !== 0) return void (arena.f64[record + orderGranule] = order);
    const former = chargeTo(nobody);
    try {
      record = arena.alloc(headerWords * 4 + length, Purpose.index);
      writeKeyedHead(arena, record, headerWords, length);
      for (let i = 0, at = record * 8 + headerWords * 4, { u8 } = arena; i < length; i++) u8[at + i] = key[offset + i]!;
      this.#table.insert(root + RootWord.table, hash, record);
    } catch (error) {
      if (!(error instanceof ArenaFullError)) throw error;
      if (record !== 0) arena.free(record, Purpose.index);
      return this.addAll(0);
    } finally {
      chargeTo(former);
    }
    const { i32 } = arena;
    i32[record * 2 + Word.next] = 0;
    i32[record * 2 + Word.slot] = slot;
    i32[record * 2 + Word.ticket] = ++i32[root + RootWord.ticket]!;
    arena.f64[record + orderGranule] = order;
    i32[this.#linkOf(i32[root + RootWord.last]!)] = record;
    i32[root + RootWord.last] = record;
  }

  removeBehind(previous: number): void {
    const arena = this.#arena;
    const { i32, u8 } = arena;
    const record = this.behind(previous);
    const next = i32[record * 2 + Word.next]!;
    i32[this.#linkOf(previous)] = next;
    if (next === 0) i32[this.#root + RootWord.last] = previous;
    const former = chargeTo(nobody);
    this.#table.remove(this.#root + RootWord.table, this.#hash.hash(u8, keyOffsetOf(i32, record), keyLengthOf(i32, record)), record);
    if (this.first === 0) this.#table.clear(this.#root + RootWord.table);
    chargeTo(former);
    arena.free(record, Purpose.index);
  }

  /** Notes that any key of a database may have changed, as when it is loaded, emptied or exchanged. */
  addAll(db: number): void {
    if (db === 0) this.#arena.i32[this.#root + RootWord.all] = 1;
  }

  /** Returns whether `addAll` has been called since this was last asked. */
  takeAll(): boolean {
    const { i32 } = this.#arena;
    const isSet = i32[this.#root + RootWord.all] === 1;
    i32[this.#root + RootWord.all] = 0;
    return isSet;
  }

  #linkOf(record: number): number {
    return record === 0 ? this.#root + RootWord.first : record * 2 + Word.next;
  }
}
