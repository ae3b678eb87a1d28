/** More data than memory: what does not fit is on disk, through restarts, crashes and full syncs, and nobody notices. */
import { mkdirSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { isLong, sized } from '../../support/long-run.ts';
import { noise } from '../../support/noise.ts';
import type { RespClient, Word } from '../../support/resp-client.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import type { Server } from '../../support/server.ts';
import { pass } from '../../support/server-time.ts';
import { until } from '../../support/until.ts';

const mib = 2 ** 20;
const memory = mib;
const keyCount = 4000;
const [partCount, partBytes] = [sized(4, 10), sized(250, 90)];
const keysPerBatch = 500;
const patienceMs = 30_000;
const testMs = 180_000;
const config = { appendonly: 'yes', appendfsync: 'no', maxmemory: String(memory), 'cold-directory': 'cold' };

/** The command that makes a key, of five types by turns, each of about a kilobyte. */
function making(i: number): Word[] {
  const parts = Array.from({ length: partCount }, (_, part) => noise(partBytes, `${i}:${part}`));
  const key = `key:${i}`;
  return [
    ['SET', key, Buffer.concat(parts)],
    ['RPUSH', key, ...parts],
    ['SADD', key, ...parts],
    ['HSET', key, ...parts],
    ['ZADD', key, ...parts.flatMap((part, at) => [String(at), part])],
  ][i % 5]!;
}

async function fill(client: RespClient, count = keyCount): Promise<string[]> {
  const errors: string[] = [];
  for (let i = 0; i < count; i += keysPerBatch) {
    const replies = await client.pipelineRaw(Array.from({ length: keysPerBatch }, (_, j) => making(i + j)));
    errors.push(...replies.map(String).filter((reply) => reply.startsWith('-')));
  }
  return errors;
}

/** Returns the digests of all keys' values, in order. */
async function digests(client: RespClient): Promise<string[]> {
  const all: string[] = [];
  for (let i = 0; i < keyCount; i += keysPerBatch) {
    all.push(...await client.call('DEBUG', 'DIGEST-VALUE', ...Array.from({ length: keysPerBatch }, (_, j) => `key:${i + j}`)) as string[]);
  }
  return all;
}

async function figures(client: RespClient): Promise<Record<string, number>> {
  const lines = String(await client.call('INFO', 'everything')).split('\r\n').map((line) => line.split(':'));
  return Object.fromEntries(lines.map(([name, value]) => [name, Number(value)]));
}

async function expectMostCold(client: RespClient): Promise<void> {
  const { used_memory: used, cold_keys: cold, cold_file_bytes: fileBytes } = await figures(client);
  expect(used).toBeLessThan(memory * 1.05);
  expect(cold).toBeGreaterThan(keyCount * 0.7);
  expect(fileBytes).toBeGreaterThan(memory);
}

async function expectSameData(server: Server, wanted: readonly string[]): Promise<void> {
  const client = await connect(server);
  const isThere = async (): Promise<boolean> => await client.call('DBSIZE') === keyCount && (await figures(client))['used_memory']! <= memory;
  await until('the data is there, and most of it on disk', isThere, patienceMs);
  await expectMostCold(client);
  expect(await digests(client)).toEqual(wanted);
  client.close();
}

/** Starts a server with four times its memory of data. Returns it with the digests of all values, which were taken in memory. */
async function startFull(): Promise<{ server: Server; client: RespClient; wanted: string[] }> {
  const server = await startTessera({ shards: 2, config });
  const client = await connect(server);
  await client.call('CONFIG', 'SET', 'maxmemory', 0);
  await fill(client);
  const wanted = await digests(client);
  await client.call('CONFIG', 'SET', 'maxmemory', memory);
  return { server, client, wanted };
}

test.runIf(isLong)('four times the memory is served, and comes back after a crash', async () => {
  const { server, client, wanted } = await startFull();
  expect(new Set(wanted).size).toBe(keyCount);
  await expectSameData(server, wanted);
  client.close();
  await server.kill();
  const again = await startTessera({ dir: server.dir, shards: 2, config });
  await expectSameData(again, wanted);
  await again.stop();
}, testMs);

test.runIf(isLong)('four times the memory goes to a replica and into a snapshot', async () => {
  const { server, client, wanted } = await startFull();
  const replica = await startTessera({ shards: 3, config: { ...config, replicaof: `127.0.0.1 ${server.address.port}` } });
  await expectSameData(replica, wanted);
  await replica.stop();
  expect(await client.call('SAVE')).toBe('OK');
  client.close();
  await server.stop();
  const fromSnapshot = await startTessera({ dir: server.dir, shards: 1, config: { ...config, appendonly: 'no', 'cold-directory': 'other' } });
  await expectSameData(fromSnapshot, wanted);
  await fromSnapshot.stop();
}, testMs);

test.runIf(isLong)('when the disk is full as well writes are refused, or keys go that are used least, and deleted keys make room', async () => {
  const server = await startTessera({ shards: 2, config: { ...config, appendonly: 'no', 'maxmemory-cold': '2mb' } });
  const client = await connect(server);
  const errors = await fill(client);
  expect(errors.length).toBeGreaterThan(1000);
  expect(errors.every((error) => error.startsWith('-OOM'))).toBe(true);
  const full = await figures(client);
  expect(full['cold_file_bytes']).toBeLessThanOrEqual(2 * mib);

  await client.call('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru');
  expect(await fill(client)).toEqual([]);
  const { evicted_keys: evicted, cold_file_bytes: fileBytes, used_memory: used } = await figures(client);
  expect(used).toBeLessThan(memory * 1.05);
  expect(evicted).toBeGreaterThan(1000);
  expect(fileBytes).toBeLessThanOrEqual(2 * mib);
  expect(await client.call('DBSIZE')).toBeGreaterThan(1500);

  await client.call('FLUSHALL');
  expect(await figures(client)).toMatchObject({ cold_keys: 0, cold_file_bytes: 0 });
  client.close();
  await server.stop();
}, testMs);

test('commands about keys alone leave values on disk', async () => {
  const server = await startTessera({ shards: 2, config });
  const client = await connect(server);
  await fill(client, 1000);
  expect(await client.call('DEBUG', 'SET-ALL-COLD', 1)).toBe('OK');
  const before = await figures(client);
  const commands = [
    'EXISTS key:1', 'TYPE key:2', 'TTL key:3', 'EXPIRE key:4 1000', 'PERSIST key:4', 'OBJECT ENCODING key:1', 'OBJECT IDLETIME key:1', 'TOUCH key:0',
    'MEMORY USAGE key:1', 'SET key:5 new', 'DEL key:6', 'UNLINK key:7', 'SCAN 0 COUNT 1000', 'KEYS key:1*', 'RANDOMKEY', 'DBSIZE', 'SETNX key:8 x', 'SWAPDB 0 1', 'SWAPDB 0 1',
  ];
  const replies = await client.pipelineRaw(commands.map((command) => command.split(' ')));
  expect(replies.slice(0, 6).map(String)).toEqual([':1\r\n', '+set\r\n', ':-1\r\n', ':1\r\n', ':1\r\n', '$8\r\nlistpack\r\n']);
  const { cold_reads: reads, cold_keys: cold } = await figures(client);
  expect(reads).toBe(before['cold_reads']);
  expect(cold).toBe(998);
  client.close();
  await server.stop();
}, testMs);

function read(consumer: string): string[] {
  return ['XREADGROUP', 'GROUP', 'g', consumer, 'STREAMS', 'a', '>'];
}

test.runIf(isLong)('consumers of a stream keep the times at which they were active when it is copied, renamed or goes to disk', async () => {
  const server = await startTessera({ shards: 2, config });
  const client = await connect(server);
  const described = async (key: string): Promise<unknown> => await client.call('XINFO', 'STREAM', key, 'FULL');
  await client.pipeline([
    ['XADD', 'a', '1-1', 'field', noise(20_000)],
    ['XGROUP', 'CREATE', 'a', 'g', 0],
    read('once'),
  ]);
  await pass(client, 1000);
  await client.pipeline([read('once'), read('never')]);
  const [original, payload] = [await described('a'), await client.callRaw('DUMP', 'a')];
  // The keys c and b are on another shard than a.
  await client.pipeline([['COPY', 'a', 'c'], ['COPY', 'a', '{a}near'], ['RENAME', 'a', 'b']]);
  for (const key of ['c', '{a}near', 'b']) expect(await described(key)).toEqual(original);
  await client.call('CONFIG', 'SET', 'maxmemory', 1);
  await until('all are on disk', async () => (await figures(client))['cold_keys'] === 3, patienceMs);
  await client.pipeline([['CONFIG', 'SET', 'maxmemory', 0], ['SAVE']]);
  expect(await described('c')).toEqual(original);
  await client.call('DEBUG', 'RELOAD');
  expect(await client.callRaw('DUMP', 'b')).toEqual(payload);
  await server.kill();
}, testMs);

test.runIf(isLong)('a rejected command with a value on disk is answered behind a front door with a thread', async () => {
  const server = await startTessera({ shards: 2, config: { ...config, 'io-threads': '2' } });
  const [admin, client] = [await connect(server), await connect(server)];
  await admin.call('DEBUG', 'SET-ALL-COLD', 1);
  await client.pipeline([['SET', 'a', 'x'.repeat(1000)], ['SET', 'a', 'x'.repeat(1000)], ['GET', 'other']]);
  await until('the value is on disk', async () => !String(await admin.call('INFO', 'everything')).includes('cold_keys:0\r'));
  await admin.call('CONFIG', 'SET', 'min-replicas-to-write', 1);
  expect(String(await client.callRaw('APPEND', 'a', 'y'))).toBe('-NOREPLICAS Not enough good replicas to write.\r\n');
  await server.stop();
});

test('a failing directory is logged, and its recovery is noticed without further writes', async () => {
  const server = await startTessera({ shards: 4, config });
  const client = await connect(server);
  rmdirSync(join(server.dir, 'cold'));
  await fill(client, 1500);
  await until('the failure is logged', () => server.log.includes('cannot be written to cold-directory: no such file'));
  await client.call('FLUSHALL');
  expect(String(await client.call('INFO', 'memory'))).toContain('cold_last_write_status:err');
  mkdirSync(join(server.dir, 'cold'));
  await until('the recovery is logged', () => server.log.includes('can be written to cold-directory again'));
  expect(String(await client.call('INFO', 'memory'))).toContain('cold_last_write_status:ok');
  await server.kill();
});

test('with a full disk, a write evicts about one value of its size, and not every cold one', async () => {
  const limits = { maxmemory: '8mb', 'maxmemory-cold': '16mb', 'maxmemory-policy': 'allkeys-random' };
  const server = await startTessera({ shards: 16, config: { ...config, appendonly: 'no', ...limits } });
  const client = await connect(server);
  // With the clock stopped, a shard that has found no room never retries by time alone.
  expect(await client.call('DEBUG', 'FREEZE-TIME', 1)).toBe('OK');
  const counts: number[] = [];
  for (let i = 0; i < 250; i++) {
    expect(await client.call('SET', `key:${i}`, noise(mib / 4))).toBe('OK');
    counts.push(Number(await client.call('DBSIZE')));
  }
  expect(Math.max(...counts) - Math.min(...counts.slice(100))).toBeLessThan(10);
  await server.stop();
}, testMs);
