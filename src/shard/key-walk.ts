/**
 * The walk through a shard's keys for a tap or a snapshot, a little at a time. A large value is written in parts, one in each step. Its key
 * counts as passed from the first part on, so whoever is about to change it has to `settle` it first, which writes the rest at once.
 *
 * Where the walk is stands in the log (effects/tap.ts): under a lease another thread goes on with it. Entries move between two steps, so the
 * key that is being written in parts is named by its hash, which no other key of its slot has.
 */
import { walkStepBytes, walkStepKeys } from '../base/capacities.ts';
import { endlessStep, type Step } from '../base/step.ts';
import type { EffectLog } from '../effects/effect-log.ts';
import { endWalk, isWalkOver, PartWord, readWalk, setWalk, type TapOptions, type WalkPlace } from '../effects/tap.ts';
import { fieldExpiryFlag, isOnDisk, typeOf, valueLength, ValueType } from '../keyspace/entry.ts';
import { expandedBytes } from '../keyspace/expanded-bytes.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { isMadeOfElements, partsEnd } from '../keyspace/value-parts.ts';
import { mayGoCold } from '../persistence/cold-values.ts';
import { AddressList } from '../structures/address-list.ts';
import { scanEnd } from '../structures/scan-end.ts';
import { touchRecords } from '../structures/touch-records.ts';
import type { SavedKeys } from './saved-keys.ts';

/** A value of more bytes or blocks is written in parts. */
const [wholeBytesMax, wholeBlocksMax] = [512 * 1024, 16_384];

/** The slots and databases whose keys are wanted. */
export type WalkPath = Pick<TapOptions, 'slots' | 'databases'>;

/** Where a walk finds its keys: in the current databases, or in a snapshot's view of them. */
type KeySource = Pick<Keyspace, 'scanSlot' | 'nextUsedSlot'>;

/** What a walk does with its keys. */
export interface KeyOutput {
  /** The position of the log's writer. */
  readonly position: number;
  /** The keys that were written before their turn. */
  readonly early?: SavedKeys;
  write(db: number, entry: number): void;
  /** Writes the part of a key at `position` (keyspace/value-parts.ts). Returns the position of the next part. */
  writePart(db: number, entry: number, position: number): number;
  /** Called when all is written, before the reader can see that. */
  end(): void;
}

export class KeyWalk {
  readonly #keyspace: Keyspace;
  readonly #source: KeySource;
  readonly #log: EffectLog;
  readonly #path: WalkPath;
  readonly #output: KeyOutput;
  readonly #place: WalkPlace = { database: 0, slot: 0, position: 0 };
  /** The entries of some buckets; for each bucket where its entries end among them, and the position behind it. */
  readonly #found = new AddressList();
  readonly #bucketEnds = new Int32Array(walkStepKeys);
  readonly #bucketPositions = new Float64Array(walkStepKeys);
  readonly #bucket = new AddressList();
  #startPosition = 0;

  constructor(keyspace: Keyspace, log: EffectLog, path: WalkPath, output: KeyOutput, source: KeySource = keyspace) {
    this.#keyspace = keyspace;
    this.#source = source;
    this.#log = log;
    this.#path = path;
    this.#output = output;
  }

  /** Whether there is something to walk through, and the log is at most half full. */
  get mayStep(): boolean {
    const log = this.#log;
    return !isWalkOver(log) && !log.isLost && log.freeBytes >= log.capacityBytes / 2;
  }

  /** Whether a key is being written in parts. */
  get isWithinKey(): boolean {
    return this.#log.words[PartWord.isWithin] !== 0;
  }

  /** Whether that is the key with this hash. */
  isWithin(db: number, slot: number, hash: number): boolean {
    const { words } = this.#log;
    return this.isWithinKey && words[PartWord.hash] === (hash | 0) && words[PartWord.slot] === slot && words[PartWord.database] === db;
  }

