/**
 * Values and whole databases that are no longer reachable, and are freed in steps of bounded size, so that nobody waits
 * while a collection of millions of elements goes. Whatever removes or replaces a key unlinks it here. Workers
 * free it in the background, and so does whoever makes the shard grow meanwhile (shard/debts.ts).
 * Nothing is allocated to unlink a value: its entry becomes a link of a list.
 * Each database has a list (slot-roots.ts), since it pays for its values until they are freed. One more is for those that nobody pays for.
 *
 * A flushed database that snapshots have pinned (database-view.ts) is retained: it is freed only after its last pin is
 * gone. Like the pages of a forked Redis it does not count towards maxmemory, so no key is evicted because of it.
 */
import { freedBlocksPerStep } from '../base/capacities.ts';
import type { ColdFiles } from '../cold/cold-files.ts';
import type { ColdPlace } from '../cold/cold-record.ts';
import { Purpose, type Arena } from '../memory/arena.ts';
import { chargeTo, nobody, payer } from '../memory/payer.ts';
import { rootWord } from '../memory/root-words.ts';
import { AddressList } from '../structures/address-list.ts';
import type { Table } from '../structures/table.ts';
import { scanEnd } from '../structures/scan-end.ts';
import type { CompressedValues } from './compressed-values.ts';
import {
  coldFlag, isCompressed, outsideFlag, readColdPlace, releaseKey, setFreeingPosition, typeOf, ValueType,
} from './entry.ts';
import type { Kinds } from './kinds.ts';
import { DirectoryWord } from './slot-directories.ts';
import type { SlotRoots } from './slot-roots.ts';

/** The first entry of the list that nobody pays for. Word 2 of an entry, its access clock before, is the next one. */
const entriesWord = rootWord('unlinkedEntries');
/** The slot directory of the first database to free. Its head has the next one. */
const databasesWord = rootWord('unlinkedDatabases');
/** The objects that wait, which are values and the keys of databases, and those that were freed since the start. */
const pendingWord = rootWord('unlinkedPending');
const freedWord = rootWord('unlinkedFreed');
/** The slot directory of the first retained database. */
const retainedWord = rootWord('unlinkedRetained');
/** The granules of databases that are or were retained, and are not freed yet. */
const uncountedWord = rootWord('unlinkedUncounted');
/** The number of values in the lists of all databases. */
const paidWord = rootWord('unlinkedPaid');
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

/** Returns the bytes of a shard that count towards maxmemory. This can be asked without the lock. */
export function countedBytes(arena: Arena): number {
  return Math.max(0, arena.usedBytes - arena.i32[arena.rootIndex + uncountedWord]! * 8);
}

export class Unlinked {
  /** A cold entry that is not freed while its value comes back (eviction/cold-loans.ts), or 0. */
  keptEntry = 0;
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

  /** The bytes that do not count towards maxmemory. */
  get uncountedBytes(): number {
    return this.#arena.i32[this.#arena.rootIndex + uncountedWord]! * 8;
  }

  /** Returns about the most that a flush of one database or of all frees, which includes all that waits. */
  flushedBytes(db?: number): number {
    return db === undefined || this.hasAny ? this.#arena.usedBytes : this.#roots.usedBytes(db);
  }

  get freedCount(): number {
    return this.#arena.i32[this.#arena.rootIndex + freedWord]! >>> 0;
  }

  /** Frees an entry that is in no table, with its value. Returns false if that is large and was put on the list instead. */
  freeEntry(entry: number): boolean {
    const open = this.#arena.open(0);
    const isFreed = this.#freeClosed(entry);
    if (open !== entry) this.#arena.open(open);
    return isFreed;
  }

