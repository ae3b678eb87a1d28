/** A cache with a limit: it takes whatever is written, stays near its limit, and is the same after a restart. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { isLong, longOnly, sized } from '../../support/long-run.ts';
import { noise } from '../../support/noise.ts';
import type { RespClient, Word } from '../../support/resp-client.ts';
import { borrowTessera } from '../../support/server-pool.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const mib = 2 ** 20;
const keyCount = sized(28_000, 40_000);
const keysPerBatch = 500;
const value = noise(100);

async function infoNumber(client: RespClient, name: string, section = 'default'): Promise<number> {
  return Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(String(await client.call('INFO', section)))![1]);
}

async function keysOf(client: RespClient): Promise<string[]> {
  return (await client.call('KEYS', '*') as string[]).toSorted();
}

function sets(prefix: string, count: number): Word[][] {
  return Array.from({ length: count }, (_, i) => ['SET', `${prefix}${i}`, noise(7000, i), 'EX', '1000']);
}

test.runIf(isLong)('a full cache evicts keys while it is written, and at once when its limit is lowered', async () => {
  const config = { appendonly: 'yes', appendfsync: 'no', maxmemory: '3mb', 'maxmemory-policy': 'allkeys-lru' };
  const server = await startTessera({ shards: 2, config });
  const client = await connect(server);
  for (let i = 0; i < keyCount; i += keysPerBatch) {
    const replies = await client.pipelineRaw(Array.from({ length: keysPerBatch }, (_, j) => ['SET', `key:${i + j}`, value]));
    expect(replies.filter((reply) => reply.toString() !== '+OK\r\n')).toEqual([]);
  }
  await until('memory is under its limit', async () => await infoNumber(client, 'used_memory') <= 3 * mib);
  const kept = await client.call('DBSIZE') as number;
  expect(kept).toBeGreaterThan(8000);
  // Shards evict a little beyond the limit, so keys may still go between two commands.
  await expect.poll(async () => (await client.call('DBSIZE') as number) + await infoNumber(client, 'evicted_keys')).toBe(keyCount);

  await client.call('CONFIG', 'SET', 'maxmemory', '2mb');
  await until('memory is under its new limit', async () => await infoNumber(client, 'used_memory') <= 2 * mib);
  // Eviction goes on to a little below the limit, and hash tables have other sizes after a restart.
  await client.call('CONFIG', 'SET', 'maxmemory', '3mb');
  const keys = await keysOf(client);
  expect(keys.length).toBeLessThan(kept);
  client.close();
  await server.stop();

  const again = await startTessera({ dir: server.dir, shards: 2, config });
  const reader = await connect(again);
  expect(await keysOf(reader)).toEqual(keys);
  reader.close();
  await again.stop();
});

test.each([1, ...longOnly(4)])('a full cache that has had nothing to evict goes on evicting later (%i shards)', async (shards) => {
  const server = await borrowTessera({ shards, config: { maxmemory: '3mb', 'maxmemory-policy': 'volatile-lru' } });
  const client = await connect(server);
  await client.call('SET', 'lasting', noise(4 * mib));
  expect(String(await client.callRaw('SET', 'refused', value))).toMatch(/^-OOM/);
  await client.call('DEL', 'lasting');
  await client.pipeline(sets('cached:', 1000));
  await until('memory is under its limit', async () => await infoNumber(client, 'used_memory') <= 3 * mib);
  expect(await infoNumber(client, 'evicted_keys')).toBeGreaterThan(500);
  client.close();
  await server.stop();
});

test('a pipeline of short commands that take much memory stays within the margin, and a replica follows', async () => {
  const config = { maxmemory: '8mb', 'maxmemory-policy': 'allkeys-lru' };
  const [primary, replica] = await Promise.all([startTessera({ shards: 4, config }), startTessera({ shards: 2 })]);
  const [client, follower] = [await connect(primary), await connect(replica)];
  await follower.call('REPLICAOF', '127.0.0.1', primary.address.port);
  await client.pipeline(sets('idle:', 1000));
  await client.call('WAIT', 1, 0);
  await client.pipeline(Array.from({ length: 400 }, (_, i) => ['SETRANGE', `{burst}${i}`, '100000', 'x']));
  expect(await infoNumber(client, 'used_memory')).toBeLessThan(9.2 * mib);
  await until('memory is under its limit', async () => await infoNumber(client, 'used_memory') <= 8 * mib);
  await until('both have the same keys', async () => String(await keysOf(follower)) === String(await keysOf(client)));

  await follower.call('CONFIG', 'SET', 'maxmemory', '3mb', 'maxmemory-policy', 'allkeys-lru');
  await client.pipeline([...sets('more:', 100), ['WAIT', '1', '0']]);
  expect(await infoNumber(follower, 'evicted_keys')).toBe(0);
  await follower.call('CONFIG', 'SET', 'replica-ignore-maxmemory', 'no');
  await until('the replica has evicted', async () => await infoNumber(follower, 'used_memory') <= 3 * mib);
  await follower.call('CONFIG', 'SET', 'maxmemory', 1, 'maxmemory-policy', 'noeviction');
  await client.pipeline([['MSET', 'a', '1', 'b', '2'], ['WAIT', '1', '0']]);
  expect(await follower.call('MGET', 'a', 'b')).toEqual(['1', '2']);
  for (const each of [client, follower]) each.close();
  await Promise.all([primary.stop(), replica.stop()]);
});

test.runIf(isLong)('a script that reads many cold values stays within the margin', async () => {
  const server = await startTessera({ shards: 2, config: { maxmemory: '3mb', 'cold-directory': 'cold' } });
  const client = await connect(server);
  await client.pipeline(sets('key:', 2000));
  const script = `local bytes = 0
    for i = 0, 1999 do redis.call('STRLEN', 'key:' .. i) end
    for i = 0, 1999 do bytes = bytes + redis.call('MEMORY', 'USAGE', 'key:' .. i) end
    return bytes`;
  expect(await client.call('EVAL', script, 0)).toBeLessThan(4 * mib);
  expect(await client.call('DBSIZE')).toBe(2000);
  client.close();
  await server.stop();
});

test.each(['1', ...longOnly('2')])('no key is evicted in a transaction with a command about the node, doors: %s', async (doors) => {
  const config = { maxmemory: '2mb', 'maxmemory-policy': 'allkeys-lru', 'io-threads': doors };
  const server = await startTessera({ shards: 4, config });
  const clients = [await connect(server), await connect(server)];
  const transactions = clients.map(async (client, i) => {
    const writes = sets(`${i}:`, 700);
    const exists = ['EXISTS', ...writes.map(([, key]) => key!)];
    const replies = await client.pipeline([['MULTI'], ...writes, ['CONFIG', 'GET', 'port'], exists, ['EXEC']]);
    return (replies.at(-1) as unknown[]).at(-1);
  });
  expect(await Promise.all(transactions)).toEqual([700, 700]);
  await until('memory is within its limit', async () => await infoNumber(clients[0]!, 'used_memory') <= 2 * mib);
  for (const client of clients) client.close();
  await server.stop();
});

type Limit = [name: string, config: Record<string, string>];

test.each<Limit>([
  ['allkeys-lru', { maxmemory: '8mb', 'maxmemory-policy': 'allkeys-lru' }],
  ...longOnly<Limit>(['volatile-lru in a database', { 'database-maxmemory': '0 8mb volatile-lru' }]),
  ['cold values', { maxmemory: '8mb', 'cold-directory': 'cold' }],
])('%s: a busy queue and a hot hash tag stay in memory while other shards have idle keys', async (_, config) => {
  const server = await startTessera({ shards: 8, config });
  const client = await connect(server);
  await client.pipeline(sets('idle:', 1200));
  // Access clocks count seconds.
  await sleep(1100);
  await client.pipeline([['RPUSH', 'queue', 'job'], ['EXPIRE', 'queue', '1000']]);
  for (let i = 0; i < 12; i++)
    await client.call('RPUSH', 'queue', ...Array.from({ length: 100 }, (__, j) => noise(1000, j)));
  const hot = sets('{hot}', 200);
  for (const command of hot) await client.call(...command);
  await until('memory is near its limit', async () => await infoNumber(client, 'used_memory') <= 9 * mib);
  await client.call('CONFIG', 'SET', 'maxmemory', 0);
  const beforeBytes = await infoNumber(client, 'used_memory');
  expect(await client.call('LLEN', 'queue')).toBe(1201);
  expect(await client.pipeline(hot.map(([, key]) => ['STRLEN', key!]))).toEqual(hot.map(() => 7000));
  // Values that came back from disk would take memory.
  expect(await infoNumber(client, 'used_memory')).toBeLessThan(beforeBytes + 7000);
  client.close();
  await server.stop();
});

test.runIf(isLong)('memory is never above the limit by more than a hundredth and what is under way', async () => {
  const limitBytes = 6 * mib;
  const server = await startTessera({ shards: 2, config: { maxmemory: String(limitBytes), 'maxmemory-policy': 'allkeys-lru' } });
  const [writer, watcher] = [await connect(server), await connect(server)];
  const random = new Random(22);
  const [batchSize, valueBytesMax] = [50, 4000];
  const batch = (): Word[][] => Array.from({ length: batchSize }, () => {
    const key = `key:${random.below(keyCount)}`;
    const bytes = noise(random.below(valueBytesMax), random.uint32());
    const members = Array.from({ length: 20 }, (_, i) => noise(100, `${key} ${i}`));
    return [['SET', key, bytes], ['APPEND', key, bytes], ['SADD', `set:${key}`, ...members]][random.below(3)]!;
  });
  const usedBytes: number[] = [];
  for (let round = 0; round < 200; round++) {
    const written = writer.pipelineRaw(batch());
    usedBytes.push(await infoNumber(watcher, 'used_memory', 'memory'));
    await written;
    usedBytes.push(await infoNumber(watcher, 'used_memory', 'memory'));
  }
  expect(await infoNumber(watcher, 'evicted_keys')).toBeGreaterThan(1000);
  expect(Math.max(...usedBytes)).toBeGreaterThan(limitBytes * 0.95);
  expect(Math.max(...usedBytes)).toBeLessThan(limitBytes * 1.01 + batchSize * valueBytesMax);
  for (const client of [writer, watcher]) client.close();
  await server.stop();
});

test.runIf(isLong)('blessed keys outlive any number of others, also on a restart, and nothing can be written once they fill the memory', async () => {
  const config = { appendonly: 'yes', 'aof-use-rdb-preamble': 'no', maxmemory: '3mb', 'maxmemory-policy': 'allkeys-random' };
  const server = await startTessera({ shards: 2, config });
  const client = await connect(server);
  const names = Array.from({ length: 200 }, (_, i) => `blessed:${i}`);
  await client.pipeline(names.flatMap((name) => [['SET', name, value], ['BLESS', 'SET', name, 'NO-EVICT']]));
  for (let i = 0; i < keyCount; i += keysPerBatch) {
    await client.pipelineRaw(Array.from({ length: keysPerBatch }, (_, j) => ['SET', `key:${i + j}`, value]));
  }
  expect(await client.call('EXISTS', ...names)).toBe(names.length);
  expect(await infoNumber(client, 'evicted_keys')).toBeGreaterThan(keyCount / 2);
  await client.call('BGREWRITEAOF');
  await until('the log is written anew', async () => await infoNumber(client, 'aof_rewrite_in_progress') === 0);
  client.close();
  await server.stop();

  const again = await startTessera({ dir: server.dir, shards: 3, config });
  const reader = await connect(again);
  expect(await infoNumber(reader, 'blessed_keys')).toBe(names.length);
  const others = (await keysOf(reader)).filter((name) => !name.startsWith('blessed:'));
  await reader.pipelineRaw(others.map((name) => ['DEL', name]));
  await reader.call('CONFIG', 'SET', 'maxmemory', 1000);
  expect(await reader.call('SET', 'more', value)).toMatchObject({ text: expect.stringMatching(/^OOM /) });
  expect(await reader.call('BLESS', 'CLEAR', names[0]!, 'NO-EVICT')).toBe(1);
  await until('the key that may go is gone', async () => await reader.call('EXISTS', ...names) === names.length - 1);
  reader.close();
  await again.stop();
});
