/**
 * The readers-writer lock of each shard. Only its exclusive holder changes the shard or takes parts from its queue.
 *
 * A door waits for a short holder: it spins, then sleeps, and gives up after `sleepMs`. The first waiter reserves the
 * lock, so later arrivals cannot starve it. No door waits for a holder that is marked slow, as a worker with commands
 * is. Such a worker never blocks: it sets `wanted`, which keeps all others out, and is woken when the lock is free.
 * For a step of background work a worker locks as a door does, and unlocks once the lock is reserved.
 *
 * A thread that queues a part and finds the lock taken goes on. So whoever unlocks has to look at the queue afterwards.
 *
 * The state of a lock is one word, and every decision rests on an atomic read of it.
 */
import { assert } from '../base/assert.ts';
import type { Layout } from './layout.ts';
import { readFence, spinWhile } from './memory-order.ts';
import { NodeLock } from './node-lock.ts';
import { ShardOwners } from './shard-owners.ts';

const exclusive = 1;
/** The holder may take long. The mark ends with its hold. */
const slow = 2;
/** The shard's worker gets the lock next. */
const wanted = 4;
/** A waiting door gets the lock next, unless the worker wants it. */
const reserved = 8;
/** Doors sleep on the word. */
const sleepers = 16;
/** The lock is held for the worker, which has yet to take it over. */
const handedOver = 32;
/** The worker holds the lock, and sleeps until other shards have caught up (shard/wait-order.ts). */
const parked = 64;
/** The bits from here on count the readers. */
const oneReader = 128;
const holders = exclusive | -oneReader;

/** Each mode is the number that its holder adds to the word. */
export const LockMode = { exclusive, shared: oneReader } as const;
export type LockMode = (typeof LockMode)[keyof typeof LockMode];

/** About as long as it takes to sleep and be woken: some tens of microseconds. */
const spinsMax = 1000;
/** Longer than short work takes (shard/work-bound.ts). A holder that exceeds this is marked slow. */
const sleepMs = 2;
/** A step ends for its waiter, unless it is preempted or compiled. To queue commands meanwhile would cost more. */
const sleepForStepMs = 20;
/** A waiter that is woken this often without getting the lock gives up. */
const sleepsMax = 8;

/** Each lock has a cache line to itself and its readers' flags (shard/shard-flags.ts). */
const lineWords = 16;
const flagsWord = 1;
const stepsWord = 2;
const timeWord = 3;
const versionWord = 4;

export class ShardLocks {
  readonly owners: ShardOwners;
  readonly node: NodeLock;
  readonly #words: Int32Array;
  readonly #parkedCount: Int32Array;
  readonly #longCommands: Int32Array;
  readonly #longWrites: Int32Array;
  /** Hints by shard, which doors read in each turn. See the methods of the same names. */
  readonly #busySinceMs: Float64Array;
  readonly #mayBeSlow: Int32Array;
  readonly #slowCounts: Int32Array;

  constructor(layout: Layout, shardCount: number, hasQueuedParts: (shard: number) => boolean) {
    this.#words = layout.words(shardCount * lineWords);
    this.#parkedCount = layout.words(1);
    this.#longCommands = layout.words(shardCount);
    this.#longWrites = layout.words(shardCount);
    this.#busySinceMs = layout.floats(shardCount);
    this.#mayBeSlow = layout.words(shardCount);
    this.#slowCounts = layout.words(shardCount);
    this.owners = new ShardOwners(layout, shardCount);
    const unlockShards = (): void => {
      for (let shard = shardCount - 1; shard >= 0; shard--) this.unlock(shard);
    };
    this.node = new NodeLock(layout, unlockShards, () => {
      for (let shard = 0; shard < shardCount; shard++) if (hasQueuedParts(shard)) this.owners.call(shard);
    });
  }

