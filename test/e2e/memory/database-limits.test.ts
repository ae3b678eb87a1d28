/** Databases with limits and policies of their own, and the accounts of their memory. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { fieldsOf, pairsOf } from '../../../src/health/info-fields.ts';
import { commandsOf, samples } from '../../families/samples.ts';
import { isLong, sized } from '../../support/long-run.ts';
import type { RespClient, Word } from '../../support/resp-client.ts';
import { ReplyError } from '../../support/resp-reply.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const kib = 1024;
const value = 'x'.repeat(1000);
const oom = "-OOM command not allowed when used memory > 'maxmemory'.\r\n";
const config = { appendonly: 'yes', appendfsync: 'no', 'repl-diskless-sync-delay': '0', 'value-compression': 'no' };

let server: Server;
let client: RespClient;

const times = <T>(count: number, make: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));
const sets = (count: number, prefix = 'key'): Word[][] => times(count, (i) => ['SET', `${prefix}:${i}`, value]);
const said = async (...words: Word[]): Promise<string> => (await client.callRaw(...words)).toString();

/** Runs commands in a database, and returns their errors. */
async function run(db: number, commands: readonly Word[][], on = client): Promise<string[]> {
  const replies = await on.pipeline([['SELECT', db], ...commands]);
  return replies.flat().filter((reply) => reply instanceof ReplyError).map(({ text }) => text);
}

async function figure(db: number, name: string, on = client): Promise<number> {
  return Number(pairsOf(fieldsOf(String(await on.call('INFO', 'databases'))).get(`database_${db}`) ?? '').get(name) ?? 0);
}

async function keyCount(db: number, on = client): Promise<unknown> {
  return (await on.pipeline([['SELECT', db], ['DBSIZE']]))[1];
}

const limit = (text: string): Promise<string> => said('CONFIG', 'SET', 'database-maxmemory', text);
const within = (db: number, bytes: number): Promise<unknown> => until(`database ${db} is within its limit`, async () => await figure(db, 'used_bytes') <= bytes);

beforeAll(async () => {
  server = await startTessera({ shards: 3, config });
  client = await connect(server);
});

afterAll(() => server.stop());

beforeEach(async () => {
  await run(0, [['FLUSHALL'], ['CONFIG', 'SET', 'database-maxmemory', '', 'maxmemory', '0'], ['CONFIG', 'RESETSTAT']]);
});

test('a flooded cache evicts its own keys, over equal and unequal shards, and a full queue refuses its own writes', async () => {
  await limit('1 500kb allkeys-lru 2 200kb noeviction');
  await run(0, sets(100));
  const refused = await run(2, sets(400));
  expect(new Set(refused)).toEqual(new Set([oom.slice(1, -2)]));
  expect(await figure(2, 'used_bytes') / (200 * kib)).toBeCloseTo(1, 1.5);
  const floodCount = sized(2000, 5000);
  for (const prefix of ['spread', '{one}']) {
    expect(await run(1, sets(floodCount, prefix))).toEqual([]);
    await within(1, 500 * kib);
    expect(await figure(1, 'used_bytes')).toBeGreaterThan(490 * kib);
  }
  expect(await figure(1, 'evictions')).toBe(2 * floodCount - Number(await keyCount(1)));
  expect([await keyCount(0), await keyCount(2)]).toEqual([100, 400 - refused.length]);
  expect(await run(2, [['DEL', 'key:0', 'key:1', 'key:2'], ['SET', 'again', 'v']])).toEqual([]);
});

test('maxmemory bounds the sum, and takes no key of a database whose policy is noeviction', async () => {
  await limit('1 0 allkeys-lfu 2 0 noeviction');
  await said('CONFIG', 'SET', 'maxmemory', '2mb', 'maxmemory-policy', 'allkeys-random');
  // The slot tables of three databases take 1.3 MB of the limit.
  expect([...await run(0, sets(1000)), ...await run(1, sets(1000)), ...await run(2, sets(400))]).toEqual([]);
  expect([await figure(0, 'evictions') > 0, await figure(1, 'evictions') > 0, await keyCount(2)]).toEqual([true, true, 400]);
  await until('memory is under its limit', async () => Number(fieldsOf(String(await client.call('INFO', 'memory'))).get('used_memory')) <= 2048 * kib);
  await said('CONFIG', 'SET', 'maxmemory-policy', 'noeviction');
  const kept = await keyCount(0);
  await until('the queue has taken the room of the cache', async () => (await run(2, sets(2000, 'more'))).length > 0);
  expect([await keyCount(0), await keyCount(1), await figure(2, 'evictions')]).toEqual([kept, 0, 0]);
});

test('COPY, MOVE, transactions and scripts are judged by the database that they write to', async () => {
  await run(2, sets(20));
  await limit('2 10kb noeviction');
  await run(0, [['SET', 'a', 'v']]);
  expect([await said('COPY', 'a', 'b', 'DB', '2'), await said('MOVE', 'a', '2')]).toEqual([oom, oom]);
  expect(await run(0, [['MULTI'], ['SET', 'b', 'v'], ['SELECT', '2'], ['SET', 'b', 'v'], ['EXEC']])).toEqual([expect.stringMatching(/^EXECABORT.*OOM/)]);
  const intoFull = 'redis.call("SELECT", 2) redis.call("SET", "c", "v")';
  expect(await run(0, [['EVAL', intoFull, 0]])).toEqual([expect.stringMatching(/^OOM/)]);
  expect(await run(0, [['EVAL', `redis.call("SET", "c", "v") ${intoFull}`, 0]])).toEqual([]);
  expect([await keyCount(0), await keyCount(2)]).toEqual([2, 21]);
  expect(await run(2, [['COPY', 'key:0', 'copy', 'DB', '0'], ['MOVE', 'key:1', '0'], ['EVAL', 'redis.call("SELECT", 0) return redis.call("SET", "d", "v")', 0]])).toEqual([]);
});

