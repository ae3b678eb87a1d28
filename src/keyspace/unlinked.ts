/**
 * Values and whole databases that are no longer reachable, and are freed in steps of bounded size, so that nobody waits
 * while a collection of millions of elements goes. Whatever removes or replaces a key unlinks it here; the shard's
 * thread takes a step after each batch. Nothing is allocated to unlink a value: its entry becomes a link of a list.
 * Each database has a list (slot-roots.ts), since it pays for its values until they are freed. One more is for those that nobody pays for.
 *
 *   root word 1   the first entry of that list; its word 2, the access clock before, is the next one
 *        word 2   the first database of the list, a block: the next one, its slot directory, slot and hash position reached
 *        word 3   objects that wait: values, and keys of databases
 *        word 4   objects that were freed so since the start
 *        word 31  the number of values in the lists of all databases
 */
import type { ColdFiles } from '../cold/cold-files.ts';
import type { ColdPlace } from '../cold/cold-record.ts';
import { Purpose, type Arena } from '../memory/arena.ts';
import { chargeTo, nobody, payer } from '../memory/payer.ts';
import { AddressList } from '../structures/address-list.ts';
import type { Table } from '../structures/table.ts';
import { scanEnd } from '../structures/scan-end.ts';
import type { CompressedValues } from './compressed-values.ts';
import { coldFlag, isCompressed, outsideFlag, readColdPlace, setFreeingPosition, typeOf, valueAddress, ValueType } from './entry.ts';
import type { Kinds } from './kinds.ts';
import { rootWords, type SlotRoots } from './slot-roots.ts';

const entriesWord = 1;
const databasesWord = 2;
const pendingWord = 3;
const freedWord = 4;
const paidWord = 31;
const databaseWords = 4;
/** The most blocks of a value that is freed at once, as in Redis. */
const blocksAtOnce = 64;
/** Up to so much data in all shards, FLUSHALL and FLUSHDB free it at once, which takes some milliseconds. */
export const emptiedAtOnceBytesMax = 8 * 2 ** 20;
const budgetOfAll = 65_536;
const elsewhereFlags = outsideFlag | coldFlag;

/** Where cold values are. */
interface ColdStores {
  readonly cold: ColdFiles | undefined;
  readonly compressed: CompressedValues;
}

export class Unlinked {
  readonly #arena: Arena;
  readonly #table: Table;
  readonly #kinds: Kinds;
  readonly #roots: SlotRoots;
  readonly #stores: ColdStores;
  readonly #place: ColdPlace = { segment: 0, offset: 0, length: 0 };
  readonly #found = new AddressList();

  constructor(arena: Arena, table: Table, kinds: Kinds, roots: SlotRoots, stores: ColdStores) {
    this.#arena = arena;
    this.#table = table;
    this.#kinds = kinds;
    this.#roots = roots;
    this.#stores = stores;
  }

  /** Whether anything waits to be freed. */
  get hasAny(): boolean {
    const { i32, rootIndex } = this.#arena;
    return (i32[rootIndex + entriesWord]! | i32[rootIndex + databasesWord]! | i32[rootIndex + paidWord]!) !== 0;
  }

  /** Whether anything waits to be freed that counts for a database. */
  hasAnyOf(db: number): boolean {
    return this.#arena.i32[this.#roots.unlinkedList(db)] !== 0;
  }

  get pendingCount(): number {
    return this.#arena.i32[this.#arena.rootIndex + pendingWord]!;
  }

  get freedCount(): number {
    return this.#arena.i32[this.#arena.rootIndex + freedWord]! >>> 0;
  }