  /** Takes the lock, unless it is held in a conflicting mode or another thread waits for it. */
  tryLock(shard: number, mode: LockMode = exclusive): boolean {
    if (this.#tryLock(shard, mode)) return true;
    this.node.revoke();
    return this.#tryLock(shard, mode);
  }

  #tryLock(shard: number, mode: LockMode): boolean {
    const obstacles = conflictsOf(mode) | wanted | reserved;
    for (let state = 0; (state & obstacles) === 0;) {
      const found = Atomics.compareExchange(this.#words, shard * lineWords, state, state + mode);
      if (found === state) return true;
      state = found;
    }
    return false;
  }

  /** Waits for the lock. Returns false if its holder is slow. Doors that hold other locks wait in ascending order. */
  lock(shard: number, mode: LockMode): boolean {
    const at = shard * lineWords;
    let reservation = 0;
    for (let spinsLeft = spinsMax, sleepsLeft = sleepsMax; ;) {
      this.node.revoke();
      const state = this.#state(shard);
      if ((state & (conflictsOf(mode) | wanted | (reserved - reservation))) === 0) {
        if (this.#replace(shard, state, state - reservation + mode)) return true;
      } else if ((state & (slow | wanted)) !== 0 || sleepsLeft === 0) {
        if (reservation === 0 || this.#replace(shard, state, state - reservation)) return false;
      } else if ((state & reserved) === 0) {
        if (this.#replace(shard, state, state | reserved)) reservation = reserved;
      } else if (spinsLeft > 0) {
        spinsLeft = spinWhile(this.#words, at, state, spinsLeft);
      } else if (Atomics.compareExchange(this.#words, at, state, state | sleepers) === state) {
        sleepsLeft--;
        const timeoutMs = this.isInStep(shard) ? sleepForStepMs : sleepMs;
        // Rare: a door gives up on the preempted holder of a shard's lock.
        if (Atomics.wait(this.#words, at, state | sleepers, timeoutMs) === 'timed-out') {
          this.#replace(shard, state | sleepers, state | slow);
          sleepsLeft = 0;
        }
      }
    }
  }

  /** An exclusive holder that knows the shard's flags leaves them to the next. */
  unlock(shard: number, mode: LockMode = exclusive, flags = 0): void {
    if (mode === exclusive) {
      this.setReadersFlags(shard, flags);
      this.fence();
      this.#words[shard * lineWords + versionWord]! += 1;
    }
    for (let state: number = mode; ;) {
      const isLast = (state & holders) === mode;
      const next = isLast ? state & (wanted | reserved) : state - mode;
      const found = Atomics.compareExchange(this.#words, shard * lineWords, state, next);
      if (found === state) return isLast ? this.#wakeWaiters(shard, state) : undefined;
      assert((found & holders) !== 0 && (found & exclusive) === (mode & exclusive), 'a lock is unlocked by its holder');
      state = found;
    }
  }

  /** Unlocks a shard so that its worker has it next. */
  leaveToWorker(shard: number): void {
    this.#update(shard, wanted, 0);
    this.unlock(shard);
  }

  /** Has doors queue their commands instead of waiting, until the caller's hold ends. */
  markSlow(shard: number): void {
    this.#update(shard, slow, 0);
  }

  /** Whether a door would not wait for the lock. */
  isSlow(shard: number): boolean {
    return (this.#state(shard) & (slow | wanted)) !== 0;
  }

  isWanted(shard: number): boolean {
    return (this.#state(shard) & wanted) !== 0;
  }

  /** Whether another thread waits for the lock. */
  isAwaited(shard: number): boolean {
    return (this.#state(shard) & (reserved | wanted)) !== 0;
  }

  /** Counts the workers that hold the lock for background work, or are about to. */
  countStep(shard: number, change: number): void {
    Atomics.add(this.#words, shard * lineWords + stepsWord, change);
  }

  isInStep(shard: number): boolean {
    return Atomics.load(this.#words, shard * lineWords + stepsWord) > 0;
  }

  /** Whether a running thread holds the lock. */
  isHeld(shard: number): boolean {
    const state = this.#state(shard);
    return (state & holders) !== 0 && (state & (handedOver | parked)) === 0;
  }

  /** Names the state of a lock, for the log. */
  describe(shard: number): string {
    const state = this.#state(shard);
    const bits = Object.entries({ exclusive, shared: -oneReader, slow, wanted, reserved, handedOver, parked });
    return bits.flatMap(([name, bit]) => ((state & bit) === 0 ? [] : name)).join('+') || 'free';
  }

  /** Gives the coordinator's worker all locks of the multi-shard batch that is first in its queue. */
  handOver(coordinator: number): void {
    this.#update(coordinator, handedOver | slow, 0);
    this.owners.call(coordinator);
  }

  /** Has the workers of all parked shards check again whether they may go on. */
  resumeParked(): void {
    if (Atomics.load(this.#parkedCount, 0) === 0) return;
    for (let shard = 0; shard < this.#slowCounts.length; shard++) this.resume(shard);
  }

  resume(shard: number): void {
    for (let state = this.#state(shard); (state & parked) !== 0; state = this.#state(shard)) {
      if (!this.#replace(shard, state, state - parked + handedOver)) continue;
      Atomics.sub(this.#parkedCount, 0, 1);
      return this.owners.call(shard);
    }
    return undefined;
  }

  // The shard's worker.

  /** Takes the lock. If it is held, the worker is woken once it is free or handed over. */
  tryLockOwn(shard: number): boolean {
    this.node.revoke();
    for (;;) {
      const state = this.#state(shard);
      const isFree = (state & holders) === 0;
      if (!this.#replace(shard, state, isFree ? (state & ~wanted) | exclusive | slow : state | wanted)) continue;
      // A script may have taken all shards since the first call.
      if (!isFree) this.node.revoke();
      return isFree;
    }
  }

  /** Takes the lock if it has been handed over. */
  takeHandedOver(shard: number): boolean {
    if ((this.#state(shard) & handedOver) === 0) return false;
    this.#update(shard, 0, handedOver | wanted);
    return true;
  }

  /** Keeps the lock until somebody calls `resume`. The worker has to check its condition once more afterwards. */
  park(shard: number): void {
    Atomics.add(this.#parkedCount, 0, 1);
    this.#update(shard, parked, 0);
  }

  /** Whether the lock has been handed over, or is free and the worker wants it or `hasWork`. */
  isWorkersTurn(shard: number, hasWork: boolean): boolean {
    if (hasWork) this.node.revoke();
    const state = this.#state(shard);
    return (state & handedOver) !== 0 || ((state & holders) === 0 && (hasWork || (state & wanted) !== 0));
  }

  // Hints about a shard's load. A stale one only changes which batch a command joins.

  /** Returns the time at which the worker began its current part; 0 if there is none. */
  busySinceMs(shard: number): number {
    return this.#busySinceMs[shard]!;
  }

  setBusySince(shard: number, ms: number): void {
    this.#busySinceMs[shard] = ms;
  }

  /** Whether a worker executes commands, in a step that began before the uptime `beforeMs`. */
  isStuck(worker: number, beforeMs: number): boolean {
    return (this.owners.sinceMs(worker) || Infinity) < beforeMs && this.busySinceMs(this.owners.shardOf(worker)) !== 0;
  }

  /** Whether the worker executes a part that may be slow, or has one in its queue. */
  mayBeSlow(shard: number): boolean {
    return this.#mayBeSlow[shard] === 1 || this.#slowCounts[shard] !== 0;
  }

  setMayBeSlow(shard: number, mayBeSlow: boolean): void {
    if (this.#mayBeSlow[shard] !== Number(mayBeSlow)) this.#mayBeSlow[shard] = Number(mayBeSlow);
  }

  /** Counts the queued parts with slow commands that are not answered. */
  countSlow(shard: number, change: number): void {
    Atomics.add(this.#slowCounts, shard, change);
  }

  /**
   * Counts the exclusive holds that have ended. What a thread has read without the lock, behind this and `fence`, still
   * holds if it finds the same count under the lock.
   */
  versionOf(shard: number): number {
    return this.#words[shard * lineWords + versionWord]!;
  }

  /** Orders the plain reads, and the plain writes, on its two sides. x64 does that by itself. */
  fence(): void {
    readFence();
  }

  // Words that the lock guards.

  readersFlags(shard: number): number {
    return this.#words[shard * lineWords + flagsWord]!;
  }

  /** Readers may race here, since each one's word is right. */
  setReadersFlags(shard: number, flags: number): void {
    this.#words[shard * lineWords + flagsWord] = flags;
  }

  /** Notes the time of a command, as the low 32 bits of its milliseconds. Returns false if an earlier command had a later one. */
  advanceTime(shard: number, shortTime: number): boolean {
    const passedMs = (shortTime - this.#words[shard * lineWords + timeWord]!) | 0;
    if (passedMs > 0) this.setTime(shard, shortTime);
    return passedMs >= 0;
  }

  setTime(shard: number, shortTime: number): void {
    this.#words[shard * lineWords + timeWord] = shortTime;
  }

  /** Returns the number of long commands that the worker has suspended, or of the writes among them. */
  longCount(shard: number, onlyWrites: boolean): number {
    return (onlyWrites ? this.#longWrites : this.#longCommands)[shard]!;
  }

  countLong(shard: number, writes: boolean, change: number): void {
    this.#longCommands[shard]! += change;
    if (writes) this.#longWrites[shard]! += change;
  }

  #state(shard: number): number {
    return Atomics.load(this.#words, shard * lineWords);
  }

  #wakeWaiters(shard: number, state: number): void {
    if ((state & sleepers) !== 0) Atomics.notify(this.#words, shard * lineWords);
    if ((state & wanted) !== 0) this.owners.call(shard);
  }

  #update(shard: number, setBits: number, clearedBits: number): void {
    let state: number;
    do state = this.#state(shard);
    while (!this.#replace(shard, state, (state & ~clearedBits) | setBits));
  }

  /** Replaces the state unless it has changed, and has sleeping doors read the new one. */
  #replace(shard: number, state: number, next: number): boolean {
    if (Atomics.compareExchange(this.#words, shard * lineWords, state, next & ~sleepers) !== state) return false;
    this.#wakeWaiters(shard, state & sleepers);
    return true;
  }
}

function conflictsOf(mode: LockMode): number {
  return mode === exclusive ? holders : exclusive;
}
