/**
 * Clients that have gone while shards still work for them, or watch keys for them. Until that is over their position
 * among the sessions must not be another's: replies and watches name it. One that a defect has kept from coming here
 * keeps its position for good.
 */
import type { Session } from './session.ts';

export class Departures {
  readonly #sessions = new Map<number, Session>();
  readonly #watchers: Session[] = [];
  readonly #onOver: (index: number) => void;

  /** `onOver` is told of each position that is free again. */
  constructor(onOver: (index: number) => void) {
    this.#onOver = onOver;
  }

  get count(): number {
    return this.#sessions.size;
  }

  /** Whether there are clients whose watches have yet to be ended. */
  get hasWatchers(): boolean {
    return this.#watchers.length > 0;
  }

  add(session: Session): void {
    if (session.watchedShards.size > 0) this.#watchers.push(session);
    else if (session.replies.owed === 0) return this.#onOver(session.index);
    this.#sessions.set(session.index, session);
  }

  takeWatcher(): Session {
    return this.#watchers.pop()!;
  }

  /** Returns the client that has gone from a position which is not free yet. */
  at(index: number): Session | undefined {
    return this.#sessions.get(index);
  }

  /** Frees the position of a client that has gone, if shards have done with it. */
  look(session: Session): void {
    if (session.replies.owed > 0 || session.watchedShards.size > 0 || this.#sessions.get(session.index) !== session) return;
    this.#onOver(session.index);
    this.#sessions.delete(session.index);
  }
}
