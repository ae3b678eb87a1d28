/**
 * The main thread's timer for samples and for the duties of each second, which also tells the other threads when they
 * may rest. A wake-up costs a thread 0.1 to 0.5 ms, since its caches are cold, and that is all that an idle node costs.
 *
 *   beats ten times a second ──2 s in which nothing happens──▶ dozes: a beat each second ──15 s──▶ others rest for 5 s
 *              ▲──────────────────────────────────── anything happens ─────────────────────────────────┘
 *
 * Requests do not tell the pulse anything. While it dozes, it looks for news whenever something else has woken the
 * event loop, which the doors' threads do for their clients (doors/door-ticker.ts).
 */
import type { Clock } from '../base/clock.ts';
import { samplePeriodMs } from './threads/thread-rule.ts';

export interface PulseParts {
  readonly clock: Pick<Clock, 'uptimeMs'>;
  /** Takes a sample that stands for so many periods. */
  readonly sample: (periodCount: number) => void;
  readonly everySecond: () => void;
  /** Returns whether something has happened since the last call, or is under way, that samples have to follow. */
  readonly hasNews: () => boolean;
  /** Tells the other threads for how long they may rest; 0 when that is over. */
  readonly setRestMs: (restMs: number) => void;
}

const secondMs = 1000;
/** Rates and moving averages have fallen to zero by then. */
const dozeAfterMs = 2000;
/** Memory that a burst has left is given back by then. */
const longRestAfterMs = 15_000;
const longRestMs = 5000;
/** More looks cost more than the beats that a doze saves. */
const looksPerBeatMax = 200;

export class Pulse {
  readonly #parts: PulseParts;
  #timer: NodeJS.Timeout | undefined;
  #watch: NodeJS.Immediate | undefined;
  #isDozing = false;
  #lookCount = 0;
  /** The uptimes of the last sample, of the last second's duties, and of the last news. */
  #sampledMs: number;
  #secondMs: number;
  #newsMs: number;

  constructor(parts: PulseParts) {
    this.#parts = parts;
    this.#sampledMs = this.#secondMs = this.#newsMs = parts.clock.uptimeMs();
    this.#setPeriod(samplePeriodMs);
  }

  /** Ends a doze, for news that `hasNews` does not know. */
  wake(): void {
    this.#newsMs = this.#parts.clock.uptimeMs();
    if (!this.#isDozing) return;
    this.#isDozing = false;
    clearImmediate(this.#watch);
    this.#setPeriod(samplePeriodMs);
    this.#parts.setRestMs(0);
  }

  stop(): void {
    this.wake();
    clearInterval(this.#timer);
  }

  readonly #beat = (): void => {
    const parts = this.#parts;
    const nowMs = parts.clock.uptimeMs();
    // Time in which this process did not run is not made up for.
    const periodCount = Math.round(Math.min(secondMs, nowMs - this.#sampledMs) / samplePeriodMs);
    this.#sampledMs = nowMs;
    this.#lookCount = 0;
    parts.sample(this.#isDozing ? Math.max(1, periodCount) : 1);
    const isSecond = nowMs - this.#secondMs >= secondMs - samplePeriodMs / 2;
    if (isSecond) {
      this.#secondMs = nowMs;
      parts.everySecond();
    }
    if (parts.hasNews()) this.wake();
    else if (isSecond && nowMs - this.#newsMs >= dozeAfterMs) this.#doze(nowMs - this.#newsMs);
  };

  #doze(quietMs: number): void {
    this.#parts.setRestMs(quietMs >= longRestAfterMs ? longRestMs : secondMs);
    if (this.#isDozing) return;
    this.#isDozing = true;
    this.#setPeriod(secondMs);
    this.#look();
  }

  /** An immediate without a reference does not keep the event loop from sleeping, and so runs when that has woken. */
  readonly #look = (): void => {
    if (++this.#lookCount > looksPerBeatMax || this.#parts.hasNews()) this.wake();
    else this.#watch = setImmediate(this.#look).unref();
  };

  #setPeriod(periodMs: number): void {
    clearInterval(this.#timer);
    this.#timer = setInterval(this.#beat, periodMs);
  }
}
