/**
 * Hands what shards answer, and what they have others told, to the clients that it is for. Batches are gone through in the order of their
 * places. Within one, each client gets its replies as far as they have come, whatever the others still wait for.
 *
 * A client that gets push messages gets them and its replies in one order, which is the same in all doors (channel/sequence.ts). So a cache never
 * sees a write before it has been told of an earlier one.
 */
import { NewsReader } from '../channel/news.ts';
import { ReplyKind } from '../channel/records.ts';
import { Horizon } from '../channel/sequence.ts';
import { latin1 } from '../protocol/ascii.ts';
import { rejectQueuedRuns } from './busy-replies.ts';
import type { KeyWaits } from './clients/key-waits.ts';
import type { Session } from './clients/session.ts';
import type { CommonParts } from './common-parts.ts';
import { type Batch, Progress } from './shards/batch.ts';
import { nobody } from './shards/part-replies.ts';
import { Verdict } from './shards/reply-verdict.ts';
import type { ShardMessage } from './shards/reply-rings.ts';

export interface DeliveryParts extends CommonParts {
  readonly keyWaits: KeyWaits;
}

export class Deliveries {
  readonly #parts: DeliveryParts;
  readonly #news = new NewsReader();
  /** Messages wait for shards from this rank on. */
  #horizon = Infinity;
  /** The place of the first batch whose replies have come and wait, and whether that or a later one waits for the files. */
  #heldPlace = Infinity;
  #isStopped = false;

  constructor(parts: DeliveryParts) {
    this.#parts = parts;
  }

  /** Whether `deliverAll` has something to do. */
  get hasMore(): boolean {
    const { links: { replies, batches: { queued }, gate }, control } = this.#parts;
    if (replies.hasMore) return true;
    const { messages } = replies;
    if (queued.length === 0 && messages.length === 0) return false;
    this.#begin();
    if (control.rounds.isOn && messages.some(isUnstamped)) return true;
    for (let i = 0; i < queued.length; i++) {
      const batch = queued[i]!;
      if (gate.isNewlySaved(batch) || (batch.isDirty && mayLeave(this.#judge(batch)))) return true;
    }
    return messages.length > 0 && mayLeave(this.#ofMessage(messages[0]!));
  }

  /** Delivers everything that may leave. */
  deliverAll(): void {
    const { links, control } = this.#parts;
    const { replies, batches, gate } = links;
    const { queued } = batches;
    const { messages } = replies;
    this.#take();
    this.#begin();
    // Whatever belongs before the messages that are below the horizon is in the rings by now. What comes only with this look waits for the next.
    if (messages.length > 0) this.#horizon = Math.min(this.#horizon, this.#take());
    if (control.rounds.isOn) gate.stampMessages(messages);
    let isGated = false;
    for (let i = 0; i < queued.length; i++) {
      const batch = queued[i]!;
      // As long as a shard has to answer, that wakes the door.
      isGated ||= batch.writesAcross && !batch.isSaved && batch.unansweredMarked === 0;
      if (!batch.isDirty) continue;
      batch.verdict = this.#judge(batch);
      if (mayLeave(batch.verdict)) this.#deliverBatch(batch);
      else isGated = true;
      batch.hasWaited = true;
    }
    if (messages.length > 0) this.#deliverMessages();
    replies.release();
    batches.retire();
    control.setGated(links.door, isGated || messages.length > 0);
  }

  /**
   * Returns the rank of the newest message that has come and that others may know of; -1 if there is none. A command that the door executes
   * for a listening client has to wait for it. A change of subscriptions also waits for batches that are not whole, whose writes others may have read.
   */
  lastKnownRank(changesSubscriptions: boolean): number {
    const { links: { replies }, control } = this.#parts;
    if (changesSubscriptions && control.sequence.horizon(Horizon.executed) !== Infinity) return replies.addBarrier();
    if (replies.hasMore) {
      replies.take();
      replies.release();
    }
    if (replies.messages.length === 0) return -1;
    const horizon = control.sequence.horizon(Horizon.executed);
    return replies.messages.findLast(({ rank }) => rank < horizon)?.rank ?? -1;
  }

  hasDelivered(rank: number): boolean {
    const { messages } = this.#parts.links.replies;
    return messages.length === 0 || messages[0]!.rank > rank;
  }

  /** Reads the rings, and returns the lowest rank of the new messages. */
  #take(): number {
    const { links, control, stats } = this.#parts;
    const rank = links.replies.take();
    if (control.scripts.hasHeldUp) rejectQueuedRuns(links, control.scripts, stats);
    links.gate.moveHorizons(links.batches.queued);
    return rank;
  }

  #begin(): void {
    const { links: { replies }, control: { sequence } } = this.#parts;
    this.#horizon = replies.messages.length > 0 ? sequence.messageHorizon() : sequence.horizon(Horizon.executed);
    this.#heldPlace = Infinity;
    this.#isStopped = false;
  }

  /** Judges what has come of the next batch, and notes what has to wait behind it. */
  #judge(batch: Batch): Verdict {
    const verdict = this.#isStopped ? Verdict.later : this.#ofBatch(batch);
    this.#isStopped ||= verdict === Verdict.waits;
    // No message overtakes replies that have come: it may serve a client whom they block, or be about a value that they tell.
    if (!mayLeave(verdict)) this.#heldPlace = Math.min(this.#heldPlace, batch.place);
    return verdict;
  }

  /** Judges a batch by itself, and stamps it if it has to wait for replicas. */
  #ofBatch(batch: Batch): Verdict {
    const { links: { gate }, control } = this.#parts;
    if (!control.rounds.isOn || this.#isNodesOwn(batch)) return gate.ofBatch(batch, this.#horizon);
    gate.stampBatch(batch);
    return gate.ofRound(batch, gate.ofBatch(batch, this.#horizon));
  }

  /** Whether no client learns of the replies. Such a batch never waits for replicas, which may be waiting for it. */
  #isNodesOwn(batch: Batch): boolean {
    if (batch.clientCount === 0 || batch.unaskedFor >= 0) return true;
    return batch.isPrivate && this.#parts.sessions.at(batch.positionOf(0))?.who.isInternal === true;
  }

  #deliverBatch(batch: Batch): void {
    batch.isDirty = false;
    for (let client = 0; client < batch.clientCount; client++) if (!batch.awaitsTurn(client)) this.#deliverReplies(batch, client);
  }

  #deliverReplies(batch: Batch, client: number): void {
    const { sessions } = this.#parts;
    const position = batch.positionOf(client);
    if (position < 0) return;
    if (batch.verdict === Verdict.void) this.#cutOff(sessions.at(position));
    const known = sessions.at(position) ?? sessions.departures.at(position);
    const isAsked = batch.unaskedFor < 0;
    const receiver = isAsked ? sessions.at(position) : undefined;
    if (isAsked && known !== undefined && known.replies.heldBack > 0) return;
    let progress = this.#deliverTo(batch, client, receiver, batch.verdict === Verdict.unsaved);
    for (; progress === Progress.cut; progress = batch.deliver(client, nobody, false)) {
      this.#cutOff(receiver);
      batch.skip(client);
    }
    if (progress === Progress.waiting || progress === Progress.midway) return;
    batch.finish(client);
    if (known === undefined) return;
    if (isAsked) this.#finish(known, batch, client, progress);
    sessions.answered(known);
  }

