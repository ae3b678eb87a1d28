/**
 * The state of one client's replies, which leave in the order of its commands. Those to direct commands may wait behind
 * a mark (reply-mark.ts), and queued commands are in one batch at a time (shards/batch.ts). A push message is no reply
 * to a command: it leaves at once, but never in the middle of a reply.
 */
import { assert, assertsAll } from '../../base/assert.ts';
import { initialWindow, maxLocalBytes, maxWindow, windowReplyBytes } from '../../base/capacities.ts';
import { copyOf } from '../../base/copy-bytes.ts';
import type { Chunk } from '../../socket/chunk-pool.ts';
import type { Batch } from '../shards/batch.ts';
import { type ChunkReceiver, nobody, type Receiver } from '../shards/part-replies.ts';
import type { Forwarded } from './forwarded.ts';
import type { ReplyMark } from './reply-mark.ts';

export class Replies implements Receiver {
  /** The batch in which the client has commands that are not answered, and their number. */
  batch: Batch | undefined;
  commands = 0;
  window = initialWindow;
  /** The mark behind which replies wait. Those of `batch` follow them. */
  mark: ReplyMark | undefined;
  /** Whether a shard has blocked the client's last command. */
  isBlocked = false;
  /** The number of commands in the batch whose replies wait for more than their shards. All its replies to the client wait with them. */
  heldBack = 0;
  /** The number of answers that shards still owe under the client's position, also after it has gone. */
  owed = 0;
  /** How much of `retriesMax` the client's next command has used, and whether it waits at a shard in this batch. */
  retryCount = 0;
  waitsForShard = false;
  /** Whether further commands wait while the client reads large replies, and how much it had taken when it was last seen not to read. */
  isPaced = false;
  stalledAtBytes = -1;
  /** The commands that other nodes have yet to answer. */
  forwarded: Forwarded | undefined;
  /** The number of marks, batches and forwarded pipelines of which the client has had all replies. */
  leftCount = 0;

  #output: ChunkReceiver;
  /** Where the next reply goes: the mark, or else the output. */
  #sink: ChunkReceiver;
  /** The client's position, and its index in the batch. */
  #position = 0;
  #client = 0;
  /** Bytes of the batch's replies so far. */
  #replyBytes = 0;
  /** Bytes with which the door itself has answered in this turn. */
  #localBytes = 0;
  /** Replies of the door that follow those of a batch which has been queued, or of forwarded commands. */
  #trailing: Uint8Array[] | undefined;
  /** Push messages are kept back while this is not 0: a reply is being made, or has left in part. */
  #holds = 0;
  #isMidway = false;
  #held: Uint8Array[] | undefined;
  #heldBytes = 0;

  constructor(output: ChunkReceiver) {
    this.#output = this.#sink = output;
  }

  /** Whether every command has been answered. */
  get isSettled(): boolean {
    return this.areExecuted && this.mark === undefined;
  }

  /** Whether every command has been answered, or its reply waits behind the mark. */
  get areExecuted(): boolean {
    return this.batch === undefined && !this.isBlocked && this.forwarded === undefined;
  }

  /** Whether the client has a mark or is in a batch. */
  get areUnderWay(): boolean {
    return this.mark !== undefined || this.batch !== undefined;
  }

