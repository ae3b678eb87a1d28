/** Measures one load on all servers in a given time. They take turns, so that a slow spell of the host hits all. */
import { prepareExchanges, type RoundTrip, roundTrip, shareExchanges } from '../../benchmark/exchanges.ts';
import type { GeneratorPool, ThreadRun } from '../../benchmark/generator-pool.ts';
import { type Load, reseed, resetCommands, usualClientCount } from '../../benchmark/loads.ts';
import { threadTimes, wholeProcessSeconds } from '../../benchmark/processor-time.ts';
import { byTurns, median, quantile } from '../../benchmark/statistics.ts';
import type { Contestant } from './contestants.ts';
import type { ScratchServer } from './scratch-server.ts';

/** A server's figures, each by round. */
export interface Rounds extends Omit<Contestant, 'command'> {
  readonly perSecond: readonly number[];
  /** The CPU time of all its threads for one request. */
  readonly cpuUs: readonly number[];
  readonly p99Ms: readonly number[];
  /** The share of the time for which the load generator's threads were on a CPU. */
  readonly generatorBusy: readonly number[];
  /** The share of the server's CPU time that went to V8's background threads, which mostly compile. */
  readonly compilerShare: readonly number[];
}

export interface Measured extends Pick<Load, 'name' | 'summary'> {
  readonly clientCount: number;
  /** The rate at which the p99 of all servers was measured. */
  readonly pacedPerSecond: number;
  readonly servers: readonly Rounds[];
}

export interface Rig {
  readonly servers: readonly ScratchServer[];
  readonly pool: GeneratorPool;
  readonly onStep: (text: string) => void;
}

type FullRun = Record<'perSecond' | 'cpuUs' | 'generatorBusy' | 'compilerShare', number>;

/** One of two equal servers wins all of six rounds in 3% of the runs. */
const roundCount = 6;
const timeShares = { warmUp: 0.55, rate: 0.3, latency: 0.15 };
/** A peer compiles nothing, and gets this share of a Tessera's warm-up. */
const peerWarmUp = 0.1;
const turnSecondsMin = 0.01;
const clientsPerCore = 25;
const [exchangeCount, commandCountMax, fillDepth] = [30_000, 150_000, 500];

/** `endMs` is by `performance.now()`. */
export async function measureLoad(load: Load, { servers, pool, onStep }: Rig, endMs: number): Promise<Measured> {
  onStep(`${load.name}: filling the servers`);
  const clientCount = await prepare(load, servers, pool);
  const roundSeconds = (endMs - performance.now()) / 1000 / roundCount;
  const takeTurns = <T>(step: string, measure: (server: ScratchServer) => Promise<T>): Promise<T[][]> =>
    byTurns(servers, roundCount, (server) => {
      onStep(`${load.name}: ${step}`);
      for (const other of servers) other.setIdle(other !== server);
      return measure(server).catch((cause: Error) => {
        throw new Error(`the server "${server.contestant.name}" fails under ${load.name}: ${cause.message}`, { cause });
      });
    });
  const secondsOf = (share: number): number => Math.max(turnSecondsMin, roundSeconds * share);

  const warmUpShare = timeShares.warmUp / sum(servers.map(warmUpWeight));
  await takeTurns('warming up', (server) => pool.run(server, secondsOf(warmUpShare * warmUpWeight(server))));
  const runs = await takeTurns('rate', (server) => runFully(server, pool, secondsOf(timeShares.rate / servers.length)));
  const pacedPerSecond = Math.min(...runs.map((own) => median(own.map(({ perSecond }) => perSecond)))) / 3;
  const p99sMs = await takeTurns('latency', async (server) =>
    p99MsOf(await pool.run(server, secondsOf(timeShares.latency / servers.length), pacedPerSecond)),
  );

  const rounds = servers.map(({ contestant: { name, product, cores, sharesCores, directives } }, i): Rounds => {
    const all = (field: keyof FullRun): number[] => runs[i]!.map((run) => run[field]);
    return {
      name,
      product,
      cores,
      sharesCores,
      directives,
      perSecond: all('perSecond'),
      cpuUs: all('cpuUs'),
      p99Ms: p99sMs[i]!,
      generatorBusy: all('generatorBusy'),
      compilerShare: all('compilerShare'),
    };
  });
  return { name: load.name, summary: load.summary.replaceAll('`', ''), clientCount, pacedPerSecond, servers: rounds };
}

/** Fills the servers and connects the clients. Resolves with their number, which is the same for all servers. */
async function prepare(load: Load, servers: readonly ScratchServer[], pool: GeneratorPool): Promise<number> {
  reseed();
  const commands = [...resetCommands, ...load.fill()];
  const pipelines: RoundTrip[] = [];
  for (let at = 0; at < commands.length; at += fillDepth) pipelines.push(roundTrip(commands.slice(at, at + fillDepth)));
  for (const server of servers) server.setIdle(false);
  await Promise.all(servers.map((server) => server.send(pipelines)));
  const clientCount = Math.max(
    load.clientCount ?? usualClientCount,
    ...servers.map(({ cores }) => cores * clientsPerCore),
  );
  await pool.connect(servers, shareExchanges(prepareExchanges(load, exchangeCount, commandCountMax)), clientCount);
  return clientCount;
}

async function runFully(server: ScratchServer, pool: GeneratorPool, seconds: number): Promise<FullRun> {
  const [compilerBefore, cpuBefore, startMs] = [
    compilerSeconds(server),
    wholeProcessSeconds(server.pid),
    performance.now(),
  ];
  const threads = await pool.run(server, seconds);
  const [elapsedMs, cpuSeconds] = [performance.now() - startMs, wholeProcessSeconds(server.pid) - cpuBefore];
  const count = sum(threads.map((thread) => thread.count));
  return {
    perSecond: (count * 1000) / elapsedMs,
    cpuUs: (cpuSeconds * 1e6) / count,
    generatorBusy: sum(threads.map(({ busy }) => busy)) / threads.length,
    compilerShare: (compilerSeconds(server) - compilerBefore) / cpuSeconds || 0,
  };
}

/** NaN if the kernel keeps no scheduler statistics, or a thread has just ended. */
function compilerSeconds({ pid }: ScratchServer): number {
  try {
    return sum(threadTimes(pid).map(({ name, seconds }) => (name.includes('V8') ? seconds : 0)));
  } catch {
    return Number.NaN;
  }
}

function warmUpWeight({ contestant }: ScratchServer): number {
  return contestant.product === 'Tessera' ? 1 : peerWarmUp;
}

function p99MsOf(threads: readonly ThreadRun[]): number {
  const latenciesMs = threads.flatMap((thread) => thread.latenciesMs);
  return quantile(latenciesMs, 0.99);
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
