/**
 * Works through shards' queues for one thread. These are all the rules of who executes what:
 *
 *   1. Whoever holds a shard's lock executes the first part of its queue to its end.
 *   2. A door does so only if the part is known to be short. Anything else it leaves to the shard's worker.
 *   3. A shard that comes to a multi-shard batch stays locked. Whoever brings the last shard there has all the locks,
 *      and rule 2 applies to the coordinator's part.
 *   4. What may serve a client that waits in several shards comes after all earlier work of those shards
 *      (wait-order.ts). Until then the worker keeps the locks, and is parked.
 *   5. Afterwards a worker leaves each shard to the door whose part is next, unless that may be slow. Doors would go
 *      on queueing behind a worker that executed short parts.
 *
 * All queues have the batches in one order, so the oldest batch never waits for a lock that a later one holds.
 */
import { assert } from '../base/assert.ts';
import { partsInRowMax } from '../base/capacities.ts';
import { type Control, Setting } from '../channel/control.ts';
import { requestWord, Trait } from '../channel/records.ts';
import { LockMode, type ShardLocks } from '../channel/shard-locks.ts';
import type { DeferredCalls } from './deferred-calls.ts';
import type { Shard } from './shard.ts';
import type { Part } from './shard-queue.ts';

export interface RunnerParts {
  readonly control: Control;
  readonly deferred: DeferredCalls;
  /** Returns a shard as this thread executes on it. */
  readonly shardAt: (index: number) => Shard;
  /** The same where no other shard is in hand, so that one object may stand for all by turns. */
  readonly aloneAt?: (index: number) => Shard;
  /** Whether this thread, a door, may execute the first part of a shard whose lock it holds. Absent in workers. */
  readonly isShort?: (shard: Shard) => boolean;
}

export class Runner {
  readonly #control: Control;
  readonly #deferred: DeferredCalls;
  readonly #locks: ShardLocks;
  readonly #settings: Float64Array;
  readonly #shardAt: RunnerParts['shardAt'];
  readonly #aloneAt: RunnerParts['shardAt'];
  readonly #isShort: RunnerParts['isShort'];
  /** The shards whose locks this thread holds and has yet to pass on. */
  readonly #held: number[] = [];
  readonly #shardCount: number = 0;
  #partsLeft = 0;
  /** Whether a door has taken the lock before the worker came to its long commands. */
  #wasInterrupted = false;
  /** The shard that the worker has acquired for a multi-shard batch, to which it brings the shard itself; else -1. */
  #arrivingShard = -1;

  constructor({ control, deferred, shardAt, aloneAt = shardAt, isShort }: RunnerParts) {
    this.#control = control;
    this.#deferred = deferred;
    this.#locks = control.locks;
    this.#settings = control.settings;
    this.#shardCount = control.shardCount;
    this.#shardAt = shardAt;
    this.#aloneAt = aloneAt;
    this.#isShort = isShort;
  }