  /** The bytes of replies and push messages that have come and wait for others. */
  get earlyBytes(): number {
    const waitingBytes = this.batch?.waitingBytes(this.#client) ?? this.forwarded?.earlyBytes ?? 0;
    return this.#heldBytes + (this.mark?.byteCount ?? 0) + waitingBytes;
  }

  /** Whether a further command may be taken up, beside `unsent` ones that are not counted yet. */
  admits(unsent: number): boolean {
    const hasRoom =
      this.batch === undefined
        ? this.#trailing === undefined
        : this.batch.current === this.#position && this.commands + unsent < this.window;
    return hasRoom && this.mark?.isOpen !== false && this.#localBytes < maxLocalBytes && !this.isPaced;
  }

  /** Whether all commands so far have been executed, and a reply can follow theirs. */
  get takesDirect(): boolean {
    return this.batch === undefined && this.forwarded === undefined && this.mark?.isOpen !== false;
  }

  /** Whether a reply goes straight into the client's output. */
  get areSentAtOnce(): boolean {
    return !this.areUnderWay && this.forwarded === undefined && this.#output !== nobody;
  }

  get areLarge(): boolean {
    return this.window < initialWindow;
  }

  /** Whether the door has answered so much in this turn that the rest is for the next one. */
  get hasHadItsTurn(): boolean {
    return this.#localBytes >= maxLocalBytes;
  }

  /** Drops all further replies, since the client has gone. */
  discard(): void {
    this.#output = nobody;
    this.#sink = this.mark ?? nobody;
  }

  /** Begins the client's part of a turn of the door. */
  beginTurn(): void {
    this.#localBytes = 0;
  }

  /** Puts the client's further commands off until the door's other clients have had their turn. */
  endTurn(): void {
    this.#localBytes = maxLocalBytes;
  }

  /** Has the client at `position` add its commands to an open batch. */
  join(batch: Batch, position: number): void {
    if (assertsAll) assert(this.batch === undefined, 'a client has commands in one batch at a time');
    this.#client = batch.join(position);
    this.#position = position;
    this.batch = batch;
    this.owed++;
  }

  /** Has the client's next command wait until those so far are answered. */
  endPipeline(): void {
    if (this.batch !== undefined) this.batch.current = -1;
    if (this.mark !== undefined) this.mark.isOpen = false;
  }

  /** Has all further replies wait behind a mark. */
  setMark(mark: ReplyMark): void {
    if (assertsAll) assert(!this.areUnderWay, 'a direct command follows no queued one, and a client has one mark');
    this.#sink = this.mark = mark;
  }

  /** Lets the replies behind the mark leave, or those of a listener's next hold. */
  release(): void {
    if (this.mark!.release(this.#output)) this.#liftMark();
  }

  /** Drops the replies behind the mark, and all further ones. */
  dropMark(): void {
    this.mark?.drop();
    this.#output = nobody;
    this.#liftMark();
  }

  #liftMark(): void {
    this.mark = undefined;
    this.#sink = this.#output;
    this.leftCount++;
  }

  /** Takes replies of the batch. */
  append(bytes: Uint8Array, offset: number, length: number): void {
    this.#replyBytes += length;
    this.#sink.append(bytes, offset, length);
  }

  /** Notes whether a reply has left in part. */
  setMidway(isMidway: boolean): void {
    if (isMidway === this.#isMidway) return;
    this.#isMidway = isMidway;
    if (isMidway) this.holdPushes();
    else this.releasePushes();
  }

  /** Notes that the client has all replies of its batch. */
  leave(): void {
    if (this.commands > 0 || this.batch === undefined) this.#fitWindow(this.commands, this.#replyBytes);
    this.retryCount = this.waitsForShard ? this.retryCount + 1 : 0;
    this.waitsForShard = false;
    this.leftCount++;
    this.batch = undefined;
    this.commands = this.#replyBytes = 0;
    if (this.#trailing === undefined) return;
    for (const bytes of this.#trailing) this.#sink.append(bytes, 0, bytes.length);
    this.#trailing = undefined;
  }

  /**
   * Notes that other nodes are done with the client's commands. The window follows from `commands`, if they were a pipeline. Nothing may
   * follow a command that is not answered, since the client would take it for the reply.
   */
  endForwarded(isAnswered: boolean, commands = 0): void {
    const { window } = this;
    this.forwarded = undefined;
    this.commands = commands;
    if (!isAnswered) this.#trailing = undefined;
    this.leave();
    if (commands === 0) this.window = window;
  }

  /** Delivers a piece of the main thread's reply. `setMidway` has to tell of its end. */
  deliverPiece(bytes: Uint8Array, offset: number, length: number): void {
    this.setMidway(true);
    this.#sink.append(bytes, offset, length);
  }

  /** Delivers the reply to the command that has blocked the client. It may have a mark, or be in a batch. */
  unblock(bytes: Uint8Array, offset: number, length: number): void {
    this.isBlocked = false;
    if (length === 0) return;
    if (this.batch === undefined) this.#sink.append(bytes, offset, length);
    else this.deliverLocal(bytes, length, offset);
  }

  /** Delivers a reply of the door's own, behind those to the client's earlier commands. */
  deliverLocal(bytes: Uint8Array, length: number, offset = 0): void {
    this.#localBytes += length;
    if (this.batch === undefined && this.forwarded === undefined) this.#sink.append(bytes, offset, length);
    else if (this.batch?.current === this.#position) this.batch.addLocal(bytes, length, offset);
    else this.#deliverTrailing(offset === 0 ? bytes : bytes.subarray(offset), length);
  }

  /** The same for bytes that never change. */
  deliverLasting(bytes: Uint8Array): void {
    const isBehind = this.areUnderWay || this.forwarded !== undefined;
    if (isBehind || this.#output.appendLasting === undefined) return this.deliverLocal(bytes, bytes.length);
    this.#localBytes += bytes.length;
    return this.#output.appendLasting(bytes);
  }

  #deliverTrailing(bytes: Uint8Array, length: number): void {
    if (this.#trailing !== undefined) this.#trailing.push(copyOf(bytes, 0, length));
    else if (this.forwarded?.addLocal(bytes, length) !== true) this.#trailing = [copyOf(bytes, 0, length)];
  }

  /** Counts a reply that was written into the output. */
  noteKept(length: number): void {
    this.#localBytes += length;
  }

  /** The same for a long reply to a direct command. */
  deliverChunk(chunk: Chunk): void {
    this.#localBytes += chunk.used;
    this.#sink.appendChunk(chunk);
  }

  /** Counts direct commands, whose replies had so many bytes. */
  countDirect(count: number, replyBytes: number): void {
    if (this.areLarge || replyBytes * initialWindow > windowReplyBytes * count) this.#fitWindow(count, replyBytes);
  }

  #fitWindow(commands: number, replyBytes: number): void {
    // V8 would compile a division that has come out even so far for integers, and discard the code later.
    const fitting = Math.max(1, Math.floor((windowReplyBytes * commands + 0.5) / Math.max(1, replyBytes)));
    this.window = Math.min(fitting, maxWindow, this.window * 2) | 0;
  }

  /** Delivers what the client is told without having asked in this moment. A message for many clients has a number. */
  push(bytes: Uint8Array, length = bytes.length, number = 0): void {
    const output = this.#output;
    if (this.#holds === 0 && number > 0 && output.appendShared) return output.appendShared(bytes, length, number);
    if (this.#holds === 0) return output.append(bytes, 0, length);
    (this.#held ??= []).push(copyOf(bytes, 0, length));
    this.#heldBytes += length;
    return undefined;
  }

  /** Keeps what is pushed until `releasePushes` has been called as often as this. */
  holdPushes(): void {
    this.#holds++;
  }

  releasePushes(): void {
    const held = this.#held;
    if (--this.#holds > 0 || held === undefined) return;
    this.#held = undefined;
    this.#heldBytes = 0;
    for (const bytes of held) this.#output.append(bytes, 0, bytes.length);
  }
}
