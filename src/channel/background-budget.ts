/**
 * The time that all workers together may spend on background work, as a token bucket. The main thread sets its rate
 * (server/threads/background-share.ts). Workers race for its words, which at worst lets a step go uncharged.
 */
import type { Layout } from './layout.ts';

const Float = { cores: 0, spentUntilMs: 1 } as const;
/** Unused time is kept for so long, which is more than a worker oversleeps. */
const keptMs = 2;
/** A longer step was preempted or has waited for a disk, which takes no CPU time. */
const chargedMsMax = 5;

export class BackgroundBudget {
  readonly #floats: Float64Array;

  constructor(layout: Layout) {
    this.#floats = layout.floats(2);
  }

  /** The number of cores that steps may keep busy. There is no limit until it is set. */
  get cores(): number {
    return this.#floats[Float.cores]! || Infinity;
  }

  set cores(cores: number) {
    this.#floats[Float.cores] = cores;
  }

  /** Returns the time from the uptime `nowMs` until the next step may begin. */
  restMs(nowMs: number): number {
    return Math.max(0, this.#floats[Float.spentUntilMs]! - nowMs);
  }

  /** Charges a step that lasted from one uptime to another. */
  charge(fromMs: number, toMs: number): void {
    const floats = this.#floats;
    const costMs = Math.min(toMs - fromMs, chargedMsMax) / this.cores;
    floats[Float.spentUntilMs] = Math.max(floats[Float.spentUntilMs]!, fromMs - keptMs) + costMs;
  }
}
