/** Transactions among other clients: nobody sees half of one, none is lost, and the door goes on whatever becomes of its client. */
import { setTimeout as delay } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { describe, expect, test } from 'vitest';
import { gatherCrowd } from '../../support/crowd.ts';
import { sized } from '../../support/long-run.ts';
import type { RespClient, Word } from '../../support/resp-client.ts';
import { connect } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const keys = Array.from({ length: 9 }, (_, i) => `tx:${i}`);
const rounds = sized(40, 120);

const crowd = gatherCrowd(3);

function transaction(...commands: readonly (readonly Word[])[]): (readonly Word[])[] {
  return [['MULTI'], ...commands, ['EXEC']];
}

async function execute(client: RespClient, ...commands: readonly (readonly Word[])[]): Promise<unknown> {
  return (await client.pipeline(transaction(...commands))).at(-1);
}

describe('nobody sees half of a transaction', () => {
  test.each<[string, readonly (readonly Word[])[]]>([
    ['of increments on all shards', []],
    ['with commands of the door in between', [['CONFIG', 'GET', 'port'], ['PING']]],
    ['that changes the database to and fro', [['SELECT', 1], ['INCR', 'other'], ['SELECT', 0]]],
  ])('%s', async (_, between) => {
    const [one, two, ...readers] = crowd.clients as [RespClient, RespClient, ...RespClient[]];
    await one.call('MSET', ...keys.flatMap((key) => [key, 0]));
    const writing = Promise.all([one, two].map(async (writer) => {
      for (let round = 0; round < rounds; round++) {
        const replies = await execute(writer, ...keys.flatMap((key, i) => [['INCR', key], ...(i === 4 ? between : [])])) as unknown[];
        expect(replies).toHaveLength(keys.length + between.length);
        expect(new Set(replies.filter((_reply, i) => i < 4)).size).toBe(1);
      }
    }));
    const reading = readers.map(async (reader, i) => {
      for (let round = 0; round < rounds; round++) {
        const values = i % 2 === 0 ? await reader.call('MGET', ...keys) : await execute(reader, ...keys.map((key) => ['GET', key]));
        expect(new Set(values as string[]).size).toBe(1);
      }
    });
    await Promise.all([...reading, writing]);
    expect(await one.call('MGET', ...keys)).toEqual(keys.map(() => String(2 * rounds)));
  });
});

test('whoever reads, watches and writes never overwrites another', async () => {
  let aborted = 0;
  await Promise.all(crowd.clients.map(async (client) => {
    for (let done = 0; done < 40;) {
      await client.call('WATCH', 'sum', 'copy');
      const sum = Number(await client.call('GET', 'sum'));
      if (await execute(client, ['SET', 'sum', sum + 1], ['SET', 'copy', sum + 1]) === null) aborted++;
      else done++;
    }
  }));
  expect(await crowd.clients[0]!.call('MGET', 'sum', 'copy')).toEqual([String(40 * crowd.clients.length), String(40 * crowd.clients.length)]);
  expect(aborted).toBeGreaterThan(0);
});

test('transactions in a pipeline are answered in order', async () => {
  const [client] = crowd.clients as [RespClient];
  const commands = Array.from({ length: 200 }, (_, i) => [...transaction(['INCR', keys[i % 9]!], ['SET', 'last', i]), ['GET', 'last']]).flat();
  const replies = await client.pipeline(commands);
  expect(replies.filter((_, i) => i % 5 === 4)).toEqual(Array.from({ length: 200 }, (_, i) => String(i)));
  expect(replies.filter((_, i) => i % 5 === 3)).toEqual(Array.from({ length: 200 }, (_, i) => [Math.floor(i / 9) + 1, 'OK']));
});

test('large transactions and large values', async () => {
  const [client] = crowd.clients as [RespClient];
  const value = 'x'.repeat(300_000);
  expect(await execute(client, ['SET', 'big', value], ['APPEND', 'big', value], ['STRLEN', 'big'], ['GET', 'big'])).toEqual(['OK', 600_000, 600_000, value + value]);
  const many = Array.from({ length: 30_000 }, (_, i) => ['INCR', `n:${i % 100}`]);
  expect(await execute(client, ...many)).toEqual(Array.from({ length: 30_000 }, (_, i) => Math.floor(i / 100) + 1));
  expect(await execute(client, ...many, ['CONFIG', 'GET', 'nothing'])).toHaveLength(30_001);
});

