/** Tells the door what a client's connection does. There is one for each client, so it is one object and no functions of its own. */
import type { ConnectionOwner } from '../../socket/connection.ts';
import type { Session } from './session.ts';

/** What the door does about a connection. The functions are those of ConnectionOwner, but serve all clients. */
export interface ConnectionEvents {
  readonly bytes: (session: Session, bytes: Uint8Array, start: number, end: number) => void;
  readonly writable: (session: Session) => void;
  readonly end: (session: Session) => void;
  readonly close: (session: Session) => void;
}

export class SessionOwner implements ConnectionOwner {
  readonly session: Session;
  readonly #events: ConnectionEvents;

  constructor(session: Session, events: ConnectionEvents) {
    this.session = session;
    this.#events = events;
  }

  onBytes(bytes: Uint8Array, start: number, end: number): void {
    this.#events.bytes(this.session, bytes, start, end);
  }

  onWritable(): void {
    this.#events.writable(this.session);
  }

  onEnd(): void {
    this.#events.end(this.session);
  }

  onProbation(refusal: string): void {
    this.session.who.probation = refusal;
    this.session.judgeOrdinary();
  }

  onClose(): void {
    this.#events.close(this.session);
  }
}
