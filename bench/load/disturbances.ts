/**
 * Measures what writers notice of others on a node with many clients: of a scraper, and of clients that stop reading their push messages. Each
 * is compared by turns with a quiet time, or with the same client while it reads.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent, get, type IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { claimPort } from '../../test/support/free-port.ts';
import type { Server } from '../../test/support/server.ts';
import { type Contestant, withClient } from '../support/contestants.ts';
import { PacedWriters } from '../support/paced-writers.ts';
import { threadTimes } from '../support/processor-time.ts';
import { grouped, type Report, round, spread } from '../support/report.ts';
import { median } from '../support/statistics.ts';
import type { Effort } from '../support/workloads.ts';
import { deployGroup, listen } from './setups.ts';

/** Begins to disturb, or does what that is compared with. Returns a function that ends it. */
type Begin = (server: Server, isDisturbing: boolean) => () => void;

const [writesPerSecond, keyCount] = [5000, 10_000];
const scrapePeriodMs = 100;
const roundMs = 2000;
const stopMsMax = 30_000;
const httpPorts = new Map<Server, number>();

const scraping = (open: (server: Server) => { scrape(): void; end(): void }): Begin => (server, isDisturbing) => {
  const scraper = open(server);
  const timer = setInterval(() => isDisturbing && scraper.scrape(), scrapePeriodMs);
  return () => {
    clearInterval(timer);
    scraper.end();
  };
};

const listening = (...commands: string[]): Begin => (server, isDisturbing) => {
  const socket = listen(server, commands);
  if (isDisturbing) socket.pause();
  return () => socket.destroy();
};

const disturbances: Readonly<Record<string, Begin>> = {
  INFO: scraping((server) => {
    const socket = listen(server, []);
    return { scrape: () => socket.write('INFO everything\r\n'), end: () => socket.destroy() };
  }),
  '/metrics': scraping((server) => {
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    const request = { host: '127.0.0.1', port: httpPorts.get(server), path: '/metrics', agent };
    // A scrape that is under way at the end is cut off.
    const scrape = (): unknown => get(request, expectSuccess).on('error', ({ code }: NodeJS.ErrnoException) => assert.equal(code, 'ECONNRESET'));
    // None is queued behind another, since it would be sent in the next round.
    return { scrape: () => Object.keys(agent.sockets).length === 0 && scrape(), end: () => agent.destroy() };
  }),
  'a subscriber that does not read': listening('PSUBSCRIBE *'),
  'a caching client that does not read': listening('HELLO 3', 'CLIENT TRACKING ON BCAST'),
};

export async function measureDisturbances({ name, start }: Contestant, clientCount: number, effort: Effort, report: Report): Promise<void> {
  const table: string[][] = [];
  for (const setup of ['alone', 'group'] as const) {
    const cases = Object.entries(disturbances).map(([each, begin]) => [`${setup}, ${each}`, begin] as const).filter(([row]) => row.includes(effort.only));
    if (cases.length === 0) continue;
    const started: Server[] = [];
    const startOne: Contestant['start'] = async (config, port) => {
      const httpPort = await claimPort();
      const server = await start({ ...config, 'http-port': String(httpPort), maxclients: String(clientCount + 100), 'notify-keyspace-events': 'KEA' }, port);
      httpPorts.set(server, httpPort);
      return started[started.push(server) - 1]!;
    };
    try {
      const primary = setup === 'alone' ? await startOne() : (await deployGroup(startOne, true))[0]!;
      await withClient(primary, (client) => client.call('SET', 'ready', 1));
      const crowd = await connectCrowd(primary, clientCount);
      const writers = await PacedWriters.start([primary.address.port], writesPerSecond, keyCount);
      for (const [row, begin] of cases) {
        table.push([row, ...await compare(primary, writers, begin, effort)]);
        console.log(table.at(-1)!.join(' | '));
      }
      // Writers that the server has closed would wait for ever.
      if (await Promise.race([writers.stop(), delay(stopMsMax, undefined, { ref: false })]) === undefined) throw new Error(`writes are not answered:\n${primary.log.slice(-2000)}`);
      for (const socket of crowd) socket.destroy();
    } finally {
      await Promise.all(started.map((server) => server.kill()));
    }
  }
  report.section(`${grouped(writesPerSecond)} writes a second beside ${grouped(clientCount)} idle clients: ${name}, ${effort.rounds} rounds`);
  report.table(['', 'p99 ms without', 'p99 ms with', 'more p99 ms', 'more CPU ms a second: main thread', 'doors'], table);
  report.remark(`INFO and /metrics are asked for every ${scrapePeriodMs} ms. Differences are medians over the rounds.`);
}

function expectSuccess(response: IncomingMessage): void {
  assert.equal(response.on('error', () => undefined).resume().statusCode, 200);
}

/** Each hundred is answered before the next comes. Otherwise the queue of the listener may overflow, and the writers be accepted much later. */
async function connectCrowd(server: Server, count: number): Promise<Socket[]> {
  const sockets: Socket[] = [];
  while (sockets.length < count) {
    const some = Array.from({ length: Math.min(100, count - sockets.length) }, () => listen(server, ['PING']));
    await Promise.all(some.map((socket) => once(socket, 'data')));
    sockets.push(...some);
  }
  return sockets;
}

async function compare(server: Server, writers: PacedWriters, begin: Begin, { rounds, hurry }: Effort): Promise<string[]> {
  const measure = async (isDisturbing: boolean): Promise<number[]> => {
    const end = begin(server, isDisturbing);
    const [fromMs, before] = [performance.now(), processorMs(server)];
    writers.takeLatencies();
    await delay(roundMs / Math.sqrt(hurry));
    const figures = [writers.takeLatencies().p99, ...processorMs(server).map((ms, i) => ((ms - before[i]!) * 1000) / (performance.now() - fromMs))];
    end();
    return figures;
  };
  // V8 compiles during the first rounds.
  for (let i = 0; i < 2; i++) await measure(true);
  const pairs: (readonly [number[], number[]])[] = [];
  for (let i = 0; i < rounds; i++) pairs.push([await measure(false), await measure(true)]);
  const more = [0, 1, 2].map((figure) => median(pairs.map(([without, disturbed]) => disturbed[figure]! - without[figure]!)).toFixed(2));
  return [...[0, 1].map((which) => spread(pairs.map((pair) => pair[which]![0]!), round)), ...more];
}

/** Returns the CPU time so far of the main thread, and of all doors. */
function processorMs({ pid }: Server): number[] {
  const threads = threadTimes(pid);
  return [threads[0]!.seconds, threads.filter(({ name }) => name.startsWith('door')).reduce((sum, { seconds }) => sum + seconds, 0)].map((seconds) => seconds * 1000);
}
