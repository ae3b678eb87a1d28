/**
 * Measures BullMQ and Bull, queues in which every step is a script: their first jobs, what a job costs later, how long it takes, and how
 * long other clients wait meanwhile. The servers take turns in many short rounds, and the last one is what the others are compared with.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RespClient, Word } from '../../test/support/resp-client.ts';
import type { Server } from '../../test/support/server.ts';
import { connect, type StartOptions } from '../../test/support/start-server.ts';
import { type Contestant, withServer } from '../support/contestants.ts';
import { processorSeconds } from '../support/processor-time.ts';
import { doJobs, type LibraryName, openQueue, type WorkedQueue } from '../support/queue-libraries.ts';
import { grouped, percent, round, times } from '../support/report.ts';
import type { Report } from '../support/report.ts';
import { median, medianRatio, quantile } from '../support/statistics.ts';

export interface QueueOptions {
  /** The folder that has the packages. */
  readonly folder: string;
  readonly rounds: number;
  readonly hurry: number;
}

interface BenchOptions extends QueueOptions {
  /** The hash tag of all queues, or ''. */
  readonly tag: string;
}

interface Run {
  readonly jobsPerSecond: number;
  /** The processor time of the server for each job, in microseconds. */
  readonly processorUs: number;
  /** The share of the time in which this process, which adds and does the jobs, has had a processor. */
  readonly clientBusy: number;
}

const [firstJobs, jobsOfRound] = [500, 3000];
/** The rounds in which V8 compiles. Each has a new queue, as the later ones do, since code is compiled again when it meets a new case. */
const warmUpRounds = 50;
/** The time in which a process does what it leaves for after its start. */
const afterStartMs = 4000;
const [jobsAtOnce, pacedJobs, paceMs] = [800, 400, 5];
const probesOfRound = 100;
/** A hash tag for queues, and a key with so many numbers to sort. Of two shards each is on another one. */
const [hashTag, sortedKey, sortedCount] = ['{b}', 'a', 20_000];

export async function measureQueues(contestants: readonly Contestant[], options: QueueOptions, report: Report): Promise<void> {
  const withBench = async (config: StartOptions['config'], use: (bench: QueueBench) => Promise<void>, tag = ''): Promise<void> => {
    const servers: Server[] = [];
    try {
      for (const contestant of contestants) servers.push(await contestant.start(config));
      await sleep(afterStartMs);
      await use(new QueueBench(servers, contestants.map(({ name }) => name), { ...options, tag }, report));
    } finally {
      for (const server of servers) await server.kill();
    }
  };
  await withBench({}, async (bench) => {
    await bench.jobs('bullmq', 'BullMQ');
    await bench.delays();
    await withServer(contestants.at(-1)!, (target) => bench.others(target));
  });
  await withBench({ appendonly: 'yes' }, (bench) => bench.jobs('bullmq', 'BullMQ with `appendonly yes`'));
  await withBench({ appendonly: 'yes' }, async (bench) => {
    await bench.jobs('bullmq', 'BullMQ with a hash tag and `appendonly yes`');
    await bench.besideSorts();
  }, hashTag);
  await withBench({}, (bench) => bench.jobs('bull', 'Bull'));
}

class QueueBench {
  readonly #servers: readonly Server[];
  readonly #names: readonly string[];
  readonly #options: BenchOptions;
  readonly #report: Report;

  constructor(servers: readonly Server[], names: readonly string[], options: BenchOptions, report: Report) {
    this.#servers = servers;
    this.#names = names;
    this.#options = options;
    this.#report = report;
  }

