/** Puts groups of Tesseras, and Redis with Sentinel, through the same faults, and prints what each has lost. */
import { Report } from '../../../bench/support/report.ts';
import { median } from '../../../src/benchmark/statistics.ts';
import { Random } from '../../../src/base/random.ts';
import { redisVersion } from '../../support/redis-binary.ts';
import type { Deploy, Setup } from './deployment.ts';
import { drawFault, type Fault, faultKinds, FaultRun, isFlawless, type Round } from './fault-run.ts';
import { hasOwnNetwork } from './network.ts';
import { deploySentinels } from './sentinels.ts';
import { deployGroup } from './tessera-group.ts';

interface Contestant {
  readonly name: string;
  readonly deploy: Deploy;
  /** How many deployments of each setup share the faults. Sentinel takes several times as long to recover from one. */
  readonly copyCount: number;
  /** Whether a loss is a bug, so that the logs are wanted. */
  readonly promisesNoLoss: boolean;
}

interface Result {
  readonly setup: Setup;
  readonly rounds: readonly Round[];
  readonly hasRecovered: boolean;
}

const setups: readonly Setup[] = [
  { hasWitness: true, appendonly: 'yes' }, { hasWitness: false, appendonly: 'yes' }, { hasWitness: true, appendonly: 'no' }, { hasWitness: false, appendonly: 'no' },
];

export const contestants: Readonly<Record<string, Contestant>> = {
  tessera: { name: 'Tessera', deploy: deployGroup, copyCount: 1, promisesNoLoss: true },
  sentinel: { name: `Redis ${redisVersion()} with Sentinel`, deploy: deploySentinels, copyCount: 3, promisesNoLoss: false },
};

/** Resolves with whether those who promise it have lost nothing. */
export async function compareUnderFaults(names: readonly string[], count: number, seed: number): Promise<boolean> {
  const kinds = faultKinds.filter((kind) => kind !== 'partition' || hasOwnNetwork);
  console.log(`seed ${seed}, ${count} faults: ${kinds.join(', ')}${hasOwnNetwork ? '' : '; partitions need unshare and ip'}`);
  const random = new Random(seed);
  const faults = Array.from({ length: count }, () => drawFault(random, kinds));
  let isWell = true;
  for (const contestant of names.map((name) => contestants[name]!)) {
    const laneCount = Math.min(count, setups.length * contestant.copyCount);
    const lanes = Array.from({ length: laneCount }, (_, lane) => runLane(contestant, lane, faults.filter((_fault, index) => index % laneCount === lane)));
    const results = await Promise.all(lanes);
    printResults(contestant.name, results);
    if (contestant.promisesNoLoss) isWell &&= results.every(({ rounds, hasRecovered }) => hasRecovered && rounds.every(isFlawless));
  }
  return isWell;
}

/** Runs one deployment, on addresses of its own. */
async function runLane({ name, deploy, promisesNoLoss }: Contestant, lane: number, faults: readonly Fault[]): Promise<Result> {
  const setup = setups[lane % setups.length]!;
  const title = `${name} ${lane + 1} (${setupText(setup)})`;
  const run = new FaultRun(await deploy(setup, [1, 2, 3].map((host) => `127.0.${lane + 1}.${host}`)));
  const rounds: Round[] = [];
  try {
    await run.start();
    for (const fault of faults) {
      const round = await run.suffer(fault);
      rounds.push(round);
      console.log(`${title}, fault ${rounds.length}: ${roundText(round)}`);
      if (promisesNoLoss && !isFlawless(round)) console.log(run.logs);
    }
    return { setup, rounds: await run.rounds(), hasRecovered: true };
  } catch (error) {
    const fault = faults[rounds.length];
    console.log(`${title} has not recovered${fault === undefined ? '' : ` from ${faultText(fault)}`}: ${(error as Error).message}\n${run.logs}`);
    return { setup, rounds, hasRecovered: false };
  } finally {
    await run.stop();
  }
}

function printResults(name: string, results: readonly Result[]): void {
  const report = new Report('faults');
  report.section(name);
  report.table(['setup', 'faults', 'acknowledged writes', 'lost', 'faults with a loss', 'wrong reads', 'not recovered'], setups.map((setup) => {
    const own = results.filter((result) => result.setup === setup);
    const rounds = own.flatMap((result) => result.rounds);
    const sum = (field: Exclude<keyof Round, 'fault'>): number => rounds.reduce((total, round) => total + round[field], 0);
    return [
      setupText(setup), rounds.length, sum('acknowledgedCount'), sum('lostCount'), rounds.filter(({ lostCount }) => lostCount > 0).length, sum('wrongReadCount'),
      own.filter(({ hasRecovered }) => !hasRecovered).length,
    ];
  }));
  const lasting = results.flatMap(({ rounds }) => rounds).filter(({ fault }) => fault.victim === 0 && fault.lastsMs === undefined);
  report.table(['lasting fault of the primary', 'faults', 'lost', 'ms without writes: median', 'most'], faultKinds.flatMap((kind) => {
    const rounds = lasting.filter(({ fault }) => fault.kind === kind);
    const outagesMs = rounds.map(({ outageMs }) => Math.round(outageMs));
    return rounds.length === 0 ? [] : [[kind, rounds.length, rounds.reduce((sum, { lostCount }) => sum + lostCount, 0), median(outagesMs), Math.max(...outagesMs)]];
  }));
}

function setupText({ hasWitness, appendonly }: Setup): string {
  return `${hasWitness ? '2 copies and a witness' : '3 copies'}, appendonly ${appendonly}`;
}

function faultText({ kind, victim, lastsMs }: Fault): string {
  return `${kind} of ${victim === 0 ? 'the primary' : 'another host'}${lastsMs === undefined ? '' : ` for ${lastsMs} ms`}`;
}

function roundText({ fault, acknowledgedCount, lostCount, misplacedCount, wrongReadCount, outageMs }: Round): string {
  return `${faultText(fault)}: ${lostCount} of ${acknowledgedCount} writes lost, ${misplacedCount} misplaced, ${wrongReadCount} wrong reads, ${Math.round(outageMs)} ms without writes`;
}
