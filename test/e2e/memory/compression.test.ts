/** Twice the data in the same memory, and values in use that stay on the direct path beside cold ones. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { beforeAll, beforeEach, expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { runProgram } from '../../support/cluster-command.ts';
import { claimPort } from '../../support/free-port.ts';
import { ask } from '../../support/http-request.ts';
import { isLong, longOnly } from '../../support/long-run.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { pass } from '../../support/server-time.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';
import { jsonValue, webValue } from '../../support/web-values.ts';

const memory = 4 * 2 ** 20;
const random = new Random(1);
const values = Array.from({ length: 100 }, () => webValue(random, 8000));
const keyCount = 1000;
const patienceMs = 30_000;
const testMs = 120_000;

let server: Server;
let client: RespClient;

beforeAll(async () => {
  server = await startTessera({
    hasManyCores: true, config: { appendonly: 'no', save: '' },
  });
  client = await connect(server);
}, testMs);

beforeEach(async () => {
  await client.call('FLUSHALL');
  await client.call('CONFIG', 'RESETSTAT');
  await client.call('CONFIG', 'SET', 'value-compression', 'yes', 'maxmemory', 0, 'database-maxmemory', '');
});

async function figure(name: string, asked = client): Promise<number> {
  return Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(String(await asked.call('INFO', 'everything')))![1]);
}

async function batchCount(asked: RespClient): Promise<number> {
  return [...String(await asked.call('INFO', 'shards')).matchAll(/batches=(\d+)/g)].map((match) => Number(match[1])).reduce((a, b) => a + b);
}

/** Returns the number of writes that were refused. */
async function fill(count: number, asked = client, prefix = ''): Promise<number> {
  let refused = 0;
  for (let first = 0; first < count; first += values.length) {
    const replies = await asked.pipelineRaw(values.map((value, i) => ['SET', `${prefix}${first + i}`, value]));
    refused += replies.filter((reply) => String(reply) !== '+OK\r\n').length;
  }
  return refused;
}

async function expectAll(count: number, asked = client, prefix = ''): Promise<void> {
  for (let first = 0; first < count; first += values.length) {
    const replies = await asked.pipelineRaw(values.map((_, i) => ['GET', `${prefix}${first + i}`]));
    expect(values.filter((value, i) => String(replies[i]) !== `$${value.length}\r\n${value}\r\n`).length).toBe(0);
  }
}

test('idle values are compressed, and a snapshot cannot tell', async () => {
  await client.call('SET', '{a}string', values[0]!);
  await client.call('HSET', '{a}hash', ...Array.from({ length: 80 }, (_, i) => `a field or its value ${i}`));
  await client.call('JSON.SET', '{a}json', '$', jsonValue(random, 4000));
  const savedKeys = async (): Promise<string> => {
    await client.call('SAVE');
    const file = readFileSync(join(server.dir, 'dump.rdb'), 'latin1');
    return file.slice(file.indexOf('{a}'), -8);
  };
  const [keys, digest] = [await savedKeys(), await client.call('DEBUG', 'DIGEST')];
  expect(await figure('compressed_keys')).toBe(0);
  await pass(client, 300_000);
  await until('all are compressed', async () => await figure('compressed_keys') === 3, patienceMs);
  expect(await client.call('MEMORY', 'USAGE', '{a}string')).toBeLessThan(4000);
  expect([await savedKeys(), await client.call('DEBUG', 'DIGEST'), await figure('compressed_keys')]).toEqual([keys, digest, 3]);
  const port = await claimPort();
  await client.call('CONFIG', 'SET', 'value-compression', 'no', 'http-port', port);
  expect((await ask(port, '/metrics')).body).toContain(`\ntessera_compression_saved_bytes ${await figure('compression_saved_bytes')}\n`);
  expect([await client.call('GET', '{a}string'), await figure('compressed_keys')]).toEqual([values[0], 3]);
}, testMs);

test('idle values are compressed after a snapshot, not during it', async () => {
  await fill(values.length);
  await client.call('DEBUG', 'PAUSE-WALKS', 1024);
  await client.call('BGSAVE');
  await pass(client, 300_000);
  await setTimeout(300);
  expect(await figure('compressed_keys')).toBe(0);
  await client.call('DEBUG', 'PAUSE-WALKS', 0);
  await until('all are compressed', async () => await figure('compressed_keys') === values.length, patienceMs);
}, testMs);

