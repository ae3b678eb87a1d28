/**
 * Puts a question to all of a worker's shards that it is for, and answers for them together. Shards without documents are left out of a search.
 * A worker that has all shards also gathers the statistics itself, which saves the search a round trip.
 */
import type { Clock } from '../../../base/clock.ts';
import type { IndexVisits, VisitedShard } from '../../../commands/call/indexes.ts';
import type { Statistics } from '../query-tree.ts';
import { type Answer, fromBytes, type Question, type ShardAnswers, toBytes } from '../questions.ts';
import { mergeStatistics } from '../statistics.ts';
import { cancelled } from './scheduler.ts';

type Search = Extract<Question, { kind: 'search' }>;
type Done = (answers: ShardAnswers) => void;

export class Visits implements IndexVisits {
  readonly #shardCount: number;
  readonly #clock: Clock;
  /** The ids of the searches whose statistics are being gathered, unless they have been cancelled. */
  readonly #surveying = new Set<number>();

  constructor(shardCount: number, clock: Clock) {
    this.#shardCount = shardCount;
    this.#clock = clock;
  }

  ask(all: readonly VisitedShard[], bytes: unknown, answer: (result: unknown) => void): void {
    const question = fromBytes(bytes) as Question;
    const done: Done = (answers) => answer(toBytes(answers));
    const shards = shardsFor(question, all);
    if (question.kind === 'cancel') this.#surveying.delete(question.id);
    if (question.kind === 'forget') for (const id of this.#surveying) if (id < 0) this.#surveying.delete(id);
    if (question.kind !== 'search' || question.lacksStatistics !== true) askEach(shards, question, done);
    else if (all.length < this.#shardCount) askEach(shards, { ...question, kind: 'survey' }, done);
    else if (shards.length === 1) askEach(shards, question, done);
    else this.#surveyAndSearch(shards, question, done);
  }

  #surveyAndSearch(shards: readonly VisitedShard[], question: Search, done: Done): void {
    const waitsUntilMs = this.#clock.now() + question.waitMs;
    this.#surveying.add(question.id);
    askEach(shards, { ...question, kind: 'survey' }, (answers) => {
      const failure = this.#surveying.delete(question.id) ? answers.find(([, each]) => !('value' in each))?.[1] : { refusal: cancelled };
      if (failure !== undefined) return done(shards.map(({ index }) => [index, failure]));
      const statistics = mergeStatistics(answers.map(([, each]) => (each as { value: Statistics }).value), question.request);
      return askEach(shards, { ...question, statistics, waitMs: waitsUntilMs - this.#clock.now() }, done);
    });
  }
}

/** One shard is asked in any case, since it may have to refuse the query. A profile has a part for each. */
function shardsFor(question: Question, all: readonly VisitedShard[]): readonly VisitedShard[] {
  if (!('request' in question) || question.request.profile !== undefined) return all;
  const shards = all.filter((shard) => !shard.isEmpty(question.request.index));
  return shards.length > 0 ? shards : all.slice(0, 1);
}

function askEach(shards: readonly VisitedShard[], question: Question, done: Done): void {
  const answers: [number, Answer][] = [];
  const spent = { ms: 0 };
  for (const { index, enter } of shards) {
    const take = (answer: unknown): void => {
      if (answers.push([index, answer as Answer]) === shards.length) done(answers);
    };
    enter((indexes) => indexes.ask(question, take, spent));
  }
}
