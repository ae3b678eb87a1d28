/**
 * Limits the number of doors to those that help. Doors that have started are on trial, and no further ones start meanwhile. They have helped
 * once the node serves more, or once its doors are no longer busy while cores are free. Doors also end if they only take turns on the
 * cores that others leave them. After either the limit holds for a while, twice as long each time.
 */

/** The least factor by which new doors have to raise the rate. */
const gainMin = 1.1;
/** These are in samples of a tenth of a second. A new door needs some seconds until its code is optimized. */
const rateSamples = 5;
const trialSamples = 100;
const crowdedSamples = 30;
const [firstLimitSamples, lastLimitSamples] = [200, 3000];
/** A host with less than this share of a core free is full. */
const freeCoresMin = 0.3;
/** On a full host, a door is needed for this share of a core beyond what the others can use. */
const ownShareMin = 0.45;

export interface DoorSample {
  readonly count: number;
  /** The cores that all doors use together, and whether that keeps them busy. */
  readonly usedCores: number;
  readonly areBusy: boolean;
  readonly commands: number;
  readonly freeCores: () => number;
}

export class DoorGain {
  readonly #commands: number[] = [];
  #count = Infinity;
  #trial: { readonly count: number; readonly rate: number; samples: number } | undefined;
  /** Rises with each sample in which doors take turns, and falls with each other one. */
  #crowding = 0;
  #limit = Infinity;
  #limitSamplesLeft = 0;
  #nextLimitSamples = firstLimitSamples;

  /** Returns the most doors that may run. */
  next(sample: DoorSample): number {
    const { count, usedCores } = sample;
    if (count > this.#count) this.#trial = { count: this.#count, rate: Math.max(...this.#commands), samples: 0 };
    else if (count < this.#count) this.#trial = undefined;
    this.#count = count;
    if (this.#commands.push(sample.commands) > rateSamples) this.#commands.shift();
    if (--this.#limitSamplesLeft === 0) this.#limit = Infinity;
    if (this.#limitSamplesLeft === -lastLimitSamples) this.#nextLimitSamples = firstLimitSamples;

    const isHostFull = count > 1 && usedCores >= ownShareMin && sample.freeCores() < freeCoresMin;
    const neededCount = Math.max(1, Math.ceil(usedCores - ownShareMin));
    this.#crowding = isHostFull && neededCount < count && this.#trial === undefined ? this.#crowding + 1 : Math.max(0, this.#crowding - 1);
    if (this.#crowding >= crowdedSamples) this.#limitTo(neededCount);
    this.#judgeTrial(sample.areBusy || isHostFull);
    return this.#trial === undefined ? this.#limit : count;
  }

  #judgeTrial(doClientsWait: boolean): void {
    const trial = this.#trial;
    if (trial === undefined) return;
    const hasGained = Math.min(...this.#commands) > trial.rate * gainMin;
    if (!hasGained && ++trial.samples < trialSamples) return;
    this.#trial = undefined;
    if (!hasGained && doClientsWait) this.#limitTo(trial.count);
  }

  #limitTo(count: number): void {
    this.#limit = count;
    this.#crowding = 0;
    this.#limitSamplesLeft = this.#nextLimitSamples;
    this.#nextLimitSamples = Math.min(lastLimitSamples, this.#nextLimitSamples * 2);
  }
}