const usages = (asked: RespClient) => asked.pipeline(['same', 'other'].map((key) => ['MEMORY', 'USAGE', key]));

test('a restricted user learns nothing from a size, and dictionaries go with FLUSHALL', async () => {
  await client.pipelineRaw(Array.from({ length: 2000 }, (_, i) => ['SET', `page${i}`, webValue(random, 400)]));
  await client.call('MSET', 'same', 'ab'.repeat(500), 'other', values[0]!.slice(0, 1000));
  const plain = await usages(client);
  await pass(client, 300_000);
  await until('all are compressed', async () => await figure('compressed_keys') === 2002, patienceMs);
  await client.call('ACL', 'SETUSER', 'writer', 'on', 'nopass', '%W~*', '+@all');
  const writer = await connect(server);
  await writer.call('AUTH', 'writer', 'any');
  expect(await usages(writer)).toEqual(plain);
  await client.call('ACL', 'SETUSER', 'writer', '%R~same');
  const report = JSON.parse(String(await writer.call('MEMORY', 'PREFIXES', 'MATCH', 'same'))) as { bytes: number };
  expect(report.bytes).toBe(await writer.call('MEMORY', 'USAGE', 'same'));
  expect(await client.call('MEMORY', 'USAGE', 'same')).toBeLessThan(100);
  expect(await figure('compression_dictionaries')).toBeGreaterThan(0);
  await client.call('FLUSHALL');
  expect(await figure('compression_dictionaries')).toBe(0);
}, testMs);

type Limit = [name: string, prefix: string, settings: (string | number)[]];

test.each<Limit>([
  ...longOnly<Limit>(['allkeys-lru', '', ['maxmemory', memory, 'maxmemory-policy', 'allkeys-lru']]),
  ['allkeys-lfu in one shard', '{tag}', ['maxmemory', memory, 'maxmemory-policy', 'allkeys-lfu']],
  ...longOnly<Limit>(['the limit of a database', '', ['database-maxmemory', `0 ${memory} allkeys-lru`]]),
])('twice the limit is written and read without a loss under %s, and more is evicted', async (_, prefix, settings) => {
  expect(await client.call('CONFIG', 'SET', ...settings)).toBe('OK');
  expect(await fill(keyCount, client, prefix)).toBe(0);
  await expectAll(keyCount, client, prefix);
  await until('the limit is kept', async () => await figure('used_memory') < memory * 1.15, patienceMs);
  expect(await client.call('DBSIZE')).toBe(keyCount);
  await fill(keyCount, client, `${prefix}more`);
  await until('keys are evicted', async () => await figure('evicted_keys') > 0, patienceMs);
  expect(await client.call('DBSIZE')).toBeGreaterThan(keyCount);
}, testMs);

test('without eviction writes are refused only once compression is done, and a load compresses as it goes', async () => {
  await client.call('CONFIG', 'SET', 'maxmemory', memory, 'maxmemory-policy', 'noeviction');
  expect(await fill(keyCount)).toBe(0);
  const [, info] = await client.pipelineRaw([['DEBUG', 'RELOAD'], ['INFO', 'memory']]);
  expect(Number(/compressed_keys:(\d+)/.exec(String(info))![1])).toBeGreaterThan(keyCount / 2);
  await expectAll(keyCount);
  expect(await fill(keyCount, client, 'more')).toBeGreaterThan(0);
}, testMs);

test.each(['noeviction', 'allkeys-lru'])('MSETs do not outrun compression under %s', async (policy) => {
  await client.call('CONFIG', 'SET', 'maxmemory', memory, 'maxmemory-policy', policy);
  const msets = Array.from({ length: 40 }, (_, n) => ['MSET', ...values.slice(0, 25).flatMap((value, i) => [`${n}:${i}`, value])]);
  const replies = await client.pipelineRaw(msets.flatMap((mset) => [mset, ['INFO', 'memory']]));
  const usedBytes = [...replies.join('').matchAll(/^used_memory:(\d+)/gm)].map((match) => Number(match[1]));
  expect([usedBytes.length, await client.call('DBSIZE')]).toEqual([msets.length, keyCount]);
  expect(Math.max(...usedBytes)).toBeLessThan(memory * 1.2);
}, testMs);

