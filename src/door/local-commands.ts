/**
 * What the door answers itself: its own commands, refusals, and what a transaction takes up. Each reply takes its place among
 * those of the shards, and leaves when the caller settles the session.
 */
import { Setting } from '../channel/control.ts';
import { Counter } from '../channel/shard-stats.ts';
import { DoorCall } from '../commands/call/door-call.ts';
import { CommandFlag, type DoorCommand } from '../commands/table/command.ts';
import { flagsOf, fullNames, rows, topLevelCount } from '../commands/table/table.ts';
import { BufferSink } from '../protocol/buffer-sink.ts';
import { defect } from '../protocol/defect-errors.ts';
import { ReplyWriter } from '../protocol/reply-writer.ts';
import type { Request } from '../protocol/request.ts';
import type { Session } from './clients/session.ts';
import { Patience } from './clients/patience.ts';
import { Wait } from './clients/wait.ts';
import type { CommonParts } from './common-parts.ts';

/** The number of replies' writers that are kept for the next commands. Asynchronous commands hold one each. */
const pooledReplies = 8;
const queuedReply = Buffer.from('+QUEUED\r\n');

export class LocalCommands {
  readonly patience: Patience;
  readonly #parts: CommonParts;
  readonly #errorSink = new BufferSink();
  readonly #errorReply = new ReplyWriter(this.#errorSink);
  readonly #replies: ReplyWriter[] = [];

  constructor(parts: CommonParts) {
    this.#parts = parts;
    this.patience = new Patience(parts.clock);
  }

  /** Executes a command; what the client sends next waits until it has ended. */
  execute(session: Session, request: Request): void {
    const reply = this.#replies.pop() ?? new ReplyWriter(new BufferSink());
    const call = new DoorCall(session, this.#parts.services.node, reply, request);
    const from = this.#parts.clock.now();
    const { asking } = session.modes;
    session.modes.asking = false;
    session.lastInteractionMs = from;
    session.commandCount++;
    call.nowMs = Math.floor(from);
    reply.resp = session.modes.resp;
    const row = rows[request.id] as DoorCommand;
    const refusal = row.refusal?.(session, this.#parts.services.node, request);
    if (refusal !== undefined) call.fail(refusal);
    // What the command itself has its client told leaves behind the reply.
    session.replies.holdPushes();
    let outcome = refusal === undefined ? this.#start(session, call, row) : undefined;
    if (this.#waitsForReplicas(session, request.id)) outcome = this.#commit(session, outcome);
    if (session.transaction !== undefined) session.modes.asking ||= asking;
    if (outcome === undefined) this.#finish(session, call, from);
    else this.#finishLater(session, call, outcome, from).catch((error: unknown) => this.#parts.onDefect(session, error));
    session.replies.releasePushes();
  }

  /**
   * Answers with an error that no shard has given. The command counts as rejected, or with `isCalled` as a call that has
   * failed; one with an id of -1 is not known and does not count.
   */
  refuse(session: Session, id: number, text: string, isCalled = false): void {
    const { stats } = this.#parts;
    stats.countError(text);
    if (isCalled) this.#countFailedCall(id);
    else if (id >= 0) stats.countRejected(id);
    this.#errorReply.resp = session.modes.resp;
    this.#errorReply.error(text);
    this.#deliver(session, this.#errorReply.bytes, this.#errorReply.pos);
    this.#errorSink.clear();
  }

  /** Answers a command that a transaction takes up, or with an error. */
  answerQueued(session: Session, id: number, error: string | undefined, isCalled = false): void {
    if (error === undefined) this.#deliver(session, queuedReply, queuedReply.length);
    else this.refuse(session, id, error, isCalled);
    session.endCommand();
  }

  /** Counts a call that another node executes. Its time is counted there. */
  countForwarded(id: number): void {
    this.#parts.stats.countCalls(id, 1, 0);
    this.#parts.stats.add(Counter.commandsProcessed, 1);
  }

  /** Counts a call that has failed. It has taken no time worth reading the clock for. */
  #countFailedCall(id: number): void {
    const { stats, control } = this.#parts;
    stats.countCalls(id, 1, 0);
    stats.countFailed(id);
    stats.add(Counter.commandsProcessed, 1);
    if (control.settings[Setting.latencyTracking] === 1) stats.countLatency(id, 0, 1);
  }

  /** Whether the command reads or changes data under synchronous replication, as those of search do. */
  #waitsForReplicas({ who }: Session, id: number): boolean {
    return this.#parts.control.rounds.isOn && (flagsOf[id]! & (CommandFlag.write | CommandFlag.readonly)) !== 0 && !who.isInternal;
  }

  async #commit(session: Session, outcome: Promise<void> | undefined): Promise<void> {
    const { node } = this.#parts.services;
    if (!await node.replication.sync.commit(outcome)) node.door.closeNow(session);
  }

  #start(session: Session, call: DoorCall, row: DoorCommand): Promise<void> | undefined {
    try {
      return row.execute(call) ?? undefined;
    } catch (error) {
      this.#answerDefect(session, call, error);
      return undefined;
    }
  }

  /**
   * Answers a command after a defect of ours, and ends its client, whose own state may be half changed. A transaction that has the door to
   * itself goes on, since others wait for its end.
   */
  #answerDefect(session: Session, call: DoorCall, error: unknown): void {
    session.closing ||= !session.wait.isAlone;
    return failAfterDefect(call, error);
  }

  async #finishLater(session: Session, call: DoorCall, outcome: Promise<void>, from: number): Promise<void> {
    const { waiting } = this.#parts;
    call.keepArguments();
    waiting.begin(session, Wait.command);
    try {
      await outcome;
    } catch (error) {
      this.#answerDefect(session, call, error);
    } finally {
      waiting.end(session);
    }
    this.#finish(session, call, from);
    this.#parts.resume(session);
  }

  #finish(session: Session, call: DoorCall, from: number): void {
    const { reply } = call;
    const us = Math.max(0, this.#parts.clock.now() - from) * 1000;
    this.#parts.services.onDoorCommand(session, call, us);
    if (!session.connection.isClosed) this.#deliver(session, reply.bytes, reply.pos);
    session.endCommand(call.id >= topLevelCount);
    (reply.sink as BufferSink).clear();
    if (this.#replies.length < pooledReplies) this.#replies.push(reply);
  }

  #deliver(session: Session, bytes: Uint8Array, length: number): void {
    if (!session.modes.isSilent) session.replies.deliverLocal(bytes, length);
  }
}

/** Logs the defect that a command has met, and puts an error in place of whatever it has replied. */
export function failAfterDefect(call: DoorCall, error: unknown): void {
  call.server.noteDefect(fullNames[call.id]!, error);
  call.reply.endAllDeferred();
  (call.reply.sink as BufferSink).clear();
  call.fail(defect(fullNames[call.id]!));
}
