/**
 * The one order of everything that a node executes. A door gives each batch a place, and puts its parts into the queues of their shards. It
 * holds a lock meanwhile, for a few stores a shard, so all queues agree on the order. An entry of a queue is the number of the door in whose
 * lane the part lies.
 *
 * Shards do not wait for each other, so some parts of a batch may be done before others. Each door therefore publishes two horizons:
 * whoever must not see half a batch takes only what lies before the horizons of all doors.
 *
 *   line 0          [0] the lock   float64 [1] the last place taken
 *   line 1 + d      door d, float64: [0] and [1] its horizons
 *   2 lines a shard [0] tail   [16] head   float64 [9] the place of the part that it took last
 *   then the entries of each queue, one byte each
 */
import { maxLaneParts } from './records.ts';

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
const headWord = lineWords;
/** The states of the lock. */
const [free, held, contended] = [0, 1, 2];
/** The lock is held for less time than a sleep takes, unless its holder loses the processor. */
const spinsMax = 200;

export class Sequence {
  readonly #i32: Int32Array;
  readonly #f64: Float64Array;
  readonly #entries: Uint8Array;
  readonly #doorCount: number = 0;
  readonly #queueLength: number = 0;
  #isKept = false;

  static byteLength(shardCount: number, doorCount: number): number {
    return headBytes(shardCount, doorCount) + shardCount * queueLength(doorCount);
  }

  constructor(buffer: SharedArrayBuffer, byteOffset: number, shardCount: number, doorCount: number) {
    const bytes = headBytes(shardCount, doorCount);
    this.#i32 = new Int32Array(buffer, byteOffset, bytes / 4);
    this.#f64 = new Float64Array(buffer, byteOffset, bytes / 8);
    this.#doorCount = doorCount;
    this.#queueLength = queueLength(doorCount);
    this.#entries = new Uint8Array(buffer, byteOffset + bytes, shardCount * this.#queueLength);
  }

  /** Prepares new memory. */
  format(): void {
    for (let door = 0; door < this.#doorCount; door++) this.#f64.fill(Infinity, horizonAt(door, Horizon.executed), horizonAt(door, Horizon.saved) + 1);
  }

  // Doors.

  /** Takes `count` places and returns the first. The caller has the lock until it calls `end`. */
  begin(count: number): number {
    if (!this.#isKept) this.#lock();
    const place = this.#f64[lastPlace]! + 1;
    this.#f64[lastPlace] = place + count - 1;
    return place;
  }

  /** Appends the next part in a door's lane to a shard's queue. */
  push(shard: number, door: number): void {
    const line = this.#lineOf(shard);
    const tail = this.#i32[line]!;
    this.#entries[shard * this.#queueLength + (tail & (this.#queueLength - 1))] = door;
    Atomics.store(this.#i32, line, (tail + 1) | 0);
  }

  end(): void {
    if (!this.#isKept && Atomics.exchange(this.#i32, lockWord, free) === contended) Atomics.notify(this.#i32, lockWord, 1);
  }

  /** Keeps all other doors from taking places until this thread next awaits something, or calls `letGo`. */
  keep(): void {
    if (this.#isKept || this.#doorCount === 1) return;
    this.#lock();
    this.#isKept = true;
    queueMicrotask(() => this.letGo());
  }

  letGo(): void {
    if (!this.#isKept) return;
    this.#isKept = false;
    this.end();
  }

  get lastPlace(): number {
    return this.#f64[lastPlace]!;
  }

  /** Sets a horizon of a door; Infinity if it has no such batch. To lower it the door needs the lock. */
  setHorizon(door: number, horizon: Horizon, place: number): void {
    this.#f64[horizonAt(door, horizon)] = place;
    // No float can be stored atomically. This keeps the store before the look at who has to be woken for it.
    if (this.#doorCount > 1) Atomics.or(this.#i32, (2 + door) * lineWords - 1, 0);
  }

  horizonOf(door: number, horizon: Horizon): number {
    return this.#f64[horizonAt(door, horizon)]!;
  }

  /** Returns the lowest of all doors' horizons. */
  horizon(horizon: Horizon): number {
    return this.horizonOfOthers(-1, horizon);
  }

  horizonOfOthers(own: number, horizon: Horizon): number {
    let lowest = Infinity;
    for (let door = 0; door < this.#doorCount; door++) if (door !== own) lowest = Math.min(lowest, this.#f64[horizonAt(door, horizon)]!);
    return lowest;
  }

  // Whoever holds a shard's lock.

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
    this.#f64[(this.#lineOf(shard) + headWord) / 2 + 1] = place;
  }

  /** Returns the place of what a shard does between two parts, such as to expire keys. */
  placeBetween(shard: number): number {
    return this.#f64[(this.#lineOf(shard) + headWord) / 2 + 1]! + 0.5;
  }

  #lock(): void {
    const i32 = this.#i32;
    for (let spins = 0; Atomics.compareExchange(i32, lockWord, free, held) !== free; spins++) {
      if (spins < spinsMax) continue;
      while (Atomics.exchange(i32, lockWord, contended) !== free) Atomics.wait(i32, lockWord, contended);
      return;
    }
  }

  #lineOf(shard: number): number {
    return (1 + this.#doorCount + shard * 2) * lineWords;
  }
}

function horizonAt(door: number, horizon: Horizon): number {
  return ((1 + door) * lineWords) / 2 + horizon;
}

function headBytes(shardCount: number, doorCount: number): number {
  return (1 + doorCount + shardCount * 2) * lineWords * 4;
}

/** A part leaves its queue only after it has been answered, so the queue has room beyond what all lanes hold. */
function queueLength(doorCount: number): number {
  return 2 ** Math.ceil(Math.log2(doorCount * maxLaneParts + 1));
}
