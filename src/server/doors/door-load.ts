/**
 * Measures the one signal of a door's load, in the door's thread: the share of the time for which it has not slept.
 *
 * CPU time alone would leave out what a hypervisor or another process takes from a saturated door. So the clock counts
 * too, for the turns that follow each other without a sleep (socket/wire/wire.ts). Both are lower bounds.
 */
import { performance } from 'node:perf_hooks';
import { usedUs } from '../../base/busy-share.ts';
import { Counter, type ShardStats } from '../../channel/shard-stats.ts';
import type { Wire } from '../../socket/wire/wire.ts';

/** From this share of its time on, a door is limited by locks. Further doors would only wait for them too. */
const lockWaitShareMax = 0.25;

/** What a door has done up to some moment, or between two. */
export interface DoorTimes {
  readonly elapsedMs: number;
  readonly cpuMs: number;
  readonly awakeMs: number;
  readonly lockWaitMs: number;
}

export function awakeShare({ elapsedMs, cpuMs, awakeMs, lockWaitMs }: DoorTimes): number {
  const ms = Math.max(cpuMs, awakeMs);
  const workedMs = lockWaitMs > ms * lockWaitShareMax ? Math.max(0, ms - lockWaitMs) : ms;
  return Math.min(1, workedMs / Math.max(1, elapsedMs));
}

export class DoorLoad {
  readonly #stats: ShardStats;
  readonly #wire: Pick<Wire, 'awakeMs'> | undefined;
  #total: DoorTimes;

  constructor(stats: ShardStats, wire: Pick<Wire, 'awakeMs'> | undefined) {
    this.#stats = stats;
    this.#wire = wire;
    this.#total = this.#read();
  }

  /** Returns the share since the last call. */
  measure(): number {
    const [before, now] = [this.#total, this.#read()];
    this.#total = now;
    // CONFIG RESETSTAT sets counters back.
    const growth = (name: keyof DoorTimes): number => Math.max(0, now[name] - before[name]);
    return awakeShare({
      elapsedMs: growth('elapsedMs'),
      cpuMs: growth('cpuMs'),
      awakeMs: growth('awakeMs'),
      lockWaitMs: growth('lockWaitMs'),
    });
  }

  #read(): DoorTimes {
    return {
      elapsedMs: performance.now(),
      cpuMs: usedUs() / 1000,
      awakeMs: this.#wire?.awakeMs ?? performance.eventLoopUtilization().active,
      lockWaitMs: this.#stats.get(Counter.lockWaitUs) / 1000,
    };
  }
}
