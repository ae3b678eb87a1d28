/**
 * Shares a worker's time between the questions of the main thread and the upkeep of indexes, in steps of about a millisecond.
 *
 *   asked -> waiting, until the keys that had changed before it are applied and its index is built -> reading, by turns with others -> answered
 *
 * An index with readers does not change. That cannot starve the upkeep: a question that comes behind a change waits for it, so the readers
 * end. Graphs get a piece of each step in which their index has no readers.
 */
import { ColdReadError } from '../../../cold/cold-files.ts';
import type { ShardIndexes, ShardIndexesParts } from '../../../commands/call/indexes.ts';
import { ArenaFullError } from '../../../memory/arena.ts';
import { oom, unreadableValue } from '../../../protocol/errors.ts';
import type { HitPage } from '../query-tree.ts';
import type { Answer, Question } from '../questions.ts';
import { noSuchIndex, SearchError } from '../search-error.ts';
import { evaluate, tagsOf } from './evaluation.ts';
import { surveyIndex } from './expansion.ts';
import type { Results } from './results.ts';
import type { ShardIndex } from './shard-index.ts';
import { Source } from './source.ts';
import type { Steps } from './steps.ts';
import { Upkeep } from './upkeep.ts';

interface Asked {
  readonly question: Exclude<Question, { kind: 'cancel' }>;
  readonly answer: (answer: Answer) => void;
  /** The `appliedCount` at which all earlier writes are in the indexes, and the time of the question. */
  readonly ticket: number;
  readonly askedMs: number;
}

interface Reading {
  readonly id: number;
  readonly answer: Asked['answer'];
  readonly steps: Steps<unknown>;
  leftMs: number;
}

const [upkeepMs, readingMs, tidyingMs] = [0.4, 0.6, 0.5];
/** FT.INFO waits so long for an index that is being built, so that the counts of a small one are exact. Then it reports the progress. */
const figuresWaitMs = 250;
/** The clock is read once for so many pieces of upkeep. */
const piecesPerReading = 4;

export class Scheduler implements ShardIndexes {
  readonly #parts: ShardIndexesParts;
  readonly #source: Source;
  readonly #upkeep: Upkeep;
  readonly #duties = [(): boolean => this.#upkeep.applyChange(), (): boolean => this.#upkeep.catchUp()];
  #waiting: Asked[] = [];
  readonly #readings: Reading[] = [];
  /** The searches that have more pages, by their numbers. */
  readonly #results = new Map<number, Results>();

  constructor(parts: ShardIndexesParts) {
    this.#parts = parts;
    this.#source = new Source(parts.keyspace);
    this.#upkeep = new Upkeep(parts, this.#source);
  }

