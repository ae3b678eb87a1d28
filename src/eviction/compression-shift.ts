/**
 * Compresses values of a shard when memory is wanted for one limit, in the order in which they would go to disk (cold-shift.ts).
 *
 * A full cache wants memory all the time. If that took the last value, each read would cost a decompression and a compression. So values in use
 * are left alone once they are a small share of the memory, to judge by samples. The shard then counts as exhausted for a while.
 */
import type { Random } from '../base/random.ts';
import { type Control, Setting } from '../channel/control.ts';
import { accessClock } from '../keyspace/entry.ts';
import { type Keyspace, slotCount } from '../keyspace/keyspace.ts';
import { compressValue, mayCompress } from '../persistence/compress-value.ts';
import { EvictionDraw } from './eviction-draw.ts';
import { EvictionPool } from './eviction-pool.ts';
import { compressionModeOf, idleSecondsOf } from './idle-compression.ts';
import { rankOfValue, sampleSizeOf, wholeNode } from './ranking.ts';

/** Values that were used within this time may keep this share of the memory. */
const [inUseSeconds, inUseShare] = [10, 1 / 8];
/** The clocks of LFU policies show only after this time that a value is not in use. */
const inUseMsByMinutes = 120_000;
/** The share after a load, when all values look as if they had just been used. With the usual one, a restart would evict keys. */
const loadedShare = 1 / 128;
/** A search ends after so many keys, or so many for each that there is. */
const [drawnMax, drawsPerKey] = [1024, 8];
/** An exhausted shard searches again after this time, or when about this share of its keys has been evicted. */
const [searchAgainMs, searchAgainShare] = [100, 1 / 32];
/** While memory is short, searches come more often than this. So writes are refused without a gap if all of them fail. */
const hopeAgainMs = 1000;
const noMarks = new Uint8Array(slotCount);

/** Whether it is time for a shard to search for values to compress. `db` may be `wholeNode`. This needs no lock. */
export function maySearch(control: Control, keyspace: Keyspace, db: number, nowMs: number): boolean {
  return restedMs(control, keyspace, db, nowMs) >= searchAgainMs && keyCountOf(keyspace, db) > 0;
}

/** Whether writes can count on a shard to free memory by compression. */
export function canCompress(control: Control, keyspace: Keyspace, db: number, nowMs: number): boolean {
  return restedMs(control, keyspace, db, nowMs) >= hopeAgainMs && keyCountOf(keyspace, db) > 0;
}

export class CompressionShift {
  readonly #keyspace: Keyspace;
  readonly #control: Control;
  readonly #db: number = 0;
  readonly #draw: EvictionDraw;
  readonly #pool: EvictionPool;
  #nowMs = 0;
  #restingSteps = 0;
  #hasShrunk = true;
  /** Of the search in hand: the keys drawn, and what is known of those that can be compressed. */
  #drawnCount = 0;
  #offeredBytes = 0;
  #offeredCount = 0;
  #hasIdle = false;

  /** `db` may be `wholeNode`, which includes the hidden databases in which a data set arrives. */
  constructor(keyspace: Keyspace, control: Control, random: Random, db: number) {
    const databases = db === wholeNode ? Array.from({ length: 2 * keyspace.databaseCount }, (_, each) => each) : [db];
    this.#keyspace = keyspace;
    this.#control = control;
    this.#db = db;
    this.#draw = new EvictionDraw(keyspace, { slotMarks: noMarks }, random, databases);
    this.#pool = new EvictionPool(keyspace, (entry, each) => this.#rankOf(entry, each));
  }

  /** Compresses a value, or finds that it does not shrink; false if there is none to try now. */
  step(nowMs: number): boolean {
    const keyspace = this.#keyspace;
    const pool = this.#pool;
    if (restedMs(this.#control, keyspace, this.#db, nowMs) < searchAgainMs && --this.#restingSteps > 0) return false;
    this.#nowMs = nowMs;
    // Among values that do not shrink the order makes no difference, so they are not worth a search each.
    const entry = (this.#hasShrunk ? 0 : pool.take()) || (this.#search() ? pool.take() : 0);
    keyspace.compressed.setExhaustedAtMs(this.#db, entry === 0 ? nowMs : 0);
    if (entry === 0) return false;
    this.#hasShrunk = compressValue(keyspace, pool.db, pool.slot, entry, compressionModeOf(this.#control));
    return true;
  }

  /** Has the next step search even if the shard counts as exhausted. */
  endRest(): void {
    this.#restingSteps = 0;
  }

  /** Fills the pool. Returns whether a value should be compressed. */
  #search(): boolean {
    const size = sampleSizeOf(this.#control);
    const keyCount = keyCountOf(this.#keyspace, this.#db);
    this.#restingSteps = Math.ceil(keyCount * searchAgainShare);
    this.#drawnCount = this.#offeredBytes = this.#offeredCount = 0;
    this.#hasIdle = false;
    this.#pool.clear();
    for (let left = Math.min(drawnMax, keyCount * drawsPerKey); left > 0 && this.#draw.sample(size, false, this.#offer); left -= size) {
      if (this.#offeredCount >= size && this.#hasTooMuch(keyCount)) return true;
    }
    return this.#hasTooMuch(keyCount);
  }

  #hasTooMuch(keyCount: number): boolean {
    const { arena, accounts, compressed } = this.#keyspace;
    const usedBytes = this.#db === wholeNode ? arena.usedBytes : accounts.usedBytes(this.#db);
    const share = Math.abs(this.#nowMs - compressed.figure('loadedAtMs')) < this.#loadedMs() ? loadedShare : inUseShare;
    return this.#hasIdle || this.#offeredBytes * keyCount > this.#drawnCount * usedBytes * share;
  }

  /** Returns for how long loaded values look as if they were in use. */
  #loadedMs(): number {
    return this.#control.countsUses(0) || this.#control.databaseLimits.end !== 0 ? inUseMsByMinutes : inUseSeconds * 1000;
  }

  readonly #offer = (db: number, slot: number, entry: number): void => {
    const keyspace = this.#keyspace;
    const { arena } = keyspace;
    const rank = this.#rankOf(entry, db);
    this.#drawnCount++;
    if (rank === Infinity) return;
    this.#offeredCount++;
    this.#offeredBytes += keyspace.entryBytes(entry);
    this.#hasIdle ||= idleSecondsOf(this.#control, db % keyspace.databaseCount, accessClock(arena, entry), this.#nowMs) >= inUseSeconds;
    this.#pool.offer(db, slot, entry, rank);
  };

  #rankOf(entry: number, db: number): number {
    return mayCompress(this.#keyspace, entry) ? rankOfValue(this.#control, this.#keyspace, entry, db, this.#nowMs) : Infinity;
  }
}

/** Returns the time since a shard was exhausted; 0 without value-compression. */
function restedMs({ settings }: Control, keyspace: Keyspace, db: number, nowMs: number): number {
  return settings[Setting.valueCompression] === 1 ? Math.abs(nowMs - keyspace.compressed.exhaustedAtMs(db)) : 0;
}

function keyCountOf(keyspace: Keyspace, db: number): number {
  if (db !== wholeNode) return keyspace.keyCount(db);
  let count = 0;
  for (let each = 0; each < 2 * keyspace.databaseCount; each++) count += keyspace.keyCount(each);
  return count;
}
