/**
 * The keys that a thread takes next from one list of candidates, for one limit.
 *
 * Redis samples five keys for each that it evicts, so the lowest fifth of its samples goes. Here a round samples all
 * shards, each by its share of the candidates, and keeps the lowest fifth of the whole. So shards choose as one cache,
 * and each lock serves several keys. A victim that is used or deleted before its turn is passed over.
 */
import { victimsMax } from '../base/capacities.ts';
import { keySlot } from '../base/crc16.ts';
import { Setting, SlotMark } from '../channel/control.ts';
import { allDatabases, List } from '../keyspace/candidates.ts';
import { keyLength, keyOffset } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { isRandomString } from '../keyspace/looks-random.ts';
import { mayGoCold } from '../persistence/cold-values.ts';
import { mayShrink } from '../persistence/compress-value.ts';
import { AddressList } from '../structures/address-list.ts';
import { selectNth } from '../structures/select-nth.ts';
import { touchRecords } from '../structures/touch-records.ts';
import { type Limit, listOf, type Way } from './limit.ts';
import type { Limits } from './limits.ts';
import { Ranking } from './ranking.ts';
import type { FreeingParts } from './shard-access.ts';

/** A round chooses at most this share of the candidates. */
const victimShare = 1 / 64;
/** The most victims of a database that was drawn among others with different policies. */
const victimsOfDrawMax = 8;
/** The bounds of a round's sample, and of maxmemory-samples. */
const sampledMin = 16;
const sampledMax = 640;
const samplesPerVictimMax = 64;
/** Keys of a migrating slot go last: the other node has to delete them too, and the migration waits for that. */
const leavingRank = 2 ** 48;
const fractionBits = 24;

class RankedKeys {
  length = 0;
  readonly ranks: Float64Array;
  readonly databases: Int32Array;
  readonly slots: Int32Array;
  readonly entries: Int32Array;
  readonly hashes: Int32Array;

  constructor(capacity: number) {
    this.ranks = new Float64Array(capacity);
    this.databases = new Int32Array(capacity);
    this.slots = new Int32Array(capacity);
    this.entries = new Int32Array(capacity);
    this.hashes = new Int32Array(capacity);
  }

  append(from: RankedKeys, i: number): void {
    const at = this.length++;
    this.ranks[at] = from.ranks[i]!;
    this.databases[at] = from.databases[i]!;
    this.slots[at] = from.slots[i]!;
    this.entries[at] = from.entries[i]!;
    this.hashes[at] = from.hashes[i]!;
  }
}

const sampled = new RankedKeys(2 * sampledMax);
const selectedRanks = new Float64Array(2 * sampledMax);
const found = new AddressList();

export class Victims {
  /** The database and the slot of the victim taken last. */
  db = 0;
  slot = 0;
  readonly #parts: FreeingParts;
  readonly #limits: Limits;
  readonly #limit: Limit;
  readonly #way: Way;
  readonly #list: List;
  readonly #ranking: Ranking;
  /** Those of one shard stand together. They are taken from the end. */
  readonly #chosen = new RankedKeys(victimsMax);
  /** The database that this round samples, or `allDatabases`. */
  #sampledDb = 0;
  /** Whether this round leaves out the databases with policies of their own. */
  #skipsOwnPolicies = false;

  constructor(parts: FreeingParts, limits: Limits, limit: Limit, way: Way) {
    this.#parts = parts;
    this.#limits = limits;
    this.#limit = limit;
    this.#way = way;
    this.#list = listOf(way);
    this.#ranking = new Ranking(parts.control, this.#list);
  }

  /** The shard of the next victim; -1 if there is none. */
  get nextShard(): number {
    const { length, slots } = this.#chosen;
    return length === 0 ? -1 : slots[length - 1]! % this.#parts.keyspaces.length;
  }

