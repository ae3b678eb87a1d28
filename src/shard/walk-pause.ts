/**
 * While clients send commands, a worker pauses after each walk through keys for a snapshot, on all its shards. Otherwise it takes the processor
 * from the doors, is preempted with a lock held, and has the commands for one shard wait for its walks on the others. The pause ends early once
 * the snapshot's thread has read what the walk wrote: that has a low priority, so there is CPU time to spare.
 */
import type { Clock } from '../base/clock.ts';
import type { Taps } from './taps.ts';

const pauseMs = 1;

export class WalkPause {
  readonly #clock: Pick<Clock, 'uptimeMs'>;
  #endMs = 0;
  #walked: Pick<Taps, 'areRead'> | undefined;

  constructor(clock: Pick<Clock, 'uptimeMs'>) {
    this.#clock = clock;
  }

  begin(walked: Pick<Taps, 'areRead'>): void {
    this.#walked = walked;
    this.#endMs = this.#clock.uptimeMs() + pauseMs;
  }

  /** The time until the next walk may begin. */
  get restMs(): number {
    return this.#walked?.areRead === false ? Math.max(0, this.#endMs - this.#clock.uptimeMs()) : 0;
  }
}
