/**
 * The states in which a crash may leave one thing that a single writer changes: the last acknowledged state, or the state
 * after any of the changes that were sent and not yet answered. A thing is one key, or a group of keys
 * that always changes in one command and so must never be seen half changed.
 */
export type State = string | null;

export class Expectation {
  readonly keys: readonly string[];
  #acknowledged: State = null;
  #pending: State[] = [];

  constructor(keys: readonly string[]) {
    this.keys = keys;
  }

  /** The state once everything sent has been executed. */
  get latest(): State {
    return this.#pending.length === 0 ? this.#acknowledged : this.#pending.at(-1)!;
  }

  /** The state after the last change that was answered. */
  get known(): State {
    return this.#acknowledged;
  }

  get pendingCount(): number {
    return this.#pending.length;
  }

  /** Notes that a change to `state` is on its way. */
  sent(state: State): void {
    this.#pending.push(state);
  }

  /** Notes that the oldest change on its way was answered. */
  acknowledged(): void {
    this.#acknowledged = this.#pending.shift() ?? null;
  }

  /** Returns what is wrong with the values found after a restart, if anything. They are the known state from now on. */
  settle(found: readonly State[]): string | undefined {
    const problem = this.problemWith(found);
    this.#acknowledged = found[0] ?? null;
    this.#pending = [];
    return problem;
  }

  /** Returns what is wrong with values that were found, on a replica for example, and learns nothing from them. */
  problemWith(found: readonly State[]): string | undefined {
    const allowed = [this.#acknowledged, ...this.#pending];
    if (found.some((state) => state !== found[0])) return `${this.keys.join(' ')} half written: ${found.join(' ')}`;
    if (allowed.includes(found[0] ?? null)) return undefined;
    return `${this.keys.join(' ')} is ${found[0]}, acknowledged was ${allowed[0]}, on their way ${allowed.slice(1).join(' ') || 'nothing'}`;
  }
}
