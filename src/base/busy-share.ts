/** Measures the share of the time for which this thread has used a processor. */
const usPerMs = 1000;

/** The CPU time that is left out, and what `usedUs` returns while that grows. */
let uncountedUs = 0;
let pausedAtUs: number | undefined;

export class BusyShare {
  #usedUs = usedUs();
  #atMs: number;

  constructor(nowMs: number) {
    this.#atMs = nowMs;
  }

  /** Returns the share in percent since the last call, or since the beginning. */
  measure(nowMs: number): number {
    const used = usedUs();
    const percent = (100 * (used - this.#usedUs)) / (Math.max(1, nowMs - this.#atMs) * usPerMs);
    this.#usedUs = used;
    this.#atMs = nowMs;
    return Math.min(100, Math.round(percent));
  }
}

/** Leaves the thread's CPU time during `work` out of its load. */
export async function uncounted<Result>(work: () => Promise<Result>): Promise<Result> {
  const fromUs = (pausedAtUs = usedUs());
  try {
    return await work();
  } finally {
    uncountedUs = threadUs() - fromUs;
    pausedAtUs = undefined;
  }
}

export function usedUs(): number {
  return pausedAtUs ?? threadUs() - uncountedUs;
}

function threadUs(): number {
  const { user, system } = process.threadCpuUsage();
  return user + system;
}
