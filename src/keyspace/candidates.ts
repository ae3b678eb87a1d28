/**
 * The keys of a shard that could be compressed, moved to disk or evicted. Each database has a hash table for each of
 * the three, so their numbers are known, and rare candidates are found as quickly as common ones.
 *
 * Where most keys of a large database may be evicted, the slots' own tables find them as well. These candidates are
 * only marked and counted, which takes no memory (Density).
 *
 * A database's rule says which of these lists it keeps; without a memory limit it keeps none. After a change of the
 * rule a walk updates the keys, in steps. Bits in word 2 of an entry say in which lists it is.
 *
 * Only a trial tells whether a value shrinks. So a value is listed if its entry does not rule it out. Whoever
 * finds it unfit calls `reject`, which holds until its next write. An empty list thus proves that nothing is left.
 *
 * Each database has a row of words in the arena (RowWord). A further row has the sums of the shard.
 */
import { assert, assertsAll } from '../base/assert.ts';
import type { Random } from '../base/random.ts';
import { type Arena, ArenaFullError } from '../memory/arena.ts';
import type { BlockMover } from '../memory/block-mover.ts';
import { chargeTo, nobody } from '../memory/payer.ts';
import { rootWord } from '../memory/root-words.ts';
import { AddressList } from '../structures/address-list.ts';
import { drawRecords } from '../structures/draw-records.ts';
import { scanEnd } from '../structures/scan-end.ts';
import { COUNT, SEGMENT_WORDS } from '../structures/segments.ts';
import { moveSegment } from '../structures/table-moving.ts';
import type { Table } from '../structures/table.ts';
import { touchRecords } from '../structures/touch-records.ts';
import {
  coldFlag,
  expiryFlag,
  fieldExpiryFlag,
  immovableFlag,
  incompressibleFlag,
  isBlessed,
  keyEnd,
  listedFlags,
  listedShift,
  outsideFlag,
  rejectedFlags,
  typeOf,
  ValueType,
} from './entry.ts';
import type { SlotRoots } from './slot-roots.ts';
import type { ValueKind } from './value-kind.ts';

export const List = { compress: 0, move: 1, evict: 2 } as const;
export type List = (typeof List)[keyof typeof List];
const listCount = 3;

/** The bits of a rule: one for each list that is kept, and one that limits eviction to keys with an expiry. */
export const Rule = { compress: 1, move: 2, evict: 4, onlyVolatile: 8 } as const;

/** Stands for all databases in the place of one. */
export const allDatabases = -1;
/** A smaller value frees too little memory by compression or on disk. */
export const coldBytesMin = 128;

/** An entry has this bit in the place of `Rule.evict` if it is a candidate outside the list's table. */
const markedOnly = 1 << listCount;
/** Candidates for eviction are only marked while they are `common`. Once `rare`, a large database keeps its table. */
const Density = { undecided: 0, common: 1, rare: 2 } as const;
/** They are rare if there are more keys than this for each. */
const keysPerCommonMax = 8;

/**
 * A row begins with the lists' table roots, whose spare word is the position of the next sample. Each list has a word
 * of `granules`, with the memory of its keys and values.
 */
const RowWord = { granules: 12, markedCount: 15, density: 16, rule: 17 } as const;
const positionWord = 3;
export const candidateRowWords = 18;

/** The arena's root words. `databaseEnd` lies above all databases that have had candidates. */
const Word = {
  hasRules: rootWord('candidatesHasRules'),
  generation: rootWord('candidatesGeneration'),
  databaseEnd: rootWord('candidatesDatabaseEnd'),
  walkDb: rootWord('candidatesWalkDb'),
  walkSlot: rootWord('candidatesWalkSlot'),
  walkPosition: rootWord('candidatesWalkPosition'),
  asideSlot: rootWord('candidatesAsideSlot'),
  hasFound: rootWord('candidatesHasFound'),
  changesUntilSweep: rootWord('candidatesChangesUntilSweep'),
} as const;
const sumsRow = rootWord('candidatesSums', candidateRowWords);
const keysPerStep = 512;
/** A sample of marked keys has at least so many runs of neighbouring keys, unless it has fewer keys. */
const runsMin = 4;
const runKeysMax = 8;

/** The parts of a Keyspace that the lists need. */
interface Keys {
  readonly arena: Arena;
  readonly table: Table;
  readonly databaseCount: number;
  readonly accounts: { checkValue(entry: number): void };
  keyCount(db: number): number;
  hashOfEntry(entry: number): number;
  entryBytes(entry: number): number;
  kindOf(entry: number): ValueKind;
  nextUsedSlot(db: number, slot: number): number;
  scanSlot(db: number, slot: number, position: number, out: AddressList): number;
}

