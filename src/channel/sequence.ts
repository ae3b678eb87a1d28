/**
 * The one order of everything that a node executes. A door gives each batch a place, and puts its parts into the queues of their shards. It
 * holds a lock meanwhile, for a few stores a shard, so all queues agree on the order. An entry of a queue is the number of the door in whose
 * lane the part lies. With an atomic addition alone, a shard could not tell a place that is still to come from one that is for others.
 *
 * Shards do not wait for each other, so some parts of a batch may be done before others. Each door therefore publishes two horizons:
 * whoever must not see half a batch takes only what lies before the horizons of all doors.
 *
 * Messages need one order for all doors too, and must not wait for a shard that is behind. So they have ranks and tickets (position.ts).
 *
 *   line 0          [0] the lock   float64 [1] the last place taken
 *   line 1          [0] the last ticket
 *   2 lines a shard [0] tail   [16] head   float64 [9] the place of the part that it took last
 *                   float64 [10] the place and int32 [22] the number of the run that it executes next, while others need to know (shard/wait-order.ts)
 *   then float64, which are read together: each door's first horizon, its second, and the place of the messages that each shard is sending
 *   then the entries of each queue, one byte each
 */
import { assert } from '../base/assert.ts';
import { floatsOver, type Layout } from './layout.ts';
import { OrderedFloats, readFence } from './memory-order.ts';
import { placeBehind, rankOfPart } from './position.ts';
import { maxLaneParts } from './records.ts';
import { lock, unlock } from './shared-lock.ts';

export const Horizon = {
  /** The first batch that has a client's commands on several shards, and is not wholly executed. */
  executed: 0,
  /** The first batch that has a client's writes on several shards, and is not wholly in the AOF. */
  saved: 1,
} as const;
export type Horizon = (typeof Horizon)[keyof typeof Horizon];

const lineWords = 16;
const lockWord = 0;
const lastPlace = 1;
const ticketWord = lineWords;
const headWord = lineWords;
const nextPlaceWord = headWord + 4;
const nextRunWord = headWord + 6;

export class Sequence {
  readonly #i32: Int32Array;
  /** Holds the places that only the holder of a lock touches. */
  readonly #f64: Float64Array;
  readonly #horizons: readonly OrderedFloats[];
  readonly #sending: OrderedFloats;
  readonly #lastPlace: OrderedFloats;
  readonly #nextPlaces: OrderedFloats;
  readonly #entries: Uint8Array;
  readonly #shardCount: number = 0;
  readonly #doorCount: number = 0;
  readonly #queueLength: number = 0;
  #isKept = false;

  constructor(layout: Layout, shardCount: number, doorCount: number) {
    this.#i32 = layout.words(this.#lineOf(shardCount));
    this.#f64 = floatsOver(this.#i32);
    this.#lastPlace = new OrderedFloats(this.#f64.subarray(lastPlace));
    this.#nextPlaces = new OrderedFloats(this.#f64.subarray((this.#lineOf(0) + nextPlaceWord) / 2), lineWords);
    this.#horizons = Object.values(Horizon).map(() => new OrderedFloats(layout.floats(doorCount)));
    this.#sending = new OrderedFloats(layout.floats(shardCount));
    this.#shardCount = shardCount;
    this.#doorCount = doorCount;
    // A part leaves its queue only after it has been answered, so the queue has room beyond what all lanes hold.
    this.#queueLength = 2 ** Math.ceil(Math.log2(doorCount * maxLaneParts + 1));
    this.#entries = layout.bytes(shardCount * this.#queueLength);
  }

