/**
 * The deadline of a wait, which counts from the last progress. Progress is that the processes which the test has
 * started run or wait for a core. So a busy host fails no test, while servers that wait for each other still do.
 */
import { descendantsBusyMs } from './process-tree.ts';

/** How long tests wait for what is a matter of milliseconds on an idle machine. */
export const patienceMs = 30_000;
/** A shorter timeout is a pause that the test means, so it counts from the start. */
const extendedFromMs = 10_000;
const samplesPerTimeout = 6;
/** The share of one core from which processes count as working. Idle servers take a few per cent. */
const busyShare = 0.25;
/** After so many timeouts, processes that still work are taken to be in an endless loop. */
const timeoutCountMax = 5;

let recent = { atMs: -Infinity, busyMs: 0 };

/** A test may have thousands of waits at once, which share a reading. */
function recentBusyMs(): number {
  if (Math.abs(performance.now() - recent.atMs) > 500)
    recent = { busyMs: descendantsBusyMs(), atMs: performance.now() };
  return recent.busyMs;
}

export class Deadline {
  readonly #timeoutMs: number;
  readonly #now: () => number;
  readonly #readBusyMs: () => number;
  readonly #startMs: number;
  #progressMs: number;
  #sampledMs: number;
  /** Most waits end before the first sample, which takes some milliseconds. */
  #busyMs: number | undefined;

  constructor(timeoutMs: number, now = () => performance.now(), readBusyMs = recentBusyMs) {
    this.#timeoutMs = timeoutMs;
    this.#now = now;
    this.#readBusyMs = readBusyMs;
    this.#startMs = this.#progressMs = this.#sampledMs = now();
  }

  /** Returns the time until it has to be called again. The deadline has passed if that is not positive. */
  check(): number {
    const [nowMs, timeoutMs] = [this.#now(), this.#timeoutMs];
    if (timeoutMs < extendedFromMs) return this.#startMs + timeoutMs - nowMs;
    const intervalMs = timeoutMs / samplesPerTimeout;
    if (nowMs - this.#sampledMs >= intervalMs) this.#sample(nowMs);
    const endMs = Math.min(this.#progressMs + timeoutMs, this.#startMs + timeoutCountMax * timeoutMs);
    return Math.min(endMs, this.#sampledMs + intervalMs) - nowMs;
  }

  #sample(nowMs: number): void {
    const busyMs = this.#readBusyMs();
    // The sum falls when a thread ends, which is progress too.
    if (Math.abs(busyMs - (this.#busyMs ?? busyMs)) > busyShare * (nowMs - this.#sampledMs)) this.#progressMs = nowMs;
    [this.#busyMs, this.#sampledMs] = [busyMs, nowMs];
  }
}
