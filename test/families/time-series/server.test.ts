/** Rules whose keys are on different shards, and queries over all shards, in a whole server. */
import { writeFileSync } from 'node:fs';
import { beforeAll, beforeEach, expect, test } from 'vitest';
import { agreed, beginMigration, whenIdle } from '../../cluster/migration-support.ts';
import { type ClusterMember, MixedCluster } from '../../cluster/mixed-cluster.ts';
import { isLong, longOnly, sized } from '../../support/long-run.ts';
import { encodeCommand, type RespClient } from '../../support/resp-client.ts';
import { ReplyError } from '../../support/resp-reply.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const config = { appendonly: 'yes', loadmodule: '/usr/local/lib/redis/modules//redistimeseries.so', 'io-threads': '2' };
/** Some of them are on other shards than `k`, whatever their number. */
const destinations = ['d1', 'd2', 'd3', 'd4'];
const linking = ['TS.CREATE k', ...destinations.flatMap((key) => [`TS.CREATE ${key} LABELS t sums`, `TS.CREATERULE k ${key} AGGREGATION sum 10`])];
/** So many keys keep a snapshot under way for a while. */
const keyCount = sized(10_000, 30_000);

let server: Server;
let client: RespClient;

/** In the short run, a server that starts from files has one door. */
async function start(shards: number, dir?: string): Promise<void> {
  server = await startTessera({ shards, config, ...(dir === undefined ? {} : { dir, config: { ...config, 'io-threads': sized('1', '2') } }) });
  client = await connect(server);
}

async function run(...lines: readonly string[]): Promise<unknown[]> {
  const replies = await client.pipeline(lines.map((line) => line.split(' ')));
  expect(replies.flat().filter((reply) => reply instanceof ReplyError)).toEqual([]);
  return replies;
}

const sums = (): Promise<unknown> => client.call('TS.MRANGE', '-', '+', 'FILTER', 't=sums');
const inEach = (...samples: readonly (readonly [number, string])[]): unknown => destinations.map((key) => [key, [], samples]);

beforeAll(() => start(3));
beforeEach(() => client.call('FLUSHALL'));

test('the first rule of a node works for the commands that are sent right behind it', async () => {
  await run(...linking, 'TS.ADD k 1 1', 'TS.ADD k 2 2', 'TS.ADD k 11 4');
  expect(await sums()).toEqual(inEach([0, '3']));
});

test('transactions and scripts reach the destinations', async () => {
  await run(...linking, 'TS.ADD k 1 1', 'MULTI', 'TS.ADD k 11 2', 'EXEC', 'MULTI', 'TS.INCRBY k 1 TIMESTAMP 21', 'CLIENT ID', 'TS.ADD k 31 4', 'EXEC');
  expect(await client.call('EVAL', 'return redis.call("TS.ADD", KEYS[1], 41, 5)', 1, 'k')).toBe(41);
  expect(await sums()).toEqual(inEach([0, '1'], [10, '2'], [20, '3'], [30, '4']));
});

test('a change of a destination ends a WATCH on it', async () => {
  await run(...linking, 'TS.ADD k 1 1', 'WATCH d2', 'TS.ADD k 11 1');
  expect((await run('MULTI', 'PING', 'EXEC')).at(-1)).toBeNull();
});

test('a snapshot is made while rules write', async () => {
  await run(...linking, `DEBUG POPULATE ${keyCount}`, 'BGSAVE', ...Array.from({ length: 2000 }, (_, i) => `TS.ADD k ${i * 5} 1`));
  await until('the snapshot is made', async () => String(await client.call('INFO', 'persistence')).includes('rdb_bgsave_in_progress:0'));
  expect(await client.call('INFO', 'persistence')).toContain('rdb_last_bgsave_status:ok');
  await run('DEBUG RELOAD NOSAVE');
  const [source, written] = await run('TS.RANGE k - + AGGREGATION sum 10', 'TS.RANGE d1 - + LATEST');
  expect(written).toEqual(source);
});

