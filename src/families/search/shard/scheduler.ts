/**
 * Shares a worker's time between questions and the upkeep of indexes, in short steps.
 *
 *   asked -> waiting, until its index is built and has the keys that had changed before -> reading, by turns with others -> answered
 *
 * Changes go on beside the readings (readers.ts), so a slow one holds up nobody. Graphs get a piece of each step in which no keys are left to index and their index has no readers.
 */
import { codeLoads } from '../../../base/code-loads.ts';
import type { Step } from '../../../base/step.ts';
import { ColdReadError } from '../../../cold/cold-files.ts';
import type { ShardIndexes, ShardIndexesParts } from '../../../commands/call/indexes.ts';
import { ArenaFullError } from '../../../memory/arena.ts';
import { oom, unreadableValue } from '../../../protocol/errors.ts';
import type { HitPage, SearchRequest } from '../query-tree.ts';
import type { Answer, Question, Time } from '../questions.ts';
import { noSuchIndex, notYetIndexed, SearchError, timeoutReached } from '../search-error.ts';
import { nodesOf } from '../statistics.ts';
import { type Budget, evaluate, type EvaluationParts, hiddenSlots, tagsOf, warningsOf } from './evaluation.ts';
import { surveyIndex } from './expansion.ts';
import type { Reader } from './readers.ts';
import type { Results } from './results.ts';
import type { ShardIndex } from './shard-index.ts';
import { Source } from './source.ts';
import type { Steps } from './steps.ts';
import { Upkeep } from './upkeep.ts';

interface Asked {
  readonly question: Exclude<Question, { kind: 'cancel' | 'forget' }>;
  readonly answer: (answer: Answer) => void;
  /** The last ticket of the changed keys, and the time, when the question came. */
  readonly ticket: number;
  readonly askedMs: number;
  readonly formerlyHidden: EvaluationParts['formerlyHidden'];
  readonly spent: { ms: number };
  /** The last time at which the build of its index was not paused. */
  movingMs: number;
}

type Query = Extract<Question, { kind: 'survey' | 'search' | 'tags' }>;

interface Reading {
  readonly id: number;
  readonly answer: Asked['answer'];
  readonly steps: Steps<unknown>;
  readonly budget: Budget;
  /** The time of all the worker's shards for the question, and how much of it has been taken from the budget. */
  readonly spent: Asked['spent'];
  chargedMs: number;
  /** Is there as long as the index is read. */
  view?: { readonly index: ShardIndex; readonly reader: Reader } | undefined;
  isCancelled?: true;
}

const readingMs = 0.6;
/** FT.INFO waits so long for an index that is being built, so that the counts of a small one are exact. Then it reports the progress. */
const figuresWaitMs = 250;
/** A query waits so long for an index whose build has paused, since eviction may make room. Then it gets OOM. */
const pausedWaitMs = 1000;
/** So many vectors take a few milliseconds to compare one by one. */
const fewVectors = 1000;
const onePiece: Step = { isOver: true };
export const cancelled = 'The search has been cancelled';

export class Scheduler implements ShardIndexes {
  readonly #parts: ShardIndexesParts;
  readonly #source: Source;
  readonly #upkeep: Upkeep;
  readonly #duties = [(): boolean => this.#upkeep.applyChange(), (): boolean => this.#upkeep.catchUp()];
  #waiting: Asked[] = [];
  readonly #readings: Reading[] = [];
  /** The searches that have more pages, by their numbers. */
  readonly #results = new Map<number, Results>();
  /** By how much the indexes have grown while they had garbage, less what has been freed for that. */
  #owedBytes = 0;

  constructor(parts: ShardIndexesParts) {
    this.#parts = parts;
    this.#source = new Source(parts.keyspace);
    this.#upkeep = new Upkeep(parts, this.#source);
  }

  get hasState(): boolean {
    return this.#waiting.length + this.#readings.length + this.#results.size > 0 || this.#upkeep.hasState;
  }

  get isReading(): boolean {
    return this.#readings.length > 0;
  }

  get isAwaited(): boolean {
    return this.#waiting.length > 0;
  }

  get isCurrent(): boolean {
    return this.#upkeep.handover.isCurrent;
  }

  isEmpty(name: string): boolean {
    const index = this.#upkeep.indexNamed(name);
    return index?.scannedShare === 1 && index.documentCount === 0;
  }