const found = new AddressList();
const drawnRuns = new AddressList();

export class Candidates {
  readonly #keys: Keys;
  readonly #arena: Arena;
  readonly #roots: SlotRoots;
  /** The root words, which all views of the arena cover. */
  readonly #words: Int32Array;

  constructor(keys: Keys, roots: SlotRoots) {
    this.#keys = keys;
    this.#arena = keys.arena;
    this.#roots = roots;
    this.#words = keys.arena.i32.subarray(keys.arena.rootIndex);
  }

  // Figures, which can be read without the lock.

  /** `db` may be `allDatabases`. */
  count(db: number, list: List): number {
    const { i32 } = this.#arena;
    const row = this.#row(db);
    return i32[row + list * SEGMENT_WORDS + COUNT]! + (list === List.evict ? i32[row + RowWord.markedCount]! : 0);
  }

  /** Returns the memory of a list's keys and values. */
  bytes(db: number, list: List): number {
    return this.#word(db, RowWord.granules + list) * 8;
  }

  get databaseEnd(): number {
    return this.#words[Word.databaseEnd]!;
  }

  /** Whether the walk has yet to update some keys. */
  get isIncomplete(): boolean {
    return this.#words[Word.walkDb] !== 0;
  }

  /** Whether keys may be evicted under the present rules. Until the walk has found one, the count may be of others. */
  get hasVictims(): boolean {
    return this.#words[Word.hasFound] === 1 && this.count(allDatabases, List.evict) > 0;
  }

  /** The version of the settings from which the rules were made. */
  get generation(): number {
    return this.#words[Word.generation]!;
  }

  /** The slot of the key that was set aside last; -1 if the walk has begun anew since. */
  get asideSlot(): number {
    return this.#words[Word.asideSlot]! - 1;
  }

  /** Whether the keys that are too small for the list may be worth compressing (eviction/key-sweep.ts). */
  get needsSweep(): boolean {
    return this.#words[Word.changesUntilSweep] === 0;
  }

  /** Has `needsSweep` be false until so many keys have been added, replaced or removed. */
  postponeSweep(changeCount: number): void {
    this.#words[Word.changesUntilSweep] = changeCount;
  }

