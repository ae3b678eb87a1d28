/** A histogram of durations with their sums. One thread adds to it, and any other may read it. */
import { bucketOf, histogramBuckets } from './shard-stats.ts';

const word = { count: 0, us: 1, slowCount: 2, slowUs: 3, peakUs: 4, buckets: 5 } as const;
export const durationWords = word.buckets + histogramBuckets;

export class Durations {
  readonly #words: Float64Array;

  constructor(words: Float64Array = new Float64Array(durationWords)) {
    this.#words = words;
  }

  get count(): number {
    return this.#words[word.count]!;
  }

  get us(): number {
    return this.#words[word.us]!;
  }

  /** The same two for the durations that belong to slow requests. */
  get slowCount(): number {
    return this.#words[word.slowCount]!;
  }

  get slowUs(): number {
    return this.#words[word.slowUs]!;
  }

  get buckets(): Float64Array {
    return this.#words.subarray(word.buckets);
  }

  /** Adds a sample that stands for `weight` durations. */
  add(us: number, weight: number, isSlow: boolean): void {
    const words = this.#words;
    words[word.count]! += weight;
    words[word.us]! += us * weight;
    words[word.buckets + bucketOf(Math.round(us * 1000))]! += weight;
    if (us > words[word.peakUs]!) words[word.peakUs] = us;
    if (!isSlow) return;
    words[word.slowCount]! += weight;
    words[word.slowUs]! += us * weight;
  }

  /** Adds all of another histogram, or subtracts it with a factor of -1. */
  merge(other: Durations | undefined, factor = 1): this {
    if (other !== undefined && other.count !== 0) for (let i = 0; i < durationWords; i++) this.#words[i]! += other.#words[i]! * factor;
    return this;
  }

  /** Returns the longest duration since the last call. */
  takePeakUs(): number {
    const us = this.#words[word.peakUs]!;
    if (us > 0) this.#words[word.peakUs] = 0;
    return us;
  }
}
