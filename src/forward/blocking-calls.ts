/**
 * The blocking commands that one door has on other nodes, each on a link of its own.
 *
 * When its client leaves, such a command has to end before anything that comes later can serve it, or it would take an element that nobody
 * gets. So its link is shut for sending, and the other node confirms by closing the link or by a reply. Until then the door's other links to
 * that node send nothing, and CLIENT KILL does not answer.
 */
import type { Session } from '../door/clients/session.ts';
import type { Link } from './link.ts';
import type { ForwarderParts } from './parts.ts';

export interface BlockingCall {
  readonly link: Link;
  /** Has the other node end the command, since the client sends no more. A reply still reaches the client. */
  cancel(): void;
  /** Does the same for a client that is gone, and closes the link in the end. */
  abandon(): void;
  /** Notes that the command is answered or its link closed. */
  end(): void;
}

/** The longest time that others wait for a node to confirm. */
const confirmMsMax = 1000;

export class BlockingCalls {
  readonly #parts: Pick<ForwarderParts, 'door' | 'after'>;
  /** For each command, what resolves when it is over, and its client. */
  readonly #ends = new Map<Promise<void>, Session>();
  /** For each node that has yet to confirm: how many commands, and the flushes that wait. */
  readonly #unconfirmed = new Map<string, { count: number; readonly flushes: Set<() => void>; readonly stopTimer: () => void }>();

  constructor(parts: Pick<ForwarderParts, 'door' | 'after'>) {
    this.#parts = parts;
  }

  begin(session: Session, link: Link): BlockingCall {
    const { door, after } = this.#parts;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#ends.set(promise, session);
    session.replies.owed++;
    let isAbandoned = false;
    let waits: (() => void)[] | undefined;
    const end = (): void => {
      if (!this.#ends.delete(promise)) return;
      for (const stop of waits ?? []) stop();
      resolve();
      door.sessions.answered(session);
      if (isAbandoned) link.close();
    };
    const cancel = (): void => {
      if (!this.#ends.has(promise)) return;
      waits ??= [this.#hold(link.peer.address), after(confirmMsMax, end)];
      link.endSending();
    };
    const abandon = (): void => {
      isAbandoned = true;
      if (link.hasUnsent || !this.#ends.has(promise)) link.close();
      else cancel();
    };
    return { link, cancel, abandon, end };
  }

  /** Resolves when the commands of all clients that have been closed are over. */
  awaitClosed(): Promise<unknown> {
    return Promise.all([...this.#ends].filter(([, { connection }]) => connection.isClosed).map(([ended]) => ended));
  }

  /** Whether a link to this node must not send now. If so, `flush` is called when it may. */
  readonly holds = (address: string, flush: () => void): boolean =>
    this.#unconfirmed.size > 0 && this.#unconfirmed.get(address)?.flushes.add(flush) !== undefined;

  /** Holds the links to a node until the returned function is called. Holds that overlap end together, so that they cannot go on for ever. */
  #hold(address: string): () => void {
    const open = (): void => {
      if (this.#unconfirmed.get(address) !== held) return;
      this.#unconfirmed.delete(address);
      held.stopTimer();
      for (const flush of held.flushes) flush();
    };
    const held = this.#unconfirmed.get(address) ?? { count: 0, flushes: new Set(), stopTimer: this.#parts.after(confirmMsMax, () => open()) };
    this.#unconfirmed.set(address, held);
    held.count++;
    return () => { if (--held.count === 0) open(); };
  }
}
