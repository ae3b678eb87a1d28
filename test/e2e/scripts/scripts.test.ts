/** Scripts beside other clients: those that take long, are killed, write over several shards, and outlive a restart. */
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { isLong } from '../../support/long-run.ts';
import type { RespClient } from '../../support/resp-client.ts';
import { ReplyError, type Reply } from '../../support/resp-reply.ts';
import type { Server } from '../../support/server.ts';
import { borrowTessera } from '../../support/server-pool.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const BUSY = new ReplyError('BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.');
/** Keys on different shards of a server with two. */
const keysApart = ['a', 'b'];

let server: Server;
let client: RespClient;
let other: RespClient;

beforeAll(async () => {
  server = await borrowTessera({ shards: 2, config: { 'busy-reply-threshold': '50' } });
});
afterAll(async () => {
  await server.stop();
});
beforeEach(async () => {
  client = await connect(server, 'tcp', 30_000);
  other = await connect(server);
  await other.call('FLUSHALL');
  return () => {
    client.close();
    other.close();
  };
});

/** Waits until clients are told that a script runs. A client that asks meanwhile waits for the threshold at most. */
async function untilBusy(key: string): Promise<void> {
  await until('clients are told of the script', async () => (await other.call('GET', key)) instanceof ReplyError);
}

/** Waits until the door has taken a command from its client, and so sends it to the shards before what comes later. */
async function untilTaken(name: string): Promise<void> {
  await until(`${name} is taken`, async () => String(await other.call('CLIENT', 'LIST')).includes(`cmd=${name} `));
}

function textOf(reply: Reply): string {
  return reply instanceof ReplyError ? reply.text : String(reply);
}

test('a script that does not end holds up its shard alone, until it is killed', async () => {
  // The door has to know the script to see which shards it needs.
  const digest = textOf(await client.call('SCRIPT', 'LOAD', "while true do redis.call('get', KEYS[1]) end"));
  const endless = client.call('EVALSHA', digest, '1', keysApart[0]!);
  await untilBusy(keysApart[0]!);
  expect(await other.call('GET', keysApart[0]!)).toEqual(BUSY);
  expect(await other.call('SET', keysApart[1]!, 'v')).toBe('OK');
  expect(await other.call('SCRIPT', 'KILL')).toBe('OK');
  expect(textOf(await endless)).toContain('Script killed by user with SCRIPT KILL...');
  expect(await other.call('GET', keysApart[0]!)).toBeNull();
  expect(textOf(await other.call('SCRIPT', 'KILL'))).toContain('NOTBUSY');
});

test.each([
  ['one shard', "while true do redis.call('get', KEYS[1]) end", [keysApart[0]!]],
  ['all shards', "while true do redis.call('get', KEYS[1] .. 'x') end", keysApart],
])('who waits for a script in %s is told once it takes long, and what was refused is not done', async (_, script, keys) => {
  await other.call('CONFIG', 'SET', 'busy-reply-threshold', '400');
  const digest = textOf(await client.call('SCRIPT', 'LOAD', script));
  const ended = client.pipelineRaw([['EVALSHA', digest, '1', keysApart[0]!], ['SET', keysApart[0]!, 'own']]);
  await untilTaken('set');
  const waiting = keys.flatMap((key) => [['SET', key, 'v'], ['GET', key]]);
  expect((await other.pipelineRaw(waiting)).map(String)).toEqual(waiting.map(() => `-${BUSY.text}\r\n`));
  expect(await other.call('SCRIPT', 'KILL')).toBe('OK');
  expect((await ended).map(String)).toEqual([expect.stringContaining('Script killed by user'), '+OK\r\n']);
  expect(await other.call('MGET', ...keysApart)).toEqual(['own', null]);
  await other.call('CONFIG', 'SET', 'busy-reply-threshold', '50');
});