  /** Measures the processor time of a library's first jobs, of those in which V8 compiles, and of the later ones. */
  async jobs(library: LibraryName, title: string): Promise<void> {
    const { rounds, hurry } = this.#options;
    const warmUps = Math.ceil(warmUpRounds / hurry);
    const first = await this.#byTurns(1, (server) => this.#pass(library, server, firstJobs));
    const next = await this.#byTurns(warmUps, (server) => this.#pass(library, server, jobsOfRound));
    const later = await this.#byTurns(rounds, (server) => this.#pass(library, server, jobsOfRound));
    const rates = later.map((runs) => runs.map(({ jobsPerSecond }) => jobsPerSecond));
    const costs = later.map((runs) => runs.map(({ processorUs }) => processorUs));
    this.#report.section(`Jobs of ${title}: the first ones, and medians of ${rounds} rounds of ${grouped(jobsOfRound)}`);
    this.#report.table(
      ['server', `first ${firstJobs}, CPU ms`, `next ${grouped(warmUps * jobsOfRound)}, CPU ms`, 'jobs/s', 'times', 'CPU µs/job', 'times', 'client busy'],
      this.#names.map((name, i) => [
        name, grouped(processorMs(first[i]!, firstJobs)), grouped(processorMs(next[i]!, jobsOfRound)),
        grouped(median(rates[i]!)), times(medianRatio(rates[i]!, rates.at(-1)!)), round(median(costs[i]!)), times(medianRatio(costs[i]!, costs.at(-1)!)),
        percent(median(later[i]!.map(({ clientBusy }) => clientBusy))),
      ]),
    );
  }

  /** Measures the time from adding a job to its completion. */
  async delays(): Promise<void> {
    const rounds = Math.ceil(this.#options.rounds / 3);
    const delaysAt = (count: number, gapMs: number): Promise<number[][][]> =>
      this.#byTurns(rounds, (server) => this.#withQueue('bullmq', server, (queue) => addPaced(queue, count, gapMs)));
    // A worker that waits between jobs calls other scripts, which V8 has yet to compile.
    await this.#byTurns(1, (server) => this.#withQueue('bullmq', server, (queue) => addPaced(queue, Math.ceil(6000 / this.#options.hurry), 1)));
    const [atOnce, paced] = [await delaysAt(jobsAtOnce, 0), await delaysAt(pacedJobs, paceMs)];
    this.#report.section(`From adding a job of BullMQ to its completion: ms, medians of ${rounds} rounds`);
    this.#report.table(
      ['server', `${jobsAtOnce} at once, p50`, 'p99', `one every ${paceMs} ms, p50`, 'p99'],
      this.#names.map((name, i) => [name, ...quantilesOf(atOnce[i]!), ...quantilesOf(paced[i]!)]),
    );
  }

  /** Measures how long other clients wait while another process keeps a queue busy. Keys are moved to `target`. */
  async others(target: Server): Promise<void> {
    const rounds = Math.ceil(this.#options.rounds / 3);
    const probes: Readonly<Record<string, readonly Word[]>> = {
      'MIGRATE': ['MIGRATE', '127.0.0.1', target.address.port, 'moved', 0, 5000, 'REPLACE'],
      'CLIENT UNBLOCK': ['CLIENT', 'UNBLOCK', 2 ** 40],
      'SUBSCRIBE': ['SUBSCRIBE', 'channel'],
    };
    const done = await this.#byTurns(rounds, (server) => this.#whileBusy(server, async (client) => {
      const all: number[][] = [];
      for (const words of Object.values(probes)) all.push(await probe(client, words));
      return all;
    }));
    this.#report.section(`Answers to others while BullMQ is busy: ms, medians of ${rounds} rounds`);
    this.#report.table(
      ['server', ...Object.keys(probes).flatMap((name) => [`${name}, p50`, 'p99'])],
      this.#names.map((name, i) => [name].concat(Object.keys(probes).flatMap((_, kind) => quantilesOf(done[i]!.map((all) => all[kind]!))))),
    );
  }

  /** Measures a queue while another client sends one slow command after the other about a key of its own. */
  async besideSorts(): Promise<void> {
    const rounds = Math.ceil(this.#options.rounds / 3);
    const done = await this.#byTurns(rounds, (server) => whileSorting(server, () => this.#pass('bullmq', server, firstJobs)));
    const rates = done.map((runs) => runs.map(({ jobsPerSecond }) => jobsPerSecond));
    this.#report.section(`Jobs of BullMQ with a hash tag while another client sorts ${grouped(sortedCount)} numbers again and again: medians of ${rounds} rounds`);
    this.#report.table(['server', 'jobs/s', 'times'], this.#names.map((name, i) => [name, grouped(median(rates[i]!)), times(medianRatio(rates[i]!, rates.at(-1)!))]));
  }

  /** Returns what `measure` gives for each server in each round. */
  async #byTurns<Result>(rounds: number, measure: (server: Server) => Promise<Result>): Promise<Result[][]> {
    const results = this.#servers.map((): Result[] => []);
    for (let turn = 0; turn < rounds; turn++) {
      const order = [...this.#servers.entries()];
      for (const [i, server] of turn % 2 === 0 ? order.toReversed() : order) results[i]!.push(await measure(server));
    }
    return results;
  }

  #pass(library: LibraryName, server: Server, count: number): Promise<Run> {
    return this.#withQueue(library, server, async (queue) => {
      const [fromMs, serverFrom, clientFrom] = [performance.now(), processorSeconds(server.pid), processorSeconds(process.pid)];
      await doJobs(queue, count);
      const seconds = (performance.now() - fromMs) / 1000;
      return {
        jobsPerSecond: count / seconds, processorUs: ((processorSeconds(server.pid) - serverFrom) / count) * 1e6,
        clientBusy: (processorSeconds(process.pid) - clientFrom) / seconds,
      };
    });
  }

  async #withQueue<Result>(library: LibraryName, { address }: Server, use: (queue: WorkedQueue) => Promise<Result>): Promise<Result> {
    const queue = await openQueue(this.#options.folder, library, address.port, this.#options.tag);
    try {
      return await use(queue);
    } finally {
      await queue.close();
    }
  }

  async #whileBusy<Result>(server: Server, use: (client: RespClient) => Promise<Result>): Promise<Result> {
    const args = [`${import.meta.dirname}/../support/queue-process.ts`, this.#options.folder, String(server.address.port)];
    const load = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    const ended = once(load, 'exit');
    const client = await connect(server);
    try {
      await Promise.race([once(load.stdout, 'data'), ended.then(() => { throw new Error('the process with the queue has ended'); })]);
      return await use(client);
    } finally {
      client.close();
      load.stdin.end();
      await ended;
    }
  }
}