  ask(question: unknown, answer: (result: unknown) => void): void {
    const { keyspace, clock } = this.#parts;
    const { kind, id } = question as Question;
    if (kind === 'cancel') return answer({ value: this.#cancel(id) });
    this.#waiting.push({ question: question as Asked['question'], answer, ticket: this.#upkeep.appliedCount + keyspace.changedKeys.count, askedMs: clock.now() });
  }

  step(): boolean {
    const upkeep = this.#upkeep;
    upkeep.nowMs = this.#parts.clock.now();
    upkeep.follow();
    const isBusy = this.#keepUp();
    if (this.#waiting.length > 0) this.#waiting = this.#waiting.filter((asked) => !this.#admit(asked));
    const hadReadings = this.#readings.length > 0;
    this.#read();
    const isUntidy = this.#repeat(hadReadings || isBusy ? 0 : tidyingMs, 1, () => upkeep.tidy());
    return isBusy || isUntidy || this.#readings.length > 0 || this.#waiting.length > 0 || this.#parts.keyspace.changedKeys.first !== 0;
  }

  /**
   * Returns whether there may be more to do. A step that has finished a large document begins no other, so that questions are admitted. Changes and
   * scans come first by turns, since the second finds a large document of the first in its way.
   */
  #keepUp(): boolean {
    const upkeep = this.#upkeep;
    if (upkeep.isUpdating) {
      this.#repeat(2 * upkeepMs, piecesPerReading, () => upkeep.resume());
      return true;
    }
    this.#duties.reverse();
    return this.#duties.map((piece) => this.#repeat(upkeepMs, piecesPerReading, piece)).includes(true);
  }

  /** A reading ends as if its time were over. Questions about open results are let through, so that those are freed. */
  #cancel(id: number): void {
    for (const reading of this.#readings) if (reading.id === id) reading.leftMs = 0;
    const at = this.#waiting.findIndex(({ question }) => question.id === id && question.kind !== 'close' && question.kind !== 'page');
    if (at >= 0) this.#waiting.splice(at, 1)[0]!.answer({ refusal: 'The search has been cancelled' });
  }

  /** Does pieces of work for about so long, and at least one. Returns whether there may be more. */
  #repeat(mostMs: number, stride: number, piece: () => boolean): boolean {
    const { clock } = this.#parts;
    if (!piece()) return false;
    for (let done = 1, endMs = clock.uptimeMs() + mostMs; done % stride !== 0 || clock.uptimeMs() < endMs; done++) if (!piece()) return false;
    return true;
  }

  /** Begins to answer a question, unless it has to wait. */
  #admit({ question, answer, ticket, askedMs }: Asked): boolean {
    const begin = (steps: Steps<unknown>): true => {
      this.#readings.push({ id: question.id, answer, steps, leftMs: 'timeoutMs' in question ? question.timeoutMs : Infinity });
      return true;
    };
    if (question.kind === 'page') return begin(this.#page(question.search));
    if (question.kind === 'close') {
      this.#results.delete(question.search);
      answer({ value: undefined });
      return true;
    }
    if (this.#upkeep.appliedCount < ticket || this.#upkeep.isUpdating) return false;
    const name = 'request' in question ? question.request.index : question.index;
    const index = this.#upkeep.indexNamed(name);
    const isBehind = index !== undefined && (index.scannedShare < 1 || index.expiredBy(askedMs) !== 0);
    if (isBehind && (question.kind !== 'figures' || this.#upkeep.nowMs < askedMs + figuresWaitMs)) return false;
    if (index === undefined) answer({ refusal: noSuchIndex(name).message });
    else if (question.kind === 'figures') answer({ value: index.figures });
    else begin(started(this.#answer(question, index)));
    return true;
  }

  *#answer(question: Extract<Question, { kind: 'survey' | 'search' | 'tags' }>, index: ShardIndex): Steps<unknown> {
    const { keyspace, control } = this.#parts;
    const parts = { index, keyspace, control, source: this.#source, upkeep: this.#upkeep, nowMs: this.#upkeep.nowMs };
    let results: Results;
    index.readers++;
    try {
      yield;
      if (question.kind === 'survey') return yield* surveyIndex(index, question.request.query);
      if (question.kind === 'tags') return yield* tagsOf(parts, question.field, question.reader);
      results = yield* evaluate(parts, question.request, question.statistics);
    } finally {
      index.readers--;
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

  /** Goes on with the readings by turns. */
  #read(): void {
    const { clock } = this.#parts;
    for (let nowMs = clock.uptimeMs(), endMs = nowMs + readingMs; this.#readings.length > 0 && nowMs < endMs;) {
      const reading = this.#readings.shift()!;
      const answer = goOn(reading);
      const fromMs = nowMs;
      nowMs = clock.uptimeMs();
      reading.leftMs -= nowMs - fromMs;
      if (answer === undefined) this.#readings.push(reading);
      else reading.answer(answer);
    }
  }
}

/** Runs steps up to their first yield, so that a reader counts from its admission on. */
function started(steps: Steps<unknown>): Steps<unknown> {
  steps.next();
  return steps;
}

/** A reading changes no index, so whatever fails in it harms nothing else. */
function goOn({ steps, leftMs }: Reading): Answer | undefined {
  try {
    const { done, value } = leftMs > 0 ? steps.next() : steps.throw(new SearchError('Timeout limit was reached'));
    return done === true ? { value } : undefined;
  } catch (error) {
    if (error instanceof SearchError) return { refusal: error.message };
    if (error instanceof ColdReadError) return { refusal: unreadableValue };
    return error instanceof ArenaFullError ? { refusal: oom } : { defect: error };
  }
}
