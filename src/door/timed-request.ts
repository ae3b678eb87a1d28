/**
 * One request that is being timed: the commands of one read from a socket, as far as the door takes them up together. What it waits for follows
 * from the state of its session, so the code that makes clients wait knows nothing of it.
 */
import { relayPendingBytesMax } from '../base/capacities.ts';
import { Cause, waitCauses } from '../base/wait-causes.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { flagsOf } from '../commands/table/table.ts';
import type { ReplyMark } from './clients/reply-mark.ts';
import type { Session } from './clients/session.ts';
import { Wait } from './clients/wait.ts';
import type { Batch } from './shards/batch.ts';
import { Verdict } from './shards/reply-verdict.ts';


export class TimedRequest {
  /** Undefined while the object is free. */
  session: Session | undefined;
  /** The number of requests that it stands for. */
  weight = 0;
  /** The microseconds spent on each cause. */
  readonly spentUs = new Float64Array(waitCauses.length);
  /** What it waits for now, and since which uptime. */
  cause: number = Cause.door;
  sinceMs = 0;
  /** The batch that its client waits for, or the mark. */
  awaited: Batch | ReplyMark | undefined;
  isAnswered = false;
  /** The bytes that the client had sent before the request. */
  #earlierBytes = 0;
  /** The `Replies.leftCount` at which the client's earlier commands are answered, and its own; -1 until these are taken up. */
  #earlierEnd = 0;
  #ownEnd = -1;
  /** The number of forwarded commands up to its last. */
  #forwardedEnd = 0;

  begin(session: Session, earlierBytes: number): void {
    const { replies } = session;
    this.session = session;
    this.spentUs.fill(0);
    this.cause = Cause.door;
    this.awaited = replies.batch ?? replies.mark;
    this.isAnswered = false;
    this.#earlierBytes = earlierBytes;
    this.#earlierEnd = replies.leftCount + Number(!replies.isSettled);
    this.#ownEnd = -1;
  }

  /** The sum of `spentUs`. */
  get ageUs(): number {
    let us = 0;
    for (let cause = 0; cause < this.spentUs.length; cause++) us += this.spentUs[cause]!;
    return us;
  }

  /** Whether its time says nothing about the server: it blocks, is an operator's, or its client does not read or has gone. */
  get isVoid(): boolean {
    const { wait, replies, connection, lastCommand } = this.session!;
    const flags = lastCommand < 0 ? 0 : flagsOf[lastCommand]!;
    if (connection.isClosed || (flags & CommandFlag.admin) !== 0) return true;
    if (wait.reason === Wait.keys || wait.reason === Wait.remote || wait.isPatient || replies.isBlocked || replies.isPaced) return true;
    if (replies.forwarded !== undefined) return (flags & CommandFlag.blocking) !== 0 || connection.output.pendingBytes >= relayPendingBytesMax;
    return wait.reason === Wait.command && (flags & (CommandFlag.readonly | CommandFlag.write)) === 0;
  }

  /** Whether only a part of its first command has come. */
  get isIncomplete(): boolean {
    const { replies, wait, isTouched } = this.session!;
    return !this.#isParsed() && replies.isSettled && wait.reason === Wait.nothing && !isTouched;
  }

  /** Brings `isAnswered` up to date, and returns what the request waits for now. `queued` are the door's batches. */
  findCause(queued: readonly Batch[]): number {
    const { wait: { reason }, replies: { batch, mark, forwarded } } = this.session!;
    this.isAnswered ||= this.#hasReplies();
    if (this.isAnswered) return Cause.door;
    if (forwarded !== undefined || reason === Wait.primary) return Cause.forwarding;
    if (reason === Wait.disk) return Cause.disk;
    if (batch !== undefined) return causeOfBatch(batch, queued);
    if (mark !== undefined) return causeOfMark(mark);
    if (reason === Wait.command) return Cause.execution;
    return reason === Wait.room || reason === Wait.messages || reason === Wait.locks ? Cause.shard : Cause.door;
  }

  /** Moves time to `cause` that has looked like a wait for a shard, or like the door's own work. */
  attribute(us: number, cause: number): void {
    const { spentUs } = this;
    const ofShard = Math.min(us, spentUs[Cause.shard]!);
    const ofDoor = Math.min(us - ofShard, spentUs[Cause.door]!);
    spentUs[Cause.shard]! -= ofShard;
    spentUs[Cause.door]! -= ofDoor;
    spentUs[cause]! += ofShard + ofDoor;
  }

  #isParsed(): boolean {
    const { receivedBytes, input } = this.session!.connection;
    return receivedBytes - input.length > this.#earlierBytes;
  }

  /** A client that keeps sending is never without open commands, so the request's own are counted off. */
  #hasReplies(): boolean {
    const { wait, replies } = this.session!;
    const { leftCount, forwarded } = replies;
    if (this.#ownEnd >= 0) return leftCount >= this.#ownEnd || (forwarded !== undefined && forwarded.deliveredCount >= this.#forwardedEnd);
    if (!this.#isParsed() || (wait.held !== undefined && leftCount < this.#earlierEnd)) return false;
    if (replies.isSettled) return wait.reason === Wait.nothing;
    this.#ownEnd = leftCount + 1;
    this.#forwardedEnd = forwarded?.sentCount ?? 0;
    return false;
  }
}

function causeOfMark({ isOpen, verdict }: ReplyMark): number {
  if (isOpen) return Cause.door;
  return verdict === Verdict.uncommitted ? Cause.replicas : verdict === Verdict.waits ? Cause.disk : Cause.shard;
}

function causeOfBatch(batch: Batch, queued: readonly Batch[]): number {
  if (batch.current >= 0) return Cause.door;
  if (batch.unanswered > 0) return Cause.shard;
  if (batch.verdict === Verdict.uncommitted) return Cause.replicas;
  return queued.some(waitsForFiles) ? Cause.disk : Cause.shard;
}

function waitsForFiles({ isDirty, verdict }: Batch): boolean {
  return isDirty && verdict === Verdict.waits;
}
