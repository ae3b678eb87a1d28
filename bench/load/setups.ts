/**
 * Measures the set-ups that production has: the CPU time of a request for the whole process, and for the busiest thread of those that exist
 * only once. That thread bounds a node on any number of cores.
 */
import { createConnection, type Socket } from 'node:net';
import { join } from 'node:path';
import { claimPort } from '../../test/support/free-port.ts';
import { encodeCommand, type Word } from '../../test/support/resp-client.ts';
import type { Server } from '../../test/support/server.ts';
import type { StartOptions } from '../../test/support/start-server.ts';
import { makeTempDir } from '../../test/support/temp-dir.ts';
import { until } from '../../test/support/until.ts';
import { type Contestant, withClient } from '../support/contestants.ts';
import { flood } from '../support/flood.ts';
import { threadTimes } from '../../src/benchmark/processor-time.ts';
import { type Load, redisBenchmark } from '../support/redis-benchmark.ts';
import { type Report, round, spread, times } from '../support/report.ts';
import { byTurns, median, medianRatio } from '../../src/benchmark/statistics.ts';
import { type Effort, usualLoad } from '../support/workloads.ts';

type Start = (config?: StartOptions['config'], port?: number) => Promise<Server>;

/** Starts servers, and returns the primary and then its replica. */
type Deploy = (start: Start, isTessera: boolean) => Promise<Server[]>;

interface Case {
  /** The row of each server that is measured, by its place among those deployed. */
  readonly rows: readonly (string | undefined)[];
  readonly count: number;
  readonly send: (servers: readonly Server[], count: number) => Promise<unknown>;
  /** Directives of the primary, and the commands of clients that stay connected to it, during this case. */
  readonly config?: Readonly<Record<string, readonly [during: string, after: string]>>;
  readonly listeners?: readonly (readonly string[])[];
}

interface Cost {
  readonly wholeUs: number;
  readonly singleUs: number;
}

const [pipeline, warmUpRounds] = [64, 2];
const { clientCount, valueBytes } = usualLoad;
/** Threads of which a host with more cores has more, and V8's helpers. */
const scalingThreads = /^(door|shard|node-V8|V8)/;

const ask = (server: Server, ...words: Word[]): Promise<string> => withClient(server, async (client) => String(await client.callRaw(...words)));
const sending = (test: Load['test'], to = 0, load: (server: Server) => Partial<Load> = () => ({})): Case['send'] =>
  (servers, requestCount) => redisBenchmark(servers[to]!.address.port, { ...usualLoad, pipeline, test, requestCount, ...load(servers[to]!) });

const publishing = sending(['PUBLISH', 'room', 'x'.repeat(valueBytes)]);

const alone: readonly Case[] = [
  { rows: ['SET'], count: 600_000, send: sending('set') },
  { rows: ['SET beside one caching client'], count: 600_000, send: sending('set'), listeners: [['HELLO 3', 'CLIENT TRACKING ON', 'GET other']] },
  { rows: ['GET on a unix socket'], count: 600_000, send: sending('get', 0, ({ address }) => ({ options: ['-s', socketOf(address.port)] })) },
  { rows: ['PUBLISH to 20 subscribers'], count: 30_000, send: publishing, listeners: Array.from({ length: 20 }, () => ['SUBSCRIBE room']) },
  { rows: ['SET beside MONITOR'], count: 60_000, send: sending('set'), listeners: [['MONITOR']] },
  { rows: ['SET under a rate limit'], count: 600_000, send: sending('set'), config: { 'commands-per-second-per-user': ['1000000000', '0'] } },
  {
    rows: ['SET that evicts'], count: 200_000, send: sending('set', 0, () => ({ keyCount: 100_000_000 })),
    config: { 'maxmemory-policy': ['allkeys-lru', 'noeviction'], 'maxmemory': ['24mb', '0'] },
  },
  {
    rows: ['a connection with AUTH and GET'], count: 3000,
    send: sending('get', 0, () => ({ pipeline: 1, options: ['-k', '0'], user: { name: 'default', password: 'any' } })),
  },
];
const replicated = (...rows: string[]): Case => ({
  rows, count: 600_000,
  send: async (servers, count) => {
    await sending('set')(servers, count);
    await withClient(servers[0]!, (client) => client.pipeline([['SET', 'end', 1], ['WAIT', 1, 0]]));
  },
});
const deployments: readonly (readonly [Deploy, readonly Case[]])[] = [
  [deployAlone, alone],
  [deployPair, [replicated('SET with a replica', 'that replica')]],
  [deployGroup, [
    replicated('SET in a group'),
    { rows: ['PUBLISH in a group, to 2 subscribers'], count: 600_000, send: publishing, listeners: [['SUBSCRIBE room'], ['SUBSCRIBE room']] },
    { rows: ['GET in a group'], count: 600_000, send: sending('get') },
    { rows: [undefined, 'GET through another member'], count: 600_000, send: sending('get', 1) },
    { rows: [undefined, 'GET after READONLY'], count: 600_000, send: sendReadonly },
  ]],
  [deployCluster, [replicated('SET in a synchronous cluster')]],
];

