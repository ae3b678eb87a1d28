/** The platform's clocks and timers, in virtual time. */
import type { Machine, Thread } from './process.ts';
import { running } from './scheduler.ts';

/** The time of day at which each simulation begins. */
const epochMs = Date.UTC(2030, 0, 1);
const nextWakeMs = 50;

export function uptimeMs(): number {
  const { scheduler, process } = running();
  scheduler.events.nowMs += scheduler.timing.readingMs;
  return (scheduler.nowMs - process.startMs) * process.machine.clockRate;
}

export function dateNow(): number {
  return timeOfDayMs(running().process.machine);
}

export function timeOfDayMs({ clockOffsetMs, clockRate, site }: Machine): number {
  return Math.floor(epochMs + clockOffsetMs + site.scheduler.nowMs * clockRate);
}

class Timer {
  readonly #thread: Thread = running();
  #callback: (() => void) | undefined;
  readonly #delayMs: number | undefined;
  readonly #repeats: boolean;
  /** An immediate without a reference waits until something else wakes the loop, for which a delay stands here. */
  #isWaiting = false;

  /** A timer without a delay is an immediate. */
  constructor(callback: () => void, delayMs: number | undefined, repeats: boolean) {
    this.#callback = callback;
    this.#delayMs = delayMs;
    this.#repeats = repeats;
    this.#start();
  }

  ref(): this {
    return this;
  }

  unref(): this {
    this.#isWaiting = this.#delayMs === undefined;
    return this;
  }

  close(): void {
    this.#callback = undefined;
  }

  #start(): void {
    const thread = this.#thread;
    if (this.#delayMs === undefined) thread.post(this.#fire);
    else thread.scheduler.after(this.#delayMs / thread.process.machine.clockRate, () => { if (this.#callback !== undefined) thread.post(this.#fire); });
  }

  readonly #fire = (): void => {
    if (this.#isWaiting) {
      this.#isWaiting = false;
      return void this.#thread.scheduler.after(nextWakeMs, () => this.#thread.post(this.#fire));
    }
    if (this.#repeats && this.#callback !== undefined) this.#start();
    this.#callback?.();
  };
}

function timer(repeats: boolean) {
  return (callback: (...args: unknown[]) => void, delayMs = 1, ...args: unknown[]) =>
    new Timer(() => callback(...args), delayMs >= 1 && delayMs < 2 ** 31 ? delayMs : 1, repeats);
}

function clear(cleared: Timer | undefined): void {
  cleared?.close();
}

export const timers = {
  setTimeout: timer(false),
  setInterval: timer(true),
  setImmediate: (callback: (...args: unknown[]) => void, ...args: unknown[]) => new Timer(() => callback(...args), undefined, false),
  clearTimeout: clear,
  clearInterval: clear,
  clearImmediate: clear,
  queueMicrotask: (task: () => void) => running().realm.inside.queueMicrotask(task),
};

export const timerPromises = {
  setTimeout: (delayMs: number, value?: unknown, { signal }: { signal?: AbortSignal } = {}) => promise((resolve, reject) => {
    const abort = (): void => reject(Object.assign(new Error('The operation was aborted'), { name: 'AbortError' }));
    if (signal?.aborted === true) abort();
    signal?.addEventListener('abort', abort);
    timers.setTimeout(() => {
      signal?.removeEventListener('abort', abort);
      resolve(value);
    }, delayMs);
  }),
  setImmediate: () => promise((resolve) => timers.setImmediate(resolve)),
};

/** Makes a promise of the running thread. What waits for any other promise would not run in that thread's turn. */
export function promise<Value = unknown>(begin: (resolve: (value: Value) => void, reject: (error: unknown) => void) => void): Promise<Value> {
  return new (running().realm.inside.Promise)<Value>(begin);
}
