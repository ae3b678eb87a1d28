/** Measures `database-maxmemory`: what it costs a request, how closely a limit is kept, and the hit rate of a cache that shares its server. */
import { Random } from '../../src/base/random.ts';
import { pairsOf } from '../../src/health/info-fields.ts';
import type { RespClient } from '../../test/support/resp-client.ts';
import type { Server } from '../../test/support/server.ts';
import { zipf } from '../../test/support/zipf.ts';
import { type Contestant, withClient, withServer, withServers } from '../support/contestants.ts';
import { info } from '../support/info.ts';
import { loadKeys } from '../support/loader.ts';
import { grouped, type Report, round, spread, times } from '../support/report.ts';
import { medianRatio } from '../support/statistics.ts';
import { benchmark, byTurns, compare, type Effort, usualLoad, type Workload } from '../support/workloads.ts';
import { useCache } from './hit-rate.ts';

const limitBytes = 12 * 2 ** 20;
const [cacheKeyCount, exponent, readsOfRound] = [200_000, 0.9, 200_000];

export async function measureDatabases(subject: Contestant, effort: Effort, report: Report): Promise<void> {
  const sharing = (line: string): Contestant => ({ ...subject, start: (config) => subject.start({ ...config, 'database-maxmemory': `${line} 1 1gb noeviction` }) });
  const alone: Contestant = { ...subject, start: (config) => subject.start({ ...config, maxmemory: String(limitBytes), 'maxmemory-policy': 'allkeys-lru' }) };
  const cache = sharing(`0 ${limitBytes} allkeys-lru`);
  report.section(`CPU µs per request: ${subject.name}, pipelines of ${usualLoad.pipeline}, ${effort.rounds} rounds`);
  report.table(['', 'without the directive', 'with it', 'ratio'], [
    ...await costRows([subject, sharing('0 1gb allkeys-lru')], [benchmark('GET', 'get'), benchmark('SET', 'set')], effort),
    ...await costRows([alone, cache], [benchmark('SET that evicts', 'set', { keyCount: 10_000_000 })], effort),
  ]);
  report.remark('In the last row the server without the directive has the same limit as `maxmemory`.');
  await measureHits([alone, cache], effort, report);
  await measureLimit(cache, effort, report);
}

async function costRows(pair: readonly Contestant[], workloads: readonly Workload[], effort: Effort): Promise<string[][]> {
  return await withServers(pair, {}, async (servers) => {
    for (const { address } of servers) await loadKeys(address.port, usualLoad.keyCount, usualLoad.valueBytes);
    return (await compare(pair, servers, workloads, effort)).map(({ name, runs }) => {
      const [plain, limited] = runs.map((own) => own.map(({ cpuUs }) => cpuUs));
      return [name, spread(plain!), spread(limited!), times(medianRatio(limited!, plain!))];
    });
  });
}

async function measureHits(pair: readonly Contestant[], { hurry }: Effort, report: Report): Promise<void> {
  report.section(`A cache of 12mb with \`allkeys-lru\`: ${grouped(cacheKeyCount)} keys (Zipf, ${exponent})`);
  await withServers(pair, {}, async (servers) => {
    await withClient(servers[1]!, (client) => client.pipeline([['SELECT', 1], ...Array.from({ length: 20_000 / hurry }, (_, i) => ['SET', `job:${i}`, 'x'.repeat(1000)])]));
    const draws = servers.map(() => zipf(cacheKeyCount, exponent, new Random(1)));
    const used = await byTurns(servers, 4, (server, i) => withClient(server, (client) => useCache(client, draws[i]!, readsOfRound / hurry)));
    report.table(['the cache is', 'hit rate, %', 'keys kept'], ['a whole server', 'a database beside a larger one'].map((name, i) => {
      const { hitPercent, keptCount } = used[i]!.at(-1)!;
      report.figure(`hit rate, ${name}`, round(hitPercent));
      return [name, round(hitPercent), grouped(keptCount)];
    }));
  });
}

async function measureLimit(cache: Contestant, { hurry }: Effort, report: Report): Promise<void> {
  report.section(`The bytes of a full database as a share of its limit of 12mb, asked again and again while ${usualLoad.clientCount} clients add keys`);
  const value = 'x'.repeat(500);
  const floods = { 'SET on all shards': ['SET', 'key:__rand_int__', value], 'SET on one shard': ['SET', '{one}__rand_int__', value], 'HSET on all shards': ['HSET', 'hash:__rand_int__', 'f', value] };
  await withServer(cache, async (server, client) => {
    const rows: string[][] = [];
    await loadKeys(server.address.port, 30_000, value.length);
    for (const [name, words] of Object.entries(floods)) {
      const shares = await sharesDuring(benchmark(name, words, { keyCount: 10_000_000 }), Math.max(5000, 200_000 / hurry), server, client);
      rows.push([name, (100 * Math.min(...shares)).toFixed(2), (100 * Math.max(...shares)).toFixed(2)]);
    }
    report.table(['', 'least, %', 'most, %'], rows);
  });
}

async function sharesDuring(workload: Workload, count: number, server: Server, client: RespClient): Promise<number[]> {
  const ended = new AbortController();
  const sending = workload.run(server, count).finally(() => ended.abort());
  const shares: number[] = [];
  while (!ended.signal.aborted) shares.push(Number(pairsOf((await info(client, 'databases')).get('database_0')!).get('used_bytes')) / limitBytes);
  await sending;
  return shares;
}