test('only a user who may read all keys reads series by label', async () => {
  await run('TS.ADD secret 1 1 LABELS t x', 'ACL SETUSER some on nopass +@timeseries ~public*');
  const user = await connect(server);
  await user.call('AUTH', 'some', 'any');
  for (const line of ['TS.MGET FILTER t=x', 'TS.MRANGE - + filter t=x', 'TS.MREVRANGE - + FILTER t=x', 'TS.GET secret']) {
    expect((await user.call(...line.split(' ')) as ReplyError).text).toMatch(/^NOPERM/);
  }
  user.close();
});

test('directives decide the settings of new series', async () => {
  await run('CONFIG SET ts-retention-policy 5 ts-chunk-size-bytes 50 ts-duplicate-policy sum ts-encoding uncompressed ts-ignore-max-time-diff 3 ts-ignore-max-val-diff 0.5');
  const [, info] = await run('TS.ADD k 1 1', 'TS.INFO k') as unknown[][];
  expect([9, 13, 15, 17, 25, 27].map((i) => info![i])).toEqual([5, 56, 'uncompressed', 'sum', 3, '0.5']);
  await run('CONFIG SET ts-retention-policy 0 ts-duplicate-policy block');
});

test('rules, open buckets and labels survive a crash, also with another number of shards', async () => {
  await run(...linking, 'TS.MADD k 1 1 k 11 2 k 21 3 k 2 7', 'RENAME k source', 'TS.CREATE gone', 'TS.CREATERULE source gone AGGREGATION max 5', 'TS.DEL source 10 19');
  await run('TS.ADD source 22 1', 'TS.ADD source 27 1', 'TS.DEL gone 0 100', 'TS.DELETERULE source gone');
  const digest = await client.call('DEBUG', 'DIGEST');
  for (const shards of [...longOnly(3), 2]) {
    await server.kill();
    await start(shards, server.dir);
    expect(await client.call('DEBUG', 'DIGEST')).toBe(digest);
  }
  await run('TS.ADD source 31 1');
  expect(await sums()).toEqual(inEach([0, '8'], [20, '5']));
});

test.runIf(isLong)('rules are applied to what Redis has logged, which is only the commands of the source', async () => {
  const dir = makeTempDir();
  const lines = [...linking, 'TS.MADD k 1 1 k 11 2 k 21 3', 'RENAME k source', 'TS.ADD source 2 7', 'TS.DEL source 10 19'];
  writeFileSync(`${dir}/appendonly.aof`, Buffer.concat(lines.map((line) => encodeCommand(line.split(' ')))));
  await server.stop();
  await start(3, dir);
  expect(await sums()).toEqual(inEach([0, '8']));
});

const policy = 'sum:10m:1h;max:1s:0d:5m';
const withPolicy = (own: RespClient, text: string): Promise<unknown> => own.call('CONFIG', 'SET', 'ts-compaction-policy', text);
const keysOf = async (own: RespClient): Promise<string[]> => (await own.call('KEYS', '*') as string[]).toSorted();
const withDestinations = (...keys: readonly string[]): string[] => keys.flatMap((key) => [key, `${key}_MAX_1000_5`, `${key}_SUM_10`]);

