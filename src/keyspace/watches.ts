/**
 * The keys that clients watch (WATCH), in the shard's memory, so that whoever holds the shard marks the ones it changes.
 * A watch is one client's for one key and lies in two chains, by its key's hash and by its client. While nobody
 * watches there is no table, and a writer asks for nothing (shard/key-readers.ts).
 *
 *   root words   the table (as many chains by key, then as many by client), the numbers of watches and of such chains
 *   watch        next by key, next by client, hash, client, database and mark, key length, then the key
 */
import { Purpose, type Arena } from '../memory/arena.ts';
import { rootWord } from '../memory/root-words.ts';
import { storeArgument } from '../base/store-bytes.ts';
import { compareBytes } from '../base/compare-bytes.ts';

const tableWord = rootWord('watchTable');
const countWord = rootWord('watchCount');
const chainsWord = rootWord('watchChains');
const leastChains = 4;

const nextByKey = 0;
const nextByClient = 1;
const hashWord = 2;
const clientWord = 3;
const databaseWord = 4;
const lengthWord = 5;
const headWords = 6;
/** These bits of the database's word say that the key has been changed, and that its time may come to be over. */
const changedMark = 1 << 16;
const expiringMark = 1 << 17;
const databaseMask = changedMark - 1;

/** A key that is or may be watched; filled anew for each, so that nothing is allocated. */
export class WatchedKey {
  db = 0;
  hash = 0;
  bytes: Uint8Array = new Uint8Array(0);
  offset = 0;
  length = 0;

  at(db: number, hash: number, bytes: Uint8Array, offset: number, length: number): this {
    this.db = db;
    this.hash = hash;
    this.bytes = bytes;
    this.offset = offset;
    this.length = length;
    return this;
  }
}

/** Tells whether something is so for a watched key, whose bytes are in the arena. */
export type KeyTest = (db: number, offset: number, length: number) => boolean;

export class Watches {
  /** Holds 1 for each client while one of its keys has been changed. */
  broken: Uint8Array = new Uint8Array(0);
  readonly #arena: Arena;

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  get count(): number {
    return this.#arena.i32[this.#arena.rootIndex + countWord]!;
  }

