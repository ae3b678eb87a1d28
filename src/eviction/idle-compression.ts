/**
 * Finds the keys of a shard that are not in use, compresses their values, and gives them prefixes. Samples would miss
 * some for long, so a hand goes round all keys, like that of a clock. Where it points, values have had the longest time
 * to pile up. So whoever moves it looks at some keys, and goes on for as long as that pays:
 *
 * - A worker takes a turn every few seconds, for the values that have been idle for value-compression-idle.
 * - A thread that makes a shard grow beyond a margin above its settled size compresses newer values too. So a load, or
 *   a rewrite of all keys, needs little more memory than its result. It leaves those that have been needed again.
 *
 *   root words 192 to 213, as float64    State
 */
import { burstMarginBytes, plainMarginBytes } from '../base/capacities.ts';
import { endlessStep, type Step } from '../base/step.ts';
import { type Control, Setting } from '../channel/control.ts';
import { clocksReads, isInUse, repeatFactor } from '../commands/call/clock-after-use.ts';
import { prefixFor } from '../keyspace/common-prefix.ts';
import { smallBytesMax } from '../keyspace/compressed-values.ts';
import { accessClock, inUseFlag, isCompressed } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import {
  compressedBytesMin,
  type CompressionMode,
  compressNodes,
  compressValue,
  mayCompress,
  mayCompressNodes,
  shortenKey,
} from '../persistence/compress-value.ts';
import { AddressList } from '../structures/address-list.ts';
import { prefixLength } from '../structures/key-prefixes.ts';
import { scanEnd } from '../structures/scan-end.ts';
import { touchRecords } from '../structures/touch-records.ts';
import { setTrend, Trend } from '../structures/trend.ts';
import { nodeLimitBytes } from './limits.ts';

const stateWord = 192;
const State = {
  /** Where the hand is; within a list or a stream also the hash of its key and the position of its next node. */
  db: 0,
  slot: 1,
  position: 2,
  hash: 3,
  inValue: 4,
  /** The keys that the running turn may still look at, and when the last one ended. */
  turnKeys: 5,
  turnEndMs: 6,
  /** The keys that turns have seen since one had a value to compress, now or later, and the shard's memory since. */
  quietKeys: 7,
  quietBytes: 8,
  /** The shard's memory, and what compression saves of it, without what has lately been added or expanded. */
  settledBytes: 9,
  settledSavedBytes: 10,
  end: 11,
} as const;

/** Turns come twice in the idle time. Those of all shards look at so many keys for each millisecond, in 0.1% of it. */
const [pauseShare, pauseMsMin, keysPerMs] = [0.5, 1000, 10];
/** When a turn has run out of work, this share of the recent growth counts as settled; all after a quiet round. */
const settlingShare = 1 / 4;
/** A shard is steady while its recent growth is at most this share of it. */
const steadyShareMax = 1 / 32;
/** No margin is above this share of a memory limit. */
const marginShareMax = 1 / 16;
/** A turn may look at so many more keys for each value that it compresses. */
const keysPerGain = 128;
/** A shard that seems unchanged since a whole round without work is left alone for so long. */
const quietMs = 600_000;
/** A writer looks at keys with this share of the bytes that it has added, and goes on while they shrink by a sixth. */
const [probedShare, bytesPerSaved] = [1 / 8, 6];
/** No key counts as larger there, since it takes no longer to look at. */
const probedKeyBytesMax = 256;
/** A writer stops when it has saved so much of what it has added. */
const paidShareMax = 2;
/** A prefix has to be this share of its key's memory; more for a writer, which only keeps the peak low. */
const [prefixShareMin, paidPrefixShareMin] = [1 / 20, 1 / 5];

export function compressionModeOf({ settings }: Control, isPaced = true): CompressionMode {
  return {
    usesDictionary: settings[Setting.compressionDictionary] === 1,
    isPaced,
    isForced: settings[Setting.allCold] === 1,
  };
}

export class IdleCompression {
  readonly #keyspace: Keyspace;
  readonly #control: Control;
  readonly #clock: { now(): number };
  readonly #onShrunk: (() => void) | undefined;
  readonly #state: Float64Array;
  readonly #found = new AddressList();
  /** Of the move in hand: what a writer has added, or 0 in a turn, and what it may still look at and has to save. */
  #grownBytes = 0;
  #creditBytes = 0;
  #owedBytes = 0;
  readonly #now = { countedFromMs: 0 };
  /** What the running turn has saved. */
  #turnSavedBytes = 0;

