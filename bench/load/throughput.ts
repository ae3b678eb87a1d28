/** Measures the CPU time, the rate and the p99 of commands on strings. */
import { Random } from '../../src/base/random.ts';
import { encodeRequest } from '../../src/protocol/encode-request.ts';
import type { Server } from '../../test/support/server.ts';
import { type Contestant, withServers } from '../support/contestants.ts';
import { flood } from '../support/flood.ts';
import { loadKeys } from '../support/loader.ts';
import { grouped, type Report } from '../support/report.ts';
import { benchmark, compare, type Compared, type Effort, quoteRatios, reportCosts, reportLatencies, usualLoad, type Workload } from '../support/workloads.ts';

const { clientCount, keyCount, valueBytes } = usualLoad;
const setting = `${clientCount} clients, ${grouped(keyCount)} random keys, values of ${valueBytes} bytes`;
export const value = 'x'.repeat(valueBytes);

export async function measureThroughput(contestants: readonly Contestant[], effort: Effort, report: Report): Promise<void> {
  report.section(`Strings: ${setting}, ${effort.rounds} rounds`);
  const execReplies = '+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n+OK\r\n+OK\r\n+OK\r\n';
  const compared = await compareOnKeys(contestants, [
    ...[1, 16, 64].flatMap((pipeline) => [pipelined('get', pipeline), pipelined('set', pipeline)]),
    benchmark('MGET of 10 -P 16', ['MGET', ...Array<string>(10).fill('key:__rand_int__')]),
    flooded('MULTI of 3 SETs -P 4', 4, execReplies.length, (key) => [['MULTI'], ...[0, 1, 2].map(() => ['SET', key(), value]), ['EXEC']]),
    benchmark('SET of 1 KB -P 16', 'set', { valueBytes: 1024 }),
  ], effort);
  reportCosts(contestants, compared, 'request', report);
  reportLatencies(contestants, compared, report);
  quoteRatios(contestants, compared, report);
}

/** Compares new servers that have all the keys for which the workloads ask. */
export async function compareOnKeys(contestants: readonly Contestant[], workloads: readonly Workload[], effort: Effort): Promise<Compared[]> {
  return await withServers(contestants, {}, async (servers) => {
    for (const { address } of servers) await loadKeys(address.port, keyCount, valueBytes);
    return await compare(contestants, servers, workloads, effort);
  });
}

/** Returns a workload whose clients each send the same `depth` requests again and again, which takes the load generator next to no CPU time. */
export function flooded(name: string, depth: number, replyBytes: number, request: (key: () => string) => string[][]): Workload {
  const random = new Random(1);
  const key = (): string => `key:${String(random.below(keyCount)).padStart(12, '0')}`;
  const prepared = Array.from({ length: clientCount }, () => Buffer.concat(Array.from({ length: depth }, () => request(key)).flat().map((words) => encodeRequest(...words))));
  return {
    name,
    run: async ({ address }: Server, wanted) => {
      const pipelineCount = Math.ceil(wanted / (clientCount * depth));
      const seconds = await flood(address.port, { clientCount, pipelineCount, pipeline: (client) => prepared[client]!, replyBytes: replyBytes * depth });
      const count = clientCount * pipelineCount * depth;
      return { count, perSecond: count / seconds };
    },
  };
}

function pipelined(test: string, pipeline: number): Workload {
  return benchmark(`${test.toUpperCase()} -P ${pipeline}`, test, { pipeline });
}
