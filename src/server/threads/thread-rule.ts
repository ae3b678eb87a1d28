/**
 * Decides how many doors and workers run, and between which doors clients move. It is given the load ten times a second, and knows no clock.
 *
 * More threads start when those that run are three quarters busy and the host has a free core. Some end when fewer would have been less than half
 * busy for 15 seconds. Between those two nothing changes, so the number does not flap.
 */
import { calmSamples } from '../../base/capacities.ts';

export const samplePeriodMs = 100;
/** The weight of the newest sample. A thread that turns fully busy counts as busy after half a second. */
const newestWeight = 0.25;
const busyShare = 0.75;
/** A core counts as free if this share of it is, in so many samples in a row. In a single one the load may just have paused. */
const freeShareMin = 0.65;
const freeSamples = 3;
const calmShare = 0.5;
/** Doors that hold all shards for this share of their work take turns, which costs more than the rest can gain. */
const serialShareMax = 0.7;
/** The data for which there is a worker, so that snapshots and expiry keep up. A worker takes a tenth of that. */
const bytesPerWorker = 256 * 2 ** 20;
/** The same for files while they are loaded. To start a worker takes about as long as to load half of that. */
const loadedBytesPerWorker = 64 * 2 ** 20;
/** The size of indexes for which there is an indexer, so that a search of a large one uses several cores. */
const bytesPerIndexer = 16 * 2 ** 20;

export interface Load {
  /** The share of the last period for which each door, and each worker, was busy. */
  readonly doors: readonly number[];
  readonly workers: readonly number[];
  /** The share of the period for which the doors' commands have held all shards exclusively. */
  readonly allShardsHeld?: number;
  /** The number of workers that have been at one command for the whole period. */
  readonly stuckCount: number;
  readonly usedBytes: number;
  /** The size of the indexes, and how many of the first workers see to them. Absent without indexes. */
  readonly indexes?: { readonly usedBytes: number; readonly workerCount: number } | undefined;
  /** Asked only while threads are busy. */
  readonly freeCores: () => number;
}

/** A share of the active clients of one door that is to go to another. Doors are named by their positions in `Load.doors`. */
export interface Move {
  readonly from: number;
  readonly to: number;
  readonly share: number;
}

export interface Decision {
  readonly doors: number;
  readonly workers: number;
  readonly indexers: number;
  readonly moves: readonly Move[];
}

export function workersToLoad(bytes: number, cores: number): number {
  return Math.min(cores, Math.ceil(bytes / loadedBytesPerWorker));
}

/** Returns the number of workers at rest. The second is in reserve for the time of a slow command. */
export function workersAtRest(shardCount: number): number {
  return Math.min(2, shardCount);
}

export class ThreadRule {
  readonly #doors: Demand;
  readonly #workers: Demand;
  readonly #indexers: Demand;
  /** The moving average of the time with all shards held, less the most that lets a further door gain. */
  #serialExcess = 0;

  constructor(doorsMax: number, shardCount: number) {
    this.#doors = new Demand(doorsMax);
    this.#workers = new Demand(shardCount);
    this.#indexers = new Demand(shardCount);
  }

  decide({ doors, workers, allShardsHeld = 0, stuckCount, usedBytes, indexes, freeCores }: Load): Decision {
    const indexers = indexes === undefined ? 1
      : this.#indexers.next(workers.slice(0, indexes.workerCount), Math.ceil(indexes.usedBytes / bytesPerIndexer) || 1, freeCores);
    // During a slot migration workers execute what doors do otherwise, so there are as many.
    const workersMin = Math.max(workersAtRest(Infinity), 2 * stuckCount + 1, doors.length, indexers, Math.ceil(usedBytes / bytesPerWorker));
    const excess = allShardsHeld - serialShareMax * doors.reduce((sum, share) => sum + share, 0);
    this.#serialExcess += (excess - this.#serialExcess) * newestWeight;
    const wanted = this.#doors.next(doors, 1, freeCores, this.#serialExcess > 0);
    return { doors: wanted, workers: this.#workers.next(workers, workersMin, freeCores), indexers, moves: this.#balance() };
  }

  /** Pairs the busiest doors with the least busy. */
  #balance(): Move[] {
    const { shares } = this.#doors;
    const sorted = [...shares.keys()].toSorted((one, other) => shares[other]! - shares[one]!);
    const moves = sorted.map((from, i) => ({ from, to: sorted.at(-1 - i)! }))
      .filter(({ from, to }) => shares[from]! >= busyShare && shares[to]! < calmShare)
      .map(({ from, to }) => ({ from, to, share: (1 - shares[to]! / shares[from]!) / 2 }));
    // Both are taken to be even from here on, until samples say otherwise.
    for (const { from, to } of moves) shares[from] = shares[to] = Math.min(calmShare, (shares[from]! + shares[to]!) / 2);
    return moves;
  }
}

/** The threads of one kind. */
class Demand {
  /** The moving average of each thread's load. */
  shares: number[] = [];
  readonly #most: number;
  /** The number of threads that each of the last samples has called for. */
  readonly #needed: number[] = [];
  /** The number of free cores in each of the last samples in which the threads were busy. */
  readonly #free: number[] = [];

  constructor(most: number) {
    this.#most = most;
  }

  /** A load that `isSerial` calls for no more than the least. */
  next(samples: readonly number[], least: number, freeCores: () => number, isSerial = false): number {
    const count = samples.length;
    if (count > this.shares.length) this.#needed.length = this.#free.length = 0;
    this.shares = samples.map((sample, i) => (this.shares[i] ?? 0) * (1 - newestWeight) + sample * newestWeight);
    const sum = isSerial ? 0 : this.shares.reduce((total, share) => total + share, 0);
    if (this.#needed.push(Math.max(least, Math.ceil(sum / calmShare))) > calmSamples) this.#needed.shift();
    if (count < this.#most && sum >= count * busyShare) return Math.min(this.#most, Math.max(least, count + Math.min(count, this.#lastingFree(freeCores()))));
    this.#free.length = 0;
    return Math.min(this.#most, Math.max(least, this.#needed.length < calmSamples ? count : Math.min(count, Math.max(...this.#needed))));
  }

  #lastingFree(freeCores: number): number {
    if (this.#free.push(Math.floor(freeCores + 1 - freeShareMin)) > freeSamples) this.#free.shift();
    return this.#free.length < freeSamples ? 0 : Math.min(...this.#free);
  }
}
