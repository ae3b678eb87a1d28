/**
 * Which worker sees to which shard, and the sleep of workers.
 *
 * A shard has an owner only while somebody holds it for one: the worker itself during a step, and for as long as its heap has state of the shard;
 * and whoever has sent it a message or a batch over all shards, until that is taken. Any worker takes a shard without an owner. So one that is
 * busy with a slow command keeps no other shard from being served.
 *
 *   line 0            [0] the number of workers that take shards   [1] 1 once each shard is held for a worker of its own   [2] the number of indexers
 *   a line a worker   [0] signal   [1] 1 while it sleeps   [2] the shard of its step   float64 [2] since when that lasts, or 0   [3] the time of all its steps
 *                     [3] 1 while it has to read its mail   [8] to [10] what it sleeps for (base/sleep.ts)
 *   for each shard    float64 the time of all steps; then 1 if it has called for a worker; then its owner, plus `oneHold` for each hold
 *
 * Sleep is announced before the last look at the calls, and a call is published before the look at the announcements. So no wake-up is lost.
 */
import { noteAlive, Sleep, sleep } from '../base/sleep.ts';
import { floatsOver, type Layout } from './layout.ts';

const lineWords = 16;
const [countWord, settledWord, indexersWord, restWord] = [0, 1, 2, 3];
const Word = { signal: 0, sleeping: 1, shard: 2, mail: 3, sleep: 8 } as const;
const [sinceFloat, busyFloat] = [2, 3];
const oneHold = 256;
const settleTriesMax = 500;

export const noOwner = -1;

export class ShardOwners {
  readonly #i32: Int32Array;
  readonly #f64: Float64Array;
  readonly #shardMs: Float64Array;
  readonly #calls: Int32Array;
  readonly #holds: Int32Array;

  constructor(layout: Layout, shardCount: number) {
    this.#i32 = layout.words(lineOf(shardCount));
    this.#f64 = floatsOver(this.#i32);
    this.#shardMs = layout.floats(shardCount);
    this.#calls = layout.words(shardCount);
    this.#holds = layout.words(shardCount);
  }