  /**
   * Sees to a shard's queue, unless another thread does. A door calls this for each shard that it has given a part, with
   * no lock held. It waits for a step of background work.
   */
  tryRun(index: number): void {
    const locks = this.#locks;
    const isLocked =
      locks.tryLock(index) ||
      (this.#isShort !== undefined && locks.isInStep(index) && locks.lock(index, LockMode.exclusive));
    if (isLocked) this.release(index);
  }

  /**
   * Takes a shard for its worker, and executes its queue up to the next multi-shard batch or to the end of a slow part.
   * Returns false if the worker has to wait for the lock, or is parked. Else it holds the lock until it calls `release`.
   * `goesOn` says that it has slow work of its own to do before that.
   */
  acquire(index: number, goesOn = false): boolean {
    assert(this.#isShort === undefined, 'only a worker acquires a shard');
    const shard = this.#shardAt(index);
    const isHandedOver = this.#locks.takeHandedOver(index);
    let left = this.#wasInterrupted && !isHandedOver ? 0 : partsInRowMax;
    if (!isHandedOver) {
      if (!this.#locks.tryLockOwn(index)) return false;
    } else if (shard.isMidway) {
      // Rare: a part goes on in its middle.
      shard.resume();
    } else if (shard.queue.peek() && isMultiShard(shard.queue.first)) {
      if (!isItsTurn(shard)) return this.#park(shard);
      if (shard.queue.first.word(requestWord.shardCount) === this.#shardCount) this.#locks.owners.drop(index);
      this.#executeMultiShard(shard, index);
      this.#passOnAll();
      left = 0;
    }
    for (;;) {
      if (shard.isMidway) return this.#park(shard);
      const hasMore =
        goesOn ||
        this.#locks.longCount(index, false) > 0 ||
        (left > 0 ? this.#isNextAlone(shard) : this.isNextForWorker(index));
      if (hasMore && this.#deferred.hasWakeUps && !this.#wakeUnlocked(index)) return false;
      if (left === 0 || !this.#isNextAlone(shard)) break;
      const { first } = shard.queue;
      this.#locks.setMayBeSlow(index, mayBeSlow(first));
      left = endsTurn(first) ? 0 : left - 1;
      shard.executeFirst();
    }
    this.#wasInterrupted = false;
    if (left === partsInRowMax) this.#arrivingShard = index;
    shard.takeOver();
    return true;
  }

  /** Whether no door would execute the first part of a shard whose lock this worker holds. */
  isNextForWorker(index: number): boolean {
    const shard = this.#shardAt(index);
    return shard.peek() && !this.#isForItsDoor(shard);
  }

  /** Gives a lock up, after this thread has done what it may for the shard's queue. */
  release(index: number): void {
    this.#held.push(index);
    this.#passOnAll();
    this.#arrivingShard = -1;
  }

  /** Gives a shard's worker the locks of the batch that is first in the queue, which this thread holds. */
  handOver(index: number, shardCount: number): void {
    if (shardCount === 1) this.#locks.handOver(index);
    else this.#handOver(this.#shardAt(index), shardCount);
  }

  /** Wakes other threads before a worker goes on with what may be slow. Returns whether it has its lock again. */
  #wakeUnlocked(index: number): boolean {
    this.#locks.setMayBeSlow(index, false);
    this.#locks.unlock(index);
    this.#deferred.flush();
    this.#wasInterrupted = !this.#locks.tryLockOwn(index);
    return !this.#wasInterrupted;
  }

  #passOnAll(): void {
    this.#partsLeft = partsInRowMax;
    while (this.#held.length > 0) this.#passOn(this.#held.pop()!);
  }

  #passOn(index: number): void {
    const locks = this.#locks;
    const shard = this.#aloneAt(index);
    const { queue } = shard;
    locks.setMayBeSlow(index, false);
    while (!locks.isWanted(index)) {
      if (!shard.peek()) {
        locks.unlock(index);
        // Whoever has added a part meanwhile may have found the shard locked.
        if (queue.isEmpty || !locks.tryLock(index)) return;
      } else if (this.#waitsForLong(index, queue.first)) {
        break;
      } else if (index !== this.#arrivingShard && this.#isForItsDoor(shard)) {
        return this.#handBack(index, queue.first.door);
      } else if (isMultiShard(queue.first)) {
        if (!this.#arrive(shard)) return;
      } else if (this.#mayExecute(shard) && shard.waitOrder.allowsPart(queue.first)) {
        shard.executeFirst();
      } else {
        locks.setMayBeSlow(index, mayBeSlow(queue.first));
        break;
      }
    }
    locks.leaveToWorker(index);
  }

  #isForItsDoor(shard: Shard): boolean {
    if (this.#isShort !== undefined || this.#control.stopping) return false;
    return (shard.queue.first.traits & (Trait.slow | Trait.routed)) === 0 && shard.hasRoomForEffects(0);
  }

  #handBack(index: number, door: number): void {
    this.#locks.unlock(index);
    this.#control.noteReplies(door, index);
    this.#deferred.wake(door);
  }

  #park(shard: Shard): false {
    // Rare: a worker is parked behind the earlier work of other shards.
    this.#locks.park(shard.index);
    // Rare: a worker may go on at the moment that it parks.
    if (shard.isMidway ? shard.mayResume : isItsTurn(shard)) this.#locks.resume(shard.index);
    return false;
  }

  #isNextAlone(shard: Shard): boolean {
    const { queue, index } = shard;
    return shard.peek() && !isMultiShard(queue.first) && !this.#waitsForLong(index, queue.first);
  }

  #mayExecute(shard: Shard): boolean {
    return this.#isShort !== undefined && this.#partsLeft-- > 0 && this.#isShort(shard);
  }

  /** Whether a part needs the long commands before it done, as each step of an exclusive transaction does. */
  #waitsForLong(index: number, { traits }: Part): boolean {
    if (this.#locks.longCount(index, false) === 0) return false;
    if ((traits & Trait.behindLong) !== 0 || this.#settings[Setting.loneTransaction] === 1) return true;
    return (traits & Trait.behindLongWrites) !== 0 && this.#locks.longCount(index, true) > 0;
  }

  /** Brings a shard to a multi-shard batch. Returns true if that is executed, and the lock is still this thread's. */
  #arrive(shard: Shard): boolean {
    const { first } = shard.queue;
    const coordinator = this.#shardAt(first.word(requestWord.coordinator));
    const count = first.word(requestWord.shardCount);
    const arrivals = first.word(requestWord.coordinatorRecord) + requestWord.arrivals;
    // No door may sleep for this lock, since it may be the one that has to bring another shard.
    this.#locks.markSlow(shard.index);
    if (Atomics.add(coordinator.queue.lanes[first.door]!.requests.i32, arrivals, 1) + 1 < count) return false;
    const mayExecute = this.#mayExecuteAll(first, count) && isItsTurn(coordinator);
    if (mayExecute) this.#executeMultiShard(coordinator, shard.index);
    else this.#handOver(coordinator, count);
    return mayExecute;
  }

  #handOver({ queue, index }: Shard, count: number): void {
    queue.peek();
    for (let i = 0; i < count; i++) this.#locks.markSlow(queue.first.word(requestWord.shards + i));
    // Nothing runs beside a batch over all shards, so the first worker is free. Another would have to compile scripts.
    // Rare: a batch over all shards is handed to a worker.
    if (count === this.#shardCount) this.#locks.owners.holdFor(index, 0);
    else if (mayBeSlow(queue.first))
      for (let i = 0; i < count; i++) this.#locks.setMayBeSlow(queue.first.word(requestWord.shards + i), true);
    this.#locks.handOver(index);
  }

  #mayExecuteAll(part: Part, count: number): boolean {
    for (let i = 0; i < count; i++) {
      const shard = this.#shardAt(part.word(requestWord.shards + i));
      shard.queue.peek();
      if (!this.#mayExecute(shard)) return false;
    }
    return true;
  }

  /** All locks but that of shard `kept` are passed on later. */
  #executeMultiShard(coordinator: Shard, kept: number): void {
    const { first } = coordinator.queue;
    const count = first.word(requestWord.shardCount);
    const held = this.#held;
    const from = held.length;
    for (let i = 0; i < count; i++) held.push(first.word(requestWord.shards + i));
    for (let i = from; i < held.length; i++) {
      const shard = this.#shardAt(held[i]!);
      shard.queue.peek();
      assert(shard.queue.first.place === first.place, 'a multi-shard batch is first in the queues of all its shards');
      shard.queue.take();
      shard.begin(shard.queue.first);
    }
    coordinator.executeMultiShard();
    for (let i = from; i < held.length; i++) if (held[i] !== coordinator.index) this.#shardAt(held[i]!).end();
    for (let i = from; i < held.length; i++) this.#shardAt(held[i]!).queue.pop();
    held[held.indexOf(kept, from)] = held.at(-1)!;
    held.pop();
  }
}

function isMultiShard({ traits }: Part): boolean {
  return (traits & Trait.multiShard) !== 0;
}

/** Whether the multi-shard batch of a coordinator, whose locks this thread has, need not wait for other shards. */
function isItsTurn({ queue, waitOrder }: Shard): boolean {
  return waitOrder.allowsMultiShard(queue.first);
}

/** Whether doors and other shards get their turn behind a part. A long command is only set aside at first. */
function endsTurn(part: Part): boolean {
  return (part.traits & Trait.order) !== 0 || (mayBeSlow(part) && (part.traits & Trait.long) === 0);
}

function mayBeSlow({ traits }: Part): boolean {
  return (traits & (Trait.slow | Trait.weighed)) !== 0 && (traits & (Trait.order | Trait.routed)) === 0;
}
