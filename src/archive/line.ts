/**
 * One history in an archive, as its terms and snapshots were when they were listed: which moments it has, and which objects make each.
 *
 *   term 1   S───────S────────┐            S: a snapshot
 *   term 2                    └──────      goes on from its base, as after a failover
 *   term 3                           gap  S──────   begins anew, as after a crash or a long outage
 *
 * Within a term the stream has no holes, so one that is found is a missing object.
 */
import { wasAliveAt } from './heartbeat.ts';
import {
  type Heartbeat, heartbeatName, parseSegment, type Segment, type SegmentHeader, segmentsFrom, type Slots,
  type Snapshot, type SnapshotHeader, type TermHeader, termOfObject, timeText,
} from './objects.ts';
import { ArchiveError, type Entry, missingObject } from './store.ts';
import type { Vault } from './vault.ts';

export interface Term extends TermHeader {
  /** `LINE-TERM`. */
  readonly id: string;
  readonly snapshots: readonly Snapshot[];
  readonly heartbeat?: (Heartbeat & Pick<Entry, 'storedAtMs'>) | undefined;
}

/** A state of the data that can be restored. */
export interface Point {
  readonly term: Term;
  readonly offset: number;
  /** When the data came to be so. */
  readonly atMs: number;
  /** The object that tells of it. */
  readonly source: string;
}

export interface Found {
  readonly point: Point;
  /** Set if the moment lies in a gap behind the point: the next moment that the line has. */
  readonly gapUntilMs?: number | undefined;
}

export class Line {
  readonly name: string;
  readonly terms: readonly Term[];
  /** The terms that have a moment which can be restored. */
  readonly grounded: readonly Term[];
  /** The terms whose headers are lost. Those with a snapshot are among `terms` all the same. */
  readonly lostIds: readonly string[];
  readonly #vault: Vault;
  readonly #byId: ReadonlyMap<string, Term>;

