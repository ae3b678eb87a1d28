/**
 * Hands clients the replies that may leave, and what shards have others told. Each mark is judged by itself. Batches
 * are gone through in the order of their places. Within one, each client gets its replies as far as they have come.
 *
 * A listener is a client that gets push messages. All that it is sent, and each change of what it listens to, is an
 * entry of one ordered list: a message of a shard, the listener's replies from a hold or a batch, or a step of the door
 * itself. Messages have the same order in all doors (channel/position.ts). So a cache never sees a write before it has
 * been told of an earlier one.
 */
import { assert, assertsAll } from '../base/assert.ts';
import { slabBytes } from '../base/capacities.ts';
import { freeBuffer } from '../base/spare-memory.ts';
import { BlockedReply } from '../channel/blocked-reply.ts';
import { NewsReader } from '../channel/news.ts';
import { placeBehind, rankOfStep } from '../channel/position.ts';
import { ReplyKind, Trait } from '../channel/records.ts';
import { Horizon } from '../channel/sequence.ts';
import { rejectQueuedRuns } from './busy-replies.ts';
import type { KeyWaits } from './clients/key-waits.ts';
import type { Session } from './clients/session.ts';
import type { CommonParts } from './common-parts.ts';
import type { RequestTimer } from './request-timer.ts';
import { type Batch, Progress } from './shards/batch.ts';
import { nobody } from './shards/part-replies.ts';
import type { SessionMark } from './shards/reply-marks.ts';
import { Verdict } from './shards/reply-verdict.ts';
import type { ShardMessage } from './shards/reply-rings.ts';

/** What a step of the door comes behind. */
export const Behind = {
  /** All messages that some client may have got. The step never waits for a shard. */
  messages: 0,
  /** Those of batches that are half executed too, whose writes others may have read. */
  batches: 1,
} as const;
export type Behind = (typeof Behind)[keyof typeof Behind];

export interface DeliveryParts extends CommonParts {
  readonly keyWaits: KeyWaits;
  readonly timer: RequestTimer;
}

const blocked = new BlockedReply();

export class Deliveries {
  readonly #parts: DeliveryParts;
  readonly #news = new NewsReader();
  /** Messages wait for shards from this rank on. */
  #horizon = Infinity;
  /** The first place behind replies that have come and wait, and whether a batch waits for the files. */
  #heldPlace = Infinity;
  #isStopped = false;
  #isAtEntry = false;
  #deliveredRank = 0;

  constructor(parts: DeliveryParts) {
    this.#parts = parts;
  }