/** `contestants` are Tessera and then one peer. */
export async function measureSetups(contestants: readonly Contestant[], effort: Effort, report: Report): Promise<void> {
  const table: string[][] = [];
  for (const [deploy, all] of deployments) {
    const cases = all.filter(({ rows }) => rows.some((row) => row?.includes(effort.only)));
    const started: Promise<Server>[] = [];
    try {
      const deployed: Server[][] = [];
      for (const { start, kind } of cases.length === 0 ? [] : contestants) {
        deployed.push(await deploy((config, port) => started[started.push(start(config, port)) - 1]!, kind === 'tessera'));
      }
      for (const each of cases) table.push(...await measureCase(each, deployed, effort, report));
    } finally {
      await Promise.allSettled(started.map(async (server) => (await server).kill()));
    }
  }
  report.section(`CPU µs per request: ${contestants[0]!.name}, ${clientCount} clients, pipelines of ${pipeline}, ${effort.rounds} rounds`);
  report.table(['', 'whole process', 'busiest single thread', contestants[1]?.name ?? 'no peer', 'cost', 'bound'], table);
  report.remark('Single threads are all but doors and shards. The bound is the time of the peer divided by that of the busiest one: so many of the peer\'s processes could the node replace at most.');
  report.remark('The peer has no rate limits, and a primary with an asynchronous replica in place of a group or a synchronous cluster. That replica answers from its own data.');
}

async function measureCase({ rows, count, send, config = {}, listeners = [] }: Case, deployed: readonly Server[][], { rounds, hurry }: Effort, report: Report): Promise<string[][]> {
  console.log(`${rows.at(-1)} …`);
  const configure = async (which: 0 | 1): Promise<void> => {
    for (const [primary] of deployed) for (const [name, values] of Object.entries(config)) await ask(primary!, 'CONFIG', 'SET', name, values[which]);
  };
  await configure(0);
  const sockets = deployed.flatMap(([primary]) => listeners.map((commands) => listen(primary!, commands)));
  const requestCount = Math.ceil(count / hurry / (pipeline * clientCount)) * pipeline * clientCount;
  const [ours, theirs] = (await byTurns(deployed, warmUpRounds + rounds, async (servers) => {
    const clocks = servers.map(watchThreads);
    await send(servers, requestCount);
    return clocks.map((stop) => stop(requestCount));
  })).map((own) => own.slice(warmUpRounds));
  if (sockets.some(({ destroyed }) => destroyed)) throw new Error('a listener was disconnected');
  for (const socket of sockets) socket.destroy();
  await configure(1);
  return rows.flatMap((name, place) => {
    if (name === undefined) return [];
    const [whole, single] = [ours!.map((costs) => costs[place]!.wholeUs), ours!.map((costs) => costs[place]!.singleUs)];
    const peer = theirs?.map((costs) => costs[place]!.wholeUs) ?? [Number.NaN];
    const bound = median(peer) / median(single);
    report.figure(`${name}, bound`, bound.toFixed(0));
    return [[name, spread(whole), spread(single, (us) => us.toFixed(3)), spread(peer), times(medianRatio(whole, peer)), round(bound)]];
  });
}

