/**
 * Works through shards' queues for one thread. These are all the rules of who executes what:
 *
 *   1. Whoever holds a shard's lock executes the first part of its queue to its end.
 *   2. A door does so only if the part is known to be short. Anything else it leaves to the shard's worker.
 *   3. A shard that comes to a joint batch stays locked. Whoever brings the last shard there has all the locks. A door executes the batch if it
 *      is short, and the worker of one of its shards if nothing in it is slow. Else the worker of its coordinator does.
 *   4. What may serve a client that waits in several shards comes after all earlier work of those shards (wait-order.ts). Until then the
 *      worker keeps the locks, and is parked.
 *   5. After a joint batch a worker leaves the other shards to the door threads whose parts are next, unless those may be slow.
 *
 * All queues have the batches in one order, so the oldest batch never waits for a lock that a later one holds.
 */
import { assert } from '../base/assert.ts';
import { type Control, Setting } from '../channel/control.ts';
import { requestWord, Trait } from '../channel/records.ts';
import type { ShardLocks } from '../channel/shard-locks.ts';
import type { Shard } from './shard.ts';
import type { Part } from './shard-queue.ts';

/** The most parts that a thread executes before it sees to its other work. */
const partsMax = 256;

export interface RunnerParts {
  readonly control: Control;
  /** Returns a shard as this thread executes on it. */
  readonly shardAt: (index: number) => Shard;
  /** The same where no other shard is in hand, so that one object may stand for all by turns. */
  readonly aloneAt?: (index: number) => Shard;
  /** The shard whose worker this thread is. Absent in doors. */
  readonly own?: number;
  /** Whether this thread, a door, may execute the first part of a shard whose lock it holds. Absent in workers. */
  readonly isShort?: (shard: Shard) => boolean;
}

export class Runner {
  readonly #control: Control;
  readonly #locks: ShardLocks;
  readonly #settings: Float64Array;
  readonly #shardAt: RunnerParts['shardAt'];
  readonly #aloneAt: RunnerParts['shardAt'];
  readonly #own: number | undefined;
  readonly #isShort: RunnerParts['isShort'];
  /** The shards whose locks this thread holds and has yet to pass on. */
  readonly #held: number[] = [];
  readonly #shardCount: number = 0;
  #partsLeft = 0;

  constructor({ control, shardAt, aloneAt = shardAt, own, isShort }: RunnerParts) {
    this.#control = control;
    this.#locks = control.locks;
    this.#settings = control.settings;
    this.#shardCount = control.shardCount;
    this.#shardAt = shardAt;
    this.#aloneAt = aloneAt;
    this.#own = own;
    this.#isShort = isShort;
  }

  /** Sees to a shard's queue, unless another thread does. Doors call this for each shard to which they have given a part. */
  tryRun(index: number): void {
    if (this.#locks.tryLock(index)) this.release(index);
  }

  /**
   * Takes a shard for its worker, and executes its queue up to the next joint batch. Returns false if the worker has to wait for the lock, or is
   * parked. Else it holds the lock until it calls `release`.
   */
  acquire(index: number): boolean {
    assert(this.#isShort === undefined, 'only a worker acquires a shard');
    const shard = this.#shardAt(index);
    if (!this.#locks.takeHandedOver(index)) {
      if (!this.#locks.tryLockOwn(index)) return false;
    } else if (shard.isMidway) {
      // Rare: a part goes on in its middle.
      shard.resume();
    } else if (shard.queue.peek() && (shard.queue.first.traits & Trait.joint) !== 0) {
      if (!this.#isTurnOfJoint(shard)) return this.#park(shard);
      if (shard.queue.first.word(requestWord.shardCount) === this.#shardCount) this.#locks.owners.drop(index);
      this.#executeJoint(shard, index);
      this.#passOnAll();
    }
    for (let left = partsMax; left > 0 && !shard.isMidway && this.#isNextAlone(shard); left--) {
      this.#locks.setMayBeSlow(index, mayBeSlow(shard.queue.first));
      shard.executeFirst();
    }
    if (shard.isMidway) return this.#park(shard);
    shard.takeOver();
    return true;
  }

  /** Gives a lock up, after this thread has done what it may for the shard's queue. */
  release(index: number): void {
    this.#held.push(index);
    this.#passOnAll();
  }

  /** Gives a shard's worker the locks of the batch that is first in the queue, which this thread holds. */
  handOver(index: number, shardCount: number): void {
    if (shardCount === 1) this.#locks.handOver(index);
    else this.#handOver(this.#shardAt(index), shardCount);
  }

  #passOnAll(): void {
    this.#partsLeft = partsMax;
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
      } else if (this.#isForItsDoor(shard)) {
        return this.#handBack(index, queue.first.door);
      } else if ((queue.first.traits & Trait.joint) !== 0) {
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

  /** Workers that passed short batches on among themselves would never run out of them, and each would cost a wake-up for each shard. */
  #isForItsDoor(shard: Shard): boolean {
    const { door, traits } = shard.queue.first;
    const isOthers = this.#own !== undefined && shard.index !== this.#own;
    return isOthers && door !== 0 && (traits & Trait.slow) === 0 && shard.hasRoomForEffects(0);
  }

  #handBack(index: number, door: number): void {
    this.#locks.unlock(index);
    this.#control.noteReplies(door, index);
    this.#control.wakeDoor(door);
  }

  #park(shard: Shard): false {
    // Rare: a worker is parked behind the earlier work of other shards.
    this.#locks.park(shard.index);
    // Rare: a worker may go on at the moment that it parks.
    if (shard.isMidway ? shard.mayResume : this.#isTurnOfJoint(shard)) this.#locks.resume(shard.index);
    return false;
  }

  /** Whether the joint batch that is first in the queue of a shard, and whose locks this thread has, need not wait for other shards. */
  #isTurnOfJoint({ queue: { first }, waitOrder }: Shard): boolean {
    if (waitOrder.allowsJoint(first)) return true;
    for (let i = 0; i < first.word(requestWord.shardCount); i++) {
      const { queue } = this.#shardAt(first.word(requestWord.shards + i));
      queue.peek();
      if (waitOrder.mayServeAny(queue.first)) return false;
    }
    return true;
  }

  #isNextAlone(shard: Shard): boolean {
    const { queue, index } = shard;
    return shard.peek() && (queue.first.traits & Trait.joint) === 0 && !this.#waitsForLong(index, queue.first);
  }

  #mayExecute(shard: Shard): boolean {
    return this.#isShort !== undefined && this.#partsLeft-- > 0 && this.#isShort(shard);
  }

