/** A queue of BullMQ. The package comes from a folder outside of this tree: `npm install --prefix DIR bullmq ioredis`. */
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';

/** A queue with one client that adds jobs, and a worker that does nothing for them. */
export interface WorkedQueue {
  /** Adds jobs as fast as the server takes them, and resolves when all are completed. */
  doJobs(count: number): Promise<void>;
  close(): Promise<void>;
}

/** The parts of the package that are used here. */
interface Client {
  add(name: string, data: object): Promise<unknown>;
  on(event: 'completed', listener: () => void): unknown;
  removeAllListeners(event: 'completed'): unknown;
  waitUntilReady(): Promise<unknown>;
  close(): Promise<void>;
}
type ClientClass = new (name: string, ...more: unknown[]) => Client;

const [addedAtOnce, concurrency] = [50, 20];
let queueCount = 0;

export async function openQueue(folder: string, port: number): Promise<WorkedQueue> {
  const { Queue, Worker } = load(folder, 'bullmq') as Record<'Queue' | 'Worker', ClientClass>;
  const [name, connection] = [`queue${queueCount++}`, { host: '127.0.0.1', port, maxRetriesPerRequest: null }];
  const adder = new Queue(name, { connection });
  // If ioredis is missing this fails, whereas a worker would print the error in an endless loop.
  await adder.waitUntilReady();
  const worker = new Worker(name, () => Promise.resolve(), { connection, concurrency });
  await worker.waitUntilReady();
  return {
    doJobs: async (count) => {
      let missing = count;
      const completed = new Promise<void>((done) => worker.on('completed', () => { if (--missing === 0) done(); }));
      for (let left = count; left > 0; left -= addedAtOnce) await Promise.all(Array.from({ length: Math.min(left, addedAtOnce) }, () => adder.add('job', { left })));
      await completed;
      worker.removeAllListeners('completed');
    },
    close: async () => { for (const client of [worker, adder]) await client.close(); },
  };
}

/** Queues with a worker each. */
export interface SteadyQueues {
  /** Adds job `number`. Some are delayed, have a priority, or fail once. */
  add(number: number): Promise<unknown>;
  /** Resolves with the number of jobs that were completed. */
  close(): Promise<number>;
}

export async function openSteadyQueues(folder: string, port: number, count: number): Promise<SteadyQueues> {
  const { Queue, Worker } = load(folder, 'bullmq') as typeof import('bullmq');
  const connection = { host: '127.0.0.1', port, maxRetriesPerRequest: null };
  let doneCount = 0;
  const work = ({ data, attemptsMade }: { data: { fails: boolean }; attemptsMade: number }): Promise<number> =>
    (data.fails && attemptsMade === 0 ? Promise.reject(new Error('a first attempt')) : Promise.resolve(++doneCount));
  const queues = Array.from({ length: count }, () => new Queue(`queue${queueCount++}`, { connection }));
  await Promise.all(queues.map((queue) => queue.waitUntilReady()));
  const workers = queues.map(({ name }) => new Worker(name, work, { connection, concurrency: 10 }));
  await Promise.all(workers.map((worker) => worker.waitUntilReady()));
  return {
    add: (number) =>
      queues[number % count]!.add(
        'mail',
        { fails: number % 50 === 1, text: 'v'.repeat(220) },
        {
          attempts: 2,
          backoff: 20,
          removeOnComplete: 100,
          delay: number % 11 === 0 ? 100 : 0,
          priority: number % 7 === 0 ? 2 : 0,
        },
      ),
    close: async () => {
      const completedCount = doneCount;
      await Promise.all([...workers, ...queues].map((client) => client.close()));
      return completedCount;
    },
  };
}

/** Returns the arguments of the EVALs with which BullMQ adds, takes and completes one job. */
export async function callsOfOneJob(folder: string, port: number, prefix: string): Promise<Buffer[][]> {
  const { Queue, Worker } = load(folder, 'bullmq') as typeof import('bullmq');
  const { Redis } = load(folder, 'ioredis') as typeof import('ioredis');
  const connection = new Redis({ host: '127.0.0.1', port, maxRetriesPerRequest: null });
  const sendCommand = connection.sendCommand.bind(connection);
  const sent = new Set<Parameters<typeof sendCommand>[0]>();
  connection.sendCommand = (command, stream) => {
    sent.add(command);
    return sendCommand(command, stream);
  };
  const [queue, worker] = [new Queue('q', { connection, prefix }), new Worker('q', null, { connection, prefix })];
  const mail = { to: 'user@example.org', body: 'v'.repeat(200) };
  await queue.add('mail', mail, { jobId: 'the-job', removeOnComplete: true });
  const job = await worker.getNextJob('token', { block: false });
  await job.moveToCompleted('sent', 'token', false);
  const calls = [...sent].filter(({ name }) => name === 'eval');
  for (const client of [worker, queue]) await client.close();
  connection.disconnect();
  return calls.map(({ args }) => args.map((word) => (Buffer.isBuffer(word) ? word : Buffer.from(String(word)))));
}

function load(folder: string, name: string): unknown {
  return createRequire(join(resolve(folder), 'package.json'))(name);
}