  /** Whether `deliverAll` has something to do. */
  get hasMore(): boolean {
    const {
      links: {
        replies,
        batches: { queued },
        marks,
        gate,
      },
      control,
    } = this.#parts;
    if (replies.hasMore || marks.hasOpen) return true;
    const { messages } = replies;
    if (queued.length + marks.all.length + messages.length === 0) return false;
    if (queued.length + messages.length > 0) this.#begin();
    if (control.rounds.isOn && messages.some(isUnstamped)) return true;
    for (let i = 0; i < marks.all.length; i++) {
      const mark = marks.all[i]!;
      if (gate.isNewlyWhole(mark) || (mark.session !== undefined && this.#judgeMark(mark) && !mark.isRanked))
        return true;
    }
    for (let i = 0; i < queued.length; i++) {
      const batch = queued[i]!;
      if (gate.isNewlySaved(batch) || (batch.isDirty && mayLeave(this.#judge(batch)))) return true;
      if (batch.isDirty && gate.countKept(batch) > batch.keptCount) return true;
    }
    return messages.length > 0 && mayLeave(this.#ofMessage(messages[0]!));
  }

  /** Whether the caller runs as a part of an entry of the list. */
  get isAtEntry(): boolean {
    return this.#isAtEntry;
  }

  /** Makes `step` an entry of the list. Returns true if it has run at once: nothing was before it, or it is a part of the entry in hand. */
  inOrder(step: () => void, behind: Behind = Behind.messages): boolean {
    if (!this.#isAtEntry && this.#putOff(step, behind)) return false;
    this.#asEntry(step);
    return true;
  }

  /** Sends a listener the first `length` of these bytes. A message for many clients has a number. */
  push(session: Session, bytes: Uint8Array, length = bytes.length, number = 0): void {
    if (assertsAll) assert(this.#isAtEntry, 'all that a listener is sent is an entry of the list');
    try {
      session.replies.push(bytes, length, number);
      this.#parts.agenda.resume(session);
    } catch (error) {
      this.#parts.onDefect(session, error);
    }
  }

  /** Delivers everything that may leave. */
  deliverAll(): void {
    this.#asEntry(this.#deliverEntries);
  }

  /** Does as `deliverAll` does where only marks wait. `deliverAll` has to follow if some are left. */
  deliverMarks(): void {
    this.#asEntry(this.#deliverMarks);
  }

  readonly #deliverMarks = (): void => {
    const { batches, marks, gate } = this.#parts.links;
    gate.closeMarks(marks);
    gate.moveHorizons(batches.queued, marks.all);
    this.#liftMarks();
    marks.retire();
  };

  #liftMarks(): void {
    const { marks } = this.#parts.links;
    for (let i = 0; i < marks.firstOpen; i++) {
      const mark = marks.all[i]!;
      if (mark.session !== undefined && this.#judgeMark(mark) && !mark.isRanked) this.#release(mark);
    }
  }

  #asEntry(action: () => void): void {
    const wasAtEntry = this.#isAtEntry;
    this.#isAtEntry = true;
    try {
      action();
    } finally {
      this.#isAtEntry = wasAtEntry;
    }
  }

  /** Adds a step to the list, unless nothing comes before it. */
  #putOff(step: () => void, behind: Behind): boolean {
    const {
      links: { replies, door },
      control,
    } = this.#parts;
    const { sequence } = control;
    const rank = rankOfStep(behind === Behind.batches ? sequence.lastPlace : sequence.wholePlace());
    // This is asked before the rings are read, since the messages of a batch are there once it is whole.
    const awaitsBatch = behind === Behind.batches && sequence.horizon(Horizon.executed) < rank;
    if (replies.hasMore) {
      replies.take();
      replies.release();
    }
    if (!awaitsBatch && (replies.messages.length === 0 || replies.messages[0]!.rank > rank)) return false;
    // Rare: a step of a door waits in its list.
    replies.addStep(rank, step);
    sequence.skipPlace(door);
    control.wakeDoor(door);
    return true;
  }

  /** A step may execute a command, which may read the rings. So steps run between two passes over them. */
  readonly #deliverEntries = (): void => {
    do this.#deliverUpToStep();
    while (this.#takeSteps());
  };

  /** Runs the steps whose turn it is. Returns whether there were some. */
  #takeSteps(): boolean {
    const { messages } = this.#parts.links.replies;
    let count = 0;
    for (; messages.length > 0 && messages[0]!.step !== undefined && messages[0]!.rank < this.#horizon; count++) {
      try {
        messages.shift()!.step!();
      } catch (error) {
        this.#parts.services.node.noteDefect('a push message', error);
      }
    }
    return count > 0;
  }

  #deliverUpToStep(): void {
    const { links, control } = this.#parts;
    const { replies, batches, marks, gate } = links;
    const { queued } = batches;
    const { messages } = replies;
    gate.closeMarks(marks);
    this.#take();
    if (queued.length + messages.length > 0) this.#begin();
    else this.#horizon = -Infinity;
    // Whatever belongs before the messages that are below the horizon is in the rings by now. What comes only with this look waits for the next.
    if (messages.length > 0) this.#horizon = Math.min(this.#horizon, this.#take());
    if (control.rounds.isOn) gate.stampMessages(messages);
    this.#liftMarks();
    let isGated = false;
    for (let i = 0; i < queued.length; i++) {
      const batch = queued[i]!;
      // As long as a shard has to answer, that wakes the door.
      isGated ||= batch.writesAcross && !batch.isSaved && batch.unansweredMarked === 0;
      if (!batch.isDirty) continue;
      batch.verdict = this.#judge(batch);
      if (mayLeave(batch.verdict)) this.#deliverBatch(batch);
      else this.#deliverKept(batch);
      isGated ||= !mayLeave(batch.verdict);
      batch.hasWaited = true;
    }
    if (messages.length > 0) this.#deliverMessages();
    replies.release();
    this.#parts.timer.look();
    batches.retire();
    marks.retire();
    control.setGated(links.door, isGated || marks.all.length > 0 || messages.length > 0);
  }

  /** Reads the rings, and returns the lowest rank of the new messages. */
  #take(): number {
    const { links, control, stats } = this.#parts;
    const rank = links.replies.take();
    if (control.scripts.hasHeldUp) rejectQueuedRuns(links, control.scripts, stats);
    links.gate.moveHorizons(links.batches.queued, links.marks.all);
    return rank;
  }

  #begin(): void {
    const {
      links: { replies },
      control: { sequence },
    } = this.#parts;
    this.#horizon = replies.messages.length > 0 ? sequence.messageHorizon() : sequence.horizon(Horizon.executed);
    this.#heldPlace = Infinity;
    this.#isStopped = false;
  }

  /** Returns whether the replies behind a closed mark may leave. Otherwise later messages wait with them. */
  #judgeMark(mark: SessionMark): boolean {
    mark.verdict = this.#parts.links.gate.ofMark(mark);
    if (mayLeave(mark.verdict)) return true;
    this.#heldPlace = Math.min(this.#heldPlace, placeBehind(mark.lastPlace));
    return false;
  }

