/**
 * Decides how many cores background work may keep busy (channel/background-budget.ts).
 *
 * Doors need free CPU time to catch up after a delay, and a container that reaches its quota is stopped whole. So
 * background work gives up several times what the node spends on serving.
 */
import { usedUs } from '../../base/busy-share.ts';
import { hostLimits } from '../../base/host-limits.ts';
import type { BackgroundBudget } from '../../channel/background-budget.ts';
import { Figure } from '../../channel/door-figures.ts';
import type { Host } from '../host.ts';

/** Background work gets this share of the cores in any case, so that it ends. */
const floorShare = 1 / 8;
/** It gives up so many times what serving takes. The snapshot's thread and the compiler take some of that. */
const yieldFactor = 4;
/** A node that serves with this share of its cores has no spare CPU time. */
const busyShare = 1 / 2;
/** A door that is held up reports its time late, so a low sample counts only by and by. */
const fading = 0.6;
/** A tick corrects the least rate by this share of its error, so that no burst follows a pause. */
const correctedShare = 1 / 4;

/** Returns the cores for background work, of those `allowed`, while the doors and the main thread use `serving`. */
export function backgroundCores(allowed: number, serving: number): number {
  return Math.max(allowed * floorShare, allowed - serving * yieldFactor);
}

/**
 * Makes the least share hold in CPU time. On a busy host steps get a fraction of the budget's rate: workers wake late,
 * preempted steps are charged for the wait, and late requests pause them. So the rate rises while jobs wait for the
 * budget and get less than the least share.
 */
export class LeastShare {
  readonly #budget: BackgroundBudget;
  #cores = 0;
  #workedMs = 0;
  #refusalCount = 0;

  constructor(budget: BackgroundBudget) {
    this.#budget = budget;
  }

  /** Returns the least rate of the budget, of the `allowed` cores. `passedMs` is the time since the last call. */
  next(allowed: number, passedMs: number): number {
    const { workedMs, refusalCount } = this.#budget;
    const least = allowed * floorShare;
    const lacking = least - (workedMs - this.#workedMs) / passedMs;
    const wasRefused = refusalCount !== this.#refusalCount;
    const change = wasRefused ? lacking : Math.min(lacking, -least / 2);
    this.#cores = Math.min(allowed, Math.max(least, this.#cores + change * correctedShare));
    this.#workedMs = workedMs;
    this.#refusalCount = refusalCount;
    return this.#cores;
  }
}

export class BackgroundShare {
  readonly #host: Pick<Host, 'clock' | 'config' | 'pool'>;
  #least: LeastShare | undefined;
  #atMs = -Infinity;
  #servingMs = -Infinity;
  #serving = 0;

  constructor(host: Pick<Host, 'clock' | 'config' | 'pool'>) {
    this.#host = host;
  }

  /** Has to be called some times a second. */
  tick(): void {
    const { clock, config, pool } = this.#host;
    const { backgroundBudget: budget, figures } = pool.control;
    const atMs = clock.uptimeMs();
    const servingMs = usedUs() / 1000;
    if (this.#atMs > -Infinity) {
      const passedMs = Math.max(1, atMs - this.#atMs);
      const sample = (servingMs - this.#servingMs) / passedMs + figures.sum(Figure.awakeShare);
      this.#serving = Math.max(sample, this.#serving * fading);
      const allowed = Math.min(config.values.cores, hostLimits().coreQuota);
      this.#least ??= new LeastShare(budget);
      budget.isBusy = this.#serving > allowed * busyShare;
      budget.cores = Math.max(backgroundCores(allowed, this.#serving), this.#least.next(allowed, passedMs));
    }
    this.#atMs = atMs;
    this.#servingMs = servingMs;
  }
}
