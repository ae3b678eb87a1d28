/**
 * The source of the time. All other code receives the time as a value. Wall time is read through the monotonic clock, so that one
 * reading gives both the time of day and durations. All threads add the same shared origin, so they agree. Whichever
 * thread first notices a step of the host's clock moves the origin for all.
 */
import { performance } from 'node:perf_hooks';

/**
 * The milliseconds by which a test has put the clocks ahead of the host's (src/testing); the time at which a test has
 * stopped them, or 0; and the origin, which is the host's time at an uptime of 0.
 */
let moved = new Float64Array(3);
/** How long the clocks have stood still before, and the uptime at which they stopped now. Known to the thread that stops them. */
const held = { beforeMs: 0, sinceUptimeMs: 0 };
/** Functions that look whether their time has come. */
const alarms = new Set<() => void>();
let seenAheadMs = 0;
/** The longest time that a timer can wait. */
const maxTimerMs = 2 ** 31 - 1;
/** No reading misses a step of the host's clock that is older than this. */
const checkPeriodMs = 10;

/** Makes the clocks of this thread use three numbers that all threads share. */
export function shareMovedTime(shared: Float64Array): void {
  moved = shared as typeof moved;
  followHostClock();
}

/** Calls a function that attaches to another control block. This thread's clocks go on by the numbers that they have. */
export function keepingTime<Result>(attach: () => Result): Result {
  const kept = moved;
  try {
    return attach();
  } finally {
    moved = kept;
  }
}

/** Moves all clocks forward. */
export function advanceClocks(byMs: number): void {
  moved[0]! += byMs;
  if (moved[1] !== 0) moved[1]! += byMs;
  for (const look of alarms) look();
}

/** Has this thread's alarms look at the clocks, if a test has moved these since the last call, which it may have done in another thread. */
export function lookAtAlarms(): void {
  if (moved[0] === seenAheadMs) return;
  seenAheadMs = moved[0]!;
  for (const look of alarms) look();
}

/** Makes all clocks stand still, or go on from where they stand. */
export function holdClocks(isHeld: boolean): void {
  const nowMs = new Clock().now();
  held.beforeMs = heldMs();
  held.sinceUptimeMs = performance.now();
  if (isHeld) {
    moved[1] = nowMs;
  } else if (moved[1] !== 0) {
    moved[1] = 0;
    moved[0]! += nowMs - new Clock().now();
  }
}

/** Returns how long the clocks have stood still in all. Added to the time, it gives one that never stops. */
export function heldMs(): number {
  return held.beforeMs + (moved[1] === 0 ? 0 : performance.now() - held.sinceUptimeMs);
}

/** Calls `callback` once the clock shows `atMs`, even if a test has moved it there. Returns a function that calls this off. */
export function callAt(clock: { now(): number }, atMs: number, callback: () => void): () => void {
  let timer: NodeJS.Timeout;
  const sleep = (): void => { timer = setTimeout(look, Math.min(maxTimerMs, Math.max(1, Math.ceil(atMs - clock.now())))).unref(); };
  const callOff = (): void => {
    clearTimeout(timer);
    alarms.delete(look);
  };
  const look = (): void => {
    clearTimeout(timer);
    if (clock.now() < atMs) return sleep();
    callOff();
    callback();
  };
  alarms.add(look);
  sleep();
  return callOff;
}

export class Clock {
  #checkDueMs = -Infinity;

  /** Returns the milliseconds since 1970, with a fraction. */
  now(): number {
    return this.timeAt(performance.now());
  }

  /** Returns the same for a recent reading of `uptimeMs`. */
  timeAt(uptimeMs: number): number {
    if (uptimeMs > this.#checkDueMs) this.#checkDueMs = followHostClock() + checkPeriodMs;
    return moved[1]! || moved[2]! + uptimeMs + moved[0]!;
  }

  /** Returns the milliseconds since the process began, by a clock that nobody sets. */
  uptimeMs(): number {
    return performance.now();
  }
}

/** Corrects the origin if the host's clock contradicts it. Returns the uptime. */
function followHostClock(): number {
  for (;;) {
    const originMs = moved[2]!;
    const beforeMs = performance.now();
    const hostMs = Date.now();
    const afterMs = performance.now();
    // The host's time is rounded down to a millisecond.
    if (originMs >= hostMs - afterMs && originMs <= hostMs + 1 - beforeMs) return afterMs;
    // A thread that was preempted between the readings would be wrong by that time.
    if (afterMs - beforeMs > 1) continue;
    moved[2] = hostMs - afterMs;
    return afterMs;
  }
}
