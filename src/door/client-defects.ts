/**
 * What becomes of a defect of ours that the door meets while it serves one client. It ends that client, with an error behind the
 * replies before it, and the log tells what developers need. A client within the process is closed, which whoever uses it takes for a
 * failure.
 *
 * What is done here may meet the next defect, since the client's state may be broken. So each step stands alone, and none of these methods
 * ever throws: in the end the client is closed, and nobody else notices.
 */
import { callAt } from '../base/clock.ts';
import { takeAllSteps } from '../base/guarded.ts';
import { fullNames } from '../commands/table/table.ts';
import { defect } from '../protocol/defect-errors.ts';
import type { Session } from './clients/session.ts';
import { Wait } from './clients/wait.ts';
import type { CommonParts } from './common-parts.ts';
import type { LoneTransaction } from './transactions/lone-transaction.ts';

/** The longest time that a client has for taking its last replies. */
const answeringMsMax = 2000;

export interface ClientDefectParts extends CommonParts {
  readonly alone: LoneTransaction;
}

export class ClientDefects {
  readonly #parts: ClientDefectParts;
  readonly #met = new WeakSet<Session>();

  constructor(parts: ClientDefectParts) {
    this.#parts = parts;
  }

  /** Whether a client has met a defect, so that what is counted of it may be wrong. */
  hasMet(session: Session): boolean {
    return this.#met.has(session);
  }

  /** Ends a client whose request has met a defect. */
  ofRequest(session: Session, error: unknown): void {
    this.#parts.send.dropRun();
    // Nothing is answered behind a command that still waits, nor a second time, nor in the middle of a transaction.
    const isAnswered = session.wait.isAlone || session.wait.reason >= Wait.answer || session.failure !== undefined || session.closing;
    if (isAnswered || session.who.isInternal) return this.ofReply(session, error);
    this.#note(session, error);
    if (!this.takeAll(session, () => this.#answer(session))) return this.#close(session);
    // The replies before the error may never come to their end.
    const { clock } = this.#parts;
    callAt(clock, clock.now() + answeringMsMax, () => { if (!session.connection.isClosed) this.#close(session); });
    return undefined;
  }

  /** Ends a client whose replies have met a defect. The client is told no more, since its replies may be in disorder. */
  ofReply(session: Session, error: unknown): void {
    this.#note(session, error);
    this.#close(session);
  }

  /** Does something for a client that it is not asking for at the moment, such as when its time is over. A defect in it ends the client. */
  attempt(session: Session, action: (session: Session) => void): void {
    try {
      action(session);
    } catch (error) {
      this.ofReply(session, error);
    }
  }

  /** Takes every step for a client that goes in any case, whatever fails in the others. Returns whether all went well. */
  takeAll(session: Session, ...steps: readonly (() => void)[]): boolean {
    return takeAllSteps((error) => this.#note(session, error), ...steps);
  }

  /** Has the client told behind its earlier replies, and closed then. */
  #answer(session: Session): void {
    const { waiting, agenda } = this.#parts;
    session.connection.input.clear();
    session.failure = defect(nameOf(session));
    waiting.begin(session, Wait.replies);
    agenda.resume(session);
  }

  #close(session: Session): void {
    const { alone, agenda, close } = this.#parts;
    const endTransaction = (): void => { if (session.wait.isAlone) agenda.resume(session); };
    session.closing = true;
    this.takeAll(
      session,
      () => { if (session.wait.isAlone) alone.giveUp(); },
      endTransaction,
      () => close(session),
      () => session.connection.closeNow(),
      // Everybody waits for a transaction that has the door to itself, so its end must not depend on one attempt.
      endTransaction,
    );
  }

  #note(session: Session, error: unknown): void {
    const { node } = this.#parts.services;
    this.#met.add(session);
    takeAllSteps(() => node.noteDefect('a client', error), () => {
      const { parser: { request }, wait, modes } = session;
      node.noteDefect(nameOf(session), error, { argumentCount: request.argc, requestBytes: request.next - request.at, resp: modes.resp, waitsFor: wait.reason });
    });
  }
}

function nameOf({ lastCommand }: Session): string {
  return fullNames[lastCommand] ?? 'a request';
}
