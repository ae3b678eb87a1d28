/**
 * Counts the instructions of some requests with the bench's tracer, such that the counts repeat on a busy host. The
 * server's clock is stopped, a fixed series of requests takes the place of its rehearsal, and V8 compiles on the thread
 * that runs the code. So the host's speed decides nothing that V8 sees.
 */
import { asInProduction, countRequests, servingThread } from '../../../bench/load/counts/measure.ts';
import { countedRequests, limiterScript } from '../../../bench/load/counts/requests.ts';
import { Tracer } from '../../../bench/load/counts/tracer.ts';
import { withClient } from '../../../bench/support/contestants.ts';
import type { RespClient } from '../../support/resp-client.ts';
import { startTessera } from '../../support/start-server.ts';
import type { Counts, RecordedCounts } from './records.ts';

interface Setup {
  /** Follows the names of its requests in the counts. */
  readonly suffix: string;
  readonly config: Readonly<Record<string, string>>;
  readonly names: readonly string[];
}

const setups: readonly Setup[] = [
  { suffix: '', config: {}, names: ['get', 'set', 'mixed-16', 'script'] },
  { suffix: ' with an AOF', config: { appendonly: 'yes' }, names: ['set'] },
];
/** Many containers forbid io_uring. */
const commonConfig = { rehearsal: 'no', 'socket-driver': 'epoll', 'auto-aof-rewrite-percentage': '0' };
const commonEnvironment = { ...asInProduction, TESSERA_ALL_WORKERS: 'no', TESSERA_SHARDS_BY_CORES: 'yes' };
/** V8 optimizes after a tenth of the usual calls, so that a short warm-up will do. */
const v8Options = [
  '--no-concurrent-recompilation',
  '--no-concurrent-osr',
  '--invocation-count-for-turbofan=1000',
  '--hash-seed=1',
  '--random-seed=1',
];
/** The warm-up sends each request so often, with so many different keys. */
const [warmUpCount, variantCount] = [10_000, 100];
const startCountMax = 3;

/** A count above `factor` times its record is the least of several starts, in case a start was unlucky. */
export async function countInstructions(recorded: RecordedCounts, factor: number): Promise<Counts> {
  const least: Counts = {};
  for (const setup of setups) {
    for (let start = 0; start < startCountMax; start++) {
      const counts = Object.entries(await countInOneStart(setup));
      console.log(counts.map(([name, count]) => `${name}: ${count}`).join(', '));
      for (const [name, count] of counts) least[name] = Math.min(count, least[name] ?? Infinity);
      if (counts.every(([name]) => least[name]! <= factor * (recorded[name]?.count ?? Infinity))) break;
    }
  }
  return least;
}

async function countInOneStart({ suffix, config, names }: Setup): Promise<Counts> {
  const tracer = new Tracer();
  const environment = { ...commonEnvironment, ...tracer.environment };
  const server = await startTessera({
    hasManyCores: true,
    config: { ...commonConfig, ...config },
    v8Options,
    environment,
  });
  try {
    return await withClient(server, async (client) => {
      tracer.stopClock();
      // This comes first, since a request of a new kind would have V8 discard optimized code.
      const thread = await servingThread(server, client);
      await warmUp(client, names);
      await tracer.attach(thread);
      const counts = await countRequests(client, tracer, names);
      return Object.fromEntries(names.map((name) => [name + suffix, counts[name]!]));
    });
  } finally {
    await server.kill();
  }
}

async function warmUp(client: RespClient, names: readonly string[]): Promise<void> {
  const send = async (name: string, variant: number): Promise<void> => {
    const replies = await client.pipelineRaw(countedRequests[name]!(variant));
    const error = replies.map(String).find((reply) => reply.startsWith('-'));
    if (error !== undefined) throw new Error(`the server has answered ${error}`);
  };
  await client.call('SCRIPT', 'LOAD', limiterScript);
  // This writes the keys that the others read.
  for (let i = 0; i < variantCount; i++) await send('set-16', i);
  for (let i = 0; i < warmUpCount; i++) {
    for (const name of names) await send(name, i % variantCount);
  }
}
