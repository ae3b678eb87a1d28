/**
 * Finds out whether one door could serve the load of several. Their busy time does not tell: doors that share a load
 * have shorter turns, and take up to half as much CPU time again. So clients move to the first door in small steps, and
 * back as soon as requests queue. To park the others at once would make clients wait if one door is too few.
 */
import { calmSamples } from '../../base/capacities.ts';

/** Above so many busy cores, one door is too few however long its turns get. */
const busySumMax = 1.5;
const [stepCount, samplesPerStep] = [8, 5];
/** Each trial makes the wait for the next so many times as long, until one door has served for a whole wait. */
const [backoffFactor, backoffMax] = [4, 64];

/** A number is the share of the other doors' clients that move to the first door now. It is 0 between two steps. */
export type TrialStep = number | 'none' | 'failed' | 'passed';

export class SingleDoorTrial {
  #backoff = 1;
  /** The samples in a row in which one door has run, and in which one might have done in the place of several. */
  #singleCount = 0;
  #calmCount = 0;
  /** The samples since the trial began. Undefined between trials. */
  #age: number | undefined;

  /** Takes one sample. `busySum` is the doors' load in cores. */
  next(doorCount: number, busySum: number, hasQueue: boolean): TrialStep {
    const waitCount = calmSamples * this.#backoff;
    this.#singleCount = doorCount === 1 ? this.#singleCount + 1 : 0;
    if (this.#singleCount > waitCount) this.#backoff = 1;
    if (doorCount === 1 || hasQueue || busySum > busySumMax) return this.#end();
    if (this.#age === undefined) {
      if (++this.#calmCount <= waitCount) return 'none';
      this.#backoff = Math.min(backoffMax, this.#backoff * backoffFactor);
      this.#age = 0;
    }
    const stepsLeft = stepCount - this.#age++ / samplesPerStep;
    if (stepsLeft > 0) return Number.isInteger(stepsLeft) ? 1 / stepsLeft : 0;
    // Short connections, and clients that cannot move, still load the other doors.
    return busySum < 1 ? 'passed' : this.#end();
  }

  #end(): TrialStep {
    const step = this.#age === undefined ? 'none' : 'failed';
    [this.#age, this.#calmCount] = [undefined, 0];
    return step;
  }
}
