/**
 * Measures what more shards and more front doors cost and bring, beside the newest Redis and Valkey of this host. All servers of a table run at
 * the same time and are loaded by turns. The last table is a model and not a measurement.
 */
import { availableParallelism } from 'node:os';
import { Random } from '../../src/base/random.ts';
import { Control } from '../../src/channel/control.ts';
import { usualDoors, usualShards } from '../../src/config/thread-counts.ts';
import { encodeRequest } from '../../src/protocol/encode-request.ts';
import { newestOf } from '../../test/support/redis-binary.ts';
import type { Server } from '../../test/support/server.ts';
import { connect, startProgram, startTessera } from '../../test/support/start-server.ts';
import { until } from '../../test/support/until.ts';
import { flood } from '../support/flood.ts';
import { threadTimes } from '../support/processor-time.ts';
import { redisBenchmark } from '../support/redis-benchmark.ts';
import { grouped, type Report, round } from '../support/report.ts';
import { median } from '../support/statistics.ts';

type Config = Record<string, string>;

interface Subject {
  readonly name: string;
  readonly start: (config: Config) => Promise<Server>;
}

interface Load {
  readonly name: string;
  /** Resolves with the number of requests that it has sent. */
  readonly run: (port: number) => Promise<number>;
}

/** The µs of CPU time of a request, the main thread's share of that, and the requests a second. */
interface Cost {
  readonly us: number;
  readonly mainShare: number;
  readonly perSecond: number;
}

export interface CoresOptions {
  readonly rounds: number;
  readonly hurry: number;
}

const keyCount = 100_000;
const valueBytes = 64;
const modelledCores = [4, 16, 64];
/** The clients that a door serves in one turn, for the model. */
const clientsInTurn = 16;

export async function measureCores({ rounds, hurry }: CoresOptions, report: Report): Promise<void> {
  const peers = (['redis', 'valkey'] as const).flatMap((kind) => newestOf(kind) ?? [])
    .map(({ command, name }): Subject => ({ name, start: (config) => startProgram(command, { config }) }));
  const byShards = [tessera(1, 1), tessera(16, 1), ...peers];
  const load = (test: string, pipeline: number, clientCount = 50): Load => benchmark(test, pipeline, clientCount, hurry);
  const table = async (subjects: readonly Subject[], loads: readonly Load[], cell: (cost: Cost) => string, config: Config = {}, hasReplica = false): Promise<Cost[][]> => {
    const costs = await byTurns(subjects, loads, rounds, config, hasReplica);
    report.table(['', ...loads.map(({ name }) => name)], subjects.map(({ name }, i) => [name, ...costs[i]!.map(cell)]));
    return costs;
  };

  report.section('Cores: CPU µs a request by the number of shards');
  await table(byShards, [...[1, 16, 64].flatMap((pipeline) => [load('get', pipeline), load('set', pipeline)]), load('mget', 16), transactions(hurry)], cpu);
  report.remark('With `appendonly yes`:');
  await table(byShards, [load('set', 1), load('set', 16), load('set', 64)], cpu, { appendonly: 'yes', 'auto-aof-rewrite-percentage': '0' });
  report.remark('With a replica:');
  await table(byShards, [load('set', 1), load('set', 16), load('set', 64)], cpu, {}, true);

  report.section('Cores: CPU µs a request by the number of doors, and the share of the main thread');
  const [, four] = await table([tessera(4, 1), tessera(4, 4)], [load('get', 1, 500), load('get', 16, 500), load('get', 1)],
    ({ us, mainShare }) => `${round(us)} (${(mainShare * 100).toFixed(1)}%)`);

  report.section('Cores: requests a second by the number of doors, with a load generator that takes little CPU time');
  const doorCounts = [1, 2, 4, 8, 16, 32, 64].filter((doors) => doors <= availableParallelism());
  await table(doorCounts.map((doors) => tessera(16, doors)), [longPipelines('GET', hurry), longPipelines('SET', hurry)], ({ perSecond }) => thousands(perSecond));
  model(four![0]!.us, four![1]!.us, report);
}

function model(aloneUs: number, pipelinedUs: number, report: Report): void {
  report.section('Cores: a model of GETs a second, for clients on other hosts');
  report.remark(`Each core serves requests at the cost measured with four doors. The sequence is locked once a turn, for ${clientsInTurn} clients.`);
  report.table(['cores', 'io-threads', 'shards', '-P 1', '-P 16', 'lock of the sequence, µs a turn', 'its limit at -P 1'], modelledCores.map((cores) => {
    const host = { cores, memoryBytes: 16 * 2 ** 30 };
    const lockedUs = sequenceUs(usualShards(host), usualDoors(host));
    const limit = (clientsInTurn * 1e6) / lockedUs;
    const served = (us: number, pipeline: number): string => thousands(Math.min((cores * 1e6) / us, limit * pipeline));
    return [cores, usualDoors(host), usualShards(host), served(aloneUs, 1), served(pipelinedUs, 16), round(lockedUs), thousands(limit)];
  }));
}

/** Returns the time for which a batch over all shards holds the lock of the sequence, in one thread and so without cache misses. */
function sequenceUs(shardCount: number, doorCount: number): number {
  const { sequence } = Control.create(shardCount, doorCount);
  const count = 200_000;
  const startMs = performance.now();
  for (let i = 0; i < count; i++) {
    sequence.begin(1);
    for (let shard = 0; shard < shardCount; shard++) sequence.push(shard, 0);
    sequence.end();
  }
  return ((performance.now() - startMs) * 1000) / count;
}

