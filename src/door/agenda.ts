/** The clients that the door comes to in its next turn, or in this one: they have been answered, or may go on. */
import { empty } from '../base/empty.ts';
import type { Session } from './clients/session.ts';

export class Agenda {
  readonly #sessions: Session[] = [];
  /** Makes sure that a turn comes. */
  readonly plan: () => void;
  readonly #afterWork: () => void;

  /** `afterWork` is called when the door has come to all clients, and may add further ones. */
  constructor(plan: () => void, afterWork: () => void) {
    this.plan = plan;
    this.#afterWork = afterWork;
  }

  /** Has this turn come to the client. */
  touch(session: Session): void {
    if (session.isTouched) return;
    session.isTouched = true;
    this.#sessions.push(session);
  }

  /** Has a turn come to the client, which may be the next. */
  resume(session: Session): void {
    this.touch(session);
    this.plan();
  }

  /** Comes to each client, also to those that are added meanwhile. */
  work(goOn: (session: Session) => void): void {
    do {
      for (let i = 0; i < this.#sessions.length; i++) {
        const session = this.#sessions[i]!;
        session.isTouched = false;
        goOn(session);
      }
      empty(this.#sessions);
      this.#afterWork();
    } while (this.#sessions.length > 0);
  }
}
