/**
 * What the door answers itself: its own commands, refusals, and what a transaction takes up. Each reply takes its place among
 * those of the shards, and leaves when the caller settles the session.
 */
import { assert } from '../base/assert.ts';
import { directRunCommandsMax } from '../base/capacities.ts';
import { copyOf } from '../base/copy-bytes.ts';
import { Setting } from '../channel/control.ts';
import { Counter } from '../channel/shard-stats.ts';
import { type AnyDoorCall, DoorCall } from '../commands/call/door-call.ts';
import { CommandFlag, type DoorCommand, isForAnyDoor, type ShardCommand } from '../commands/table/command.ts';
import { flagsOf, fullNames, rows, topLevelCount } from '../commands/table/table.ts';
import { BufferSink } from '../protocol/buffer-sink.ts';
import { defect } from '../protocol/defect-errors.ts';
import { ReplyWriter } from '../protocol/reply-writer.ts';
import type { Request } from '../protocol/request.ts';
import { factsOf } from './asked-facts.ts';
import type { Session } from './clients/session.ts';
import { Patience } from './clients/patience.ts';
import { Wait } from './clients/wait.ts';
import type { CommonParts } from './common-parts.ts';

/** The number of replies' writers that are kept for the next commands. Asynchronous commands hold one each. */
const pooledReplies = 8;
const queuedReply = '+QUEUED\r\n';

/** Holds 1 for each command of the door whose reply waits until replicas have what it has seen or changed. */
export const passesReplyGate = Uint8Array.from(rows, (row, id) =>
  Number('showsData' in row || (flagsOf[id]! & (CommandFlag.write | CommandFlag.readonly)) !== 0));

/** Rows have so many shapes that it is slow to read this from them. */
const isForAnyDoorOf = rows.map(isForAnyDoor);

export class LocalCommands {
  readonly patience: Patience;
  readonly #parts: CommonParts;
  readonly #errorSink = new BufferSink();
  readonly #errorReply = new ReplyWriter(this.#errorSink);
  readonly #replies: ReplyWriter[] = [];
  readonly #queuedReplies = Buffer.from(queuedReply.repeat(directRunCommandsMax));

  constructor(parts: CommonParts) {
    this.#parts = parts;
    this.patience = new Patience(parts.clock);
  }

  /** Executes a command; what the client sends next waits until it has ended. */
  execute(session: Session, request: Request): void {
    const fromMs = (session.lastInteractionMs = this.#parts.clock.now());
    const call = this.#callOf(session, request, fromMs);
    const { asking } = session.modes;
    session.modes.asking = false;
    session.commandCount++;
    const refusal = factsOf[request.id]!.refusal?.(session, this.#parts.services.node, request);
    if (refusal !== undefined) call.fail(refusal);
    // What the command itself has its client told leaves behind the reply.
    session.replies.holdPushes();
    let outcome = refusal === undefined ? this.#start(session, call) : undefined;
    if (this.#waitsForReplicas(session, request.id)) outcome = this.#commit(session, outcome);
    if (session.transaction !== undefined) session.modes.asking ||= asking;
    this.#finishAfter(outcome, call, fromMs, this.#deliverReply);
    session.replies.releasePushes();
  }

  /** Answers a command with the reply that an equal one has got. It is counted and shown like any other. */
  answer(session: Session, request: Request, reply: Uint8Array): void {
    const fromMs = session.lastInteractionMs = this.#parts.clock.now();
    const call = this.#callOf(session, request, fromMs);
    session.modes.asking = false;
    session.commandCount++;
    call.reply.raw(reply, 0, reply.length);
    this.#finish(call, fromMs, this.#deliverReply);
  }

  /** Executes a command of a transaction, which takes the reply. The client waits if that is not done at once. */
  executeFor(session: Session, request: Request, take: (reply: Uint8Array) => void): void {
    const fromMs = this.#parts.clock.now();
    const call = this.#callOf(session, request, fromMs);
    this.#finishAfter(this.#start(session, call), call, fromMs, ({ reply }) => take(copyOf(reply.bytes, 0, reply.pos)));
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
    if (error === undefined) this.answerAllQueued(session, 1);
    else this.refuse(session, id, error, isCalled);
    session.endCommand();
  }

  /** Answers so many commands of a run, which a transaction has taken up. */
  answerAllQueued(session: Session, count: number): void {
    this.#deliver(session, this.#queuedReplies, count * queuedReply.length);
  }

  /** Counts a call that another node executes. Its time is counted there, and a replicated call when it comes back. */
  countForwarded(id: number, isReplicated: boolean): void {
    if (!isReplicated) this.#parts.stats.countCalls(id, 1, 0);
    this.#parts.stats.add(Counter.commandsProcessed, 1);
    this.#parts.stats.add(Counter.forwardedCommands, 1);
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
    return this.#parts.control.rounds.isOn && passesReplyGate[id] === 1 && !who.isInternal;
  }

  async #commit(session: Session, outcome: Promise<void> | undefined): Promise<void> {
    const { wholeNode } = this.#parts.services;
    assert(wholeNode !== undefined, 'only the main thread reads or changes data outside of shards');
    if (!await wholeNode.replication.sync.commit(outcome)) this.#parts.close(session);
  }

  #callOf(session: Session, request: Request, nowMs: number): AnyDoorCall {
    const { node, wholeNode = node } = this.#parts.services;
    const server = isForAnyDoorOf[request.id] ? node : wholeNode;
    const call = new DoorCall(session, server, this.#replies.pop() ?? new ReplyWriter(new BufferSink()), request);
    call.nowMs = Math.floor(nowMs);
    call.reply.resp = session.modes.resp;
    return call;
  }

  #start(session: Session, call: AnyDoorCall): Promise<void> | undefined {
    // The command may give the client another user or name.
    this.#parts.sessions.beforeForgetting();
    try {
      return this.#executeRow(call) ?? undefined;
    } catch (error) {
      this.#answerDefect(session, call, error);
      return undefined;
    }
  }

  #executeRow(call: AnyDoorCall): Promise<void> | void {
    const hasItsNode = isForAnyDoorOf[call.id] || call.server === this.#parts.services.wholeNode;
    assert(hasItsNode, 'a command about the node is executed by the main thread');
    const row = rows[call.id] as DoorCommand & Pick<ShardCommand, 'acrossNodes'>;
    return row.acrossNodes === undefined ? row.execute(call as DoorCall) : row.acrossNodes(call as DoorCall);
  }