  /** `onShrunk` is called when turns have freed so much that the pages will hardly be needed again soon. */
  constructor(keyspace: Keyspace, control: Control, clock: { now(): number }, onShrunk?: () => void) {
    const { arena } = keyspace;
    const first = (arena.rootIndex + stateWord) / 2;
    this.#keyspace = keyspace;
    this.#control = control;
    this.#clock = clock;
    this.#onShrunk = onShrunk;
    this.#state = arena.f64.subarray(first, first + State.end);
  }

  /** Whether a turn is to begin or to go on. This needs no lock. */
  get isDue(): boolean {
    const state = this.#state;
    if (this.#control.settings[Setting.valueCompression] !== 1) return false;
    if (state[State.turnKeys]! > 0) return true;
    // The clock may have been put back.
    const restedMs = Math.abs(this.#clock.now() - state[State.turnEndMs]!);
    const keyCount = restedMs < this.#pauseMs() ? 0 : this.#keyCount();
    const isQuiet = state[State.quietKeys]! >= keyCount && state[State.quietBytes] === this.#keyspace.arena.usedBytes;
    return keyCount > 0 && (!isQuiet || restedMs >= quietMs);
  }

  /** Goes on for a step if that is due. Returns whether there is more to do. */
  step(step: Step): boolean {
    if (!this.isDue) return false;
    const state = this.#state;
    const { arena } = this.#keyspace;
    if (state[State.turnKeys]! <= 0) state[State.turnKeys] = this.#keysOfTurn();
    if (state[State.quietBytes] !== arena.usedBytes) state[State.quietKeys] = 0;
    this.#grownBytes = 0;
    if (!this.#move(step, compressionModeOf(this.#control, false))) state[State.turnKeys] = 0;
    state[State.quietBytes] = arena.usedBytes;
    state[State.turnEndMs] = this.#clock.now();
    if (this.#turnSavedBytes > arena.usedBytes * steadyShareMax) this.#onShrunk?.();
    if (state[State.turnKeys]! > 0) return true;
    this.#turnSavedBytes = 0;
    this.#settle(state[State.quietKeys]! >= this.#keyCount() ? 1 : settlingShare);
    setTrend(arena, this.#trend(false));
    return false;
  }

  /**
   * Has to be called with the lock, between commands, by a thread that has made the shard grow. It `isLoading` if the
   * data comes from a file or another server.
   */
  payFor(grownBytes: number, isLoading: boolean): void {
    if (this.#control.settings[Setting.valueCompression] !== 1 || grownBytes === 0) return;
    this.#settle(0);
    const trend = this.#trend(isLoading);
    setTrend(this.#keyspace.arena, trend);
    if (trend !== Trend.pressed) return;
    this.#grownBytes = grownBytes;
    this.#creditBytes = grownBytes * probedShare;
    this.#owedBytes = grownBytes * paidShareMax;
    this.#move(endlessStep, compressionModeOf(this.#control));
  }

  /** Goes round all keys at once, which is for DEBUG SET-ALL-COLD. */
  walkAll(): void {
    this.#state.fill(0, State.db, State.turnKeys);
    this.#state[State.turnKeys] = Infinity;
    this.#grownBytes = 0;
    this.#move(endlessStep, compressionModeOf(this.#control), 1);
    this.#state[State.turnKeys] = 0;
  }

  /** The settled figures follow a gain at once, and a loss by `share`. */
  #settle(share: number): void {
    const state = this.#state;
    const { usedBytes } = this.#keyspace.arena;
    const savedBytes = this.#keyspace.compressed.figure('savedBytes');
    const lostBytes = savedBytes === 0 ? 0 : Math.max(0, state[State.settledSavedBytes]! - savedBytes);
    state[State.settledBytes] = usedBytes - Math.max(0, usedBytes - state[State.settledBytes]!) * (1 - share);
    state[State.settledSavedBytes] = savedBytes + lostBytes * (1 - share);
  }

  /** What has fitted must go on fitting, so it has a smaller margin than new data. */
  #trend(isLoading: boolean): number {
    const { shardCount } = this.#control;
    const { arena, compressed } = this.#keyspace;
    const addedBytes = (arena.usedBytes - this.#state[State.settledBytes]!) * shardCount;
    const lostBytes = (this.#state[State.settledSavedBytes]! - compressed.figure('savedBytes')) * shardCount;
    const marginBytes = isLoading || lostBytes > plainMarginBytes ? plainMarginBytes : burstMarginBytes;
    const limitBytes = nodeLimitBytes(this.#control) || Infinity;
    if (addedBytes > Math.min(marginBytes, limitBytes * marginShareMax)) return Trend.pressed;
    return addedBytes > arena.usedBytes * shardCount * steadyShareMax ? Trend.growing : Trend.steady;
  }

  #pauseMs(): number {
    return Math.max(pauseMsMin, this.#control.settings[Setting.compressionIdleSeconds]! * 1000 * pauseShare);
  }

  /** A data set that arrives in the hidden databases counts too. */
  #keyCount(): number {
    let count = 0;
    for (let db = 0; db < 2 * this.#keyspace.databaseCount; db++) count += this.#keyspace.keyCount(db);
    return count;
  }

  #keysOfTurn(): number {
    return Math.min(this.#keyCount(), Math.ceil((this.#pauseMs() * keysPerMs) / this.#control.shardCount));
  }

  #isOver(step: Step): boolean {
    if (this.#grownBytes > 0) return this.#creditBytes <= 0 || this.#owedBytes <= 0;
    return this.#state[State.turnKeys]! <= 0 || step.isOver;
  }

  /** Returns false if the hand has passed the end of the keys so many times, and so has seen them all. */
  #move(step: Step, mode: CompressionMode, endsMax = 2): boolean {
    const state = this.#state;
    const found = this.#found;
    this.#now.countedFromMs = this.#clock.now();
    for (let ends = 0; ends < endsMax;) {
      if (!this.#findKeys()) {
        ends++;
        continue;
      }
      found.clear();
      const next = this.#keyspace.scanSlot(state[State.db]! | 0, state[State.slot]! | 0, state[State.position]!, found);
      touchRecords(this.#keyspace.arena.i32, found);
      for (let i = 0; i < found.length; i++) if (!this.#visit(found.at(i), step, mode)) return true;
      state[State.turnKeys]! -= this.#grownBytes > 0 ? 0 : found.length;
      state[State.quietKeys]! += this.#grownBytes > 0 ? 0 : found.length;
      state[State.position] = next % scanEnd;
      if (next === scanEnd) state[State.slot]!++;
      if (this.#isOver(step)) return true;
    }
    return false;
  }

  /** Returns false if the move ends within the key's bucket, which it does only after it has done something. */
  #visit(entry: number, step: Step, mode: CompressionMode): boolean {
    const keyspace = this.#keyspace;
    const { arena } = keyspace;
    const state = this.#state;
    const db = state[State.db]! | 0;
    if (this.#grownBytes > 0) this.#creditBytes -= Math.min(probedKeyBytesMax, keyspace.entryBytes(entry));
    else if (isCompressed(arena, entry) && this.#hasUnclockedReads(db, entry)) keyspace.compressed.forgetReads(entry);
    const hasNodes = mayCompressNodes(keyspace, entry);
    const compresses = !hasNodes && mayCompress(keyspace, entry, mode.isForced === true ? 0 : compressedBytesMin);
    const prefix = hasNodes || compresses ? -1 : this.#worthyPrefix(entry, mode);
    if (!hasNodes && !compresses && prefix < 0) return true;
    state[State.quietKeys] = -this.#found.length;
    const isEarly = mode.isForced !== true && isInUse(this.#control, db, accessClock(arena, entry), this.#now);
    if (isEarly && this.#grownBytes === 0) return true;
    if (mode.isForced !== true && this.#isSpared(db, entry)) return true;
    if (hasNodes) return this.#visitNodes(entry, step);
    const bytes = keyspace.entryBytes(entry);
    // A writer's work stays in proportion to its own.
    if (this.#grownBytes > 0 && bytes > Math.max(smallBytesMax, this.#grownBytes * paidShareMax)) return true;
    const slot = state[State.slot]! | 0;
    const fresh = compresses
      ? compressValue(keyspace, db, slot, entry, mode)
      : shortenKey(keyspace, db, slot, entry, prefix);
    if (fresh === 0) return !compresses || (this.#visit(entry, step, mode) && !step.isOver);
    this.#noteSaved(bytes - keyspace.entryBytes(fresh));
    arena.i32[fresh * 2 + 2]! |= inUseFlag;
    return this.#grownBytes > 0 ? this.#owedBytes > 0 : !step.isOver;
  }

  /** Whether a key's mark keeps its value plain. One that is out of date is taken away. */
  #isSpared(db: number, entry: number): boolean {
    const { arena } = this.#keyspace;
    if ((arena.i32[entry * 2 + 2]! & inUseFlag) === 0) return false;
    const isWriter = this.#grownBytes > 0;
    const clock = accessClock(arena, entry);
    if (isInUse(this.#control, db, clock, this.#now, isWriter ? 1 : repeatFactor)) return true;
    const mayHaveBeenRead = isWriter ? !clocksReads(this.#control, db) : this.#hasUnclockedReads(db, entry);
    if (!isWriter || !mayHaveBeenRead) arena.i32[entry * 2 + 2]! &= ~inUseFlag;
    return mayHaveBeenRead;
  }

  /** Whether a key's mark or count may be of reads that leave no time behind: those under LRM, and those of queries. */
  #hasUnclockedReads(db: number, entry: number): boolean {
    const control = this.#control;
    if (!clocksReads(control, db)) return true;
    if (db !== 0 || control.definitions.isEmpty) return false;
    return !isInUse(control, db, accessClock(this.#keyspace.arena, entry), this.#now, repeatFactor);
  }

  /** Returns the prefix for which an entry is worth rewriting, or -1. */
  #worthyPrefix(entry: number, mode: CompressionMode): number {
    const { arena } = this.#keyspace;
    const prefix = prefixFor(arena, entry);
    if (prefix < 0 || mode.isForced === true) return prefix;
    const shareMin = this.#grownBytes > 0 ? paidPrefixShareMin : prefixShareMin;
    return prefixLength(arena, prefix) >= this.#keyspace.entryBytes(entry) * shareMin ? prefix : -1;
  }

  #visitNodes(entry: number, step: Step): boolean {
    const keyspace = this.#keyspace;
    const state = this.#state;
    const hash = keyspace.hashOfEntry(entry);
    let position = state[State.hash] === hash ? state[State.inValue]! : 0;
    do {
      const bytes = keyspace.entryBytes(entry);
      position = compressNodes(keyspace, state[State.db]! | 0, entry, position);
      this.#creditBytes -= 4 * probedKeyBytesMax;
      if (keyspace.entryBytes(entry) < bytes) this.#noteSaved(bytes - keyspace.entryBytes(entry));
    } while (position >= 0 && !this.#isOver(step));
    state[State.hash] = hash;
    state[State.inValue] = Math.max(0, position);
    if (position < 0) keyspace.arena.i32[entry * 2 + 2]! |= inUseFlag;
    return position < 0;
  }

  #noteSaved(bytes: number): void {
    const state = this.#state;
    if (this.#grownBytes > 0) {
      this.#creditBytes = Math.min(this.#grownBytes, this.#creditBytes + bytes * bytesPerSaved);
      this.#owedBytes -= bytes;
    } else {
      this.#turnSavedBytes += bytes;
      if (state[State.turnKeys]! < this.#keysOfTurn()) state[State.turnKeys]! += keysPerGain;
    }
  }

  /** Goes on to the next slot that has keys, unless the hand is in one. Returns false at the end, and begins anew. */
  #findKeys(): boolean {
    const state = this.#state;
    for (let db = state[State.db]! | 0; db < 2 * this.#keyspace.databaseCount; db++) {
      const isSameDb = db === state[State.db];
      const slot = this.#keyspace.nextUsedSlot(db, isSameDb ? state[State.slot]! | 0 : 0);
      if (slot < 0) continue;
      if (!isSameDb || slot !== state[State.slot]) state[State.position] = 0;
      state[State.db] = db;
      state[State.slot] = slot;
      return true;
    }
    state.fill(0, State.db, State.turnKeys);
    return false;
  }
}
