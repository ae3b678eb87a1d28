/** Tests that the door answers what needs no busy shard, and takes new connections, however long shards are busy. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { encodeCommand, type RespClient, type Word } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

/** Twelve clients that each send a hundred of these fill the ring of a shard several times over. */
const VALUE = 'v'.repeat(10_000);
/** The slot of b is even, that of a odd: with two shards they are apart. */
const [free, held] = ['b', 'a'];

let server: Server;
let client: RespClient;

beforeAll(async () => {
  server = await startTessera({ shards: 2, config: { 'cluster-enabled': 'yes', 'busy-reply-threshold': '0' } });
  client = await connect(server);
  await client.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
  await until('the cluster is up', async () => String(await client.call('CLUSTER', 'INFO')).includes('cluster_state:ok'));
});
afterAll(async () => {
  client.close();
  await server.kill();
});

/** Keeps one shard busy until the returned function is called. */
async function holdShard(): Promise<() => Promise<void>> {
  const looper = await connect(server);
  // The door has to know the script to see which shard it needs.
  const digest = String(await looper.call('SCRIPT', 'LOAD', "while true do redis.call('GET', KEYS[1]) end"));
  const ended = looper.callRaw('EVALSHA', digest, 1, held);
  await until('the script is on its way', async () => String(await client.call('CLIENT', 'LIST')).includes('cmd=evalsha'));
  return async () => {
    await until('the script is killed', async () => await client.call('SCRIPT', 'KILL') === 'OK');
    expect(String(await ended)).toContain('Script killed by user');
    looper.close();
  };
}

test('one shard is busy and the others work', async () => {
  const release = await holdShard();
  const late = await connect(server);
  let isAnswered = false;
  const answer = late.call('SET', held, 'v').finally(() => { isAnswered = true; });
  for (let i = 0; i < 20; i++) expect(await client.call('SET', free, 'v')).toBe('OK');
  expect(isAnswered).toBe(false);
  await release();
  expect(await answer).toBe('OK');
  late.close();
});

test('a large command of another shard does not wait for the script that has the only worker', async () => {
  const config = { 'io-threads-always-active': 'no', 'busy-reply-threshold': '20' };
  const own = await startTessera({ shards: 2, config });
  const [looper, writer] = await Promise.all([connect(own), connect(own)]);
  const digest = String(await looper.call('SCRIPT', 'LOAD', "while true do redis.call('GET', KEYS[1]) end"));
  looper.write(encodeCommand(['EVALSHA', digest, 1, held]));
  await until('the script runs', async () => String(await writer.callRaw('GET', held)).startsWith('-BUSY'));
  expect(await writer.call('SET', free, 'v'.repeat(1_000_000))).toBe('OK');
  await own.kill();
});

describe('a shard is busy and its ring is full', () => {
  test('others are answered, and what was sent to it is executed afterwards', async () => {
    const writers = await Promise.all(Array.from({ length: 12 }, async () => await connect(server)));
    const release = await holdShard();
    for (const writer of writers) writer.write(hundredTimes(['APPEND', `{${held}}log`, VALUE]));
    for (let i = 0; i < 12; i++) {
      const newcomer = await connect(server);
      expect(await newcomer.pipeline([['PING'], ['INFO'], ['SET', free, i], ['GET', free]])).toEqual(['PONG', expect.any(String), 'OK', String(i)]);
      newcomer.close();
    }
    await release();
    for (const writer of writers) for (let i = 0; i < 100; i++) expect(String(await writer.readReply())).toMatch(/^:\d+\r\n$/);
    expect(await client.call('STRLEN', `{${held}}log`)).toBe(writers.length * 100 * VALUE.length);
    for (const writer of writers) writer.close();
  });

  test('commands over several shards come in turn among those who fill the rings', async () => {
    const writers = await Promise.all(Array.from({ length: 12 }, async (_, i) => ({ key: i % 2 === 0 ? held : free, own: await connect(server) })));
    const filling = new AbortController();
    const filled = writers.map(async ({ key, own }) => {
      while (!filling.signal.aborted) {
        own.write(hundredTimes(['SET', key, VALUE]));
        for (let i = 0; i < 100; i++) await own.readReply();
      }
    });
    for (let i = 0; i < 20; i++) expect(await client.call('DBSIZE')).toBe(3);
    filling.abort();
    await Promise.all(filled);
    for (const { own } of writers) own.close();
  });
});

/** The shards do not wake up any more in this process, so these tests are the last. */
describe('while every shard sleeps', () => {
  beforeAll(async () => {
    const sleeper = await connect(server);
    sleeper.write(encodeCommand(['DEBUG', 'SLEEP', 3600]));
    await until('the shards are told to sleep', async () => String(await client.call('CLIENT', 'LIST')).includes('cmd=debug'));
  });

  test.each([
    'PING', 'INFO everything', 'CONFIG GET *', 'CLUSTER SLOTS', 'CLUSTER INFO', 'CLIENT LIST', 'MEMORY STATS', 'LATENCY HISTOGRAM', 'SLOWLOG GET', 'COMMAND', 'TIME',
  ])('%s is answered', async (command) => {
    expect((await client.callRaw(...command.split(' '))).toString()).not.toMatch(/^-/);
  });

  test('new connections are answered', async () => {
    for (let i = 0; i < 12; i++) {
      const newcomer = await connect(server);
      expect(await newcomer.call('PING')).toBe('PONG');
      newcomer.close();
    }
  });
});

function hundredTimes(words: readonly Word[]): Buffer {
  return Buffer.concat(Array.from({ length: 100 }, () => encodeCommand(words)));
}
