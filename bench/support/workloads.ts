/**
 * Runs workloads on several servers by turns. A run lasts a fixed time rather than a fixed number of requests, so a part takes about as long on
 * any machine: the warm-up finds the number, which is then the same for all servers.
 */
import type { Server } from '../../test/support/server.ts';
import type { Contestant } from './contestants.ts';
import { processorSeconds } from '../../src/benchmark/processor-time.ts';
import { type Load, redisBenchmark } from './redis-benchmark.ts';
import { byTurns, median, medianRatio } from '../../src/benchmark/statistics.ts';

export interface Effort {
  readonly rounds: number;
  /** Times and sizes are divided by this. */
  readonly hurry: number;
  /** Only workloads whose names contain this text run. */
  readonly only: string;
}

export interface Workload {
  readonly name: string;
  /** Makes the data for a run of `count` requests. Its time is not measured. */
  readonly prepare?: (server: Server, count: number) => Promise<unknown>;
  /** Sends about `count` requests. */
  readonly run: (server: Server, count: number) => Promise<Sent>;
}

export interface Sent {
  readonly count: number;
  readonly perSecond: number;
  readonly p99Ms?: number;
  /** The share of the time in which the load generator was on a CPU. */
  readonly loadBusy?: number;
}

export interface Run extends Sent {
  /** The CPU time of the server's whole process for a request. */
  readonly cpuUs: number;
}

/** The runs of one workload, by server and round. */
export interface Compared {
  readonly name: string;
  readonly runs: readonly (readonly Run[])[];
}

const runSeconds = 0.4;
/** V8 compiles during Tessera's warm-up. That of a peer only has to find its rate. */
const warmUpSeconds = { tessera: 1.4, redis: 0.3, valkey: 0.3 };
/** Fewer requests could end within the millisecond in which redis-benchmark measures. */
const leastCount = 5000;
export const usualLoad = { pipeline: 16, valueBytes: 64, clientCount: 50, keyCount: 100_000 };

/** Returns a workload that redis-benchmark sends. */
export function benchmark(name: string, test: Load['test'], load: Partial<Load> = {}): Workload {
  const { pipeline, clientCount } = { ...usualLoad, ...load };
  return {
    name,
    run: async ({ address }, wanted) => {
      const count = Math.ceil(wanted / (pipeline * clientCount)) * pipeline * clientCount;
      const { requestsPerSecond, p99Ms, loadBusy } = await redisBenchmark(address.port, { ...usualLoad, ...load, test, requestCount: count });
      return { count, perSecond: requestsPerSecond, p99Ms, loadBusy };
    },
  };
}

/** `servers` are those of the contestants, in their order. */
export async function compare(contestants: readonly Contestant[], servers: readonly Server[], workloads: readonly Workload[], { rounds, hurry, only }: Effort): Promise<Compared[]> {
  // V8 optimizes a function after 10,000 calls, and a door calls some once a turn. Few clients make many turns.
  for (const server of servers.filter((_, i) => contestants[i]!.kind === 'tessera')) {
    for (const test of ['set', 'get']) await benchmark(test, test, { pipeline: 1, clientCount: 4 }).run(server, 40_000 / hurry);
  }
  const compared: Compared[] = [];
  for (const workload of workloads.filter(({ name }) => name.includes(only))) {
    console.log(`${workload.name} …`);
    let secondsEach = 0;
    for (const [i, server] of servers.entries()) secondsEach += 1 / (await warmUp(server, workload, warmUpSeconds[contestants[i]!.kind] / hurry)) / servers.length;
    const count = Math.ceil(Math.max(leastCount, runSeconds / hurry / secondsEach));
    compared.push({ name: workload.name, runs: await byTurns(servers, rounds, (server) => runOnce(server, workload, count)) });
  }
  return compared;
}

/** Runs a workload for some seconds, and returns the requests a second that it has reached in the end. */
async function warmUp(server: Server, workload: Workload, seconds: number): Promise<number> {
  for (let [left, wanted] = [seconds, leastCount]; ;) {
    const { count, perSecond } = await runOnce(server, workload, wanted);
    left -= count / perSecond;
    if (left < seconds / 10) return perSecond;
    wanted = Math.ceil(Math.max(leastCount, Math.min(count * 10, left * perSecond)));
  }
}

async function runOnce(server: Server, workload: Workload, count: number): Promise<Run> {
  await workload.prepare?.(server, count);
  const before = processorSeconds(server.pid);
  const sent = await workload.run(server, count);
  return { ...sent, cpuUs: ((processorSeconds(server.pid) - before) * 1e6) / sent.count };
}

/** Returns the CPU time of a contestant as a multiple of that of the peer that takes least, or NaN without peers. */
export function cpuRatio(contestants: readonly Contestant[], { runs }: Compared, index: number): number {
  const costs = runs.map((own) => own.map(({ cpuUs }) => cpuUs));
  const [best] = costs.filter((_, i) => contestants[i]!.kind !== 'tessera').toSorted((a, b) => median(a) - median(b));
  return best === undefined ? Number.NaN : medianRatio(costs[index]!, best);
}
