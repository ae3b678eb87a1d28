/** Scripts that have been short, begin on a door, and then turn out long. */
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { linuxFfi } from '../../../src/base/ffi.ts';
import { say } from '../../forward/support.ts';
import { next, open } from '../../group-clients/support.ts';
import { ask } from '../../group/members.ts';
import { haveSameData } from '../../replication/same-data.ts';
import { isLong } from '../../support/long-run.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';
import { expectBusy, head, isDirect, shortScript, soonBusy, warmUp } from './short-scripts.ts';

describe('with an AOF and a replica', () => {
  let server: Server;
  let replica: Server;
  let client: RespClient;

  beforeAll(async () => {
    server = await startTessera({ shards: 4, config: { ...soonBusy, appendonly: 'yes', 'io-threads': '1' } });
    replica = await startTessera({ shards: 1, config: { replicaof: `127.0.0.1 ${server.address.port}` } });
    await until('the replica follows', async () => (await ask(server, 'WAIT', 1, 100)) === 1);
  });

  afterAll(() => Promise.all([server.kill(), replica.kill()]));

  beforeEach(async () => {
    client = await open(server);
    await client.call('FLUSHALL');
  });

  test('others get BUSY, and SCRIPT KILL works', async () => {
    await expectBusy(server);
    expect(await client.call('GET', 'b')).toBe('2');
  });

  test('the next calls go to a worker, and later ones to the door again', async () => {
    const call = await shortScript(client, 'spin()');
    await client.call(...call, 'go');
    expect(await isDirect(client, call)).toBe(false);
    await warmUp(client, call);
  });

  describe.each([
    ['one shard', 'KEYS[1]'],
    ['all shards', "'other'"],
  ])('on %s', (_, second) => {
    test.each([
      'spin()',
      "for _ = 1, 500 do redis.call('EXISTS', KEYS[1]) end",
      "redis.call('BLESS', 'SCAN', 0, 'NO-EVICT')",
      "redis.call('INFO', 'server')",
      "string.rep('x', 1e7)",
      'pcall(spin)',
      'coroutine.wrap(spin)()',
      'local function deep() return 1 + deep() end pcall(deep)',
    ])('each write is made once around %s', async (pause) => {
      const push = (value: string) => `redis.call('RPUSH', KEYS[1], ${value}) redis.call('RPUSH', ${second}, ${value})`;
      const body = `${push('1')} ${pause} ${push('2')} return redis.call('LRANGE', KEYS[1], 0, -1)`;
      const call = await shortScript(client, body);
      const around = ['a', 'b', 'c'].map((key) => ['INCR', key]);
      const list = second === 'KEYS[1]' ? ['1', '1', '2', '2'] : ['1', '2'];
      expect(await client.pipeline([...around, [...call, 'go'], ...around])).toEqual([1, 1, 1, list, 2, 2, 2]);
      expect(await isDirect(client, call)).toBe(false);

      const follower = await open(replica);
      await until('the replica has everything', () => haveSameData(client, follower));
      const digest = await client.call('DEBUG', 'DIGEST');
      expect(await client.call('DEBUG', 'LOADAOF')).toBe('OK');
      expect(await client.call('DEBUG', 'DIGEST')).toBe(digest);
    });
  });

  test.each([
    'math.random(1e9)',
    'os.clock()',
    'tostring({})',
    "collectgarbage('count')",
    "redis.call('TIME')[2]",
    "redis.pcall('NOSUCH').err",
    "redis.pcall('INCRBY', KEYS[1], 'x').err",
    "redis.call('SELECT', 3).ok",
    "redis.setresp(3) or type(redis.call('HGETALL', KEYS[1]).map)",
  ])('the script keeps its result of %s', async (input) => {
    const body = `local value = tostring(${input}) redis.call('SET', KEYS[1], value) spin()
      return value == redis.call('GET', KEYS[1])`;
    expect(await client.call(...(await shortScript(client, body)), 'go')).toBe(1);
  });

  test('TIME advances within a script, and no key expires', async () => {
    const body = `local function now() local time = redis.call('TIME') return time[1] * 1e6 + time[2] end
      redis.call('SET', KEYS[1], 'kept', 'PX', 1)
      local start = now()
      for _ = 1, 1e6 do if now() > start + 10000 then return redis.call('GET', KEYS[1]) end end`;
    expect(await client.call(...(await shortScript(client, body)), 'go')).toBe('kept');
  });

  test('a caught stack overflow leads no command past the ACL', async () => {
    const body = `local depth = 0
      local function deep(...) depth = depth + 1 return 1 + deep(...) end
      pcall(deep, unpack({}, 1, 500))
      redis.call('SET', KEYS[1], depth)
      if redis.call('GET', KEYS[1]) == tostring(depth) then return redis.call('KEYS', 'k') end
      return redis.call('GET', 'secret')`;
    await say(client, 'SET secret leaked', 'ACL SETUSER narrow on nopass ~k +@all', 'AUTH narrow any');
    expect(await client.call(...(await shortScript(client, body)), 'go')).toEqual(['k']);
  });

  test('blocked clients are served in the order of the writes', async () => {
    const body = "redis.call('RPUSH', 'a', 1) redis.call('RPUSH', 'b', 2) spin() redis.call('RPUSH', 'c', 3)";
    const call = await shortScript(client, body);
    const moves = ['a', 'b', 'c'].map(async (key) => (await open(server)).call('BLMOVE', key, 'k', 'LEFT', 'RIGHT', 0));
    await until('all block', async () => String(await client.call('INFO', 'clients')).includes('blocked_clients:3'));
    await client.call(...call, 'go');
    await Promise.all(moves);
    expect(await client.call('LRANGE', 'k', 0, -1)).toEqual(['1', '2', '3']);
  });

  test('no key expires in the middle', async () => {
    const body = `redis.call('SET', KEYS[1], 1, 'PX', 1) spin() return redis.call('PTTL', KEYS[1])`;
    expect(await client.call(...(await shortScript(client, body)), 'go')).toBe(1);
  });

  test('a function goes on with the rights of its caller, and is counted once', async () => {
    const body = `${head} redis.call('INCR', 'k') spin() return {redis.call('INCR', 'k'), redis.pcall('GET', 'k').err}`;
    await client.call('FUNCTION', 'LOAD', `#!lua name=l\nredis.register_function('f', function(_, ARGV) ${body} end)`);
    await say(client, 'ACL SETUSER writer on nopass ~* +@all -get', 'AUTH writer any');
    const call = await warmUp(client, ['FCALL', 'f', 0]);
    await client.call('CONFIG', 'RESETSTAT');
    expect(await client.call(...call, 'go')).toEqual([2, expect.stringMatching(/no permissions to run the 'get'/)]);
    const stats = await client.call('INFO', 'commandstats');
    for (const line of ['fcall:calls=1,', 'incr:calls=2,']) expect(stats).toContain(line);
  });

  test('subscribers get each message once, and a blocked client is served at the end', async () => {
    const body = `local function tell(text) redis.call('PUBLISH', 'news', text) redis.call('LPUSH', KEYS[1], text) end
      tell('first') spin() tell('last')`;
    const call = await shortScript(client, body);
    const [subscriber, waiter] = [await open(server), await open(server)];
    await subscriber.call('SUBSCRIBE', 'news');
    const popped = waiter.call('BLPOP', 'k', 'a', 'b', 0);
    await until('it blocks', async () => String(await client.call('INFO', 'clients')).includes('blocked_clients:1'));
    await client.call(...call, 'go');
    expect(await popped).toEqual(['k', 'last']);
    for (const text of ['first', 'last']) expect(await next(subscriber)).toContain(text);
  });

  test('a worker makes a reply that is far larger than its value', async () => {
    const call = await shortScript(client, 'local t = 1 for _ = 1, 15 do t = {t, t} end return t');
    expect(await client.callRaw(...call, 'go')).toHaveLength(4 * (2 ** 16 - 1));
    expect(await isDirect(client, call)).toBe(false);
  });
});

