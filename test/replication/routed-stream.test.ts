/** Long pieces of the stream, which a replica's workers execute side by side. Readers see them as if one thread had. */
import { globSync, statSync, truncateSync } from 'node:fs';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { Random } from '../../src/base/random.ts';
import { sized } from '../support/long-run.ts';
import type { RespClient, Word } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

const timeoutMs = 120_000;
/** For the servers whose readers are not the subject. Their shards still have workers. */
const fewDoors = sized<Record<string, string>>({ 'io-threads': '1', 'io-threads-always-active': 'yes' }, {});
let primary: Server;
let replica: Server;
let writer: RespClient;
let reader: RespClient;

beforeAll(async () => {
  primary = await startTessera({ shards: 2, config: fewDoors });
  replica = await startTessera({ shards: 3, config: { replicaof: ['127.0.0.1', String(primary.address.port)], appendonly: 'yes' } });
  [writer, reader] = [await connect(primary, 'tcp', timeoutMs), await connect(replica, 'tcp', timeoutMs)];
  await until('the link is up', async () => (await fieldOf('master_link_status')) === 'up', timeoutMs);
}, timeoutMs);

afterAll(async () => {
  for (const client of [writer, reader]) client.close();
  for (const server of [primary, replica]) await server.kill();
});

async function fieldOf(field: string): Promise<string> {
  return new RegExp(`^${field}:(.*)\r$`, 'm').exec(String(await reader.call('INFO', 'all')))?.[1] ?? '';
}

async function catchUp(): Promise<void> {
  expect(await writer.call('WAIT', 1, 0)).toBe(1);
}

/** Has the primary send the writes of a script, and a hundred more, as one transaction. */
async function inOnePiece(script: string): Promise<void> {
  await writer.call('EVAL', `${script} for i = 1, 100 do redis.call('SET', 'filler' .. i, i) end`, 0);
  await catchUp();
}

it('shows a reader no later write without the earlier ones', async () => {
  const keys = ['a', 'b', 'c', 'd', 'e', 'f'];
  const rounds = 4000;
  const written = writer.pipeline(Array.from({ length: rounds }, () => keys.map((key) => ['INCR', key])).flat());
  for (let counts = [0]; counts.at(-1) !== rounds;) {
    counts = ((await reader.call('MGET', ...keys)) as unknown[]).map(Number);
    expect(counts).toEqual(counts.toSorted((a, b) => b - a));
    expect(counts[0]! - counts.at(-1)!).toBeLessThanOrEqual(1);
  }
  await written;
}, timeoutMs);

it('serves a blocked client only behind a whole transaction', async () => {
  const waiter = await connect(replica, 'tcp', timeoutMs);
  const served = waiter.call('XREAD', 'BLOCK', 0, 'STREAMS', 'events', 0);
  await until('the client waits', async () => (await fieldOf('blocked_clients')) === '1');
  await inOnePiece("for i = 1, 3 do redis.call('XADD', 'events', i, 'n', i) end");
  expect(await served).toEqual([['events', [1, 2, 3].map((i) => [`${i}-0`, ['n', `${i}`]])]]);
  waiter.close();
}, timeoutMs);

it('tells keyspace events in the order of the stream', async () => {
  const listener = await connect(replica, 'tcp', timeoutMs);
  await reader.call('CONFIG', 'SET', 'notify-keyspace-events', 'E$');
  await listener.call('SUBSCRIBE', '__keyevent@0__:set');
  await inOnePiece('');
  for (let i = 1; i <= 100; i++) expect(String(await listener.readReply())).toContain(`\r\nfiller${i}\r\n`);
  await reader.call('CONFIG', 'SET', 'notify-keyspace-events', '');
  listener.close();
}, timeoutMs);