test('a cache stays within its limit when scripts of another database fill it, and when it is swapped', async () => {
  await limit('1 300kb allkeys-lru');
  const script = 'redis.call("SELECT", 1) redis.call("SET", KEYS[1], ARGV[1])';
  const replies = await client.pipeline([...times(2000, (i) => ['EVAL', script, 1, `{one}${i}`, value]), ['INFO', 'databases']]);
  expect(Number(/database_1:used_bytes=(\d+)/.exec(String(replies.at(-1)))![1])).toBeLessThan(306 * kib);
  await run(0, [...sets(1000), ['SWAPDB', 0, 1]]);
  await within(1, 300 * kib);
  expect(await figure(0, 'evictions')).toBe(0);
});

test('each database has its own policy in INFO and OBJECT, and its own hits and misses', async () => {
  await limit('1 1mb allkeys-lfu');
  const policy = async (): Promise<unknown> => fieldsOf(String(await client.call('INFO', 'memory'))).get('maxmemory_policy');
  expect(await run(1, [['SET', 'a', 'v'], ['GET', 'a'], ['GET', 'b'], ['GET', 'c'], ['OBJECT', 'FREQ', 'a']])).toEqual([]);
  expect([await policy(), await figure(1, 'hits'), await figure(1, 'misses'), await figure(0, 'misses')]).toEqual(['allkeys-lfu', 2, 2, 0]);
  await run(1, [['MOVE', 'a', 0], ['SELECT', 0]]);
  expect([await policy(), await client.call('OBJECT', 'IDLETIME', 'a')]).toEqual(['noeviction', expect.toSatisfy((seconds: number) => seconds < 60)]);
});

test('CONFIG SET changes the databases that it names, and refuses what is wrong', async () => {
  await limit('2 1kb noeviction 1 2kb allkeys-lru');
  await limit('2 1mb volatile-ttl 1 0 default 3 0 noeviction');
  for (const wrong of ['16 1mb noeviction', '1 1mb', '1 much noeviction', '1 1mb lru', '-1 1mb noeviction', '1 1mb default']) expect(await limit(wrong)).toMatch(/^-ERR CONFIG SET failed/);
  expect(await client.call('CONFIG', 'GET', 'database-maxmemory')).toEqual(['database-maxmemory', '2 1048576 volatile-ttl 3 0 noeviction']);
  await limit('');
  expect([await client.call('CONFIG', 'GET', 'database-maxmemory'), await figure(2, 'max_bytes')]).toEqual([['database-maxmemory', ''], 0]);
});

test.runIf(isLong)('the accounts are exact for all types, on a replica, and after a restart', async () => {
  const replica = await startTessera({ shards: 2, config: { replicaof: `127.0.0.1 ${server.address.port}`, 'database-maxmemory': '1 1kb allkeys-lru' } });
  const reader = await connect(replica);
  const members = times(5000, (i) => `member${i}`);
  const core: Word[][] = [
    ['SET', 'string', value], ['SADD', 'set', ...members], ['RPUSH', 'list', ...members], ['HSET', 'hash', ...members], ['HPEXPIRE', 'hash', 1, 'FIELDS', 1, 'member0'],
    ['ZADD', 'zset', ...members.flatMap((member, i) => [i, member])], ['XADD', 'stream', '*', 'a', 'b'], ['XGROUP', 'CREATE', 'stream', 'g', 0],
  ];
  const types = Object.keys(samples);
  const keys = [...types, 'string', 'set', 'list', 'hash', 'zset', 'stream'];
  const steps: [number, Word[][]][] = [
    [0, [['FT.CREATE', 'index', 'SCHEMA', 'member2', 'TEXT'], ...core, ...commandsOf(types, 'make'), ['SET', 'brief', value, 'PX', 1]]],
    [0, keys.map((key) => ['COPY', key, `copy-${key}`, 'DB', 1])],
    [0, keys.map((key) => ['MOVE', key, 2])],
    [2, [...commandsOf(types, 'change'), ['UNLINK', 'set'], ['SWAPDB', 2, 3], ['SWAPDB', 0, 1]]],
    [3, [['DEL', 'zset'], ['FLUSHDB', 'ASYNC'], ...core, ['SWAPDB', 0, 1]]],
  ];
  for (const [db, commands] of steps) expect(await run(db, [...commands, ['DEBUG', 'ARENA', 'CHECK']])).toEqual([]);
  expect(await client.call('WAIT', 1, 30_000)).toBe(1);
  expect([await run(0, [['DEBUG', 'ARENA', 'CHECK']], reader), await keyCount(1, reader)]).toEqual([[], keys.length]);
  await reader.call('REPLICAOF', 'NO', 'ONE');
  await until('the former replica has evicted', async () => await figure(1, 'used_bytes', reader) <= kib);
  await replica.stop();

  await server.stop();
  const file = join(server.dir, 'limits.conf');
  writeFileSync(file, 'database-maxmemory 1 1gb allkeys-lru\n');
  server = await startTessera({ dir: server.dir, shards: 2, config: { ...config, include: file } });
  client = await connect(server);
  expect(await run(0, [['DEBUG', 'ARENA', 'CHECK']])).toEqual([]);
  expect([await figure(1, 'used_bytes') > 100 * kib, await figure(1, 'max_bytes'), await figure(2, 'used_bytes')]).toEqual([true, 2 ** 30, 0]);
});
