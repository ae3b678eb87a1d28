/** rename-command, as clients see it, and what is logged under other names. TEST_SUBJECT=redis-server runs the same against redis-server. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { hasRedis } from '../../support/redis-binary.ts';
import type { RespClient } from '../../support/resp-client.ts';
import { asMap, ReplyError } from '../../support/resp-reply.ts';
import type { Server } from '../../support/server.ts';
import { connect, startRedis, startSubject, startTessera } from '../../support/start-server.ts';
import type { StartOptions } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

const secret = 'b840fc02d524045429941cc15f59e41cb7be6c52';
const config = renaming(`CONFIG ${secret}`, 'FLUSHALL ""', 'GET fetch', 'SET get', 'CLIENT cli', 'MULTI begin');
const running: Server[] = [];

function renaming(...renames: readonly string[]): Record<string, string> {
  const path = join(makeTempDir('renames'), 'renames.conf');
  writeFileSync(path, renames.map((names) => `rename-command ${names}\n`).join(''));
  return { appendonly: 'yes', include: path };
}

async function start(how: typeof startSubject, options: StartOptions): Promise<RespClient> {
  const server = await how(options);
  running.push(server);
  return await connect(server);
}

afterEach(async () => {
  for (const server of running.splice(0)) await server.kill();
});

describe('renamed commands', () => {
  it('are found by their new names only, and bear their own in errors, COMMAND and INFO', async () => {
    const client = await start(startSubject, { config, shards: 2 });
    const error = async (...words: string[]): Promise<string> => (await client.call(...words) as ReplyError).text;
    expect(await error('CONFIG', 'GET', 'port')).toBe("ERR unknown command 'CONFIG', with args beginning with: 'GET' 'port' ");
    expect(await error('flushall')).toBe("ERR unknown command 'flushall'");
    expect(asMap(await client.call(secret.toUpperCase(), 'GET', 'databases')).get('databases')).toBe('16');
    expect(await error(secret, 'nonsense')).toBe(`ERR unknown subcommand 'nonsense'. Try ${secret.toUpperCase()} HELP.`);
    expect(await error('cli')).toBe("ERR wrong number of arguments for 'client' command");
    expect((await client.call('CLI', 'HELP') as string[])[0]).toBe('CLI <subcommand> [<arg> [value] [opt] ...]. Subcommands are:');
    expect([await client.call('GET', 'a', '1'), await client.call('fetch', 'a')]).toEqual(['OK', '1']);
    expect([await client.call('begin'), await client.call('fetch', 'a'), await client.call('EXEC')]).toEqual(['OK', 'QUEUED', ['1']]);
    const found = await client.call('COMMAND', 'INFO', 'get', 'fetch', 'set', 'flushall', 'cli|id', 'client|id') as (string[] | null)[];
    expect(found.map((command) => command?.[0])).toEqual(['set', 'get', undefined, undefined, 'client|id', undefined]);
    expect(await client.call('COMMAND', 'LIST', 'FILTERBY', 'PATTERN', 'flush*')).toEqual(['flushdb']);
    expect(await client.call('COMMAND', 'GETKEYS', 'get', 'a', '1')).toEqual(['a']);
    expect(await client.call('INFO', 'commandstats')).toMatch(/^cmdstat_get:calls=2,/m);
  });
});

describe('scripts', () => {
  it('know commands by the names that clients know, and functions do', async () => {
    const client = await start(startSubject, { config, shards: 2 });
    const run = async (text: string, ...keys: string[]): Promise<string> => (await client.callRaw('EVAL', text, `${keys.length}`, ...keys)).toString('latin1');
    await client.call('get', 'a', '1');
    expect(await run("return redis.call('fetch', KEYS[1])", 'a')).toBe('$1\r\n1\r\n');
    expect(await run("return redis.call('set', KEYS[1], '2')", 'a')).toMatch(/^-ERR Unknown Redis command called from script script: /);
    expect(await run("return redis.pcall('flushall')")).toBe('-ERR Unknown Redis command called from script\r\n');
    expect(await run("return redis.acl_check_cmd('flushall')")).toMatch(/^-ERR Invalid command passed to redis\.acl_check_cmd\(\)/);
    await client.call('FUNCTION', 'LOAD', "#!lua name=one\nredis.register_function('f', function(keys) return redis.call('FLUSHALL') end)");
    expect((await client.callRaw('FCALL', 'f', '0')).toString()).toMatch(/^-ERR Unknown Redis command called from script script: f/);
    expect(await client.call('fetch', 'a')).toBe('1');
  });
});

describe('an append-only file', () => {
  it('of ours loads whatever the names are', async () => {
    const dir = makeTempDir('renamed');
    const client = await start(startTessera, { config, dir, shards: 2 });
    await client.pipeline([['get', 'a', '1'], ['get', 'b', '2', 'EX', '1000'], ['begin'], ['get', 'c', '3'], ['EXEC']]);
    await running.pop()!.stop();
    const again = await start(startTessera, { config: renaming('SET ""', 'DEL ""', 'PEXPIREAT del'), dir, shards: 3 });
    expect(await again.call('MGET', 'a', 'b', 'c')).toEqual(['1', '2', '3']);
  });

  it.runIf(hasRedis())('of redis-server loads under the names that it was written with', async () => {
    const dir = makeTempDir('renamed');
    const client = await start(startRedis, { config: { ...config, 'aof-use-rdb-preamble': 'no' }, dir });
    await client.pipeline([['get', 'a', '1'], ['get', 'b', '2', 'EX', '1000'], ['begin'], ['get', 'c', '3'], ['INCR', 'c'], ['EXEC']]);
    await running.pop()!.stop();
    const again = await start(startTessera, { config, dir, shards: 2 });
    expect(await again.call('MGET', 'a', 'b', 'c')).toEqual(['1', '2', '4']);
  });
});