test('who was answered before a script that takes long does not wait for it', async () => {
  const digest = textOf(await client.call('SCRIPT', 'LOAD', "while true do redis.call('get', KEYS[1]) end"));
  const [sleeper, early] = [await connect(server), await connect(server)];
  // Both commands lie in the shard's ring when it wakes up, one behind the other.
  const asleep = sleeper.call('DEBUG', 'SLEEP', '0.3');
  await untilTaken('debug');
  const answered = early.call('SET', keysApart[0]!, 'v');
  await untilTaken('set');
  const endless = client.call('EVALSHA', digest, '1', keysApart[0]!);
  expect(await answered).toBe('OK');
  await until('the script is killed', async () => await other.call('SCRIPT', 'KILL') === 'OK');
  expect(textOf(await endless)).toContain('Script killed by user');
  expect(await asleep).toBe('OK');
  sleeper.close();
  early.close();
});

test('a script that has written comes to its end', async () => {
  // It goes on until somebody has been told that it cannot be killed.
  const script = "redis.call('set', KEYS[1], 1) while not string.find(redis.call('info', 'errorstats'), 'UNKILLABLE') do end redis.call('set', KEYS[1], 2) return 'done'";
  await other.call('CONFIG', 'RESETSTAT');
  const long = client.call('EVAL', script, '1', keysApart[0]!);
  await untilBusy(keysApart[0]!);
  expect(textOf(await other.call('SCRIPT', 'KILL'))).toContain('UNKILLABLE');
  expect(textOf(await long)).toBe('done');
  expect(textOf(await other.call('GET', keysApart[0]!))).toBe('2');
});

test('scripts may use keys that they are not called with, on any shard', async () => {
  const script = "for i = 1, 20 do redis.call('incr', 'key' .. i) end return #redis.call('keys', 'key*')";
  expect(await client.call('EVAL', script, '0')).toBe(20);
  expect(await client.call('EVAL', script, '0')).toBe(20);
  expect(textOf(await other.call('GET', 'key7'))).toBe('2');
});

test('a script whose keys all begin with given ones holds the shards of their hash tags alone', async () => {
  const [tag, elsewhere] = keysApart.map((key) => `{${key}}`) as [string, string];
  const counts = String(await other.call('SCRIPT', 'LOAD', "for _, key in ipairs(KEYS) do redis.call('incr', key .. ARGV[1]) end return #KEYS"));
  expect(await client.call('EVALSHA', counts, '2', tag, elsewhere, ':n')).toBe(2);
  // Without a tag in each key, the ending may bring one.
  expect(await client.call('EVALSHA', counts, '1', 'a', elsewhere)).toBe(1);
  expect(await client.call('EVALSHA', counts, '2', tag, 'a', elsewhere)).toBe(2);
  expect(await client.call('EVALSHA', counts, '1', '{', 'b}')).toBe(1);
  expect(await client.call('EXISTS', `${tag}:n`, `${elsewhere}:n`, `a${elsewhere}`, tag + elsewhere, elsewhere)).toBe(5);

  const digest = String(await other.call('SCRIPT', 'LOAD', "while true do redis.call('get', KEYS[1] .. 'x') end"));
  const endless = client.call('EVALSHA', digest, '1', tag);
  await untilBusy(tag);
  expect(await other.call('SET', elsewhere, 'v')).toBe('OK');
  expect(await other.call('SCRIPT', 'KILL')).toBe('OK');
  expect(textOf(await endless)).toContain('Script killed by user');
});

