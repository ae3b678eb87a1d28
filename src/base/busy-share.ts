/** Measures the share of the time for which this thread has used a processor. */
const usPerMs = 1000;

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

export function usedUs(): number {
  const { user, system } = process.threadCpuUsage();
  return user + system;
}