  /** Makes `client` watch a key from now on, if it does not already. Throws ArenaFullError. */
  add(client: number, key: WatchedKey, mayExpire = true): void {
    if (this.#find(client, key)) return;
    const { db, hash, bytes, offset, length } = key;
    this.#makeRoom();
    const watch = this.#arena.alloc(headWords * 4 + length, Purpose.index);
    const { i32 } = this.#arena;
    const at = watch * 2;
    i32[at + hashWord] = hash;
    i32[at + clientWord] = client;
    i32[at + databaseWord] = mayExpire ? db | expiringMark : db;
    i32[at + lengthWord] = length;
    storeArgument(this.#arena, (at + headWords) * 4, bytes, offset, length);
    this.#link(watch);
    i32[this.#arena.rootIndex + countWord]! += 1;
  }

  /** Notes that a key has been changed. */
  touch(key: WatchedKey): void {
    if (this.count === 0) return;
    const { i32 } = this.#arena;
    for (let watch = i32[this.#chainOfKey(key.hash)]!; watch !== 0; watch = i32[watch * 2 + nextByKey]!) {
      if (this.#isOf(watch, key)) this.#break(watch);
    }
  }

  /** Notes that all keys have been changed for which `isChanged` is true. */
  touchAll(isChanged: KeyTest): void {
    for (const watch of this.#all()) if (this.#test(watch, isChanged)) this.#break(watch);
  }

  /** Ends all watches of a client. Returns true if a key has been changed, or is over, as `isOver` tells. */
  release(client: number, isOver: KeyTest): boolean {
    if (this.count === 0) return false;
    this.broken[client] = 0;
    const { i32, rootIndex } = this.#arena;
    let isChanged = false;
    for (let from = this.#chainOfClient(client); i32[from] !== 0;) {
      const watch = i32[from]!;
      if (i32[watch * 2 + clientWord] !== client) {
        from = watch * 2 + nextByClient;
        continue;
      }
      const marks = i32[watch * 2 + databaseWord]!;
      isChanged ||= (marks & changedMark) !== 0 || ((marks & expiringMark) !== 0 && this.#test(watch, isOver));
      i32[from] = i32[watch * 2 + nextByClient]!;
      this.#unlinkFromKey(watch);
      this.#arena.free(watch, Purpose.index);
      i32[rootIndex + countWord]! -= 1;
    }
    if (this.count === 0) this.#dropTable();
    return isChanged;
  }

  #break(watch: number): void {
    const { i32 } = this.#arena;
    i32[watch * 2 + databaseWord]! |= changedMark;
    this.broken[i32[watch * 2 + clientWord]!] = 1;
  }

  #find(client: number, key: WatchedKey): boolean {
    if (this.count === 0) return false;
    const { i32 } = this.#arena;
    for (let watch = i32[this.#chainOfKey(key.hash)]!; watch !== 0; watch = i32[watch * 2 + nextByKey]!) {
      if (i32[watch * 2 + clientWord] === client && this.#isOf(watch, key)) return true;
    }
    return false;
  }

  #isOf(watch: number, { db, hash, bytes, offset, length }: WatchedKey): boolean {
    const { i32, u8 } = this.#arena;
    const at = watch * 2;
    return i32[at + hashWord] === hash && (i32[at + databaseWord]! & databaseMask) === db &&
      compareBytes(u8, (at + headWords) * 4, i32[at + lengthWord]!, bytes, offset, length) === 0;
  }

  #test(watch: number, test: KeyTest): boolean {
    const { i32 } = this.#arena;
    return test(i32[watch * 2 + databaseWord]! & databaseMask, (watch * 2 + headWords) * 4, i32[watch * 2 + lengthWord]!);
  }

  /** Returns all watches, in no order. */
  #all(): number[] {
    const { i32, rootIndex } = this.#arena;
    const found: number[] = [];
    if (this.count === 0) return found;
    const chains = i32[rootIndex + chainsWord]!;
    for (let chain = 0, at = i32[rootIndex + tableWord]! * 2; chain < chains; chain++, at++) {
      for (let watch = i32[at]!; watch !== 0; watch = i32[watch * 2 + nextByKey]!) found.push(watch);
    }
    return found;
  }

  /** Returns the Int32 index of the first link of a chain. */
  #chainOfKey(hash: number): number {
    const { i32, rootIndex } = this.#arena;
    return i32[rootIndex + tableWord]! * 2 + (hash & (i32[rootIndex + chainsWord]! - 1));
  }

  #chainOfClient(client: number): number {
    const { i32, rootIndex } = this.#arena;
    const chains = i32[rootIndex + chainsWord]!;
    return i32[rootIndex + tableWord]! * 2 + chains + (client & (chains - 1));
  }

  #link(watch: number): void {
    const { i32 } = this.#arena;
    const byKey = this.#chainOfKey(i32[watch * 2 + hashWord]!);
    const byClient = this.#chainOfClient(i32[watch * 2 + clientWord]!);
    i32[watch * 2 + nextByKey] = i32[byKey]!;
    i32[watch * 2 + nextByClient] = i32[byClient]!;
    i32[byKey] = watch;
    i32[byClient] = watch;
  }

  #unlinkFromKey(watch: number): void {
    const { i32 } = this.#arena;
    let from = this.#chainOfKey(i32[watch * 2 + hashWord]!);
    while (i32[from] !== watch) from = i32[from]! * 2 + nextByKey;
    i32[from] = i32[watch * 2 + nextByKey]!;
  }

  /** Doubles the chains when there are as many watches. */
  #makeRoom(): void {
    const { rootIndex } = this.#arena;
    const before = this.#arena.i32[rootIndex + chainsWord]!;
    if (this.count < before) return;
    const chains = Math.max(leastChains, before * 2);
    const table = this.#arena.alloc(chains * 8, Purpose.index);
    const watches = this.#all();
    if (before > 0) this.#dropTable();
    const { i32 } = this.#arena;
    for (let at = table * 2; at < (table + chains) * 2; at++) i32[at] = 0;
    i32[rootIndex + tableWord] = table;
    i32[rootIndex + chainsWord] = chains;
    for (const watch of watches) this.#link(watch);
  }

  #dropTable(): void {
    const { i32, rootIndex } = this.#arena;
    this.#arena.free(i32[rootIndex + tableWord]!, Purpose.index);
    i32[rootIndex + tableWord] = 0;
    i32[rootIndex + chainsWord] = 0;
  }
}