  /** Frees an entry that is in no table, with its value. Returns false if that is large and was put on the list instead. */
  freeEntry(entry: number): boolean {
    const { i32, rootIndex } = this.#arena;
    const elsewhere = i32[entry * 2]! & elsewhereFlags;
    const value = i32[entry * 2 + 1]!;
    if ((elsewhere & coldFlag) !== 0) return this.#freeCold(entry);
    if (elsewhere !== 0 && value !== 0) {
      const type = typeOf(this.#arena, entry);
      const kind = type === ValueType.string ? undefined : this.#kinds.of(type);
      if (kind === undefined) {
        this.#arena.free(value, Purpose.flat);
      } else if (kind.blockCount(entry) > blocksAtOnce) {
        this.#push(payer.db, entry);
        i32[rootIndex + pendingWord]! += 1;
        setFreeingPosition(this.#arena, entry, 0);
        return false;
      } else {
        kind.free(entry);
      }
    }
    this.#arena.free(entry, Purpose.entry);
    return true;
  }

  #freeCold(entry: number): true {
    if (isCompressed(this.#arena, entry)) this.#stores.compressed.free(valueAddress(this.#arena, entry));
    else this.#stores.cold!.release(readColdPlace(this.#arena, entry, this.#place));
    this.#arena.free(entry, Purpose.entry);
    return true;
  }

  /** Takes over a database's slot directory, whose `keyCount` keys nobody reaches any more. Throws ArenaFullError. */
  addDatabase(directory: number, keyCount: number): void {
    const block = this.#arena.alloc(databaseWords * 4, Purpose.index);
    const { i32, rootIndex } = this.#arena;
    i32[block * 2] = i32[rootIndex + databasesWord]!;
    i32[block * 2 + 1] = directory;
    i32[block * 2 + 2] = 0;
    i32[block * 2 + 3] = 0;
    i32[rootIndex + databasesWord] = block;
    i32[rootIndex + pendingWord]! += keyCount;
  }

  /** Has nobody pay any more for the values of a database that wait. Its account is about to be closed. */
  disown(db: number): void {
    while (this.hasAnyOf(db)) this.#push(nobody, this.#pop(db));
  }

  /** Frees about `budget` blocks of what waits. */
  freeSome(budget: number): void {
    const { i32, rootIndex } = this.#arena;
    let left = budget;
    for (let db = 0; left > 0 && i32[rootIndex + paidWord] !== 0; db++) left = this.freeSomeOf(db, left);
    const former = chargeTo(nobody);
    while (left > 0 && this.hasAny) {
      left -= i32[rootIndex + entriesWord] === 0 ? this.#freeDatabase(i32[rootIndex + databasesWord]!, left) : this.#freeValue(nobody, left);
    }
    chargeTo(former);
  }

  /** Frees about `budget` blocks of what waits and counts for a database. Returns what is left of the budget. */
  freeSomeOf(db: number, budget: number): number {
    const former = chargeTo(db);
    let left = budget;
    while (left > 0 && this.hasAnyOf(db)) left -= this.#freeValue(db, left);
    chargeTo(former);
    return left;
  }

  freeAll(): void {
    while (this.hasAny) this.freeSome(budgetOfAll);
  }

  #listOf(db: number): number {
    return db === nobody ? this.#arena.rootIndex + entriesWord : this.#roots.unlinkedList(db);
  }

  #push(db: number, entry: number): void {
    const { i32, rootIndex } = this.#arena;
    i32[entry * 2 + 2] = i32[this.#listOf(db)]!;
    i32[this.#listOf(db)] = entry;
    if (db !== nobody) i32[rootIndex + paidWord]! += 1;
  }

  #pop(db: number): number {
    const { i32, rootIndex } = this.#arena;
    const entry = i32[this.#listOf(db)]!;
    i32[this.#listOf(db)] = i32[entry * 2 + 2]!;
    if (db !== nobody) i32[rootIndex + paidWord]! -= 1;
    return entry;
  }

  /** Frees some of the value of a list's first entry, and the entry with the last of it. Returns about how many blocks. */
  #freeValue(db: number, budget: number): number {
    const entry = this.#arena.i32[this.#listOf(db)]!;
    if (!this.#kinds.of(typeOf(this.#arena, entry)).freeSome(entry, budget)) return budget;
    this.#arena.free(this.#pop(db), Purpose.entry);
    this.#count(1);
    return blocksAtOnce;
  }

  /** Frees some of the list's first database, and its directory with the last slot. Returns about how many blocks. */
  #freeDatabase(block: number, budget: number): number {
    const { i32, rootIndex } = this.#arena;
    const directory = i32[block * 2 + 1]!;
    let freed = 0;
    for (let slot = i32[block * 2 + 2]!; slot < this.#roots.slotsHere; slot++) {
      const root = directory * 2 + slot * rootWords;
      i32[block * 2 + 2] = slot;
      if (freed >= budget) return freed;
      freed += this.#freeSlot(root, block, budget - freed);
      if (this.#table.count(root) > 0) return freed;
    }
    i32[rootIndex + databasesWord] = i32[block * 2]!;
    this.#arena.free(directory, Purpose.index);
    this.#arena.free(block, Purpose.index);
    return freed + 1;
  }

  /** Frees entries of a slot's table, from the position on that the database's block tells, and with the last of them the table. */
  #freeSlot(root: number, block: number, budget: number): number {
    if (this.#table.count(root) === 0) return 1;
    const { i32 } = this.#arena;
    let position = i32[block * 2 + 3]! >>> 0;
    let freed = 1;
    while (position < scanEnd && freed < budget) {
      this.#found.clear();
      position = this.#table.scan(root, position, this.#found);
      for (let i = 0; i < this.#found.length; i++) this.#freeKey(this.#found.at(i));
      freed += this.#found.length + 1;
    }
    i32[block * 2 + 3] = position;
    if (position >= scanEnd) this.#table.clear(root);
    return freed;
  }

  /** Frees a key of a database. If its value is large that is put on the list, where it waits in the key's place. */
  #freeKey(entry: number): void {
    if (this.freeEntry(entry)) this.#count(1);
    else this.#arena.i32[this.#arena.rootIndex + pendingWord]! -= 1;
  }

  #count(objects: number): void {
    const { i32, rootIndex } = this.#arena;
    i32[rootIndex + pendingWord]! -= objects;
    i32[rootIndex + freedWord]! += objects;
  }
}
