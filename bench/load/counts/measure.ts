/**
 * Counts the instructions that a warm server executes for a request, from one wait for events to the next. Unlike CPU
 * time, a count hardly depends on the host's speed or load.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { Random } from '../../../src/base/random.ts';
import { Generator } from '../../../src/benchmark/generator.ts';
import type { Exchange } from '../../../src/benchmark/loads.ts';
import { median } from '../../../src/benchmark/statistics.ts';
import type { RespClient } from '../../../test/support/resp-client.ts';
import type { Server } from '../../../test/support/server.ts';
import { type Contestant, withClient } from '../../support/contestants.ts';
import { info } from '../../support/info.ts';
import { geometricMean, grouped, type Report, round, spread, times } from '../../support/report.ts';
import type { Effort } from '../../support/workloads.ts';
import { send } from '../applications/measure.ts';
import { mixOf } from '../mix/load.ts';
import { countedRequests } from './requests.ts';
import { Tracer } from './tracer.ts';

interface Counts {
  /** `multiplexing_api` in INFO. Counts are comparable only with the same. */
  readonly socketDriver: string;
  readonly instructions: Readonly<Record<string, number>>;
}

/** A peer compiles nothing, and gets a fifth of these. */
const warmUpExchanges = 500_000;
/** For how long V8 may go on compiling after the warm-up. */
const settlingMs = 3000;
const sampleCount = 3;
/** A peer may read the processor's own clock, which does not stop. That is also why its cron is paused. */
const peerConfig = { hz: '1', 'slowlog-log-slower-than': '100000000' };
/** Undoes what the tests set for their servers. */
export const asInProduction = { TESSERA_ASSERT_ALL: 'no', TESSERA_SKIP_REHEARSAL: 'no', TESSERA_HEAD_START: '' };

/** `contestants` are Tessera, which is started once for each round, and then its peers. */
export async function measureCounts(contestants: readonly Contestant[], effort: Effort, report: Report): Promise<void> {
  const names = Object.keys(countedRequests).filter((name) => name.includes(effort.only));
  if (names.length === 0) throw new Error(`The requests are ${Object.keys(countedRequests).join(', ')}.`);
  const starts: Counts[][] = contestants.map(() => []);
  for (const [i, contestant] of contestants.entries()) {
    while (starts[i]!.length < (i === 0 ? effort.rounds : 1)) {
      console.log(`${contestant.name} …`);
      starts[i]!.push(await countInstructions(contestant, names, effort.hurry));
    }
  }
  reportCounts(contestants, starts, report);
}

/** Starts a server, warms it up with the mix and all counted requests, and counts those that are named. */
async function countInstructions(contestant: Contestant, names: readonly string[], hurry = 1): Promise<Counts> {
  const isTessera = contestant.kind === 'tessera';
  const tracer = new Tracer();
  const environment = { ...asInProduction, ...tracer.environment };
  const server = await contestant.start(isTessera ? {} : peerConfig, undefined, environment);
  try {
    return await withClient(server, async (client) => {
      const socketDriver = (await info(client, 'server')).get('multiplexing_api')!;
      await warmUp(server, warmUpExchanges / hurry / (isTessera ? 1 : 5), hurry);
      // This brings back the keys that the mix has deleted, and fails at an error reply.
      await send(server, names.flatMap(samplesOf).flat());
      if (!isTessera) await client.call('DEBUG', 'PAUSE-CRON', 1);
      tracer.stopClock();
      await tracer.attach(await servingThread(server, client));
      return { socketDriver, instructions: await countRequests(client, tracer, names) };
    });
  } finally {
    await server.kill();
  }
}

/** Returns the median of some samples of each request. The tracer has to be attached. */
export async function countRequests(
  client: RespClient,
  tracer: Tracer,
  names: readonly string[],
): Promise<Record<string, number>> {
  const instructions: Record<string, number> = {};
  for (const name of names) {
    const counts: number[] = [];
    for (const sample of samplesOf(name)) counts.push(await tracer.count(() => client.pipelineRaw(sample)));
    instructions[name] = median(counts);
  }
  return instructions;
}

function samplesOf(name: string): Exchange[] {
  return Array.from({ length: sampleCount }, (_, i) => countedRequests[name]!(i));
}

async function warmUp(server: Server, exchangeCount: number, hurry: number): Promise<void> {
  const random = new Random(2);
  const further = Object.values(countedRequests).map((make) => () => make(random.below(400)));
  const { fill, exchanges } = mixOf({ hurry, further });
  await send(server, fill);
  const generator = new Generator({ clientCount: 3 }, exchanges, server.address.port);
  for (let left = exchangeCount; left > 0;) left -= generator.run(1 / hurry).count;
  await delay(settlingMs / hurry);
  generator.run(2 / hurry);
  generator.close();
}

/**
 * Returns the thread that is scheduled most often during many requests of a client. With the clock stopped, these
 * also leave a door's RequestTimer at one sample in 64 requests or fewer, so that a median is none of its samples.
 */
export async function servingThread({ pid }: Server, client: RespClient): Promise<number> {
  const threads = readdirSync(`/proc/${pid}/task`);
  const timeSlices = (): number[] =>
    threads.map((thread) => Number(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'latin1').split(' ')[2]));
  const before = timeSlices();
  for (let i = 0; i < 2000; i++) await client.callRaw('GET', 'nothing');
  const added = timeSlices().map((count, i) => count - before[i]!);
  return Number(threads[added.indexOf(Math.max(...added))]);
}

function reportCounts(contestants: readonly Contestant[], starts: readonly Counts[][], report: Report): void {
  const { socketDriver, instructions } = starts[0]![0]!;
  const names = Object.keys(instructions);
  const countsOf = (name: string): number[][] => starts.map((own) => own.map((start) => start.instructions[name]!));
  const ratioCells = (row: string, some: readonly string[]): string[] =>
    contestants.slice(1).map(({ kind }, i) => {
      const ratios = some.map(countsOf).map(([ours, ...theirs]) => median(ours!) / median(theirs[i]!));
      const mean = geometricMean(ratios);
      report.figure(`${row}, ${kind}`, round(mean));
      return times(mean);
    });

  report.section(`Instructions for a warm request, with ${socketDriver}`);
  report.table(
    ['', ...contestants.map(({ name }) => name), ...contestants.slice(1).map(({ name }) => `Tessera ÷ ${name}`)],
    [
      ...names.map((name) => [name, ...countsOf(name).map((own) => spread(own, grouped)), ...ratioCells(name, [name])]),
      ['geometric mean', ...contestants.map(() => '-'), ...ratioCells('mean', names)],
    ],
  );
  report.remark('Not counted are the kernel, other threads, further wake-ups, and what a cache miss or a lock costs.');
}