test('with scripts-stay-in-slot a script called with a hash tag holds its shard alone, and uses no other slot', async () => {
  await other.call('CONFIG', 'SET', 'scripts-stay-in-slot', 'yes');
  const [tag, elsewhere] = keysApart.map((key) => `{${key}}`) as [string, string];
  const library = `#!lua name=made
    redis.register_function('incr_made', function(keys, args) return redis.call('incr', keys[1] .. args[1]) end)`;
  await other.call('FUNCTION', 'LOAD', library);
  const script = "return redis.call('incr', ARGV[1] .. 'made')";
  expect(await client.call('EVAL', script, '1', `${tag}k`, tag)).toBe(1);
  expect(await client.call('FCALL', 'incr_made', '1', tag, 'made')).toBe(2);
  const refusal = 'ERR Script attempted to access keys that do not hash to the same slot';
  expect(textOf(await client.call('EVAL', script, '1', `${tag}k`, elsewhere))).toContain(refusal);
  expect(textOf(await client.call('EVAL', "return redis.call('mget', KEYS[1], KEYS[1] .. 'x', ARGV[1])", '1', tag, elsewhere))).toContain(refusal);
  expect(textOf(await client.call('EVAL', "return redis.call('dbsize') + #(KEYS[1] .. 'x')", '1', tag))).toContain('not allowed from script');
  // Without a tag, with several, without keys and in a transaction it may use any key.
  expect(await client.call('EVAL', script, '1', 'a', elsewhere)).toBe(1);
  expect(await client.call('EVAL', script, '2', tag, elsewhere, elsewhere)).toBe(2);
  expect(await client.call('EVAL', script, '0', elsewhere)).toBe(3);
  expect((await client.pipeline([['MULTI'], ['EVAL', script, '1', tag, elsewhere], ['EXEC']])).at(-1)).toEqual([4]);

  const endless = client.call('EVAL', "while true do redis.call('get', KEYS[1] .. 'x') end", '1', tag);
  await untilBusy(tag);
  expect(await other.call('SET', elsewhere, 'v')).toBe('OK');
  expect(await other.call('SCRIPT', 'KILL')).toBe('OK');
  expect(textOf(await endless)).toContain('Script killed by user');
  await other.call('CONFIG', 'SET', 'scripts-stay-in-slot', 'no');
  expect(await client.call('EVAL', script, '1', tag, elsewhere)).toBe(5);
});

test.runIf(isLong)('what scripts write is there after a restart, the scripts are not', async () => {
  const first = await startTessera({ shards: 2, config: { appendonly: 'yes', appendfsync: 'always' } });
  const before = await connect(first);
  await before.call('EVAL', "redis.call('mset', 'a', 1, 'b', 2) redis.call('incr', 'a') return redis.call('nope')", '0');
  const digest = textOf(await before.call('SCRIPT', 'LOAD', 'return 1'));
  before.close();
  await first.stop();
  const second = await startTessera({ shards: 2, dir: first.dir, config: { appendonly: 'yes' } });
  const after = await connect(second);
  expect(textOf(await after.call('GET', 'a'))).toBe('2');
  expect(textOf(await after.call('GET', 'b'))).toBe('2');
  expect(await after.call('SCRIPT', 'EXISTS', digest)).toEqual([0]);
  after.close();
  await second.stop();
});

test('writes are refused once memory is used up, unless the script allows it', async () => {
  await other.call('SET', 'a', 'x'.repeat(100_000));
  await other.call('CONFIG', 'SET', 'maxmemory', '1000');
  const write = "return redis.call('set', KEYS[1], 1)";
  expect(textOf(await client.call('EVAL', write, '1', 'b'))).toContain('OOM command not allowed');
  expect(textOf(await client.call('EVAL', `#!lua flags=allow-oom\n${write}`, '1', 'b'))).toBe('OK');
  await other.call('CONFIG', 'SET', 'maxmemory', '0');
});

test('a script that is called often comes to the same, whichever thread executes it', async () => {
  const digest = textOf(await client.call('SCRIPT', 'LOAD', "return redis.call('INCR', KEYS[1])"));
  const replies = [];
  for (let turn = 0; turn < 150; turn++) replies.push(...await client.pipeline(Array.from({ length: 16 }, () => ['EVALSHA', digest, '1', 'a'])));
  expect(replies).toEqual(Array.from({ length: 2400 }, (_, i) => i + 1));
  expect(textOf(await client.call('EVALSHA', digest, '1', 'b'))).toBe('1');
});

test.runIf(isLong)('evaluated scripts make room for newer ones, loaded ones stay', async () => {
  const loaded = textOf(await client.call('SCRIPT', 'LOAD', "return 'loaded'"));
  const oldest = textOf(await client.call('EVAL', "return redis.sha1hex('return 0')", '0'));
  for (let i = 0; i < 1200; i++) await client.call('EVAL', `return ${i}`, '0');
  expect(await client.call('SCRIPT', 'EXISTS', loaded, oldest)).toEqual([1, 0]);
  expect(textOf(await client.call('EVALSHA', loaded, '0'))).toBe('loaded');
});

