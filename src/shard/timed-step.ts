/** Ends a step of background work when its time is up, or when another thread waits for its shard. */
import type { Clock } from '../base/clock.ts';
import type { Step } from '../base/step.ts';
import type { ShardLocks } from '../channel/shard-locks.ts';

/** The usual length of a step. Doors execute commands that take four times as long (work-bound.ts). */
export const stepMs = 0.25;

export class TimedStep implements Step {
  /** Whether the step has ended early, for another thread. */
  hasGivenWay = false;
  readonly #locks: ShardLocks;
  readonly #clock: Pick<Clock, 'uptimeMs'>;
  #shard = 0;
  #endMs = -Infinity;
  #givesWay = false;

  constructor(locks: ShardLocks, clock: Pick<Clock, 'uptimeMs'>) {
    this.#locks = locks;
    this.#clock = clock;
  }

  /** The caller holds the shard's lock. `endMs` is an uptime. */
  begin(shard: number, endMs: number, givesWay: boolean): this {
    this.#shard = shard;
    this.#endMs = endMs;
    this.#givesWay = givesWay;
    this.hasGivenWay = false;
    return this;
  }

  get isOver(): boolean {
    this.hasGivenWay ||= this.#givesWay && this.#locks.isAwaited(this.#shard);
    return this.hasGivenWay || this.#clock.uptimeMs() >= this.#endMs;
  }
}
