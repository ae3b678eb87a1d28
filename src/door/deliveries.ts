/**
 * Hands what shards answer, and what they have others told, to the clients that it is for. Batches are gone through in the order of their
 * places. Within one, each client gets its replies as far as they have come, whatever the others still wait for.
 *
 * A client that gets push messages gets them and its replies in the order of the sequence. So a cache never sees a write before it has been told of
 * an earlier one.
 */
import type { Control } from '../channel/control.ts';
import { NewsReader } from '../channel/news.ts';
import { ReplyKind } from '../channel/records.ts';
import { Horizon } from '../channel/sequence.ts';
import type { ShardStats } from '../channel/shard-stats.ts';
import { latin1 } from '../protocol/ascii.ts';
import type { Agenda } from './agenda.ts';
import { rejectQueuedRuns } from './busy-replies.ts';
import type { ClientDefects } from './client-defects.ts';
import type { KeyWaits } from './clients/key-waits.ts';
import type { Session } from './clients/session.ts';
import type { Sessions } from './clients/sessions.ts';
import type { DoorServices } from './door-services.ts';
import { type Batch, Progress } from './shards/batch.ts';
import { nobody } from './shards/part-replies.ts';
import { isMidway, Verdict } from './shards/reply-gate.ts';
import type { ShardMessage } from './shards/reply-rings.ts';
import type { ShardLinks } from './shards/shard-links.ts';

export interface DeliveryParts {
  readonly links: ShardLinks;
  readonly sessions: Sessions;
  readonly keyWaits: KeyWaits;
  readonly agenda: Agenda;
  readonly defects: ClientDefects;
  readonly services: DoorServices;
  readonly control: Control;
  readonly stats: ShardStats;
  readonly close: (session: Session) => void;
}

export class Deliveries {
  readonly #parts: DeliveryParts;
  readonly #news = new NewsReader();
  /** Messages from `#horizon` on have to wait for shards or replicas, and all from `#stop` on for the files. */
  #horizon = Infinity;
  #stop = Infinity;
  /** The place of the first batch that waits for replicas. */
  #uncommitted = Infinity;
  /** The number of messages at the head of the list that have been delivered. */
  #deliveredCount = 0;
  constructor(parts: DeliveryParts) {
    this.#parts = parts;
  }

