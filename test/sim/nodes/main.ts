/**
 * Runs whole nodes under seeds.
 *
 *   npm run sim -- --seed 1 --runs 500        plays the seeds 1 to 500, and prints how often each fault has happened
 *   npm run sim -- --seed 17 --runs 1 --trace prints all that happens in one
 *   --topology NAME                           single, pair, cluster, sync-cluster or group, instead of the one that each seed draws
 *   --topology steady                         one node with 4 doors and 16 shards that stays up, under the commands of applications
 *   --topology surges                         one node whose second door is started by load, and parked again
 *   --rounds 30                               the length of a steady seed; a round has up to 4,000 operations, or one surge
 *   --faults 'kill -9,BGSAVE'                 these alone (faults.ts), without the routine phase
 *   --faults none                             the routine phase alone (routine.ts)
 *   --with doors,caches                       only seeds that have all these: doors, subscribers, caches, monitors,
 *                                             queues, eviction, forwarding, small (cheap to play),
 *                                             or a feature, uneven data or a policy (configuration.ts)
 *   --jobs 2                                  plays in so many processes at a time
 *   --memory 3000                             replaces a process that has more MB after a seed; not with --bug or --coverage
 *   --minutes 30                              stops after that time
 *   --keep-going                              goes on after a failure
 *   --traces DIR                              writes the trace of each failure into that directory
 *   --twice                                   plays each seed twice, and fails unless the traces are the same
 *   --bug NAME                                switches a planted bug on (planted-bugs.ts)
 *   --anywhere                                searches for it in all seeds, with their own topologies and faults
 *   --bug all                                 tells how many seeds each planted bug takes
 *   --coverage                                tells for each folder how many of its functions were called
 *   --rest 60                                 lets the clients go on at their ease for so many simulated seconds in the end
 *
 * A failure prints its seed, what did not hold, and the last lines of its trace. Exits with 1 after a failure, and with 2 for a wrong option.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { Random } from '../../../src/base/random.ts';
import { toolOptions } from '../../support/tool-options.ts';
import { Scheduler } from '../platform/scheduler.ts';
import { Violation } from '../violation.ts';
import { startCoverage } from './coverage.ts';
import { faults } from './faults.ts';
import { isPart, leaveSeeds, pairPrefix, playInParts, Totals } from './parts.ts';
import { drawPlan, features, steadyModes, topologies, type Topology } from './plan.ts';
import { type PlantedBug, plantedBugs } from './planted-bugs.ts';
import type { Outcome } from './play.ts';
import { Simulator } from './simulator.ts';
import { steadyFaults } from './steady.ts';
import { tuneV8 } from './tune-v8.ts';

const traceLinesMax = 40;
const progressSeeds = 50;
const searchedSeedsMax = 100_000;
const [collectionSeeds, steadyCollectionSeeds] = [10, 5];

const collectGarbage = tuneV8();

const { values } = toolOptions(import.meta.filename, {
  options: {
    seed: { type: 'string', default: '1' },
    runs: { type: 'string', default: '100' },
    topology: { type: 'string' },
    faults: { type: 'string' },
    with: { type: 'string' },
    jobs: { type: 'string', default: '1' },
    memory: { type: 'string' },
    minutes: { type: 'string' },
    trace: { type: 'boolean', default: false },
    'keep-going': { type: 'boolean', default: false },
    traces: { type: 'string' },
    twice: { type: 'boolean', default: false },
    coverage: { type: 'boolean', default: false },
    bug: { type: 'string' },
    anywhere: { type: 'boolean', default: false },
    rounds: { type: 'string', default: '30' },
    rest: { type: 'string', default: '0' },
  },
});
const [firstSeed, runCount, restMs] = [wholeNumber('seed', 0), wholeNumber('runs', 1), 1000 * wholeNumber('rest', 0)];
const [jobCount, roundCount] = [wholeNumber('jobs', 1), wholeNumber('rounds', 1)];
const megabytesMax = values.memory === undefined ? 3000 : wholeNumber('memory', 1);
const endMs = values.minutes === undefined ? Infinity : 60_000 * Number(values.minutes);
if (!(endMs > 0)) refuse(`--minutes ${values.minutes} is not a number above 0`);
const topology = values.topology === undefined ? undefined : oneOf('topology', values.topology, [...topologies, ...steadyModes]);
const faultNames = values.faults === 'none' ? [] : values.faults?.split(',');
const wantedFaults = faultNames?.map((fault) => oneOf('faults', fault, faults.map(({ name }) => name)));
const wantedFeatures = values.with?.split(',').map((name) => features[oneOf('with', name, Object.keys(features) as (keyof typeof features)[])]) ?? [];
const possible = topologies.filter((each) => faults.every((fault) => wantedFaults?.includes(fault.name) !== true || (fault.topologies?.includes(each) ?? true)));
if (possible.length === 0) refuse('no topology has all these faults');
if (topology === 'steady') wantedFaults?.forEach((fault) => oneOf('faults', fault, steadyFaults));
else if (topology === 'surges') wantedFaults?.forEach(() => refuse('--topology surges has no faults'));
else if (topology !== undefined && !possible.includes(topology)) refuse(`these faults need --topology ${possible.join(' or ')}`);
if (wantedFeatures.includes(features.forwarding) && ['single', 'pair', ...steadyModes].includes(topology!)) refuse('forwarding needs a cluster or a group');
if (values.bug === 'all') findBugs(Object.keys(plantedBugs));
else if (values.bug !== undefined || values.coverage || runCount === 1 || isPart) await run();
else if (!await playInParts({ seeds: seedsFor(undefined), runCount, jobCount, endMs, keepsGoing: values['keep-going'] })) process.exitCode = 1;

async function run(): Promise<void> {
  const bug = values.bug === undefined ? undefined : plantedBugs[oneOf('bug', values.bug, Object.keys(plantedBugs))];
  const place = values.anywhere ? undefined : bug;
  const endCoverage = values.coverage ? await startCoverage() : undefined;
  const simulator = await Simulator.build(values.bug);
  const totals = new Totals();
  let [playedCount, checkedCount] = [0, 0];
  for (const seed of seedsFor(place).take(runCount)) {
    if (performance.now() > endMs) break;
    if (isPart && playedCount > 0 && residentMegabytes() > megabytesMax) {
      leaveSeeds(runCount - playedCount);
      break;
    }
    playedCount++;
    const options = {
      topology: topology ?? place?.topology ?? topologyForFaults(seed), faults: wantedFaults ?? place?.faults,
      restMs, roundCount,
    };
    const outcome = await simulator.play(seed, options);
    const again = values.twice ? await simulator.play(seed, options) : outcome;
    const failure = again.digest === outcome.digest ? outcome.failure : differenceOf(outcome.trace, again.trace);
    if (values.trace) console.log(`${outcome.trace.join('\n')}\ndigest ${outcome.digest}`);
    for (const [fault, count] of outcome.faults) totals.add(fault, count);
    for (const pair of outcome.featurePairs) totals.add(pairPrefix + pair, 1);
    totals.add(`seeds: ${outcome.topology}`, 1);
    totals.add('seeds that failed', failure === undefined ? 0 : 1);
    totals.add('simulated seconds', outcome.simulatedMs / 1000);
    totals.add('operations', outcome.operationCount);
    totals.add('operations whose replies were checked', outcome.checkedCount);
    checkedCount += outcome.checkedCount;
    // V8 drops all optimized code that refers to a node which it collects, so this has to be rare.
    if (playedCount % (outcome.topology === 'steady' ? steadyCollectionSeeds : collectionSeeds) === 0) collectGarbage();
    if (playedCount % progressSeeds === 0 || outcome.topology === 'steady') {
      const cost = `${cpuSeconds().toFixed(0)} s of CPU time, ${residentMegabytes().toFixed(0)} MB`;
      console.log(`seeds ${firstSeed} to ${seed}: ${checkedCount} checked operations, ${cost}`);
    }
    if (failure === undefined) continue;
    explain(seed, { ...outcome, failure });
    process.exitCode = 1;
    if (bug !== undefined) {
      const effort = `${playedCount} seeds and ${cpuSeconds().toFixed(0)} s of CPU time`;
      const failsAnyway = (await (await Simulator.build()).play(seed, options)).failure !== undefined;
      console.log(`verdict: ${failsAnyway ? `seed ${seed} also fails without the bug` : `found after ${effort}`}: ${textOf(failure).split('\n')[0]}`);
    }
    if (!values['keep-going']) return;
  }
  if (bug !== undefined && process.exitCode !== 1) console.log(`verdict: not found by ${playedCount} seeds`);
  totals.add('seconds of CPU time', cpuSeconds());
  totals.add('MB of memory at most', process.resourceUsage().maxRSS / 1024);
  totals.print();
  if (endCoverage !== undefined) console.log((await endCoverage()).join('\n'));
}

/** Searches for each bug in a process of its own, since a build of the program takes much memory. */
function findBugs(names: readonly string[]): void {
  for (const name of names) {
    const words = [import.meta.filename, '--bug', name, '--seed', values.seed, '--runs', values.runs];
    if (values.anywhere) words.push('--anywhere');
    const { stdout, stderr } = spawnSync(process.execPath, [...process.execArgv, ...words], { encoding: 'utf8', maxBuffer: Infinity });
    const [, verdict] = /^verdict: (.*)/m.exec(stdout) ?? [];
    console.log(`${name}: ${verdict ?? stderr}`);
    if (verdict?.startsWith('found') !== true) process.exitCode = 1;
  }
}

