/** Counts something that goes wrong now and then, and knows when it last has, so that health can report it for a while. */
import type { Clock } from './clock.ts';

export class Incidents {
  count = 0;
  readonly #clock: Pick<Clock, 'uptimeMs'>;
  #lastMs = -Infinity;

  constructor(clock: Pick<Clock, 'uptimeMs'>) {
    this.#clock = clock;
  }

  /** Infinity before the first. */
  get secondsAgo(): number {
    return Math.floor((this.#clock.uptimeMs() - this.#lastMs) / 1000);
  }

  note(): void {
    this.count++;
    this.#lastMs = this.#clock.uptimeMs();
  }
}
