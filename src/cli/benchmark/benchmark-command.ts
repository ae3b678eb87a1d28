/** `tessera benchmark`: measures Tessera on this host at several numbers of cores, beside Redis or Valkey. */
import { accessSync, constants, statSync, writeFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { linuxFfi } from '../../base/ffi.ts';
import { GeneratorPool } from '../../benchmark/generator-pool.ts';
import { contendedLoads, type Load, usualLoads } from '../../benchmark/loads.ts';
import { tesseraVersion } from '../../config/version.ts';
import { plural } from '../amounts.ts';
import type { Endpoint } from '../connect.ts';
import { freePorts } from '../free-port.ts';
import { interruption } from '../interrupt.ts';
import { Progress } from '../move/progress.ts';
import { reasonOf } from '../reason.ts';
import type { Terminal } from '../terminal.ts';
import { CommandError, UsageError } from '../usage.ts';
import { type Contestant, contestantsOf, findPeer } from './contestants.ts';
import { imitate } from './imitation.ts';
import { measureLoad } from './measure.ts';
import { inspectHost, type Plan, planFor } from './plan.ts';
import { readProfile } from './profile.ts';
import { chartOf, legendLines, loadLines, type LoadResult, resultOf, wrap } from './report.ts';
import { loopback, ScratchServer } from './scratch-server.ts';
import { conclusionOf } from './verdict.ts';

export interface BenchmarkOptions {
  readonly like: Endpoint | undefined;
  readonly loads: readonly string[];
  readonly cores: readonly number[] | undefined;
  readonly peer: string | undefined;
  /** For the whole run. */
  readonly seconds: number | undefined;
  readonly chart: string | undefined;
  readonly json: boolean;
}

const usualChart = 'tessera-benchmark.svg';
const offeredLoads = [...usualLoads, ...contendedLoads].filter(({ overTls }) => !overTls);
/** The default time: so much for each load and Tessera, up to a limit for each load. */
const [secondsPerServer, loadSecondsMax] = [16, 42];

/** Throws CommandError or UsageError. */
export async function benchmark(options: BenchmarkOptions, terminal: Terminal): Promise<boolean> {
  const named = [...new Set(options.loads)].map(loadNamed);
  if (linuxFfi() === undefined) throw new CommandError('it needs Linux, and Node 26.9 or newer');
  if (options.chart !== undefined) expectWritable(options.chart);
  const peer = findPeer(options.peer);
  const host = await inspectHost();
  const plan = planFor(host, options.cores);
  const imitation = options.like && imitate(await readProfile(options.like));
  const loads = imitation ? [imitation.load] : named;
  const seconds = options.seconds ?? loads.length * Math.min(loadSecondsMax, secondsPerServer * plan.coreCounts.length);
  const notes = [...plan.notes, ...(imitation?.notes ?? [])];
  if (peer === undefined) notes.push('There is no redis-server or valkey-server on the PATH to compare with.');

  const say = (...lines: readonly string[]): void => (options.json ? undefined : terminal.say(lines.join('\n')));
  const cpuModel = cpus()[0]?.model.trim() ?? process.arch;
  say(`Tessera ${tesseraVersion} on ${cpuModel}, ${plural(host.cores, 'core')}. This takes about ${seconds} s.`);
  for (const note of notes) say(...wrap(note, terminal.width));
  const results: LoadResult[] = [];
  const [progress, endMs] = [new Progress(terminal, true), performance.now() + seconds * 1000];
  let lastStep = '';
  const onStep = (step: string): void => {
    if (step === lastStep || !progress.isDue) return;
    progress.show(1 - (endMs - performance.now()) / (seconds * 1000), (lastStep = step));
  };
  await withServers(contestantsOf(plan, peer), plan, async (servers, pool) => {
    for (const [i, load] of loads.entries()) {
      // The first load gets half as much time again, since it also compiles the code that all commands share.
      const share = i === 0 ? 1.5 / (loads.length + 0.5) : 1 / (loads.length - i);
      const loadEndMs = performance.now() + (endMs - performance.now()) * share;
      results.push(resultOf(await measureLoad(load, { servers, pool, onStep }, loadEndMs)));
      say(...loadLines(results.at(-1)!, terminal));
    }
  });

  const doubts = imitation?.notes.slice(0, 1) ?? [];
  if (plan.unsharedCores < 2) doubts.push('This host is too small to show what more cores bring.');
  if (plan.isHostBusy) doubts.push('The host was busy, so repeat this on an idle one.');
  const conclusion = peer ? [conclusionOf(results), ...doubts].join(' ') : null;
  say(...legendLines(results).map((line) => terminal.paint('dim', line)), '');
  for (const line of wrap(conclusion ?? '', terminal.width)) say(terminal.paint('bold', line));
  const chart = writeChart(options.chart ?? usualChart, chartOf(results, cpuModel), terminal);
  if (chart !== null) say(`The chart is in ${chart}.`);
  const isOk = chart !== null || options.chart === undefined;
  const like = imitation ? { missedShare: imitation.missedShare, missed: imitation.missed } : null;
  const facts = { version: tesseraVersion, host: { cpuModel, arch: process.arch, cores: host.cores } };
  if (options.json) terminal.say(JSON.stringify({ isOk, ...facts, notes, like, loads: results, conclusion, chart }));
  return isOk;
}

function loadNamed(name: string): Load {
  const load = offeredLoads.find((each) => each.name === name);
  if (load !== undefined) return load;
  throw new UsageError(`there is no load '${name}'; the loads are ${offeredLoads.map((each) => each.name).join(', ')}`);
}

async function withServers(
  contestants: readonly Contestant[],
  plan: Plan,
  use: (servers: readonly ScratchServer[], pool: GeneratorPool) => Promise<void>,
): Promise<void> {
  const ports = await freePorts(loopback, contestants.length);
  const servers: ScratchServer[] = [];
  const stop = (): Promise<unknown> => Promise.all(servers.map((server) => server.stop()));
  const signal = interruption('the scratch servers and their files are removed');
  // Whatever is under way then fails.
  signal.addEventListener('abort', stop);
  let pool: GeneratorPool | undefined;
  try {
    pool = new GeneratorPool(plan.generatorCpus);
    for (const [i, contestant] of contestants.entries()) {
      servers.push(new ScratchServer(contestant, plan.serverCpus.slice(0, contestant.cores), ports[i]!));
    }
    await Promise.all(servers.map((server) => server.start()));
    await use(servers, pool);
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof CommandError) throw error;
    // A server's connections may close before its log does.
    await sleep(200);
    throw servers.find(({ failure }) => failure)?.failure ?? new CommandError(reasonOf(error), { cause: error });
  } finally {
    await stop();
    await pool?.close();
  }
}

function expectWritable(path: string): void {
  try {
    const found = statSync(path, { throwIfNoEntry: false });
    if (found?.isDirectory()) throw new Error('it is a directory');
    accessSync(found ? path : dirname(path), constants.W_OK);
  } catch (error) {
    throw new CommandError(`cannot write ${path}: ${reasonOf(error)}`, { cause: error });
  }
}

/** Returns the path, or null after a failure, which must not cost the results. */
function writeChart(path: string, svg: string, { complain }: Terminal): string | null {
  try {
    writeFileSync(path, svg);
    return path;
  } catch (error) {
    complain(`tessera benchmark: cannot write ${path}: ${reasonOf(error)}`);
    return null;
  }
}
