/** Finds the members that have been slow to answer the primary for a timeout, so that a single pause names nobody. */
import { timeoutTicks } from '../../replication/in-sync.ts';

export class SlowLinks {
  /** How long each of them takes, by its name. */
  delaysMs: Readonly<Record<string, number>> = {};
  #slowTicks = new Map<string, number>();

  /** Takes the present delays of the members that are slow. */
  tick(slow: readonly (readonly [name: string, delayMs: number])[]): void {
    this.#slowTicks = new Map(slow.map(([name]) => [name, (this.#slowTicks.get(name) ?? 0) + 1]));
    const lasting = slow.filter(([name]) => this.#slowTicks.get(name)! >= timeoutTicks);
    this.delaysMs = Object.fromEntries(lasting.map(([name, ms]) => [name, Math.round(ms)]));
  }
}