/** Returns the median costs by subject and load. The first round warms up. */
async function byTurns(subjects: readonly Subject[], loads: readonly Load[], rounds: number, config: Config, hasReplica: boolean): Promise<Cost[][]> {
  const servers: Server[] = [];
  const replicas: Server[] = [];
  try {
    for (const subject of subjects) {
      const server = await subject.start(config);
      servers.push(server);
      await benchmark('set', 64, 50, 1).run(server.address.port);
      if (hasReplica) replicas.push(await startReplica(server));
      if (subject.name.startsWith('Tessera')) await warmUp(server);
    }
    const costs = servers.map(() => loads.map((): Cost[] => []));
    for (let turn = 0; turn <= rounds; turn++) {
      for (const [j, load] of loads.entries()) for (const [i, server] of servers.entries()) costs[i]![j]!.push(await costOf(server, load));
    }
    return costs.map((ofServer) => ofServer.map((all) => {
      const middle = (name: keyof Cost): number => median(all.slice(1).map((cost) => cost[name]));
      return { us: middle('us'), mainShare: middle('mainShare'), perSecond: middle('perSecond') };
    }));
  } finally {
    await Promise.all([...servers, ...replicas].map((server) => server.kill()));
  }
}

/** V8 optimizes a function after 10,000 calls, and some are called once a turn. Few clients make many turns. */
async function warmUp({ address }: Server): Promise<void> {
  for (const test of ['set', 'get']) await redisBenchmark(address.port, { test, pipeline: 1, valueBytes, requestCount: 60_000, clientCount: 4, keyCount });
}

async function startReplica({ address }: Server): Promise<Server> {
  const replica = await startTessera({ shards: 1, config: { replicaof: ['127.0.0.1', String(address.port)] } });
  const client = await connect(replica);
  await until('the replica follows', async () => String(await client.call('INFO', 'replication')).includes('master_link_status:up'));
  client.close();
  return replica;
}

async function costOf({ pid, address }: Server, load: Load): Promise<Cost> {
  const [before, startMs] = [threadTimes(pid), performance.now()];
  const count = await load.run(address.port);
  const used = threadTimes(pid).map(({ seconds }, thread) => seconds - (before[thread]?.seconds ?? 0));
  const seconds = used.reduce((sum, each) => sum + each, 0);
  return { us: (seconds * 1e6) / count, mainShare: used[0]! / seconds, perSecond: (count * 1000) / (performance.now() - startMs) };
}

function tessera(shards: number, doors: number): Subject {
  return { name: `Tessera, shards ${shards}, io-threads ${doors}`, start: (config) => startTessera({ shards, config: { ...config, 'io-threads': String(doors) } }) };
}

function benchmark(test: string, pipeline: number, clientCount: number, hurry: number): Load {
  const isMany = test === 'mget';
  const requestCount = Math.ceil((isMany ? 80_000 : pipeline === 1 ? 15_000 + clientCount * 300 : (25_000 + clientCount * 200) * Math.min(pipeline, 32)) / hurry);
  const words = isMany ? ['MGET', ...Array<string>(10).fill('key:__rand_int__')] : test;
  return {
    name: `${isMany ? 'MGET of 10' : test.toUpperCase()}, -P ${pipeline}${clientCount === 50 ? '' : `, -c ${clientCount}`}`,
    run: (port) => redisBenchmark(port, { test: words, pipeline, valueBytes, requestCount, clientCount, keyCount }).then(() => requestCount),
  };
}

function transactions(hurry: number): Load {
  const replies = '+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n+OK\r\n+OK\r\n+OK\r\n';
  return flooded('MULTI of 3 SETs, 4 at once', 4, 300 / hurry, replies.length, (key) => [['MULTI'], ...[0, 1, 2].map(() => ['SET', key(), 'x'.repeat(valueBytes)]), ['EXEC']]);
}

function longPipelines(command: 'GET' | 'SET', hurry: number): Load {
  const name = `${command}, -P 512`;
  // GET asks for keys that are not there, so that the kernel has little to copy.
  return flooded(name, 512, 100 / hurry, 5, (key) => [command === 'GET' ? ['GET', `no${key()}`] : ['SET', key(), 'x'.repeat(valueBytes)]]);
}

function flooded(name: string, depth: number, pipelines: number, replyBytes: number, request: (key: () => string) => string[][]): Load {
  const random = new Random(1);
  const key = (): string => `key:${String(random.below(keyCount)).padStart(12, '0')}`;
  const clientCount = 48;
  const prepared = Array.from({ length: clientCount }, () => Buffer.concat(Array.from({ length: depth }, () => request(key)).flat().map((words) => encodeRequest(...words))));
  const load = { clientCount, pipelineCount: Math.ceil(pipelines), pipeline: (client: number) => prepared[client]!, replyBytes: replyBytes * depth };
  return { name, run: (port) => flood(port, load).then(() => clientCount * load.pipelineCount * depth) };
}

function cpu({ us }: Cost): string {
  return round(us);
}

function thousands(count: number): string {
  return grouped(Math.round(count / 1000) * 1000);
}