  /** Prepares new memory. */
  format(): void {
    for (let door = 0; door < this.#doorCount; door++) for (const horizons of this.#horizons) horizons.set(door, Infinity);
    for (let shard = 0; shard < this.#shardCount; shard++) this.endMessages(shard);
  }

  // Doors.

  /** Takes the next place for a door's batch, at which the horizons that it holds stay. The caller has the lock until it calls `end`. */
  begin(door: number, holdsExecuted: boolean, holdsSaved: boolean): number {
    if (!this.#isKept) lock(this.#i32, lockWord);
    return this.#takePlace(door, holdsExecuted, holdsSaved);
  }

  #takePlace(door: number, holdsExecuted: boolean, holdsSaved: boolean): number {
    const place = this.#f64[lastPlace]! + 1;
    if (holdsExecuted && this.horizonOf(door, Horizon.executed) === Infinity) this.setHorizon(door, Horizon.executed, place);
    if (holdsSaved && this.horizonOf(door, Horizon.saved) === Infinity) this.setHorizon(door, Horizon.saved, place);
    // Whoever sees the place then sees its horizons.
    return (this.#f64[lastPlace] = place);
  }

  /** Appends the next part in a door's lane to a shard's queue. */
  push(shard: number, door: number): void {
    const line = this.#lineOf(shard);
    const tail = this.#i32[line]!;
    this.#entries[shard * this.#queueLength + (tail & (this.#queueLength - 1))] = door;
    Atomics.store(this.#i32, line, (tail + 1) | 0);
  }

  end(): void {
    if (!this.#isKept) unlock(this.#i32, lockWord);
  }

  /** Leaves a place empty, so that no later direct command shares its place with an earlier one. */
  skipPlace(door: number): void {
    this.begin(door, false, false);
    this.end();
  }

  /** Keeps all other doors from taking places until this thread next awaits something, or calls `letGo`. */
  keep(): void {
    // Bug switch orders-at-different-places: true.
    if (this.#isKept || this.#doorCount === 1) return;
    lock(this.#i32, lockWord);
    this.#isKept = true;
    queueMicrotask(() => this.letGo());
  }

  letGo(): void {
    if (!this.#isKept) return;
    this.#isKept = false;
    this.end();
  }

  get lastPlace(): number {
    return this.#lastPlace.get(0);
  }

  /** Sets a horizon of a door; Infinity if it has no such batch. Only `begin` lowers it. */
  setHorizon(door: number, horizon: Horizon, place: number): void {
    this.#horizons[horizon]!.set(door, place);
  }

  /** Returns a horizon of the calling door. */
  horizonOf(door: number, horizon: Horizon): number {
    return this.#horizons[horizon]!.getOwn(door);
  }

  /** Returns the lowest of all doors' horizons. */
  horizon(horizon: Horizon): number {
    return this.#horizons[horizon]!.lowest();
  }

  /** Returns the last place up to which all crossed batches are wholly executed. It never falls. */
  wholePlace(): number {
    return Math.min(this.lastPlace, this.horizon(Horizon.executed) - 1);
  }

  /** Returns the rank below which no message is still to come that belongs before one which the caller has seen. */
  messageHorizon(): number {
    return Math.min(this.horizon(Horizon.executed), this.#sending.lowest());
  }

  // Whoever holds a shard's lock.

  /** Gives a command that is not queued the next place, unless something is queued for its shards. Returns whether it has one. */
  takePlaceIfIdle(shards: readonly number[], door: number, command: { place: number; readonly isMarked: boolean }): boolean {
    if (this.#isKept) return false;
    lock(this.#i32, lockWord);
    const isIdle = this.#areEmpty(shards);
    if (isIdle) command.place = this.#takePlace(door, false, command.isMarked);
    unlock(this.#i32, lockWord);
    if (isIdle) for (let i = 0; i < shards.length; i++) this.notePlace(shards[i]!, command.place);
    return isIdle;
  }

  /** The same without a write to what all doors share: the command stands between the last batch and the next, beside others of its kind. */
  sharePlaceIfIdle(shards: readonly number[], command: { place: number }): boolean {
    const last = this.#f64[lastPlace]!;
    readFence();
    // While the lock is held, a batch may have been executed on one shard and not be in the queue of another yet.
    // Rare: a direct command has its locks, but a batch is queued or on its way.
    if (Atomics.load(this.#i32, lockWord) !== 0 || !this.#areEmpty(shards)) return false;
    for (let i = 0; i < shards.length; i++) this.#f64[this.#placeIndexOf(shards[i]!)] = last;
    command.place = placeBehind(last);
    return true;
  }

  /** The caller has the lock of the sequence or has seen it free, so plain reads find all parts that were queued before. */
  #areEmpty(shards: readonly number[]): boolean {
    for (let i = 0; i < shards.length; i++) if (!this.isEmpty(shards[i]!)) return false;
    return true;
  }

  /** Whether nothing is queued for a shard. The reads are plain, so the caller has to order them. */
  isEmpty(shard: number): boolean {
    const line = this.#lineOf(shard);
    return this.#i32[line + headWord] === this.#i32[line];
  }

  /** Returns the rank for the messages of a part that is not crossed. Doors deliver none from its place on until `endMessages`. */
  beginMessages(shard: number, place: number): number {
    this.#sending.set(shard, place);
    return rankOfPart(place, this.wholePlace());
  }

  takeTicket(): number {
    return Atomics.add(this.#i32, ticketWord, 1);
  }

  endMessages(shard: number): void {
    this.#sending.set(shard, Infinity);
  }

  /** Returns the door of the first part in a shard's queue; -1 if that is empty. */
  first(shard: number): number {
    const line = this.#lineOf(shard);
    const head = this.#i32[line + headWord]!;
    return head === Atomics.load(this.#i32, line) ? -1 : this.#entries[shard * this.#queueLength + (head & (this.#queueLength - 1))]!;
  }

  pop(shard: number): void {
    this.#i32[this.#lineOf(shard) + headWord]! += 1;
  }

  notePlace(shard: number, place: number): void {
    const at = this.#placeIndexOf(shard);
    assert(place > this.#f64[at]!, 'a shard takes its parts once, in the order of their places');
    this.#f64[at] = place;
  }

  /** Returns the place of what a shard does between two parts, such as to expire keys. */
  placeBetween(shard: number): number {
    return placeBehind(this.#f64[this.#placeIndexOf(shard)]!);
  }

  setNext(shard: number, place: number, run: number): void {
    Atomics.store(this.#i32, this.#lineOf(shard) + nextRunWord, run);
    this.#nextPlaces.set(shard, place);
  }

  /** Returns a place before which another shard has executed all that is queued. */
  nextPlace(shard: number): number {
    const place = this.#nextPlaces.get(shard);
    return this.first(shard) < 0 ? Infinity : place;
  }

  /** Returns the number of that shard's next run. It may be of a later part by now. */
  nextRun(shard: number): number {
    return Atomics.load(this.#i32, this.#lineOf(shard) + nextRunWord);
  }

  /** Returns once every batch that has a part in some queue has all its parts in theirs. */
  awaitQueued(): void {
    if (this.#isKept) return;
    lock(this.#i32, lockWord);
    unlock(this.#i32, lockWord);
  }

  #placeIndexOf(shard: number): number {
    return (this.#lineOf(shard) + headWord) / 2 + 1;
  }

  #lineOf(shard: number): number {
    return (2 + shard * 2) * lineWords;
  }
}
