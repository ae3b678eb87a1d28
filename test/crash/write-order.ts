/** The writes of one client that are on their way, in the order sent. A crash may take their end away, but none from their middle. */
import type { Expectation, State } from './expectation.ts';

export class WriteOrder {
  #pending: { readonly target: Expectation; readonly state: State }[] = [];

  sent(target: Expectation, state: State): void {
    target.sent(state);
    this.#pending.push({ target, state });
  }

  /** Notes that the oldest write was answered. */
  acknowledged(): void {
    this.#pending.shift()!.target.acknowledged();
  }

  /** Returns what is wrong if no prefix of the writes leads to the states that were found. */
  problemWith(found: ReadonlyMap<Expectation, State>): string | undefined {
    const states = new Map(this.#pending.map(({ target }) => [target, target.known]));
    const fits = (): boolean => [...states].every(([target, state]) => found.get(target) === state);
    if (fits()) return undefined;
    for (const { target, state } of this.#pending) {
      states.set(target, state);
      if (fits()) return undefined;
    }
    const writes = this.#pending.map(({ target, state }) => `${target.keys[0]} ${found.get(target) === state ? 'found' : 'missing'}`);
    return `the writes that were found are no prefix of those sent: ${writes.join(', ')}`;
  }

  /** Forgets the writes, whose fate is known. */
  clear(): void {
    this.#pending = [];
  }
}