  ask(question: unknown, answer: (result: unknown) => void, spent = { ms: 0 }): void {
    const { keyspace, clock, control } = this.#parts;
    const { kind, id } = question as Question;
    if (kind === 'cancel') return answer({ value: this.#cancel(id) });
    if (kind === 'forget') return answer({ value: this.#forget() });
    this.#waiting.push({
      question: question as Asked['question'], answer, spent, ticket: keyspace.changedKeys.lastTicket,
      askedMs: clock.now(), movingMs: clock.now(), formerlyHidden: hiddenSlots(control),
    });
  }

  step(step: Step): boolean {
    const upkeep = this.#upkeep;
    const bytesBefore = upkeep.levelBytes;
    upkeep.nowMs = this.#parts.clock.now();
    upkeep.follow();
    upkeep.prefer(this.#awaitedIndexes());
    const fromMs = this.#parts.clock.uptimeMs();
    const isBusy = this.#keepUp(step);
    this.#payDebts(bytesBefore);
    if (isBusy) upkeep.charge(this.#parts.clock.uptimeMs() - fromMs);
    if (this.#waiting.length > 0) this.#waiting = this.#waiting.filter((asked) => !this.#admit(asked));
    const hadReadings = this.#readings.length > 0;
    this.#read();
    const isUntidy = this.#repeat(hadReadings || isBusy ? onePiece : step, () => upkeep.tidy(isBusy));
    upkeep.leave();
    return isBusy || isUntidy || this.#readings.length > 0 || this.#waiting.length > 0 || this.#parts.keyspace.changedKeys.first !== 0;
  }

  /**
   * Returns whether there may be more to do. A step that has finished a large document begins no other, so that questions are admitted. Changes and
   * scans come first by turns, since the second finds a large document of the first in its way.
   */
  #keepUp(step: Step): boolean {
    const upkeep = this.#upkeep;
    if (upkeep.isUpdating) {
      this.#repeat(step, () => upkeep.resume());
      return true;
    }
    this.#duties.reverse();
    return this.#duties.map((piece) => this.#repeat(step, piece)).includes(true);
  }

  /** Goes on beyond the step where writers outrun the upkeep, which has them wait (docs/internals/background.md). */
  #payDebts(bytesBefore: number): void {
    const upkeep = this.#upkeep;
    while (upkeep.hasTooManyChanges && upkeep.applyChange()) upkeep.hasState = true;
    const goalBytes = bytesBefore - this.#owedBytes;
    while (upkeep.levelBytes > goalBytes && upkeep.freeGarbage()) upkeep.hasState = true;
    this.#owedBytes = upkeep.hasGarbage ? Math.max(0, upkeep.levelBytes - goalBytes) : 0;
  }

  #awaitedIndexes(): string[] {
    const names = new Set<string>();
    for (const { question, ticket } of this.#waiting) {
      if (question.kind !== 'page' && question.kind !== 'close' && this.#upkeep.isBehind(indexOf(question), ticket)) names.add(indexOf(question));
    }
    return [...names];
  }

  /** Questions about open results are let through, so that those are freed. */
  #cancel(id: number): void {
    for (const reading of this.#readings) if (reading.id === id) reading.isCancelled = true;
    const at = this.#waiting.findIndex(({ question }) => question.id === id && question.kind !== 'close' && question.kind !== 'page');
    if (at >= 0) this.#waiting.splice(at, 1)[0]!.answer({ refusal: cancelled });
  }

  #forget(): void {
    for (const search of this.#results.keys()) if (search < 0) this.#results.delete(search);
    for (const { id } of [...this.#readings, ...this.#waiting.map(({ question }) => question)]) if (id < 0) this.#cancel(id);
  }

  /** Does pieces of work until the step is over, and at least one. Returns whether there may be more. */
  #repeat(step: Step, piece: () => boolean): boolean {
    if (!piece()) return false;
    this.#upkeep.hasState = true;
    while (!step.isOver) if (!piece()) return false;
    return true;
  }

  /** Begins to answer a question, unless it has to wait. */
  #admit(asked: Asked): boolean {
    const { question, answer, ticket, askedMs, spent } = asked;
    const { timeoutMs = Infinity, waitMs = Infinity, isLenient = false } = question as Partial<Time>;
    const budget = { leftMs: timeoutMs, isLenient, isShort: false, isEarly: false };
    if (question.kind === 'page') {
      return this.#readings.push({ id: question.id, answer, budget, spent, chargedMs: 0, steps: this.#page(question.search) }) > 0;
    }
    if (question.kind === 'close') {
      this.#results.delete(question.search);
      answer({ value: undefined });
      return true;
    }
    const upkeep = this.#upkeep;
    const name = indexOf(question);
    const index = upkeep.indexNamed(name);
    const isBuilt = index === undefined || (index.scannedShare === 1 && index.expiredBy(askedMs) === 0);
    const isBehind = upkeep.isBehind(name, ticket);
    if (index === undefined || !upkeep.isPaused(index)) asked.movingMs = upkeep.nowMs;
    if (question.kind !== 'figures' && upkeep.nowMs >= asked.movingMs + pausedWaitMs) {
      answer({ refusal: oom });
      return true;
    }
    if (isBehind || upkeep.isUpdating || !(isBuilt || (question.kind === 'figures' && upkeep.nowMs >= askedMs + figuresWaitMs))) {
      if (upkeep.nowMs < askedMs + waitMs) return false;
      budget.isEarly = isBehind || !isBuilt || upkeep.isChanging(index!);
    }
    if (index === undefined) answer({ refusal: noSuchIndex(name).message });
    else if (question.kind === 'figures') answer({ value: { ...index.figures, ...(budget.isEarly && { addedAtMs: upkeep.nowMs }) } });
    else if (budget.isEarly && !isLenient) answer({ refusal: notYetIndexed });
    else this.#begin(question, asked, index, budget);
    return true;
  }

  #begin(question: Query, { answer, spent, formerlyHidden }: Asked, index: ShardIndex, budget: Budget): void {
    const { control, clock } = this.#parts;
    // Only a query's own TIMEOUT counts what it loses to an index that is not complete.
    if ('request' in question && question.waitMs === Infinity && lacksGraph(index, question.request)) budget.leftMs = Infinity;
    const reader = index.readers.open(clock.uptimeMs());
    const parts = { index, reader, budget, control, clock, source: this.#source, upkeep: this.#upkeep, nowMs: this.#upkeep.nowMs };
    const steps = this.#answer(question, { ...parts, formerlyHidden }, () => {
      index.readers.close(reader);
      reading.view = undefined;
    });
    const reading: Reading = { id: question.id, answer, budget, spent, chargedMs: 0, steps, view: { index, reader } };
    // The first yield is within the block that closes the reader.
    steps.next();
    this.#readings.push(reading);
  }

  *#answer(question: Query, parts: EvaluationParts, closeReader: () => void): Steps<unknown> {
    let results: Results;
    try {
      yield;
      if (question.kind === 'tags') return yield* tagsOf(parts, question.field, question.reader);
      if (question.kind === 'survey') {
        const statistics = yield* surveyIndex(parts.index, question.request);
        return { ...statistics, warnings: warningsOf(statistics, parts.budget) };
      }
      results = yield* evaluate(parts, question.request, question.statistics);
    } finally {
      closeReader();
    }
    this.#results.set(question.search, results);
    return yield* this.#page(question.search);
  }

