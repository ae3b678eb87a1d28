/** JSON documents with the rest of the server: files, replicas, scripts, users, limits of memory, and clusters. */
import { beforeAll, beforeEach, expect, test } from 'vitest';
import { migrate } from '../../cluster/migration-support.ts';
import { MixedCluster } from '../../cluster/mixed-cluster.ts';
import { isLong } from '../../support/long-run.ts';
import { noise } from '../../support/noise.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';
import { loadRecordedFile, readScenes, replayScenes } from '../replay.ts';

const large = JSON.stringify({ n: 1, items: Array.from({ length: 2000 }, (_, id) => ({ id, name: `item ${id}` })) });
const making = [
  ['JSON.SET', '{k}small', '$', '{"b":1,"a":[1.0,18446744073709551615],"s":"x"}'], ['JSON.SET', '{k}large', '$', large],
  ['JSON.SET', '{k}packed', '$', '{"v":[0.1,0.2]}', 'FPHA', 'FP16'], ['EXPIRE', '{k}small', 100_000],
];
const changing = [
  ['JSON.DEL', '{k}large', '$.items[?@.name=~"7$"]'], ['JSON.NUMINCRBY', '{k}large', '$..id', 2], ['JSON.MERGE', '{k}small', '$', '{"b":null,"c":{}}'],
  ['JSON.MSET', '{k}small', '$.s', '"y"', '{k}new', '$', '[]'], ['JSON.ARRAPPEND', '{k}packed', '$.v', '0.3'],
];
const reading = [['JSON.MGET', '{k}small', '{k}large', '{k}packed', '{k}new', '.'], ['JSON.GET', '{k}packed', '$.v[0]']];
let server: Server;
let client: RespClient;

beforeAll(async () => {
  server = await startTessera({ shards: 3, config: { 'repl-diskless-sync-delay': '0', 'skip-unreadable-keys': 'yes', loadmodule: '/usr/local/lib/redis/modules/rejson.so' } });
  client = await connect(server);
});
beforeEach(() => client.call('FLUSHALL'));

test.each(['redis-8.8-modules', 'valkey-9.1-json'])('%s.rdb loads with the recorded answers, also after a save', async (name) => {
  const steps = readScenes(`${name}.answers`)[0]!.filter(({ c }) => c[0]!.startsWith('JSON.'));
  expect(steps.length).toBeGreaterThan(3);
  await loadRecordedFile(server, name);
  expect(await replayScenes(server, [steps], { protocol: 2, keepsData: true })).toEqual([]);
  expect(await client.call('DEBUG', 'RELOAD')).toBe('OK');
  expect(await replayScenes(server, [steps], { protocol: 3, keepsData: true })).toEqual([]);
});

test('subscribers hear the events of Redis', async () => {
  const scenes = readScenes('redis-8.8-json').filter((scene) => scene[1]?.c[2] === '$..a' && scene.length === 3);
  expect(scenes.length).toBeGreaterThan(15);
  expect(await replayScenes(server, scenes, { protocol: 2, withEvents: true })).toEqual([]);
});

test.runIf(isLong)('a replica is equal after a full sync and changes, and so is its AOF after a crash', async () => {
  await client.pipeline(making);
  const options = { shards: 2, config: { appendonly: 'yes', appendfsync: 'always' } };
  const replica = await startTessera(options);
  const follower = await connect(replica);
  await follower.call('REPLICAOF', '127.0.0.1', server.address.port);
  await until('the replica is in sync', async () => String(await follower.call('INFO', 'replication')).includes('master_link_status:up'));
  expect((await client.pipelineRaw(changing)).filter((reply) => String(reply).startsWith('-'))).toEqual([]);
  await client.call('WAITAOF', 0, 1, 20_000);
  const wanted = await client.pipeline([...reading, ['DEBUG', 'DIGEST']]);
  expect(await follower.pipeline([...reading, ['DEBUG', 'DIGEST']])).toEqual(wanted);
  await replica.kill();
  const restarted = await startTessera({ ...options, dir: replica.dir });
  expect(await (await connect(restarted)).pipeline([...reading, ['DEBUG', 'DIGEST']])).toEqual(wanted);
  await restarted.stop();
});

