/**
 * Times requests from their arrival to the end of the turn that writes their replies, and splits that time by what they have waited for.
 *
 * A door times about 250 requests a second, drawn at random, and each stands for those that were skipped. A stall holds up only one request of
 * each client, which a sample would mostly miss. So every tick also looks for batches and marks that are overdue, and
 * counts all their clients.
 */
import { Random } from '../base/random.ts';
import { Cause } from '../base/wait-causes.ts';
import { lateMs } from '../channel/background-budget.ts';
import { Figure } from '../channel/door-figures.ts';
import type { Durations } from '../channel/durations.ts';
import type { ReplyMark } from './clients/reply-mark.ts';
import type { Session } from './clients/session.ts';
import type { CommonParts } from './common-parts.ts';
import { Batch } from './shards/batch.ts';
import { TimedRequest } from './timed-request.ts';

const samplesPerTick = 25;
/** The most requests that are timed at once. Each costs a few steps in every turn. */
const timedMax = 32;
/** A batch is overdue from the first age on. A tick finds it before the second, unless the clock has been set. */
const [overdueMs, overdueMsMax] = [20, 500];

export interface ArrivalTimes {
  /** The uptime at which the bytes that are being read have arrived, if that is known. */
  readonly arrivalMs: number | undefined;
}

export class RequestTimer {
  /** The number of reads up to the next one for which `begin` has to be called. */
  countdown = 1;
  readonly #parts: CommonParts;
  readonly #wire: ArrivalTimes | undefined;
  readonly #whole: Durations;
  readonly #byCause: readonly Durations[];
  readonly #random = new Random(0);
  readonly #timed: TimedRequest[] = [];
  readonly #free: TimedRequest[] = [];
  /** One read in so many is timed. */
  #ratio = 1;
  /** The samples since the last tick, and the reads that they stand for. */
  #sampleCount = 0;
  #readCount = 0;
  /** The place of the last batch that was found overdue. */
  #overduePlace = 0;

  constructor(parts: CommonParts, wire: ArrivalTimes | undefined) {
    const { whole, byCause } = parts.control.figures.requests[parts.links.door]!;
    this.#parts = parts;
    this.#wire = wire;
    this.#whole = whole;
    this.#byCause = byCause;
  }