  *#page(search: number): Steps<HitPage> {
    const results = this.#results.get(search);
    if (results === undefined) throw new SearchError('The search has been closed');
    this.#results.delete(search);
    const page = yield* results.nextPage(this.#parts.keyspace, this.#source, this.#upkeep);
    if (!page.isLast) this.#results.set(search, results);
    return page;
  }

  /** Goes on with the readings by turns. A step that has loaded code does not count for the timeout. */
  #read(): void {
    const { clock } = this.#parts;
    for (let nowMs = clock.uptimeMs(), endMs = nowMs + readingMs, pausedCount = 0; this.#readings.length > pausedCount && nowMs < endMs;) {
      const reading = this.#readings.shift()!;
      const isPaused = reading.view !== undefined && this.#upkeep.isChanging(reading.view.index);
      pausedCount = isPaused ? pausedCount + 1 : 0;
      const loadCount = codeLoads.count;
      const answer = isPaused ? undefined : goOn(reading);
      const fromMs = nowMs;
      nowMs = clock.uptimeMs();
      if (codeLoads.count === loadCount) reading.spent.ms += nowMs - fromMs;
      reading.budget.leftMs -= reading.spent.ms - reading.chargedMs;
      reading.chargedMs = reading.spent.ms;
      if (answer === undefined) this.#readings.push(reading);
      else reading.answer(answer);
    }
  }
}

function indexOf(question: Exclude<Asked['question'], { kind: 'page' | 'close' }>): string {
  return 'request' in question ? question.request.index : question.index;
}

/** Whether a request is slow because the graph of a vector field that it searches is still being built. */
function lacksGraph({ columns }: ShardIndex, { query, nearest }: SearchRequest): boolean {
  return columns.some(({ vectors }) => vectors !== undefined && vectors.unlinkedCount > fewVectors
    && [nearest, ...nodesOf(query).filter((node) => node.kind === 'vector-range')].some((search) => search?.field === vectors.field.name));
}

/** A reading changes no index, so whatever fails in it harms nothing else. */
function goOn({ steps, budget, view, isCancelled }: Reading): Answer | undefined {
  view?.reader.enter();
  try {
    const { done, value } = budget.leftMs > 0 && !isCancelled ? steps.next() : steps.throw(new SearchError(isCancelled ? cancelled : budget.isEarly ? notYetIndexed : timeoutReached));
    return done === true ? { value } : undefined;
  } catch (error) {
    if (error instanceof SearchError) return { refusal: error.message };
    if (error instanceof ColdReadError) return { refusal: unreadableValue };
    return error instanceof ArenaFullError ? { refusal: oom } : { defect: error };
  } finally {
    view?.reader.leave();
  }
}