  /** The workers from 0 up to this number take shards. Others only finish with those that they own. */
  get count(): number {
    return Math.max(1, Atomics.load(this.#i32, countWord));
  }

  set count(count: number) {
    Atomics.store(this.#i32, countWord, count);
  }

  /** The workers from 0 up to this number see to indexes. Each of them has to load and compile the code of search. */
  get indexerCount(): number {
    return Math.min(this.count, Math.max(1, Atomics.load(this.#i32, indexersWord)));
  }

  set indexerCount(count: number) {
    Atomics.store(this.#i32, indexersWord, count);
  }

  /** For how long the threads of an idle node may sleep (server/pulse.ts); 0 while it is not idle. */
  get restMs(): number {
    return Atomics.load(this.#i32, restWord);
  }

  setRestMs(restMs: number): void {
    Atomics.store(this.#i32, restWord, restMs);
    if (restMs !== 0) return;
    // A node without a worker would start one for a wake-up (`untilNeeded`).
    for (let worker = 0; worker < Atomics.load(this.#i32, countWord); worker++) this.wake(worker);
  }

  /** Returns the worker that sees to a shard's indexes, unless another keeps the shard. */
  indexerOf(shard: number): number {
    return this.isSettled ? this.ownerOf(shard) : shard % this.indexerCount;
  }

  get isSettled(): boolean {
    return Atomics.load(this.#i32, settledWord) === 1;
  }

  /** Holds each shard for good, for the worker of its number unless another still has it after many pauses. */
  async settle(pause: () => Promise<void>): Promise<void> {
    let left = [...this.#holds.keys()];
    for (let tries = 0; tries < settleTriesMax && left.length > 0; tries++) {
      if (tries > 0) await pause();
      left = left.filter((shard) => !this.tryHold(shard, shard % this.count));
    }
    for (const shard of left) this.holdFor(shard, shard % this.count);
    Atomics.store(this.#i32, settledWord, 1);
  }

  ownerOf(shard: number): number {
    const holds = Atomics.load(this.#holds, shard);
    return holds === 0 ? noOwner : holds % oneHold;
  }

  /** The highest number of a worker that owns a shard, or `noOwner`. */
  get highestOwner(): number {
    return Math.max(...this.#holds.map((_, shard) => this.ownerOf(shard)));
  }

  /** The number of shards that have called for a worker, and are not in the step of one. */
  get waitingCount(): number {
    return this.#calls.filter((_, shard) => this.isCalling(shard) && !this.#isInStep(shard)).length;
  }

  /** Holds a shard for its owner, which is returned. One without gets a worker between two steps, or the one whose step has begun last. */
  hold(shard: number): number {
    const { count } = this;
    let chosen = shard % count;
    for (let i = 1; i < count && this.sinceMs(chosen) !== 0; i++) {
      const other = (shard + i) % count;
      if (this.sinceMs(other) === 0 || this.sinceMs(other) > this.sinceMs(chosen)) chosen = other;
    }
    return this.holdFor(shard, chosen);
  }

  /** Holds a shard for a worker, unless another owns it. */
  tryHold(shard: number, worker: number): boolean {
    return this.holdFor(shard, worker, true) === worker;
  }

  /** Holds a shard for its owner, which is returned. One without gets `worker`. With `isOnlyFor` no other one gets the hold. */
  holdFor(shard: number, worker: number, isOnlyFor = false): number {
    for (;;) {
      const holds = Atomics.load(this.#holds, shard);
      const owner = holds === 0 ? worker : holds % oneHold;
      if ((isOnlyFor && owner !== worker) || Atomics.compareExchange(this.#holds, shard, holds, (holds || worker) + oneHold) === holds) return owner;
    }
  }

  drop(shard: number): void {
    let holds: number;
    do holds = Atomics.load(this.#holds, shard);
    while (Atomics.compareExchange(this.#holds, shard, holds, holds < 2 * oneHold ? 0 : holds - oneHold) !== holds);
  }

  /** Has a worker look at a shard. */
  call(shard: number): void {
    Atomics.store(this.#calls, shard, 1);
    const owner = this.ownerOf(shard);
    if (owner !== noOwner) return void this.wake(owner);
    // If none sleeps, the first that ends its step finds the call.
    for (let i = 0, { count } = this; i < count; i++) if (this.wake((shard + i) % count)) break;
    return undefined;
  }

  isCalling(shard: number): boolean {
    return Atomics.load(this.#calls, shard) === 1;
  }

  /** Has a worker read a letter that concerns no shard. */
  announceMail(worker: number): void {
    Atomics.store(this.#i32, lineOf(worker) + Word.mail, 1);
    this.wake(worker);
  }

  hasMail(worker: number): boolean {
    return Atomics.load(this.#i32, lineOf(worker) + Word.mail) === 1;
  }

  /** Called by the worker before it reads its mail. */
  takeMail(worker: number): void {
    Atomics.store(this.#i32, lineOf(worker) + Word.mail, 0);
  }

  /** Returns whether the worker has slept. */
  wake(worker: number): boolean {
    if (Atomics.load(this.#i32, lineOf(worker) + Word.sleeping) === 0) return false;
    Atomics.add(this.#i32, lineOf(worker) + Word.signal, 1);
    Atomics.notify(this.#i32, lineOf(worker) + Word.signal);
    return true;
  }

  sleepWordsOf(worker: number): Int32Array {
    return this.#i32.subarray(lineOf(worker) + Word.sleep, lineOf(worker + 1));
  }

  /** Returns the time at which a worker has begun its step; 0 between two. */
  sinceMs(worker: number): number {
    return this.#f64[lineOf(worker) / 2 + sinceFloat]!;
  }

  /** Returns the shard of a worker's step, or of its last. */
  shardOf(worker: number): number {
    return this.#i32[lineOf(worker) + Word.shard]!;
  }

  /** Returns how long all steps of a worker have taken. */
  workerMs(worker: number, nowMs: number): number {
    return this.#f64[lineOf(worker) / 2 + busyFloat]! + nowMs - (this.sinceMs(worker) || nowMs);
  }

  /** Returns how long all steps for a shard have taken. */
  shardMs(shard: number, nowMs: number): number {
    const owner = this.ownerOf(shard);
    const isInStep = owner !== noOwner && this.#i32[lineOf(owner) + Word.shard] === shard;
    return this.#shardMs[shard]! + (isInStep ? nowMs - (this.sinceMs(owner) || nowMs) : 0);
  }

  // Workers.

  /** Answers the call of a shard that is held for the worker. */
  beginStep(worker: number, shard: number, nowMs: number): void {
    Atomics.store(this.#calls, shard, 0);
    this.#i32[lineOf(worker) + Word.shard] = shard;
    this.#f64[lineOf(worker) / 2 + sinceFloat] = nowMs;
  }

  endStep(worker: number, shard: number, nowMs: number): void {
    const tookMs = nowMs - this.sinceMs(worker);
    this.#f64[lineOf(worker) / 2 + sinceFloat] = 0;
    this.#f64[lineOf(worker) / 2 + busyFloat]! += tookMs;
    this.#shardMs[shard]! += tookMs;
    noteAlive();
  }

  /** Sleeps for at most `timeoutMs`, unless `isNeeded` finds something once the sleep is announced. */
  sleep(worker: number, timeoutMs: number, isNeeded: () => boolean): void {
    const seen = this.#announceSleep(worker);
    if (!isNeeded()) sleep(Sleep.work, this.#i32, lineOf(worker) + Word.signal, seen, timeoutMs);
    Atomics.store(this.#i32, lineOf(worker) + Word.sleeping, 0);
  }

  /** Stands in for the first worker, which has not been started. Resolves when it would be woken. */
  async untilNeeded(): Promise<void> {
    await Atomics.waitAsync(this.#i32, lineOf(0) + Word.signal, this.#announceSleep(0)).value;
  }

  #isInStep(shard: number): boolean {
    const owner = this.ownerOf(shard);
    return owner !== noOwner && this.shardOf(owner) === shard && this.sinceMs(owner) !== 0;
  }

  /** Returns the signal that a wake-up will change. */
  #announceSleep(worker: number): number {
    const seen = Atomics.load(this.#i32, lineOf(worker) + Word.signal);
    Atomics.store(this.#i32, lineOf(worker) + Word.sleeping, 1);
    return seen;
  }
}

function lineOf(worker: number): number {
  return (1 + worker) * lineWords;
}
