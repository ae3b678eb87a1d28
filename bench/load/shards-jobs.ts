/** Compares what jobs other than single commands cost on servers with different numbers of shards. They run in turn on the same data. */
import { setTimeout as delay } from 'node:timers/promises';
import type { RespClient } from '../../test/support/resp-client.ts';
import type { Server } from '../../test/support/server.ts';
import { until } from '../../test/support/until.ts';
import { type Contestant, withClient, withServer } from '../support/contestants.ts';
import { type Command, send } from '../support/data-set.ts';
import { ioCount, wholeProcessSeconds } from '../../src/benchmark/processor-time.ts';
import { grouped, type Report, round } from '../support/report.ts';

type Job = () => Promise<unknown>;

const value = 'some words of text '.repeat(5);
const config = { 'enable-debug-command': 'yes', 'repl-diskless-sync-delay': '0' };

export async function measureJobs(contestants: readonly Contestant[], keyCount: number, report: Report): Promise<void> {
  const table = new Map<string, string[]>();
  for (const contestant of contestants) {
    await withServer(contestants[0]!, (other) => withServer(contestant, async (server, client) => {
      const { pid } = server;
      const counts = (): number[] => [wholeProcessSeconds(pid), ioCount(pid, 'rchar', 'wchar') / 2 ** 20, ioCount(pid, 'syscr', 'syscw')];
      let before = [0, 0, 0];
      for (const [name, job] of Object.entries(jobsOf(server, client, other, keyCount))) {
        await job();
        const after = counts();
        const [seconds, megabytes, calls] = after.map((count, i) => count - before[i]!);
        const cell = [round(seconds!), grouped(megabytes!), grouped(calls!), grouped(server.residentBytes() / 2 ** 20)].join(' / ');
        table.set(name, [...table.get(name) ?? [], cell]);
        before = after;
      }
    }, config), config);
  }
  report.section(`Jobs on ${grouped(keyCount)} keys: CPU seconds / MB read and written / calls of read and write / resident MB afterwards`);
  report.table(['job', ...contestants.map(({ name }) => name)], [...table].map(([name, cells]) => [name, ...cells]));
}

function jobsOf(server: Server, client: RespClient, other: Server, keyCount: number): Record<string, Job> {
  const run = (...lines: string[]): Promise<void> => send(client, lines.map((line) => line.split(' ')));
  const repeat = (count: number, make: (i: number) => Command): Promise<void> => send(client, Array.from({ length: count }, (_, i) => make(i)));
  const write: Job = () => repeat(keyCount, (i) => ['HSET', `key:${i}`, 'text', value]);
  return {
    'start': () => run('PING'),
    'two seconds at rest': () => delay(2000),
    'writes in pipelines of 50': write,
    'scripts': () => repeat(keyCount / 5, (i) => ['EVAL', 'for i = 1, ARGV[1] do redis.call("HLEN", KEYS[1]) end', 1, `key:${i}`, 3]),
    'messages': () => withClient(server, async (subscriber) => {
      await subscriber.call('PSUBSCRIBE', '*');
      await repeat(keyCount / 5, (i) => ['PUBLISH', i, 'text']);
    }),
    'snapshot': () => run('SAVE'),
    'a new AOF': () => run('CONFIG SET appendonly yes'),
    'writes with an AOF': write,
    'AOF rewrite': () => run('BGREWRITEAOF').then(() => untilInfo(client, 'aof_rewrite_in_progress:0')),
    'loading the AOF': () => run('DEBUG LOADAOF', 'CONFIG SET appendonly no'),
    'full sync, as the primary': () => withClient(other, (replica) => follow(replica, server)),
    'writes with a replica': () => write().then(() => run('WAIT 1 0')),
    'full sync, as the replica': async () => {
      await withClient(other, (primary) => primary.call('REPLICAOF', 'NO', 'ONE'));
      // A write that the other lacks rules out a partial sync.
      await run('SET own 1');
      await follow(client, other);
      await run('REPLICAOF NO ONE');
    },
    'indexing': () => run('FT.CREATE i PREFIX 1 key:1 SCHEMA text TEXT', 'FT.SEARCH i words'),
    '100 searches in all shards': () => repeat(100, () => ['FT.SEARCH', 'i', 'words']).then(() => run('FT.DROPINDEX i')),
    'expiry': () => repeat(keyCount, (i) => ['PEXPIRE', `key:${i}`, 100]).then(() => untilInfo(client, `expired_keys:${keyCount}`)),
    'writes that evict': async () => {
      const usedBytes = Number(/used_memory:(\d+)/.exec(String(await client.call('INFO', 'memory')))![1]);
      await run(`CONFIG SET maxmemory-policy allkeys-lru maxmemory ${usedBytes + 2 ** 20}`);
      await write();
    },
  };
}

async function follow(replica: RespClient, { address }: Server): Promise<void> {
  await replica.call('REPLICAOF', '127.0.0.1', address.port);
  await untilInfo(replica, 'master_link_status:up');
}

async function untilInfo(client: RespClient, line: string): Promise<void> {
  await until(`INFO has ${line}`, async () => {
    await delay(200);
    return String(await client.call('INFO', 'persistence', 'replication', 'stats')).includes(line);
  }, 120_000);
}
