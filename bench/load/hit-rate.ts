/**
 * Measures a cache that is too small: GET, and SET after a miss, of keys whose popularity follows Zipf's law. All servers have the same
 * `maxmemory`, so one that needs less for each key keeps more of them. Then come only SETs, of keys that are nearly all new.
 */
import { Random } from '../../src/base/random.ts';
import type { RespClient } from '../../test/support/resp-client.ts';
import { zipf } from '../../test/support/zipf.ts';
import { type Contestant, withClient, withServers } from '../support/contestants.ts';
import { grouped, type Report, spread } from '../support/report.ts';
import { benchmark, byTurns, compare, type Effort, reportCosts } from '../support/workloads.ts';

const maxmemory = '12mb';
const [keyCount, exponent] = [200_000, 0.9];
const [readsToFill, readsOfRound, readsOfBatch] = [400_000, 100_000, 100];
const value = 'x'.repeat(100);
const missReplyBytes = '$-1\r\n'.length;
const policy = { 'maxmemory-policy': 'allkeys-lru' };

export interface CacheUse {
  readonly hitPercent: number;
  readonly keptCount: number;
}

export async function measureHitRate(contestants: readonly Contestant[], effort: Effort, report: Report): Promise<void> {
  const { rounds, hurry } = effort;
  report.section(`A cache of ${maxmemory} with \`allkeys-lru\`: ${grouped(keyCount)} keys (Zipf, ${exponent}) with values of ${value.length} bytes, ${rounds} rounds`);
  await withServers(contestants, { ...policy, maxmemory }, async (servers) => {
    const draws = servers.map(() => zipf(keyCount, exponent, new Random(1)));
    const read = (times: number, count: number): Promise<CacheUse[][]> =>
      byTurns(servers, times, (server, i) => withClient(server, (client) => useCache(client, draws[i]!, count / hurry)));
    await read(1, readsToFill);
    const used = await read(rounds, readsOfRound);
    report.table(['server', 'hit rate, %', 'keys kept'], contestants.map(({ name }, i) => [
      name, spread(used[i]!.map(({ hitPercent }) => hitPercent)), spread(used[i]!.map(({ keptCount }) => keptCount), grouped),
    ]));
  });

  report.section(`Writes that each evict a key: \`maxmemory 20mb\`, pipelines of 16, ${rounds} rounds`);
  await withServers(contestants, { ...policy, maxmemory: '20mb' }, async (servers) => {
    const workload = benchmark('SET', 'set', { keyCount: 10_000_000 });
    for (const server of servers) await workload.run(server, 300_000 / hurry);
    reportCosts(contestants, await compare(contestants, servers, [workload], effort), 'request', report);
  });
}

export async function useCache(client: RespClient, draw: () => number, readCount: number): Promise<CacheUse> {
  let hits = 0;
  for (let reads = 0; reads < readCount; reads += readsOfBatch) {
    const keys = Array.from({ length: readsOfBatch }, () => `key:${draw()}`);
    const replies = await client.pipelineRaw(keys.map((key) => ['GET', key]));
    const missing = keys.filter((_, i) => replies[i]!.length === missReplyBytes);
    await client.pipelineRaw(missing.map((key) => ['SET', key, value]));
    hits += readsOfBatch - missing.length;
  }
  return { hitPercent: (hits * 100) / readCount, keptCount: Number(await client.call('DBSIZE')) };
}
