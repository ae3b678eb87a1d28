/** The loads of this part: those of `applications` without TLS or large values, and some in which doors meet. */
import { hash } from 'node:crypto';
import { callsOfOneJob } from '../../support/bullmq.ts';
import { tessera, withServer } from '../../support/contestants.ts';
import { prepareExchanges } from '../../../src/benchmark/exchanges.ts';
import {
  contendedLoads,
  type Exchange,
  type Load,
  reseed,
  usualClientCount,
  usualLoads,
} from '../../../src/benchmark/loads.ts';
import type { PreparedLoad } from './inside-server.ts';

/** Each client adds, takes and completes jobs in a queue of its own, with the calls that BullMQ makes. */
interface QueueLoad extends Pick<Load, 'name' | 'summary'> {
  /** `##` stands for the client's number. */
  readonly prefix: string;
}

/** `config` has directives for Tessera. */
export type InsideLoad = (Load | QueueLoad) & {
  readonly config?: Readonly<Record<string, string>>;
  readonly exchangeCount?: number;
};

/** Four commands on each of 50 of the 100,000 users. */
function deepPipeline(index: number): Exchange {
  return Array.from({ length: 50 }, (_, i) => ((50 * index + i) * 7919) % 100_000).flatMap((user) => [
    ['GET', `name:${user}`],
    ['SET', `name:${user}`, `user ${index}`],
    ['HINCRBY', `visits:${user}`, `day${index % 7}`, 1],
    ['EXPIRE', `visits:${user}`, 3600],
  ]);
}

export const insideLoads: readonly InsideLoad[] = [
  ...usualLoads.filter(({ name }) => !['cache-tls', 'pages', 'blobs'].includes(name)),
  ...contendedLoads,
  {
    name: 'deep',
    summary: 'pipelines of 200 GETs, SETs, HINCRBYs and EXPIREs',
    fill: () => [],
    exchange: deepPipeline,
    exchangeCount: 3000,
  },
  {
    name: 'deep-aof',
    summary: '`deep` with an AOF',
    fill: () => [['CONFIG', 'SET', 'appendonly', 'yes']],
    exchange: deepPipeline,
    exchangeCount: 3000,
  },
  { name: 'bullmq', summary: '50 queues of BullMQ; an exchange adds, takes or completes a job', prefix: 'app##' },
  {
    name: 'bullmq-tags',
    summary: '`bullmq` with a hash tag for each queue',
    prefix: '{app##}',
    config: { 'scripts-stay-in-slot': 'yes' },
  },
];

const usualExchangeCount = 30_000;
const stepsOfJob = 3;

export async function prepareLoad(chosen: InsideLoad, queuesFrom: string): Promise<PreparedLoad> {
  const load = 'prefix' in chosen ? await recordQueueLoad(chosen, queuesFrom) : chosen;
  const clientCount = load.clientCount ?? usualClientCount;
  reseed();
  const fill = load.fill();
  const exchanges = prepareExchanges(load, chosen.exchangeCount ?? usualExchangeCount);
  // A client that starts over has to be at the first step of a job, and in its own queue.
  exchanges.length -= exchanges.length % (stepsOfJob * clientCount);
  return { fill, exchanges, clientCount };
}

async function recordQueueLoad({ name, summary, prefix }: QueueLoad, queuesFrom: string): Promise<Load> {
  const calls = await withServer(tessera(1, 1), ({ address }) => callsOfOneJob(queuesFrom, address.port, prefix));
  if (calls.length !== stepsOfJob) throw new Error(`BullMQ has sent ${calls.length} scripts, not ${stepsOfJob}`);
  const digests = calls.map(([script]) => hash('sha1', script!));
  return {
    name,
    summary,
    fill: () => calls.map(([script]) => ['SCRIPT', 'LOAD', script!]),
    exchange: (index) => {
      const step = Math.floor(index / usualClientCount) % stepsOfJob;
      // The prefix keeps its length, since it is also within MessagePack.
      const own = prefix.replace('##', String(index % usualClientCount).padStart(2, '0'));
      const words = calls[step]!.slice(1).map((word) => word.toString('latin1').replaceAll(prefix, own));
      return [['EVALSHA', digests[step]!, ...words.map((word) => Buffer.from(word, 'latin1'))]];
    },
  };
}
