/** Measures what more front doors bring on this host. */
import { availableParallelism } from 'node:os';
import { Random } from '../../src/base/random.ts';
import { encodeRequest } from '../../src/protocol/encode-request.ts';
import { type Contestant, tessera, withServers } from '../support/contestants.ts';
import { flood } from '../support/flood.ts';
import { loadKeys } from '../support/loader.ts';
import { grouped, type Report, spread, times } from '../support/report.ts';
import { medianRatio } from '../../src/benchmark/statistics.ts';
import { compare, type Compared, type Effort, usualLoad, type Workload } from '../support/workloads.ts';

const depth = 512;
const { clientCount, keyCount, valueBytes } = usualLoad;

export async function measureCores(peers: readonly Contestant[], effort: Effort, report: Report): Promise<void> {
  report.section(`Requests per second by the number of doors: pipelines of ${depth}, ${effort.rounds} rounds`);
  report.remark(
    'The load generator sends prepared bytes, so that it leaves the cores to the server. ' +
      'GET asks for missing keys, so that the kernel has little to copy.',
  );
  const doorCounts = [1, 2, 4, 8, 16, 32, 64].filter((doors) => doors <= Math.max(2, availableParallelism()));
  const contestants = [...doorCounts.map((doors) => tessera(16, doors)), ...peers];
  const workloads = [
    flooded('GET', '$-1\r\n', (key) => ['GET', `no${key}`]),
    flooded('SET', '+OK\r\n', (key) => ['SET', key, 'x'.repeat(valueBytes)]),
  ];
  const compared = await withServers(contestants, {}, async (servers) => {
    for (const { address } of servers) await loadKeys(address.port, keyCount, valueBytes);
    return await compare(contestants, servers, workloads, effort);
  });
  const names = contestants.map(({ name }) => name);
  report.table(
    ['', ...names, '2 doors ÷ 1'],
    compared.map((row) => [row.name, ...rates(row).map((values) => spread(values, grouped)), times(gain(row))]),
  );
  report.chart(
    {
      title: `Requests per second in pipelines of ${depth} (more is better)`,
      series: names,
      groups: compared.map((row) => ({ name: row.name, values: rates(row) })),
    },
    grouped,
  );
  for (const row of compared) report.figure(`${row.name}, 2 doors`, gain(row).toFixed(1));
}

/** Each client repeats one prepared pipeline, which takes the load generator next to no CPU time. */
function flooded(name: string, reply: string, request: (key: string) => string[]): Workload {
  const random = new Random(1);
  const encoded = (): Uint8Array =>
    encodeRequest(...request(`key:${String(random.below(keyCount)).padStart(12, '0')}`));
  const prepared = Array.from({ length: clientCount }, () => Buffer.concat(Array.from({ length: depth }, encoded)));
  return {
    name,
    run: async ({ address }, wanted) => {
      const pipelineCount = Math.ceil(wanted / (clientCount * depth));
      const seconds = await flood(address.port, {
        clientCount,
        pipelineCount,
        pipeline: (client) => prepared[client]!,
        replyBytes: reply.length * depth,
      });
      const count = clientCount * pipelineCount * depth;
      return { count, perSecond: count / seconds };
    },
  };
}

function rates({ runs }: Compared): number[][] {
  return runs.map((own) => own.map(({ perSecond }) => perSecond));
}

/** Returns the rate of two doors as a multiple of that of one. */
function gain(row: Compared): number {
  return medianRatio(rates(row)[1]!, rates(row)[0]!);
}
