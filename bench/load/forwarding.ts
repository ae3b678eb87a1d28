/** Compares the CPU time of forwarded commands, on all three nodes of a cluster together, with that of commands that are sent to their owner. */
import { claimPort } from '../../test/support/free-port.ts';
import { connect } from '../../test/support/start-server.ts';
import { until } from '../../test/support/until.ts';
import type { Contestant } from '../support/contestants.ts';
import { processorSeconds } from '../../src/benchmark/processor-time.ts';
import { redisBenchmark } from '../support/redis-benchmark.ts';
import { type Report, round, times } from '../support/report.ts';
import { median, medianRatio } from '../../src/benchmark/statistics.ts';

const value = 'x'.repeat(64);

export async function measureForwarding(subject: Contestant, rounds: number, requestCount: number, report: Report): Promise<void> {
  report.section('Forwarding: CPU µs a request on all three nodes, 50 clients, pipelines of 16');
  const ports = [await claimPort(), await claimPort(), await claimPort()];
  const config = { 'cluster-enabled': 'yes', 'cluster-forward': 'yes', 'cluster-seeds': ports.map((port) => `127.0.0.1:${port}`) };
  const servers = await Promise.all(ports.map((port) => subject.start(config, port)));
  try {
    const clients = await Promise.all(servers.map((server) => connect(server)));
    for (const client of clients) await until('the cluster is formed', async () => String(await client.call('CLUSTER', 'INFO')).includes('cluster_state:ok'));
    const [[, , [, owner]]] = await clients[0]!.call('CLUSTER', 'SLOTS') as [[number, number, [string, number]]];
    const other = ports.find((port) => port !== owner)!;
    for (const client of clients) client.close();
    const cpuSeconds = (): number => servers.reduce((sum, { pid }) => sum + processorSeconds(pid), 0);
    const rows: string[][] = [];
    for (const [name, ...rest] of [['SET', value], ['GET']] as const) {
      // The tag `b` is in the first range of slots. With --cluster, redis-benchmark gives each client a node and replaces `{tag}` by one of its tags.
      const cases = [
        ['one node, direct', owner, '{b}'], ['one node, forwarded', other, '{b}'], ['all nodes, direct', owner, '{tag}'], ['all nodes, forwarded', other, ''],
      ] as const;
      const costs = cases.map((): number[] => []);
      // The first round warms up.
      for (let turn = 0; turn <= rounds; turn++) {
        for (const [i, [, port, tag]] of cases.entries()) {
          const count = name === 'SET' ? Math.ceil(requestCount / 5) : requestCount;
          const before = cpuSeconds();
          const test = [...(tag === '{tag}' ? ['--cluster'] : []), name, `${tag}key:__rand_int__`, ...rest];
          await redisBenchmark(port, { test, pipeline: 16, valueBytes: 64, requestCount: count, clientCount: 50, keyCount: 100_000 });
          if (turn > 0) costs[i]!.push(((cpuSeconds() - before) * 1e6) / count);
        }
      }
      rows.push(...cases.map(([keys], i) => [name, keys, round(median(costs[i]!)), times(medianRatio(costs[i]!, costs[i - (i % 2)]!))]));
    }
    report.table(['command', 'keys', 'µs', 'against direct'], rows);
  } finally {
    await Promise.all(servers.map((server) => server.kill()));
  }
}
