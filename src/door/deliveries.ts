/**
 * Hands what shards answer, and what they have others told, to the clients that it is for. Batches are gone through in the order of their
 * places. Within one, each client gets its replies as far as they have come, whatever the others still wait for.
 */
import type { Control } from '../channel/control.ts';
import { NewsReader } from '../channel/news.ts';
import { ReplyKind } from '../channel/records.ts';
import { Horizon } from '../channel/sequence.ts';
import type { ShardStats } from '../channel/shard-stats.ts';
import { parseInteger } from '../protocol/ascii.ts';
import type { Agenda } from './agenda.ts';
import { rejectQueuedRuns } from './busy-replies.ts';
import type { ClientDefects } from './client-defects.ts';
import type { KeyWaits } from './clients/key-waits.ts';
import type { Session } from './clients/session.ts';
import type { Sessions } from './clients/sessions.ts';
import type { DoorServices } from './door-services.ts';
import { type Batch, Progress } from './shards/batch.ts';
import { Verdict } from './shards/reply-gate.ts';
import { nobody, type Receiver, ReplyGather } from './shards/reply-gather.ts';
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
  readonly #gather = new ReplyGather();

  constructor(parts: DeliveryParts) {
    this.#parts = parts;
  }

  /** Whether `deliverAll` has something to do. */
  get hasMore(): boolean {
    const { links: { replies, batches: { queued }, gate }, control } = this.#parts;
    if (replies.hasMore) return true;
    let horizon = control.sequence.horizon(Horizon.executed);
    let stop = Infinity;
    let uncommitted = Infinity;
    for (let i = 0; i < queued.length; i++) {
      const batch = queued[i]!;
      if (gate.isNewlySaved(batch)) return true;
      if (!batch.isDirty || stop !== Infinity) continue;
      const verdict = this.#ofBatch(batch, horizon, uncommitted);
      if (verdict === Verdict.waits) stop = batch.place;
      else if (verdict === Verdict.later) horizon = Math.min(horizon, batch.place);
      else if (verdict === Verdict.uncommitted) uncommitted = Math.min(uncommitted, batch.place);
      else return true;
    }
    if (replies.messages.length === 0) return false;
    const first = replies.messages[0]!;
    return (control.rounds.isOn && first.round === 0) || this.#verdictOf(first, Math.min(horizon, uncommitted), stop) !== undefined;
  }

  /** Delivers everything that may leave. */
  deliverAll(): void {
    const { links, control, stats } = this.#parts;
    const { replies, batches, gate } = links;
    const { queued } = batches;
    // Other doors' batches before their horizons have all their messages in the rings by now.
    let horizon = control.sequence.horizonOfOthers(links.door, Horizon.executed);
    horizon = Math.min(horizon, replies.take());
    if (control.scripts.hasHeldUp) rejectQueuedRuns(links, control.scripts, stats);
    gate.moveHorizons(queued);
    horizon = Math.min(horizon, control.sequence.horizon(Horizon.executed));
    let stop = Infinity;
    let uncommitted = Infinity;
    for (let i = 0; i < queued.length; i++) {
      const batch = queued[i]!;
      if (!batch.isDirty) continue;
      const verdict = stop === Infinity ? this.#ofBatch(batch, horizon, uncommitted) : Verdict.later;
      if (verdict === Verdict.waits) stop = batch.place;
      // No message overtakes replies that have come: it may serve a client whom they block, or be about a value that they tell.
      else if (verdict === Verdict.later) horizon = Math.min(horizon, batch.place);
      else if (verdict === Verdict.uncommitted) uncommitted = Math.min(uncommitted, batch.place);
      else this.#deliverBatch(batch, verdict);
      batch.hasWaited = true;
    }
    replies.release();
    batches.retire();
    if (replies.messages.length > 0) this.#deliverMessages(Math.min(horizon, uncommitted), stop);
    control.setGated(links.door, queued.length > 0 || replies.messages.length > 0);
  }

  /** Judges what has come of a batch, and stamps it if it has to wait for replicas. The first batch that does has the place `uncommitted`. */
  #ofBatch(batch: Batch, horizon: number, uncommitted: number): Verdict {
    const { links: { gate }, control } = this.#parts;
    if (!control.rounds.isOn || this.#isNodesOwn(batch)) return gate.ofBatch(batch, horizon);
    gate.stampBatch(batch);
    const verdict = gate.ofRound(batch, gate.ofBatch(batch, horizon));
    return verdict === Verdict.leaves && batch.hasNews && batch.place > uncommitted ? Verdict.uncommitted : verdict;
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
      let progress = this.#deliverTo(batch, client, isAsked ? session : undefined, isUnsaved);
      for (; progress === Progress.cut; progress = this.#deliver(batch, client, nobody, false)) {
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
    if (session === undefined || session.connection.isClosed) return this.#deliver(batch, client, nobody, false);
    try {
      const progress = this.#deliver(batch, client, session.replies, isUnsaved);
      session.replies.setMidway(progress === Progress.midway);
      this.#parts.agenda.touch(session);
      return progress;
    } catch (error) {
      this.#parts.defects.ofReply(session, error);
      return this.#deliver(batch, client, nobody, false);
    }
  }

  #deliver(batch: Batch, client: number, receiver: Receiver, isUnsaved: boolean): Progress {
    this.#gather.begin(receiver);
    const progress = batch.deliver(client, this.#gather, isUnsaved);
    this.#gather.flush();
    return progress;
  }

  /** Ends a client's part in a batch. */
  #finish(session: Session, batch: Batch, client: number, progress: Progress): void {
    const { keyWaits, defects, sessions, agenda } = this.#parts;
    try {
      session.replies.leave();
      if (progress === Progress.blocked) {
        this.#gather.begin({ append: (bytes, offset, length) => keyWaits.onWait(session, parseInteger(bytes, offset + 1, length - 3)) });
        batch.deliverTimeout(client, this.#gather);
        this.#gather.flush();
      }
      if (sessions.at(session.index) === session) agenda.touch(session);
    } catch (error) {
      defects.ofReply(session, error);
    }
  }

  #deliverMessages(horizon: number, stop: number): void {
    const { links: { replies: { messages }, gate }, control } = this.#parts;
    if (control.rounds.isOn) gate.stampMessages(messages);
    let count = 0;
    for (let verdict; count < messages.length && (verdict = this.#verdictOf(messages[count]!, horizon, stop)) !== undefined; count++) {
      this.#deliverMessage(messages[count]!, verdict);
    }
    messages.splice(0, count);
  }

  /** Returns undefined if the message has to wait. Batches from place `stop` on do. */
  #verdictOf(message: ShardMessage, horizon: number, stop: number): Verdict | undefined {
    const { links: { gate }, control } = this.#parts;
    let verdict = message.place < stop ? gate.ofMessage(message, horizon) : Verdict.later;
    if (control.rounds.isOn) verdict = gate.ofRound(message, verdict);
    return verdict === Verdict.waits || verdict === Verdict.later || verdict === Verdict.uncommitted ? undefined : verdict;
  }

  #deliverMessage({ kind, connection, bytes, words, offset, length }: ShardMessage, verdict: Verdict): void {
    const { sessions, services, keyWaits, defects, agenda } = this.#parts;
    if (kind === ReplyKind.news) {
      if (verdict === Verdict.void) return undefined;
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
