/** HOTKEYS over several shards: what is counted where, how a session ends, and what is told without one. */
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import type { RespClient } from '../../support/resp-client.ts';
import { asMap, type Reply } from '../../support/resp-reply.ts';
import type { Server } from '../../support/server.ts';
import { freeze, pass } from '../../support/server-time.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';
import { seed } from '../../unit/base/seed.ts';

let server: Server;
let client: RespClient;

beforeAll(async () => {
  server = await startTessera({ hasManyCores: true });
  client = await connect(server);
});
afterAll(async () => {
  client.close();
  await server.stop();
});
beforeEach(async () => {
  await client.call('HOTKEYS', 'STOP');
  await client.call('HOTKEYS', 'RESET');
  await client.call('FLUSHALL');
});

async function report(): Promise<Map<string, Reply>> {
  const [fields] = (await client.call('HOTKEYS', 'GET')) as Reply[];
  return asMap(fields!) as Map<string, Reply>;
}

/** Returns a ranking as pairs of a key and its figure. */
async function ranking(name: string): Promise<[string, number][]> {
  const flat = (await report()).get(name) as Reply[];
  return Array.from({ length: flat.length / 2 }, (_, i) => [String(flat[2 * i]), Number(flat[2 * i + 1])]);
}

test('INFO tells the CPU time that counting takes, for each session anew', async () => {
  const takenMs = async (): Promise<number> => Number(/hotkeys-cmd-cpu-time:(\d+)/.exec(String(await client.call('INFO', 'hotkeys')))![1]);
  await client.call('HOTKEYS', 'START', 'METRICS', 1, 'CPU');
  await until('a millisecond is spent', async () => {
    await client.pipelineRaw(Array.from({ length: 1000 }, (_, i) => ['GET', `key:${i}`]));
    return await takenMs() > 0;
  });
  await client.pipeline([['HOTKEYS', 'STOP'], ['HOTKEYS', 'START', 'METRICS', 1, 'CPU']]);
  expect(await takenMs()).toBe(0);
});

test('a command over all shards counts for each of its keys, together with what they have in their own shards', async () => {
  await client.call('HOTKEYS', 'START', 'METRICS', 1, 'NET');
  await client.call('SET', 'a', 1);
  await client.call('MSET', 'a', 1, 'b', 1, 'c', 1, 'd', 1);
  const all = new Map(await ranking('by-net-bytes'));
  expect([...all.keys()].toSorted()).toEqual(['a', 'b', 'c', 'd']);
  expect(all.get('b')).toBe(all.get('c'));
  expect(all.get('a')).toBe(all.get('b')! + 32);
});

test('a transaction counts by its commands, and a script by the keys that it is given', async () => {
  await client.call('HOTKEYS', 'START', 'METRICS', 2, 'CPU', 'NET');
  await client.call('MULTI');
  await client.call('SET', 'a', 'x'.repeat(100));
  await client.call('GET', 'b');
  await client.call('EXEC');
  await client.call('EVAL', "redis.call('SET', 'inner', 1) return redis.call('GET', KEYS[1])", 1, 'given');
  expect((await ranking('by-net-bytes')).map(([name]) => name).toSorted()).toEqual(['a', 'b', 'given']);
  expect((await ranking('by-cpu-time-us')).map(([name]) => name).toSorted()).toEqual(['a', 'b', 'given']);
});

test(`the hottest keys of random traffic are on top, as many as COUNT says (seed ${seed})`, async () => {
  const random = new Random(seed);
  await client.call('HOTKEYS', 'START', 'METRICS', 1, 'NET', 'COUNT', 3);
  for (let i = 0; i < 100; i++) {
    await client.pipeline(Array.from({ length: 100 }, () => {
      const place = random.below(20);
      return ['GET', place < 6 ? `hot:${place < 3 ? 1 : place < 5 ? 2 : 3}` : `key:${random.below(50_000)}`];
    }));
  }
  expect((await ranking('by-net-bytes')).map(([name]) => name)).toEqual(['hot:1', 'hot:2', 'hot:3']);
});

test('a session ends with its time, and the next one begins with nothing', async () => {
  await client.call('HOTKEYS', 'START', 'METRICS', 1, 'NET', 'DURATION', 100);
  await client.call('SET', 'early', 1);
  await pass(client, 100_000);
  await until('the session is over', async () => (await report()).get('tracking-active') === 0);
  await client.call('SET', 'late', 1);
  expect(await ranking('by-net-bytes')).toEqual([['early', 36]]);
  expect((await report()).get('collection-duration-ms')).toBeGreaterThanOrEqual(100_000);
  expect(await client.call('HOTKEYS', 'STOP')).toBe(null);
  await client.call('HOTKEYS', 'START', 'METRICS', 1, 'NET');
  expect(await ranking('by-net-bytes')).toEqual([]);
});

test('without a session the keys with the most uses are listed, if they are wanted', async () => {
  expect(await client.call('HOTKEYS', 'GET')).toBe(null);
  await freeze(client);
  await client.call('CONFIG', 'SET', 'hotkeys-top-k', 2, 'hotkeys-sampling-percentage', 100);
  expect(await client.call('HOTKEYS', 'GET')).toEqual([]);
  let keys: Map<string, Reply>[] = [];
  await until('a window tells of the keys', async () => {
    await client.pipeline(Array.from({ length: 60 }, (_, i) => ['GET', i % 6 < 3 ? 'hot' : i % 6 < 5 ? 'warm' : `cold:${i}`]));
    await pass(client, 1000);
    keys = ((await client.call('HOTKEYS', 'GET')) as Reply[]).map((key) => asMap(key) as Map<string, Reply>);
    return keys.length === 2;
  });
  expect(keys.map((key) => [...key.keys()])).toEqual([['key', 'db', 'qps'], ['key', 'db', 'qps']]);
  expect(keys.map((key) => [key.get('key'), key.get('db')])).toEqual([['hot', 0], ['warm', 0]]);
  expect(Number(keys[0]!.get('qps')) / Number(keys[1]!.get('qps'))).toBe(1.5);
  expect(await client.call('INFO', 'hotkeys')).toMatch(/^# Hotkeys\r\nhotkeys_last_window_samples:[1-9]\d*\r\nhotkeys_last_window_duration_ms:[1-9]\d*\r\n$/);
  await client.call('HOTKEYS', 'START', 'METRICS', 1, 'NET');
  expect((await report()).get('tracking-active')).toBe(1);
  await client.call('HOTKEYS', 'STOP');
  await client.call('HOTKEYS', 'RESET');
  expect(await client.call('HOTKEYS', 'GET')).toEqual([]);
  await client.call('CONFIG', 'SET', 'hotkeys-top-k', 0);
  expect(await client.call('HOTKEYS', 'GET')).toBe(null);
});