test('scripts and transactions use documents of several shards', async () => {
  const script = "redis.call('JSON.MSET', 'a', '$', '{\"n\":1}', 'b', '$', '{\"n\":2}') return {redis.call('JSON.NUMINCRBY', 'b', 'n', 1), redis.pcall('JSON.GET', 'a', 'x').err}";
  expect(await client.call('EVAL', script, 0)).toEqual(['3', 'ERR Path does not exist']);
  const replies = await client.pipeline([['MULTI'], ['JSON.MSET', 'a', '$.n', 5, 'c', '$', '{"n":6}'], ['RENAME', 'b', 'd'], ['JSON.MGET', 'a', 'c', 'd', 'n'], ['EXEC']]);
  expect(replies.at(-1)).toEqual(['OK', 'OK', ['5', '6', '3']]);
  const other = await connect(server);
  await client.call('WATCH', 'a');
  await other.call('JSON.CLEAR', 'a');
  expect((await client.pipeline([['MULTI'], ['EXEC']])).at(-1)).toBeNull();
});

test('users are held to the category and to their keys', async () => {
  await client.call('ACL', 'SETUSER', 'reader', 'on', 'nopass', '~mine', '+@json', '-@write');
  const calls = [['JSON.GET', 'mine'], ['JSON.DEBUG', 'MEMORY', 'mine'], ['JSON.DEBUG', 'HELP'], ['JSON.DEL', 'mine'], ['JSON.MGET', 'mine', 'other', '$'], ['JSON.DEBUG', 'memory', 'other']];
  const verdicts = await client.pipeline(calls.map((words) => ['ACL', 'DRYRUN', 'reader', ...words]));
  expect(verdicts.map((verdict) => verdict === 'OK')).toEqual([true, true, true, false, false, false]);
});

test('documents count towards maxmemory and are evicted', async () => {
  await client.call('CONFIG', 'SET', 'value-compression', 'no');
  await client.pipelineRaw(Array.from({ length: 40 }, (_, i) => ['JSON.SET', `k${i}`, '$', large]));
  const [usage, own] = await client.pipeline([['MEMORY', 'USAGE', 'k7'], ['JSON.DEBUG', 'MEMORY', 'k7']]) as number[];
  expect([own! > large.length, usage! > own!, usage! < own! + 100]).toEqual([true, true, true]);
  await client.call('CONFIG', 'SET', 'maxmemory', 2 ** 20);
  expect(String(await client.callRaw('JSON.SET', 'k7', '$.n', 2))).toMatch(/^-OOM/);
  await client.call('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru');
  await until('documents are evicted', async () => Number(await client.call('DBSIZE')) < 15);
  await client.call('CONFIG', 'SET', 'maxmemory', 0, 'maxmemory-policy', 'noeviction');
});

test.runIf(isLong)('documents go to disk and come back to be read and changed', async () => {
  const cold = await startTessera({ shards: 1, config: { maxmemory: String(2 ** 20), 'cold-directory': 'cold' } });
  const user = await connect(cold);
  const keys = Array.from({ length: 30 }, (_, i) => `k${i}`);
  const text = JSON.stringify({ ...JSON.parse(large), image: noise(60_000).toString('base64') });
  for (const key of keys) await user.call('JSON.SET', key, '$', text);
  await until('documents are on disk', async () => /cold_keys:[1-9]\d/.test(String(await user.call('INFO', 'everything'))));
  for (const key of keys) expect(await user.call('JSON.NUMINCRBY', key, '$.n', 1)).toBe('[2]');
  expect(await user.call('JSON.MGET', ...keys, '.')).toEqual(keys.map(() => text.replace('1', '2')));
  await cold.stop();
});

test.runIf(isLong)('documents move with their slot', async () => {
  const cluster = await MixedCluster.start(['tessera', 'tessera']);
  const [from, to] = cluster.members;
  await from!.client.pipeline([['CLUSTER', 'ADDSLOTSRANGE', 0, 16_383], ['CLUSTER', 'MEET', '127.0.0.1', to!.port, to!.options.config!['cluster-port'] as string]]);
  await Promise.all([to!.isUp(), from!.sees(to!.port, /master/)]);
  await from!.client.pipeline([...making, ...changing]);
  const wanted = await from!.client.pipeline(reading);
  const slot = Number(await from!.client.call('CLUSTER', 'KEYSLOT', 'k'));
  await migrate(from!, to!, slot, slot);
  expect([wanted[1], await to!.client.pipeline(reading)]).toEqual(['[0.0999755859375]', wanted]);
  await cluster.stop();
});
