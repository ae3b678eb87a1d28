/** The tables of the part `second-core`. The docs can quote a cell by a name such as `cache, gain`. */
import { grouped, percent, type Report, round, spread } from '../../support/report.ts';
import { median, medianRatio } from '../../../src/benchmark/statistics.ts';
import type { Run } from './inside-server.ts';
import type { InsideLoad } from './loads.ts';
import { assumed, modelOf, type Recordings } from './model.ts';

/** Runs are by round. */
export interface Measurement {
  readonly oneDoor: readonly Run[];
  readonly twoDoors: readonly Run[];
  /** The server with one door, while an unrelated server uses another core. */
  readonly besideAnother: readonly Run[];
  readonly peers: readonly (readonly Run[])[];
  /** These three are of the server with two doors. The time is for one exchange. */
  readonly runningDoors: number;
  readonly directShare: number;
  readonly lockWaitUs: number;
  readonly recordings: Recordings;
}

/** A load's cells, by the titles of their columns. */
export interface Row {
  readonly load: InsideLoad;
  readonly measured: Readonly<Record<string, string>>;
  readonly modelled: Readonly<Record<string, string>>;
  readonly gain: number;
  readonly isPredicted: boolean;
}

const tolerance = 0.2;

export function rowOf(load: InsideLoad, measurement: Measurement): Row {
  const { oneDoor, twoDoors, besideAnother, peers, runningDoors, directShare, lockWaitUs, recordings } = measurement;
  const [one, two] = [medianRun(oneDoor), medianRun(twoDoors)];
  const peerUs = Math.min(...peers.map((runs) => medianRun(runs).cpuUs));
  const gain = medianRatio(rates(twoDoors), rates(oneDoor));
  const model = modelOf(recordings, one, two.mainUs);
  const coreSpeed = medianRatio(mainTimes(oneDoor), mainTimes(besideAnother));
  const idealGain = one.elapsedUs / model(2);
  const predictedGain = idealGain * coreSpeed;
  const error = predictedGain / gain - 1;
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
  const modelled = {
    gain: round(gain),
    'predicted gain': round(predictedGain),
    error: percent(error),
    'on full cores': round(idealGain),
    'core speed': percent(coreSpeed),
  };
  return { load, measured, modelled, gain, isPredicted: Math.abs(error) <= tolerance };
}

export function reportSecondCore(rows: readonly Row[], report: Report): void {
  const summaries = rows.map(({ load }) => [load.name, load.summary]);
  report.table(['load', 'what it is'], summaries);
  report.remark(
    'Rates are exchanges per second, with the clients inside the server, so no client would see them. Of the server ' +
      "with two doors, the table has the share of direct commands, the share of the doors' time spent waiting for " +
      'locks, and the doors that were running at the end. The peer is the one that takes less CPU time.',
  );
  addTable(rows, 'measured', report);
  report.figure('median gain', round(median(rows.map(({ gain }) => gain))));
  report.section('The model');
  report.remark(
    'The predicted gain is that on two full cores, times the speed that a core keeps here while another is busy. ' +
      `A contended cache line takes ${assumed.lineUs * 1000} ns ([method](../../docs/internals/cores-model.md)).`,
  );
  addTable(rows, 'modelled', report);
  const missed = rows.filter(({ isPredicted }) => !isPredicted).map(({ load }) => `\`${load.name}\``);
  const hits = `${rows.length - missed.length} of ${rows.length}`;
  report.figure('loads predicted', hits);
  report.remark(`The predicted gain is within ${percent(tolerance)} of the measured one for ${hits} loads.`);
  if (missed.length > 0) report.remark(`Do not rely on the model for ${missed.join(', ')}.`);
}

function addTable(rows: readonly Row[], table: 'measured' | 'modelled', report: Report): void {
  const cells = rows.map((row) => [row.load.name, ...Object.values(row[table])]);
  report.table(['load', ...Object.keys(rows[0]![table])], cells);
  for (const row of rows) {
    for (const [title, text] of Object.entries(row[table])) report.figure(`${row.load.name}, ${title}`, text);
  }
}

function medianRun(runs: readonly Run[]): Run {
  const middle = (field: keyof Run): number => median(runs.map((run) => run[field]));
  return { elapsedUs: middle('elapsedUs'), cpuUs: middle('cpuUs'), mainUs: middle('mainUs') };
}

function mainTimes(runs: readonly Run[]): number[] {
  return runs.map(({ mainUs }) => mainUs);
}

function rates(runs: readonly Run[]): number[] {
  return runs.map(({ elapsedUs }) => 1e6 / elapsedUs);
}
