/**
 * Counts a turn's commands in pipelines that write to the AOF, and decides whether such pipelines are queued
 * (door/pipelines.ts). They are if this turn or the last has enough commands to fill a part for each shard.
 */
import { queuedPerShardMin } from '../../base/capacities.ts';

export class TurnDepth {
  /** Whether the open batches have such a pipeline. Other clients' commands then join them. */
  hasQueued = false;
  readonly #countMin: number = 0;
  #count = 0;
  #lastCount = 0;

  constructor(shardCount: number) {
    this.#countMin = queuedPerShardMin * shardCount;
  }

  /** Returns whether a run of `count` commands is queued, whose client has sent about `countBehind` more. */
  queues(count: number, countBehind: number): boolean {
    this.hasQueued ||= Math.max(this.#lastCount, this.#count + count + countBehind) >= this.#countMin;
    if (!this.hasQueued) this.#count += count;
    return this.hasQueued;
  }

  noteQueued(): void {
    if (this.hasQueued) this.#count++;
  }

  /** Has to be called when the open batches are queued. */
  startOver(): void {
    if (this.#count > 0) this.#lastCount = this.#count;
    this.#count = 0;
    this.hasQueued = false;
  }
}
