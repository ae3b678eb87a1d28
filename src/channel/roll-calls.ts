/**
 * The shared memory of roll calls among doors (door/roll-call.ts). Calls are numbered, and an answer counts for all calls up to its number.
 *
 *   int32   the number of the newest call, and that of all commands so far that subscribe, each in a line of its own
 *   then for each door the number of the last call that it has answered, and 1 while it waits for answers
 */
import type { Layout } from './layout.ts';

export class RollCalls {
  readonly #newest: Int32Array;
  readonly #subscribeCount: Int32Array;
  readonly #answered: Int32Array;
  readonly #waiting: Int32Array;

  constructor(layout: Layout, doorCount: number) {
    this.#newest = layout.words(1);
    this.#subscribeCount = layout.words(1);
    this.#answered = layout.words(doorCount);
    this.#waiting = layout.words(doorCount);
  }

  get newest(): number {
    return Atomics.load(this.#newest, 0);
  }

  get subscribeCount(): number {
    return Atomics.load(this.#subscribeCount, 0);
  }

  noteSubscribe(): void {
    Atomics.add(this.#subscribeCount, 0, 1);
  }

  /** Begins a door's call, and returns its number. */
  begin(door: number): number {
    Atomics.store(this.#waiting, door, 1);
    return (Atomics.add(this.#newest, 0, 1) + 1) | 0;
  }

  end(door: number): void {
    Atomics.store(this.#waiting, door, 0);
  }

  isWaiting(door: number): boolean {
    return Atomics.load(this.#waiting, door) === 1;
  }

  answer(door: number, call: number): void {
    Atomics.store(this.#answered, door, call);
  }

  answeredBy(door: number): number {
    return Atomics.load(this.#answered, door);
  }
}
