/**
 * The keys of one shard, per database and slot, in the shard's memory.
 *
 * Everything lies in the arena, so any thread that owns the shard or holds its lease can attach a Keyspace and work on
 * it. An entry's address changes when it is rewritten: methods that may do so return the new one. slot-roots.ts has the
 * layout, entry.ts that of a key. Expiry is not judged here; see call.ts and expiry-cycle.ts.
 */
import { assert } from '../base/assert.ts';
import { copyOf } from '../base/copy-bytes.ts';
import type { Random } from '../base/random.ts';
import type { ColdFiles } from '../cold/cold-files.ts';
import { ArenaFullError, type Arena } from '../memory/arena.ts';
import { reserveAllowance } from '../memory/growth.ts';
import { AddressList } from '../structures/address-list.ts';
import type { KeyHash } from '../structures/key-hash.ts';
import { hashOfRecord } from '../structures/keyed-record.ts';
import { Table } from '../structures/table.ts';
import { scanEnd } from '../structures/scan-end.ts';
import { Accounts, chargeTo } from './accounts.ts';
import { Blessings } from './blessings.ts';
import { Candidates } from './candidates.ts';
import { ChangedKeys } from './changed-keys.ts';
import { changeMark, Replaced, replacement } from './change-mark.ts';
import { DatabaseView } from './database-view.ts';
import { DueTimes } from './due-times.ts';
import { CompressedValues } from './compressed-values.ts';
import {
  expiryFlag, expiryOwner, fieldExpiryFlag, hasExpiryRoom, isCollection, isOutside, keyLength,
  keyOffset, newCollectionEntry, type NextExpiry, outsideFlag, ownExpiryFlag, rejectedFlags, typeOf,
  typeOfKey, ValueType, writeExpiry, writeKey,
} from './entry.ts';
import type { KeyDigests } from './key-digests.ts';
import { Kinds } from './kinds.ts';
import { KeptValues } from './kept-values.ts';
import { Lists } from './lists.ts';
import { packsAgain } from './node-packing.ts';
import { rewriteEntry } from './rewrite-entry.ts';
import { Sets } from './sets/sets.ts';
import { Hashes } from './hashes/hashes.ts';
import { addEntry, type SlotCounts, SlotRoots } from './slot-roots.ts';
import { SortedSets } from './sorted-sets/sorted-sets.ts';
import { Streams } from './streams/streams.ts';
import { Strings } from './strings.ts';
import { Unlinked } from './unlinked.ts';
import type { ExpiringKind, ValueKind } from './value-kind.ts';
import { defaultLimits, type ValueLimits } from './value-limits.ts';
import { Waits } from './waits.ts';
import { Watches } from './watches.ts';

export { slotCount, slotsOfShard } from './slot-roots.ts';

const withExpiryRoom = { prefix: -1, hasExpiryRoom: true };

/** A key that has not been there before. */
export interface NewKey {
  readonly db: number;
  readonly key: Uint8Array;
}

/** Tells which keys a keyspace has: those of a shard, in so many databases. */
export interface KeyspaceShape {
  readonly shard: number;
  readonly shardCount: number;
  readonly databaseCount: number;
}

export class Keyspace {
  /** New keys are noted here while somebody is told of them. */
  newKeys: NewKey[] | undefined;
  digests: KeyDigests | undefined;
  readonly arena: Arena;
  readonly table: Table;
  readonly shard: number;
  readonly shardCount: number;
  readonly databaseCount: number;
  readonly limits: ValueLimits;
  readonly strings: Strings;
  readonly sortedSets: SortedSets;
  readonly lists: Lists;
  readonly sets: Sets;
  readonly streams: Streams;
  readonly hashes: Hashes;
  readonly kept: KeptValues;
  /** The values and databases that were removed and are freed in steps. */
  readonly unlinked: Unlinked;
  readonly watches: Watches;
  readonly changedKeys: ChangedKeys;
  readonly blessings: Blessings;
  readonly candidates: Candidates;
  readonly accounts: Accounts;
  readonly dueTimes: DueTimes;
  readonly waits: Waits;
  /** Where the values are that are not in memory; undefined where all are. */
  readonly cold: ColdFiles | undefined;
  readonly compressed: CompressedValues;
  /** Called with the key of a value that cannot be read from disk, and the reason. */
  onUnreadable: (key: Uint8Array, reason: string) => void = () => undefined;
  /** Called when a value names a key of another slot, which its commands use. */
  onLinkAcrossSlots: () => void = () => undefined;
  /** Whether the command in hand is from the AOF. It may use the arena to its last page: it has fitted before, and if it fails so does the load. */
  isReplaying = false;
  readonly #kinds = new Kinds(this);
  readonly #hash: KeyHash;
  readonly #roots: SlotRoots;
  readonly #scratch = new AddressList();