async function whileSorting<Result>(server: Server, use: () => Promise<Result>): Promise<Result> {
  const client = await connect(server);
  await client.call('SADD', sortedKey, ...Array.from({ length: sortedCount }, (_, i) => i));
  const over = new AbortController();
  const sorting = (async () => { while (!over.signal.aborted) await client.call('SORT', sortedKey, 'STORE', `{${sortedKey}}sorted`); })();
  try {
    return await use();
  } finally {
    over.abort();
    await sorting;
    client.close();
  }
}

/** Returns the processor time of runs with `count` jobs each. */
function processorMs(runs: readonly Run[], count: number): number {
  return runs.reduce((sum, { processorUs }) => sum + (processorUs * count) / 1000, 0);
}

/** Adds a job every `gapMs`, and returns the milliseconds that each has taken. */
async function addPaced(queue: WorkedQueue, count: number, gapMs: number): Promise<number[]> {
  const added: Promise<unknown>[] = [];
  while (added.length < count) {
    added.push(queue.add());
    if (gapMs > 0) await sleep(gapMs);
  }
  await Promise.all(added);
  return await queue.completed(count);
}

/** Sends a command again and again, and returns the milliseconds until each answer. */
async function probe(client: RespClient, words: readonly Word[]): Promise<number[]> {
  const tookMs: number[] = [];
  while (tookMs.length < probesOfRound) {
    if (words[0] === 'MIGRATE') await client.call('SET', 'moved', 'value');
    await sleep(2);
    const fromMs = performance.now();
    await client.callRaw(...words);
    tookMs.push(performance.now() - fromMs);
    if (words[0] === 'SUBSCRIBE') await client.callRaw('UNSUBSCRIBE');
  }
  return tookMs;
}

/** Returns the medians of the rounds' own medians and slowest hundredths. */
function quantilesOf(rounds: readonly number[][]): string[] {
  return [0.5, 0.99].map((fraction) => round(median(rounds.map((values) => quantile(values, fraction)))));
}
