/**
 * Decides how many doors and workers run, and between which doors clients move. It is given the load ten times a second, and knows no clock.
 *
 * The signal is the share of the time for which a thread has not slept. More threads start when those that run are
 * three quarters awake and the host has a free core, and more doors only if one hardly sleeps. Doors give their clients
 * up when fewer would have been under two thirds awake for 15 seconds. Otherwise nothing changes, so nothing flaps.
 * A thread that has been needed keeps its compiled code: it ends only after a long rest.
 */
import { calmSamples } from '../../base/capacities.ts';

export const samplePeriodMs = 100;
/** A thread ends when it has not been needed for this time, so an hourly job finds the last one's code. */
export const restMs = 90 * 60 * 1000;
/** The weight of the newest sample. A thread that turns fully busy counts as busy after half a second. */
const newestWeight = 0.25;
const busyShare = 0.75;
/** A core counts as free if this share of it is, in so many samples in a row. In a single one the load may just have paused. */
const freeShareMin = 0.75;
const freeSamples = 3;
const calmShare = 0.5;
/**
 * A door that has a turn for each request is three quarters awake at under half of its highest rate, since larger turns
 * cost less for each. So doors may be more awake than workers, before more start and after some have been parked.
 */
const doorShares = { calm: 2 / 3, saturated: 0.92 };
const workerShares = { calm: calmShare, saturated: busyShare };
/** Doors that hold all shards for this share of their work take turns, which costs more than the rest can gain. */
const serialShareMax = 0.7;
/** The data for which there is a worker, so that snapshots and expiry keep up. A worker takes a tenth of that. */
const bytesPerWorker = 256 * 2 ** 20;
/** The same for files while they are loaded. To start a worker takes about as long as to load half of that. */
const loadedBytesPerWorker = 64 * 2 ** 20;
/** The size of indexes for which there is an indexer, so that a search of a large one uses several cores. */
const bytesPerIndexer = 16 * 2 ** 20;

export interface Load {
  /** The share of the last period for which each door, and each worker, was awake. */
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
  readonly #cores: number;
  /** The moving average of the time with all shards held, less the most that lets a further door gain. */
  #serialExcess = 0;

  constructor(doorsMax: number, shardCount: number, cores: number) {
    this.#cores = cores;
    this.#doors = new Demand(doorsMax, calmSamples, doorShares);
    // An idle worker sleeps, so it is parked as it is.
    this.#workers = new Demand(shardCount, restMs / samplePeriodMs, workerShares);
    this.#indexers = new Demand(shardCount, calmSamples, workerShares);
  }

  /** Lets the time of samples pass that an idle node has not taken. */
  skip(sampleCount: number): void {
    for (const demand of [this.#doors, this.#workers, this.#indexers]) demand.skip(sampleCount);
  }

  decide(load: Load): Decision {
    const { doors, workers, allShardsHeld = 0, stuckCount, usedBytes, indexes, freeCores } = load;
    const indexers = indexes === undefined ? 1
      : this.#indexers.next(workers.slice(0, indexes.workerCount), Math.ceil(indexes.usedBytes / bytesPerIndexer) || 1, freeCores);
    // Background work gains nothing from more workers than cores.
    const forData = Math.min(this.#cores, Math.ceil(usedBytes / bytesPerWorker));
    // Slow commands and background work grow with the load of the doors, so there are as many workers.
    const workersMin = Math.max(workersAtRest(Infinity), 2 * stuckCount + 1, doors.length, indexers, forData);
    const excess = allShardsHeld - serialShareMax * doors.reduce((sum, share) => sum + share, 0);
    this.#serialExcess += (excess - this.#serialExcess) * newestWeight;
    const wanted = this.#doors.next(doors, 1, freeCores, this.#serialExcess > 0);
    const moves = this.#balance();
    return { doors: wanted, moves, workers: this.#workers.next(workers, workersMin, freeCores), indexers };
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
  /** For how many samples threads stay that were needed. */
  readonly #keptSamples: number;
  readonly #limits: typeof doorShares;
  /** For each number of threads, the last sample that has called for exactly so many. */
  readonly #neededAt: Float64Array;
  /** The number of free cores in each of the last samples in which the threads were busy. */
  readonly #free: number[] = [];
  #sample = 0;
  /** The last sample in which there were more threads than before. */
  #grownAt = 0;

  constructor(most: number, keptSamples: number, limits: typeof doorShares) {
    this.#most = most;
    this.#keptSamples = keptSamples;
    this.#limits = limits;
    this.#neededAt = new Float64Array(most + 1).fill(-Infinity);
  }

  skip(sampleCount: number): void {
    this.#sample += sampleCount;
  }

  /** A load that `isSerial` calls for no more than the least. */
  next(samples: readonly number[], least: number, freeCores: () => number, isSerial = false): number {
    const count = samples.length;
    const now = ++this.#sample;
    if (count > this.shares.length) [this.#grownAt, this.#free.length] = [now, 0];
    this.shares = samples.map((sample, i) => (this.shares[i] ?? 0) * (1 - newestWeight) + sample * newestWeight);
    const sum = isSerial ? 0 : this.shares.reduce((total, share) => total + share, 0);
    this.#neededAt[Math.min(this.#most, Math.max(least, Math.ceil(sum / this.#limits.calm)))] = now;
    const isBusy = count < this.#most && sum >= count * busyShare && Math.max(...this.shares) >= this.#limits.saturated;
    if (!isBusy) this.#free.length = 0;
    const wanted = isBusy ? count + Math.min(count, this.#lastingFree(freeCores())) : this.#shrunk(count);
    return Math.min(this.#most, Math.max(least, wanted));
  }

  #shrunk(count: number): number {
    if (this.#sample - this.#grownAt + 1 < calmSamples) return count;
    return Math.min(count, this.#neededAt.findLastIndex((sample) => this.#sample - sample < this.#keptSamples));
  }

  #lastingFree(freeCores: number): number {
    if (this.#free.push(Math.floor(freeCores + 1 - freeShareMin)) > freeSamples) this.#free.shift();
    return this.#free.length < freeSamples ? 0 : Math.min(...this.#free);
  }
}