  constructor(arena: Arena, hash: KeyHash, { shard, shardCount, databaseCount }: KeyspaceShape, limits: ValueLimits = defaultLimits, cold?: ColdFiles) {
    this.arena = arena;
    this.table = new Table(arena, hash);
    this.shard = shard;
    this.shardCount = shardCount;
    this.databaseCount = databaseCount;
    this.limits = limits;
    this.cold = cold;
    this.compressed = new CompressedValues(arena);
    this.strings = new Strings(this);
    this.lists = this.#kinds.add(ValueType.list, new Lists(arena, limits, () => packsAgain(this)));
    this.sets = this.#kinds.add(ValueType.set, new Sets(arena, hash, limits));
    this.#hash = hash;
    this.#roots = new SlotRoots(arena, shard, shardCount, databaseCount);
    this.sortedSets = this.#kinds.add(ValueType.zset, new SortedSets(arena, hash, limits));
    this.streams = this.#kinds.add(ValueType.stream, new Streams(arena, limits, this));
    this.hashes = this.#kinds.add(ValueType.hash, new Hashes(arena, hash, limits));
    this.kept = this.#kinds.add(ValueType.gcra, new KeptValues(arena));
    this.unlinked = new Unlinked(arena, this.table, this.#kinds, this.#roots, this);
    this.watches = new Watches(arena);
    this.changedKeys = new ChangedKeys(arena, this.table, hash);
    this.waits = new Waits(arena);
    this.candidates = new Candidates(this, this.#roots);
    this.blessings = new Blessings(arena, this.#roots, this.candidates);
    this.accounts = new Accounts(this, this.#roots);
    this.dueTimes = new DueTimes(this, this.#roots);
  }

  /** Lays out a fresh arena. Threads that attach to it later must not. */
  format(): void {
    this.#roots.format();
  }

  /** Tells whether positions of `scanSlot` were given by this keyspace, or by one with the same order of keys. */
  get fingerprint(): string {
    return (this.#hash.hash(this.arena.u8, 0, 0) >>> 0).toString(36);
  }

  // Counts.

  keyCount(db: number): number {
    return this.#roots.keyCount(db);
  }

  /** Returns the number of keys with an expiry. */
  volatileCount(db: number): number {
    return this.#roots.expiringCount(db);
  }

  /** Returns the number of keys that clients of this replica have given an expiry. */
  ownExpiringCount(db: number): number {
    return this.#roots.ownExpiringCount(db);
  }

  /** Returns the number of hashes with fields that expire. */
  expiringFieldsCount(db: number): number {
    return this.#roots.expiringFieldsCount(db);
  }

  slotKeyCount(db: number, slot: number): number {
    const root = this.#roots.of(db, slot);
    return root === 0 ? 0 : this.table.count(root);
  }

  /** Returns the number of keys and hashes that active expiry has to visit in a slot. */
  slotVolatileCount(db: number, slot: number): number {
    return this.#roots.slotVolatileCount(db, slot);
  }

  // Look-up.

  /** Returns the first slot of this shard at or after `slot` that active expiry has to visit, or -1. */
  nextVolatileSlot(db: number, slot: number): number {
    return this.#roots.nextVolatileSlot(db, slot);
  }

  /** Returns the Int32 index of a slot's table root, or 0 if it has none. */
  rootOf(db: number, slot: number): number {
    return this.#roots.of(db, slot);
  }

  /** Returns the entry of a key, expired or not, or 0. */
  find(db: number, slot: number, key: Uint8Array, offset: number, length: number): number {
    const root = this.#roots.of(db, slot);
    return root === 0 ? 0 : this.table.find(root, this.#hash.hash(key, offset, length), key, offset, length);
  }

  /** Throws ArenaFullError unless about `bytes` more can be stored, so that a command over many keys fails before it begins. */
  assureRoom(bytes: number): void {
    const fits = this.arena.hasRoom(bytes) && reserveAllowance(bytes, changeMark.isSet);
    if (!fits && !this.isReplaying) throw new ArenaFullError(bytes);
  }

  // Values of all types but string are stored in three steps: an entry is prepared, its kind gives it a value, then it is
  // installed.

  /** Makes an entry of a type but string, in no table yet and without a value. Throws ArenaFullError. */
  prepare(key: Uint8Array, keyAt: number, keyBytes: number, type: number, expiry: NextExpiry): number {
    assert(type !== ValueType.string && expiry !== 'keep', 'an entry that is prepared is of another type and knows its expiry');
    const entry = newCollectionEntry(this.arena, keyBytes, type, expiry);
    writeKey(this.arena, entry, key, keyAt, keyBytes);
    return entry;
  }

  /**
   * Gives a prepared entry a copy of the value that `source`, of the same type, has in `from`. Its kind has `copyFrom`.
   * Throws ArenaFullError.
   */
  copyValue(from: Keyspace, source: number, entry: number): void {
    const type = typeOf(from.arena, source);
    this.kindOfType(type).copyFrom!(from.kindOfType(type), source, entry);
    this.arena.i32[entry * 2]! |= from.arena.i32[source * 2]! & fieldExpiryFlag;
  }

  /** Frees a prepared entry with its value, if it has one. */
  discard(entry: number): void {
    this.unlinked.freeEntry(entry);
  }

  /**
   * Puts an entry that is in no table in the place of `old`, which is freed and leaves its access clock; 0 stands for a new key. If
   * it throws ArenaFullError, `fresh` has been freed.
   */
  install(db: number, slot: number, old: number, fresh: number, hash: number = this.hashOfEntry(fresh)): void {
    changeMark.isSet = true;
    const { arena } = this;
    if (old === 0) {
      this.#insert(db, slot, hash, fresh);
      this.#roots.countFlags(db, slot, fresh, 0, arena.i32[fresh * 2]!);
      replacement.replaced = Replaced.nothing;
    } else {
      replacement.replaced = typeOfKey(arena, old) === typeOfKey(arena, fresh) ? Replaced.sameType : Replaced.otherType;
      this.candidates.remove(db, old);
      // How much a key is used does not begin anew with another value, and it stays blessed.
      arena.i32[fresh * 2 + 2] = arena.i32[old * 2 + 2]! & ~rejectedFlags;
      this.#roots.countFlags(db, slot, fresh, arena.i32[old * 2]!, arena.i32[fresh * 2]!);
      this.table.replace(this.#roots.of(db, slot), hash, old, fresh);
      this.unlinked.freeEntry(old);
    }
    this.dueTimes.note(db, slot, fresh);
    this.candidates.update(db, fresh);
  }

  /**
   * Hands the value of an entry of `sourceDb`, which is removed after that, to `target` in `db` and `slot`. The value
   * lives outside. The target is of its type, and has no value yet or is an empty string.
   */
  handOver(sourceDb: number, entry: number, db: number, slot: number, target: number): void {
    changeMark.isSet = true;
    const { arena } = this;
    const { i32 } = arena;
    assert(isOutside(arena, entry) && i32[target * 2 + 1] === 0, 'a value is handed to an entry without one');
    const [head, before] = [i32[entry * 2]!, i32[target * 2]!];
    const moved = (15 << 24) | fieldExpiryFlag | outsideFlag;
    const valueBytes = this.entryBytes(entry) - arena.capacityBytes(entry);
    // The lists count the bytes that an entry has when it leaves them.
    this.candidates.remove(sourceDb, entry);
    i32[target * 2 + 1] = i32[entry * 2 + 1]!;
    if (isCollection(arena, target)) this.accounts.grow(db, target, valueBytes / 8);
    else this.candidates.noteGrowth(db, target, valueBytes / 8);
    this.accounts.move(valueBytes, sourceDb, db);
    this.#setHead(db, slot, target, (before & ~moved) | (head & moved));
    this.dueTimes.note(db, slot, target);
    i32[entry * 2 + 1] = 0;
  }

  /** Returns the kind of a value whose elements may expire: a set or a hash. */
  expiringKindOf(entry: number): ExpiringKind {
    return typeOf(this.arena, entry) === ValueType.set ? this.sets : this.hashes;
  }

  /** Notes whether a hash or a set has elements that expire. */
  setFieldExpiry(db: number, slot: number, entry: number, has: boolean): void {
    changeMark.isSet = true;
    const before = this.arena.i32[entry * 2]!;
    this.#setHead(db, slot, entry, has ? before | fieldExpiryFlag : before & ~fieldExpiryFlag);
  }

  /** Notes whether elements of a hash or a set expire, after some were removed or given another time. */
  settleExpiries(db: number, slot: number, entry: number): void {
    const isNoted = (this.arena.i32[entry * 2]! & fieldExpiryFlag) !== 0;
    const type = typeOf(this.arena, entry);
    if (!isNoted && type !== ValueType.set && type !== ValueType.hash) return;
    const has = this.expiringKindOf(entry).hasExpiries(entry);
    if (has !== isNoted) this.setFieldExpiry(db, slot, entry, has);
    if (has) this.dueTimes.note(db, slot, entry);
  }

  // Any type.

  /** Tells of an entry that has replaced another as if its key were new, as Redis does where it removes that first. */
  noteRenewed(db: number, entry: number): void {
    if (this.newKeys !== undefined && replacement.replaced !== Replaced.nothing) this.#noteNew(this.newKeys, db, entry);
  }

  /** Removes a key and frees its value. */
  remove(db: number, slot: number, entry: number, hash: number = this.hashOfEntry(entry)): void {
    changeMark.isSet = true;
    const { arena } = this;
    const former = chargeTo(db);
    this.#roots.countFlags(db, slot, entry, arena.i32[entry * 2]!, 0);
    this.candidates.remove(db, entry);
    if (db === 0) this.digests?.note(slot, entry, hash, -1);
    const open = arena.open(0);
    this.table.remove(this.#roots.of(db, slot), hash, entry);
    arena.open(open);
    this.#roots.countKeys(db, slot, -1);
    this.dueTimes.shrink(db, slot);
    this.unlinked.freeEntry(entry);
    chargeTo(former);
  }

  /** Sets the expiry in milliseconds since 1970. Returns the entry. */
  setExpiry(db: number, slot: number, entry: number, atMs: number | bigint): number {
    changeMark.isSet = true;
    const target = hasExpiryRoom(this.arena, entry) ? entry : rewriteEntry(this, db, slot, entry, withExpiryRoom);
    this.#setHead(db, slot, target, (this.arena.i32[target * 2]! & ~ownExpiryFlag) | expiryFlag | expiryOwner.flag);
    writeExpiry(this.arena, target, atMs);
    this.dueTimes.note(db, slot, target);
    return target;
  }

  /** Removes the expiry; false if there was none. */
  clearExpiry(db: number, slot: number, entry: number): boolean {
    const before = this.arena.i32[entry * 2]!;
    if ((before & expiryFlag) === 0) return false;
    changeMark.isSet = true;
    this.#setHead(db, slot, entry, before & ~(expiryFlag | ownExpiryFlag));
    return true;
  }

  /** Returns the bytes of shard memory that an entry occupies with its value. */
  entryBytes(entry: number): number {
    const { arena } = this;
    const ownBytes = arena.capacityBytes(entry);
    if (isCollection(arena, entry)) return ownBytes + this.accounts.valueBytes(entry);
    return isOutside(arena, entry) ? ownBytes + arena.capacityBytes(arena.i32[entry * 2 + 1]!) : ownBytes;
  }

  /** Returns the bytes of shard memory that a slot's table occupies, without its entries. */
  tableBytes(db: number, slot: number): number {
    const root = this.#roots.of(db, slot);
    return root === 0 ? 0 : this.table.usedBytes(root);
  }

  /** Returns the kind of an entry's value, which is no string. */
  kindOf(entry: number): ValueKind {
    return this.#kinds.of(typeOf(this.arena, entry));
  }

  kindOfType(type: number): ValueKind {
    return this.#kinds.of(type);
  }

  // Walks.

  /** Returns a random key of the database, or 0. Slots are drawn by their share of the keys. */
  random(db: number, random: Random): number {
    const root = this.#roots.rootOfRank(db, random.below(this.keyCount(db)));
    return root === 0 ? 0 : this.table.random(root, random);
  }

  /** Appends the entries around hash position `position` of a slot to `out`; returns the next position, 2^32 at the end. */
  scanSlot(db: number, slot: number, position: number, out: AddressList): number {
    const root = this.#roots.of(db, slot);
    return root === 0 ? scanEnd : this.table.scan(root, position, out);
  }

  /** Returns the first slot of this shard at or after `slot` that has keys, or -1. */
  nextUsedSlot(db: number, slot: number): number {
    return this.#roots.nextUsedSlot(db, slot);
  }

  /** Returns the view whose state is in `directories`, which has a word for each database and begins zeroed. */
  view(directories: Int32Array): DatabaseView {
    return new DatabaseView(this, this.#roots, directories);
  }

  /** Removes every key of a database. Unless a snapshot has pinned it, frees it with all that waits to be freed. */
  flush(db: number): void {
    if (this.unlinked.isPinned(this.#roots.directory(db))) return this.unlinkDatabase(db);
    changeMark.isSet = true;
    if (this.keyCount(db) > 0) this.changedKeys.addAll(db);
    for (let slot = this.nextUsedSlot(db, 0); slot >= 0; slot = this.nextUsedSlot(db, slot)) this.flushSlot(db, slot);
    this.unlinked.freeAll();
    this.#roots.drop(db);
  }

  /** Removes every key of a database; its memory comes back in steps. */
  unlinkDatabase(db: number): void {
    changeMark.isSet = true;
    if (this.#roots.directory(db) === 0) return;
    this.changedKeys.addAll(db);
    this.unlinked.addDatabase(db);
    this.dueTimes.release(db);
    this.candidates.clear(db);
    this.#roots.forget(db);
    if (db === 0) this.digests?.forget();
  }

  /** Removes every key of a slot. The caller tells indexes of that (changed-keys.ts). */
  flushSlot(db: number, slot: number): void {
    changeMark.isSet = true;
    const root = this.#roots.of(db, slot);
    if (root === 0) return;
    const former = chargeTo(db);
    this.arena.open(0);
    this.#roots.countKeys(db, slot, -this.table.count(root));
    this.#eachOf(db, slot, (entry) => {
      this.#roots.countFlags(db, slot, entry, this.arena.i32[entry * 2]!, 0);
      this.candidates.remove(db, entry);
      this.unlinked.freeEntry(entry);
    });
    this.table.clear(root);
    if (db === 0) this.digests?.forgetSlot(slot);
    this.dueTimes.shrink(db, slot);
    chargeTo(former);
  }

  /** Exchanges two databases. */
  swap(a: number, b: number): void {
    changeMark.isSet = true;
    this.changedKeys.addAll(Math.min(a, b));
    this.#roots.swap(a, b);
    this.digests?.forget();
    this.candidates.swap(a, b);
  }

  /** Exchanges the keys of one slot between two databases. */
  swapSlot(a: number, b: number, slot: number): void {
    changeMark.isSet = true;
    const [fromA, fromB] = [this.#countSlot(a, slot), this.#countSlot(b, slot)];
    this.changedKeys.addAll(Math.min(a, b));
    this.#roots.swapSlot(a, b, slot);
    this.digests?.forgetSlot(slot);
    this.#eachOf(a, slot, (entry) => this.candidates.transfer(b, a, entry));
    this.#eachOf(b, slot, (entry) => this.candidates.transfer(a, b, entry));
    this.accounts.swapSlot(a, b, slot);
    this.dueTimes.swapSlot(a, b, slot);
    const moved = fromB.map((count, i) => count - fromA[i]!);
    this.#roots.addCounts(a, slot, moved as SlotCounts);
    this.#roots.addCounts(b, slot, moved.map((count) => -count) as SlotCounts);
  }

  hashOf(key: Uint8Array, offset: number, length: number): number {
    return this.#hash.hash(key, offset, length);
  }

  hashOfEntry(entry: number): number {
    return hashOfRecord(this.arena, this.#hash, entry);
  }

  #setHead(db: number, slot: number, entry: number, head: number): void {
    this.#roots.countFlags(db, slot, entry, this.arena.i32[entry * 2]!, head);
    this.arena.i32[entry * 2] = head;
    this.candidates.update(db, entry);
  }

  /** Calls `visit` once for each entry of a slot. */
  #eachOf(db: number, slot: number, visit: (entry: number) => void): void {
    for (let root = this.#roots.of(db, slot), position = root === 0 ? scanEnd : 0; position < scanEnd;) {
      this.#scratch.clear();
      position = this.table.scanSegment(root, position, this.#scratch);
      for (let i = 0; i < this.#scratch.length; i++) visit(this.#scratch.at(i));
    }
  }

  #countSlot(db: number, slot: number): SlotCounts {
    const counts: SlotCounts = [0, 0, 0, 0, 0];
    this.#eachOf(db, slot, (entry) => addEntry(counts, this.arena, entry));
    return counts;
  }

  /** Adds a key; an entry for which there is no room in the table is freed. */
  #insert(db: number, slot: number, hash: number, fresh: number): void {
    const open = this.arena.open(0);
    try {
      this.table.insert(this.#roots.forWrite(db, slot), hash, fresh);
    } catch (error) {
      this.unlinked.freeEntry(fresh);
      throw error;
    }
    this.arena.open(open);
    this.#roots.countKeys(db, slot, 1);
    if (db === 0) this.digests?.note(slot, fresh, hash, 1);
    if (this.newKeys !== undefined) this.#noteNew(this.newKeys, db, fresh);
  }

  #noteNew(newKeys: NewKey[], db: number, entry: number): void {
    const at = keyOffset(this.arena, entry);
    newKeys.push({ db, key: copyOf(this.arena.u8, at, at + keyLength(this.arena, entry)) });
  }
}
