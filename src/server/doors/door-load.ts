/** Measures a door's load for server/threads/thread-rule.ts, in the door's thread. */
import { performance } from 'node:perf_hooks';
import { usedUs } from '../../base/busy-share.ts';
import { CodeGrowth } from '../../base/code-growth.ts';
import { Figure } from '../../channel/door-figures.ts';
import { Counter, type ShardStats } from '../../channel/shard-stats.ts';
import type { Wire } from '../../socket/wire/wire.ts';

/**
 * A door that has a turn for each request is three quarters busy at under half of its highest rate, since larger turns
 * cost less for each. Requests queue only when it hardly sleeps, or finds many in a turn.
 */
const [sleeplessShare, queuedReadsMin] = [0.93, 12];

/** What a door has done up to some moment, or between two. */
export interface DoorWork {
  readonly elapsedMs: number;
  readonly cpuMs: number;
  readonly lockWaitMs: number;
  readonly readCount: number;
  readonly turnCount: number;
}

export function hasQueue({ elapsedMs, cpuMs, readCount, turnCount }: DoorWork): boolean {
  return readCount > 0 && (cpuMs >= elapsedMs * sleeplessShare || readCount >= turnCount * queuedReadsMin);
}

export class DoorLoad {
  readonly #figures: Float64Array;
  readonly #stats: ShardStats;
  readonly #wire: Wire | undefined;
  readonly #codeGrowth = new CodeGrowth();
  #total: DoorWork;

  constructor(figures: Float64Array, stats: ShardStats, wire: Wire | undefined) {
    this.#figures = figures;
    this.#stats = stats;
    this.#wire = wire;
    this.#total = this.#read();
  }

  /** Publishes the load since the last call. */
  sample(): void {
    const [before, now] = [this.#total, this.#read()];
    // CONFIG RESETSTAT sets counters back.
    const growth = (name: keyof DoorWork): number => Math.max(0, now[name] - before[name]);
    const work = {
      elapsedMs: growth('elapsedMs'),
      cpuMs: growth('cpuMs'),
      lockWaitMs: growth('lockWaitMs'),
      readCount: growth('readCount'),
      turnCount: growth('turnCount'),
    };
    this.#total = now;
    // Spinning for a lock is no work: further doors would only spin too.
    this.#figures[Figure.busyMs]! += Math.max(0, work.cpuMs - work.lockWaitMs);
    this.#figures[Figure.isCompiling] = Number(this.#codeGrowth.isCompiling());
    this.#figures[Figure.hasQueue] = Number(hasQueue(work));
  }

  #read(): DoorWork {
    return {
      elapsedMs: performance.now(),
      cpuMs: usedUs() / 1000,
      lockWaitMs: this.#stats.get(Counter.lockWaitUs) / 1000,
      readCount: this.#stats.get(Counter.socketReads),
      turnCount: this.#wire?.turnCount ?? performance.nodeTiming.uvMetricsInfo.loopCount,
    };
  }
}
