/**
 * `node test/lua/replay-queues.ts DIR [SHARDS]`: has BullMQ, Bull and Sidekiq do jobs on redis-server, plays what they have sent to two more
 * of it and to Tessera, and tells which answers differ. DIR has the packages: `npm install --prefix DIR bullmq bull`. Sidekiq 6 is
 * taken from the PATH, where Debian's `ruby-sidekiq` puts it.
 */
import { execFile } from 'node:child_process';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { splitWords } from '../support/quoting.ts';
import { CLOSED, type Word } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startReference, startTessera } from '../support/start-server.ts';

/** The parts of the packages that are used here. */
type Work = (job: { readonly attemptsMade: number }) => Promise<void>;
interface Queue {
  add(...job: unknown[]): Promise<unknown>;
  process(concurrency: number, work: Work): unknown;
  close(): Promise<void>;
}
interface BullMq {
  readonly Queue: new (name: string, options: object) => Queue;
  readonly Worker: new (name: string, work: Work, options: object) => { close(): Promise<void> };
}
type Bull = new (name: string, options: object) => Queue;

const [jobCount, addedAtOnce, concurrency] = [3000, 20, 10];
const last = 'the last command';
/** What a connection says of itself, and messages, whose answers do not come from data. */
const skipped = /^(?:auth|client|hello|info|monitor|ping|quit|select|subscribe|psubscribe|unsubscribe)$/i;
/** Commands that wait. Their last argument is the time. */
const waiting = /^(?:brpop|brpoplpush|bzpopmin)$/i;

const [folder, shards = '1'] = process.argv.slice(2);
if (folder === undefined) throw new Error('usage: node test/lua/replay-queues.ts DIR [SHARDS]');
const load = createRequire(join(resolve(folder), 'package.json'));
let hasDifferences = false;
const queues = {
  'BullMQ': (port: number) => runBullMq(port, 'replayed'), 'BullMQ with a hash tag': (port: number) => runBullMq(port, '{replayed}'),
  'Bull': runBull, 'Sidekiq': runSidekiq,
};
for (const [name, run] of Object.entries(queues)) {
  const sent = await record(run);
  const [wanted, again] = [await play(await startReference(), sent), await play(await startReference(), sent)];
  const given = await play(await startTessera({ shards: Number(shards) }), sent);
  // Each process of redis-server has an order of its own for the fields of a large hash.
  const isExact = wanted.map((answer, i) => answer.equals(again[i]!));
  const different = sent.filter((_, i) => (isExact[i]! ? !wanted[i]!.equals(given[i]!) : inOrder(wanted[i]!) !== inOrder(given[i]!)));
  console.log(`${name}: ${sent.length} commands, ${different.length} answered otherwise; ${isExact.filter((is) => !is).length} compared in any order`);
  for (const words of different.slice(0, 5)) console.log(words.join(' ').slice(0, 300));
  if (different.length > 0) hasDifferences = true;
}
process.exit(hasDifferences ? 1 : 0);

/** Returns all commands that reach a server while `run` uses it. */
async function record(run: (port: number) => Promise<void>): Promise<Word[][]> {
  const server = await startReference();
  const [watcher, client] = [await connect(server), await connect(server)];
  await watcher.callRaw('MONITOR');
  const sent: Word[][] = [];
  const isRead = readUntilLast();
  await run(server.address.port);
  await client.call('ECHO', last);
  await isRead;
  await server.stop();
  return sent;

  async function readUntilLast(): Promise<void> {
    // MULTI is shown when it comes, and the commands of its transaction with the EXEC.
    const beginning = new Set<string>();
    for (;;) {
      const line = await watcher.readReply(60_000);
      if (line === CLOSED) return;
      const [, source, command] = /^\+\S+ \[\d+ ([^\]]+)\] (.*)\r\n$/s.exec(line.toString('latin1'))!;
      const [name, ...args] = splitWords(command!) as [Buffer, ...Buffer[]];
      if (args[0]?.toString() === last) return;
      if (source === 'lua' || skipped.test(name.toString())) continue;
      if (name.toString().toLowerCase() === 'multi') {
        beginning.add(source!);
        continue;
      }
      if (beginning.delete(source!)) sent.push(['MULTI']);
      sent.push(waiting.test(name.toString()) ? [name, ...args.slice(0, -1), '0.001'] : [name, ...args]);
    }
  }
}

async function play(server: Server, commands: readonly Word[][]): Promise<Buffer[]> {
  const client = await connect(server);
  const answers: Buffer[] = [];
  for (const words of commands) answers.push(await client.callRaw(...words));
  client.close();
  await server.stop();
  return answers;
}

/** Returns the lines of an answer, sorted. */
function inOrder(answer: Buffer): string {
  return answer.toString('latin1').split('\r\n').toSorted().join('\n');
}

async function runBullMq(port: number, name: string): Promise<void> {
  const { Queue, Worker } = load('bullmq') as BullMq;
  const connection = { host: '127.0.0.1', port, maxRetriesPerRequest: null };
  const queue = new Queue(name, { connection });
  const { work, isDone } = countJobs();
  const worker = new Worker(name, work, { connection, concurrency });
  await addJobs((number) => queue.add('job', { number }, { attempts: 2, priority: number % 3 }));
  await isDone;
  await worker.close();
  await queue.close();
}

async function runBull(port: number): Promise<void> {
  const queue = new (load('bull') as Bull)('replayed', { redis: { host: '127.0.0.1', port } });
  const { work, isDone } = countJobs();
  void queue.process(concurrency, work);
  await addJobs((number) => queue.add({ number }, { attempts: 2, priority: number % 3 }));
  await isDone;
  await queue.close();
}

async function runSidekiq(port: number): Promise<void> {
  const args = ['--require', `${import.meta.dirname}/queues/sidekiq-jobs.rb`, '--concurrency', String(concurrency), '--queue', 'urgent', '--queue', 'default'];
  const env = { PATH: process.env['PATH'], REDIS_URL: `redis://127.0.0.1:${port}`, JOB_COUNT: String(jobCount) };
  await promisify(execFile)('sidekiq', args, { env, maxBuffer: 2 ** 26, timeout: 120_000, killSignal: 'SIGKILL' });
}

/** Makes the work of all jobs, a tenth of which fail at first. */
function countJobs(): { work: Work; isDone: Promise<void> } {
  const done = Promise.withResolvers<void>();
  let [begun, ended] = [0, 0];
  const work: Work = async ({ attemptsMade }) => {
    if (attemptsMade === 0 && ++begun % 10 === 0) throw new Error('not this time');
    if (++ended === jobCount) done.resolve();
  };
  return { work, isDone: done.promise };
}

async function addJobs(add: (number: number) => Promise<unknown>): Promise<void> {
  for (let i = 0; i < jobCount; i += addedAtOnce) await Promise.all(Array.from({ length: addedAtOnce }, async (_, j) => await add(i + j)));
}
