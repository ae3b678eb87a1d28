/**
 * Decides which replicas a primary does not wait for because others are much quicker. Slowness is relative: if all
 * replicas are slow, as behind a burst or in other regions, all stay, and writers slow down.
 */
import { timeoutTicks } from './in-sync.ts';

/** Below this share of the timeout no replica, link or disk counts as slow. */
export const slowShare = 0.25;
/** A replica that was dropped stays out for a timeout, and twice as long each further time, up to so many timeouts. */
const barredTimeoutsMax = 32;

/** The in-sync replicas. */
export interface Field {
  /** How long each takes to answer, by its name. */
  readonly delaysMs: ReadonlyMap<string, number>;
  /** So many stay, however slow they are. At least 1. */
  readonly keptCount: number;
}

interface History {
  /** The ticks in which it has lagged, less those in which it has not. */
  lateTicks: number;
  barredUntilTick: number;
  dropCount: number;
}

export class Laggards {
  readonly #timeoutMs: number;
  readonly #histories = new Map<string, History>();
  #ticks = 0;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /** Returns the replicas that have lagged for a timeout, and are to leave. */
  tick(field: Field): string[] {
    this.#ticks++;
    const dropped: string[] = [];
    for (const [name, delayMs] of field.delaysMs) {
      const history = this.#histories.get(name) ?? { lateTicks: 0, barredUntilTick: 0, dropCount: 0 };
      this.#histories.set(name, history);
      history.lateTicks = Math.max(0, history.lateTicks + (delayMs > this.#limitMs(name, field) ? 1 : -1));
      if (history.lateTicks <= timeoutTicks) continue;
      history.lateTicks = 0;
      history.barredUntilTick = this.#ticks + timeoutTicks * Math.min(barredTimeoutsMax, 2 ** history.dropCount++);
      dropped.push(name);
    }
    return dropped;
  }

  /**
   * Whether a replica that takes `delayMs` may be waited for. One that is needed always may. One that was dropped has
   * to keep up for a timeout, since a single pause of the others makes it look quick enough.
   */
  admits(name: string, delayMs: number, field: Field): boolean {
    const limitMs = this.#limitMs(name, field);
    const history = this.#histories.get(name);
    if (history !== undefined && history.dropCount > 0 && delayMs > limitMs) {
      history.barredUntilTick = Math.max(history.barredUntilTick, this.#ticks + timeoutTicks);
    }
    const isBarred = this.#ticks < (history?.barredUntilTick ?? 0);
    return limitMs === Infinity || (delayMs <= limitMs && !isBarred);
  }

  #limitMs(name: string, { delaysMs, keptCount }: Field): number {
    const others = [...delaysMs].flatMap(([other, ms]) => (other === name ? [] : ms)).toSorted((a, b) => a - b);
    return 2 * (others[keptCount - 1] ?? Infinity) + slowShare * this.#timeoutMs;
  }
}
