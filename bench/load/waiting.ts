/**
 * Measures queues with BLPOP, with Tessera and redis-server: the time from a producer's LPUSH to the waiting consumer and back,
 * elements per second with many consumers, and the cost of clients that only wait.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { performance } from 'node:perf_hooks';
import { setTimeout as delay } from 'node:timers/promises';
import { encodeCommand } from '../../test/support/resp-client.ts';
import type { RespClient, Word } from '../../test/support/resp-client.ts';
import type { Server } from '../../test/support/server.ts';
import { until } from '../../test/support/until.ts';
import { type Contestant, withServer } from '../support/contestants.ts';
import { processorSeconds } from '../support/processor-time.ts';
import { grouped, type Report, round, times } from '../support/report.ts';
import { median, medianRatio, quantile } from '../support/statistics.ts';

/** The number of rounds, which is as many as there is time for. */
const [rounds, quickRounds] = [5, 3];
const consumerCount = 1000;
const idleSeconds = 2;
/** The time in which a server that has started comes to rest, so that its own memory is not taken for that of clients. */
const settlingMs = 5000;
/** The first trips and elements are not measured, since Node's compiler is busy beside the servers for some seconds. */
const warmUpTrips = 20_000;
const warmUpElements = 40_000;
const nothing = (): void => undefined;

interface Figures {
  readonly p50Us: number[];
  readonly p99Us: number[];
  readonly elementsPerSecond: number[];
  readonly usPerElement: number[];
  idlePercent: number;
  bytesPerClient: number;
}

export async function measureWaiting(contestants: readonly Contestant[], hurry: number, report: Report): Promise<void> {
  report.section('Clients that wait for lists');
  const figures = contestants.map((): Figures => ({ p50Us: [], p99Us: [], elementsPerSecond: [], usPerElement: [], idlePercent: 0, bytesPerClient: 0 }));
  for (let turn = 0; turn < (hurry > 1 ? quickRounds : rounds); turn++) {
    for (const [i, contestant] of contestants.entries()) {
      await withServer(contestant, async (server, client) => {
        await measureTrips(server, client, 10_000 / hurry, figures[i]!);
        await measureElements(server, client, 100_000 / hurry, figures[i]!);
      });
    }
  }
  for (const [i, contestant] of contestants.entries()) {
    await withServer(contestant, (server, client) => measureIdle(server, client, 10_000 / hurry, figures[i]!), { maxclients: '11000' });
  }
  const row = (name: string, of: (one: Figures) => readonly number[], show: (value: number) => string): string[] => {
    const [ours, theirs] = figures.map(of);
    return [name, show(median(ours!)), theirs === undefined ? '-' : show(median(theirs)), theirs === undefined ? '-' : times(medianRatio(ours!, theirs))];
  };
  report.table(['', contestants[0]!.name, contestants[1]?.name ?? 'Redis', 'ratio'], [
    row('LPUSH to BLPOP and back, p50 µs', ({ p50Us }) => p50Us, round),
    row('the same, p99 µs', ({ p99Us }) => p99Us, round),
    row(`elements a second, ${consumerCount} consumers`, ({ elementsPerSecond }) => elementsPerSecond, grouped),
    row('CPU µs an element', ({ usPerElement }) => usPerElement, round),
    row(`CPU % of ${grouped(10_000 / hurry)} clients that wait`, ({ idlePercent }) => [idlePercent], round),
    row('bytes of the process for each of them', ({ bytesPerClient }) => [bytesPerClient], grouped),
  ]);
}

