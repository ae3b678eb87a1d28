/**
 * Scripts that are called all the time, of which the front door executes the quick ones and a worker the others: clients, subscribers, those
 * who wait for keys, replicas and the append-only file find each whole and in its place.
 */
import { afterEach, expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { shortCallsMin } from '../../../src/scripting/placement.ts';
import { haveSameData } from '../../replication/same-data.ts';
import { isLong, longOnly, roundsOf } from '../../support/long-run.ts';
import type { RespClient, Word } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const seed = Number(process.env['TEST_SEED'] ?? 5);
const waitMs = 60_000;
const [callers, rounds, pipeline] = [4, roundsOf(200), 8];
/** Counts up so many times, and tells others where it has got. */
const script = `
for _ = 1, tonumber(ARGV[1]) do redis.call('INCR', KEYS[1]) end
local at = redis.call('GET', KEYS[1])
redis.call('RPUSH', 'jobs', at)
redis.call('PUBLISH', 'done', at)
redis.call('HSET', 'done', at, ARGV[1])
return at`;

const clients: RespClient[] = [];
const servers: Server[] = [];

async function open(server: Server): Promise<RespClient> {
  const opened = await connect(server, 'tcp', waitMs);
  clients.push(opened);
  return opened;
}

afterEach(async () => {
  for (const each of clients.splice(0)) each.close();
  await Promise.all(servers.splice(0).map((server) => server.kill()));
});

// With several shards each call holds all of them.
test.each([...longOnly(1), 3])(`long and short calls come one after the other for all, shards: %i (TEST_SEED=${seed})`, async (shards) => {
  const primary = await startTessera({ shards, config: { appendonly: 'yes' } });
  servers.push(primary);
  const replica = await startTessera({ shards: 1, config: { replicaof: `127.0.0.1 ${primary.address.port}` } });
  servers.push(replica);
  const client = await open(primary);
  await until('the replica follows', async () => await client.call('WAIT', 1, 100) === 1, waitMs);
  const digest = String(await client.call('SCRIPT', 'LOAD', script));
  const call = (turns: number): Word[] => ['EVALSHA', digest, 1, 'count', turns];
  for (let left = shortCallsMin; left > 0; left -= 1000) await client.pipeline(Array.from({ length: 1000 }, () => call(1)));
  await client.call('DEL', 'count', 'jobs', 'done');

  const subscriber = await open(primary);
  await subscriber.call('SUBSCRIBE', 'done');
  const worker = await open(primary);
  const count = callers * rounds;
  const jobs = (async () => {
    const taken: string[] = [];
    while (taken.length < count) taken.push((await worker.call('BLPOP', 'jobs', 0) as string[])[1]!);
    return taken;
  })();
  const done = await Promise.all(Array.from({ length: callers }, async (_, index) => {
    const caller = await open(primary);
    const random = new Random(seed + index);
    const ends: { at: number; turns: number }[] = [];
    for (let round = 0; round < rounds; round++) {
      const turns = random.below(20) === 0 ? 1 + random.below(1500) : 1 + random.below(5);
      const others = Array.from({ length: random.below(pipeline) }, (): Word[] => ['INCR', `own:${index}`]);
      const answers = await caller.pipeline([...others, call(turns), ['GET', 'count'], ...others]);
      const at = Number(answers[others.length]);
      expect(Number(answers[others.length + 1])).toBeGreaterThanOrEqual(at);
      ends.push({ at, turns });
    }
    return ends;
  }));
  const inOrder = done.flat().toSorted((a, b) => a.at - b.at);
  let last = 0;
  for (const { at, turns } of inOrder) {
    expect(at).toBe(last + turns);
    last = at;
  }
  const all = inOrder.map(({ at }) => String(at));
  expect(await jobs).toEqual(all);
  const told: string[] = [];
  while (told.length < count) told.push(/(\d+)\r\n$/.exec(String(await subscriber.readReply()))![1]!);
  expect(told).toEqual(all);
  expect(await client.call('HGETALL', 'done')).toHaveLength(2 * count);

  const follower = await open(replica);
  await until('the replica has everything', async () => await haveSameData(client, follower), waitMs);
  const before = await client.call('DEBUG', 'DIGEST');
  expect(await client.call('DEBUG', 'LOADAOF')).toBe('OK');
  expect(await client.call('DEBUG', 'DIGEST')).toBe(before);
}, 3 * waitMs);

test('a quick script may read whole values on several shards', async () => {
  const server = await startTessera({ shards: 2 });
  servers.push(server);
  const client = await open(server);
  const keys = ['a', 'b', 'c', 'd'];
  for (const key of keys) await client.call('RPUSH', key, 1, 2);
  const digest = String(await client.call('SCRIPT', 'LOAD', "return #redis.call('LRANGE', KEYS[1], 0, -1) + #redis.call('LRANGE', KEYS[2], 0, -1)"));
  const calls = Array.from({ length: 2 * shortCallsMin }, (_, i): Word[] => ['EVALSHA', digest, 2, 'a', keys[i % keys.length]!]);
  for (let from = 0; from < calls.length; from += 50) expect(new Set(await client.pipeline(calls.slice(from, from + 50)))).toEqual(new Set([4]));
}, waitMs);

test.runIf(isLong).each([
  ['quick', shortCallsMin, 400, "redis.call('SET', KEYS[1], redis.call('GET', KEYS[2])) return 1"],
  ['longer', shortCallsMin, 100, "local value = redis.call('GET', KEYS[2]) for _ = 1, #value / 5000 do redis.call('SET', KEYS[1], value) end return 1"],
])('%s scripts may write more for replicas than the way there holds', async (_, callsBefore, count, text) => {
  const primary = await startTessera({ shards: 1 });
  servers.push(primary);
  const replica = await startTessera({ shards: 1, config: { replicaof: `127.0.0.1 ${primary.address.port}` } });
  servers.push(replica);
  const client = await open(primary);
  await until('the replica follows', async () => await client.call('WAIT', 1, 100) === 1, waitMs);
  const digest = String(await client.call('SCRIPT', 'LOAD', text));
  const calls = (length: number): Word[][] => Array.from({ length }, (): Word[] => ['EVALSHA', digest, 2, 'to', 'from']);
  await client.call('SET', 'from', 'short');
  for (let left = callsBefore; left > 0; left -= 1000) await client.pipeline(calls(1000));
  await client.call('SET', 'from', 'x'.repeat(50_000));
  expect(new Set(await client.pipeline([...calls(count), ['SET', 'last', 1], ...calls(1)]))).toEqual(new Set([1, 'OK']));
  const follower = await open(replica);
  await until('the replica has everything', async () => await haveSameData(client, follower), waitMs);
}, waitMs);