// The last transactions may be executed during the next test, so no other test uses their keys.
test('a client that goes in the middle holds nobody up', async () => {
  const [other] = crowd.clients as [RespClient];
  for (let i = 0; i < 30; i++) {
    const client = await connect(crowd.server);
    client.write(Buffer.from('WATCH {a}1 {b}1 {c}1\r\nMULTI\r\nINCR {a}1\r\nCONFIG GET port\r\nINCR {b}1\r\nCONFIG GET port\r\nINCR {c}1\r\nEXEC\r\n'));
    if (i % 3 === 0) await delay(1);
    client.close();
    const [a, b, c] = await other.call('MGET', '{a}1', '{b}1', '{c}1') as string[];
    expect([b, c]).toEqual([a, a]);
  }
});

test('a pause holds EXEC back as a whole, and queued writes one by one', async () => {
  const [client, other] = crowd.clients as [RespClient, RespClient];
  await client.pipeline([['MULTI'], ['SET', 'a', 1], ['CONFIG', 'GET', 'nothing'], ['SET', 'b', 1]]);
  await other.call('CLIENT', 'PAUSE', 60_000, 'WRITE');
  const outcome = client.call('EXEC');
  const [reader] = crowd.clients.slice(2) as [RespClient];
  expect(await execute(reader, ['MGET', 'a', 'b'], ['PING'])).toEqual([[null, null], 'PONG']);
  await other.call('CLIENT', 'UNPAUSE');
  expect(await outcome).toEqual(['OK', [], 'OK']);
});

test('a pause within a transaction begins after it', async () => {
  const [client, other] = crowd.clients as [RespClient, RespClient];
  const fromMs = performance.now();
  expect(await execute(client, ['CLIENT', 'PAUSE', 200, 'ALL'], ['SET', 'a', 1], ['CONFIG', 'GET', 'nothing'], ['GET', 'a'])).toEqual(['OK', 'OK', [], '1']);
  expect(await other.call('GET', 'a')).toBe('1');
  expect(performance.now() - fromMs).toBeGreaterThanOrEqual(199);
});

test('a client that queues more than its buffer may hold is closed', async () => {
  const [client, other] = crowd.clients as [RespClient, RespClient];
  await other.call('CONFIG', 'SET', 'client-query-buffer-limit', '1mb');
  const value = 'x'.repeat(100_000);
  client.write(Buffer.from(`MULTI\r\n${`SET a ${value}\r\n`.repeat(20)}EXEC\r\n`));
  await client.readToEnd();
  expect(await other.call('EXISTS', 'a')).toBe(0);
  await other.call('CONFIG', 'SET', 'client-query-buffer-limit', '1gb');
});

test('ioredis executes transactions, in a pipeline or not, and watches', async () => {
  const redis = new Redis(crowd.server.address.port, crowd.server.address.host);
  try {
    expect(await redis.multi().set('a', '1').incr('a').select(1).get('a').select(0).exec()).toEqual([[null, 'OK'], [null, 2], [null, 'OK'], [null, null], [null, 'OK']]);
    await redis.multi({ pipeline: false });
    await redis.set('b', '1');
    expect(await redis.exec()).toEqual([[null, 'OK']]);
    await redis.watch('a');
    await crowd.clients[0]!.call('SET', 'a', 5);
    expect(await redis.multi().set('a', '1').exec()).toBeNull();
    await expect(redis.multi([['set', 'a']]).exec()).rejects.toThrow('EXECABORT');
  } finally {
    redis.disconnect();
  }
});

test('CLIENT LIST tells of a transaction', async () => {
  const [client, other] = crowd.clients as [RespClient, RespClient];
  const id = Number(await client.call('CLIENT', 'ID'));
  await client.pipeline([['WATCH', 'a', 'b'], ['MULTI'], ['SET', 'a', 1], ['GET', 'a']]);
  await until('it is shown', async () => String(await other.call('CLIENT', 'LIST', 'ID', id)).includes(' multi=2 '));
  expect(await other.call('CLIENT', 'LIST', 'ID', id)).toMatch(/ flags=x /);
});
