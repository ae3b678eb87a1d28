/** The tables of the part `second-core`. The docs can quote a cell by a name such as `cache, gain`. */
import { grouped, percent, type Report, round, spread } from '../../support/report.ts';
import { median, medianRatio } from '../../../src/benchmark/statistics.ts';
import type { Run } from './inside-server.ts';
import type { InsideLoad } from './loads.ts';

/** Runs are by round. */
export interface Measurement {
  readonly oneDoor: readonly Run[];
  readonly twoDoors: readonly Run[];
  readonly peers: readonly (readonly Run[])[];
  /** These three are of the server with two doors. The time is for one exchange. */
  readonly runningDoors: number;
  readonly directShare: number;
  readonly lockWaitUs: number;
}

/** A load's cells, by the titles of their columns. */
export interface Row {
  readonly load: InsideLoad;
  readonly measured: Readonly<Record<string, string>>;
  readonly gain: number;
}

export function rowOf(load: InsideLoad, measurement: Measurement): Row {
  const { oneDoor, twoDoors, peers, runningDoors, directShare, lockWaitUs } = measurement;
  const [one, two] = [medianRun(oneDoor), medianRun(twoDoors)];
  const peerUs = Math.min(...peers.map((runs) => medianRun(runs).cpuUs));
  const gain = medianRatio(rates(twoDoors), rates(oneDoor));
  const measured = {
    '1 door': spread(rates(oneDoor), grouped),
    '2 doors': spread(rates(twoDoors), grouped),
    gain: round(gain),
    direct: percent(directShare),
    waiting: percent(lockWaitUs / (runningDoors * two.elapsedUs)),
    running: String(runningDoors),
    'CPU µs, 1 door': round(one.cpuUs),
    'CPU µs, peer': round(peerUs),
  };
  return { load, measured, gain };
}

export function reportSecondCore(rows: readonly Row[], report: Report): void {
  const summaries = rows.map(({ load }) => [load.name, load.summary]);
  report.table(['load', 'what it is'], summaries);
  report.remark(
    'Rates are exchanges per second, with the clients inside the server, so no client would see them. Of the server ' +
      "with two doors, the table has the share of direct commands, the share of the doors' time spent waiting for " +
      'locks, and the doors that were running at the end. The peer is the one that takes less CPU time.',
  );
  const cells = rows.map(({ load, measured }) => [load.name, ...Object.values(measured)]);
  report.table(['load', ...Object.keys(rows[0]!.measured)], cells);
  for (const { load, measured } of rows) {
    for (const [title, text] of Object.entries(measured)) report.figure(`${load.name}, ${title}`, text);
  }
  report.figure('median gain', round(median(rows.map(({ gain }) => gain))));
}

function medianRun(runs: readonly Run[]): Run {
  const middle = (field: keyof Run): number => median(runs.map((run) => run[field]));
  return { elapsedUs: middle('elapsedUs'), cpuUs: middle('cpuUs') };
}

function rates(runs: readonly Run[]): number[] {
  return runs.map(({ elapsedUs }) => 1e6 / elapsedUs);
}
