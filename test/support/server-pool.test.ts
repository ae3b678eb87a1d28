import { execFile } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { isAlive } from '../../src/base/is-alive.ts';
import { longOnly } from './long-run.ts';
import { encodeCommand } from './resp-client.ts';
import { ReplyError } from './resp-reply.ts';
import { borrowTessera, endLoans } from './server-pool.ts';
import { connect } from './start-server.ts';
import { until } from './until.ts';

const commandsOf = (text: string): string[][] => text.split(/;\s+/).map((line) => line.split(' '));

test('the next borrower gets the same process, and nothing that the last one left', async () => {
  const first = await borrowTessera({ config: { 'slowlog-log-slower-than': '0' } });
  const [client, subscriber, waiter] = await Promise.all([connect(first), connect(first), connect(first)]);
  await subscriber.call('SUBSCRIBE', 'news');
  waiter.write(encodeCommand(['BLPOP', 'jobs', 0]));
  const sha = await client.call('SCRIPT', 'LOAD', 'return 1');
  const replies = await client.pipeline([
    ['FUNCTION', 'LOAD', '#!lua name=left\nredis.register_function("f", function() return 1 end)'],
    ...commandsOf(`SET a 1; GET none; SELECT 5; HSET h f v;
      CONFIG SET maxmemory 1gb key-load-delay 7; ACL SETUSER joe on; ACL SETUSER default -get; DEBUG LOG left;
      DEBUG SET-ACTIVE-EXPIRE 0; CLIENT PAUSE 100000 WRITE; AUTH joe wrong`),
  ]);
  expect(replies.filter((reply) => reply instanceof ReplyError)).toEqual([replies.at(-1)]);
  await until('the log has the line', () => first.log.includes('DEBUG LOG: left'));
  await endLoans();

  const second = await borrowTessera();
  expect([first.refusal, second.pid, second.log]).toEqual([undefined, first.pid, '']);
  await expect(connect(first)).rejects.toThrow('ECONNREFUSED');
  await first.kill();
  const next = await connect(second);
  const info = String(await next.call('INFO', 'everything'));
  expect(info).toMatch(/connected_clients:1\r[^]*keyspace_misses:0\r/);
  expect(info).not.toMatch(/^(db\d|errorstat_|cmdstat_set)/m);
  expect(String(await next.call('SLOWLOG', 'GET', -1))).not.toContain('HSET');
  const questions = `GET a; SCRIPT EXISTS ${String(sha)}; FUNCTION LIST; ACL USERS; ACL LOG;
    PUBLISH news x; CONFIG GET maxmemory; CONFIG GET key-load-delay; SET brief 1 PX 1`;
  expect(await next.pipeline(commandsOf(questions))).toEqual([
    null,
    [0],
    [],
    ['default'],
    [],
    0,
    ['maxmemory', '0'],
    ['key-load-delay', '0'],
    'OK',
  ]);
  await until('keys expire unread', async () => String(await next.call('INFO', 'stats')).includes('expired_keys:1'));
  const third = await borrowTessera();
  expect(third.pid).not.toBe(second.pid);
  await endLoans();
});

test.each<[string, RegExp]>([
  ['DEBUG ADVANCE-TIME 60000', /^files is left.*clock is moved/],
  ...longOnly<[string, RegExp]>(
    ['DEBUG FREEZE-TIME 1', /clock is moved or frozen/],
    ['CONFIG SET requirepass secret', /NOAUTH/],
    ['FT.CREATE words SCHEMA t TEXT', /search_/],
    ['SAVE', /dump\.rdb/],
  ),
])('a server with a file of the test is ended after %s', async (line, reason) => {
  const server = await borrowTessera();
  writeFileSync(`${server.dir}/left`, '');
  expect(await (await connect(server)).call(...line.split(' '))).toBe('OK');
  await server.stop();
  expect(server.refusal).toMatch(reason);
  expect(await server.exited).toBe(0);
});

test('a crash fails the test that has borrowed the server', async () => {
  const server = await borrowTessera();
  process.kill(server.pid, 'SIGKILL');
  await expect(server.stop()).rejects.toThrow('ended with SIGKILL');
});

test('an idle server and its directory end with the process of the pool', async () => {
  const program = `
    const server = await (await import('${import.meta.resolve('./server-pool.ts')}')).borrowTessera();
    await server.stop();
    process.stdout.write(JSON.stringify([server.pid, server.dir, server.refusal]), () => process.kill(process.pid));`;
  const run = promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program]);
  const { stdout } = await run.catch((error: { stdout: string }) => error);
  const [pid, dir, refusal] = JSON.parse(stdout) as [number, string, null];
  await until('the server has ended', () => !isAlive(pid));
  expect([refusal, existsSync(dir)]).toEqual([null, false]);
});
