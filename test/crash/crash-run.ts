/**
 * Kills a server again and again while clients write in pipelines, and looks after every restart whether what was
 * acknowledged is there, whatever appendfsync says, and whether what is there of each client's other writes is a prefix of them.
 * kill -9 leaves the page cache, so this proves that a write is in the file before it is acknowledged, not that the disk has it.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { Random } from '../../src/base/random.ts';
import type { Server } from '../support/server.ts';
import { connect } from '../support/start-server.ts';
import type { StartOptions } from '../support/start-server.ts';
import { claimPort } from '../support/free-port.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { SharedCounter } from './shared-counter.ts';
import { LongWaits } from './long-waits.ts';
import { Writer } from './writer.ts';

export const POLICIES = ['always', 'everysec', 'no'] as const;

export interface CrashOptions {
  readonly seed: number;
  readonly killCount: number;
  readonly policy: (typeof POLICIES)[number];
  readonly start: (options: StartOptions) => Promise<Server>;
  readonly config?: Readonly<Record<string, string>>;
  /** Whether the files are compacted when the kill comes, or have just been. */
  readonly compacts?: boolean;
  readonly onRound?: (line: string) => void;
}

export interface CrashSummary {
  readonly acknowledgedCount: number;
  /** Unanswered writes at the moments of the kills. */
  readonly pendingCount: number;
  /** The longest time that a writer has waited for a reply; 0 if it was never unusual. */
  readonly longestMs: number;
}

const WRITER_COUNT = 4;
const SHARD_COUNTS = [1, 2, 3];
/** A kill comes after so many acknowledgements, or when the time is over. */
const ACKNOWLEDGED_MAX = 400;
const WRITING_MS_MAX = 30_000;
/** A server that has just been started under load may take its time. */
const REPLY_MS_MAX = 60_000;
/** A kill comes up to this long after the last acknowledgement that was waited for, so it falls anywhere within the next batches. */
const EXTRA_MS_MAX = 8;
const COMPACTING_MS_MAX = 500;
/** The share of rounds in which a start is killed before it is ready. These kills come on top of those that are counted. */
const STARTING_SHARE = 0.2;
const STARTING_MS_MAX = 400;
export const PROBLEMS_SHOWN_MAX = 5;

/** Throws with the seed, the round and what is wrong as soon as a restart shows a loss. */
export async function runCrashes(options: CrashOptions): Promise<CrashSummary> {
  const random = new Random(options.seed);
  const shared = new SharedCounter();
  const writers = Array.from({ length: WRITER_COUNT }, (_, i) => new Writer(i, new Random(options.seed + i + 1), shared));
  const place = { dir: makeTempDir('crash'), port: await claimPort() };
  let pendingCount = 0;
  let longestMs = 0;
  for (let round = 0; round <= options.killCount; round++) {
    const shards = SHARD_COUNTS[random.below(SHARD_COUNTS.length)]!;
    const start = { ...place, shards, readyTimeoutMs: REPLY_MS_MAX, config: { appendonly: 'yes', appendfsync: options.policy, ...options.config } };
    if (random.float() < STARTING_SHARE) await killWhileStarting(options, start, random.below(STARTING_MS_MAX));
    const server = await options.start(start);
    try {
      const problems = await settle(server, writers, shared);
      if (problems.length > 0) {
        throw new Error(`${options.policy}, seed ${options.seed}, after kill ${round} with ${shards} shards:\n${problems.slice(0, PROBLEMS_SHOWN_MAX).join('\n')}\n${server.log}`);
      }
      if (round < options.killCount) {
        const waits = new LongWaits(server, shards, writers);
        await writeUntilKilled({ server, writers, random, waits, compacts: options.compacts === true }).finally(() => waits.end());
        longestMs = Math.max(longestMs, waits.longestMs);
        for (const report of waits.reports) options.onRound?.(report);
      }
    } finally {
      await server.kill();
    }
    const pending = sumOf(writers.flatMap(({ expectations }) => expectations), (expectation) => expectation.pendingCount);
    pendingCount += pending;
    options.onRound?.(`round ${round}: ${shards} shards, ${pending} writes on their way`);
  }
  return { acknowledgedCount: sumOf(writers, (writer) => writer.acknowledgedCount), pendingCount, longestMs };
}

async function killWhileStarting(options: CrashOptions, start: StartOptions, afterMs: number): Promise<void> {
  const server = await options.start({ ...start, awaitReady: false });
  await delay(afterMs);
  await server.kill();
}

interface Writing {
  readonly server: Server;
  readonly writers: readonly Writer[];
  readonly random: Random;
  readonly waits: LongWaits;
  readonly compacts: boolean;
}

async function writeUntilKilled({ server, writers, random, waits, compacts }: Writing): Promise<void> {
  const enough = sumOf(writers, (writer) => writer.acknowledgedCount) + random.below(ACKNOWLEDGED_MAX);
  const extraMs = random.float() * (compacts ? COMPACTING_MS_MAX : EXTRA_MS_MAX);
  const clients = await Promise.all(writers.map(async () => await connect(server, 'tcp', REPLY_MS_MAX)));
  if (compacts) await clients[0]!.call('BGREWRITEAOF');
  const writing = Promise.all(writers.map(async (writer, i) => await writer.write(clients[i]!)));
  const closed = writing.then(() => {
    throw new Error(`the server closed all connections by itself\n${server.log}`);
  });
  const isEnough = until('writes are acknowledged', () => sumOf(writers, (writer) => writer.acknowledgedCount) >= enough, WRITING_MS_MAX);
  await Promise.race([isEnough.catch(() => undefined), closed]);
  // A kill would hide that somebody is never answered.
  await until('each writer is answered', () => !waits.areLong, REPLY_MS_MAX).catch((error: Error) => {
    throw new Error(`${error.message}\n${waits.reports.join('\n')}`, { cause: error });
  });
  await delay(extraMs);
  closed.catch(() => undefined);
  await server.kill();
  await writing;
  for (const client of clients) client.close();
}

/** Returns what is wrong with the server's data. With `learns` it is the known state from now on. */
export async function settle(server: Server, writers: readonly Writer[], shared: SharedCounter, learns = true): Promise<string[]> {
  const expectations = writers.flatMap((writer) => writer.expectations);
  const client = await connect(server, 'tcp', REPLY_MS_MAX);
  const keys = [shared.key, ...expectations.flatMap((expectation) => expectation.keys)];
  const found = (await client.pipeline([['READONLY'], ...keys.map((key) => ['GET', key])])).slice(1) as (string | null)[];
  client.close();
  const look = learns ? 'settle' : 'problemWith';
  let at = 1;
  const values = new Map(expectations.map((expectation) => [expectation, found.slice(at, (at += expectation.keys.length))]));
  const states = new Map([...values].map(([expectation, [state]]) => [expectation, state ?? null]));
  const ofOrder = writers.map(({ order }) => order.problemWith(states));
  if (learns) for (const { order } of writers) order.clear();
  const problems = expectations.map((expectation) => expectation[look](values.get(expectation)!));
  return [shared[look](found[0] ?? null), ...problems, ...ofOrder].filter((problem) => problem !== undefined);
}

export function sumOf<T>(items: readonly T[], count: (item: T) => number): number {
  return items.reduce((sum, item) => sum + count(item), 0);
}
