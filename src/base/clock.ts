/**
 * The source of the time. All other code receives the time as a value. Wall time is read through the monotonic clock, so that one
 * reading gives both the time of day and durations; `synchronise` follows changes of the system's clock.
 */
import { performance } from 'node:perf_hooks';

/**
 * What tests have done to all clocks of the process (src/testing): the milliseconds that they are ahead of the system's clock, and the time
 * at which they stand still; 0 while they go.
 */
let moved = new Float64Array(2);
/** How long the clocks have stood still before, and the uptime at which they stopped now. Known to the thread that stops them. */
const held = { beforeMs: 0, sinceUptimeMs: 0 };
/** Functions that look whether their time has come. */
const alarms = new Set<() => void>();
let seenAheadMs = 0;
/** The longest time that a timer can wait. */
const maxTimerMs = 2 ** 31 - 1;

/** Makes the clocks of this thread use two numbers that all threads share. */
export function shareMovedTime(shared: Float64Array): void {
  moved = shared as typeof moved;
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
  #originMs = 0;

  constructor() {
    this.synchronise();
  }

  /** Returns the milliseconds since 1970, with a fraction. */
  now(): number {
    return moved[1]! || this.#originMs + performance.now() + moved[0]!;
  }

  /** Returns the milliseconds since the process began, by a clock that nobody sets. */
  uptimeMs(): number {
    return performance.now();
  }

  /** Reads again if the thread was held up between the two clocks, since it would be wrong by that time. */
  synchronise(): void {
    let uptimeMs: number;
    do {
      uptimeMs = performance.now();
      this.#originMs = Date.now() - uptimeMs;
    } while (performance.now() - uptimeMs > 1);
  }
}
