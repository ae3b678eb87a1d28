/**
 * The time by which an archive dates writes and deletes them. It is the host's while that runs steadily and agrees with the bucket's. When the
 * host's clock jumps, this one goes on by the monotonic clock until the bucket has told which is right. An offset is a time less the uptime.
 */
import type { Clock } from '../base/clock.ts';

/** The time that the bucket has given an object, and the uptimes before and after its upload. */
export interface Reading {
  readonly storedAtMs: number;
  readonly sentMs: number;
  readonly answeredMs: number;
}

/** A larger change of the time ends a term, so that the times within one are continuous. */
export const clockStepMsMax = 5000;

const followedJumpMsMax = 1000;
const skewMsMax = 2000;
/** Some buckets tell only whole seconds. */
const resolutionMs = 1000;

export class ArchiveClock {
  /** The uptime since which the time has been continuous. */
  steadySinceMs: number;
  /** Whether a bucket has told its time. */
  isChecked = false;
  readonly #host: Pick<Clock, 'now' | 'uptimeMs'>;
  #offsetMs: number;
  /** The skew that the last check has left. */
  #knownSkewMs = 0;
  #isContradicted = false;

  constructor(host: Pick<Clock, 'now' | 'uptimeMs'>) {
    this.#host = host;
    this.steadySinceMs = host.uptimeMs();
    this.#offsetMs = host.now() - this.steadySinceMs;
  }

  now(): number {
    const hostMs = this.#host.now();
    const uptimeMs = this.#host.uptimeMs();
    if (Math.abs(hostMs - uptimeMs - this.#offsetMs) > followedJumpMsMax) return uptimeMs + this.#offsetMs;
    this.#offsetMs = hostMs - uptimeMs;
    return hostMs;
  }

  /** How far the host's clock is ahead; 0 while it is the one that counts. */
  get skewMs(): number {
    const skewMs = this.#host.now() - this.now();
    return Math.abs(skewMs) > followedJumpMsMax ? skewMs : 0;
  }

  get needsCheck(): boolean {
    return this.#isContradicted || Math.abs(this.skewMs - this.#knownSkewMs) > followedJumpMsMax;
  }

  /** Takes a reading that may be old, and so can only call for a check. */
  compare(reading: Reading): void {
    this.#isContradicted = !agrees(this.#offsetMs, reading);
  }

  /** Sets the time by a fresh reading, or by the host if the bucket tells no times. Returns whether that was a step. */
  check(reading: Reading | undefined): boolean {
    const formerMs = this.#offsetMs;
    const hostMs = this.#host.now() - this.#host.uptimeMs();
    if (reading === undefined || agrees(hostMs, reading)) this.#offsetMs = hostMs;
    else if (!agrees(formerMs, reading)) this.#offsetMs = nearestIn(formerMs, reading);
    this.isChecked = reading !== undefined;
    this.#isContradicted = false;
    this.#knownSkewMs = this.skewMs;
    const isStep = Math.abs(this.#offsetMs - formerMs) > clockStepMsMax;
    if (isStep) this.steadySinceMs = this.#host.uptimeMs();
    return isStep;
  }
}

function agrees(offsetMs: number, reading: Reading): boolean {
  return Math.abs(offsetMs - nearestIn(offsetMs, reading)) <= skewMsMax;
}

/** Returns the nearest of the offsets that the bucket's clock may have. */
function nearestIn(offsetMs: number, { storedAtMs, sentMs, answeredMs }: Reading): number {
  return Math.min(Math.max(offsetMs, storedAtMs - answeredMs), storedAtMs + resolutionMs - sentMs);
}