  #deliverTo(batch: Batch, client: number, session: Session | undefined, isUnsaved: boolean): Progress {
    if (session === undefined || session.connection.isClosed) return batch.deliver(client, nobody, false);
    try {
      const progress = batch.deliver(client, session.replies, isUnsaved);
      session.replies.setMidway(progress === Progress.midway);
      this.#parts.agenda.touch(session);
      return progress;
    } catch (error) {
      this.#parts.onDefect(session, error);
      return batch.deliver(client, nobody, false);
    }
  }

  /** Ends a client's part in a batch. */
  #finish(session: Session, batch: Batch, client: number, progress: Progress): void {
    const { keyWaits, onDefect, sessions, agenda } = this.#parts;
    try {
      session.replies.leave();
      if (progress === Progress.blocked) {
        batch.deliverTimeout(client, { append: (bytes, offset, length) => keyWaits.onReply(session, latin1(bytes, offset + 1, length - 3)) });
      }
      if (sessions.at(session.index) === session) agenda.touch(session);
    } catch (error) {
      // A transaction that has the door to itself ends only when its client is in no batch.
      session.replies.batch = undefined;
      onDefect(session, error);
    }
  }

  /** Delivers messages as far as they may leave. */
  #deliverMessages(): void {
    const { messages } = this.#parts.links.replies;
    let count = 0;
    try {
      for (let verdict: Verdict; count < messages.length && mayLeave(verdict = this.#ofMessage(messages[count]!));) this.#deliverMessage(messages[count++]!, verdict);
    } finally {
      messages.splice(0, count);
    }
  }

  #ofMessage(message: ShardMessage): Verdict {
    const { links: { gate }, control } = this.#parts;
    if (message.rank >= this.#horizon || message.place >= this.#heldPlace) return Verdict.later;
    if (message.kind === ReplyKind.barrier) return Verdict.leaves;
    if (message.batch !== undefined) return message.batch.verdict;
    return control.rounds.isOn ? gate.ofRound(message, gate.ofMessage(message)) : gate.ofMessage(message);
  }

  #deliverMessage({ kind, batch, connection, bytes, words, offset, length }: ShardMessage, verdict: Verdict): void {
    const { sessions, services, keyWaits, attempt, agenda } = this.#parts;
    if (kind === ReplyKind.barrier) return undefined;
    if (batch !== undefined) {
      batch.giveTurn(connection);
      return this.#deliverReplies(batch, connection);
    }
    if (kind === ReplyKind.news) {
      this.#news.isVoid = verdict === Verdict.void;
      this.#news.connection = connection;
      this.#news.start(words, bytes, offset, length);
      return services.node.tell(this.#news);
    }
    const session = sessions.at(connection);
    if (kind === ReplyKind.call) return session === undefined ? undefined : attempt(session, () => keyWaits.onCall(session));
    if (session !== undefined) {
      if (verdict !== Verdict.leaves && length > 0) this.#cutOff(session);
      else attempt(session, () => session.replies.unblock(bytes, offset, length));
      agenda.touch(session);
    }
    const known = session ?? sessions.departures.at(connection);
    return known === undefined ? undefined : sessions.answered(known);
  }

  /**
   * Closes a client. One whose write took effect and cannot be saved or committed learns nothing of it, as after a crash: an error would say that it
   * did not.
   */
  #cutOff(session: Session | undefined): void {
    if (session !== undefined) this.#parts.attempt(session, this.#parts.close);
  }
}

function mayLeave(verdict: Verdict): boolean {
  return verdict !== Verdict.waits && verdict !== Verdict.later && verdict !== Verdict.uncommitted;
}

function isUnstamped({ round }: ShardMessage): boolean {
  return round === 0;
}
