/** Measures what more front doors bring on this host. */
import { availableParallelism } from 'node:os';
import { type Contestant, tessera } from '../support/contestants.ts';
import { grouped, type Report, spread, times } from '../support/report.ts';
import { medianRatio } from '../../src/benchmark/statistics.ts';
import type { Compared, Effort } from '../support/workloads.ts';
import { compareOnKeys, flooded, value } from './throughput.ts';

const depth = 512;

export async function measureCores(peers: readonly Contestant[], effort: Effort, report: Report): Promise<void> {
  report.section(`Requests per second by the number of doors: pipelines of ${depth}, ${effort.rounds} rounds`);
  report.remark('The load generator sends prepared bytes, so that it leaves the cores to the server. GET asks for missing keys, so that the kernel has little to copy.');
  const doorCounts = [1, 2, 4, 8, 16, 32, 64].filter((doors) => doors <= Math.max(2, availableParallelism()));
  const contestants = [...doorCounts.map((doors) => tessera(16, doors)), ...peers];
  const compared = await compareOnKeys(contestants, [
    flooded('GET', depth, '$-1\r\n'.length, (key) => [['GET', `no${key()}`]]), flooded('SET', depth, '+OK\r\n'.length, (key) => [['SET', key(), value]]),
  ], effort);
  const names = contestants.map(({ name }) => name);
  report.table(['', ...names, '2 doors ÷ 1'], compared.map((row) => [row.name, ...rates(row).map((values) => spread(values, grouped)), times(gain(row))]));
  report.chart({ title: `Requests per second in pipelines of ${depth} (more is better)`, series: names, groups: compared.map((row) => ({ name: row.name, values: rates(row) })) }, grouped);
  for (const row of compared) report.figure(`${row.name}, 2 doors`, gain(row).toFixed(1));
}

function rates({ runs }: Compared): number[][] {
  return runs.map((own) => own.map(({ perSecond }) => perSecond));
}

/** Returns the rate of two doors as a multiple of that of one. */
function gain(row: Compared): number {
  return medianRatio(rates(row)[1]!, rates(row)[0]!);
}