test('calls that are nested too deeply end the script between two commands', async () => {
  const script = "local function f(n) return redis.call('lpush', KEYS[1], n) + f(n + 1) end return f(1)";
  expect(textOf(await client.call('EVAL', script, '1', 'b'))).toContain('stack overflow');
  const count = Number(await other.call('LLEN', 'b'));
  expect(count).toBeGreaterThan(100);
  expect(textOf(await other.call('LINDEX', 'b', '0'))).toBe(String(count));
  // This function has large frames, and makes many calls between two commands.
  const locals = Array.from({ length: 150 }, (_, i) => `local v${i} = n + ${i}`).join(' ');
  const wide = `local function f(n) ${locals} if n % 40 == 0 then redis.call('lpush', KEYS[1], n) end return f(n + 1) + v149 end return f(1)`;
  expect(textOf(await client.call('EVAL', wide, '1', 'c'))).toContain('stack overflow');
  expect(textOf(await other.call('LINDEX', 'c', '0'))).toBe(String(Number(await other.call('LLEN', 'c')) * 40));
});

test('long argument lists leave a command its room on the stack', async () => {
  // Near the end of the stack, a few calls take the rest of it in ever smaller steps.
  const script = `local count = 0
    local function push() redis.call('lpush', KEYS[1], 'x') count = count + 1 end
    local function fill(size)
      push()
      while size >= 1 and not pcall(fill, size, unpack({}, 1, size)) do size = math.floor(size / 2) end
    end
    fill(7000)
    return count`;
  const count = await client.call('EVAL', script, '1', 'wide');
  expect(count).toBeGreaterThan(3);
  expect(await other.call('LLEN', 'wide')).toBe(count);
});

test('in a cluster a script that says what it needs keeps to the slot of its keys', async () => {
  const node = await startTessera({ shards: 2, config: { 'cluster-enabled': 'yes' } });
  const member = await connect(node);
  await member.call('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
  await until('the cluster is up', async () => textOf(await member.call('CLUSTER', 'INFO')).includes('cluster_state:ok'));
  const set = "return redis.call('set', ARGV[1], 1)";
  expect(textOf(await member.call('EVAL', set, '1', '{a}1', 'b'))).toBe('OK');
  expect(textOf(await member.call('EVAL', `#!lua\n${set}`, '1', '{a}1', '{a}2'))).toBe('OK');
  expect(textOf(await member.call('EVAL', `#!lua\n${set}`, '1', '{a}1', 'b'))).toContain('do not hash to the same slot');
  expect(textOf(await member.call('EVAL', set, '2', 'a', 'b', 'a'))).toContain('CROSSSLOT');
  expect(textOf(await member.call('EVAL', `#!lua flags=no-cluster\n${set}`, '1', 'a', 'a'))).toContain('no-cluster');
  member.close();
  await node.stop();
});

test('an error that a script hands on from a command is counted once', async () => {
  await client.call('SET', 'text', 'v');
  await client.call('CONFIG', 'RESETSTAT');
  for (const script of ["return redis.pcall('lpush', 'text', 1)", "return redis.call('lpush', 'text', 1)", "redis.pcall('lpush', 'text', 1)"]) await client.call('EVAL', script, '0');
  expect(await client.call('INFO', 'errorstats')).toContain('errorstat_WRONGTYPE:count=3\r\n');
});

test('SCRIPT FLUSH and SCRIPT LOAD keep their places in a pipeline of calls on any shard', async () => {
  const text = "return redis.call('INCR', KEYS[1])";
  const digest = String(await client.call('SCRIPT', 'LOAD', text));
  for (let round = 0; round < 100; round++) {
    const call = ['EVALSHA', digest, 1, keysApart[round % 2]!];
    const answers = await client.pipeline([call, ['SCRIPT', 'FLUSH'], call, ['SCRIPT', 'LOAD', text], call]);
    const before = round - (round % 2);
    expect(answers).toEqual([before + 1, 'OK', new ReplyError('NOSCRIPT No matching script. Please use EVAL.'), digest, before + 2]);
  }
});
