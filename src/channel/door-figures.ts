/** What INFO tells of each door's clients. Doors keep it in shared memory, so that nobody has to ask them. */
import { waitCauses } from '../base/wait-causes.ts';
import { Durations, durationWords } from './durations.ts';
import type { Layout } from './layout.ts';

export const Figure = {
  /** The traffic of all sockets since the start. */
  receivedBytes: 0,
  writtenBytes: 1,
  /** These counts are brought up to date before replies leave. */
  blockedCount: 2,
  timeoutCount: 3,
  watchingCount: 4,
  subscriberCount: 5,
  trackingCount: 6,
  trackedKeyCount: 7,
  trackedItemCount: 8,
  throttledCount: 9,
  /** The rest is sampled ten times a second, or less often with thousands of clients. */
  largestInputBytes: 10,
  largestOutputBytes: 11,
  bufferBytes: 12,
  /** What counts for maxmemory-clients. */
  clientBytes: 13,
  busyPercent: 14,
  /** The share of the last tenth of a second for which the door has not slept (server/doors/door-load.ts). */
  awakeShare: 15,
  /** 1 while the door has a thread that is not parked. */
  isRunning: 16,
  /** The age of the oldest unanswered request among those that are timed, and the Cause that it waits for. */
  oldestRequestUs: 17,
  oldestRequestCause: 18,
} as const;
export type Figure = (typeof Figure)[keyof typeof Figure];

export class DoorFigures {
  /** The figures of each door. Only that door writes them. */
  readonly ofDoors: readonly Float64Array[];
  /** The latency of each door's requests, and its parts in the order of `waitCauses`. */
  readonly requests: readonly { readonly whole: Durations; readonly byCause: readonly Durations[] }[];
  /** The words in which each door shows what it sleeps for (base/sleep.ts). */
  readonly sleepWords: readonly Int32Array[];

  constructor(layout: Layout, doorCount: number) {
    this.sleepWords = Array.from({ length: doorCount }, () => layout.words(3));
    this.ofDoors = Array.from({ length: doorCount }, () => layout.floats(Object.keys(Figure).length));
    const durations = (): Durations => new Durations(layout.floats(durationWords));
    this.requests = this.ofDoors.map(() => ({ whole: durations(), byCause: waitCauses.map(durations) }));
  }

  sum(figure: Figure): number {
    return this.ofDoors.reduce((sum, figures) => sum + figures[figure]!, 0);
  }

  isRunning(door: number): boolean {
    return door === 0 || this.ofDoors[door]?.[Figure.isRunning] === 1;
  }

  largest(figure: Figure): number {
    return Math.max(...this.ofDoors.map((figures) => figures[figure]!));
  }
}
