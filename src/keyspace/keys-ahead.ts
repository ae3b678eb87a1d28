/**
 * The keys of the next commands, in whichever shards. Slots and hashes are computed once, and the entries are brought
 * into the processor's cache together, so that their cache misses overlap.
 *
 * That needs no lock: beside a writer a read may go astray, which only fetches the wrong cache line. So the entry that
 * is found counts only for a reader, and only if nobody has held its shard exclusively since. All others look their key
 * up again, whatever earlier commands have done to it or to its table.
 */
import { assertsAll } from '../base/assert.ts';
import { hasKey } from '../structures/keyed-record.ts';
import { findHomeBucket, likelyRecordOf } from '../structures/prefetch.ts';
import { coldFlag, outsideFlag } from './entry.ts';
import type { Keyspace } from './keyspace.ts';

/** Keys from this argument on are looked up one by one. */
export const knownArgumentsMax = 256;
/** No further command is added once there are so many keys. Their entries stay in the processor's first cache. */
const keysAheadMax = 64;
/** Fewer keys have too few misses to overlap. */
const fetchedKeysMin = 4;
/**
 * The buckets and entries of so many keys take some megabytes, and stay in the processor's caches. Tests and rehearsals
 * have fewer, and lower this to fetch them all the same.
 */
export const cachedKeys = { countMax: assertsAll ? 8 : 50_000 };
const lineWords = 16;
const nothing = new Int32Array(lineWords);
/** The processor fetches the rest of a longer value by itself. */
const fetchedBytesMax = 512;
/** The words of an entry with a usual key and a short value, and those of that value. */
const headWords = 10;
const shortWords = 3;

/** Counts the exclusive holds of each shard that have ended. */
export interface ShardVersions {
  versionOf(shard: number): number;
  /** Keeps the reads of versions ahead of later reads. */
  fence(): void;
}

/** V8 reads a field of an object in a third of the instructions that an element of a typed array takes. */
export class KeyAhead {
  keyspace: Keyspace;
  memory: Int32Array = nothing;
  slot = 0;
  hash = 0;
  /** In a command's first key: the argument behind its last key, 1 if values lie between, and the number of its keys. */
  endArgument = 0;
  shift = 0;
  count = 0;
  db = 0;
  needsValue = false;
  /** The key's tag in its table or 0 if it has no table, and the word that was fetched last. */
  tag = 0;
  word = 0;
  /** The entry that probably had the key at this version of its shard, or 0. */
  entry = 0;
  version = 0;

  constructor(keyspace: Keyspace) {
    this.keyspace = keyspace;
  }
}

export class KeysAhead {
  readonly keys: KeyAhead[] = [];
  length = 0;
  /** The position of the next command's first key. */
  next = 0;
  /** The database of the keys that are added next. */
  db = 0;
  /** The sum of what was read, which keeps V8 from optimising the reads away. */
  read = 0;
  readonly #keyspaces: readonly Keyspace[];
  readonly #versions: ShardVersions;
  #inHand = 0;
  #shift = 0;
  /** The number of keys to fetch, and what is known of the last. Consecutive commands often have the same key. */
  #fetchCount = 0;
  #lastHash = 0;
  #lastDb = 0;
  #lastSlot = 0;

  constructor(keyspaces: readonly Keyspace[], versions: ShardVersions) {
    this.#versions = versions;
    this.#keyspaces = keyspaces;
  }

  get isFull(): boolean {
    return this.length >= keysAheadMax;
  }

  /** Whether all commands that were added have been passed. */
  get isUsedUp(): boolean {
    return this.next === this.length;
  }