  /** Carries out the verdict on a mark. A listener gets the replies of one hold. */
  #release({ session, verdict }: SessionMark): void {
    if (session === undefined) return;
    const { sessions, agenda, onDefect } = this.#parts;
    const { replies } = session;
    const isHere = sessions.at(session.index) === session;
    try {
      if (verdict === Verdict.leaves && !session.connection.isClosed) replies.release();
      else replies.dropMark();
      // Rare: the replies behind a mark are void, or acknowledge a write that cannot be saved.
      if (verdict !== Verdict.leaves && isHere) this.#cutOff(session);
      if (isHere) agenda.touch(session);
    } catch (error) {
      replies.dropMark();
      onDefect(session, error);
    }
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
    const {
      links: { gate },
      control,
    } = this.#parts;
    if (!control.rounds.isOn || this.#isNodesOwn(batch)) return gate.ofBatch(batch, this.#horizon);
    gate.stampBatch(batch);
    return gate.ofRound(batch.round, batch.place, gate.ofBatch(batch, this.#horizon));
  }

  /** Whether no client learns of the replies. Such a batch never waits for replicas, which may be waiting for it. */
  #isNodesOwn(batch: Batch): boolean {
    if (batch.clientCount === 0 || batch.unaskedFor >= 0) return true;
    return batch.isPrivate && this.#parts.sessions.at(batch.positionOf(0))?.who.isInternal === true;
  }

  #deliverBatch(batch: Batch): void {
    batch.isDirty = false;
    for (let client = 0; client < batch.clientCount; client++)
      if (!batch.awaitsTurn(client)) this.#deliverReplies(batch, client);
  }

  /** Answers those clients of a waiting batch whose own files are far enough. */
  #deliverKept(batch: Batch): void {
    const { gate } = this.#parts.links;
    const count = gate.countKept(batch);
    if (count <= batch.keptCount) return;
    batch.keptCount = count;
    for (let client = 0; client < batch.clientCount; client++)
      if (batch.dependsOnlyOn(client, gate.keptShards)) this.#deliverReplies(batch, client);
  }

  #deliverReplies(batch: Batch, client: number): void {
    const { sessions } = this.#parts;
    const position = batch.positionOf(client);
    if (position < 0) return;
    if (assertsAll && batch.verdict === Verdict.leaves && (batch.traits & Trait.writes) !== 0) {
      assert(this.#parts.links.gate.isWritten(batch), 'a write is answered only when its effects are in the file');
    }
    // Rare: replies are void after a change of primary.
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
        batch.deliverTimeout(client, blocked);
        keyWaits.onBlocked(session, blocked);
      }
      if (sessions.at(session.index) === session) agenda.touch(session);
    } catch (error) {
      // A transaction that has the door to itself ends only when its client is in no batch.
      session.replies.batch = undefined;
      onDefect(session, error);
    }
  }

  /** Delivers messages as far as they may leave, up to the first step. */
  #deliverMessages(): void {
    const { messages } = this.#parts.links.replies;
    let count = 0;
    try {
      while (count < messages.length && messages[count]!.step === undefined) {
        const verdict = this.#ofMessage(messages[count]!);
        if (!mayLeave(verdict)) break;
        this.#deliverMessage(messages[count++]!, verdict);
      }
    } finally {
      messages.splice(0, count);
    }
  }

  #ofMessage(message: ShardMessage): Verdict {
    const {
      links: { gate },
      control,
    } = this.#parts;
    if (message.rank >= this.#horizon || message.place >= this.#heldPlace) return Verdict.later;
    if (message.step !== undefined) return Verdict.leaves;
    const { batch, mark, round, place } = message;
    const verdict = (batch ?? mark)?.verdict;
    if (verdict !== undefined) return verdict;
    return control.rounds.isOn ? gate.ofRound(round, place, gate.ofMessage(message)) : gate.ofMessage(message);
  }

  #deliverMessage(message: ShardMessage, verdict: Verdict): void {
    const { kind, rank, batch, mark, connection, bytes, words, offset, length } = message;
    const { sessions, services, keyWaits, attempt, agenda } = this.#parts;
    if (assertsAll) assert(rank >= this.#deliveredRank, 'no message comes that belongs before one which has left');
    this.#deliveredRank = rank;
    if (mark !== undefined) return this.#release(mark as SessionMark);
    if (batch !== undefined) {
      batch.giveTurn(connection);
      return this.#deliverReplies(batch, connection);
    }
    if (kind === ReplyKind.news) {
      this.#news.isVoid = verdict === Verdict.void;
      this.#news.connection = connection;
      this.#news.start(words, bytes, offset, length);
      services.node.tell(this.#news);
      // A large message has its memory to itself, which the readers would keep until the next message.
      return length > slabBytes * 16 ? freeBuffer(bytes) : undefined;
    }
    const session = sessions.at(connection);
    // Rare: a blocked client has to send its command again.
    if (kind === ReplyKind.call)
      return session === undefined ? undefined : attempt(session, () => keyWaits.onCall(session));
    if (session !== undefined) {
      // Rare: a blocked client is served by a write that cannot be saved or committed.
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
