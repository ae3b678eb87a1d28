/**
 * Keeps the reason why a client's next command is not taken up, and all clients by it: whoever ends a wait finds them here. A
 * client waits for one thing at a time; once that is over its command is tried again, and may have to wait for the next.
 */
import type { Request } from '../../protocol/request.ts';
import type { Session } from './session.ts';
import { Wait } from './wait.ts';

/** Tells what shards have done for waiting clients. */
interface Shards {
  /** Whether there is room for a command of these shards. */
  admits(shards: readonly number[], othersBytesMax?: number, held?: Request): boolean;
  /** Whether values are being read from disk for the client at a position. */
  isReadingFor(position: number): boolean;
}

/**
 * Clients in the order in which they came. Each wait has a new key, since a Set of thousands gets slow for a client
 * that joins and leaves it again and again (base/churn-map.ts).
 */
class Line {
  readonly #byTicket = new Map<number, Session>();
  #ticket = 0;

  get size(): number {
    return this.#byTicket.size;
  }

  [Symbol.iterator](): MapIterator<Session> {
    return this.#byTicket.values();
  }

  add(session: Session): void {
    do this.#ticket = (this.#ticket + 1) & 0x3fff_ffff;
    while (this.#byTicket.has(this.#ticket));
    this.#byTicket.set((session.wait.ticket = this.#ticket), session);
  }

  delete({ wait }: Session): void {
    this.#byTicket.delete(wait.ticket);
    wait.ticket = -1;
  }
}

export class Waiting {
  readonly #clients = Object.values(Wait).map(() => new Line());
  readonly #shards: Shards;
  readonly #attempt: (session: Session, action: (session: Session) => void) => void;
  readonly #resume: (session: Session) => void;

  /** `resume` is called for each client whose wait others have ended. `attempt` keeps a defect in what is done for one client from the others. */
  constructor(shards: Shards, attempt: (session: Session, action: (session: Session) => void) => void, resume: (session: Session) => void) {
    this.#shards = shards;
    this.#attempt = attempt;
    this.#resume = resume;
  }

  /** Returns the clients that wait for `reason`, the longest waiting first. */
  for(reason: Wait): Pick<Line, 'size' | typeof Symbol.iterator> {
    return this.#clients[reason]!;
  }

  /** The number of clients whose commands wait for others. */
  get blockedCount(): number {
    let count = 0;
    for (let reason = Wait.command + 1; reason < this.#clients.length; reason++) count += this.#clients[reason]!.size;
    return count;
  }

  /** Makes a client wait, with the command that it cannot execute yet, if there is one. */
  begin(session: Session, reason: Wait, held?: Request): void {
    const { wait } = session;
    this.#clients[wait.reason]!.delete(session);
    this.#clients[reason]!.add(session);
    wait.reason = reason;
    wait.held = held;
    session.plainContext = -1;
  }

  /** Ends a client's wait. It waits for nothing any more. */
  end(session: Session): void {
    const { wait } = session;
    this.#clients[wait.reason]!.delete(session);
    wait.reason = Wait.nothing;
    wait.held = undefined;
  }

  /** Whether the client may go on. */
  isOver({ index, replies, wait: { reason, room, othersBytesMax, held } }: Session): boolean {
    if (reason === Wait.replies) return replies.isSettled;
    if (reason === Wait.room) return this.#shards.admits(room!, othersBytesMax, held);
    if (reason === Wait.disk) return replies.isSettled && !this.#shards.isReadingFor(index);
    return reason <= Wait.turn;
  }

  /** Notes that what clients waited for by this `reason` is over. The door comes to each of them in this turn. */
  over(reason: Wait): void {
    for (const session of this.#clients[reason]!) this.#attempt(session, this.#goOn);
  }

  readonly #goOn = (session: Session): void => {
    this.begin(session, Wait.turn, session.wait.held);
    this.#resume(session);
  };
}