  /** Whether `deliverAll` has something to do. */
  get hasMore(): boolean {
    const { links: { replies, batches: { queued }, gate }, control } = this.#parts;
    if (replies.hasMore) return true;
    this.#begin(control.sequence.horizon(Horizon.executed));
    const { messages } = replies;
    if (control.rounds.isOn && messages.some(isUnstamped)) return true;
    for (let i = 0; i < queued.length; i++) {
      const batch = queued[i]!;
      if (gate.isNewlySaved(batch) || (batch.isDirty && mayLeave(this.#judge(batch)))) return true;
    }
    return messages.length > 0 && mayLeave(this.#ofMessage(messages[0]!));
  }

  /** Delivers everything that may leave. */
  deliverAll(): void {
    const { links, control, stats } = this.#parts;
    const { replies, batches, gate } = links;
    const { queued } = batches;
    const { messages } = replies;
    // Other doors' batches before their horizons have all their messages in the rings by now.
    const horizon = Math.min(control.sequence.horizonOfOthers(links.door, Horizon.executed), replies.take());
    if (control.scripts.hasHeldUp) rejectQueuedRuns(links, control.scripts, stats);
    gate.moveHorizons(queued);
    this.#begin(Math.min(horizon, control.sequence.horizon(Horizon.executed)));
    if (control.rounds.isOn) gate.stampMessages(messages);
    let isGated = false;
    for (let i = 0; i < queued.length; i++) {
      const batch = queued[i]!;
      // As long as a shard has to answer, that wakes the door.
      isGated ||= batch.writesAcross && !batch.isSaved && batch.unansweredMarked === 0;
      if (!batch.isDirty) continue;
      const verdict = this.#judge(batch);
      if (mayLeave(verdict)) this.#deliverBatch(batch, verdict);
      else isGated = true;
      batch.hasWaited = true;
    }
    replies.release();
    batches.retire();
    if (messages.length > 0) {
      this.#deliverMessages(Infinity, 0);
      messages.splice(0, this.#deliveredCount);
      this.#deliveredCount = 0;
    }
    control.setGated(links.door, isGated || messages.length > 0);
  }

  /**
   * Returns the place of the newest message that has come and that others may know of; -1 if there is none. A command that the door executes
   * for a listening client has to wait for it.
   */
  lastKnownPlace(): number {
    const { links: { replies }, control } = this.#parts;
    if (replies.hasMore) {
      replies.take();
      replies.release();
    }
    if (replies.messages.length === 0) return -1;
    const horizon = control.sequence.horizon(Horizon.executed);
    return replies.messages.findLast(({ place }) => place < horizon)?.place ?? -1;
  }

  hasDelivered(place: number): boolean {
    const { messages } = this.#parts.links.replies;
    return messages.length === 0 || messages[0]!.place > place;
  }

  #begin(horizon: number): void {
    this.#horizon = horizon;
    this.#stop = this.#uncommitted = Infinity;
  }

  /** Judges what has come of the next batch, and notes what has to wait behind it. */
  #judge(batch: Batch): Verdict {
    let verdict = this.#stop === Infinity ? this.#ofBatch(batch) : Verdict.later;
    if (batch.hasNews && mayLeave(verdict) && !this.#isNodesOwn(batch) && this.#waitsForMessages(batch)) verdict = Verdict.later;
    if (verdict === Verdict.waits) this.#stop = batch.place;
    // No message overtakes replies that have come: it may serve a client whom they block, or be about a value that they tell.
    else if (verdict === Verdict.later) this.#horizon = Math.min(this.#horizon, batch.place);
    else if (verdict === Verdict.uncommitted) this.#uncommitted = Math.min(this.#uncommitted, batch.place);
    return verdict;
  }

  /** Judges a batch by itself, and stamps it if it has to wait for replicas. */
  #ofBatch(batch: Batch): Verdict {
    const { links: { gate }, control } = this.#parts;
    if (!control.rounds.isOn || this.#isNodesOwn(batch)) return gate.ofBatch(batch, this.#horizon);
    gate.stampBatch(batch);
    const verdict = gate.ofRound(batch, gate.ofBatch(batch, this.#horizon));
    return verdict === Verdict.leaves && batch.hasNews && batch.place > this.#uncommitted ? Verdict.uncommitted : verdict;
  }

  /** Whether some message up to the batch's place may not leave yet, or is still to come of the batch itself. */
  #waitsForMessages(batch: Batch): boolean {
    const { messages } = this.#parts.links.replies;
    for (let i = this.#deliveredCount; i < messages.length && messages[i]!.place <= batch.place; i++) if (!mayLeave(this.#ofMessage(messages[i]!))) return true;
    return isMidway(batch) && this.#hasListener(batch);
  }

  #hasListener(batch: Batch): boolean {
    for (let client = 0; client < batch.clientCount; client++) if (this.#parts.sessions.at(batch.positionOf(client))?.listens === true) return true;
    return false;
  }

  /** Whether no client learns of the replies. Such a batch never waits for replicas, which may be waiting for it. */
  #isNodesOwn(batch: Batch): boolean {
    if (batch.clientCount === 0 || batch.unaskedFor >= 0) return true;
    return batch.isPrivate && this.#parts.sessions.at(batch.positionOf(0))?.who.isInternal === true;
  }

  #cutOffAll(batch: Batch): void {
    for (let client = 0; client < batch.clientCount; client++) {
      const position = batch.positionOf(client);
      const session = position < 0 ? undefined : this.#parts.sessions.at(position);
      if (session !== undefined) this.#cutOff(session);
    }
  }

  #deliverBatch(batch: Batch, verdict: Verdict): void {
    const { sessions } = this.#parts;
    const isUnsaved = verdict === Verdict.unsaved;
    if (verdict === Verdict.void) this.#cutOffAll(batch);
    batch.isDirty = false;
    for (let client = 0; client < batch.clientCount; client++) {
      const position = batch.positionOf(client);
      if (position < 0) continue;
      const session = sessions.at(position);
      const known = session ?? sessions.departures.at(position);
      const isAsked = batch.unaskedFor < 0;
      if (isAsked && known !== undefined && known.replies.heldBack > 0) continue;
      if (batch.hasNews && isAsked && session !== undefined) this.#deliverMessages(batch.place, session.replies.firstRun);
      let progress = this.#deliverTo(batch, client, isAsked ? session : undefined, isUnsaved);
      for (; progress === Progress.cut; progress = batch.deliver(client, nobody, false)) {
        if (session !== undefined && isAsked) this.#cutOff(session);
        batch.skip(client);
      }
      if (progress === Progress.waiting || progress === Progress.midway) continue;
      batch.finish(client);
      if (known === undefined) continue;
      if (isAsked) this.#finish(known, batch, client, progress);
      sessions.answered(known);
    }
  }

  #deliverTo(batch: Batch, client: number, session: Session | undefined, isUnsaved: boolean): Progress {
    if (session === undefined || session.connection.isClosed) return batch.deliver(client, nobody, false);
    try {
      const progress = batch.deliver(client, session.replies, isUnsaved);
      session.replies.setMidway(progress === Progress.midway);
      this.#parts.agenda.touch(session);
      return progress;
    } catch (error) {
      this.#parts.defects.ofReply(session, error);
      return batch.deliver(client, nobody, false);
    }
  }

  /** Ends a client's part in a batch. */
  #finish(session: Session, batch: Batch, client: number, progress: Progress): void {
    const { keyWaits, defects, sessions, agenda } = this.#parts;
    try {
      session.replies.leave();
      if (progress === Progress.blocked) {
        batch.deliverTimeout(client, { append: (bytes, offset, length) => keyWaits.onReply(session, latin1(bytes, offset + 1, length - 3)) });
      }
      if (sessions.at(session.index) === session) agenda.touch(session);
    } catch (error) {
      // A transaction that has the door to itself ends only when its client is in no batch.
      session.replies.batch = undefined;
      defects.ofReply(session, error);
    }
  }

  /** Delivers the messages before a run of the batch at a place, as far as they may leave. */
  #deliverMessages(place: number, run: number): void {
    const { messages } = this.#parts.links.replies;
    while (this.#deliveredCount < messages.length) {
      const message = messages[this.#deliveredCount]!;
      if (message.place > place || (message.place === place && ((message.run - run) | 0) >= 0)) return;
      const verdict = this.#ofMessage(message);
      if (!mayLeave(verdict)) return;
      this.#deliveredCount++;
      this.#deliverMessage(message, verdict);
    }
  }

  #ofMessage(message: ShardMessage): Verdict {
    const { links: { gate }, control } = this.#parts;
    const verdict = message.place < this.#stop ? gate.ofMessage(message, Math.min(this.#horizon, this.#uncommitted)) : Verdict.later;
    return control.rounds.isOn ? gate.ofRound(message, verdict) : verdict;
  }

