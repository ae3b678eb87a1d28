/** Decides what the rounds show: which server is the better choice for a load, and which figures cannot be trusted. */
import { median, medianRatio } from '../../benchmark/statistics.ts';
import { formatCount, plural } from '../amounts.ts';
import type { Rounds } from './measure.ts';

export interface Verdict {
  /** The product to choose, or null if the run does not tell. */
  readonly choice: Rounds['product'] | null;
  readonly text: string;
}

export const caveats = {
  'generator-bound': 'the load generator was the limit, so the server may be able to serve more',
  'shared cores': 'the load generator ran on some of the same cores, so the server could not use them fully',
  'warming up': 'the JIT compiler was still at work; raise --seconds',
} as const;
export type Caveat = keyof typeof caveats;

const [generatorBusyMax, compilerShareMax, noiseRatio] = [0.9, 0.1, 1.05];

export function caveatsOf({ generatorBusy, sharesCores, compilerShare }: Rounds): Caveat[] {
  const found: (Caveat | false)[] = [
    median(generatorBusy) >= generatorBusyMax && 'generator-bound',
    sharesCores && 'shared cores',
    median(compilerShare) >= compilerShareMax && 'warming up',
  ];
  return found.filter((caveat) => caveat !== false);
}

/** Whether `ones` are higher beyond noise: in every round, and by over 5% in the median. */
export function isAbove(ones: readonly number[], others: readonly number[]): boolean {
  return ones.every((one, round) => one > others[round]!) && medianRatio(ones, others) > noiseRatio;
}

export function verdictOf(servers: readonly Rounds[]): Verdict {
  const ours = fastest(servers.filter(({ product }) => product === 'Tessera'))!;
  const peer = fastest(servers.filter(({ product }) => product !== 'Tessera'));
  if (peer === undefined) {
    return { choice: null, text: `${named(ours)} serves ${formatCount(median(ours.perSecond))} requests a second.` };
  }
  const verdict = compareRates(ours, peer) ?? compareRates(peer, ours) ?? compareCosts(ours, peer);
  const contenders = [ours, ...servers.filter(({ cores, sharesCores }) => cores > ours.cores && !sharesCores)];
  const isWarm = contenders.every((server) => !caveatsOf(server).includes('warming up'));
  if (verdict.choice === 'Tessera' || isWarm) return doubtOf(verdict, [ours, peer], servers) ?? verdict;
  return { choice: null, text: 'Undecided: Tessera is not ahead, but was still warming up. Raise --seconds.' };
}

/** Sums up the verdicts of all loads. */
export function conclusionOf(loads: readonly { name: string; verdict: Verdict }[]): string {
  const sentences = Array.from(
    Map.groupBy(loads, ({ verdict }) => verdict.choice),
    ([choice, some]) => {
      const names = new Intl.ListFormat('en-GB').format(some.map(({ name }) => name));
      return choice === null
        ? `There is no clear winner for ${names}.`
        : `${choice} is the better choice for ${names}.`;
    },
  );
  return sentences.join(' ');
}

/** More cores count only if they are faster beyond noise. The servers are in ascending order of cores. */
function fastest([first, ...larger]: readonly Rounds[]): Rounds | undefined {
  return first && larger.reduce((best, next) => (isAbove(next.perSecond, best.perSecond) ? next : best), first);
}

/** Returns a verdict if `one` is faster, and the load generator has not held `other` back. */
function compareRates(one: Rounds, other: Rounds): Verdict | undefined {
  if (!isAbove(one.perSecond, other.perSecond) || isGeneratorBound(other)) return undefined;
  const sentences = [`${named(one)} serves ${times(one.perSecond, other.perSecond)} the requests of ${named(other)}.`];
  if (isAbove(one.cpuUs, other.cpuUs)) {
    sentences.push(`Up to ${formatCount(median(other.perSecond))} requests a second, ${other.product} is cheaper.`);
  }
  if (isAbove(one.p99Ms, other.p99Ms)) sentences.push(`${other.product} has the lower p99.`);
  return { choice: one.product, text: `${one.product} is the better choice: ${sentences.join(' ')}` };
}

function compareCosts(ours: Rounds, peer: Rounds): Verdict {
  const rates = [ours, peer].some(isGeneratorBound)
    ? 'the load generator limits the rate'
    : 'the difference in rate is noise';
  const [cheap, costly] = medianRatio(ours.cpuUs, peer.cpuUs) < 1 ? [ours, peer] : [peer, ours];
  if (!isAbove(costly.cpuUs, cheap.cpuUs)) {
    return { choice: null, text: `No clear winner: ${rates}, and the difference in CPU time is noise.` };
  }
  const cost = `${named(costly)} takes ${times(costly.cpuUs, cheap.cpuUs)} the CPU time of ${named(cheap)}`;
  // A server that waits for the load generator batches less, and so takes more CPU time for each request.
  if (isGeneratorBound(costly)) return { choice: null, text: `No clear winner: ${cost}, but ${rates}.` };
  return { choice: cheap.product, text: `${cheap.product} is the better choice: ${rates}, and ${cost}.` };
}

/** Returns another verdict if the loser might win on more cores, where noise or the load generator hides its rate. */
function doubtOf({ choice }: Verdict, [ours, peer]: [Rounds, Rounds], servers: readonly Rounds[]): Verdict | undefined {
  if (choice === null) return undefined;
  const [winner, loser] = choice === 'Tessera' ? [ours, peer] : [peer, ours];
  for (const larger of servers.filter(({ product, cores }) => product === loser.product && cores > loser.cores)) {
    if (isGeneratorBound(larger)) {
      return { choice: null, text: `No clear winner: the load generator limits the rate of ${named(larger)}.` };
    }
    if (medianRatio(larger.perSecond, winner.perSecond) > noiseRatio) {
      return { choice: null, text: `No clear winner: ${named(larger)} is ahead, but within noise. Raise --seconds.` };
    }
  }
  return undefined;
}

function isGeneratorBound(server: Rounds): boolean {
  return caveatsOf(server).includes('generator-bound');
}

function named({ product, cores }: Rounds): string {
  return `${product} on ${plural(cores, 'core')}`;
}

function times(ones: readonly number[], others: readonly number[]): string {
  return `${medianRatio(ones, others).toFixed(2)} times`;
}
