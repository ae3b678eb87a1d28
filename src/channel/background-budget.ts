/**
 * The time that all workers together may spend on background work, as a token bucket. The main thread sets its rate
 * (server/threads/background-share.ts). Workers race for its words, which at worst lets a step go uncharged.
 *
 * That rate follows the load within tenths of a second. A door that falls behind needs the CPU at once, so it pauses
 * all steps. The time for such pauses is a second bucket, which fills only while no request is late. So a node that
 * stays saturated has no pauses.
 *
 * The budget also tallies how long steps have run, from which the main thread sees if they get their least share.
 */
import type { Layout } from './layout.ts';

const Float = { cores: 0, spentUntilMs: 1, lateAtMs: 2, pausedMs: 3, workedMs: 4, refusalCount: 5, isBusy: 6 } as const;
/** Unused time is kept for so long, which is more than a worker oversleeps. */
const keptMs = 2;
/** A longer step was preempted or has waited for a disk, which takes no CPU time. */
const chargedMsMax = 5;
/** The tally takes a longer step for preempted. It has to err low, since the least share depends on it. */
const talliedMsMax = 1;
/** A request that has waited so long for its door is late. */
export const lateMs = 3;
/** The pause for a late request. A door looks at one about every 4 ms (door/request-timer.ts). */
const pauseMs = 15;
/** The longest row of pauses, and how much of that each millisecond without a late request restores. */
const [pausedMsMax, restoredShare] = [1500, 2];

export class BackgroundBudget {
  readonly #floats: Float64Array;

  constructor(layout: Layout) {
    this.#floats = layout.floats(7);
  }

  /** The number of cores that steps may keep busy. There is no limit until it is set. */
  get cores(): number {
    return this.#floats[Float.cores]! || Infinity;
  }

  set cores(cores: number) {
    this.#floats[Float.cores] = cores;
  }

  /** Whether serving leaves no spare CPU time, so that work which nobody needs does not run. */
  get isBusy(): boolean {
    return this.#floats[Float.isBusy] === 1;
  }

  set isBusy(isBusy: boolean) {
    this.#floats[Float.isBusy] = Number(isBusy);
  }

  /** The CPU time of all steps so far, as an estimate. */
  get workedMs(): number {
    return this.#floats[Float.workedMs]!;
  }

  /** How often a job had to wait for the budget. */
  get refusalCount(): number {
    return this.#floats[Float.refusalCount]!;
  }

  noteRefusal(): void {
    this.#floats[Float.refusalCount]!++;
  }

  /** Returns the time from the uptime `nowMs` until the next step may begin. */
  restMs(nowMs: number): number {
    return Math.max(0, this.#floats[Float.spentUntilMs]! - nowMs);
  }

  /** Pauses steps from the uptime `nowMs` on, unless they have paused too much. */
  noteLateRequest(nowMs: number): void {
    const floats = this.#floats;
    const passedMs = Math.max(0, nowMs - floats[Float.lateAtMs]!);
    const restoredMs = Math.max(0, passedMs - pauseMs) * restoredShare;
    const pausedMs = Math.max(0, floats[Float.pausedMs]! - restoredMs) + Math.min(passedMs, pauseMs);
    floats[Float.lateAtMs] = nowMs;
    floats[Float.pausedMs] = Math.min(pausedMs, pausedMsMax);
    if (pausedMs < pausedMsMax) floats[Float.spentUntilMs] = Math.max(floats[Float.spentUntilMs]!, nowMs + pauseMs);
  }

  /** Charges a step that lasted from one uptime to another. */
  charge(fromMs: number, toMs: number): void {
    const floats = this.#floats;
    const costMs = Math.min(toMs - fromMs, chargedMsMax) / this.cores;
    floats[Float.spentUntilMs] = Math.max(floats[Float.spentUntilMs]!, fromMs - keptMs) + costMs;
    floats[Float.workedMs]! += Math.min(toMs - fromMs, talliedMsMax);
  }
}
