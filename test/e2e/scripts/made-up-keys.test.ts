/** Scripts that make up names of keys hold all shards. With scripts-stay-in-slot they hold only that of their keys' hash tag. */
import { readdirSync, readFileSync } from 'node:fs';
import { afterEach, expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { shortCallsMin } from '../../../src/scripting/placement.ts';
import { haveSameData } from '../../replication/same-data.ts';
import { isLong, roundsOf } from '../../support/long-run.ts';
import type { RespClient, Word } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { borrowTessera } from '../../support/server-pool.ts';
import { connect, type StartOptions, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const seed = Number(process.env['TEST_SEED'] ?? 7);
/** Hash tags of the shards 0, 1 and 2 of three. */
const tags = ['{image}', '{video}', '{mail}'] as const;
/** A key of shard 1 without a hash tag. */
const untagged = 'video';
/** Moves one from an account to another and tells of it. Returns how often the first has paid, and what both hold. */
const transfer = `
local payments = redis.call('INCR', KEYS[1])
for _ in pairs({}) do end
local from = redis.call('DECR', ARGV[1] .. 'account')
redis.call('PUBLISH', 'paid', ARGV[3])
return {payments, from, redis.call('INCR', ARGV[2] .. 'account')}`;

const clients: RespClient[] = [];
const servers: Server[] = [];

afterEach(async () => {
  for (const each of clients.splice(0)) each.close();
  await Promise.all(servers.splice(0).map((server) => server.kill()));
});

async function start(options: StartOptions): Promise<Server> {
  const server = await startTessera({ shards: 3, ...options });
  servers.push(server);
  return server;
}

async function open(server: Server): Promise<RespClient> {
  const client = await connect(server);
  clients.push(client);
  return client;
}

/** Has a script called often, and returns its digest. */
async function makeOften(client: RespClient, text: string, ...args: Word[]): Promise<string> {
  const digest = String(await client.call('SCRIPT', 'LOAD', text));
  await client.pipeline(Array.from({ length: shortCallsMin }, () => ['EVALSHA', digest, 1, `${tags[0]}key`, ...args]));
  await client.call('FLUSHALL');
  return digest;
}

type Transfer = (from: string, to: string, message?: Word) => Word[];

async function transfers(client: RespClient): Promise<Transfer> {
  const digest = await makeOften(client, transfer, tags[0], tags[0], '');
  return (from, to, message = '') => ['EVALSHA', digest, 1, `${from}payments`, from, to, message];
}

test('with scripts-stay-in-slot a queue with a hash tag goes on while another shard is busy, and is written into the file of its own shard only', async () => {
  const server = await start({ config: { appendonly: 'yes', 'busy-reply-threshold': '0', 'scripts-stay-in-slot': 'yes' } });
  const [client, looper] = [await open(server), await open(server)];
  const call = await transfers(client);
  const endless = String(await looper.call('SCRIPT', 'LOAD', "while true do redis.call('GET', KEYS[1]) end"));
  const killed = looper.callRaw('EVALSHA', endless, 1, tags[0]);
  await until('the endless script is on its way', async () => String(await client.call('CLIENT', 'LIST')).includes('cmd=evalsha'));
  for (let payments = 1; payments <= 50; payments++) expect(await client.call(...call(tags[1], tags[1]))).toEqual([payments, -1, 0]);
  const mentions = (): number[] => [0, 1, 2].map((shard) => {
    const folder = `${server.dir}/appendonlydir/gen-1/shard-${shard}`;
    return readdirSync(folder).map((name) => readFileSync(`${folder}/${name}`, 'latin1')).join('').split(`${tags[1]}payments`).length - 1;
  });
  expect(mentions()).toEqual([0, 50, 0]);
  await until('the endless script is killed', async () => await client.call('SCRIPT', 'KILL') === 'OK');
  expect(String(await killed)).toContain('Script killed by user');
});

/** The server of the following cases, which ends with the file. */
let shared: Server | undefined;

test.each([
  ['a pattern of SORT', "redis.call('SORT', KEYS[1], 'BY', 'nosort', 'GET', '*')", ['far']],
  ['all keys', "redis.call('DBSIZE')", 2],
  ['one of several keys', `redis.call('EXISTS', KEYS[1], '${tags[2]}')`, 2],
  ['a call whose errors are caught', `select(2, pcall(redis.call, 'GET', '${tags[2]}'))`, 'far'],
])('a script that has written finds other shards by %s, with scripts-stay-in-slot too if it has no hash tag', async (_, expression, wanted) => {
  shared ??= await borrowTessera({ shards: 3, config: { 'scripts-stay-in-slot': 'yes' } });
  const client = await open(shared);
  const digest = await makeOften(client, `for _ in pairs({}) do end if ARGV[1] then redis.call('RPUSH', KEYS[1], ARGV[1]) return ${expression} end`);
  await client.call('SET', tags[2], 'far');
  expect(await client.call('EVALSHA', digest, 1, untagged, tags[2])).toEqual(wanted);
  expect(await client.call('LLEN', untagged)).toBe(1);
});

test.runIf(isLong).each(['everysec', 'always'])(`clients, subscribers, replicas and files find all calls whole and in order, appendfsync %s (TEST_SEED=${seed})`, async (appendfsync) => {
  const [callers, rounds, pipeline] = [3, roundsOf(150), 48];
  const primary = await start({ config: { appendonly: 'yes', appendfsync } });
  const replica = await start({ shards: 2, config: { replicaof: `127.0.0.1 ${primary.address.port}` } });
  const [client, subscriber] = [await open(primary), await open(primary)];
  await until('the replica follows', async () => await client.call('WAIT', 1, 100) === 1);
  const call = await transfers(client);
  await subscriber.call('SUBSCRIBE', 'paid');
  const accounts = tags.map((tag) => `${tag}account`);
  const sent = await Promise.all(Array.from({ length: callers }, async (_, index) => {
    const [caller, random] = [await open(primary), new Random(seed + index)];
    const any = (): string => tags[random.below(tags.length)]!;
    const messages: string[] = [];
    for (let round = 0; round < rounds; round++) {
      let from = any();
      const calls = Array.from({ length: 1 + random.below(pipeline) }, (): Word[] => {
        if (random.below(4) === 0) return ['INCR', `${any()}own`];
        if (random.below(24) === 0) from = any();
        messages.push(`${index}:${messages.length}`);
        return call(from, random.below(300) === 0 ? any() : from, messages.at(-1));
      });
      const balances = (await caller.pipeline([...calls, ['MGET', ...accounts]])).at(-1) as (string | null)[];
      expect(balances.reduce((sum, balance) => sum + Number(balance), 0)).toBe(0);
    }
    return messages;
  }));
  const told: string[] = [];
  while (told.length < sent.flat().length) told.push(/(\S+)\r\n$/.exec(String(await subscriber.readReply()))![1]!);
  expect(sent.map((_, index) => told.filter((message) => message.startsWith(`${index}:`)))).toEqual(sent);

  const follower = await open(replica);
  await until('the replica has everything', async () => await haveSameData(client, follower));
  const before = await client.call('DEBUG', 'DIGEST');
  expect(await client.call('DEBUG', 'LOADAOF')).toBe('OK');
  expect(await client.call('DEBUG', 'DIGEST')).toBe(before);
});
