/**
 * The running aggregate of one bucket. Its state is `stateLength` numbers in any Float64Array, so that a rule keeps it in the arena. The
 * order of operations is Redis's, so that results agree to the last bit.
 */
import type { Sample } from './chunk.ts';
import type { Aggregator } from './family.ts';

/**
 *                        a               b
 *   min, max, range      the greatest    the least
 *   avg                  sum or mean     1 if it is the mean, since the sum has overflowed
 *   std, var             sum             sum of squares
 *   sum, first, last     the result
 *   twa                  area            the value that came last, at `time`; the area begins at `from`
 *
 * `follows` is 1 if twa knows a sample before the bucket.
 */
export const State = { count: 0, a: 1, b: 2, time: 3, from: 4, follows: 5 } as const;
export const stateLength = 6;
const { count, a, b, time, from, follows } = State;

/** Returns the start of the bucket that holds a time. It is negative for a first bucket that alignment has cut short. */
export function bucketStart(at: number, duration: number, alignment: number): number {
  const rest = (at - alignment) % duration;
  return at - (rest < 0 ? rest + duration : rest);
}

export class Aggregate {
  aggregator: Aggregator;
  state: Float64Array;
  /** The index of the state's first number. */
  at = 0;

  constructor(aggregator: Aggregator) {
    this.aggregator = aggregator;
    this.state = new Float64Array(stateLength);
    this.reset();
  }

  /** Whether no sample has counted. */
  get isEmpty(): boolean {
    return this.state[this.at + count] === 0;
  }

  reset(): void {
    const { state, at, aggregator } = this;
    const last = state[at + a]!;
    state.fill(0, at, at + stateLength);
    if (aggregator === 'last') state[at + a] = last;
    if (aggregator === 'min' || aggregator === 'max' || aggregator === 'range') {
      state[at + a] = -Number.MAX_VALUE;
      state[at + b] = Number.MAX_VALUE;
    }
  }

  /** Tells twa of the last sample before the bucket, in the order of reading. */
  follow(before: Sample): void {
    if (this.aggregator !== 'twa' || Number.isNaN(before.value)) return;
    this.state[this.at + follows] = 1;
    this.state[this.at + time] = before.time;
    this.state[this.at + b] = before.value;
  }

  /** `edge` is the time at which the bucket is entered: its start, or its end when it is read backwards. */
  add(sample: Sample, edge: number): void {
    const { state, at, aggregator } = this;
    const { value } = sample;
    if (aggregator !== 'countall' && Number.isNaN(value) !== (aggregator === 'countnan')) return;
    const isFirst = state[at + count]!++ === 0;
    switch (aggregator) {
      case 'min': case 'max': case 'range':
        if (isFirst || value > state[at + a]!) state[at + a] = value;
        if (isFirst || value < state[at + b]!) state[at + b] = value;
        return;
      case 'first': case 'last':
        if (isFirst || aggregator === 'last') state[at + a] = value;
        return;
      case 'sum':
        state[at + a]! += value;
        return;
      case 'std.p': case 'std.s': case 'var.p': case 'var.s':
        state[at + a]! += value;
        state[at + b]! += value * value;
        return;
      case 'avg': return this.#addToMean(sample);
      case 'twa': return this.#addToArea(sample, isFirst, edge);
      default:
    }
  }

  /** Tells twa of the first sample behind the bucket, which is left at `edge`. */
  close(behind: Sample, edge: number): void {
    if (this.aggregator !== 'twa' || this.isEmpty || Number.isNaN(behind.value)) return;
    const { state, at } = this;
    state[at + a]! += ((this.#valueAt(edge, behind) + state[at + b]!) * Math.abs(edge - state[at + time]!)) / 2;
    state[at + time] = edge;
  }

  result(): number {
    const { state, at, aggregator } = this;
    const n = state[at + count]!;
    if (aggregator === 'count' || aggregator === 'countnan' || aggregator === 'countall') return n;
    if (aggregator === 'sum' || aggregator === 'last') return state[at + a]!;
    if (n === 0) return NaN;
    switch (aggregator) {
      case 'min': return state[at + b]!;
      case 'max': case 'first': return state[at + a]!;
      case 'range': return state[at + a]! - state[at + b]!;
      case 'avg': return state[at + b] === 1 ? state[at + a]! : state[at + a]! / n;
      case 'twa': return state[at + time] === state[at + from] ? state[at + b]! : state[at + a]! / Math.abs(state[at + time]! - state[at + from]!);
      case 'var.p': case 'var.s': return this.#variance(aggregator === 'var.s');
      default: return Math.sqrt(this.#variance(aggregator === 'std.s'));
    }
  }

  #addToMean({ value }: Sample): void {
    const { state, at } = this;
    const [n, sum, isMean] = [state[at + count]!, state[at + a]!, state[at + b] === 1];
    if (!isMean && Number.isFinite(sum + value)) {
      state[at + a] = sum + value;
      return;
    }
    state[at + a] = (sum / n) * (isMean ? n - 1 : 1) + value / n;
    state[at + b] = 1;
  }

  #addToArea(sample: Sample, isFirst: boolean, edge: number): void {
    const { state, at } = this;
    if (!isFirst) {
      state[at + a]! += ((state[at + b]! + sample.value) * Math.abs(sample.time - state[at + time]!)) / 2;
    } else if (state[at + follows] === 1) {
      state[at + from] = edge;
      state[at + a] = ((this.#valueAt(edge, sample) + sample.value) * Math.abs(sample.time - edge)) / 2;
    } else {
      state[at + from] = sample.time;
    }
    state[at + time] = sample.time;
    state[at + b] = sample.value;
  }

  /** Interpolates between the sample that came last and `next`. */
  #valueAt(edge: number, next: Sample): number {
    const [lastTime, lastValue] = [this.state[this.at + time]!, this.state[this.at + b]!];
    return lastTime < next.time ? interpolate(lastTime, lastValue, next.time, next.value, edge) : interpolate(next.time, next.value, lastTime, lastValue, edge);
  }

  #variance(isOfSample: boolean): number {
    const [n, sum, squares] = [this.state[this.at + count]!, this.state[this.at + a]!, this.state[this.at + b]!];
    const mean = sum / n;
    // Rounding may take the variance of equal values below 0.
    const ofPopulation = Math.max(0, (squares - (2 * sum * sum) / n + mean * mean * n) / n);
    return !isOfSample ? ofPopulation : n === 1 ? 0 : (ofPopulation * n) / (n - 1);
  }
}

/** Returns the value at a time on the line from an earlier sample to a later one. */
export function interpolate(earlier: number, earlierValue: number, later: number, laterValue: number, at: number): number {
  return earlierValue + ((at - earlier) * (laterValue - earlierValue)) / (later - earlier);
}