/** Returns a topology in which the wanted faults can happen; undefined if they can in all, so that the seed draws one. */
function topologyForFaults(seed: number): Topology | undefined {
  return possible.length < topologies.length ? possible[seed % possible.length] : undefined;
}

/** Returns the seeds to play: all from the first on, or those that have the wanted features and in which the bug can happen. */
function* seedsFor(bug: PlantedBug | undefined): Generator<number> {
  for (let seed = firstSeed, lastFound = seed; seed < lastFound + searchedSeedsMax; seed++) {
    const plan = drawPlan(new Scheduler(new Random(seed)), seed, topology ?? bug?.topology ?? topologyForFaults(seed));
    if (bug?.needs?.(plan) === false || !wantedFeatures.every((has) => has(plan))) continue;
    lastFound = seed;
    yield seed;
  }
  refuse(`none of ${searchedSeedsMax} seeds in a row has all that these options ask for`);
}

function explain(seed: number, outcome: Outcome): void {
  if (values.traces !== undefined) {
    mkdirSync(values.traces, { recursive: true });
    writeFileSync(`${values.traces}/${outcome.topology}-${seed}.txt`, [...outcome.trace, textOf(outcome.failure), ''].join('\n'));
  }
  // The lines of clients are too many. A failure names those that matter.
  if (!values.trace && !values['keep-going']) console.log(outcome.trace.filter((line) => !/^ *[\d.]+ ([cms]\d[\d.]*|last) /.test(line)).slice(-traceLinesMax).join('\n'));
  console.log(`seed ${seed} (${outcome.topology}): ${textOf(outcome.failure)}`);
  const options = (['topology', 'faults', 'bug'] as const).map((name) => (values[name] === undefined ? '' : ` --${name} '${values[name]}'`)).join('');
  const length = steadyModes.some((mode) => mode === outcome.topology) ? ` --rounds ${roundCount}` : restMs > 0 ? ` --rest ${values.rest}` : '';
  const words = `--seed ${seed} --runs 1 --trace${options}${values.anywhere ? ' --anywhere' : ''}${length}`;
  if (!values['keep-going']) console.log(`the whole trace: npm run sim -- ${words}`);
}

function residentMegabytes(): number {
  return process.memoryUsage.rss() / 2 ** 20;
}

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

function textOf(failure: unknown): string {
  return failure instanceof Violation ? failure.message : (failure as Error).stack ?? String(failure);
}

function wholeNumber(name: 'seed' | 'runs' | 'rest' | 'jobs' | 'rounds' | 'memory', least: number): number {
  const text = values[name] ?? '';
  if (!/^\d{1,10}$/.test(text) || Number(text) < least) refuse(`--${name} ${text} is not a whole number of at least ${least}`);
  return Number(text);
}

function oneOf<Word extends string>(name: string, text: string, words: readonly Word[]): Word {
  if (!words.includes(text as Word)) refuse(`--${name} ${text} is none of ${words.join(', ')}`);
  return text as Word;
}

function refuse(reason: string): never {
  console.error(reason);
  process.exit(2);
}

function differenceOf(first: readonly string[], second: readonly string[]): Error {
  const at = first.findIndex((line, i) => line !== second[i]);
  const lines = [first, second].map((trace) => trace.slice(Math.max(0, at - 8), at + 3).join('\n'));
  return new Error(`the same seed gives another trace, from line ${at + 1} on:\n${lines.join('\n\n')}`);
}