  /** Makes the next command the one in hand, and returns its first key. */
  begin(): KeyAhead {
    const first = this.keys[(this.#inHand = this.next)]!;
    this.#shift = first.shift;
    return first;
  }

  /** Returns the key that is argument `i` of that command. */
  keyAt(i: number): KeyAhead {
    return this.keys[this.#inHand + ((i - 1) >> this.#shift)]!;
  }

  /** Passes on to the next command. */
  pass(): void {
    this.next += this.keys[this.next]!.count;
  }

  clear(): void {
    this.length = this.next = this.#fetchCount = 0;
  }

  add(slot: number, bytes: Uint8Array, offset: number, length: number): KeyAhead {
    const keyspace = this.#keyspaces[slot % this.#keyspaces.length]!;
    const key = this.addNone();
    key.keyspace = keyspace;
    key.slot = slot;
    key.hash = keyspace.hashOf(bytes, offset, length);
    if (key.hash === this.#lastHash && this.#fetchCount > 0) return key;
    this.#lastHash = key.hash;
    this.#lastSlot = slot;
    this.#fetchCount++;
    key.db = this.#lastDb = this.db;
    key.version = this.#versions.versionOf(keyspace.shard);
    return key;
  }

  /** Adds a position for a command whose keys are not known. */
  addNone(): KeyAhead {
    const { keys } = this;
    if (this.length === keys.length) keys.push(new KeyAhead(this.#keyspaces[0]!));
    const key = keys[this.length++]!;
    key.db = -1;
    key.entry = key.endArgument = 0;
    key.count = 1;
    return key;
  }

  /** The work is a method of its own, since V8 inlines no calls that most runs of a function leave out. */
  fetch(): void {
    if (this.#fetchCount >= fetchedKeysMin && !this.isCached(this.#lastDb, this.#lastSlot)) this.#fetchAll();
  }

  /**
   * Fetches the buckets, the entries and then the values. A processor starts only the reads that come within the
   * next few hundred instructions. So each step finds its words in one loop, and reads them in a shorter one.
   */
  #fetchAll(): void {
    const { keys, length } = this;
    this.#versions.fence();
    for (let at = 0; at < length; at++) {
      const key = keys[at]!;
      const { keyspace } = key;
      key.tag = key.word = 0;
      if (key.db < 0) continue;
      keyspace.arena.refresh();
      key.memory = keyspace.arena.i32;
      const root = keyspace.rootOf(key.db, key.slot);
      if (root !== 0) findHomeBucket(key, root);
    }
    let read = 0;
    for (let at = 0; at < length; at++) {
      const { memory, word } = keys[at]!;
      read ^= memory[word]!;
    }
    for (let at = 0; at < length; at++) {
      const key = keys[at]!;
      if (key.tag !== 0) key.word = (key.entry = likelyRecordOf(key) | 0) * 2;
    }
    for (let at = 0; at < length; at++) {
      const { memory, word } = keys[at]!;
      read ^= memory[word]! ^ memory[word + headWords]!;
    }
    for (let at = 0; at < length; at++) {
      const { memory, word, needsValue } = keys[at]!;
      if (needsValue && word !== 0) read ^= touchValue(memory, word);
    }
    this.read ^= read;
  }

  /** Whether a database has so few keys that none is worth fetching, to judge by the shard of a slot. */
  isCached(db: number, slot: number): boolean {
    const { length } = this.#keyspaces;
    return this.#keyspaces[slot % length]!.keyCount(db) * length <= cachedKeys.countMax;
  }

  /** Returns the entry of a key for a reader that shares the shard's lock; 0 if the key has to be looked up. */
  foundEntry(key: KeyAhead, bytes: Uint8Array, offset: number, length: number): number {
    const { entry, keyspace } = key;
    const isCurrent = entry !== 0 && key.version === this.#versions.versionOf(keyspace.shard);
    return isCurrent && hasKey(keyspace.arena, entry, bytes, offset, length) ? entry : 0;
  }
}

/** Reads the rest of a string that lies in the entry at this word, or the beginning of a value that lives outside. */
function touchValue(i32: Int32Array, entry: number): number {
  const flags = i32[entry]! & (outsideFlag | coldFlag);
  const second = i32[entry + 1]!;
  if (flags !== 0) return flags === outsideFlag ? i32[second * 2]! : 0;
  let read = 0;
  // Processors fetch cache lines in pairs.
  for (let word = Math.min(second, fetchedBytesMax) >> 2; word > shortWords; word -= 2 * lineWords) {
    read ^= i32[entry + headWords + word]!;
  }
  return read;
}
