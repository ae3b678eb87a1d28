/**
 * Decides how many cores background work may keep busy (channel/background-budget.ts).
 *
 * As much CPU time has to stay free, on the host and within a container's quota, as the node spends on serving. Doors
 * need that to catch up after a delay, and a container that reaches its quota is stopped whole. So the share also gives
 * way to the snapshot's thread, the compiler and other programs.
 */
import { usedUs } from '../../base/busy-share.ts';
import { FreeCores } from '../../base/free-cores.ts';
import { hostLimits } from '../../base/host-limits.ts';
import { Figure } from '../../channel/door-figures.ts';
import type { Host } from '../host.ts';

/** Background work gets this share of the cores in any case, so that it ends. */
const floorShare = 1 / 8;
/** It gives up no more than so many times what serving takes. So an idle node saves at full speed on a busy host. */
const yieldFactor = 8;
/** A snapshot's thread takes up to three times as long as the walk. More of a correction would overshoot then. */
const correctedShare = 0.4;
/** A door that is held up reports its time late, so a low sample counts only by and by. */
const fading = 0.6;

/** The numbers of cores in the last period. */
export interface CoreUse {
  readonly allowed: number;
  /** Used by the doors and the main thread. */
  readonly serving: number;
  /** Absent if there was no background work. The next then begins with the least. */
  readonly free?: number | undefined;
}

/** Returns the cores for the next period, from those of the last. */
export function nextBackgroundCores(lastCores: number, { allowed, serving, free }: CoreUse): number {
  const least = Math.max(allowed * floorShare, allowed - serving * yieldFactor);
  if (free === undefined) return least;
  return Math.max(least, Math.min(allowed - 2 * serving, lastCores + (free - serving) * correctedShare));
}

export class BackgroundShare {
  readonly #host: Pick<Host, 'clock' | 'config' | 'pool'>;
  readonly #freeCores = new FreeCores();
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
      budget.cores = nextBackgroundCores(budget.cores, {
        allowed: Math.min(config.values.cores, hostLimits().coreQuota),
        serving: this.#serving,
        free: budget.restMs(this.#atMs) > 0 ? this.#freeCores.measure(atMs) : undefined,
      });
    }
    this.#atMs = atMs;
    this.#servingMs = servingMs;
  }
}