test('a replica compresses during a transaction of its primary', async () => {
  const config = { appendonly: 'no', save: '', maxmemory: String(memory) };
  const copy = await connect(await startTessera({ shards: 1, config }));
  await client.call('CONFIG', 'SET', 'repl-diskless-sync-delay', 0);
  await copy.call('REPLICAOF', '127.0.0.1', server.address.port);
  await until('the replica has synced', async () => String(await copy.call('ROLE')).includes('connected'), patienceMs);
  const sets = Array.from({ length: keyCount }, (_, i) => ['SET', i, values[i % values.length]!]);
  await client.pipelineRaw([['MULTI'], ...sets, ['EXEC'], ['WAIT', 1, 0]]);
  await expectAll(keyCount, copy);
  expect(await figure('used_memory_peak', copy)).toBeLessThan(memory * 1.4);
  await copy.call('REPLICAOF', 'NO', 'ONE');
}, testMs);

test.runIf(isLong)('check foresees the compressed size, and data that only just fits so survives a full sync and a restart', async () => {
  await fill(keyCount);
  await pass(client, 300_000);
  await until('all are compressed', async () => await figure('compressed_keys') === keyCount, patienceMs);
  const { output } = await runProgram(['check', `redis://127.0.0.1:${server.address.port}`]);
  const foreseenBytes = Number(/About ([\d.]+)M of data/.exec(output)![1]) * 2 ** 20;
  expect(foreseenBytes / await figure('compressed_bytes')).toBeCloseTo(1, 0);
  const maxmemory = Math.ceil(await figure('used_memory') * 1.04);
  // Under this policy a snapshot has no times of use, like an AOF.
  const config = { appendonly: 'no', save: '', 'value-compression': 'yes', maxmemory: String(maxmemory), 'maxmemory-policy': 'allkeys-random' };
  const expectWhole = async (asked: RespClient, wanted: unknown): Promise<void> => {
    await until('the limit is kept', async () => await figure('used_memory', asked) <= maxmemory, patienceMs);
    expect([await asked.call('DBSIZE'), await asked.call('DEBUG', 'DIGEST')]).toEqual([keyCount, wanted]);
  };
  const replica = await startTessera({ shards: 3, config });
  const copy = await connect(replica);
  await client.call('CONFIG', 'SET', 'repl-diskless-sync-delay', 0);
  await copy.call('REPLICAOF', '127.0.0.1', server.address.port);
  await until('the replica has synced', async () => String(await copy.call('INFO', 'replication')).includes('master_link_status:up'), patienceMs);
  await client.pipelineRaw([['RENAME', 0, 'renamed'], ['COPY', 1, 2, 'REPLACE'], ['APPEND', 3, 'x'], ['WAIT', 1, 0]]);
  const digest = await client.call('DEBUG', 'DIGEST');
  await expectWhole(copy, digest);
  await copy.call('SAVE');
  await replica.kill();
  await expectWhole(await connect(await startTessera({ shards: 3, config, dir: replica.dir })), digest);
}, testMs);

test.runIf(isLong)('compressed values go on to disk, while values in use are executed directly and not all workers run', async () => {
  const config = {
    appendonly: 'no', maxmemory: String(memory / 2), 'cold-directory': 'cold', 'value-compression': 'yes', 'io-threads-always-active': 'no',
  };
  const own = await connect(await startTessera({ shards: 8, config }));
  expect(await figure('running_workers', own)).toBeLessThan(8);
  expect(await fill(keyCount, own)).toBe(0);
  await expectAll(keyCount, own);
  await until('the limit is kept', async () => await figure('used_memory', own) <= memory / 2, patienceMs);
  await own.call('CONFIG', 'SET', 'maxmemory', memory);
  expect(Math.min(await figure('cold_keys', own), await figure('compressions', own))).toBeGreaterThan(100);
  const before = await batchCount(own);
  for (let i = 0; i < 100; i++) expect([await own.call('GET', 1), await own.call('MGET', 2, 3)]).toEqual([values[1], values.slice(2, 4)]);
  expect(await batchCount(own) - before).toBeLessThan(150);
}, testMs);