it('delivers messages in the order of the stream', async () => {
  const listener = await connect(replica, 'tcp', timeoutMs);
  await listener.call('PSUBSCRIBE', 'room*');
  await inOnePiece("for i = 1, 300 do redis.call('SET', 'told', i) redis.call('PUBLISH', 'room' .. i, i) end");
  for (let i = 1; i <= 300; i++) expect(String(await listener.readReply())).toContain(`\r\nroom${i}\r\n`);
  listener.close();
}, timeoutMs);

it('counts the commands, and logs one that fails', async () => {
  await reader.pipeline([['CONFIG', 'SET', 'replica-read-only', 'no'], ['SET', 'list', 'text'], ['CONFIG', 'RESETSTAT']]);
  await inOnePiece("redis.call('RPUSH', 'list', 'x')");
  expect([await fieldOf('cmdstat_set'), await fieldOf('cmdstat_exec')].map((text) => text.split(',')[0])).toEqual(['calls=100', 'calls=1']);
  await until('the error is logged', () => replica.log.includes('WRONGTYPE'));
  await writer.call('DEL', 'list');
}, timeoutMs);

it.each([1, 2])('keeps no part of a transaction that is torn in the files of %d shards', async (shards) => {
  const config = { ...fewDoors, appendonly: 'yes' };
  const torn = await startTessera({ shards, config: { ...config, replicaof: ['127.0.0.1', String(primary.address.port)] } });
  onTestFinished(() => torn.kill());
  await writer.call('SET', 'before', shards);
  expect(await writer.call('WAITAOF', 0, 2, 0)).toEqual([0, 2]);
  await writer.call('EVAL', "for i = 1, 100 do redis.call('SET', 'torn' .. ARGV[1] .. ':' .. i, i) end", 0, shards);
  expect(await writer.call('WAITAOF', 0, 2, 0)).toEqual([0, 2]);
  await torn.kill();
  const [log] = globSync(`${torn.dir}/appendonlydir/gen-*/shard-0/*.incr.aof`);
  truncateSync(log!, statSync(log!).size - 200);

  const again = await startTessera({ shards, config, dir: torn.dir });
  onTestFinished(() => again.kill());
  const client = await connect(again);
  expect(await client.pipeline([['GET', 'before'], ['KEYS', `torn${shards}:*`]])).toEqual([`${shards}`, []]);
  client.close();
}, timeoutMs);

// This comes last, since each later replica would have to copy its data.
it('has the same data in memory and in its files after commands of all kinds and sizes', async () => {
  const random = new Random(60);
  const key = (): string => `key:${random.below(500)}`;
  const rare: (() => Word[][])[] = [
    () => [['SELECT', random.below(3)]],
    () => [['MULTI'], ['APPEND', key(), 'in'], ['SELECT', random.below(3)], ['APPEND', key(), 'one'], ['EXEC']],
    () => [['MSET', key(), 1, key(), 2]],
    () => [['DEL', key(), key()]],
    () => [['PUBLISH', 'room', 'hello']],
    () => [['SWAPDB', 0, 1]],
  ];
  await writer.pipeline(Array.from({ length: sized(6000, 20_000) }, (_, i) => (random.below(100) === 0 ? rare[random.below(rare.length)]!() : [['APPEND', key(), i]])).flat());
  await writer.call('SET', 'large', Buffer.alloc(sized(17, 20) * 2 ** 20, 'large'));
  await inOnePiece("for i = 1, 30000 do redis.call('APPEND', 'key:' .. i % 700, i) end");
  await inOnePiece("redis.call('SWAPDB', 1, 2) for i = 1, 2000 do redis.call('SET', 'wide' .. i, string.rep('x', 1000)) end");
  const digest = await writer.call('DEBUG', 'DIGEST');
  expect(await reader.call('DEBUG', 'DIGEST')).toBe(digest);
  expect(await reader.pipeline([['DEBUG', 'LOADAOF'], ['DEBUG', 'DIGEST']])).toEqual(['OK', digest]);
  expect(replica.log.match(/Finished with success/g), 'full syncs').toHaveLength(1);
}, timeoutMs);