  #freeClosed(entry: number): boolean {
    const { i32, rootIndex } = this.#arena;
    const elsewhere = i32[entry * 2]! & elsewhereFlags;
    const value = i32[entry * 2 + 1]!;
    if ((elsewhere & coldFlag) !== 0) return this.#freeCold(entry);
    releaseKey(this.#arena, entry);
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
    if (entry === this.keptEntry) return true;
    releaseKey(this.#arena, entry);
    if (isCompressed(this.#arena, entry)) this.#stores.compressed.release(entry);
    else this.#stores.cold!.release(readColdPlace(this.#arena, entry, this.#place));
    this.#arena.free(entry, Purpose.entry);
    return true;
  }

  /** Takes over the slot directory and the removed values of a database, whose account is about to be closed. */
  addDatabase(db: number): void {
    const { i32, rootIndex } = this.#arena;
    const directory = this.#roots.directory(db);
    const head = directory * 2;
    i32[rootIndex + pendingWord]! += this.#roots.keyCount(db);
    // The values stay linked to each other as they leave the database's list.
    i32[head + DirectoryWord.values] = i32[this.#listOf(db)]!;
    while (this.hasAnyOf(db)) this.#pop(db);
    if (!this.isPinned(directory)) return this.#beginFreeing(directory);
    i32[head + DirectoryWord.granules] = this.#roots.usedBytes(db) / 8;
    i32[rootIndex + uncountedWord]! += i32[head + DirectoryWord.granules]!;
    this.#link(retainedWord, directory);
  }

  isPinned(directory: number): boolean {
    return directory !== 0 && this.#arena.i32[directory * 2 + DirectoryWord.pins] !== 0;
  }

  pin(directory: number): void {
    this.#arena.i32[directory * 2 + DirectoryWord.pins]! += 1;
  }

  unpin(directory: number): void {
    const { i32, rootIndex } = this.#arena;
    i32[directory * 2 + DirectoryWord.pins]! -= 1;
    if (this.isPinned(directory)) return;
    let link = rootIndex + retainedWord;
    while (i32[link] !== 0 && i32[link] !== directory) link = this.#linkOf(i32[link]!);
    if (i32[link] === 0) return;
    i32[link] = i32[this.#linkOf(directory)]!;
    this.#beginFreeing(directory);
  }

  /** Appends the entries around a hash position of a slot to `out`, from all retained databases. */
  scanRetained(slot: number, position: number, out: AddressList): void {
    const { i32, rootIndex } = this.#arena;
    for (let directory = i32[rootIndex + retainedWord]!; directory !== 0; directory = i32[this.#linkOf(directory)]!) {
      const root = this.#roots.directories.rootOf(directory, slot);
      if (root !== 0) this.#table.scan(root, position, out);
    }
  }

  /** Frees about `budget` blocks of what waits. */
  freeSome(budget: number): void {
    const { i32, rootIndex } = this.#arena;
    let left = budget;
    for (let db = 0; left > 0 && i32[rootIndex + paidWord] !== 0; db++) left = this.freeSomeOf(db, left);
    const former = chargeTo(nobody);
    const { usedBytes } = this.#arena;
    while (left > 0 && this.hasAny) {
      left -= i32[rootIndex + entriesWord] === 0 ? this.#freeDatabase(i32[rootIndex + databasesWord]!, left) : this.#freeValue(nobody, left);
    }
    if (i32[rootIndex + uncountedWord] !== 0) this.#reduceUncounted((usedBytes - this.#arena.usedBytes) / 8);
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

  /** Frees as many bytes as this thread has added to the shard, or all that waits. */
  freeForGrowth(): void {
    while (this.#arena.grownBytes > 0 && this.hasAny) this.freeSome(freedBlocksPerStep);
  }

  /** Pays for the growth by a load or by background work, so that no later command has to. */
  settleGrowth(): void {
    if (!this.#arena.hasOutgrown) return;
    this.freeForGrowth();
    this.#arena.forgetGrowth();
  }

  freeAll(): void {
    while (this.hasAny) this.freeSome(budgetOfAll);
  }

  #beginFreeing(directory: number): void {
    const { i32 } = this.#arena;
    for (let entry = i32[directory * 2 + DirectoryWord.values]!; entry !== 0;) {
      const next = i32[entry * 2 + 2]!;
      this.#push(nobody, entry);
      entry = next;
    }
    this.#link(databasesWord, directory);
  }

  /** Released databases stay uncounted until they are freed. Otherwise a release would look like sudden growth. */
  #reduceUncounted(freedGranules: number): void {
    const { i32, rootIndex } = this.#arena;
    let retainedGranules = 0;
    for (let directory = i32[rootIndex + retainedWord]!; directory !== 0; directory = i32[this.#linkOf(directory)]!) {
      retainedGranules += i32[directory * 2 + DirectoryWord.granules]!;
    }
    const leftGranules = this.hasAny ? i32[rootIndex + uncountedWord]! - freedGranules : 0;
    i32[rootIndex + uncountedWord] = Math.max(retainedGranules, leftGranules);
  }

  /** Puts a directory at the head of the list that begins in a root word. */
  #link(listWord: number, directory: number): void {
    const { i32, rootIndex } = this.#arena;
    i32[this.#linkOf(directory)] = i32[rootIndex + listWord]!;
    i32[rootIndex + listWord] = directory;
  }

  /** Returns the Int32 index of the word with the next directory of a list. */
  #linkOf(directory: number): number {
    return directory * 2 + DirectoryWord.next;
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
    this.#arena.open(0);
    if (!this.#kinds.of(typeOf(this.#arena, entry)).freeSome(entry, budget)) return budget;
    this.#arena.free(this.#pop(db), Purpose.entry);
    this.#count(1);
    return blocksAtOnce;
  }

  /** Frees some of the list's first database, and its directory with the last slot. Returns about how many blocks. */
  #freeDatabase(directory: number, budget: number): number {
    const { i32, rootIndex } = this.#arena;
    const head = directory * 2;
    let freed = 0;
    const { directories } = this.#roots;
    for (let number = i32[head + DirectoryWord.freedRoot]!; number < directories.rootCount(directory); number++) {
      const root = directories.rootAt(directory, number);
      i32[head + DirectoryWord.freedRoot] = number;
      if (freed >= budget) return freed;
      freed += this.#freeSlot(root, head, budget - freed);
      if (this.#table.count(root) > 0) return freed;
    }
    i32[rootIndex + databasesWord] = i32[head + DirectoryWord.next]!;
    directories.free(directory);
    return freed + 1;
  }

  /** Frees entries of a slot's table, from the directory's position on, and the table with the last entry. */
  #freeSlot(root: number, head: number, budget: number): number {
    if (this.#table.count(root) === 0) return 1;
    const { i32 } = this.#arena;
    let position = i32[head + DirectoryWord.position]! >>> 0;
    let freed = 1;
    while (position < scanEnd && freed < budget) {
      this.#found.clear();
      position = this.#table.scan(root, position, this.#found);
      for (let i = 0; i < this.#found.length; i++) this.#freeKey(this.#found.at(i));
      freed += this.#found.length + 1;
    }
    i32[head + DirectoryWord.position] = position;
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
