/**
 * Gives the commands that doors pass to the main thread a budget for each of its turns. Between two budgets the thread
 * sees to leases, replicas and the cluster bus, however many clients have sent INFO at once.
 */
import type { Clock } from '../../base/clock.ts';

/** A write under synchronous replication waits for two turns of this thread. */
const budgetMs = 0.25;

export class CallQueue {
  readonly #clock: Pick<Clock, 'uptimeMs'>;
  readonly #soon: (callback: () => void) => void;
  #arrived: (() => void)[] = [];
  /** Those that came before all of `arrived`, the oldest last. */
  #due: (() => void)[] = [];
  #isPlanned = false;

  /** `soon` calls a function at the end of the turn. */
  constructor(clock: Pick<Clock, 'uptimeMs'>, soon: (callback: () => void) => void) {
    this.#clock = clock;
    this.#soon = soon;
  }

  add(call: () => void): void {
    this.#arrived.push(call);
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    this.#soon(this.#work);
  }

  readonly #work = (): void => {
    const untilMs = this.#clock.uptimeMs() + budgetMs;
    do {
      if (this.#due.length === 0) [this.#due, this.#arrived] = [this.#arrived.toReversed(), this.#due];
      this.#due.pop()!();
      this.#isPlanned = this.#due.length + this.#arrived.length > 0;
    } while (this.#isPlanned && this.#clock.uptimeMs() < untilMs);
    // Timers, and the sockets that Node serves, have their turn first.
    if (this.#isPlanned) setImmediate(this.#work);
  };
}
