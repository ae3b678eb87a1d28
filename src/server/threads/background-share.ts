/**
 * Decides how many cores background work may keep busy (channel/background-budget.ts).
 *
 * Doors need free CPU time to catch up after a delay, and a container that reaches its quota is stopped whole. So
 * background work gives up several times what the node spends on serving.
 */
import { usedUs } from '../../base/busy-share.ts';
import { hostLimits } from '../../base/host-limits.ts';
import { Figure } from '../../channel/door-figures.ts';
import type { Host } from '../host.ts';

/** Background work gets this share of the cores in any case, so that it ends. */
const floorShare = 1 / 8;
/** It gives up so many times what serving takes. The snapshot's thread and the compiler take some of that. */
const yieldFactor = 4;
/** A door that is held up reports its time late, so a low sample counts only by and by. */
const fading = 0.6;

/** Returns the cores for background work, of those `allowed`, while the doors and the main thread use `serving`. */
export function backgroundCores(allowed: number, serving: number): number {
  return Math.max(allowed * floorShare, allowed - serving * yieldFactor);
}

export class BackgroundShare {
  readonly #host: Pick<Host, 'clock' | 'config' | 'pool'>;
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
      const sample = (servingMs - this.#servingMs) / Math.max(1, atMs - this.#atMs) + figures.sum(Figure.awakeShare);
      this.#serving = Math.max(sample, this.#serving * fading);
      budget.cores = backgroundCores(Math.min(config.values.cores, hostLimits().coreQuota), this.#serving);
    }
    this.#atMs = atMs;
    this.#servingMs = servingMs;
  }
}