  /** Forgets the victims in the next shard. */
  skipShard(): void {
    const shard = this.nextShard;
    while (this.#chosen.length > 0 && this.nextShard === shard) this.#chosen.length--;
  }

  /** Has to be called before victims are taken. */
  readClock(): void {
    this.#ranking.nowMs = this.#parts.clock.now();
  }

  /** Returns the entry of the next victim in a locked shard; 0 if that has no more. */
  take(keyspace: Keyspace): number {
    const chosen = this.#chosen;
    while (this.nextShard === keyspace.shard) {
      const at = --chosen.length;
      const entry = chosen.entries[at]!;
      const db = (this.db = chosen.databases[at]!);
      this.slot = chosen.slots[at]!;
      if (!keyspace.candidates.has(db, this.slot, this.#list, chosen.hashes[at]!, entry)) continue;
      // The table compares only a part of the hash, so another key may have the address by now.
      if (slotOf(keyspace, entry) !== this.slot || !this.#isFit(keyspace, db, this.slot, entry)) continue;
      if (this.#rankOf(keyspace, db, entry) <= chosen.ranks[at]!) return entry;
    }
    return 0;
  }

  /**
   * Does a round, which may find that its sample is all unfit. Returns false if the candidates are in shards that
   * cannot be locked: all of them, or unless it `insists` most.
   */
  choose(insists: boolean): boolean {
    const { keyspaces, control, random, access } = this.#parts;
    const most = this.#chooseDatabases();
    let count = 0;
    for (const keyspace of keyspaces) count += this.#countIn(keyspace);
    const samples = Math.min(samplesPerVictimMax, control.settings[Setting.evictionSamples]! || 1);
    const policyDb = this.#sampledDb === allDatabases ? control.databaseLimits.end : this.#sampledDb;
    const isRandom = this.#list === List.evict && control.policyOf(policyDb).order === 'random';
    const perVictim = isRandom ? 1 : samples;
    const wanted = Math.ceil(Math.min(most, count * victimShare, sampledMax / perVictim));
    const share = Math.min(1, Math.max(sampledMin, wanted * perVictim) / count);
    const first = random.below(keyspaces.length);
    let missedCount = 0;
    let reachedCount = 0;
    this.readClock();
    sampled.length = 0;
    for (let i = 0; i < keyspaces.length; i++) {
      const keyspace = keyspaces[(first + i) % keyspaces.length]!;
      if (!this.#limit.offers(keyspace, this.#way)) continue;
      if (!access.lock(keyspace.shard)) {
        missedCount += this.#countIn(keyspace) || 1;
        continue;
      }
      this.#limits.updateRules(keyspace);
      reachedCount += this.#countIn(keyspace);
      this.#sampleShard(keyspace, share);
      this.#limit.report(keyspace);
      access.unlock(keyspace.shard);
    }
    if (missedCount > reachedCount && (reachedCount === 0 || !insists)) return false;
    const keptCount = Math.max(isRandom ? stayingCount() : 0, Math.ceil(sampled.length / samples));
    this.#keepLowest(Math.min(wanted || 1, keptCount));
    return true;
  }

  /**
   * Ranks of different policies cannot be compared. So for maxmemory a round evicts by one policy: that of a database
   * which is drawn by the memory of its candidates. Returns the most victims of the round.
   */
  #chooseDatabases(): number {
    const { keyspaces, control, random } = this.#parts;
    const { databaseLimits } = control;
    this.#sampledDb = this.#limit.db;
    this.#skipsOwnPolicies = false;
    if (this.#limit.db !== allDatabases || this.#list !== List.evict || databaseLimits.end === 0) return victimsMax;
    let sumBytes = 0;
    for (const { candidates } of keyspaces) {
      for (let db = 0; db < candidates.databaseEnd; db++) {
        const bytes = candidates.bytes(db, List.evict);
        sumBytes += bytes;
        if (bytes === 0 || random.float() * sumBytes > bytes) continue;
        this.#skipsOwnPolicies = databaseLimits.policy(db) === undefined;
        this.#sampledDb = this.#skipsOwnPolicies ? allDatabases : db;
      }
    }
    return victimsOfDrawMax;
  }

  #countIn(keyspace: Keyspace): number {
    const { candidates } = keyspace;
    if (!this.#limit.offers(keyspace, this.#way)) return 0;
    let count = candidates.count(this.#sampledDb, this.#list);
    for (let db = 0; this.#skipsOwnPolicies && db < candidates.databaseEnd; db++) {
      if (this.#skips(db)) count -= candidates.count(db, this.#list);
    }
    return Math.max(0, count);
  }

  #skips(db: number): boolean {
    return this.#skipsOwnPolicies && this.#parts.control.databaseLimits.policy(db) !== undefined;
  }

  /** Samples each candidate with the probability `share`. */
  #sampleShard(keyspace: Keyspace, share: number): void {
    const { candidates, arena } = keyspace;
    const end = this.#sampledDb === allDatabases ? candidates.databaseEnd : this.#sampledDb + 1;
    for (let db = Math.max(0, this.#sampledDb); db < end; db++) {
      if (candidates.count(db, this.#list) === 0 || this.#skips(db)) continue;
      const quota = Math.floor(candidates.count(db, this.#list) * share + this.#fraction());
      const count = Math.min(quota, sampled.ranks.length - sampled.length);
      candidates.sample(db, this.#list, count, this.#parts.random, found);
      touchRecords(arena.i32, found);
      const first = Math.floor(this.#fraction() * found.length);
      const foundCount = Math.min(count, found.length);
      for (let i = 0; i < foundCount; i++) this.#rank(keyspace, db, found.at((first + i) % found.length));
    }
  }

  /** A random fraction decides among equal ranks. */
  #rank(keyspace: Keyspace, db: number, entry: number): void {
    const slot = slotOf(keyspace, entry);
    if (!this.#isFit(keyspace, db, slot, entry)) return;
    const isLeaving = this.#list === List.evict && this.#parts.control.slotMarks[slot] === SlotMark.leaving;
    const at = sampled.length++;
    sampled.ranks[at] = this.#rankOf(keyspace, db, entry) + (isLeaving ? leavingRank : 0) + this.#fraction() / 2;
    sampled.databases[at] = db;
    sampled.slots[at] = slot;
    sampled.entries[at] = entry;
    sampled.hashes[at] = keyspace.hashOfEntry(entry);
  }

  /**
   * Strings that look random leave the list for compression first, so that the fullness does not count on them.
   * But they come last until another value has shown what compression saves, since the fullness needs that too.
   */
  #rankOf(keyspace: Keyspace, db: number, entry: number): number {
    if (this.#list !== List.compress || !isRandomString(keyspace.arena, entry)) {
      return this.#ranking.of(keyspace, db, entry);
    }
    return keyspace.compressed.figure('savedBytes') > 0 ? -leavingRank : leavingRank;
  }

  /** An unfit candidate leaves its list, so that no sample meets it again. */
  #isFit(keyspace: Keyspace, db: number, slot: number, entry: number): boolean {
    const { candidates } = keyspace;
    const list = this.#list;
    if (!candidates.confirm(db, list, entry)) return false;
    if (list === List.evict) {
      if (!this.#parts.control.isHidden(slot)) return true;
      candidates.setAside(db, slot, entry);
    } else {
      if (list === List.move ? mayGoCold(keyspace, entry) : mayShrink(keyspace, entry)) return true;
      candidates.reject(db, list, entry);
    }
    return false;
  }

  #keepLowest(count: number): void {
    const { ranks, length } = sampled;
    if (count === 0) return;
    for (let i = 0; i < length; i++) selectedRanks[i] = ranks[i]!;
    const highest = selectNth(selectedRanks, length, count - 1);
    for (let i = 0; i < length && this.#chosen.length < count; i++)
      if (ranks[i]! <= highest) this.#chosen.append(sampled, i);
  }

  #fraction(): number {
    return (this.#parts.random.uint32() >>> (32 - fractionBits)) / 2 ** fractionBits;
  }
}

/** Under a random policy any sampled key will do, unless its slot is migrating. */
function stayingCount(): number {
  let count = 0;
  for (let i = 0; i < sampled.length; i++) count += Number(sampled.ranks[i]! < leavingRank);
  return count;
}

function slotOf({ arena }: Keyspace, entry: number): number {
  return keySlot(arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
}