/** Returns a function that tells the CPU time from now on, for each of `count` requests. */
function watchThreads({ pid }: Server): (count: number) => Cost {
  const before = new Map(threadTimes(pid).map(({ id, seconds }) => [id, seconds]));
  return (count) => {
    const threads = threadTimes(pid).map(({ id, name, seconds }) => ({ name, us: ((seconds - (before.get(id) ?? 0)) * 1e6) / count }));
    return { wholeUs: threads.reduce((sum, { us }) => sum + us, 0), singleUs: Math.max(...threads.filter(({ name }) => !scalingThreads.test(name)).map(({ us }) => us)) };
  };
}

function listen({ address: { host, port } }: Server, commands: readonly string[]): Socket {
  const socket = createConnection({ host, port }).on('error', () => socket.destroy());
  socket.write(commands.map((command) => `${command}\r\n`).join(''));
  return socket.resume();
}

/** Sends READONLY in each pipeline, which redis-benchmark cannot. The keys are missing. */
async function sendReadonly([, replica]: readonly Server[], count: number): Promise<void> {
  // Redis refuses READONLY outside a cluster.
  const first = await ask(replica!, 'READONLY');
  const gets = (client: number): Buffer[] => Array.from({ length: pipeline }, (_, i) => encodeCommand(['GET', `no:${client}:${i}`]));
  await flood(replica!.address.port, {
    clientCount, pipelineCount: count / (clientCount * pipeline), replyBytes: first.length + pipeline * '$-1\r\n'.length,
    pipeline: (client) => Buffer.concat([encodeCommand(['READONLY']), ...gets(client)]),
  });
}

const socketDir = makeTempDir('sockets');
const socketOf = (port: number): string => join(socketDir, String(port));
const isFollowing = async (server: Server): Promise<boolean> => (await ask(server, 'INFO', 'replication')).includes('master_link_status:up');

async function deployAlone(start: Start): Promise<Server[]> {
  const port = await claimPort();
  return [await start({ unixsocket: socketOf(port) }, port)];
}

async function deployPair(start: Start): Promise<Server[]> {
  const primary = await start();
  const replica = await start({ replicaof: ['127.0.0.1', String(primary.address.port)] });
  await until('the replica follows', () => isFollowing(replica));
  return [primary, replica];
}

async function deployGroup(start: Start, isTessera: boolean): Promise<Server[]> {
  if (!isTessera) return await deployPair(start);
  const ports = [await claimPort(), await claimPort(), await claimPort()];
  const group = ports.map((port) => `127.0.0.1:${port}`).join(' ');
  const copies = (await Promise.all(ports.map((port, i) => start({ group, witness: i === 2 ? 'yes' : 'no' }, port)))).slice(0, 2);
  await until('the replica is in sync', async () => await isFollowing(copies[0]!) || await isFollowing(copies[1]!));
  return await isFollowing(copies[0]!) ? copies.toReversed() : copies;
}

async function deployCluster(start: Start, isTessera: boolean): Promise<Server[]> {
  const busPorts = [await claimPort(), await claimPort()];
  const [primary, replica] = await Promise.all(busPorts.map((port) => start({ 'cluster-enabled': 'yes', 'cluster-port': String(port), ...(isTessera ? { 'sync-replication': 'yes' } : {}) })));
  const id = (await ask(primary!, 'CLUSTER', 'MYID')).split('\r\n')[1]!;
  await ask(primary!, 'CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
  await ask(replica!, 'CLUSTER', 'MEET', '127.0.0.1', primary!.address.port, busPorts[0]!);
  await until('the nodes have met', async () => await ask(replica!, 'CLUSTER', 'REPLICATE', id) === '+OK\r\n');
  await until('the cluster takes writes', async () => await isFollowing(replica!) && await ask(primary!, 'SET', 'end', 1) === '+OK\r\n');
  if (isTessera) await until('the replica is in sync', () => primary!.log.includes('is in sync'));
  return [primary!, replica!];
}
