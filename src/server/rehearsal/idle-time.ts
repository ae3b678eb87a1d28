/** Lets a rehearsal go on in a door that is open, for as long as its clients leave it idle. */
import { setImmediate as nextTurn, setTimeout as delay } from 'node:timers/promises';
import { Figure } from '../../channel/door-figures.ts';
import type { Door } from '../../door/door.ts';

/** Health checks and the greetings of clients stay below this. Anything more is a load, which warms the door itself. */
const loadBytesMin = 64 * 1024;
/** The door has to have been idle for so long. */
const quietMs = 50;
/** The rehearsal ends so long after the start at the latest. */
const msMax = 30_000;

export class IdleTime {
  readonly #door: Pick<Door, 'clock' | 'loading' | 'sessions'>;
  readonly #figures: Float64Array;
  readonly #endMs: number;
  #seenBytes = 0;

  constructor(door: Pick<Door, 'clock' | 'links' | 'loading' | 'sessions'>) {
    this.#door = door;
    this.#figures = door.links.control.figures.ofDoors[door.links.door]!;
    this.#endMs = door.clock.uptimeMs() + msMax;
  }

  /** Lets clients be served, and resolves when the door is idle. Returns false if the rehearsal has to end. */
  async next(): Promise<boolean> {
    const door = this.#door;
    await nextTurn();
    for (;;) {
      const bytes = this.#figures[Figure.receivedBytes]!;
      if (bytes >= loadBytesMin || door.sessions.isClosed || door.clock.uptimeMs() > this.#endMs) return false;
      if (bytes === this.#seenBytes && !door.loading) return true;
      this.#seenBytes = bytes;
      await delay(quietMs);
    }
  }
}