test('a compaction policy gives rules to the series that samples create, which replicas and the AOF get whatever their own is', async () => {
  await server.stop();
  await start(3);
  const follower = await startTessera({ shards: 2, config: { 'ts-compaction-policy': 'min:1s:0', replicaof: `127.0.0.1 ${server.address.port}` } });
  const replica = await connect(follower);
  await run('CONFIG SET repl-diskless-sync-delay 0');
  await until('the replica follows', async () => String(await replica.call('INFO', 'replication')).includes('master_link_status:up'));
  await run('TS.ADD before 1 1', 'MULTI', 'CONFIG SET ts-compaction-policy SUM:10m:60M;max:1000m:0:5m;sum:10m:0;', 'TS.ADD a 1 1 LABELS t x', 'EXEC');
  expect(await withPolicy(client, 'sum:10m')).toBeInstanceOf(ReplyError);
  expect(await client.call('CONFIG', 'GET', 'ts-compaction-policy')).toEqual(['ts-compaction-policy', `${policy};sum:10m:0d`]);
  await run('MSETEX 1 b_SUM_10 over PXAT 1', 'SET taken_SUM_10 mine', 'TS.INCRBY b 1 TIMESTAMP 1');
  await run('MULTI', 'TS.DECRBY c 1 TIMESTAMP 1', 'EXEC', 'TS.ADD taken 1 1');
  await client.call('EVAL', 'return redis.call("TS.ADD", KEYS[1], 1, 1)', 1, 'd');
  await run('TS.CREATE plain', 'TS.MADD a 2 2 a 11 1 b 11 1 c 11 1 d 11 1 taken 11 1 plain 1 1 before 11 1');
  expect(await keysOf(client)).toEqual([...withDestinations('a', 'b', 'c', 'd', 'taken'), 'before', 'plain'].toSorted());
  expect(await run('TS.GET a_SUM_10', 'TS.GET b_SUM_10', 'TS.GET c_SUM_10', 'TS.GET d_SUM_10', 'GET taken_SUM_10'))
    .toEqual([[0, '3'], [0, '1'], [0, '-1'], [0, '1'], 'mine']);
  const [source, destination] = await run('TS.INFO a', 'TS.INFO a_SUM_10') as unknown[][];
  expect(source![23]).toEqual([['a_SUM_10', 10, 'SUM', 0], ['a_MAX_1000_5', 1000, 'MAX', 5]]);
  expect([9, 19, 21].map((i) => destination![i])).toEqual([3_600_000, [['t', 'x'], ['aggregation', 'SUM'], ['time_bucket', '10']], 'a']);

  const [, digest] = await run('WAIT 1 0', 'DEBUG DIGEST');
  expect(await replica.call('DEBUG', 'DIGEST')).toBe(digest);
  await replica.pipeline([['REPLICAOF', 'NO', 'ONE'], ['TS.ADD', 'a', 21, 1], ['TS.ADD', 'own', 1, 1]]);
  expect(await replica.pipeline([['TS.GET', 'a_SUM_10'], ['EXISTS', 'own_MIN_1000']])).toEqual([[10, '1'], 1]);
  await follower.stop();
  await server.kill();
  await start(3, server.dir);
  expect(await run('DEBUG DIGEST', 'TS.ADD a 21 1', 'TS.GET a_SUM_10')).toEqual([digest, 21, [10, '1']]);
});

test.runIf(isLong)('a snapshot is made while a compaction policy creates destinations', async () => {
  await withPolicy(client, policy);
  await run(`DEBUG POPULATE ${keyCount}`, 'BGSAVE', ...Array.from({ length: 300 }, (_, i) => `TS.ADD k${i} 1 1`));
  await until('the snapshot is made', async () => String(await client.call('INFO', 'persistence')).includes('rdb_bgsave_in_progress:0'));
  expect(await client.call('INFO', 'persistence')).toContain('rdb_last_bgsave_status:ok');
  await withPolicy(client, '');
  expect(await run('TS.ADD last 1 1', 'DBSIZE')).toEqual([1, keyCount + 901]);
});

test.runIf(isLong)('a compaction policy applies to the samples that Redis has logged', async () => {
  const dir = makeTempDir();
  writeFileSync(`${dir}/appendonly.aof`, Buffer.concat(['TS.ADD k 1 2', 'TS.ADD k 11 1'].map((line) => encodeCommand(line.split(' ')))));
  await server.stop();
  server = await startTessera({ shards: 3, dir, config: { ...config, 'ts-compaction-policy': policy } });
  client = await connect(server);
  expect([await keysOf(client), await client.call('TS.GET', 'k_SUM_10')]).toEqual([withDestinations('k'), [0, '2']]);
});