  /** Whether these rules, one for each database, would need a walk. */
  differsFrom(rules: Uint8Array): boolean {
    return rules.some((rule, db) => rule !== this.#ruleOf(db) && this.#keys.keyCount(db) > 0);
  }

  // The keyspace reports its changes. These methods may allocate, and never fail.

  /** Has to be called for a new entry, and for one whose expiry or blessing has changed. */
  update(db: number, entry: number): void {
    if (this.#words[Word.hasRules] === 0) return;
    if (!this.needsSweep) this.#words[Word.changesUntilSweep]!--;
    const lists = this.#listsFor(db, entry);
    const isMarked = this.#updateDensity(db) === Density.common && (lists & Rule.evict) !== 0;
    this.#setLists(db, entry, isMarked ? lists - Rule.evict + markedOnly : lists);
  }

  /** Has to be called for an entry whose value may change. */
  noteWrite(db: number, entry: number): void {
    if ((this.#arena.i32[entry * 2 + 2]! & rejectedFlags) === 0) return;
    this.#arena.i32[entry * 2 + 2]! &= ~rejectedFlags;
    this.update(db, entry);
  }

  noteGrowth(db: number, entry: number, granules: number): void {
    for (let lists = this.#listsOf(entry), list = 0; lists !== 0; lists >>= 1, list++) {
      if ((lists & 1) !== 0) this.#add(db, RowWord.granules + list, granules);
    }
  }

  /** Has to be called before an entry leaves its database or is replaced. */
  remove(db: number, entry: number): void {
    if (!this.needsSweep) this.#words[Word.changesUntilSweep]!--;
    if (this.#listsOf(entry) === 0) return;
    if (assertsAll) this.#keys.accounts.checkValue(entry);
    this.#setLists(db, entry, 0);
  }

  /** Follows an entry into another database. */
  transfer(from: number, to: number, entry: number): void {
    this.remove(from, entry);
    this.update(to, entry);
  }

  /** Follows an entry that compaction may have moved, and offers the lists' buckets around it. */
  relocate(db: number, hash: number, old: number, entry: number, mover: BlockMover): void {
    for (let list = 0; list < listCount; list++) {
      if ((this.#bitsOf(entry) & (1 << list)) === 0) continue;
      if (entry !== old) this.#keys.table.replace(this.#root(db, list), hash, old, entry);
      moveSegment(this.#arena, this.#root(db, list), mover, hash >>> 0);
    }
  }

  /** Empties the lists of a database that is unlinked. */
  clear(db: number): void {
    const former = chargeTo(nobody);
    for (const list of Object.values(List)) {
      this.#words[sumsRow + list * SEGMENT_WORDS + COUNT]! -= this.#keys.table.count(this.#root(db, list));
      this.#keys.table.clear(this.#root(db, list));
    }
    for (let word: number = RowWord.granules; word < RowWord.density; word++) {
      this.#add(db, word, -this.#arena.i32[this.#row(db) + word]!);
    }
    chargeTo(former);
  }

  /** Exchanges the lists of two databases. The rules stay with the numbers. */
  swap(a: number, b: number): void {
    if (this.#words[Word.hasRules] === 0) return;
    const { i32 } = this.#arena;
    const ofA = i32.slice(this.#row(a), this.#row(a) + RowWord.rule);
    i32.copyWithin(this.#row(a), this.#row(b), this.#row(b) + RowWord.rule);
    i32.set(ofA, this.#row(b));
    this.#words[Word.databaseEnd] = Math.max(this.databaseEnd, a + 1, b + 1);
    if (this.isIncomplete || this.#ruleOf(a) !== this.#ruleOf(b)) this.beginWalk();
  }

  // Freeing memory.

  setRules(rules: Uint8Array, generation: number): void {
    if (this.differsFrom(rules)) this.beginWalk();
    this.#words[Word.generation] = generation;
    for (const [db, rule] of rules.entries()) {
      if (rule !== this.#ruleOf(db)) this.#setDensity(db, Density.undecided);
      this.#arena.i32[this.#row(db) + RowWord.rule] = rule;
      if (rule !== 0) this.#words[Word.hasRules] = 1;
    }
  }

  /** The walk goes from the last database to the first. `walkDb` is 1 more than the database in hand. */
  beginWalk(): void {
    const words = this.#words;
    words[Word.walkDb] = 2 * this.#keys.databaseCount;
    words[Word.walkSlot] = words[Word.walkPosition] = words[Word.asideSlot] = words[Word.hasFound] = 0;
  }

  /** Updates about so many keys. */
  walkOn(keyCount: number = keysPerStep): void {
    const words = this.#words;
    for (let left = keyCount; left > 0 && this.isIncomplete; left--) {
      const db = words[Word.walkDb]! - 1;
      const slot = this.#keys.nextUsedSlot(db, words[Word.walkSlot]!);
      const position = slot === words[Word.walkSlot] ? words[Word.walkPosition]! >>> 0 : 0;
      found.clear();
      const next = slot < 0 ? scanEnd : this.#keys.table.scanSegment(this.#roots.of(db, slot), position, found);
      touchRecords(this.#arena.i32, found);
      for (let i = 0; i < found.length; i++) {
        this.update(db, found.at(i));
        if (this.#isIn(List.evict, found.at(i))) words[Word.hasFound] = 1;
      }
      left -= found.length;
      if (slot < 0) words[Word.walkDb] = db;
      words[Word.walkSlot] = next === scanEnd ? slot + 1 : slot;
      words[Word.walkPosition] = next;
    }
  }

  /** Fills `out` with about `count` entries of a list. From its table, they are the next in the order of hashes. */
  sample(db: number, list: List, count: number, random: Random, out: AddressList): void {
    out.clear();
    if (count === 0) return;
    if (list === List.evict && this.#word(db, RowWord.markedCount) > 0) return this.#sampleKeys(db, count, random, out);
    const { i32 } = this.#arena;
    const root = this.#root(db, list);
    const wanted = Math.min(count, this.count(db, list));
    while (out.length < wanted) {
      i32[root + positionWord] = this.#keys.table.scan(root, i32[root + positionWord]! >>> 0, out);
    }
  }

  /** Each key has the same chance, however many its slot has. Runs of neighbours share their cache misses. */
  #sampleKeys(db: number, count: number, random: Random, out: AddressList): void {
    const roots = this.#roots;
    const keyCount = this.#keys.keyCount(db);
    const length = Math.min(runKeysMax, Math.ceil(count / runsMin));
    const keysPerSample = Math.max(1, Math.max(this.count(db, List.evict), keyCount / keysPerCommonMax) / count);
    const step = Math.floor(keysPerSample * length);
    drawnRuns.clear();
    found.clear();
    roots.directories.rootsOfRuns(roots.directory(db), random.below(step) - (length - 1), step, length, drawnRuns);
    drawRecords(this.#keys.table, this.#arena.i32, drawnRuns, random, found);
    touchRecords(this.#arena.i32, found);
    for (let i = 0; i < found.length; i++) if (this.#isIn(List.evict, found.at(i))) out.push(found.at(i));
    this.#updateDensity(db);
    if (out.length === 0) this.walkOn();
  }

  /** Whether a list still has the entry at an address, which may have been freed since it was sampled. */
  has(db: number, slot: number, list: List, hash: number, entry: number): boolean {
    const root = this.#roots.of(db, slot);
    return root !== 0 && this.#keys.table.has(root, hash, entry) && this.#isIn(list, entry);
  }

  /** Whether a listed entry belongs there under the present rule. If not, it leaves the list. */
  confirm(db: number, list: List, entry: number): boolean {
    if (this.isIncomplete) this.update(db, entry);
    return this.#isIn(list, entry);
  }

  /** Notes that a value cannot be compressed, or cannot go to disk, until it is written again. */
  reject(db: number, list: List, entry: number): void {
    this.#arena.i32[entry * 2 + 2]! |= list === List.compress ? incompressibleFlag : immovableFlag;
    this.update(db, entry);
  }

  /** Takes a key of a hidden slot off the list for eviction. A walk has to follow once `asideSlot` is visible. */
  setAside(db: number, slot: number, entry: number): void {
    this.#words[Word.asideSlot] = slot + 1;
    this.#setLists(db, entry, this.#listsOf(entry) & ~Rule.evict);
  }

  /** Asserts that the lists have exactly the keys that belong there, and that the sums are right. */
  check(): void {
    if (this.#words[Word.hasRules] === 0) return;
    for (const list of Object.values(List)) {
      let sum = 0;
      for (let db = 0; db < 2 * this.#keys.databaseCount; db++) sum += this.#checkList(db, list);
      assert(sum === this.count(allDatabases, list), 'a shard counts its candidates');
    }
    for (let word: number = RowWord.granules; word < RowWord.density; word++) {
      let sum = 0;
      for (let db = 0; db < 2 * this.#keys.databaseCount; db++) sum += this.#word(db, word);
      assert(sum === this.#word(allDatabases, word), 'a shard sums up the bytes of its candidates');
    }
  }

  #checkList(db: number, list: List): number {
    const keys = this.#keys;
    const isSettled = !this.isIncomplete && this.asideSlot < 0;
    let [count, bytes] = [0, 0];
    for (let slot = keys.nextUsedSlot(db, 0); slot >= 0; slot = keys.nextUsedSlot(db, slot + 1)) {
      const entries = new AddressList();
      for (let position = 0; position < scanEnd;) position = keys.scanSlot(db, slot, position, entries);
      for (let i = 0; i < entries.length; i++) {
        const entry = entries.at(i);
        const isInTable = keys.table.has(this.#root(db, list), keys.hashOfEntry(entry), entry);
        assert(isInTable === ((this.#bitsOf(entry) & (1 << list)) !== 0), 'an entry knows its lists');
        assert(!isSettled || this.#listsOf(entry) === this.#listsFor(db, entry), 'a key is listed as its rule says');
        if (!this.#isIn(list, entry)) continue;
        count++;
        bytes += keys.entryBytes(entry);
      }
    }
    assert(count === this.count(db, list), 'a list has only keys of its database');
    assert(bytes === this.#word(db, RowWord.granules + list) * 8, 'a list counts its bytes');
    return count;
  }

  /** A sample of marked keys reads the roots of all slots, so a database needs as many keys for that. */
  #updateDensity(db: number): number {
    const roots = this.#roots;
    const keyCount = roots.keyCount(db);
    const hasMarked = this.#word(db, RowWord.markedCount) > 0;
    if (keyCount < roots.slotsHere && !hasMarked) return this.#setDensity(db, Density.undecided);
    const density = this.#word(db, RowWord.density);
    if (density === Density.undecided) {
      const allowedCount = (this.#ruleOf(db) & Rule.onlyVolatile) === 0 ? keyCount : roots.expiringCount(db);
      return 2 * (allowedCount - roots.blessedCount(db)) > keyCount ? this.#setDensity(db, Density.common) : density;
    }
    if (density === Density.rare || this.isIncomplete) return density;
    if ((this.count(db, List.evict) + 1) * keysPerCommonMax >= keyCount) return density;
    if (hasMarked) this.beginWalk();
    return this.#setDensity(db, Density.rare);
  }

  #setDensity(db: number, density: number): number {
    return (this.#arena.i32[this.#row(db) + RowWord.density] = density);
  }

  #isIn(list: List, entry: number): boolean {
    return (this.#listsOf(entry) & (1 << list)) !== 0;
  }

  #listsOf(entry: number): number {
    const bits = this.#bitsOf(entry);
    return bits < markedOnly ? bits : bits - markedOnly + Rule.evict;
  }

  #bitsOf(entry: number): number {
    return (this.#arena.i32[entry * 2 + 2]! & listedFlags) >>> listedShift;
  }

  #listsFor(db: number, entry: number): number {
    const rule = this.#ruleOf(db);
    if (isBlessed(this.#arena, entry)) return 0;
    const mayEvict = (rule & Rule.onlyVolatile) === 0 || (this.#arena.i32[entry * 2]! & expiryFlag) !== 0;
    const ofValue = (rule & (Rule.compress | Rule.move)) === 0 ? 0 : this.#listsForValue(entry);
    return rule & (ofValue | (mayEvict ? Rule.evict : 0));
  }

  #listsForValue(entry: number): number {
    const arena = this.#arena;
    const head = arena.i32[entry * 2]!;
    const marks = arena.i32[entry * 2 + 2]!;
    const moves = (marks & immovableFlag) === 0 ? Rule.move : 0;
    if ((head & fieldExpiryFlag) !== 0) return 0;
    if ((head & coldFlag) !== 0) return (head & outsideFlag) === 0 ? 0 : moves;
    // A string grows within its entry without notice, so the room counts and not the length.
    const roomBytes = arena.capacityBytes(entry) - keyEnd(arena, entry);
    if ((head & outsideFlag) === 0 && roomBytes < coldBytesMin) return 0;
    const type = typeOf(arena, entry);
    const compresses = type <= ValueType.hash || type === ValueType.stream || this.#keys.kindOf(entry).isCompressible;
    return compresses === true && (marks & incompressibleFlag) === 0 ? Rule.compress | moves : moves;
  }

  #setLists(db: number, entry: number, lists: number): void {
    const changed = lists ^ this.#bitsOf(entry);
    if (changed === 0) return;
    if (db >= this.databaseEnd) this.#words[Word.databaseEnd] = db + 1;
    if (changed >= markedOnly) {
      const sign = lists < markedOnly ? -1 : 1;
      this.#arena.i32[entry * 2 + 2]! ^= markedOnly << listedShift;
      this.#add(db, RowWord.markedCount, sign);
      this.#countBytes(db, List.evict, entry, sign);
      if (changed === markedOnly) return;
    }
    const hash = this.#keys.hashOfEntry(entry);
    const former = chargeTo(nobody);
    for (let list = 0; list < listCount; list++) {
      if ((changed & (1 << list)) === 0) continue;
      const sign = (lists & (1 << list)) === 0 ? -1 : 1;
      if (sign < 0) this.#keys.table.remove(this.#root(db, list), hash, entry);
      else if (!this.#tryInsert(this.#root(db, list), hash, entry)) continue;
      this.#arena.i32[entry * 2 + 2]! ^= 1 << (listedShift + list);
      this.#words[sumsRow + list * SEGMENT_WORDS + COUNT]! += sign;
      this.#countBytes(db, list, entry, sign);
    }
    chargeTo(former);
  }

  /** In an arena that cannot grow, a key stays unlisted until its next update. */
  #tryInsert(root: number, hash: number, entry: number): boolean {
    try {
      this.#keys.table.insert(root, hash, entry);
      return true;
    } catch (error) {
      if (!(error instanceof ArenaFullError)) throw error;
      return false;
    }
  }

  #countBytes(db: number, list: number, entry: number, sign: number): void {
    this.#add(db, RowWord.granules + list, (sign * this.#keys.entryBytes(entry)) / 8);
  }

  #word(db: number, word: number): number {
    return this.#arena.i32[this.#row(db) + word]!;
  }

  #add(db: number, word: number, change: number): void {
    this.#arena.i32[this.#row(db) + word]! += change;
    this.#words[sumsRow + word]! += change;
  }

  #ruleOf(db: number): number {
    return this.#arena.i32[this.#row(db) + RowWord.rule]!;
  }

  #root(db: number, list: number): number {
    return this.#row(db) + list * SEGMENT_WORDS;
  }

  #row(db: number): number {
    return db === allDatabases ? this.#arena.rootIndex + sumsRow : this.#roots.candidateRow(db);
  }
}