  /** Goes on for some dozens of keys, or for a part of one. It stops behind the bucket in which `step` is over. */
  step(step: Step = endlessStep): void {
    if (this.isWithinKey) return this.#writePart();
    const place = this.#place;
    readWalk(this.#log, place);
    this.#startPosition = this.#output.position;
    for (let keys = 0; keys === 0 || (keys < walkStepKeys && !this.#isOver(step)); keys += this.#found.length + 1) {
      if (!this.#findKeys(place)) {
        this.#output.end();
        return endWalk(this.#log);
      }
      place.position = this.#writeBuckets(place, step);
      if (place.position === scanEnd) {
        place.slot++;
        place.position = 0;
      }
      setWalk(this.#log, place);
    }
    return undefined;
  }

  /** Writes the rest of the key that is being written in parts. */
  settle(): void {
    while (this.isWithinKey && !this.#log.isLost) this.#writePart();
  }

  #isOver(step: Step): boolean {
    return this.isWithinKey || ((this.#output.position - this.#startPosition) | 0) >= walkStepBytes || step.isOver;
  }

  #writePart(): void {
    const { words } = this.#log;
    const entry = this.#findOnly(words[PartWord.database]!, words[PartWord.slot]!, words[PartWord.hash]! >>> 0);
    if (entry === 0) {
      this.#log.lose();
      return;
    }
    const next = this.#output.writePart(words[PartWord.database]!, entry, words[PartWord.position]! >>> 0);
    words[PartWord.position] = next;
    if (next === partsEnd) words[PartWord.isWithin] = 0;
  }

  /** Returns the entry with a hash, or 0 if there is none or more than one. */
  #findOnly(db: number, slot: number, hash: number): number {
    const bucket = this.#bucket;
    let entry = 0;
    bucket.clear();
    this.#source.scanSlot(db, slot, hash, bucket);
    for (let i = 0; i < bucket.length; i++) {
      if (this.#hashOf(bucket.at(i)) !== hash) continue;
      if (entry !== 0) return 0;
      entry = bucket.at(i);
    }
    return entry;
  }

  /** Returns the position behind the keys that were written. */
  #writeBuckets(place: WalkPlace, step: Step): number {
    const found = this.#found;
    found.clear();
    let next = place.position;
    let buckets = 0;
    while (next < scanEnd && found.length < walkStepKeys && buckets < walkStepKeys) {
      next = this.#source.scanSlot(place.database, place.slot, next, found);
      this.#bucketEnds[buckets] = found.length;
      this.#bucketPositions[buckets++] = next;
    }
    touchRecords(this.#keyspace.arena.i32, found);
    for (let bucket = 0, from = 0; bucket < buckets; from = this.#bucketEnds[bucket++]!) {
      if (from === this.#bucketEnds[bucket]) continue;
      this.#writeBucket(place, from, this.#bucketEnds[bucket]!);
      if (this.isWithinKey) return (this.#log.words[PartWord.hash]! >>> 0) + 1;
      if (this.#isOver(step)) return this.#bucketPositions[bucket]!;
    }
    return next;
  }

  /** Writes the keys of a bucket. If one is large, it is begun, and keys with higher hashes are left for later. */
  #writeBucket(place: WalkPlace, from: number, to: number): void {
    const found = this.#found;
    let large = 0;
    for (let i = from; i < to; i++) {
      const entry = found.at(i);
      if (!hasParts(this.#keyspace, entry) || this.#findOnly(place.database, place.slot, this.#hashOf(entry)) === 0) continue;
      if (this.#isDue(place, entry) && (large === 0 || this.#hashOf(entry) < this.#hashOf(large))) large = entry;
    }
    for (let i = from; i < to; i++) {
      const entry = found.at(i);
      if (entry === large || !this.#isDue(place, entry)) continue;
      if (large === 0 || this.#hashOf(entry) <= this.#hashOf(large)) this.#output.write(place.database, entry);
    }
    if (large === 0) return;
    const { words } = this.#log;
    words[PartWord.isWithin] = 1;
    words[PartWord.position] = 0;
    words[PartWord.database] = place.database;
    words[PartWord.slot] = place.slot;
    words[PartWord.hash] = this.#hashOf(large);
  }

  /** A key may come again: its table has shrunk since the step before, or that step has ended within its bucket. */
  #isDue({ database, slot, position }: WalkPlace, entry: number): boolean {
    if (position === 0 && (this.#output.early?.count ?? 0) === 0) return true;
    const hash = this.#hashOf(entry);
    return hash >= position && this.#output.early?.has(database, slot, hash | 0) !== true;
  }

  /** Returns the hash of a key as a position of the walk. */
  #hashOf(entry: number): number {
    return this.#keyspace.hashOfEntry(entry) >>> 0;
  }

  /** Goes on to the next wanted slot that has keys, unless the place is in one; false if there is none. */
  #findKeys(place: WalkPlace): boolean {
    const { slots, databases } = this.#path;
    for (; place.database < this.#keyspace.databaseCount; place.database++, place.slot = 0, place.position = 0) {
      if (databases[place.database] !== 1) continue;
      let slot = this.#source.nextUsedSlot(place.database, place.slot);
      while (slot >= 0 && slots[slot] !== 1) slot = this.#source.nextUsedSlot(place.database, slot + 1);
      if (slot < 0) continue;
      if (slot !== place.slot) place.position = 0;
      place.slot = slot;
      return true;
    }
    return false;
  }
}

/** Whether a value is written in parts. One that may go to disk is not, since nobody is told when it does. */
export function hasParts(keyspace: Keyspace, entry: number): boolean {
  return isLarge(keyspace, entry) && (keyspace.cold === undefined || !mayGoCold(keyspace, entry));
}

/**
 * Returns about how many bytes a whole value takes in a snapshot; Infinity if it is on disk, or too large to measure.
 */
export function bytesToSave(keyspace: Keyspace, entry: number): number {
  if (isOnDisk(keyspace.arena, entry)) return Infinity;
  const type = typeOf(keyspace.arena, entry);
  const hasNodes = type === ValueType.list || type === ValueType.stream;
  const isMeasured = !hasNodes || keyspace.kindOf(entry).blockCount(entry) <= wholeBlocksMax;
  return isMeasured ? expandedBytes(keyspace, entry) : Infinity;
}

function isLarge(keyspace: Keyspace, entry: number): boolean {
  const { arena } = keyspace;
  const type = typeOf(arena, entry);
  if (type === ValueType.string) return valueLength(arena, entry) > wholeBytesMax;
  if (!isMadeOfElements(keyspace, entry) || (arena.i32[entry * 2]! & fieldExpiryFlag) !== 0) return false;
  const kind = keyspace.kindOf(entry);
  // The compact forms are one block.
  const blockCount = kind.blockCount(entry);
  return blockCount > wholeBlocksMax || (blockCount > 1 && expandedBytes(keyspace, entry) > wholeBytesMax);
}
