/** What the number of shards must not make slower on the way to the disk and to replicas: syncs, RENAME, and clients during a snapshot. */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import type { RespClient } from '../../test/support/resp-client.ts';
import type { Server } from '../../test/support/server.ts';
import { canInjectFaults } from '../../test/support/system-faults.ts';
import { until } from '../../test/support/until.ts';
import { type Contestant, withServer } from '../support/contestants.ts';
import { info } from '../support/info.ts';
import { beginStep } from '../support/meter.ts';
import { onDisk, type PretendedDisk } from '../support/pretended-disk.ts';
import { redisBenchmark } from '../support/redis-benchmark.ts';
import { type Report, round } from '../support/report.ts';
import { median } from '../../src/benchmark/statistics.ts';
import type { Effort } from '../support/workloads.ts';
import { prepareExchanges } from '../../src/benchmark/exchanges.ts';
import { reseed, usualLoads } from '../../src/benchmark/loads.ts';

interface Measurement {
  readonly name: string;
  readonly rows: readonly string[];
  readonly isPossible: boolean;
  /** Returns a figure for each row. */
  readonly take: (contestant: Contestant, effort: Effort) => Promise<number[]>;
}

const requestsPerSecond = 15_000;
/** A run is about as long as the quickest server needs for the snapshot. */
const [warmUpSeconds, runSeconds] = [2, 0.2];

const measurements: readonly Measurement[] = [
  durableSets('syncs of 10 ms that overlap', { syncMs: 10, syncsPerSecond: Infinity }),
  durableSets('syncs of 1 ms, 3,000 a second', { syncMs: 1, syncsPerSecond: 3000 }),
  { name: 'RENAME', rows: ['RENAME of 30 MB: bytes to a replica'], isPossible: true, take: renamedBytes },
  {
    name: '`cache` and snapshots',
    rows: ['without a snapshot', 'during BGSAVE', 'during a full sync'].map((when) => `\`cache\` at 15,000 a second, ${when}: p99 in ms`),
    isPossible: process.platform === 'linux', take: latenciesOfCache,
  },
];

export async function measureWrites(contestants: readonly Contestant[], effort: Effort, report: Report): Promise<void> {
  const table: string[][] = [];
  for (const { name, rows, isPossible, take } of measurements) {
    if (!isPossible || !rows.some((row) => row.includes(effort.only))) continue;
    beginStep(name);
    const columns: number[][] = [];
    for (const contestant of contestants) columns.push(await take(contestant, effort));
    for (const [i, row] of rows.entries()) table.push([row, ...columns.map((column) => round(column[i]!))]);
  }
  if (table.length === 0) return;
  report.section('Syncs, RENAME and snapshots');
  report.table(['', ...contestants.map(({ name }) => name)], table);
}

function durableSets(name: string, disk: PretendedDisk): Measurement {
  return {
    name,
    rows: [`SET under \`appendfsync always\`, 50 clients, ${name}: p50 in ms`],
    isPossible: canInjectFaults,
    take: (contestant, { hurry }) => withServer(onDisk(contestant, disk), async ({ address }) => {
      const requestCount = Math.ceil(20_000 / Math.sqrt(disk.syncMs) / hurry);
      return [(await redisBenchmark(address.port, { test: 'set', pipeline: 1, valueBytes: 64, requestCount, clientCount: 50, keyCount: 100_000 })).p50Ms];
    }, { appendonly: 'yes', appendfsync: 'always' }),
  };
}

function renamedBytes(contestant: Contestant, { hurry }: Effort): Promise<number[]> {
  return withServer(contestant, async (server, client) => {
    const offset = async (): Promise<number> => Number((await info(client, 'replication')).get('master_repl_offset'));
    await client.pipeline(Array.from({ length: 3000 / hurry }, (_, field) => ['HSET', 'next', field, randomBytes(10_000)]));
    await duringFullSync(server, client, () => 0);
    await client.call('SET', 'selects', 'the database');
    const before = await offset();
    await client.call('RENAME', 'next', 'live');
    await until('the stream has the RENAME', async () => await offset() > before);
    return [await offset() - before];
  });
}

async function latenciesOfCache(contestant: Contestant, { rounds, hurry }: Effort): Promise<number[]> {
  // The load generator can only be loaded on Linux.
  const { Generator } = await import('../../src/benchmark/generator.ts');
  const load = usualLoads.find(({ name }) => name === 'cache')!;
  reseed();
  return await withServer(contestant, async (server, client) => {
    const commands = load.fill();
    for (let at = 0; at < commands.length / hurry; at += 500) await client.pipelineRaw(commands.slice(at, at + 500));
    const clients = new Generator(load, prepareExchanges(load, 30_000 / hurry), server.address.port);
    const p99Ms = (): number => clients.run(runSeconds / hurry, requestsPerSecond).p99Ms;
    // V8 compiles the code for snapshots too.
    for (let i = 0; i < 2; i++) await duringSave(client, () => clients.run(warmUpSeconds / hurry, requestsPerSecond).p99Ms);
    const runs: number[][] = [];
    for (let i = 0; i < rounds; i++) runs.push([p99Ms(), await duringSave(client, p99Ms), await duringFullSync(server, client, p99Ms)]);
    clients.close();
    return runs[0]!.map((_, row) => median(runs.map((run) => run[row]!)));
  });
}

async function duringSave(client: RespClient, measure: () => number): Promise<number> {
  await client.call('BGSAVE');
  const figure = measure();
  await until('the snapshot is saved', async () => (await info(client, 'persistence')).get('rdb_bgsave_in_progress') === '0');
  return figure;
}

/** The replica only reads, so that it takes no core from the server. It is a process, since the load generator blocks this one. */
async function duringFullSync({ address }: Server, client: RespClient, measure: () => number): Promise<number> {
  const replica = spawn('redis-cli', ['-h', '127.0.0.1', '-p', `${address.port}`, '--replica'], { stdio: 'ignore' });
  const state = async (): Promise<string | undefined> => (await info(client, 'replication')).get('slave0');
  try {
    await until('the full sync has begun', async () => await state() !== undefined);
    const figure = measure();
    await until('the full sync has ended', async () => (await state())?.includes('state=online') === true);
    return figure;
  } finally {
    replica.kill();
    await until('the replica has gone', async () => await state() === undefined);
  }
}