  /** Begins to time a read of so many bytes. If it returns a request, `noteTaken` has to follow once the door has taken the bytes. */
  begin(session: Session, byteCount: number): TimedRequest | undefined {
    const weight = this.#ratio;
    this.#readCount += weight;
    if (++this.#sampleCount % (2 * samplesPerTick) === 0) this.#ratio *= 4;
    this.#draw();
    const { links, clock, control } = this.#parts;
    const nowMs = clock.uptimeMs();
    if (nowMs - (this.#wire?.arrivalMs ?? nowMs) >= lateMs) control.backgroundBudget.noteLateRequest(nowMs);
    links.directUs = 0;
    if (links.direct !== undefined) links.direct.locks.waitedUs = 0;
    return this.#start(session, session.connection.receivedBytes - byteCount, weight);
  }

  noteTaken(request: TimedRequest): void {
    // A command may have had the door deliver, and so ended the timing.
    if (request.session === undefined) return;
    this.#charge(request);
    request.attribute(this.#parts.links.directUs, Cause.execution);
    request.attribute(this.#parts.links.direct?.locks.waitedUs ?? 0, Cause.shard);
    this.#follow(this.#timed.lastIndexOf(request));
  }

  /** Has to be called after replies have been delivered, and before their batches and marks are used again. */
  look(): void {
    for (let i = this.#timed.length - 1; i >= 0; i--) this.#follow(i);
  }

  /** Counts the requests whose replies this turn has written. */
  endTurn(): void {
    this.look();
    for (let i = this.#timed.length - 1; i >= 0; i--) {
      if (!this.#timed[i]!.isAnswered) continue;
      this.#count(this.#timed[i]!);
      this.#remove(i);
    }
  }

  /** Has to be called ten times a second. */
  tick(): void {
    for (const batch of this.#parts.links.batches.queued) if (batch.place > this.#overduePlace) this.#timeIfOverdue(batch);
    this.#timeOverdueMarks();
    this.#publishOldest();
    this.#ratio = Math.max(1, Math.round(this.#readCount / samplesPerTick));
    this.#sampleCount = this.#readCount = 0;
    this.#draw();
  }

  /** A request that hangs is in no histogram until it ends. */
  #publishOldest(): void {
    const figures = this.#parts.control.figures.ofDoors[this.#parts.links.door]!;
    let oldest: TimedRequest | undefined;
    this.look();
    for (const request of this.#timed) {
      this.#charge(request);
      if (request.ageUs > (oldest?.ageUs ?? 0)) oldest = request;
    }
    figures[Figure.oldestRequestCause] = oldest?.cause ?? Cause.door;
    figures[Figure.oldestRequestUs] = oldest?.ageUs ?? 0;
  }

  /** The distribution is geometric, so each read has the same chance whenever the countdown begins anew. */
  #draw(): void {
    this.countdown = 1 + (Math.log(1 - this.#random.float()) / Math.log(1 - 1 / this.#ratio) | 0);
  }

  #start(session: Session, earlierBytes: number, weight: number): TimedRequest | undefined {
    const { isInternal, isMember, isReplica } = session.who;
    if (isInternal || isMember || isReplica || session.standIn !== undefined || this.#timed.length === timedMax) return undefined;
    if (!this.#parts.services.node.config.values['latency-tracking']) return undefined;
    const request = this.#free.pop() ?? new TimedRequest();
    request.begin(session, earlierBytes);
    request.weight = weight;
    request.sinceMs = this.#wire?.arrivalMs ?? this.#parts.clock.uptimeMs();
    this.#timed.push(request);
    this.#parts.links.timesWrites = true;
    return request;
  }

  #timeIfOverdue(batch: Batch): void {
    const { sessions } = this.#parts;
    let session: Session | undefined;
    for (let client = 0; client < batch.clientCount; client++) session ??= sessions.at(batch.positionOf(client));
    if (session?.replies.batch !== batch || this.#ageMs(session) < overdueMs) return;
    this.#overduePlace = batch.place;
    this.#countAll(session, batch.clientsLeft, [batch]);
  }

  #timeOverdueMarks(): void {
    const marks = this.#parts.links.marks.all.filter(({ session, isOverdue }) =>
      !isOverdue && session?.who.isInternal === false && this.#ageMs(session) >= overdueMs);
    for (const mark of marks) mark.isOverdue = true;
    if (marks.length > 0) this.#countAll(marks[0]!.session!, marks.length, marks);
  }

  #ageMs(session: Session): number {
    return this.#parts.clock.now() - session.lastInteractionMs;
  }

  /** Has the requests that wait for `overdue` stand for so many clients. If none is timed, that of `session` is. */
  #countAll(session: Session, clientCount: number, overdue: readonly (Batch | ReplyMark | undefined)[]): void {
    const { links, attempt } = this.#parts;
    const sampled = this.#timed.filter((request) => overdue.includes(request.awaited));
    for (const request of sampled) request.weight = Math.ceil(clientCount / sampled.length);
    if (sampled.length > 0) return;
    attempt(session, (waiting) => {
      const added = this.#start(waiting, -1, clientCount);
      if (added === undefined) return;
      added.sinceMs -= Math.min(this.#ageMs(waiting), overdueMsMax);
      added.cause = added.findCause(links.batches.queued);
    });
  }

  /** The clock is read only when something has changed for the request. */
  #follow(index: number): void {
    const request = this.#timed[index]!;
    if (request.isAnswered) return undefined;
    if (request.isVoid || request.isIncomplete) return this.#remove(index);
    const cause = request.findCause(this.#parts.links.batches.queued);
    const { batch, mark } = request.session!.replies;
    const awaited = batch ?? mark;
    if (cause === request.cause && awaited === request.awaited) return undefined;
    this.#charge(request);
    if (request.awaited !== undefined && awaited !== request.awaited) {
      if (request.awaited instanceof Batch) request.attribute(request.awaited.executedUs, Cause.execution);
      request.attribute(request.awaited.savedUs, Cause.disk);
    }
    request.cause = cause;
    request.awaited = awaited;
    return undefined;
  }

  #charge(request: TimedRequest): void {
    const nowMs = this.#parts.clock.uptimeMs();
    request.spentUs[request.cause]! += (nowMs - request.sinceMs) * 1000;
    request.sinceMs = nowMs;
  }

  #count(request: TimedRequest): void {
    const { spentUs, weight } = request;
    this.#charge(request);
    const us = request.ageUs;
    const targetMs = this.#parts.services.node.config.values['latency-target'];
    const isSlow = targetMs > 0 && us >= targetMs * 1000;
    this.#whole.add(us, weight, isSlow);
    for (let cause = 0; cause < spentUs.length; cause++) if (spentUs[cause]! > 0) this.#byCause[cause]!.add(spentUs[cause]!, weight, isSlow);
  }

  #remove(index: number): void {
    const request = this.#timed[index]!;
    const last = this.#timed.pop()!;
    if (last !== request) this.#timed[index] = last;
    request.session = request.awaited = undefined;
    this.#parts.links.timesWrites = this.#timed.length > 0;
    this.#free.push(request);
  }
}
