/**
 * The blocking commands that one door has on other nodes, each on a link of its own.
 *
 * When its client leaves, such a command has to end before anything that comes later can serve it, or it would take an element that nobody
 * gets. So its link is shut for sending, and the other node confirms by closing the link or by a reply. Until then the door's other links to
 * that node send nothing, and CLIENT KILL does not answer.
 */
import type { Session } from '../door/clients/session.ts';
import type { Door } from '../door/door.ts';

export interface BlockingCallsParts {
  readonly sessions: Pick<Door['sessions'], 'answered'>;
  /** Calls a function later. Returns a function that cancels this. */
  readonly after: (ms: number, callback: () => void) => () => void;
}

export interface BlockingLink {
  readonly address: string;
  /** Whether the last command has yet to leave. */
  readonly hasUnsent: boolean;
  endSending(): void;
  close(): void;
}

export interface BlockingCall {
  /** Has the other node end the command, since the client sends no more. A reply still reaches the client. */
  cancel(): void;
  /** Does the same for a client that is gone, and closes the link in the end. */
  abandon(): void;
  /** Notes that the command is answered or its link closed. */
  readonly end: () => void;
}

/** The longest time that others wait for a node to confirm. */
const confirmMsMax = 1000;

export class BlockingCalls {
  readonly #parts: BlockingCallsParts;
  /** What resolves when each client's command is over. */
  readonly #ends = new Map<Session, Promise<void>>();
  /** For each node that has yet to confirm: how many commands, and the flushes that wait. */
  readonly #unconfirmed = new Map<string, { count: number; readonly flushes: Set<() => void>; readonly stopTimer: () => void }>();

  constructor(parts: BlockingCallsParts) {
    this.#parts = parts;
  }

  /** Returns undefined if the client is being closed, so that its command must not be sent. */
  begin(session: Session, link: BlockingLink): BlockingCall | undefined {
    const { sessions, after } = this.#parts;
    if (session.closing) return undefined;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#ends.set(session, promise);
    session.replies.owed++;
    let isOver = false;
    let isAbandoned = false;
    let stopWaiting: (() => void) | undefined;
    const end = (): void => {
      if (isOver) return;
      isOver = true;
      stopWaiting?.();
      this.#ends.delete(session);
      resolve();
      sessions.answered(session);
      if (isAbandoned) link.close();
    };
    const cancel = (): void => {
      if (isOver || stopWaiting !== undefined) return;
      const release = this.#hold(link.address);
      const stopTimer = after(confirmMsMax, end);
      stopWaiting = () => {
        stopTimer();
        release();
      };
      link.endSending();
    };
    const abandon = (): void => {
      isAbandoned = true;
      if (isOver) link.close();
      else if (link.hasUnsent) end();
      else cancel();
    };
    return { cancel, abandon, end };
  }

  /** Resolves when the commands of all clients that have been closed are over. */
  awaitClosed(): Promise<unknown> {
    return Promise.all([...this.#ends].filter(([{ connection }]) => connection.isClosed).map(([, ended]) => ended));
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
