/**
 * A transaction with commands that the door executes itself, such as SELECT, CONFIG SET or CLUSTER ADDSLOTS. Its commands
 * go the usual ways, one step after the other, and of other clients the door takes up only what neither sees nor changes
 * anything of theirs, such as PING and INFO, until the last is answered. The node's own clients go on: what a command of the
 * door waits for may be theirs. It ends also when its client has gone. A defect of ours ends its client and leaves out the steps that have
 * not begun.
 *
 *   EXEC -> judged as a whole, watches looked at and reply begun by the shards -> each step -> the others go on
 */
import { assert } from '../../base/assert.ts';
import type { Clock } from '../../base/clock.ts';
import { type Control, Setting } from '../../channel/control.ts';
import type { DoorCommand } from '../../commands/table/command.ts';
import { DoorCall } from '../../commands/call/door-call.ts';
import { rows } from '../../commands/table/table.ts';
import { BufferSink } from '../../protocol/buffer-sink.ts';
import { ReplyWriter } from '../../protocol/reply-writer.ts';
import type { Request } from '../../protocol/request.ts';
import type { Session } from '../clients/session.ts';
import { failAfterDefect } from '../local-commands.ts';
import { Wait } from '../clients/wait.ts';
import type { Waiting } from '../clients/waiting.ts';
import type { DoorServices } from '../door-services.ts';
import type { Step, Transaction } from './transaction.ts';

export interface LoneTransactionParts {
  readonly waiting: Waiting;
  readonly services: DoorServices;
  readonly clock: Clock;
  readonly control: Control;
  readonly shardCount: number;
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
  readonly #waiters: (() => void)[] = [];

  constructor(parts: LoneTransactionParts) {
    this.#parts = parts;
  }

  /** Resolves when no transaction is half executed that has begun before. */
  async ended(): Promise<void> {
    if (this.session !== undefined) await new Promise<void>((resolve) => { this.#waiters.push(resolve); });
  }

  /** Takes a transaction whose EXEC, which judges it, is on its way. */
  begin(session: Session, transaction: Transaction): void {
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

  /** Begins no further step, since a defect has ended the client. The others go on once what has begun is over. */
  giveUp(): void {
    this.#isGivenUp = true;
  }

  /** Goes on when a reply has come, a command of the door has ended, or what was waited for may be over. */
  goOn(): void {
    const [session, transaction] = [this.session!, this.#transaction!];
    const { waiting, shardCount, perform } = this.#parts;
    if (this.#isGivenUp) {
      // The client's replies may be in disorder, so it counts only whether the shards have answered.
      if (session.replies.batch === undefined && session.wait.reason !== Wait.command) this.#end(session);
      return;
    }
    if (!waiting.isOver(session)) return;
    waiting.end(session);
    if (!this.#isBegun) {
      if (!session.replies.isSettled) return;
      this.#isBegun = true;
      if (this.#parts.control.settings[Setting.transactionGoesOn] !== 1) this.#next = transaction.count;
    }
    while (this.#next < transaction.count && session.wait.reason === Wait.nothing) {
      this.#step ??= transaction.stepFrom(this.#next, session, shardCount, (command) => this.#answer(session, command));
      perform(session, this.#step);
      if (session.wait.held !== undefined) return;
      this.#next += this.#step.commands;
      this.#step = undefined;
    }
    if (this.#next === transaction.count && session.wait.reason === Wait.nothing && session.replies.isSettled) this.#end(session);
  }

  /** Returns the reply of a command about clients. */
  #answer(session: Session, request: Request): Uint8Array {
    const { services, clock } = this.#parts;
    const sink = new BufferSink();
    const reply = new ReplyWriter(sink);
    reply.resp = session.modes.resp;
    const fromMs = clock.now();
    const call = new DoorCall(session, services.node, reply, request);
    call.nowMs = Math.floor(fromMs);
    try {
      const outcome = (rows[request.id] as DoorCommand).execute(call);
      assert(outcome === undefined, 'commands about clients are over at once');
    } catch (error) {
      failAfterDefect(call, error);
    }
    services.onDoorCommand(session, call, Math.max(0, clock.now() - fromMs) * 1000);
    return sink.take();
  }

  #end(session: Session): void {
    const { isLeft } = this;
    this.session = undefined;
    this.#parts.control.settings[Setting.loneTransaction] = 0;
    this.#transaction = undefined;
    this.#step = undefined;
    this.isLeft = false;
    this.#isGivenUp = false;
    session.wait.isAlone = false;
    try {
      session.endCommand();
      session.replies.releasePushes();
      if (session.modes.isMonitored) this.#parts.services.node.monitors.noteExec(session);
    } finally {
      this.#parts.onEnd(session, isLeft);
      for (const resolve of this.#waiters.splice(0)) resolve();
    }
  }
}