test.runIf(isLong)('rules and labels move with their slot while samples come, and back key by key', async () => {
  const cluster = await MixedCluster.start(['tessera', 'tessera'], {}, { shards: 2 });
  const [from, to] = cluster.members as [ClusterMember, ClusterMember];
  const [, busPort] = await to.client.call('CONFIG', 'GET', 'cluster-port') as string[];
  await from.client.pipeline([['CLUSTER', 'ADDSLOTSRANGE', 0, 16_383], ['CLUSTER', 'MEET', '127.0.0.1', to.port, busPort!]]);
  await agreed(cluster);
  for (const member of [from, to]) await member.isUp();
  // Default rules need a hash tag.
  await withPolicy(from.client, policy);
  expect(await from.client.pipeline([['TS.ADD', 'bare', 1, 1], ['TS.ADD', '{t}k', 1, 1]])).toEqual([1, 1]);
  expect(await keysOf(from.client)).toEqual(['bare', ...withDestinations('{t}k')]);

  const pairs = Array.from({ length: 300 }, (_, i) => [`{06S}raw${i}`, `{06S}sums${i}`] as const);
  await from.client.pipeline(pairs.flatMap(([raw, total]) =>
    [['TS.CREATE', raw, 'LABELS', 't', 'raw'], ['TS.CREATE', total, 'LABELS', 't', 'sums'], ['TS.CREATERULE', raw, total, 'AGGREGATION', 'sum', 2]]));
  const addAll = ({ client: own }: ClusterMember, time: number): Promise<unknown> => own.call('TS.MADD', ...pairs.flatMap(([raw]) => [raw, time, time]));
  await beginMigration(from, to, 0, 0);
  let time = 0;
  while (!(await addAll(from, time) instanceof ReplyError)) time++;
  await whenIdle(from, to);
  await addAll(to, time + 2);
  const rowsOf = async (query: string): Promise<unknown[]> => (await to.client.call('TS.MRANGE', '-', '+', ...query.split(' ')) as unknown[][]).map((row) => row[2]);
  const written = await rowsOf('LATEST FILTER t=sums');
  expect(written).toHaveLength(300);
  expect(written).toEqual(await rowsOf('AGGREGATION sum 2 FILTER t=raw'));
  expect(await from.client.call('TS.QUERYINDEX', 't=raw')).toEqual(pairs.map(([raw]) => raw).toSorted());

  // Slot 0 goes back, and the first rule's keys are apart meanwhile.
  const [raw, total] = pairs[0]!;
  const keys = await to.client.call('CLUSTER', 'GETKEYSINSLOT', 0, 1000) as string[];
  const move = (...moved: readonly string[]): Promise<unknown> => to.client.call('MIGRATE', '127.0.0.1', from.port, '', 0, 9000, 'KEYS', ...moved);
  const next = (time + 4) * 2;
  await from.client.call('CLUSTER', 'SETSLOT', 0, 'IMPORTING', await to.id());
  await to.client.call('CLUSTER', 'SETSLOT', 0, 'MIGRATING', await from.id());
  expect(await move(total)).toBe('OK');
  const rejected = await to.client.pipeline([['TS.ADD', raw, next, 1], ['TS.MADD', raw, next, 1], ['TS.DEL', raw, 0, 1]]) as ReplyError[];
  expect(rejected.map(({ text }) => text.split(' ')[0])).toEqual(['TRYAGAIN', 'TRYAGAIN', 'TRYAGAIN']);
  const [, early] = await from.client.pipeline([['ASKING'], ['TS.ADD', '{06S}new', 1, 1]]) as ReplyError[];
  expect(early!.text).toMatch(/^TRYAGAIN/);
  expect(await move(...keys.filter((key) => key !== total))).toBe('OK');
  const [, added, , source, , destination] = await from.client.pipeline([
    ['ASKING'], ['TS.ADD', raw, next, 1], ['ASKING'], ['TS.RANGE', raw, '-', '+', 'AGGREGATION', 'sum', 2], ['ASKING'], ['TS.RANGE', total, '-', '+', 'LATEST'],
  ]);
  expect([added, destination]).toEqual([next, source]);
  await cluster.stop();
});
