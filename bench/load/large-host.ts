/** Measures what the defaults of a large host cost beside one door and one shard, under loads that need no more than those. */
import { once } from 'node:events';
import { readdirSync, statSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { encodeCommand } from '../../test/support/resp-client.ts';
import type { Server } from '../../test/support/server.ts';
import { type Contestant, tesseraFor, withServers } from '../support/contestants.ts';
import { processorSeconds } from '../support/processor-time.ts';
import { grouped, type Report, round, spread, times } from '../support/report.ts';
import { median, medianRatio } from '../support/statistics.ts';
import { benchmark, byTurns, compare, type Effort } from '../support/workloads.ts';
import { doJobs } from './queues.ts';

/** A figure of the small and of the large server in each round. */
interface Row {
  readonly name: string;
  readonly unit: string;
  readonly values: readonly (readonly number[])[];
}

interface LightLoad {
  readonly sockets: readonly Socket[];
  readonly pid: number;
}

const neverNotified = new Int32Array(new SharedArrayBuffer(4));
/** Requests that come together are one part for one shard, and up to five for many shards. */
const lightPaces = [['50 clients that send 5,000 GETs a second', () => sleep(1)], ['the same, one at a time instead of five', nap]] as const;
const jobsOfRound = 3000;
const warmUpRounds = 8;
const [restMs, lightWarmUpMs, lightRoundMs] = [6000, 40_000, 1000];
/** The light load varies with what else the machine's caches hold, so it has more rounds. */
const lightRoundsFactor = 5;

/** `contestants` are the small server and the large one. BullMQ comes from `folder`. */
export async function measureLargeHost(contestants: readonly Contestant[], folder: string, effort: Effort, report: Report): Promise<void> {
  report.section(`A large host beside a small one, ${effort.rounds} rounds`);
  const rows = [...await lightRows(contestants, effort), ...await queueRows(contestants, folder, effort), ...await requestRows(contestants, effort)];
  report.table(['', ...contestants.map(({ name }) => name), 'large ÷ small'], rows.map((row) => [
    `${row.name}, ${row.unit}`, ...row.values.map((values) => spread(values, values[0]! < 1000 ? round : grouped)), times(ratioOf(row)),
  ]));
  for (const row of rows) report.figure(row.name, round(ratioOf(row)));
  if ('memory at rest'.includes(effort.only)) await measureRest(effort, report);
}

async function measureRest({ rounds, hurry }: Effort, report: Report): Promise<void> {
  const coreCounts = [2, 4, 16];
  const sizes = coreCounts.map((): number[] => []);
  for (let turn = 0; turn < Math.min(3, rounds); turn++) {
    await withServers(coreCounts.map(tesseraFor), {}, async (servers) => {
      await sleep(restMs / hurry);
      for (const [i, server] of servers.entries()) sizes[i]!.push(server.residentBytes() / 2 ** 20);
    });
  }
  report.table(['', ...coreCounts.map((count) => `${count} cores`)], [['memory at rest, MB', ...sizes.map((values) => spread(values))]]);
  for (const [i, count] of coreCounts.entries()) report.figure(`MB at rest, ${count} cores`, grouped(median(sizes[i]!)));
}

function ratioOf({ values: [small, large] }: Row): number {
  return medianRatio(large!, small!);
}

async function lightRows(contestants: readonly Contestant[], { rounds, hurry, only }: Effort): Promise<Row[]> {
  const paces = lightPaces.filter(([name]) => name.includes(only));
  if (paces.length === 0) return [];
  return await withServers(contestants, {}, async (servers) => {
    const loads = await Promise.all(servers.map(async ({ address, pid }): Promise<LightLoad> => {
      const sockets = Array.from({ length: 50 }, () => connect(address.port, address.host).setNoDelay().resume());
      await Promise.all(sockets.map((socket) => once(socket, 'connect')));
      return { sockets, pid };
    }));
    await Promise.all(loads.map((load) => sendLightLoad(load, () => sleep(1), lightWarmUpMs / hurry)));
    const rows: Row[] = [];
    for (const [name, pause] of paces) {
      rows.push({ name, unit: 'CPU µs a request', values: await byTurns(loads, rounds * lightRoundsFactor, (load) => sendLightLoad(load, pause, lightRoundMs / hurry)) });
    }
    for (const socket of loads.flatMap(({ sockets }) => sockets)) socket.destroy();
    return rows;
  });
}

/** Sends five GETs a millisecond over the connections by turns: after each pause those that are due. Returns the CPU time of one. */
async function sendLightLoad({ sockets, pid }: LightLoad, pause: () => Promise<void>, forMs: number): Promise<number> {
  const [startMs, before] = [performance.now(), processorSeconds(pid)];
  let count = 0;
  for (let passedMs = 0; passedMs < forMs; passedMs = performance.now() - startMs) {
    for (; count < passedMs * 5; count++) sockets[count % sockets.length]!.write(encodeCommand(['GET', `key:${count % 1000}`]));
    await pause();
  }
  return ((processorSeconds(pid) - before) * 1e6) / count;
}

/** Sleeps for less than the 0.2 ms between two requests, which no timer can. */
function nap(): Promise<void> {
  Atomics.wait(neverNotified, 0, 0, 0.05);
  return nextTurn();
}

async function queueRows(contestants: readonly Contestant[], folder: string, { rounds, hurry, only }: Effort): Promise<Row[]> {
  const name = 'BullMQ with an AOF';
  if (!name.includes(only)) return [];
  const count = Math.ceil(jobsOfRound / hurry);
  const runs = await withServers(contestants, { appendonly: 'yes', 'auto-aof-rewrite-percentage': '0' }, async (servers) => {
    await byTurns(servers, Math.ceil(warmUpRounds / hurry), (server) => doJobs(folder, server, count));
    return await byTurns(servers, rounds, async (server) => {
      const before = aofBytes(server);
      const { cpuUs } = await doJobs(folder, server, count);
      return { cpuUs, bytes: (aofBytes(server) - before) / count };
    });
  });
  return [
    { name, unit: 'CPU µs a job', values: runs.map((own) => own.map(({ cpuUs }) => cpuUs)) },
    { name: 'its AOF', unit: 'bytes a job', values: runs.map((own) => own.map(({ bytes }) => bytes)) },
  ];
}

async function requestRows(contestants: readonly Contestant[], effort: Effort): Promise<Row[]> {
  const workloads = [benchmark('MGET of 10 keys at -P 16', ['MGET', ...Array.from({ length: 10 }, () => 'key:__rand_int__')]), benchmark('GET at -P 1', 'get', { pipeline: 1 })];
  if (!workloads.some(({ name }) => name.includes(effort.only))) return [];
  const compared = await withServers(contestants, {}, (servers) => compare(contestants, servers, workloads, effort));
  return compared.map(({ name, runs }) => ({ name, unit: 'CPU µs a request', values: runs.map((own) => own.map(({ cpuUs }) => cpuUs)) }));
}

function aofBytes({ dir }: Server): number {
  const paths = readdirSync(dir, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.incr.aof'));
  return paths.reduce((sum, path) => sum + statSync(join(dir, path)).size, 0);
}
