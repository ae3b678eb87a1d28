/**
 * Measures a snapshot while clients write: their latency, its duration, CPU time and extra memory, the size of the file, and the time to load
 * it. The peers fork for a snapshot, so their child processes count too.
 */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import type { RespClient } from '../../test/support/resp-client.ts';
import type { Server } from '../../test/support/server.ts';
import { until } from '../../test/support/until.ts';
import { type Contestant, withClient, withServer, withServers } from '../support/contestants.ts';
import { info } from '../support/info.ts';
import { loadKeys } from '../support/loader.ts';
import { PacedWriters } from '../support/paced-writers.ts';
import { childSeconds, processorSeconds } from '../../src/benchmark/processor-time.ts';
import { grouped, type Report, round, spread } from '../support/report.ts';
import { byTurns, median } from '../../src/benchmark/statistics.ts';
import { type Effort } from '../support/workloads.ts';

const timeoutMs = 600_000;
const [writesPerSecond, valueBytes] = [20_000, 64];
const [warmUpSeconds, quietSeconds] = [2, 1];
const memoryPeriodMs = 50;
const mb = 2 ** 20;

const titles = {
  extraMb: 'extra memory, MB', seconds: 'duration, s', cpuSeconds: 'CPU time with the writes, s', fileMb: 'file, MB',
  p50BeforeMs: 'p50 of writes before, ms', p50Ms: 'p50 of writes meanwhile, ms', p99BeforeMs: 'p99 of writes before, ms', p99Ms: 'p99 of writes meanwhile, ms',
  maxMs: 'slowest write meanwhile, ms',
};
type Figures = Readonly<Record<keyof typeof titles, number>>;

export async function measureSnapshots(contestants: readonly Contestant[], keyCount: number, { rounds, hurry }: Effort, report: Report): Promise<void> {
  report.section(`BGSAVE of ${grouped(keyCount)} keys with values of ${valueBytes} bytes, at ${grouped(writesPerSecond)} writes per second, ${rounds} rounds`);
  const [saved, dirs] = await withServers(contestants, {}, async (servers) => {
    await Promise.all(servers.map(({ address }) => loadKeys(address.port, keyCount, valueBytes)));
    for (const server of servers) await whileWriting(server, keyCount, (writers) => writers.forSeconds(warmUpSeconds / hurry));
    // A round is compared with the least memory so far: a process may keep what a snapshot has taken, or still shrink.
    const idleBytes = servers.map((server) => server.residentBytes());
    const figures = await byTurns(servers, rounds, (server, i) => whileWriting(server, keyCount, async (writers) => {
      await writers.forSeconds(quietSeconds / hurry);
      idleBytes[i] = Math.min(idleBytes[i]!, server.residentBytes());
      return await withClient(server, (client) => save(server, client, writers, idleBytes[i]!));
    }));
    return [figures, servers.map(({ dir }) => dir)] as const;
  });
  const loadSeconds = await byTurns(contestants, 1, (contestant, i) =>
    withServer(contestant, async ({ log }) => Number(/DB loaded from disk: ([\d.]+) seconds/.exec(log)![1]), { dir: dirs[i]! }));

  const names = contestants.map(({ name }) => name);
  const of = (field: keyof Figures): number[][] => saved.map((own) => own.map((figures) => figures[field]));
  report.table(['', ...names], [
    ...Object.entries(titles).map(([field, title]) => [title, ...of(field as keyof Figures).map((values) => spread(values))]),
    ['loading the file, s (once)', ...loadSeconds.map((values) => spread(values))],
  ]);
  report.chart({
    title: 'A snapshot under load (less is better)', series: names,
    groups: (['extraMb', 'seconds', 'cpuSeconds', 'p99Ms'] as const).map((field) => ({ name: titles[field], values: of(field) })),
  });
  for (const [i, { kind }] of contestants.entries()) {
    report.figure(`extra MB, ${kind}`, grouped(median(of('extraMb')[i]!)));
    report.figure(`p99, ${kind}`, round(median(of('p99Ms')[i]!)));
  }
}

async function whileWriting<T>({ address }: Server, keyCount: number, use: (writers: PacedWriters) => Promise<T>): Promise<T> {
  const writers = await PacedWriters.start([address.port], writesPerSecond, keyCount);
  const result = await use(writers);
  const lost = await writers.stop();
  if (lost > 0) throw new Error(`the server on port ${address.port} has lost ${lost} writes`);
  return result;
}

async function save(server: Server, client: RespClient, writers: PacedWriters, idleBytes: number): Promise<Figures> {
  const cpuSeconds = (): number => processorSeconds(server.pid) + childSeconds(server.pid);
  let mostBytes = idleBytes;
  const watching = setInterval(() => { mostBytes = Math.max(mostBytes, server.residentBytes()); }, memoryPeriodMs);
  const [before, cpuBefore, startMs] = [writers.takeLatencies(), cpuSeconds(), performance.now()];
  await client.call('BGSAVE');
  await until('the snapshot is written', async () => (await info(client, 'persistence')).get('rdb_bgsave_in_progress') === '0', timeoutMs);
  const [during, cpuAfter, endMs] = [writers.takeLatencies(), cpuSeconds(), performance.now()];
  clearInterval(watching);
  const cowBytes = Number((await info(client, 'persistence')).get('rdb_last_cow_size') ?? 0);
  return {
    extraMb: Math.max(mostBytes - idleBytes, cowBytes) / mb, seconds: (endMs - startMs) / 1000, cpuSeconds: cpuAfter - cpuBefore,
    fileMb: statSync(join(server.dir, 'dump.rdb')).size / mb, p50BeforeMs: before.p50, p50Ms: during.p50, p99BeforeMs: before.p99, p99Ms: during.p99, maxMs: during.max,
  };
}
