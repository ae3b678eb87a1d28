/**
 * The one order of everything that a node executes. Each batch and each direct write has a place, its sequence number.
 * A door puts a batch's parts into their shards' queues while the counter of places is frozen, so all queues agree on
 * the order. An entry of a queue is the number of the door in whose lane the part lies.
 *
 * Shards do not wait for each other, so some parts of a batch may be done before others. Each door therefore publishes
 * two horizons, or low-water marks. An observer that must not see half a batch stays below the horizons of all doors.
 *
 * Messages need one order for all doors too, and must not wait for a slow shard. So they have ranks (position.ts).
 */
import { assert } from '../base/assert.ts';
import { maxLaneParts } from '../base/capacities.ts';
import { firstCount } from '../base/head-start.ts';
import type { Layout } from './layout.ts';
import { LowWaterMarks, OrderedFloats, readAfterAtomic } from './memory-order.ts';
import { PlaceCounter } from './place-counter.ts';
import { placeBehind, rankOfPart } from './position.ts';

export const Horizon = {
  /** The first batch that has a client's commands on several shards, and is not wholly executed. */
  executed: 0,
  /** The first batch that has a client's writes on several shards, and is not wholly in the AOF. */
  saved: 1,
} as const;
export type Horizon = (typeof Horizon)[keyof typeof Horizon];

/** A direct command, as the sequence sees it. */
export interface Placed {
  place: number;
  /** Whether it holds its door's horizon of saved batches. */
  readonly isMarked: boolean;
}

/** Each shard has a cache line to itself in each array. */
const lineWords = 16;
const lineFloats = 8;

export class Sequence {
  readonly #counter: PlaceCounter;
  readonly #lastTicket: Int32Array;
  readonly #horizons: readonly LowWaterMarks[];
  /** By shard: the place of the messages that it is sending. */
  readonly #sending: LowWaterMarks;
  /** By shard: its queue. The frozen counter guards the tail, and the shard's lock the head. */
  readonly #entries: Uint8Array;
  readonly #tails: Int32Array;
  readonly #heads: Int32Array;
  /** By shard: the place of its last part or direct write, under its lock. */
  readonly #shardPlaces: Float64Array;
  /** By shard: the place and the run that it executes next, while other shards need to know (shard/wait-order.ts). */
  readonly #nextPlaces: OrderedFloats;
  readonly #nextRuns: Int32Array;
  readonly #queueLength: number = 0;
  #isKept = false;

  constructor(layout: Layout, shardCount: number, doorCount: number) {
    // A part leaves its queue only after it has been answered, so the queue has room beyond what all lanes hold.
    this.#queueLength = 2 ** Math.ceil(Math.log2(doorCount * maxLaneParts + 1));
    this.#counter = new PlaceCounter(layout);
    this.#lastTicket = layout.words(1);
    this.#horizons = Object.values(Horizon).map(() => new LowWaterMarks(layout.floats(doorCount), layout.words(1)));
    this.#sending = new LowWaterMarks(layout.floats(shardCount), layout.words(1));
    this.#tails = layout.words(shardCount * lineWords);
    this.#heads = layout.words(shardCount * lineWords);
    this.#shardPlaces = layout.floats(shardCount * lineFloats);
    this.#nextPlaces = new OrderedFloats(layout.floats(shardCount * lineFloats), lineFloats);
    this.#nextRuns = layout.words(shardCount * lineWords);
    this.#entries = layout.bytes(shardCount * this.#queueLength);
  }

