/** MONITOR shows what clients execute as redis-server does, without secrets. */
import { expect, test } from 'vitest';
import type { RespClient } from '../../support/resp-client.ts';
import { borrowSubject } from '../../support/server-pool.ts';
import { connect } from '../../support/start-server.ts';

const endMark = 'that was all';

async function linesUntil(client: RespClient, mark: string): Promise<string[]> {
  const lines: string[] = [];
  for (;;) {
    const line = String(await client.readReply()).trim();
    if (line.includes(mark)) return lines;
    const [, db, command] = /^\+\d+\.\d{6} \[(\d+(?: lua)?)(?: 127\.0\.0\.1:\d+)?\] (.*)$/.exec(line) ?? [];
    lines.push(`${db} ${command}`);
  }
}

test('commands are shown in the order of their client', async () => {
  const server = await borrowSubject();
  const [monitor, client] = [await connect(server), await connect(server)];
  expect(await monitor.call('MONITOR')).toBe('OK');
  await client.pipeline([
    ['SET', 'k', 'a\0\n"\\é'], ['auth', 'x'], ['AUTH', 'default', 'secret'], ['config', 'get', 'port'], ['GET', 'k'], ['MSET', 'a', 1, 'b', 2], ['SELECT', 3],
    ['MULTI'], ['SET', 'a', 1], ['PUBLISH', 'c', 'm'], ['GET', 'a'], ['EXEC'], ['GET'], ['nosuch'], ['ECHO', endMark],
  ]);
  expect(await linesUntil(monitor, endMark)).toEqual([
    String.raw`0 "SET" "k" "a\x00\n\"\\\xc3\xa9"`, '0 "auth" "(redacted)"', '0 "AUTH" "(redacted)" "(redacted)"', '0 "GET" "k"', '0 "MSET" "a" "1" "b" "2"',
    '3 "SELECT" "3"', '3 "MULTI"', '3 "SET" "a" "1"', '3 "PUBLISH" "c" "m"', '3 "GET" "a"', expect.stringMatching(/^3 "exec"$/i),
  ]);
  expect(await monitor.call('RESET')).toBe('RESET');
  await client.call('PING');
  expect(await monitor.call('ECHO', 'quiet')).toBe('quiet');
  for (const one of [monitor, client]) one.close();
  await server.stop();
});

test('scripts and functions are shown, what they call, and transactions that are refused', async () => {
  const server = await borrowSubject();
  const [monitor, client] = [await connect(server), await connect(server)];
  expect(await monitor.call('MONITOR')).toBe('OK');
  const script = "redis.call('set', KEYS[1], 'a\"') redis.pcall('nosuch') redis.pcall('lpush', KEYS[1], 1) return redis.call('select', 2)";
  await client.call('EVAL', script, '1', 'k');
  await client.call('FUNCTION', 'LOAD', "#!lua name=l\nredis.register_function('f', function() return redis.call('echo', 'x') end)");
  await client.call('FCALL', 'f', '0');
  await client.pipeline([
    ['EVAL_RO', "return redis.pcall('set', 'a', 1)", 0], ['EVALSHA', 'nosuch', 0], ['EXEC'], ['MULTI'], ['nosuch'], ['EXEC'], ['MULTI'], ['EVAL', 'return 1', 0], ['EXEC'],
    ['ECHO', endMark],
  ]);
  expect((await linesUntil(monitor, endMark)).map((line) => line.replace('exec', 'EXEC'))).toEqual([
    `0 "EVAL" "${script.replaceAll('"', String.raw`\"`)}" "1" "k"`, String.raw`0 lua "set" "k" "a\""`, '0 lua "lpush" "k" "1"', '2 lua "select" "2"',
    expect.stringContaining('"FUNCTION" "LOAD"'), '0 "FCALL" "f" "0"', '0 lua "echo" "x"', `0 "EVAL_RO" "return redis.pcall('set', 'a', 1)" "0"`,
    '0 "EVALSHA" "nosuch" "0"', '0 "EXEC"', '0 "MULTI"', '0 "EXEC"', '0 "MULTI"', '0 "EVAL" "return 1" "0"', '0 "EXEC"',
  ]);
  await server.stop();
});

test('what a shard refuses or a transaction leaves out is not shown', async () => {
  const server = await borrowSubject();
  const [monitor, client] = [await connect(server), await connect(server)];
  expect(await monitor.call('MONITOR')).toBe('OK');
  const run = (lines: string) => client.pipeline(lines.split('; ').map((line) => line.split(' ')));
  await run('WATCH w; SET w 1; MULTI; DEL a b; GET c; EXEC; WATCH w; SET w 2; MULTI; SELECT 0; DEL a; EXEC');
  await run('MULTI; DEL a; EXEC NX w; MULTI; DEL w; EXEC XX w');
  await run('MULTI; SET queued 1');
  const other = await connect(server);
  await other.call('CONFIG', 'SET', 'maxmemory', 1);
  const refused = await run('EXEC; SET a 1; MSET a 1 b 2');
  await other.call('CONFIG', 'SET', 'maxmemory', 0);
  await client.call('ECHO', endMark);
  expect(refused).toMatchObject(Array.from({ length: 3 }, () => ({ text: expect.stringContaining('OOM') })));
  const names = (await linesUntil(monitor, endMark)).map((line) => line.split('"')[1]!.toUpperCase());
  expect(names.join(' ')).toBe('WATCH SET MULTI EXEC WATCH SET MULTI EXEC MULTI EXEC MULTI DEL EXEC MULTI EXEC');
  await server.stop();
});
