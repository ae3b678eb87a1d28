/** Shows the results of `tessera benchmark` as text and as a chart. */
import { drawChart } from '../../benchmark/chart.ts';
import { median, medianRatio } from '../../benchmark/statistics.ts';
import { formatCount } from '../amounts.ts';
import { type Column, tableLines } from '../table.ts';
import type { Terminal } from '../terminal.ts';
import type { Measured, Rounds } from './measure.ts';
import { type Caveat, caveats, caveatsOf, isAbove, type Verdict, verdictOf } from './verdict.ts';

export interface LoadResult extends Measured {
  readonly servers: readonly (Rounds & { readonly caveats: readonly Caveat[] })[];
  readonly verdict: Verdict;
}

export function resultOf(measured: Measured): LoadResult {
  const servers = measured.servers.map((server) => ({ ...server, caveats: caveatsOf(server) }));
  // Servers with many cores get more clients than the load asks for.
  const summary = measured.summary.replace(/\d+ clients/, `${measured.clientCount} clients`);
  return { ...measured, summary, servers, verdict: verdictOf(servers) };
}

export function loadLines(load: LoadResult, { width, paint }: Terminal): string[] {
  const base = load.servers.find(({ product }) => product !== 'Tessera') ?? load.servers[0]!;
  const figures = ['REQUESTS/S', 'RATIO', 'P99 MS', 'CPU µS'].map((title): Column => ({ title, align: 'right' }));
  const rows = load.servers.map((server) => [
    server.name,
    withSpread(server.perSecond, formatCount),
    server === base ? '1' : ratioText(server.perSecond, base.perSecond),
    withSpread(server.p99Ms, (ms) => ms.toFixed(2)),
    withSpread(server.cpuUs, (us) => us.toFixed(1)),
    ['yellow', server.caveats.join(', ')] as const,
  ]);
  return [
    '',
    `${paint('bold', load.name)}: ${load.summary}`,
    paint('dim', `  ${load.clientCount} clients; p99 at ${formatCount(load.pacedPerSecond)} requests a second`),
    ...tableLines([{ title: 'SERVER' }, ...figures, { title: '' }], rows, width, paint),
    ...wrap(load.verdict.text, width - 2).map((line) => `  ${line}`),
    '',
  ];
}

export function legendLines(loads: readonly LoadResult[]): string[] {
  const used = new Set(loads.flatMap(({ servers }) => servers.flatMap((server) => server.caveats)));
  return [
    'A request is one round trip. Figures and ratios are medians of the rounds, and ± is half their range.',
    'noise: the rates differ by less than 5%, or the same server did not win every round',
    ...Array.from(used, (caveat) => `${caveat}: ${caveats[caveat]}`),
  ];
}

export function chartOf(loads: readonly LoadResult[], cpuModel: string): string {
  const groups = loads.map(({ name, servers }) => ({
    name,
    values: servers.map(({ perSecond }) => perSecond),
    remarks: servers.map((server) => server.caveats.join(', ')),
  }));
  const series = loads[0]!.servers.map(({ name }) => name);
  return drawChart({ title: `Requests per second on ${cpuModel}`, series, groups }, formatCount);
}

export function wrap(text: string, width: number): string[] {
  return text.match(new RegExp(`\\S.{0,${width - 1}}(?= |$)|\\S+`, 'g')) ?? [];
}

function ratioText(ones: readonly number[], others: readonly number[]): string {
  return isAbove(ones, others) || isAbove(others, ones) ? medianRatio(ones, others).toFixed(2) : 'noise';
}

function withSpread(values: readonly number[], show: (value: number) => string): string {
  const percent = Math.round((50 * (Math.max(...values) - Math.min(...values))) / median(values));
  return `${show(median(values))} ${`±${percent}%`.padStart(5)}`;
}
