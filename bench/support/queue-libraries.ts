/** BullMQ and Bull behind one interface. The packages come from a folder outside of this tree: `npm install --prefix DIR bullmq bull`. */
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';

export type LibraryName = 'bullmq' | 'bull';

/** A queue with one client that adds jobs, and a worker that does nothing for them. */
export interface WorkedQueue {
  add(): Promise<unknown>;
  /** Resolves once `count` jobs are completed, with the milliseconds that each has taken from being added. */
  completed(count: number): Promise<number[]>;
  close(): Promise<void>;
}

/** The parts of the packages that are used here. */
interface Job { readonly data: { readonly addedMs: number } }
interface Client {
  add(...job: unknown[]): Promise<unknown>;
  process(concurrency: number, work: () => Promise<void>): unknown;
  on(event: 'completed', listener: (job: Job) => void): unknown;
  waitUntilReady(): Promise<unknown>;
  isReady(): Promise<unknown>;
  close(): Promise<void>;
}
type ClientClass = new (name: string, ...more: unknown[]) => Client;

const [addedAtOnce, concurrency] = [50, 20];
const work = (): Promise<void> => Promise.resolve();
let queueCount = 0;

/** Opens a new queue, whose name begins with the hash `tag`. */
export async function openQueue(folder: string, library: LibraryName, port: number, tag = ''): Promise<WorkedQueue> {
  const loaded: unknown = createRequire(join(resolve(folder), 'package.json'))(library);
  const name = `${tag}queue${process.pid}-${queueCount++}`;
  const [adder, worker] = library === 'bull' ? await openBull(loaded as ClientClass, name, port) : await openBullMq(loaded as Record<'Queue' | 'Worker', ClientClass>, name, port);
  const tookMs: number[] = [];
  let onCompleted: (() => void) | undefined;
  worker.on('completed', ({ data }) => {
    tookMs.push(performance.now() - data.addedMs);
    onCompleted?.();
  });
  return {
    add: () => adder.add(...(library === 'bull' ? [] : ['job']), { addedMs: performance.now() }),
    completed: (count) => new Promise((done) => {
      onCompleted = () => { if (tookMs.length >= count) done(tookMs.splice(0)); };
      onCompleted();
    }),
    close: async () => { for (const client of new Set([worker, adder])) await client.close(); },
  };
}

/** Adds jobs as fast as the server takes them, and resolves when all are completed. */
export async function doJobs(queue: WorkedQueue, count: number): Promise<void> {
  for (let left = count; left > 0; left -= addedAtOnce) await Promise.all(Array.from({ length: Math.min(left, addedAtOnce) }, () => queue.add()));
  await queue.completed(count);
}

async function openBullMq({ Queue, Worker }: Record<'Queue' | 'Worker', ClientClass>, name: string, port: number): Promise<[Client, Client]> {
  const connection = { host: '127.0.0.1', port, maxRetriesPerRequest: null };
  const clients: [Client, Client] = [new Queue(name, { connection }), new Worker(name, work, { connection, concurrency })];
  await Promise.all(clients.map((client) => client.waitUntilReady()));
  return clients;
}

async function openBull(Bull: ClientClass, name: string, port: number): Promise<[Client, Client]> {
  const queue = new Bull(name, { redis: { host: '127.0.0.1', port } });
  queue.process(concurrency, work);
  await queue.isReady();
  return [queue, queue];
}
