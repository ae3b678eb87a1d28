/** Has the workers walk through all keys (shard/survey), and adds up their steps. One walk runs at a time, and none unless somebody asks. */
import { OneAtATime } from '../../base/one-at-a-time.ts';
import { timeSlices } from '../../base/time-slices.ts';
import type { KeySurveys, PrefixQuestion } from '../../commands/call/key-surveys.ts';
import { findPrefixes } from '../../observe/prefixes/prefix-tree.ts';
import { type PatternUsage, type PrefixReport, type SampledKey, sumOf, type Usage, usualIdleSeconds } from '../../observe/prefixes/report.ts';
import type { OrderAnswer, ShardOrder } from '../../shard/shard-orders.ts';
import type { WalkCursor } from '../../shard/survey/entry-walk.ts';
import type { SurveyStep } from '../../shard/survey/key-survey.ts';
import type { HistogramStep } from '../../shard/survey/size-histograms.ts';
import type { Node } from '../../commands/call/node.ts';

/** What is needed of the node. */
interface Surroundings extends Pick<Node, 'clock' | 'config' | 'door' | 'pool'> {
  readonly workers: { orderOne(shard: number, order: ShardOrder): Promise<OrderAnswer> };
}

type Amount = Pick<Usage, 'keyCount' | 'bytes'>;

/** A prefix with 2% of the bytes gets 1,600 samples, so its standard error is 2.5% at most. Up to `samplesByCount` keys, all are taken. */
const [samplesByBytes, samplesByCount] = [80_000, 40_000];
/** Commands wait behind a step that waits for its worker, so only this many shards are walked at a time. */
const shardsAtOnce = 2;
const noSamples = { bytesPerSample: Infinity, keysPerSample: Infinity };

export class NodeKeySurveys implements KeySurveys {
  /** What `countSizes` has found in each database. */
  histograms: ReadonlyMap<number, HistogramStep['histograms']> = new Map();
  readonly #host: Surroundings;
  readonly #walks = new OneAtATime();

  constructor(host: Surroundings) {
    this.#host = host;
  }

  prefixes(question: PrefixQuestion): Promise<PrefixReport> {
    return this.#walks.use(async () => {
      const databases = this.#usedDatabases().filter((db) => question.visibleIn(db)?.length !== 0);
      const isOfAll = question.match === '*' && databases.every((db) => question.visibleIn(db) === undefined);
      // How much a part of the keys takes, and so how densely it can be sampled, is known only after a walk.
      const expected = isOfAll ? this.#amountIn(databases) : (await this.#survey(databases, question, undefined)).usage;
      const { usage, samples } = await this.#survey(databases, question, expected);
      return { ...usage, isExact: samples.length === usage.keyCount, prefixes: await findPrefixes(samples, timeSlices(this.#host.clock)) };
    });
  }

  /** Resolves with the exact sums for each pattern, in database 0 and in each other one that has keys. */
  measure(patterns: readonly string[]): Promise<PatternUsage[]> {
    const wish = { patterns, visible: undefined, idleSeconds: usualIdleSeconds, ...noSamples };
    return this.#walks.use(async () => {
      const sums = new Map([0, ...this.#usedDatabases()].map((db) => [db, patterns.map(() => sumOf([]))]));
      await this.#walk([...sums.keys()], (cursor) => ({ order: 'survey-keys', cursor, wish }), ({ usages }: SurveyStep, db) => {
        sums.set(db, sums.get(db)!.map((sum, i) => sumOf([sum, usages[i]!])));
      });
      return [...sums].flatMap(([db, usages]) => usages.map((usage, i) => ({ db, pattern: patterns[i]!, ...usage })));
    });
  }

  countSizes(isWanted: () => boolean): Promise<void> {
    const countsMemory = this.#host.config.values['key-memory-histograms'];
    return this.#walks.use(async () => {
      const sums = new Map<number, HistogramStep['histograms']>();
      await this.#walk(this.#usedDatabases(), (cursor) => ({ order: 'count-sizes', cursor, countsMemory }), ({ histograms }: HistogramStep, db) => {
        sums.set(db, sums.get(db)?.map((counts, i) => counts.map((count, bin) => count + histograms[i]![bin]!)) ?? histograms);
      }, isWanted);
      if (isWanted()) this.histograms = sums;
    });
  }

  /** Takes samples if it is told how much to expect. They get sparser if there turns out to be more. */
  async #survey(databases: readonly number[], question: PrefixQuestion, expected?: Amount): Promise<{ usage: Usage; samples: SampledKey[] }> {
    const { match, visibleIn, idleSeconds = usualIdleSeconds, isRestricted, isWanted } = question;
    const samples: SampledKey[] = [];
    let usage = sumOf([]);
    const orderAt = (cursor: WalkCursor): ShardOrder => {
      const density = expected === undefined ? noSamples : {
        bytesPerSample: Math.max(expected.bytes, usage.bytes) / samplesByBytes,
        keysPerSample: Math.max(expected.keyCount, usage.keyCount) / samplesByCount,
      };
      const wish = { patterns: [match], visible: visibleIn(cursor.db), idleSeconds, isRestricted, ...density };
      return { order: 'survey-keys', cursor, wish };
    };
    await this.#walk(databases, orderAt, (step: SurveyStep) => {
      usage = sumOf([usage, ...step.usages]);
      for (const sample of step.samples) samples.push(sample);
    }, isWanted);
    return { usage, samples };
  }

  async #walk(
    databases: readonly number[], orderAt: (cursor: WalkCursor) => ShardOrder, take: (step: never, db: number) => void, isWanted = () => true,
  ): Promise<void> {
    const { pool: { keyspaces }, workers } = this.#host;
    const parts = databases.flatMap((db) => keyspaces.filter((keyspace) => keyspace.keyCount(db) > 0).map(({ shard }) => ({ db, shard }))).values();
    await Promise.all(Array.from({ length: shardsAtOnce }, async () => {
      for (const { db, shard } of parts) {
        for (let cursor: WalkCursor | undefined = { db, slot: shard, position: 0 }; cursor !== undefined && isWanted();) {
          const { result } = await workers.orderOne(shard, orderAt(cursor));
          take(result as never, db);
          cursor = (result as SurveyStep | HistogramStep).next;
        }
      }
    }));
  }

  #usedDatabases(): number[] {
    const { keyspaces } = this.#host.pool;
    return Array.from({ length: keyspaces[0]!.databaseCount }, (_, db) => db).filter((db) => keyspaces.some((each) => each.keyCount(db) > 0));
  }

  #amountIn(databases: readonly number[]): Amount {
    const amount = { keyCount: 0, bytes: 0 };
    for (const keyspace of this.#host.pool.keyspaces) {
      for (const db of databases) {
        amount.keyCount += keyspace.keyCount(db);
        amount.bytes += keyspace.accounts.usedBytes(db);
      }
    }
    return amount;
  }
}
