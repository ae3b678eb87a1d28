/**
 * The cores of a simulated machine, and the CPU time of its threads.
 *
 * A task costs `Timing.callCpuMs` for each of its atomic operations and system calls, and its thread begins no other
 * task before that time has passed. Threads do not compete for cores: a full host only shows in its idle time.
 */
import type { Scheduler } from './scheduler.ts';

export const coreCount = 4;
/** What a task costs beside its calls, counted in calls. */
export const taskCalls = 10;

export class Cpu {
  /** The number of cores that other programs keep busy. */
  otherCores = 0;
  readonly #scheduler: Scheduler;
  #atMs = 0;
  #idleMs = 0;
  /** The CPU time of threads since `#atMs`. */
  #usedMs = 0;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  use(ms: number): void {
    this.#usedMs += ms;
  }

  /** Returns the first line of Linux's /proc/stat, which has hundredths of a second. All work counts as the users'. */
  readStat(): string {
    const { nowMs } = this.#scheduler;
    this.#idleMs += Math.max(0, (coreCount - this.otherCores) * (nowMs - this.#atMs) - this.#usedMs);
    [this.#atMs, this.#usedMs] = [nowMs, 0];
    const [busy, idle] = [coreCount * nowMs - this.#idleMs, this.#idleMs].map((ms) => Math.floor(ms / 10));
    return `cpu  ${busy} 0 0 ${idle} 0 0 0 0 0 0\n`;
  }
}

export function usageOf({ cpuMs }: { readonly cpuMs: number }, before?: NodeJS.CpuUsage): NodeJS.CpuUsage {
  return { user: Math.floor(cpuMs * 1000) - (before?.user ?? 0), system: 0 };
}
