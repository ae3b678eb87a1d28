/** Measures commands on collections. Each run begins with the data that it needs: a pop with enough elements, a read with a value. */
import { type Contestant, withClient, withServers } from '../support/contestants.ts';
import { type Command, element, send } from '../support/data-set.ts';
import type { Load } from '../support/redis-benchmark.ts';
import type { Report } from '../support/report.ts';
import { benchmark, compare, type Effort, reportCosts, usualLoad, type Workload } from '../support/workloads.ts';

type Adding = 'RPUSH' | 'ZADD' | 'HSET';

const random = 'element:__rand_int__';
const { clientCount, pipeline } = usualLoad;
const workloads = [
  onData('LPUSH', 'lpush'),
  onData('LPOP', 'lpop', (count) => series('RPUSH', 'mylist', count + clientCount * pipeline)),
  onData('LRANGE of 100', ['LRANGE', 'mylist', '0', '99'], () => series('RPUSH', 'mylist', 1000)),
  onData('SADD', 'sadd'),
  onData('HSET', 'hset'),
  onData('HGETALL of 50', ['HGETALL', 'myhash'], () => series('HSET', 'myhash', 50)),
  onData('ZADD', 'zadd'),
  onData('ZRANGE of 100', ['ZRANGE', 'myzset', '0', '99'], () => series('ZADD', 'myzset', 1000)),
  onData('XADD', ['XADD', 'stream', '*', 'field', random]),
];

export async function measureTypes(contestants: readonly Contestant[], effort: Effort, report: Report): Promise<void> {
  report.section(`Collections: one key, ${clientCount} clients, pipelines of ${pipeline}, ${effort.rounds} rounds`);
  await withServers(contestants, {}, async (servers) => {
    reportCosts(contestants, await compare(contestants, servers, workloads, effort), 'request', report);
  });
}

function onData(name: string, test: Load['test'], data: (count: number) => Iterable<Command> = () => []): Workload {
  return {
    ...benchmark(name, test, { valueBytes: 3 }),
    prepare: (server, count) => withClient(server, async (client) => {
      await client.call('FLUSHALL', 'SYNC');
      await send(client, data(count));
    }),
  };
}

/** Adds `count` elements to one key, with 200 in each command. */
function* series(name: Adding, key: string, count: number): Iterable<Command> {
  for (let first = 0; first < count; first += 200) {
    yield [name, key, ...Array.from({ length: Math.min(200, count - first) }, (_, i) => wordsOf(name, first + i)).flat()];
  }
}

function wordsOf(name: Adding, index: number): string[] {
  if (name === 'ZADD') return [String(index), element(index)];
  return name === 'HSET' ? [element(index), String(index)] : [element(index)];
}