  #deliverMessage({ kind, connection, bytes, words, offset, length }: ShardMessage, verdict: Verdict): void {
    const { sessions, services, keyWaits, defects, agenda } = this.#parts;
    if (kind === ReplyKind.news) {
      this.#news.isVoid = verdict === Verdict.void;
      this.#news.connection = connection;
      this.#news.start(words, bytes, offset, length);
      return services.node.tell(this.#news);
    }
    const session = sessions.at(connection);
    if (kind === ReplyKind.call) return session === undefined ? undefined : defects.attempt(session, () => keyWaits.onCall(session));
    if (session !== undefined) {
      if (verdict !== Verdict.leaves && length > 0) this.#cutOff(session);
      else defects.attempt(session, () => session.replies.unblock(bytes, offset, length));
      agenda.touch(session);
    }
    const known = session ?? sessions.departures.at(connection);
    return known === undefined ? undefined : sessions.answered(known);
  }

  /**
   * Closes a client. One whose write took effect and cannot be saved or committed learns nothing of it, as after a crash: an error would say that it
   * did not.
   */
  #cutOff(session: Session): void {
    this.#parts.defects.attempt(session, this.#parts.close);
  }
}

function mayLeave(verdict: Verdict): boolean {
  return verdict !== Verdict.waits && verdict !== Verdict.later && verdict !== Verdict.uncommitted;
}

function isUnstamped({ round }: ShardMessage): boolean {
  return round === 0;
}
