/**
 * The lock of each shard. Only the holder of the lock touches a shard's memory or takes parts from its queue.
 *
 * Nobody blocks on a lock. A door that does not get it goes on, since the holder looks at the queue again after it has unlocked. The worker
 * says that it wants the lock and sleeps: nobody else takes the lock from then on, and the holder wakes the worker when it unlocks.
 *
 *   one line of int32 words a shard:
 *     [0] Lock   [1] 1 while the worker wants it   [2] long commands that are not done   [3] those of them that write
 *   then a line with the number of shards that are parked
 *   then two float64 a shard, which all doors read in each turn: [0] since when its worker executes a part, or 0   [1] 1 while it has one that may be slow
 *   then a word a shard: the parts with slow commands that doors have queued, and had no answer to
 *   then the shards' owners
 */
import { assert } from '../base/assert.ts';
import type { Layout } from './layout.ts';
import { readFence } from './memory-order.ts';
import { ShardOwners } from './shard-owners.ts';

const Lock = {
  free: 0,
  held: 1,
  /** All shards of a joint batch have come to it, and this shard's worker is to execute it. Or the worker is to go on after `parked`. */
  handedOver: 2,
  /** The worker has the lock, and sleeps until other shards have got further. */
  parked: 3,
} as const;

const lineWords = 16;
const Word = { lock: 0, wanted: 1, long: 2, longWrites: 3 } as const;

export class ShardLocks {
  readonly owners: ShardOwners;
  readonly #i32: Int32Array;
  readonly #busySince: Float64Array;
  readonly #slowCounts: Int32Array;
  readonly #shardCount: number = 0;
  readonly #parkedWord: number = 0;

  constructor(layout: Layout, shardCount: number) {
    this.#i32 = layout.words((shardCount + 1) * lineWords);
    this.#busySince = layout.floats(shardCount * 2);
    this.#slowCounts = layout.words(shardCount);
    this.owners = new ShardOwners(layout, shardCount);
    this.#shardCount = shardCount;
    this.#parkedWord = shardCount * lineWords;
  }

  // Any thread.

  /** Takes the lock, unless it is held or the shard's worker wants it. A wish that the plain read misses is seen by `unlock`. */
  tryLock(shard: number): boolean {
    return this.#i32[shard * lineWords + Word.wanted] === 0 && this.#change(shard, Lock.free);
  }

  isWanted(shard: number): boolean {
    return Atomics.load(this.#i32, shard * lineWords + Word.wanted) === 1;
  }

  /** No read that follows is done before the lock is free. */
  unlock(shard: number): void {
    this.#giveUp(shard, Lock.free);
    readFence();
    if (this.#i32[shard * lineWords + Word.wanted] === 1) this.owners.call(shard);
  }

  /** Unlocks a shard so that its worker has it next. */
  leaveToWorker(shard: number): void {
    Atomics.store(this.#i32, shard * lineWords + Word.wanted, 1);
    this.unlock(shard);
  }

  /** Gives the coordinator's worker all locks of the joint batch that is first in its queue. */
  handOver(coordinator: number): void {
    this.#giveUp(coordinator, Lock.handedOver);
    this.owners.call(coordinator);
  }

  /** Has the workers of all parked shards look again whether they may go on. */
  resumeParked(): void {
    if (Atomics.load(this.#i32, this.#parkedWord) > 0) for (let shard = 0; shard < this.#shardCount; shard++) this.resume(shard);
  }

  resume(shard: number): void {
    const lock = shard * lineWords + Word.lock;
    if (Atomics.load(this.#i32, lock) !== Lock.parked || Atomics.compareExchange(this.#i32, lock, Lock.parked, Lock.handedOver) !== Lock.parked) return;
    Atomics.sub(this.#i32, this.#parkedWord, 1);
    this.owners.call(shard);
  }

  /** Returns the time at which the worker has begun the part that it executes; 0 if there is none. */
  busySinceMs(shard: number): number {
    return this.#busySince[shard * 2]!;
  }

  /** Whether a worker executes commands, in a step that has begun before an uptime. */
  isStuck(worker: number, beforeMs: number): boolean {
    return (this.owners.sinceMs(worker) || Infinity) < beforeMs && this.busySinceMs(this.owners.shardOf(worker)) !== 0;
  }

  /** Whether the worker executes a part that may be slow, or has one in its queue. */
  mayBeSlow(shard: number): boolean {
    return this.#busySince[shard * 2 + 1] === 1 || this.#slowCounts[shard] !== 0;
  }

  countSlow(shard: number, change: number): void {
    Atomics.add(this.#slowCounts, shard, change);
  }

  // The holder of the lock.

  /** Whether some thread holds the lock. */
  isHeld(shard: number): boolean {
    return this.#i32[shard * lineWords + Word.lock] === Lock.held;
  }

  setMayBeSlow(shard: number, mayBeSlow: boolean): void {
    if (this.#busySince[shard * 2 + 1] !== Number(mayBeSlow)) this.#busySince[shard * 2 + 1] = Number(mayBeSlow);
  }

  setBusySince(shard: number, ms: number): void {
    this.#busySince[shard * 2] = ms;
  }

  /** Returns the number of long commands that the worker has put off, or of those among them that write. */
  longCount(shard: number, onlyWrites: boolean): number {
    return this.#i32[shard * lineWords + (onlyWrites ? Word.longWrites : Word.long)]!;
  }

  countLong(shard: number, writes: boolean, change: number): void {
    this.#i32[shard * lineWords + Word.long]! += change;
    if (writes) this.#i32[shard * lineWords + Word.longWrites]! += change;
  }

  // The shard's worker.

  /** Takes the locks that were handed over, if there are any. */
  takeHandedOver(shard: number): boolean {
    if (!this.#change(shard, Lock.handedOver)) return false;
    Atomics.store(this.#i32, shard * lineWords + Word.wanted, 0);
    return true;
  }

  /** Keeps the lock until somebody calls `resume`. The worker has to look once more at what it waits for. */
  park(shard: number): void {
    Atomics.add(this.#i32, this.#parkedWord, 1);
    this.#giveUp(shard, Lock.parked);
  }

  /** Takes the lock. If it is held, the worker is woken once it is free or handed over. */
  tryLockOwn(shard: number): boolean {
    const wanted = shard * lineWords + Word.wanted;
    Atomics.store(this.#i32, wanted, 1);
    if (!this.#change(shard, Lock.free)) return false;
    Atomics.store(this.#i32, wanted, 0);
    return true;
  }

  /** Whether the worker has been given the shard, or can have it and `hasWork`. */
  isWorkersTurn(shard: number, hasWork: boolean): boolean {
    const lock = Atomics.load(this.#i32, shard * lineWords + Word.lock);
    return lock === Lock.handedOver || (lock === Lock.free && (hasWork || this.isWanted(shard)));
  }

  #giveUp(shard: number, to: number): void {
    const before = Atomics.exchange(this.#i32, shard * lineWords + Word.lock, to);
    assert(before === Lock.held, 'only a lock that is held is given up');
  }

  #change(shard: number, from: number): boolean {
    return Atomics.compareExchange(this.#i32, shard * lineWords + Word.lock, from, Lock.held) === from;
  }
}