  /** Whether a part relies on it that the long commands before it are done. So does each step of an exclusive transaction. */
  #waitsForLong(index: number, { traits }: Part): boolean {
    if (this.#locks.longCount(index, false) === 0) return false;
    if ((traits & Trait.behindLong) !== 0 || this.#settings[Setting.loneTransaction] === 1) return true;
    return (traits & Trait.behindLongWrites) !== 0 && this.#locks.longCount(index, true) > 0;
  }

  /** Brings a shard to the joint batch that is first in its queue. Returns true if the batch has been executed, and the lock is still this thread's. */
  #arrive(shard: Shard): boolean {
    const { queue: { first }, index } = shard;
    const coordinator = this.#shardAt(first.word(requestWord.coordinator));
    const count = first.word(requestWord.shardCount);
    const arrivals = first.word(requestWord.coordinatorRecord) + requestWord.arrivals;
    if (Atomics.add(coordinator.queue.lanes[first.door]!.requests.i32, arrivals, 1) + 1 < count) return false;
    const mayExecute = this.#mayExecuteJoint(first, count) && this.#isTurnOfJoint(shard);
    if (mayExecute) this.#executeJoint(coordinator, index);
    else this.#handOver(coordinator, count);
    return mayExecute;
  }

  #handOver({ queue, index }: Shard, count: number): void {
    queue.peek();
    for (let i = 0; i < count; i++) this.#locks.markSlow(queue.first.word(requestWord.shards + i));
    // Nothing runs beside a batch over all shards, so the first worker is free for it. A new one would compile its scripts while all wait.
    // Rare: a batch over all shards is handed to a worker.
    if (count === this.#shardCount) this.#locks.owners.holdFor(index, 0);
    else if (mayBeSlow(queue.first)) for (let i = 0; i < count; i++) this.#locks.setMayBeSlow(queue.first.word(requestWord.shards + i), true);
    this.#locks.handOver(index);
  }

  /** A worker needs its own shard in the batch, since what it knows of snapshots and change feeds holds at that shard's place. */
  #mayExecuteJoint(part: Part, count: number): boolean {
    let hasOwn = false;
    for (let i = 0; i < count; i++) {
      const shard = this.#shardAt(part.word(requestWord.shards + i));
      shard.queue.peek();
      if (this.#own === undefined ? !this.#mayExecute(shard) : (shard.queue.first.traits & Trait.slow) !== 0) return false;
      hasOwn ||= shard.index === this.#own;
    }
    return this.#own === undefined || (hasOwn && this.#partsLeft-- > 0);
  }

  /** Executes the runs of all parts in the order in which the door has read them. All locks but that of shard `kept` are passed on later. */
  #executeJoint(coordinator: Shard, kept: number): void {
    const { queue: { first }, jointEffects } = coordinator;
    const count = first.word(requestWord.shardCount);
    const held = this.#held;
    const from = held.length;
    for (let i = 0; i < count; i++) held.push(first.word(requestWord.shards + i));
    let last: Shard | undefined;
    for (let i = 0; i < count; i++) {
      const shard = this.#shardAt(held[from + i]!);
      shard.queue.peek();
      assert(shard.queue.first.place === first.place, 'a joint batch is first in the queues of all its shards');
      shard.queue.take();
      shard.begin(shard.queue.first, last);
      last = shard;
    }
    coordinator.beginJoint();
    for (let run = 0; run < first.word(requestWord.jointRuns); run++) {
      const shard = this.#shardAt(first.word(requestWord.shards + count + run));
      shard.executeJointRun(last!, jointEffects);
      last = shard;
    }
    jointEffects.end();
    for (let i = 0; i < count; i++) this.#shardAt(held[from + i]!).end();
    for (let i = 0; i < count; i++) this.#shardAt(held[from + i]!).queue.pop();
    held[held.indexOf(kept, from)] = held.at(-1)!;
    held.pop();
  }
}

function mayBeSlow({ traits }: Part): boolean {
  return (traits & (Trait.slow | Trait.weighed)) !== 0 && (traits & (Trait.order | Trait.routed)) === 0;
}
