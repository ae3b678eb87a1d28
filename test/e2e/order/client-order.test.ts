/** A client's commands take effect in the order sent, and each at its own time, whichever shards have their keys and whoever looks. */
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { roundsOf } from '../../support/long-run.ts';
import { encodeCommand, type RespClient, type Word } from '../../support/resp-client.ts';
import { decodeReply } from '../../support/resp-reply.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

/** Keys of the shards 2, 0 and 1 of three. */
const keys = ['{mail}', '{image}', '{video}'];
const rounds = 50;

let server: Server;
let client: RespClient;
let other: RespClient;

beforeAll(async () => {
  server = await startTessera({ shards: 3, config: { 'io-threads': '2', maxmemory: '1gb', 'cold-directory': 'cold', 'notify-keyspace-events': 'E$' } });
});
afterAll(async () => {
  await server.kill();
});
beforeEach(async () => {
  [client, other] = [await connect(server), await connect(server)];
  await client.pipeline([['DEBUG', 'SET-ALL-COLD', 0], ['FLUSHALL']]);
  return () => [client, other].forEach((each) => each.close());
});

const read = async (from: RespClient): Promise<unknown> => decodeReply(await from.readReply() as Buffer);

test.each<[string, string, (key: string) => Word[][]]>([
  ['scripts', 'news', (key) => [['EVAL', "redis.call('SET', KEYS[1], 1) redis.call('PUBLISH', 'news', KEYS[1])", 1, key]]],
  ['transactions', 'news', (key) => [['MULTI'], ['SET', key, 1], ['PUBLISH', 'news', key], ['EXEC']]],
  ['keyspace events', '__keyevent@0__:set', (key) => [['SET', key, 1]]],
])('a subscriber gets the messages of %s in the order of their commands', async (_, channel, commands) => {
  await other.call('SUBSCRIBE', channel);
  for (let round = 0; round < rounds; round++) {
    await client.pipeline(keys.flatMap(commands));
    for (const key of keys) expect(await read(other)).toEqual(['message', channel, key]);
  }
});

test('messages to channels of different shards keep their places among keyspace events', async () => {
  await other.call('PSUBSCRIBE', '*');
  for (let round = 0; round < rounds; round++) {
    expect(await client.pipeline(keys.flatMap((key, i) => [['SET', key, 1], ['PUBLISH', keys.at(i - 1)!, i]]))).toEqual(keys.flatMap(() => ['OK', 1]));
    for (const [i, key] of keys.entries()) {
      expect([await read(other), await read(other)]).toEqual([['pmessage', '*', '__keyevent@0__:set', key], ['pmessage', '*', keys.at(i - 1), String(i)]]);
    }
  }
});

test('a write to a value on disk is done before a worker gets the job that was pushed behind it', async () => {
  const [document, queue] = keys as [string, string];
  await client.call('DEBUG', 'SET-ALL-COLD', 1);
  // Each round waits about a second for the value to go to disk.
  const coldRounds = roundsOf(rounds);
  for (let round = 0; round < coldRounds; round++) {
    await client.call('SET', document, 'x'.repeat(8000));
    other.write(Buffer.concat([['BLPOP', queue, 0], ['SET', document, 'done']].map(encodeCommand)));
    await until('the value is on disk', async () => /cold_keys:[1-9]/.test(String(await client.call('INFO', 'memory'))));
    expect(await client.pipeline([['APPEND', document, ' older'], ['RPUSH', queue, 'job']])).toEqual([8006, 1]);
    expect([await read(other), await read(other)]).toEqual([[queue, 'job'], 'OK']);
    expect(await other.call('GET', document)).toBe('done');
  }
  expect(Number(/cold_reads_from_disk:(\d+)/.exec(String(await client.call('INFO', 'memory')))![1])).toBeGreaterThanOrEqual(coldRounds);
});

test.each([['its', keys[0]!], ['another', keys[1]!]])('the clock has moved on behind a slow command on %s shard', async (_, slowKey) => {
  const [session, lock] = [`${keys[0]}session`, `${keys[0]}lock`];
  const slow = "for _ = 1, tonumber(ARGV[1]) do redis.call('EXISTS', KEYS[1]) end";
  await client.call('SCRIPT', 'LOAD', slow);
  for (let turns = 100_000, tookMs = 0; tookMs < 100; turns *= 2) {
    await client.call('CONFIG', 'RESETSTAT');
    const replies = await client.pipeline([
      ['SET', session, 'old', 'PX', 50], ['PEXPIRETIME', session], ['EVAL', slow, 1, slowKey, turns], ['GET', session], ['SET', lock, 'mine', 'PX', 60_000], ['PEXPIRETIME', lock],
    ]);
    tookMs = Number(/cmdstat_eval:calls=1,usec=(\d+)/.exec(String(await client.call('INFO', 'commandstats')))![1]) / 1000;
    if (tookMs < 100) continue;
    expect(replies[3]).toBeNull();
    expect(Number(replies[5]) - 60_000 - (Number(replies[1]) - 50)).toBeGreaterThan(tookMs - 2);
  }
});