describe.runIf(isLong)('a long script', () => {
  const drivers = ['auto', 'node', ...(linuxFfi() === undefined ? [] : ['epoll'])];

  describe.each(drivers)('with socket-driver %s', (driver) => {
    test.each(['1', '2'])('leaves %s doors serving', async (doors) => {
      const config = { ...soonBusy, cores: '16', 'socket-driver': driver, 'io-threads': doors };
      const server = await startTessera({ config: { ...config, 'io-threads-always-active': 'no' } });
      onTestFinished(() => server.kill());
      if (doors !== '1') await ask(server, 'DEBUG', 'THREADS', doors, 2);
      await expectBusy(server);
      expect(await ask(server, 'GET', 'b')).toBe('2');
    });
  });
});

test.runIf(isLong)('SHUTDOWN NOSAVE does not wait for a busy script, and none of its writes stay', async () => {
  const options = { shards: 2, config: { ...soonBusy, appendonly: 'yes', 'aof-load-truncated': 'no' } };
  const server = await startTessera(options);
  const [caller, other] = await Promise.all([open(server), open(server)]);
  await caller.call('MSET', 'a', 1, 'b', 1);
  const body = "redis.call('INCR', 'a') spin() redis.call('SET', 'b', ('x'):rep(2e6)) while true do end";
  caller.callRaw(...(await shortScript(caller, body)), 'go').catch(() => undefined);
  const info = async () => String(await other.call('INFO', 'everything'));
  await until('the script is busy', async () => /rejecting_commands:.*BUSY/.test(await info()));
  other.callRaw('SHUTDOWN', 'NOSAVE').catch(() => undefined);
  expect(await server.exited).toBe(0);
  const restarted = await startTessera({ ...options, dir: server.dir });
  expect(await ask(restarted, 'MGET', 'a', 'b')).toEqual(['1', '1']);
  await restarted.kill();
});

test('with an AOF, a command that is queued behind a script over all shards gets BUSY', async () => {
  const server = await startTessera({ shards: 2, config: { appendonly: 'yes', 'busy-reply-threshold': '500' } });
  const [caller, other] = await Promise.all([open(server), open(server)]);
  const killed = caller.callRaw(...(await shortScript(caller, "while true do redis.call('GET', 'a') end")), 'go');
  await until('the script runs', async () => (await say(other, 'GET b'))[0]!.startsWith('-BUSY'));
  expect(await other.call('SCRIPT', 'KILL')).toBe('OK');
  expect(String(await killed)).toMatch(/killed by user/);
  await server.stop();
});
