/**
 * Compares the CPU time of servers on a host whose speed changes from second to second. They take turns of 50 ms on
 * the same core, so each meets the same changes.
 */
import { execFileSync } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { allowedCpus } from '../../src/benchmark/affinity.ts';
import { mainThreadSeconds, wholeProcessSeconds } from '../../src/benchmark/processor-time.ts';
import { byTurns } from '../../src/benchmark/statistics.ts';
import type { Server } from '../../test/support/server.ts';
import type { Run } from './workloads.ts';

export interface Subject {
  /** The server that has the clients, and then its replicas. */
  readonly servers: readonly Server[];
  readonly clients: { run(seconds: number, perSecond?: number): Counted | Promise<Counted> };
}

/** What half of a subject's turns come to. Its times are for one exchange, and `cpuUs` is that of all servers. */
export interface Half extends Run {
  /** The CPU time of the first server, and of its main thread. */
  readonly primaryUs: number;
  readonly mainUs: number;
  readonly loadBusy: number;
}

type Counted = Pick<Run, 'count'>;
/** The exchanges of a turn, and seconds. */
type Turn = Readonly<Record<'count' | 'elapsed' | 'generator' | 'all' | 'primary' | 'main', number>>;

const turnSeconds = 0.05;
/** What servers do after their last reply belongs to their turn. Replicas need longer for it. */
const [pauseMs, replicatedPauseMs] = [4, 15];

/** Gives the first server of each set-up the last core. Their replicas and this process get the first. */
export function pinToCores(setups: readonly (readonly Server[])[]): Disposable {
  const cpus = allowedCpus();
  const pinAll = (primaries: readonly number[], others: readonly number[]): void => {
    for (const servers of setups) for (const [i, { pid }] of servers.entries()) pin(pid, i === 0 ? primaries : others);
    pin(process.pid, others);
  };
  pinAll(cpus.slice(-1), cpus.slice(0, 1));
  return { [Symbol.dispose]: () => pinAll(cpus, cpus) };
}

/**
 * Returns each subject's two halves, whose difference shows how far to trust them. They are sums, since a median of
 * turns would leave out garbage collections. A tenth more turns come first, and do not count.
 */
export async function inShortTurns(subjects: readonly Subject[], turnCount: number): Promise<Half[][]> {
  await byTurns(subjects, Math.ceil(turnCount / 10), takeTurn);
  const halfCount = Math.ceil(turnCount / 2);
  const turns = await byTurns(subjects, 2 * halfCount, takeTurn);
  return turns.map((own) => [sumUp(own.slice(0, halfCount)), sumUp(own.slice(halfCount))]);
}

function pin(pid: number, cpus: readonly number[], triesLeft = 3): void {
  try {
    execFileSync('taskset', ['--all-tasks', '--cpu-list', '--pid', cpus.join(), String(pid)], { stdio: 'pipe' });
  } catch (error) {
    // taskset gives up if a thread ends meanwhile.
    if (triesLeft === 1) throw error;
    pin(pid, cpus, triesLeft - 1);
  }
}

async function takeTurn({ servers, clients }: Subject): Promise<Turn> {
  const cpuSeconds = (): number[] => [
    mainThreadSeconds(process.pid),
    mainThreadSeconds(servers[0]!.pid),
    ...servers.map(({ pid }) => wholeProcessSeconds(pid)),
  ];
  const before = cpuSeconds();
  const beganMs = performance.now();
  const { count } = await clients.run(turnSeconds);
  const elapsed = (performance.now() - beganMs) / 1000;
  await delay(servers.length === 1 ? pauseMs : replicatedPauseMs);
  const [generator, main, ...each] = cpuSeconds().map((seconds, i) => seconds - before[i]!);
  return { count, elapsed, generator: generator!, main: main!, primary: each[0]!, all: each.reduce((a, b) => a + b) };
}

function sumUp(turns: readonly Turn[]): Half {
  const sum = (field: keyof Turn): number => turns.reduce((total, turn) => total + turn[field], 0);
  const usEach = (field: keyof Turn): number => (sum(field) * 1e6) / sum('count');
  return {
    count: sum('count'),
    perSecond: sum('count') / sum('elapsed'),
    cpuUs: usEach('all'),
    primaryUs: usEach('primary'),
    mainUs: usEach('main'),
    loadBusy: sum('generator') / sum('elapsed'),
  };
}
