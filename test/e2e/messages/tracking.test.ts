/** Caches in clients that the server tells of changes: never older than what they were told, whatever the shards do. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import type { RespClient } from '../../support/resp-client.ts';
import { decodeReply } from '../../support/resp-reply.ts';
import type { Reply } from '../../support/resp-reply.ts';
import type { Server } from '../../support/server.ts';
import { borrowSubject } from '../../support/server-pool.ts';
import { connect } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

let server: Server;
const clients: RespClient[] = [];

beforeAll(async () => {
  server = await borrowSubject();
});
afterAll(async () => {
  for (const client of clients) client.close();
  await server.stop();
});

async function open(resp = 3): Promise<RespClient> {
  const client = await connect(server);
  clients.push(client);
  if (resp === 3) await client.call('HELLO', 3);
  return client;
}

async function next(client: RespClient): Promise<Reply> {
  return decodeReply(await client.readReply() as Buffer);
}

test('a client of RESP2 may redirect to itself', async () => {
  const [news, writer] = [await open(2), await open(2)];
  expect(await news.call('CLIENT', 'TRACKING', 'on', 'REDIRECT', Number(await news.call('CLIENT', 'ID')), 'BCAST')).toBe('OK');
  await news.call('SUBSCRIBE', '__redis__:invalidate');
  await writer.call('SET', 'key', 1);
  expect(await next(news)).toEqual(['message', '__redis__:invalidate', ['key']]);
  news.close();
});

test('a client of RESP2 has another one told, and learns when that has gone', async () => {
  const [news, cache, writer] = [await open(2), await open(2), await open(2)];
  const id = Number(await news.call('CLIENT', 'ID'));
  await news.call('SUBSCRIBE', '__redis__:invalidate');
  expect(await cache.call('CLIENT', 'TRACKING', 'on', 'REDIRECT', id)).toBe('OK');
  expect(await cache.call('CLIENT', 'GETREDIR')).toBe(id);
  await cache.call('GET', 'key');
  await writer.call('SET', 'key', 1);
  expect(await next(news)).toEqual(['message', '__redis__:invalidate', ['key']]);
  await writer.call('FLUSHALL');
  expect(await next(news)).toEqual(['message', '__redis__:invalidate', null]);
  await cache.call('HELLO', 3);
  news.close();
  await until('the subscriber has gone', async () => String(await writer.call('PUBSUB', 'NUMSUB', '__redis__:invalidate')).endsWith('0'));
  await cache.call('GET', 'key');
  await writer.call('SET', 'key', 2);
  expect(await next(cache)).toEqual(['tracking-redir-broken', id]);
  expect(String(await cache.callRaw('CLIENT', 'TRACKINGINFO'))).toContain('broken_redirect');
});

test('more keys than tracking-table-max-keys are told of at once', async () => {
  const [cache, other] = [await open(), await open()];
  await other.call('CONFIG', 'SET', 'tracking-table-max-keys', 2);
  await cache.call('CLIENT', 'TRACKING', 'on');
  for (const key of ['a', 'b', 'c']) await cache.call('GET', key);
  expect(await next(cache)).toEqual(['invalidate', [expect.stringMatching(/^[abc]$/)]]);
  expect(String(await other.call('INFO', 'stats'))).toContain('tracking_total_keys:2');
  await other.call('CONFIG', 'SET', 'tracking-table-max-keys', 1_000_000);
  await cache.call('CLIENT', 'TRACKING', 'off');
});

test('a cache that heeds what it is told is as new as the server once that is quiet', async () => {
  const seed = Number(process.env['TEST_SEED'] ?? 23);
  const random = new Random(seed);
  const [cache, ...writers] = [await open(), await open(), await open(), await open()];
  await cache.call('CLIENT', 'TRACKING', 'on');
  const keys = Array.from({ length: 12 }, (_, i) => `k${i}`);
  const cached = new Map<string, Reply>();
  const key = (): string => keys[random.below(keys.length)]!;
  const asked: string[] = [];
  const take = async (): Promise<void> => {
    const reply = await next(cache);
    if (Array.isArray(reply) && reply[0] === 'invalidate') for (const name of reply[1] as string[]) cached.delete(name);
    else cached.set(asked.shift()!, reply);
  };
  for (let round = 0; round < 300; round++) {
    const writes = writers.map((writer) => (random.below(3) === 0 ? writer.call('MSET', key(), random.below(1000), key(), random.below(1000)) : writer.call('SET', key(), random.below(1000))));
    for (let i = 0; i < 4; i++) {
      const name = key();
      asked.push(name);
      cache.write(`GET ${name}\r\n`);
    }
    while (asked.length > 0) await take();
    await Promise.all(writes);
  }
  cache.write('ECHO end\r\n');
  asked.push('end');
  while (asked.length > 0) await take();
  cached.delete('end');
  for (const [name, value] of cached) expect([seed, name, await writers[0]!.call('GET', name)]).toEqual([seed, name, value]);
});
