/**
 * The process in which nodes.test.ts plays its fixed seeds, one for each message. They share the build of the program
 * and its realms, which cost more than a small seed does.
 */
import { Random } from '../../../src/base/random.ts';
import { Scheduler } from '../platform/scheduler.ts';
import { drawPlan, features, type Mode, type Plan } from './plan.ts';
import { Simulator } from './simulator.ts';
import { tuneV8 } from './tune-v8.ts';

/** Asks for the first seed that has all features of `with`. The fields mean what the options of main.ts do. */
export interface Wanted {
  readonly topology: Mode;
  readonly with: readonly string[];
  readonly faults?: readonly string[];
  readonly rest?: number;
  /** A pattern for the log. A fault may hit any node, so a few further seeds are played until one matches. */
  readonly shows?: string;
}

export interface Played {
  /** What did not hold, and the command that replays it. */
  readonly failure: string | undefined;
  readonly checkedCount: number;
  /** How often each fault has happened. */
  readonly counts: Readonly<Record<string, number>>;
  /** The lines of the trace that nodes have logged. */
  readonly log: string;
}

const searchedSeedsMax = 100_000;
const playedSeedsMax = 8;

tuneV8();
const simulator = await Simulator.build();
process.on('message', async (wanted: Wanted) => process.send!(await play(wanted)));

async function play(wanted: Wanted): Promise<Played> {
  const effect = new RegExp(wanted.shows ?? '');
  for (let seed = nextSeed(wanted, 0), count = 1; ; seed = nextSeed(wanted, seed), count++) {
    const played = await playSeed(wanted, seed);
    if (played.failure !== undefined || effect.test(played.log) || count === playedSeedsMax) return played;
  }
}

async function playSeed({ topology, faults, rest = 0 }: Wanted, seed: number): Promise<Played> {
  const outcome = await simulator.play(seed, { topology, faults, restMs: 1000 * rest, roundCount: 1 });
  const faultWords = faults === undefined ? '' : ` --faults '${faults.join(',') || 'none'}'`;
  const words = `--seed ${seed} --runs 1 --trace --topology ${topology} --rounds 1 --rest ${rest}${faultWords}`;
  const failure = outcome.failure instanceof Error ? outcome.failure.stack : String(outcome.failure);
  return {
    failure: outcome.failure === undefined ? undefined : `${failure}\nthe whole trace: npm run sim -- ${words}`,
    checkedCount: outcome.checkedCount,
    counts: Object.fromEntries(outcome.faults),
    log: outcome.trace.filter((line) => /^ *[\d.]+ n\d+ /.test(line)).join('\n'),
  };
}

function nextSeed({ topology, with: names }: Wanted, last: number): number {
  const tests: Readonly<Record<string, (plan: Plan) => boolean>> = features;
  for (let seed = last + 1; seed < searchedSeedsMax; seed++) {
    const plan = drawPlan(new Scheduler(new Random(seed)), seed, topology);
    if (names.every((name) => tests[name]!(plan))) return seed;
  }
  throw new Error(`no seed has ${names.join(', ')}`);
}