/** Measures trips. A producer pushes to one list. A consumer that waits there pushes to another list, for which the producer waits. */
async function measureTrips(server: Server, client: RespClient, count: number, { p50Us, p99Us }: Figures): Promise<void> {
  const consumer = await Asker.open(server);
  const producer = await Asker.open(server);
  const consume = async (): Promise<void> => {
    for (let i = 0; i < warmUpTrips + count; i++) {
      await consumer.ask('BLPOP', 'jobs', 0);
      await consumer.ask('LPUSH', 'results', 'x');
    }
  };
  const consumed = consume();
  const tripsUs: number[] = [];
  for (let i = 0; i < warmUpTrips + count; i++) {
    const from = performance.now();
    await producer.ask('LPUSH', 'jobs', 'x');
    await producer.ask('BLPOP', 'results', 0);
    if (i >= warmUpTrips) tripsUs.push((performance.now() - from) * 1000);
  }
  await consumed;
  consumer.close();
  producer.close();
  await client.call('FLUSHALL');
  p50Us.push(quantile(tripsUs, 0.5));
  p99Us.push(quantile(tripsUs, 0.99));
}

/**
 * Measures elements per second. Each consumer waits again as soon as it has got one. Elements are pushed in pipelines that keep
 * the consumers busy.
 */
async function measureElements(server: Server, client: RespClient, count: number, { elementsPerSecond, usPerElement }: Figures): Promise<void> {
  const request = encodeCommand(['BLPOP', 'jobs', 0]);
  let left = 0;
  let allServed = nothing;
  const consumers = await connectAll(server, consumerCount);
  for (const consumer of consumers) {
    consumer.on('data', () => {
      if (--left === 0) allServed();
      consumer.write(request);
    });
    consumer.write(request);
  }
  await untilBlocked(client, consumerCount);
  const batch = Array.from({ length: 100 }, () => ['LPUSH', 'jobs', 'x']);
  const serve = async (elements: number): Promise<void> => {
    const { promise, resolve } = Promise.withResolvers<void>();
    left = elements;
    allServed = resolve;
    for (let pushed = 0; pushed < elements; pushed += batch.length) await client.pipelineRaw(batch);
    await promise;
  };
  await serve(warmUpElements);
  const [from, usedBefore] = [performance.now(), processorSeconds(server.pid)];
  await serve(count);
  elementsPerSecond.push(count / ((performance.now() - from) / 1000));
  usPerElement.push(((processorSeconds(server.pid) - usedBefore) * 1e6) / count);
  for (const consumer of consumers) consumer.destroy();
}

async function measureIdle(server: Server, client: RespClient, count: number, figures: Figures): Promise<void> {
  await delay(settlingMs);
  const before = server.residentBytes();
  const clients = await connectAll(server, count);
  for (const [i, waiting] of clients.entries()) waiting.write(encodeCommand(['BLPOP', `list:${i}`, 0]));
  await untilBlocked(client, count);
  await delay(1000);
  figures.bytesPerClient = (server.residentBytes() - before) / count;
  const usedBefore = processorSeconds(server.pid);
  await delay(idleSeconds * 1000);
  figures.idlePercent = ((processorSeconds(server.pid) - usedBefore) / idleSeconds) * 100;
  for (const waiting of clients) waiting.destroy();
}

async function connectAll({ address }: Server, count: number): Promise<Socket[]> {
  const sockets: Socket[] = [];
  while (sockets.length < count) {
    const some = Array.from({ length: Math.min(200, count - sockets.length) }, () => connect(address.port, address.host).setNoDelay(true));
    await Promise.all(some.map((socket) => once(socket, 'connect')));
    sockets.push(...some);
  }
  return sockets;
}

async function untilBlocked(client: RespClient, count: number): Promise<void> {
  await until('all wait', async () => String(await client.call('INFO', 'clients')).includes(`blocked_clients:${count}\r`), 60_000);
}

/** A client that sends one command after the other. It relies on each reply coming in one piece, and does not parse it. */
class Asker {
  readonly #socket: Socket;
  #answered: () => void = nothing;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('data', () => this.#answered());
  }

  static async open(server: Server): Promise<Asker> {
    const [socket] = await connectAll(server, 1);
    return new Asker(socket!);
  }

  ask(...words: Word[]): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#answered = resolve;
    this.#socket.write(encodeCommand(words));
    return promise;
  }

  close(): void {
    this.#socket.destroy();
  }
}
