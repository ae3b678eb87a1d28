/** Functions over restarts, from every shard, and beside other clients. */
import { cpSync } from 'node:fs';
import { afterEach, expect, test } from 'vitest';
import type { RespClient } from '../../support/resp-client.ts';
import { ReplyError } from '../../support/resp-reply.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera, type StartOptions } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const config = { appendonly: 'yes', 'busy-reply-threshold': '50' };
const library = `#!lua name=counters
local function add(keys, args) return redis.call('INCRBY', keys[1], args[1]) end
redis.register_function('add', add)
redis.register_function{function_name = 'both', callback = function(keys) return {redis.call('GET', keys[1]), redis.call('GET', 'b')} end, flags = {'no-writes'}}`;
/** Keys that are on different shards, whether there are two or three. */
const keys = ['a', 'b', '0', '1'];

let server: Server | undefined;
afterEach(async () => await server?.kill());

async function connected(options: StartOptions): Promise<RespClient> {
  server = await startTessera({ config, ...options });
  return await connect(server, 'tcp', 30_000);
}

test('are there after a restart, with any number of shards', async () => {
  const dir = makeTempDir('functions');
  let client = await connected({ dir, shards: 2 });
  await client.call('FUNCTION', 'LOAD', '#!lua name=gone\nredis.register_function("gone", function() end)');
  await client.call('FUNCTION', 'LOAD', library);
  await client.call('FUNCTION', 'DELETE', 'gone');
  for (const key of keys) expect(await client.call('FCALL', 'add', '1', key, '2')).toBe(2);
  expect(await client.call('FCALL_RO', 'both', '1', 'a')).toEqual(['2', '2']);
  const listed = await client.call('FUNCTION', 'LIST', 'WITHCODE');
  client.close();
  for (const [turn, shards] of [3, 2].entries()) {
    // The first server does not come to an orderly end.
    await (turn % 2 === 0 ? server!.kill() : server!.stop());
    client = await connected({ dir, shards });
    expect(await client.call('FUNCTION', 'LIST', 'WITHCODE')).toEqual(listed);
    for (const key of keys) expect(await client.call('FCALL', 'add', '1', key, '1')).toBe(3 + turn);
    client.close();
  }
});

test('are found in files of an earlier version, with another number of shards', async () => {
  const dir = makeTempDir('functions');
  cpSync(new URL('../../formats/functions', import.meta.url), dir, { recursive: true });
  const client = await connected({ dir, shards: 3 });
  const names = (await client.call('FUNCTION', 'LIST') as string[][]).map(([, name]) => name);
  expect(names).toEqual(['base', 'increment']);
  expect(await client.pipeline([['FCALL', 'base', '1', 'x'], ['FCALL', 'increment', '1', 'y'], ['MGET', 'a', 'b']])).toEqual(['base of x', 'increment of y', ['1', '2']]);
  client.close();
});

test('INFO counts them', async () => {
  const client = await connected({ shards: 1 });
  const shown = async (): Promise<string[]> => String(await client.call('INFO', 'memory')).match(/number_of_(?:functions|libraries):\d+/g) ?? [];
  expect(await shown()).toEqual(['number_of_functions:0', 'number_of_libraries:0']);
  await client.call('FUNCTION', 'LOAD', library);
  expect(await shown()).toEqual(['number_of_functions:2', 'number_of_libraries:1']);
  client.close();
});

test('a library is known to all shards before what comes behind it', async () => {
  const client = await connected({ shards: 2 });
  expect(await client.pipeline([['FUNCTION', 'LOAD', library], ...keys.map((key) => ['FCALL', 'add', '1', key, '1'])])).toEqual(['counters', 1, 1, 1, 1]);
  client.close();
});

test('one that does not end is seen, and killed by FUNCTION KILL', async () => {
  const [client, other] = [await connected({ shards: 2 }), await connect(server!)];
  await client.call('FUNCTION', 'LOAD', `#!lua name=slow
redis.register_function('turn', function(keys) while true do redis.call('GET', keys[1]) end end)`);
  const endless = client.call('FCALL', 'turn', '1', 'a', 'x'.repeat(100));
  await until('FUNCTION STATS tells of it', async () => JSON.stringify(await other.call('FUNCTION', 'STATS')).includes('"turn"'));
  expect(await other.call('FUNCTION', 'STATS')).toMatchObject(['running_script', ['name', 'turn', 'command', ['FCALL', 'turn', '1', 'a', `${'x'.repeat(64)}... (36 more bytes)`], 'duration_ms', expect.any(Number)], 'engines', ['LUA', ['libraries_count', 1, 'functions_count', 1]]]);
  expect(await other.call('SCRIPT', 'KILL')).toEqual(new ReplyError('BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN NOSAVE.'));
  expect(await other.call('SET', 'b', 'v')).toBe('OK');
  await until('clients are told of it', async () => {
    // A command that was sent before the threshold waits for the function, so each try has a connection of its own.
    const asking = await connect(server!, 'tcp', 1000);
    const reply = await asking.call('GET', 'a').catch(() => null);
    asking.close();
    return reply instanceof ReplyError && reply.text.includes('You can only call FUNCTION KILL');
  });
  expect(await other.call('FUNCTION', 'KILL')).toBe('OK');
  expect(await endless).toEqual(new ReplyError('ERR Script killed by user with FUNCTION KILL... script: turn, on @user_function:2.'));
  expect(await other.call('FUNCTION', 'STATS')).toMatchObject(['running_script', null, 'engines', expect.anything()]);
  client.close();
  other.close();
});
