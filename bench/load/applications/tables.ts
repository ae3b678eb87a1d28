/** The tables of the part `applications`. The docs can quote its ratios by names such as `cache, CPU time, 16 cores`. */
import type { Contestant } from '../../support/contestants.ts';
import { grouped, percent, type Report, round, spread } from '../../support/report.ts';
import { median, medianRatio } from '../../../src/benchmark/statistics.ts';
import type { Half } from '../../support/short-turns.ts';
import { cpuRatio } from '../../support/workloads.ts';
import type { Answered } from '../../../src/benchmark/generator.ts';
import { usualLoads } from '../../../src/benchmark/loads.ts';

/** The runs of a load by contestant: the halves of its short turns, and the rounds at a fixed rate. */
export interface LoadResult {
  readonly name: string;
  readonly summary: string;
  readonly runs: readonly (readonly Half[])[];
  readonly paced: readonly (readonly Answered[])[];
}

type Ratio = (result: LoadResult, contestant: number) => number;

/** Returns the index of the first peer, which is Redis where that is installed, or -1. */
export function referenceOf(contestants: readonly Contestant[]): number {
  return contestants.findIndex(({ kind }) => kind !== 'tessera');
}

export function reportApplications(contestants: readonly Contestant[], results: readonly LoadResult[], report: Report): void {
  const names = contestants.map(({ name }) => name);
  const reference = referenceOf(contestants);
  report.remark('An exchange is what a client sends before it waits. There are 50 clients unless the load says otherwise.');
  report.table(['load', 'what it is'], results.map(({ name, summary }) => [name, summary]));
  if (reference >= 0) reportRatios(contestants, results, report);
  report.table(['CPU µs per exchange', ...names], results.map(({ name, runs }) => [name, ...runs.map((own) => spread(valuesOf(own, 'cpuUs')))]));
  report.table(['exchanges per second', ...names, 'load generator busy'], results.map(({ name, runs }) => [
    name, ...runs.map((own) => spread(valuesOf(own, 'perSecond'), grouped)),
    percent(Math.max(...runs.map((own) => median(valuesOf(own, 'loadBusy'))))),
  ]));
  const pacedResults = results.filter(({ paced }) => paced.length > 0);
  for (const quantile of pacedResults.length === 0 ? [] : ['p50', 'p99'] as const) {
    report.table([`${quantile} in µs at a third of the peer's rate`, ...names.slice(0, reference + 1)], pacedResults.map(({ name, paced }) => [
      name, ...paced.map((own) => spread(valuesOf(own, `${quantile}Ms`), (ms) => grouped(ms * 1000))),
    ]));
  }
}

function reportRatios(contestants: readonly Contestant[], results: readonly LoadResult[], report: Report): void {
  const reference = referenceOf(contestants);
  const ours = contestants.slice(0, reference).map(({ name }) => name);
  const ratios = Object.entries(ratiosOf(contestants));
  const usual = results.filter((result) => usualLoads.some(({ name }) => name === result.name));
  report.remark(
    `CPU time and rate are multiples of the better peer's. p50 and p99 are multiples of ${contestants[reference]!.name}'s, at a third of its ` +
    'rate. The bound is that peer\'s CPU time divided by the CPU time of the main thread: ' +
    'the work of so many such servers could be done on any number of cores. ' +
    'A mean is geometric, over the loads above it.',
  );
  for (const [i, contestant] of ours.entries()) {
    const row = (name: string, of: readonly LoadResult[]): string[] => [name, ...ratios.map(([title, ratio]) => {
      const text = round(of.reduce((product, result) => product * ratio(result, i), 1) ** (1 / of.length));
      report.figure(`${name}, ${title}, ${contestant.replace('Tessera, ', '')}`, text);
      return text;
    })];
    const rowsOf = (some: readonly LoadResult[]): string[][] => some.map((result) => row(result.name, [result]));
    report.table([contestant, ...ratios.map(([title]) => title)], [
      ...rowsOf(usual), ...(usual.length > 1 ? [row('mean', usual)] : []), ...rowsOf(results.filter((result) => !usual.includes(result))),
      ...(usual.length > 0 && results.length > usual.length ? [row('mean of all', results)] : []),
    ]);
  }
  report.chart({
    title: 'CPU time per exchange as a multiple of the better peer (less is better)', series: ours,
    groups: results.map((result) => ({ name: result.name, values: ours.map((_, i) => [cpuRatio(contestants, result, i)]) })),
  });
}

function ratiosOf(contestants: readonly Contestant[]): Record<string, Ratio> {
  const reference = referenceOf(contestants);
  const latency = (field: keyof Answered): Ratio => ({ paced }, i) => medianRatio(valuesOf(paced[i], field), valuesOf(paced[reference], field));
  return {
    'CPU time': (result, i) => cpuRatio(contestants, result, i),
    'rate': ({ runs }, i) =>
      Math.min(...runs.slice(reference).map((peer) => medianRatio(valuesOf(runs[i], 'perSecond'), valuesOf(peer, 'perSecond')))),
    'p50': latency('p50Ms'),
    'p99': latency('p99Ms'),
    'bound by the main thread': ({ runs }, i) =>
      medianRatio(valuesOf(runs[reference], 'cpuUs'), valuesOf(runs[i], 'mainUs')),
  };
}

function valuesOf<T>(runs: readonly T[] | undefined, field: keyof T): number[] {
  return runs?.map((run) => Number(run[field])) ?? [];
}
