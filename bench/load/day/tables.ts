/** Sums up the latencies of each event of `day`, in tables and a chart. */
import type { Contestant } from '../../support/contestants.ts';
import { grouped, type Report, round, spread } from '../../support/report.ts';
import { drawTimeChart } from '../../support/time-chart.ts';
import { loneEvents } from './events.ts';
import { clientCount } from './load-thread.ts';
import type { Scene } from './scenes.ts';

export interface Span {
  readonly name: string;
  readonly fromMs: number;
  readonly toMs: number;
  /** How long the event's job took; NaN if it has none. */
  readonly actSeconds: number;
  /** The CPU time of all servers for each second. */
  readonly cores: number;
}

export interface Outcome extends Span {
  readonly count: number;
  readonly lateCount: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly longestMs: number;
  /** The longest wait among the exchanges that were due in each step of the event. */
  readonly stepsMs: readonly number[];
}

export interface DayResults {
  readonly contestants: readonly Contestant[];
  readonly scenes: readonly Scene[];
  /** By contestant and round. */
  readonly outcomes: readonly (readonly (readonly Outcome[])[])[];
  readonly perSecond: number;
  /** The highest rate of the last contestant. */
  readonly highest: number;
}

export const lateMs = 20;
const stepMs = 100;

const longest = (some: Outcome[]): number => Math.max(...some.map(({ longestMs }) => longestMs));
const sum = (some: Outcome[], field: 'count' | 'lateCount'): number => some.reduce((all, one) => all + one[field], 0);
const latePercent = (some: Outcome[]): number => (100 * sum(some, 'lateCount')) / sum(some, 'count');

/** `answers` has for each exchange when it was due, and its latency. */
export function outcomeOf(span: Span, answers: Float32Array): Outcome {
  const latencies: number[] = [];
  const stepsMs = Array.from({ length: Math.ceil((span.toMs - span.fromMs) / stepMs) }, () => 0);
  for (let at = 0; at < answers.length; at += 2) {
    if (answers[at]! < span.fromMs || answers[at]! >= span.toMs) continue;
    const step = Math.floor((answers[at]! - span.fromMs) / stepMs);
    stepsMs[step] = Math.max(stepsMs[step]!, answers[at + 1]!);
    latencies.push(answers[at + 1]!);
  }
  const sorted = Float64Array.from(latencies).toSorted();
  const upTo = (share: number): number => sorted[Math.ceil(sorted.length * share) - 1] ?? Number.NaN;
  const lateCount = latencies.filter((ms) => ms > lateMs).length;
  return { ...span, count: sorted.length, lateCount, p50Ms: upTo(0.5), p99Ms: upTo(0.99), longestMs: upTo(1), stepsMs };
}

export function reportDay({ contestants, scenes, outcomes, perSecond, highest }: DayResults, report: Report): void {
  const names = contestants.map(({ name }) => name);
  const events = scenes.flatMap((scene) => scene.events.map((event) => ({ ...event, load: scene.load })));
  /** Returns a cell for each contestant, from its outcomes of some events in each round. */
  const cells = (eventNames: readonly string[], figure: (some: Outcome[]) => number, show = round): string[] =>
    outcomes.map((rounds) => {
      const some = rounds.map((own) => own.filter(({ name }) => eventNames.includes(name)));
      return some[0]!.length === 0 ? '-' : spread(some.map(figure), show);
    });

  report.section(`A day at ${grouped(perSecond)} exchanges a second, from ${clientCount} clients`);
  const shares: Readonly<Record<number, string>> = { 0.5: ', at half the rate', 0.25: ', at a quarter of the rate' };
  const afterRestart = loneEvents.map(({ name }) => name).filter((name) => name !== 'restart');
  report.table(
    ['longest wait, ms', '', ...names],
    [
      ...events.map(({ name, summary, load }) => [
        name,
        summary + (shares[load] ?? ''),
        ...cells([name], longest, grouped),
      ]),
      ['late requests', `% over ${lateMs} ms on one server, after its restart`, ...cells(afterRestart, latePercent)],
    ],
  );
  report.remark(`${names.at(-1)} reaches ${grouped(highest)} exchanges a second. The servers ran one after the other.`);

  const title = 'The longest wait over a day (less is better)';
  const series = names.map((name, i) => ({
    name,
    periods: new Map(outcomes[i]![0]!.map((outcome) => [outcome.name, outcome.stepsMs])),
  }));
  const legend = `A point is the longest wait in ms of the requests that were due within ${stepMs} ms (first round).`;
  report.picture(title, drawTimeChart({ title, legend, periods: events.map(({ name }) => name), series }));

  const details: Record<string, (some: Outcome[]) => number> = {
    'p50, ms': ([one]) => one!.p50Ms,
    'p99, ms': ([one]) => one!.p99Ms,
    [`requests over ${lateMs} ms, %`]: latePercent,
    'seconds until the job was seen done': ([one]) => one!.actSeconds,
    "cores in use, without Redis's forks": ([one]) => one!.cores,
  };
  for (const [heading, figure] of Object.entries(details)) {
    report.table(
      [heading, ...names],
      events.map(({ name }) => [name, ...cells([name], figure)]),
    );
  }
}
