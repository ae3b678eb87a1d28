/**
 * The shard locks of a door's hold (hold.ts).
 *
 * It first tries them in any order. If one is taken, it releases all and waits for them in ascending order, so no two
 * doors wait for each other.
 */
import type { Clock } from '../base/clock.ts';
import { empty } from '../base/empty.ts';
import { insertSorted } from '../base/insert-sorted.ts';
import type { Control } from '../channel/control.ts';
import { Grant } from '../channel/node-lock.ts';
import type { Sequence } from '../channel/sequence.ts';
import { LockMode, type ShardLocks } from '../channel/shard-locks.ts';
import { Counter, type ShardStats } from '../channel/shard-stats.ts';
import type { Runner } from './runner.ts';

export class LockSet {
  /** It leaves out the locks that came with the node lock. */
  readonly held: number[] = [];
  /** The time spent waiting, since the timer of requests last set it to 0. */
  waitedUs = 0;
  /** Whether the door has waited or executed queued parts, and whether it has found a lock taken. The hold resets them. */
  hasWaited = false;
  wasContended = false;
  readonly #locks: ShardLocks;
  readonly #sequence: Sequence;
  readonly #runner: Runner;
  readonly #clock: Clock;
  readonly #stats: ShardStats;
  readonly #ascending: number[] = [];
  #mode: LockMode = LockMode.exclusive;
  #grant: Grant = Grant.refused;
  readonly #shardCount: number = 0;

  /** `stats` are the door's. */
  constructor({ locks, sequence, shardCount }: Control, runner: Runner, clock: Clock, stats: ShardStats) {
    this.#shardCount = shardCount;
    this.#locks = locks;
    this.#sequence = sequence;
    this.#runner = runner;
    this.#clock = clock;
    this.#stats = stats;
  }

  /** Returns false if some shard has a slow holder or queued parts. `unlockAll` has to follow in either case. */
  lockAll(shards: readonly number[], mode: LockMode): boolean {
    this.#mode = mode;
    if (this.#grant >= Grant.allShards) return true;
    for (let i = 0; i < shards.length; i++) if (!this.tryLock(shards[i]!)) return this.#waitForAll(shards);
    return true;
  }

  /**
   * Tries for the node lock. `lockAll` has to follow. Returns whether no shard has had another holder since this door's
   * last script over all shards.
   */
  escalate(door: number): boolean {
    this.#grant = this.#locks.node.tryLock(door);
    return this.#grant === Grant.unchanged;
  }

  /** Ends a command that was executed. One that has the node lock leaves the shards locked for the next, if it may. */
  unlockOrKeep(door: number): void {
    if (this.#grant === Grant.refused || !this.#locks.node.tryKeep(door)) return this.unlockAll();
    this.#grant = Grant.refused;
    return empty(this.held);
  }

  /** Takes one exclusive lock, with no other held. Returns false if its holder is slow. */
  lockOne(shard: number): boolean {
    this.#mode = LockMode.exclusive;
    if (!this.#wait(shard, this.#mode)) return false;
    this.held.push(shard);
    return true;
  }

  /** Adds a lock in the mode of the others, without waiting. */
  tryLock(shard: number): boolean {
    if (!this.#locks.tryLock(shard, this.#mode)) return false;
    this.held.push(shard);
    return true;
  }

  /** Also executes the parts that were queued meanwhile: their doors found the shard locked, and rely on this one. */
  unlockAll(): void {
    const { held } = this;
    if (this.#grant !== Grant.refused) this.#deescalate();
    // A door that waits for the first lock then finds the others free.
    for (let i = held.length - 1; i >= 0; i--) this.#locks.unlock(held[i]!, this.#mode);
    while (held.length > 0) this.attend(held.pop()!);
  }

  /** Does that for a shard which has just been unlocked. */
  attend(shard: number): void {
    if (this.#sequence.isEmpty(shard)) return;
    // Rare: a part is queued while a direct command holds its shard.
    this.hasWaited = true;
    this.#runner.tryRun(shard);
  }

  /** Passes the locks of `shards` to the worker of the first, and unlocks the others. */
  handOver(shards: readonly number[]): void {
    if (this.#grant !== Grant.refused) this.#deescalate();
    for (const shard of shards) this.held.splice(this.held.indexOf(shard), 1);
    this.#runner.handOver(shards[0]!, shards.length);
    this.unlockAll();
  }

  /** Executes the parts that are queued for these shards, with no lock held before. Returns false at slow work. */
  drainQueues(shards: readonly number[]): boolean {
    this.hasWaited = true;
    for (let i = 0; i < shards.length; i++) if (this.#locks.isSlow(shards[i]!)) return false;
    for (let i = 0; i < shards.length; i++) {
      const shard = shards[i]!;
      if (this.#sequence.isEmpty(shard)) continue;
      if (!this.lockOne(shard)) return false;
      this.#runner.release(this.held.pop()!);
    }
    return true;
  }

  #deescalate(): void {
    if (this.#grant >= Grant.allShards) for (let shard = 0; shard < this.#shardCount; shard++) this.held.push(shard);
    this.#grant = Grant.refused;
    this.#locks.node.unlock();
  }

  #waitForAll(shards: readonly number[]): boolean {
    const ascending = this.#ascending;
    this.hasWaited = this.wasContended = true;
    this.unlockAll();
    empty(ascending);
    for (let i = 0; i < shards.length; i++) insertSorted(ascending, shards[i]!);
    for (let i = 0; i < ascending.length; i++) {
      const shard = ascending[i]!;
      // A multi-shard batch keeps its shards locked until it has them all, and may need one that this door holds.
      if ((i > 0 && !this.#sequence.isEmpty(shard)) || !this.#wait(shard, this.#mode)) return false;
      this.held.push(shard);
    }
    return true;
  }

  #wait(shard: number, mode: LockMode): boolean {
    if (this.#locks.tryLock(shard, mode)) return true;
    if (this.#locks.isSlow(shard)) return false;
    const fromMs = this.#clock.uptimeMs();
    const isLocked = this.#locks.lock(shard, mode);
    const us = (this.#clock.uptimeMs() - fromMs) * 1000;
    this.waitedUs += us | 0;
    this.#stats.f64[Counter.lockWaits]! += 1;
    this.#stats.f64[Counter.lockWaitUs]! += us;
    return isLocked;
  }
}
