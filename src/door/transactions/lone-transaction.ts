/**
 * A transaction with commands that the door executes itself, such as SELECT, CONFIG SET or CLUSTER ADDSLOTS. Its commands
 * go the usual ways, one step after the other, and of other clients the door takes up only what neither sees nor changes
 * anything of theirs, such as PING and INFO, until the last is answered. The node's own clients go on: what a command of the
 * door waits for may be theirs. It ends also when its client has gone. A defect of ours ends its client and leaves out the steps that have
 * not begun.
 *
 *   EXEC -> judged as a whole, watches looked at and reply begun by the shards -> each step -> the others go on
 *
 * A door in a thread of its own first asks the main thread. That reserves the node for the client's stand-in, which executes the steps that are for
 * the main thread.
 */
import { assert } from '../../base/assert.ts';
import { Setting } from '../../channel/control.ts';
import { GoesOn } from '../../commands/transactions/script-writes.ts';
import type { Session } from '../clients/session.ts';
import type { CommonParts } from '../common-parts.ts';
import type { LocalCommands } from '../local-commands.ts';
import { Wait } from '../clients/wait.ts';
import type { Monitors } from '../monitors.ts';
import type { Step, Transaction } from './transaction.ts';

export interface LoneTransactionParts extends CommonParts {
  readonly local: LocalCommands;
  readonly monitors: Monitors;
  /** Executes a step. If it has to wait, the client is left with a held command. */
  readonly perform: (session: Session, step: Step) => void;
  /** Called before the first step of each transaction is queued. */
  readonly onBegin: () => void;
  /** Called at the end of each transaction. `isLeft` says that the client has gone meanwhile. */
  readonly onEnd: (session: Session, isLeft: boolean) => void;
}

export class LoneTransaction {
  /** The client whose transaction it is; undefined while there is none. */
  session: Session | undefined;
  /** The client for whom the main thread has just reserved the node. */
  granted: Session | undefined;
  /** Whether the client has gone. It is forgotten at the end. */
  isLeft = false;
  /** Whether it has met a defect. */
  #isGivenUp = false;
  readonly #parts: LoneTransactionParts;
  #transaction: Transaction | undefined;
  #next = 0;
  #isBegun = false;
  /** The step that had to wait. */
  #step: Step | undefined;
  /** The step in the making, and the reply that it waits for. */
  #making: ReturnType<Transaction['stepFrom']> | undefined;
  #reply: Uint8Array | undefined;
  readonly #waiters: (() => void)[] = [];

  constructor(parts: LoneTransactionParts) {
    this.#parts = parts;
  }

  /** Resolves when no transaction is half executed that has begun before. */
  async ended(): Promise<void> {
    if (this.session !== undefined) await new Promise<void>((resolve) => { this.#waiters.push(resolve); });
  }

  /** Takes a transaction whose EXEC, which judges it, is on its way. Without one, the node is a stand-in's until `release`. */
  begin(session: Session, transaction?: Transaction): void {
    assert(this.session === undefined, 'one transaction at a time has the door to itself');
    this.session = session;
    session.wait.isAlone = true;
    this.#parts.control.settings[Setting.loneTransaction] = 1;
    this.#transaction = transaction;
    this.#next = 0;
    this.#isBegun = false;
    session.replies.holdPushes();
    this.#parts.onBegin();
  }

  release(session: Session): void {
    if (this.session === session) this.#end(session);
  }

  /** Begins no further step, since a defect has ended the client. The others go on once what has begun is over. */
  giveUp(): void {
    this.#isGivenUp = true;
  }

  /** Goes on when a reply has come, a command of the door has ended, or what was waited for may be over. */
  goOn(): void {
    const [session, transaction] = [this.session!, this.#transaction];
    const { waiting, perform } = this.#parts;
    if (this.#isGivenUp) {
      // The client's replies may be in disorder, so it counts only whether the shards have answered.
      if (session.replies.batch === undefined && session.wait.reason !== Wait.command) this.#end(session);
      return;
    }
    if (!waiting.isOver(session)) return;
    const { held } = session.wait;
    waiting.end(session);
    if (transaction === undefined) return held === undefined ? undefined : perform(session, { command: held, commands: 1 });
    if (!this.#isBegun) {
      if (!session.replies.isSettled) return;
      this.#isBegun = true;
      if (this.#parts.control.settings[Setting.transactionGoesOn] === GoesOn.no) this.#next = transaction.count;
    }
    while (this.#next < transaction.count && session.wait.reason === Wait.nothing) {
      this.#step ??= this.#makeStep(session, transaction);
      if (this.#step === undefined) return;
      perform(session, this.#step);
      if (session.wait.held !== undefined) return;
      this.#next += this.#step.commands;
      this.#step = undefined;
    }
    if (this.#next === transaction.count && session.wait.reason === Wait.nothing && session.replies.isSettled) this.#end(session);
  }

  /** Returns the next step; undefined if a command about clients takes its time. */
  #makeStep(session: Session, transaction: Transaction): Step | undefined {
    const making = this.#making ??= transaction.stepFrom(this.#next, session, this.#parts.control.shardCount);
    for (let next = making.next(this.#reply); ; next = making.next(this.#reply)) {
      if (next.done === true) {
        this.#making = undefined;
        return next.value;
      }
      this.#parts.local.executeFor(session, next.value, (reply) => { this.#reply = reply; });
      if (session.wait.reason === Wait.command) return undefined;
    }
  }

  #end(session: Session): void {
    const { isLeft } = this;
    this.session = undefined;
    this.#parts.control.settings[Setting.loneTransaction] = 0;
    this.#transaction = undefined;
    this.#step = this.#making = this.#reply = undefined;
    this.isLeft = false;
    this.#isGivenUp = false;
    session.wait.isAlone = false;
    try {
      session.endCommand();
      session.replies.releasePushes();
      if (session.standIn === undefined) this.#parts.monitors.noteExec(session);
    } finally {
      this.#parts.onEnd(session, isLeft);
      for (const resolve of this.#waiters.splice(0)) resolve();
    }
  }
}