  constructor(vault: Vault, name: string, terms: readonly Term[], lostIds: readonly string[] = []) {
    this.#vault = vault;
    this.name = name;
    this.terms = terms;
    this.lostIds = lostIds;
    this.#byId = new Map(terms.map((term) => [term.id, term]));
    this.grounded = terms.filter((term) => term.snapshots.length > 0 || this.#inherited(term) !== undefined);
  }

  /** Returns the term and those from which it goes on, the oldest first. */
  chainOf(term: Term): Term[] {
    const chain: Term[] = [];
    for (let next: Term | undefined = term; next !== undefined; next = this.#byId.get(next.base?.term ?? '')) chain.push(next);
    return chain.toReversed();
  }

  /** Returns the first moment of a grounded term. */
  sinceMsOf(term: Term): number {
    if (this.#inherited(term) === undefined) return term.snapshots[0]!.atMs;
    return term.base!.isSeamless ? term.base!.atMs : term.startMs;
  }

  /** Whether there is no gap between two grounded terms. */
  isSeamless(term: Term, next: Term): boolean {
    return next.base?.isSeamless === true && next.base.term === term.id && this.#inherited(next) !== undefined;
  }

  /** Returns the snapshot from which a point is restored. */
  snapshotOf({ term, offset }: Pick<Point, 'term' | 'offset'>): Snapshot {
    return term.snapshots.findLast((snapshot) => snapshot.offset <= offset) ?? this.#inherited(term)!;
  }

  /** Returns the last snapshot or base of a grounded term up to a moment. */
  startOf(term: Term, atMs: number): Point {
    const snapshot = term.snapshots.findLast((each) => each.atMs <= atMs);
    const { offset, atMs: startMs } = snapshot ?? term.base!;
    return { term, offset, atMs: startMs, source: snapshot?.name ?? term.base!.source };
  }

  /** Resolves with the newest point; undefined if there is none. `known` is an earlier result, which makes the list shorter. */
  async tip(known?: Point): Promise<Point | undefined> {
    const term = this.grounded.at(-1);
    return term === undefined ? undefined : await this.endOf(term, known);
  }

  /** Resolves as `tip` does, but rejects if the line is known to have had more. */
  async wholeTip(): Promise<Point | undefined> {
    if (this.grounded.length === 0) await this.expectNothingLost();
    return (await this.find(Infinity))?.point;
  }

  async endOf(term: Term, known?: Point): Promise<Point> {
    const start = known?.term.id === term.id ? { ...known, term } : this.startOf(term, Infinity);
    return pointOf(start, (await this.#segments(term, start.offset)).findLast(({ atMs }) => atMs > 0));
  }

  /** Returns the last term with which the time was set back past a moment, so that the line may have that twice. */
  resetAround(atMs: number): Term | undefined {
    return this.grounded.findLast((term) => this.sinceMsOf(term) <= atMs && atMs <= (term.setBackFromMs ?? -1));
  }

  /** Returns the term in or behind which a moment lies; undefined if it is before the first. */
  termAt(atMs: number): Term | undefined {
    const begun = this.grounded.filter((term) => this.sinceMsOf(term) <= atMs);
    const last = begun.at(-1);
    const reset = this.resetAround(atMs);
    if (reset === undefined) return last;
    // The times from before the clock was set back count only where nobody has uploaded under the same ones since.
    const alive = begun.findLast((term) => wasAliveAt(term, atMs));
    return alive === undefined || alive.id >= reset.id ? last : begun.findLast(({ id }) => id < reset.id);
  }

  /** Resolves with the state at a moment; undefined if that is before the first. */
  async find(atMs: number, term = this.termAt(atMs)): Promise<Found | undefined> {
    if (term === undefined) return undefined;
    const next = this.grounded[this.grounded.indexOf(term) + 1];
    this.#expectTerms(term.id, next?.id);
    const start = this.startOf(term, atMs);
    const segments = await this.#segments(term, start.offset);
    const point = pointOf(start, segments.findLast((segment) => segment.atMs > 0 && segment.atMs <= atMs));
    const later = segments.find((segment) => segment.atMs > atMs);
    // What is known to come next has to be there, since it may hold writes from before the moment.
    const reach = later?.to ?? term.snapshots.find((snapshot) => snapshot.atMs > atMs)?.offset ?? (next?.base?.term === term.id ? next.base.offset : 0);
    covering(term, segments, point.offset, reach);
    if (later !== undefined) {
      const mark = (await this.#vault.get<SegmentHeader>(later.name)).header.marks.findLast((each) => each.atMs <= atMs);
      const marked = pointOf(point, mark && { name: later.name, to: mark.offset, atMs: mark.atMs });
      return { point: marked, gapUntilMs: this.#misdatedUntilMs(marked, atMs, later.atMs) };
    }
    const { offset: uploadedTo = 0, wholeToMs = 0 } = term.heartbeat ?? {};
    if (next === undefined) {
      if (atMs > point.atMs) {
        covering(term, segments, point.offset, uploadedTo);
        if (segments.length + term.snapshots.length > 0) await this.#expectHeartbeat(point);
      }
      await this.expectNothingLost();
      return { point };
    }
    const isKnown = atMs <= point.atMs || this.isSeamless(term, next) || term.snapshots.some((snapshot) => snapshot.atMs > atMs)
      || (atMs <= wholeToMs && point.offset >= uploadedTo);
    return { point, gapUntilMs: this.#misdatedUntilMs(point, atMs, next.startMs) ?? (isKnown ? undefined : this.sinceMsOf(next)) };
  }

  /** Throws if a later term is missing, or one behind the last grounded one had a snapshot or a base. */
  async expectNothingLost(): Promise<void> {
    this.#expectTerms(this.grounded.at(-1)?.id ?? '');
    const later = await this.#vault.list({ prefix: `changes/${this.name}-`, after: `changes/${this.terms.at(-1)?.id ?? this.name}.` });
    const [id] = later.flatMap(({ name }) => termOfObject(name) ?? []);
    // A term that has just begun is there.
    if (id !== undefined) await this.#vault.get(`terms/${id}`);
    for (const term of this.terms.filter((each) => each.id > (this.grounded.at(-1)?.id ?? ''))) {
      const last = (await this.#segments(term, 0)).at(-1);
      if (term.base === undefined && (last === undefined || !(await this.#vault.get<SegmentHeader>(last.name)).header.isGrounded)) continue;
      const isBaseMissing = term.base !== undefined && !this.#byId.has(term.base.term);
      throw new ArchiveError(isBaseMissing ? `the object terms/${term.base.term} is missing` : `the snapshot snapshots/${this.chainOf(term)[0]!.id}-… is missing`);
    }
  }

  async slotsAt({ source, atMs }: Point): Promise<Slots | undefined> {
    const { header } = await this.#vault.get<Partial<SegmentHeader & SnapshotHeader>>(source);
    return header.marks === undefined ? header.slots : header.marks.findLast((mark) => mark.atMs <= atMs)?.slots;
  }

  /** Resolves with the users and settings of a point; '' if it has none. */
  async settingsAt({ source, atMs }: Point): Promise<string> {
    const { header } = await this.#vault.get<Partial<SegmentHeader & SnapshotHeader>>(source);
    return header.settings ?? header.marks?.findLast((mark) => mark.atMs <= atMs && mark.settings !== undefined)?.settings ?? '';
  }

  /** Resolves with the segments that have the stream from an offset in a term of the point's chain up to the point, each with the range that counts. */
  async route(from: Pick<Snapshot, 'term' | 'offset'>, to: Point): Promise<{ readonly segment: Segment; readonly from: number; readonly to: number }[]> {
    const chain = this.chainOf(to.term).filter(({ id }) => id >= from.term);
    const steps = [];
    let { offset } = from;
    for (const [index, term] of chain.entries()) {
      const end = chain[index + 1]?.base!.offset ?? to.offset;
      for (const segment of offset < end ? covering(term, await this.#segments(term, offset), offset, end) : []) {
        steps.push({ segment, from: offset, to: offset = Math.min(segment.to, end) });
      }
    }
    return steps;
  }

  /**
   * Throws if the heartbeat is lost, which alone tells that no later objects are. One may have come since the listing.
   */
  async #expectHeartbeat({ term, atMs }: Point): Promise<void> {
    if (term.hasHeartbeats !== true || term.heartbeat !== undefined) return;
    const name = heartbeatName(term.id);
    if ((await this.#vault.list({ prefix: name })).length > 0) return;
    throw new ArchiveError(`the object ${name} is missing, and perhaps the writes after ${timeText(atMs)}`);
  }

  /** Throws if a term in this range is lost, since it may have gone on from anywhere in the one before it. */
  #expectTerms(afterId: string, toId = '~'): void {
    const lost = this.lostIds.find((id) => id > afterId && id <= toId);
    if (lost !== undefined) throw missingObject(`terms/${lost}`);
  }

  /** If what comes behind a point was dated `nextMs` by a clock that was ahead, it may be from before `atMs`. Returns when times are right again. */
  #misdatedUntilMs(point: Point, atMs: number, nextMs: number): number | undefined {
    const reset = this.grounded.find(({ id, setBackFromMs }) => id > point.term.id && setBackFromMs !== undefined);
    const isDoubtful = reset !== undefined && atMs > point.atMs && atMs < this.sinceMsOf(reset) && nextMs >= reset.startMs;
    return isDoubtful ? this.sinceMsOf(reset) : undefined;
  }

  /** Returns the snapshot in an earlier term from which this one's base is restored. */
  #inherited(term: Term): Snapshot | undefined {
    for (let { base } = term; base !== undefined;) {
      const [parent, { offset }] = [this.#byId.get(base.term), base];
      const snapshot = parent?.snapshots.findLast((each) => each.offset <= offset);
      if (snapshot !== undefined) return snapshot;
      base = parent?.base;
    }
    return undefined;
  }

  async #segments(term: Term, offset: number): Promise<Segment[]> {
    return (await this.#vault.list({ prefix: `changes/${term.id}-`, after: segmentsFrom(term.id, offset) })).flatMap(({ name }) => parseSegment(name) ?? []);
  }
}

/** Returns the point at the end of a segment, unless `start` is later. */
function pointOf(start: Point, segment: Omit<Segment, 'from'> | undefined): Point {
  const isLater = segment !== undefined && (segment.to > start.offset || (segment.to === start.offset && segment.atMs > start.atMs));
  return isLater ? { term: start.term, offset: segment.to, atMs: segment.atMs, source: segment.name } : start;
}

/** Returns the segments that have the stream between two offsets. They may overlap, since an upload that seemed to fail may have arrived. */
function covering(term: Term, segments: readonly Segment[], from: number, to: number): Segment[] {
  const chosen: Segment[] = [];
  let offset = from;
  for (const segment of segments) {
    if (offset >= to) break;
    if (segment.from > offset || segment.to <= offset) continue;
    chosen.push(segment);
    offset = segment.to;
  }
  if (offset >= to) return chosen;
  const after = segments.findLast((segment) => segment.to <= offset && segment.atMs > 0);
  const end = segments.find((segment) => segment.from > offset)?.from ?? to;
  throw new ArchiveError(`the object ${segmentsFrom(term.id, end)}-… is missing, with the writes ${after ? `after ${timeText(after.atMs)}` : `from offset ${offset}`}`);
}