  /** Prepares new memory. */
  format(): void {
    this.#counter.format(firstCount('place') >>> 0);
    this.#lastTicket[0] = firstCount('ticket');
    for (const ends of [this.#tails, this.#heads]) ends.fill(firstCount('place'));
    for (const marks of [...this.#horizons, this.#sending]) marks.format();
  }

  // Doors.

  /** Takes the next place for a door's batch, which may hold horizons there. The counter stays frozen until `end`. */
  begin(door: number, holdsExecuted: boolean, holdsSaved: boolean): number {
    if (!this.#isKept) this.#counter.freeze();
    if (holdsExecuted) this.#holdAtNextPlace(door, Horizon.executed);
    if (holdsSaved) this.#holdAtNextPlace(door, Horizon.saved);
    const hasPlace = this.#counter.tryAdvance();
    assert(hasPlace, 'no other thread takes a place while the counter is frozen');
    return this.#counter.seenPlace;
  }

  /** Appends the next part in a door's lane to a shard's queue. */
  push(shard: number, door: number): void {
    const tail = this.#tails[shard * lineWords]!;
    this.#entries[this.#entryAt(shard, tail)] = door;
    Atomics.store(this.#tails, shard * lineWords, (tail + 1) | 0);
  }

  end(): void {
    if (!this.#isKept) this.#counter.unfreeze();
  }

  /** Takes a place and leaves it empty. All earlier commands lie below it, and all later ones above. */
  skipPlace(door: number): number {
    const place = this.begin(door, false, false);
    this.end();
    return place;
  }

  /** Keeps all other doors from taking places until this thread next awaits something, or calls `letGo`. */
  keep(): void {
    // Bug switch orders-at-different-places: true.
    if (this.#isKept) return;
    this.#counter.freeze();
    this.#isKept = true;
    queueMicrotask(() => this.letGo());
  }

  letGo(): void {
    if (!this.#isKept) return;
    this.#isKept = false;
    this.end();
  }

  get lastPlace(): number {
    this.#counter.read();
    return this.#counter.seenPlace;
  }

  /** Sets a horizon of a door; Infinity if it has no such batch. */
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

  /** Whether all marked batches up to a place are whole in the AOF. The caller has read that place under a lock. */
  isSavedUpTo(place: number): boolean {
    return place < this.#horizons[Horizon.saved]!.lowestAfterAtomic();
  }

  /** Returns the last place up to which all crossed batches are wholly executed. It never falls. */
  wholePlace(): number {
    return Math.min(this.lastPlace, this.horizon(Horizon.executed) - 1);
  }

  /** Returns the rank below which no message is still to come that belongs before one which the caller has seen. */
  messageHorizon(): number {
    return Math.min(this.horizon(Horizon.executed), this.#sending.lowest());
  }

  /** Return the positions of the first part in a shard's queue, and behind the last. They wrap as int32. */
  headOf(shard: number): number {
    return Atomics.load(this.#heads, shard * lineWords);
  }

  tailOf(shard: number): number {
    return Atomics.load(this.#tails, shard * lineWords);
  }

  // The holder of the shards' locks.

  /** Gives a direct write the next place. Returns false if a batch is queued for its shards, or may be on its way. */
  takePlaceIfIdle(shards: readonly number[], door: number, command: Placed): boolean {
    do {
      if (!this.#areIdle(shards)) return false;
      // If another door wins the place, the horizon is too low until the end of the turn, which is safe.
      if (command.isMarked) this.#holdAtNextPlace(door, Horizon.saved);
    } while (!this.#counter.tryAdvance());
    command.place = this.#counter.seenPlace;
    for (let i = 0; i < shards.length; i++) this.notePlace(shards[i]!, command.place);
    return true;
  }

  /** The same for a command that no log records. It stands between the last place and the next, beside others. */
  sharePlaceIfIdle(shards: readonly number[], command: Placed, isExclusive: boolean): boolean {
    if (!this.#areIdle(shards)) return false;
    command.place = this.sharedPlace;
    if (isExclusive) for (let i = 0; i < shards.length; i++) this.shareLastPlace(shards[i]!);
    return true;
  }

  /** Whether no batch is queued for a shard, or may be on its way. */
  isIdle(shard: number): boolean {
    return !this.#isKept && this.#counter.readUnfrozen() && this.isEmpty(shard);
  }

  /** The place of a command that has just found its shards idle, and that no log records. */
  get sharedPlace(): number {
    return placeBehind(this.#counter.seenPlace);
  }

  /** Has a shard's background work stand behind such a command. */
  shareLastPlace(shard: number): void {
    const last = this.#counter.seenPlace;
    // A store of the same value would take the cache line from other cores.
    if (this.placeOf(shard) !== last) this.notePlace(shard, last);
  }

  /** Whether a shard's queue is empty. It finds all parts queued before this thread's last atomic operation. */
  isEmpty(shard: number): boolean {
    return readAfterAtomic(this.#tails, shard * lineWords) === this.#heads[shard * lineWords];
  }

  /** Returns the rank for messages of a part that is not crossed. Later messages wait until `endMessages`. */
  beginMessages(shard: number, place: number): number {
    this.#sending.set(shard, place);
    return rankOfPart(place, this.wholePlace());
  }

  takeTicket(): number {
    return Atomics.add(this.#lastTicket, 0, 1);
  }

  endMessages(shard: number): void {
    this.#sending.set(shard, Infinity);
  }

  /** Returns the door of the first part in a shard's queue; -1 if the queue is empty. */
  first(shard: number): number {
    const head = this.#heads[shard * lineWords]!;
    return head === Atomics.load(this.#tails, shard * lineWords) ? -1 : this.#entries[this.#entryAt(shard, head)]!;
  }

  /** Puts the only part in a door's lane first in the queue. It takes over `place` from the last direct command. */
  pushFirst(shard: number, door: number, place: number): void {
    // The lock passes to a worker with no look at the queue, which is when other parts publish their places.
    // Bug switch suspended-script-hides-its-place: skip.
    this.setNext(shard, place, 0);
    const head = (this.#heads[shard * lineWords]! - 1) | 0;
    this.#entries[this.#entryAt(shard, head)] = door;
    this.#shardPlaces[shard * lineFloats]! -= 1;
    Atomics.store(this.#heads, shard * lineWords, head);
  }

  pop(shard: number): void {
    this.#heads[shard * lineWords]! += 1;
  }

  notePlace(shard: number, place: number): void {
    assert(place > this.placeOf(shard), 'a shard takes its parts once, in the order of their places');
    this.#shardPlaces[shard * lineFloats] = place;
  }

  /** Returns the place of a shard's last part or direct write. */
  placeOf(shard: number): number {
    return this.#shardPlaces[shard * lineFloats]!;
  }

  /** Returns the place of a shard's background work between two parts, such as expiry. */
  placeBetween(shard: number): number {
    return placeBehind(this.placeOf(shard));
  }

  setNext(shard: number, place: number, run: number): void {
    Atomics.store(this.#nextRuns, shard * lineWords, run);
    this.#nextPlaces.set(shard, place);
  }

  /** Returns a place before which another shard has executed all its queued parts. */
  nextPlace(shard: number): number {
    const place = this.#nextPlaces.get(shard);
    return this.first(shard) < 0 ? Infinity : place;
  }

  /** Returns the number of that shard's next run. It may be of a later part by now. */
  nextRun(shard: number): number {
    return Atomics.load(this.#nextRuns, shard * lineWords);
  }

  /** Returns once every batch that has a part in some queue has all its parts in theirs. */
  awaitQueued(): void {
    if (this.#isKept || this.#counter.read()) return;
    this.#counter.freeze();
    this.#counter.unfreeze();
  }

  /** Publishes the horizon before the place is taken, so whoever sees the place also sees the horizon. */
  #holdAtNextPlace(door: number, horizon: Horizon): void {
    if (this.horizonOf(door, horizon) === Infinity) this.setHorizon(door, horizon, this.#counter.seenPlace + 1);
  }

  /** While the counter is frozen, a batch may be executed on one shard and not be in the queue of another yet. */
  #areIdle(shards: readonly number[]): boolean {
    // Rare: a direct command has its locks, but a batch is on its way.
    if (this.#isKept || !this.#counter.readUnfrozen()) return false;
    for (let i = 0; i < shards.length; i++) if (!this.isEmpty(shards[i]!)) return false;
    return true;
  }

  #entryAt(shard: number, position: number): number {
    return shard * this.#queueLength + (position & (this.#queueLength - 1));
  }
}
