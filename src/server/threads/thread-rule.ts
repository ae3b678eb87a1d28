/**
 * Decides how many doors and workers run, and between which doors clients move. It is given the load ten times a second, and knows no clock.
 *
 * The signal is the share of the time for which a thread has not slept. More threads start when those that run are
 * three quarters awake and the host has a free core, and more doors only if one hardly sleeps. Doors give their clients
 * up when fewer would have been under two thirds awake for 15 seconds. Otherwise nothing changes, so nothing flaps.
 *
 * Each thread takes some 30 MB, so a further worker needs work that it can do: commands that wait for one, or the
 * background work of much data or many doors. Workers end once fewer would have been enough for 15 seconds.
 */
import { calmSamples } from '../../base/capacities.ts';

export const samplePeriodMs = 100;
/** A door ends when it has been parked for this time. */
export const restMs = 10_000;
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
/** Commands wait for workers if some did in this share of the last samples. */
const waitingShareMin = 0.25;
/** A worker that has had less than this share of a core may only have been held up by the host. */
const stuckCpuShareMin = 0.5;
/** The data for which snapshots and other background work may have a worker. A worker takes a tenth of that. */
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
  /** The same for a whole second. */
  readonly longStuckCount: number;
  /** The CPU time of the process in the period, in cores. */
  readonly usedCores: number;
  /** The number of shards that have called for a worker, and wait for one. */
  readonly waitingCount: number;
  readonly usedBytes: number;
  /** The size of the indexes, and how many of the first workers see to them. Absent without indexes. */
  readonly indexes?: { readonly usedBytes: number; readonly workerCount: number } | undefined;
  /** For how many further threads the process has memory. */
  readonly spareThreadCount?: number;
  /** Whether the limit is near, or a load may bring it near. Until then a worker beside stuck ones always starts. */
  readonly isNearLimit?: boolean;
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

/** Background work gains nothing from more workers than cores. */
export function workersForData(bytes: number, cores: number): number {
  return Math.min(cores, Math.ceil(bytes / bytesPerWorker));
}

/** Returns how many workers it takes to have one beside those at slow commands, or one for each shard that waits. */
function workersBesideStuck({ workers, stuckCount, longStuckCount, usedCores, waitingCount }: Load): number {
  const count = Math.max(longStuckCount, Math.min(stuckCount, Math.floor(usedCores / stuckCpuShareMin)));
  return count + (count < workers.length ? 1 : Math.max(1, Math.min(count, waitingCount)));
}

export class ThreadRule {
  readonly #doors: Demand;
  readonly #workers: Demand;
  readonly #indexers: Demand;
  readonly #cores: number;
  /** The moving average of the time with all shards held, less the most that lets a further door gain. */
  #serialExcess = 0;
  /** The moving average of whether shards wait for a worker. */
  #waitingShare = 0;

  constructor(doorsMax: number, shardCount: number, cores: number) {
    this.#cores = cores;
    this.#doors = new Demand(doorsMax, doorShares);
    this.#workers = new Demand(shardCount, workerShares);
    this.#indexers = new Demand(shardCount, workerShares);
  }

  /** Lets the time of samples pass that an idle node has not taken. */
  skip(sampleCount: number): void {
    for (const demand of [this.#doors, this.#workers, this.#indexers]) demand.skip(sampleCount);
  }

  decide(load: Load): Decision {
    const { doors, workers, allShardsHeld = 0, waitingCount, usedBytes, indexes, spareThreadCount = Infinity } = load;
    const freeCores = (): number => Math.min(spareThreadCount, load.freeCores());
    const forIndexes = Math.ceil((indexes?.usedBytes ?? 0) / bytesPerIndexer);
    const indexersMin = Math.min(workers.length + spareThreadCount, forIndexes) || 1;
    const indexers = indexes === undefined ? 1
      : this.#indexers.next(workers.slice(0, indexes.workerCount), indexersMin, freeCores);
    this.#waitingShare += (Number(waitingCount > 0) - this.#waitingShare) * newestWeight;
    const forBackground = Math.max(doors.length, workersForData(usedBytes, this.#cores));
    const useful = this.#waitingShare >= waitingShareMin ? Infinity : forBackground;
    const fitting = load.isNearLimit === true ? workers.length + spareThreadCount : Infinity;
    const workersMin = Math.max(Math.min(fitting, workersBesideStuck(load)), indexers);
    const workerCount = this.#workers.next(workers, workersMin, freeCores, useful);
    const excess = allShardsHeld - serialShareMax * doors.reduce((sum, share) => sum + share, 0);
    this.#serialExcess += (excess - this.#serialExcess) * newestWeight;
    const wanted = this.#doors.next(doors, 1, freeCores, this.#serialExcess > 0 ? 1 : Infinity);
    const moves = this.#balance();
    return { doors: wanted, moves, workers: workerCount, indexers };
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
  readonly #limits: typeof doorShares;
  /** For each number of threads, the last sample that has called for exactly so many. */
  readonly #neededAt: Float64Array;
  /** The number of free cores in each of the last samples in which the threads were busy. */
  readonly #free: number[] = [];
  #sample = 0;
  /** The last sample in which there were more threads than before. */
  #grownAt = 0;

  constructor(most: number, limits: typeof doorShares) {
    this.#most = most;
    this.#limits = limits;
    this.#neededAt = new Float64Array(most + 1).fill(-Infinity);
  }

  skip(sampleCount: number): void {
    this.#sample += sampleCount;
  }

  /** However busy the threads are, that calls for no more than the number that is `useful`. */
  next(samples: readonly number[], least: number, freeCores: () => number, useful = Infinity): number {
    const count = samples.length;
    const now = ++this.#sample;
    if (count > this.shares.length) [this.#grownAt, this.#free.length] = [now, 0];
    this.shares = samples.map((sample, i) => (this.shares[i] ?? 0) * (1 - newestWeight) + sample * newestWeight);
    const sum = this.shares.reduce((total, share) => total + share, 0);
    this.#neededAt[Math.min(this.#most, Math.max(least, Math.min(useful, Math.ceil(sum / this.#limits.calm))))] = now;
    const most = Math.min(this.#most, useful);
    const isBusy = count < most && sum >= count * busyShare && Math.max(...this.shares) >= this.#limits.saturated;
    if (!isBusy) this.#free.length = 0;
    const wanted = isBusy ? Math.min(most, 2 * count, count + this.#lastingFree(freeCores())) : this.#shrunk(count);
    return Math.min(this.#most, Math.max(least, wanted));
  }

  #shrunk(count: number): number {
    if (this.#sample - this.#grownAt + 1 < calmSamples) return count;
    return Math.min(count, this.#neededAt.findLastIndex((sample) => this.#sample - sample < calmSamples));
  }

  #lastingFree(freeCores: number): number {
    if (this.#free.push(Math.floor(freeCores + 1 - freeShareMin)) > freeSamples) this.#free.shift();
    return this.#free.length < freeSamples ? 0 : Math.min(...this.#free);
  }
}