  /**
   * Puts an error in place of a command's reply after a defect of ours, and ends its client, whose own state may be half changed. A transaction that
   * has the door to itself goes on, since others wait for its end.
   */
  #answerDefect(session: Session, call: AnyDoorCall, error: unknown): void {
    session.closing ||= !session.wait.isAlone;
    call.server.noteDefect(fullNames[call.id]!, error);
    call.reply.endAllDeferred();
    (call.reply.sink as BufferSink).clear();
    call.fail(defect(fullNames[call.id]!));
  }

  #finishAfter(outcome: Promise<void> | undefined, call: AnyDoorCall, fromMs: number, take: (call: AnyDoorCall) => void): void {
    if (outcome === undefined) this.#finish(call, fromMs, take);
    else this.#finishLater(outcome, call, fromMs, take).catch((error: unknown) => this.#parts.onDefect(call.session as Session, error));
  }

  async #finishLater(outcome: Promise<void>, call: AnyDoorCall, fromMs: number, take: (call: AnyDoorCall) => void): Promise<void> {
    const { waiting, resume, attempt, inOrder, clock } = this.#parts;
    const session = call.session as Session;
    call.keepArguments();
    waiting.begin(session, Wait.command);
    const waitFromMs = clock.now();
    try {
      await outcome;
    } catch (error) {
      this.#answerDefect(session, call, error);
    } finally {
      const finish = (): void => attempt(session, () => {
        waiting.end(session);
        // As in Redis, the time for which WAIT or WAITAOF blocks is no execution time.
        const blockedMs = (flagsOf[call.id]! & CommandFlag.blocking) === 0 ? 0 : clock.now() - waitFromMs;
        this.#finish(call, fromMs + blockedMs, take);
        resume(session);
      });
      if (session.listens && !session.wait.isAlone) inOrder(finish);
      else finish();
    }
  }

  #finish(call: AnyDoorCall, fromMs: number, take: (call: AnyDoorCall) => void): void {
    const { reply } = call;
    const us = Math.max(0, this.#parts.clock.now() - fromMs) * 1000;
    this.#parts.services.onDoorCommand(call.session as Session, call, us);
    take(call);
    (reply.sink as BufferSink).clear();
    if (this.#replies.length < pooledReplies) this.#replies.push(reply);
  }

  readonly #deliverReply = ({ id, reply, session: client }: AnyDoorCall): void => {
    const session = client as Session;
    const isHeard = !session.connection.isClosed && !session.modes.isSilent;
    if (isHeard && (reply.sink as BufferSink).isLasting) session.replies.deliverLasting(reply.bytes);
    else if (isHeard) session.replies.deliverLocal(reply.bytes, reply.pos);
    session.endCommand(id >= topLevelCount);
  };

  #deliver(session: Session, bytes: Uint8Array, length: number): void {
    if (!session.modes.isSilent) session.replies.deliverLocal(bytes, length);
  }
}
