/**
 * Compresses the keys of a shard that have been idle for value-compression-idle, or for a multiple of that while many
 * values come back. A worker takes a turn of the sweep (key-sweep.ts) a few times within the idle time. It looks at
 * some keys, and goes on for as long as it finds work.
 */
import type { Step } from '../base/step.ts';
import { type Control, Setting } from '../channel/control.ts';
import { clocksReads, secondsIdle } from '../commands/call/clock-after-use.ts';
import { accessClock, isCompressed, wasReadFlag } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { rootWord } from '../memory/root-words.ts';
import { type CompressionMode, mayShrink, worthyPrefix } from '../persistence/compress-value.ts';
import { compressionModeOf } from './compression-mode.ts';
import { type SweepGoal, sweepKeys, sweptKeyCount } from './key-sweep.ts';

/** Float64 values in the arena's root words. */
const State = {
  /** The keys that the running turn may still look at, and when the last one ended. */
  turnKeys: 0,
  turnEndMs: 1,
  /** The keys that turns have seen since one had a value to compress, now or later, and the shard's memory since. */
  quietKeys: 2,
  quietBytes: 3,
  /** How often the idle time has been doubled, when that was decided, and the count of decompressions then. */
  doublings: 4,
  decidedMs: 5,
  decompressions: 6,
  end: 7,
} as const;
const stateWord = rootWord('idleCompressionState', 2 * State.end);

/** Turns come four times in the idle time. Those of all shards look at so many keys a millisecond, in 0.1% of it. */
const [pauseShare, pauseMsMin, keysPerMs] = [1 / 4, 1000, 10];
/** A turn may look at so many more keys for each that it compresses. */
const keysPerGain = 128;
/** A shard that seems unchanged since a whole round without work is left alone for so long. */
const quietMs = 600_000;
/** The idle time doubles if within it this share of the keys comes back, and at least so many. Otherwise it halves. */
const [returnedShareMax, returnedCountMin, doublingsMax] = [1 / 100, 256, 4];
/** Free pages go back to the system at once when a turn has saved this share of the shard. */
const shrunkShareMin = 1 / 32;

export class IdleCompression implements SweepGoal {
  mode: CompressionMode;
  readonly #keyspace: Keyspace;
  readonly #control: Control;
  readonly #clock: { now(): number };
  readonly #onShrunk: (() => void) | undefined;
  readonly #state: Float64Array;
  readonly #now = { countedFromMs: 0 };
  #step: Step | undefined;
  #keysOfTurn = 0;
  #turnSavedBytes = 0;

  /** `onShrunk` is called when turns have freed so much that the pages will hardly be needed again soon. */
  constructor(keyspace: Keyspace, control: Control, clock: { now(): number }, onShrunk?: () => void) {
    const { arena } = keyspace;
    const first = (arena.rootIndex + stateWord) / 2;
    this.mode = compressionModeOf(control, false);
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
    const keyCount = restedMs < this.#pauseMs() ? 0 : sweptKeyCount(this.#keyspace);
    const isQuiet = state[State.quietKeys]! >= keyCount && state[State.quietBytes] === this.#keyspace.arena.usedBytes;
    return keyCount > 0 && (!isQuiet || restedMs >= quietMs);
  }

  /** Goes on for a step if that is due. Returns whether there is more to do. */
  step(step: Step): boolean {
    if (!this.isDue) return false;
    const state = this.#state;
    const { arena } = this.#keyspace;
    const { usedBytes } = arena;
    const keyCount = sweptKeyCount(this.#keyspace);
    this.mode = compressionModeOf(this.#control, false);
    this.#step = step;
    this.#now.countedFromMs = this.#clock.now();
    this.#keysOfTurn = Math.min(keyCount, Math.ceil((this.#pauseMs() * keysPerMs) / this.#control.shardCount));
    this.#adaptIdleTime(keyCount);
    if (state[State.turnKeys]! <= 0) state[State.turnKeys] = this.#keysOfTurn;
    if (state[State.quietBytes] !== usedBytes) state[State.quietKeys] = 0;
    if (!sweepKeys(this.#keyspace, this)) state[State.turnKeys] = 0;
    state[State.quietBytes] = arena.usedBytes;
    state[State.turnEndMs] = this.#clock.now();
    this.#turnSavedBytes += usedBytes - arena.usedBytes;
    if (this.#turnSavedBytes > arena.usedBytes * shrunkShareMin) this.#onShrunk?.();
    if (state[State.turnKeys]! > 0) return true;
    this.#turnSavedBytes = 0;
    return false;
  }

  get isOver(): boolean {
    return this.#state[State.turnKeys]! <= 0 || this.#step!.isOver;
  }

  takes(db: number, entry: number): boolean {
    const keyspace = this.#keyspace;
    const { arena } = keyspace;
    const state = this.#state;
    const isForced = this.mode.isForced === true;
    const isIdle = secondsIdle(this.#control, db, accessClock(arena, entry), this.#now) >= this.#idleSeconds();
    const mayBeRead = this.#hasUnclockedReads(db);
    if (isIdle && mayBeRead && isCompressed(arena, entry)) keyspace.compressed.forgetReads(entry);
    if (!mayShrink(keyspace, entry, isForced) && worthyPrefix(keyspace, entry, isForced) < 0) return false;
    state[State.quietKeys] = -keysPerGain;
    if (!isIdle && !isForced) return false;
    const wasRead = (arena.i32[entry * 2 + 2]! & wasReadFlag) !== 0;
    arena.i32[entry * 2 + 2]! &= ~wasReadFlag;
    if (wasRead && mayBeRead) return false;
    if (state[State.turnKeys]! < this.#keysOfTurn) state[State.turnKeys]! += keysPerGain;
    return true;
  }

  passed(keyCount: number): void {
    this.#state[State.turnKeys]! -= keyCount;
    this.#state[State.quietKeys]! += keyCount;
  }

  #idleSeconds(): number {
    return this.#control.settings[Setting.compressionIdleSeconds]! * (1 << this.#state[State.doublings]!);
  }

  #pauseMs(): number {
    return Math.max(pauseMsMin, this.#control.settings[Setting.compressionIdleSeconds]! * 1000 * pauseShare);
  }

  #adaptIdleTime(keyCount: number): void {
    const state = this.#state;
    const { countedFromMs: nowMs } = this.#now;
    if (Math.abs(nowMs - state[State.decidedMs]!) < this.#idleSeconds() * 1000) return;
    const decompressions = this.#keyspace.compressed.figure('decompressions');
    const returnedCount = decompressions - state[State.decompressions]!;
    const change = returnedCount > Math.max(returnedCountMin, keyCount * returnedShareMax) ? 1 : -1;
    state[State.doublings] = Math.min(doublingsMax, Math.max(0, state[State.doublings]! + change));
    state[State.decidedMs] = nowMs;
    state[State.decompressions] = decompressions;
  }

  /** Whether reads may leave only a mark or a count, and no time: those under LRM, and those of queries. */
  #hasUnclockedReads(db: number): boolean {
    return !clocksReads(this.#control, db) || (db === 0 && !this.#control.definitions.isEmpty);
  }
}
