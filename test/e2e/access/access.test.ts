/** Users with few rights: what they are told, what is noted, and what a change of their rules does to them. */
import { hash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { healthOf } from '../../../src/health/health.ts';
import { claimPort } from '../../support/free-port.ts';
import { isLong } from '../../support/long-run.ts';
import { encodeCommand } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { borrowTessera } from '../../support/server-pool.ts';
import { connect, startFromFile, startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const foobar = 'c3ab8ff13720e8ad9047dd39466b3c8974e592c2fa383d4a3960714caef0c4f2';

/** Returns the exclusive or of the lines' SHA-256 digests. */
function digestOf(lines: readonly string[]): string {
  const sum = lines.reduce((all, line) => all ^ BigInt(`0x${hash('sha256', line)}`), 0n);
  return sum.toString(16).padStart(64, '0');
}

describe('users who come and go', () => {
  let server: Server;
  beforeAll(async () => {
    server = await borrowTessera();
  });
  afterAll(() => server.stop());
  beforeEach(async () => {
    const client = await connect(server);
    await client.pipeline([['FLUSHALL'], ['ACL', 'DELUSER', 'joe'], ['ACL', 'LOG', 'RESET'], ['CONFIG', 'RESETSTAT']]);
    client.close();
  });

  test('a user may do what the rules say, and hears what speaks against the rest', async () => {
    const [admin, client] = [await connect(server), await connect(server)];
    const say = async (...words: string[]) => (await client.callRaw(...words)).toString('latin1').trimEnd();
    expect(await admin.call('ACL', 'SETUSER', 'joe', 'on', '>foobar', '~a*', '%R~r*', '+@all', '-@dangerous', '-ping', '+acl|whoami', 'db=0')).toBe('OK');
    expect(await say('AUTH', 'joe', 'wrong')).toBe('-WRONGPASS invalid username-password pair or user is disabled.');
    expect(await say('AUTH', 'joe', 'foobar')).toBe('+OK');
    expect(await say('ACL', 'WHOAMI')).toBe('$3\r\njoe');
    expect(await say('SET', 'a1', 'x')).toBe('+OK');
    expect(await say('MGET', 'a1', 'r1')).toBe('*2\r\n$1\r\nx\r\n$-1');
    expect(await say('SET', 'r1', 'x')).toBe('-NOPERM No permissions to access a key');
    expect(await say('PING')).toBe("-NOPERM User joe has no permissions to run the 'ping' command");
    expect(await say('CONFIG', 'GET', 'port')).toBe("-NOPERM User joe has no permissions to run the 'config|get' command");
    expect(await say('SELECT', '1')).toBe('-NOPERM No permissions to access database');

    expect(await say('MULTI')).toBe('+OK');
    expect(await say('SET', 'a1', 'y')).toBe('+QUEUED');
    expect(await say('SET', 'b', 'y')).toBe('-NOPERM No permissions to access a key');
    expect(await say('EXEC')).toBe('-EXECABORT Transaction discarded because of previous errors.');
    expect(await say('GET', 'a1')).toBe('$1\r\nx');

    expect(await admin.call('ACL', 'DRYRUN', 'joe', 'SELECT', '1')).toBe('User joe has no permissions to access database 1');
    expect(await admin.call('ACL', 'DRYRUN', 'joe', 'GET', 'a1')).toBe('OK');
    const [newest, ...others] = (await admin.call('ACL', 'LOG')) as (string | number)[][];
    const told = Object.fromEntries(Array.from({ length: newest!.length / 2 }, (_, i) => [newest![2 * i], newest![2 * i + 1]]));
    expect(told).toMatchObject({ count: 1, reason: 'key', context: 'multi', object: 'b', username: 'joe' });
    expect(told['client-info']).toMatch(/^id=\d+ addr=127\.0\.0\.1:\d+ .*user=joe/);
    expect(others.map(([, , , reason, , , , object]) => `${reason} ${object}`)).toEqual(['database 1', 'command config|get', 'command ping', 'key r1', 'auth AUTH']);
    expect(await admin.call('INFO', 'stats')).toMatch(/acl_access_denied_auth:1\r\nacl_access_denied_cmd:2\r\nacl_access_denied_key:2\r\n/);
  });

  test('new rules hold at once, and a deleted user is gone', async () => {
    const [admin, client] = [await connect(server), await connect(server)];
    await admin.call('ACL', 'SETUSER', 'joe', 'on', 'nopass', '~*', '+@all');
    expect(await client.call('AUTH', 'joe', '')).toBe('OK');
    expect(await client.call('SET', 'a', '1')).toBe('OK');
    await client.call('MULTI');
    await client.call('SET', 'a', '2');
    await admin.call('ACL', 'SETUSER', 'joe', '-set');
    expect((await client.callRaw('EXEC')).toString()).toBe("-EXECABORT Transaction discarded because of: NOPERM User joe has no permissions to run the 'set' command\r\n");
    expect(await client.call('GET', 'a')).toBe('1');
    expect(await admin.call('ACL', 'DELUSER', 'joe', 'nobody')).toBe(1);
    await until('the connection closes', () => client.closed);
    await admin.call('ACL', 'SETUSER', 'default', '-flushall');
    expect((await admin.callRaw('FLUSHALL')).toString()).toContain('NOPERM');
    await admin.call('ACL', 'SETUSER', 'default', '+flushall');
  });

  test.each([
    [['ACL', 'DELUSER', 'joe'], ':1'], [['ACL', 'SETUSER', 'joe', 'resetchannels'], '+OK'],
  ])('a client that ends its own connection with %j gets the reply first, and executes nothing more', async (words, reply) => {
    const [admin, client] = [await connect(server), await connect(server)];
    await admin.call('ACL', 'SETUSER', 'joe', 'on', 'nopass', '+@all', '~*', '&*');
    await client.pipelineRaw([['HELLO', 3, 'AUTH', 'joe', 'any'], ['SUBSCRIBE', 'news']]);
    client.write(Buffer.concat([encodeCommand(words), encodeCommand(['SET', 'late', 1])]));
    expect(String(await client.readToEnd())).toBe(`${reply}\r\n`);
    expect(await admin.call('EXISTS', 'late')).toBe(0);
  });

  test('who hears what he may not hear any more is closed', async () => {
    const [admin, listener, other] = [await connect(server), await connect(server), await connect(server)];
    await admin.call('ACL', 'SETUSER', 'joe', 'on', 'nopass', '+@all', '&news:*', '&talk');
    for (const client of [listener, other]) await client.call('AUTH', 'joe', '');
    expect((await listener.callRaw('SUBSCRIBE', 'secret')).toString()).toBe('-NOPERM No permissions to access a channel\r\n');
    await listener.call('SUBSCRIBE', 'news:1');
    await other.call('PSUBSCRIBE', 'talk');
    await admin.call('ACL', 'SETUSER', 'joe', 'resetchannels', '&talk');
    await until('the connection closes', () => listener.closed);
    expect(other.closed).toBe(false);
  });

  test('who has a role may do what it allows at the moment', async () => {
    const [admin, client, listener] = [await connect(server), await connect(server), await connect(server)];
    const say = async (...words: string[]) => (await client.callRaw(...words)).toString('latin1').trimEnd();
    expect(await admin.call('ACL', 'SETROLE', 'reader', '~a*', '&news', '+get', '+eval', '+subscribe', '(+set', '~b*', 'db=0)')).toBe('OK');
    expect(await admin.call('ACL', 'SETUSER', 'joe', 'on', 'nopass', '+ping', 'role=reader')).toBe('OK');
    for (const each of [client, listener]) await each.call('AUTH', 'joe', '');
    await listener.call('SUBSCRIBE', 'news');
    expect([await say('SET', 'b', '1'), await say('GET', 'a'), await say('GET', 'b')]).toEqual(['+OK', '$-1', '-NOPERM No permissions to access a key']);
    expect(await say('EVAL', "return {redis.acl_check_cmd('get', 'a'), redis.acl_check_cmd('get', 'c')}", '0')).toBe('*2\r\n:1\r\n$-1');

    expect(await admin.call('ACL', 'SETROLE', 'reader', 'resetkeys', '~c*', 'resetchannels')).toBe('OK');
    await until('who may not hear the channel any more is closed', () => listener.closed);
    expect([await say('GET', 'c'), await say('GET', 'a')]).toEqual(['$-1', '-NOPERM No permissions to access a key']);
    expect(await say('EVAL', "return {redis.acl_check_cmd('get', 'c'), redis.acl_check_cmd('get', 'a')}", '0')).toBe('*2\r\n:1\r\n$-1');

    expect(await admin.call('ACL', 'ROLES')).toEqual(['reader']);
    expect(await admin.call('ACL', 'GETROLE', 'reader')).toEqual([
      'commands', '-@all +get +eval +subscribe', 'keys', '~c*', 'channels', '', 'databases', 'alldbs',
      'selectors', [['commands', '-@all +set', 'keys', '~b*', 'channels', '', 'databases', 'db=0']], 'users', ['joe'],
    ]);
    expect(((await admin.call('ACL', 'GETUSER', 'joe')) as unknown[]).slice(-4)).toEqual(['selectors', [], 'roles', ['reader']]);
    expect(await admin.call('ACL', 'LIST')).toEqual([
      'role reader ~c* resetchannels -@all +get +eval +subscribe (~b* resetchannels db=0 -@all +set)', expect.stringMatching(/^user default /),
      'user joe on nopass sanitize-payload resetchannels -@all +ping role=reader',
    ]);
    const digest = await admin.call('ACL', 'DIGEST');
    expect(digest).toBe(digestOf((await admin.call('ACL', 'LIST')) as string[]));
    await admin.call('ACL', 'SETROLE', 'reader', '+ttl');
    expect(await admin.call('ACL', 'DIGEST')).not.toBe(digest);
    expect((await admin.callRaw('ACL', 'GETROLE', 'none')).toString()).toBe('$-1\r\n');
    expect((await admin.callRaw('ACL', 'DELROLE', 'none', 'reader')).toString()).toBe("-ERR Role 'reader' is assigned to one or more users. Remove it from them first.\r\n");
    expect(await admin.call('ACL', 'SETUSER', 'joe', 'resetroles')).toBe('OK');
    expect(await say('GET', 'c')).toBe("-NOPERM User joe has no permissions to run the 'get' command");
    expect(await admin.call('ACL', 'DELROLE', 'none', 'reader')).toBe(1);
  });

  test('scripts may do what their caller may do', async () => {
    const [admin, client] = [await connect(server), await connect(server)];
    const say = async (...words: string[]) => (await client.callRaw(...words)).toString('latin1').trimEnd();
    await admin.call('ACL', 'SETUSER', 'joe', 'on', 'nopass', '~a*', '+eval', '+get', '+set', '+multi', '+exec');
    await client.call('AUTH', 'joe', '');
    const evaluate = async (text: string) => await say('EVAL', `return ${text}`, '0');
    expect(await evaluate("redis.call('set', 'a', '1')")).toBe('+OK');
    expect(await evaluate("redis.call('set', 'b', '1')")).toMatch(/^-ERR ACL failure in script: No permissions to access a key script: /);
    expect(await evaluate("redis.pcall('del', 'a')['err']")).toBe("$79\r\nERR ACL failure in script: User joe has no permissions to run the 'del' command");
    expect(await evaluate("{redis.acl_check_cmd('get', 'a'), redis.acl_check_cmd('get', 'b'), redis.acl_check_cmd('del', 'a')}")).toBe('*3\r\n:1\r\n$-1\r\n$-1');
    await admin.call('ACL', 'SETUSER', 'joe', '~b');
    expect(await evaluate("redis.call('set', 'b', '1')")).toBe('+OK');
    await client.call('MULTI');
    await client.call('EVAL', "return redis.call('get', 'c')", '0');
    expect(await say('EXEC')).toContain('ACL failure in script');
    await client.call('RESET');
    expect(await evaluate("redis.call('del', 'a')")).toBe(':1');
  });
});

test('users are kept in the configuration file', async () => {
  const directory = makeTempDir('users');
  const path = join(directory, 'redis.conf');
  const port = await claimPort();
  writeFileSync(path, `port ${port}\nbind 127.0.0.1\nuser joe on #${foobar} ~a* +get\nrequirepass secret\n`);
  const start = async () => await startFromFile(path, port, '--dir', directory);
  const first = await start();
  const client = await connect(first);
  expect(await client.call('AUTH', 'joe', 'foobar')).toBe('OK');
  expect(await client.call('AUTH', 'secret')).toBe('OK');
  await client.call('ACL', 'SETUSER', 'ann', 'on', '+ping');
  await client.call('ACL', 'DELUSER', 'joe');
  expect(await client.call('CONFIG', 'REWRITE')).toBe('OK');
  await first.stop();
  expect(readFileSync(path, 'utf8')).not.toContain('user joe');
  const second = await start();
  const again = await connect(second);
  await again.call('AUTH', 'secret');
  expect(await again.call('ACL', 'USERS')).toEqual(['ann', 'default']);
  await second.stop();
});

test.runIf(isLong)('passwords may be any bytes', async () => {
  const password = Buffer.from('caf\xe9 \x80\0"', 'latin1');
  const directory = makeTempDir('passwords');
  const path = join(directory, 'redis.conf');
  const port = await claimPort();
  writeFileSync(path, `port ${port}\nbind 127.0.0.1\n`);
  const start = async () => await startFromFile(path, port, '--dir', directory, '--repl-diskless-sync-delay', '0');
  const primary = await start();
  const client = await connect(primary);
  expect(await client.call('CONFIG', 'SET', 'requirepass', password, 'masterauth', password)).toBe('OK');
  expect(await client.call('CONFIG', 'REWRITE')).toBe('OK');
  await primary.stop();
  const again = await start();
  const other = await connect(again);
  expect(await other.call('AUTH', password)).toBe('OK');
  expect((await other.callRaw('CONFIG', 'GET', 'masterauth')).toString('latin1')).toBe(`*2\r\n$10\r\nmasterauth\r\n$${password.length}\r\n${password.toString('latin1')}\r\n`);
  await other.call('SET', 'a', '1');

  const replica = await startTessera();
  const reader = await connect(replica);
  await reader.call('CONFIG', 'SET', 'masterauth', password);
  await reader.call('REPLICAOF', '127.0.0.1', `${port}`);
  await until('the replica has the data', async () => await reader.call('GET', 'a') === '1');
  await replica.stop();
  await again.stop();
});

test('an ACL file without a password for default leaves that of requirepass in force', async () => {
  const path = join(makeTempDir('users'), 'users.acl');
  writeFileSync(path, '');
  const server = await startTessera({ shards: 1, config: { aclfile: path, requirepass: 'secret' } });
  const client = await connect(server);
  const expectClosed = async () => expect(String(await (await connect(server)).callRaw('PING'))).toMatch(/^-NOAUTH/);
  await expectClosed();
  for (const text of ['user default on >other ~* +@all\n', 'user app on >other +@read\n']) {
    await client.call('AUTH', 'secret');
    writeFileSync(path, text);
    expect(await client.call('ACL', 'LOAD')).toBe('OK');
    await expectClosed();
  }
  expect(await client.call('AUTH', 'secret')).toBe('OK');
  await client.call('ACL', 'SETUSER', 'default', 'nopass');
  const { problems } = healthOf({ info: String(await client.call('INFO')) });
  expect(problems.map(({ code }) => code)).toContain('password-ignored');
});

test('users are kept in an ACL file as people save it', async () => {
  const path = join(makeTempDir('users'), 'users.acl');
  writeFileSync(path, `\uFEFFUser default on nopass ~* &* +@all\r\n\r\nuser joe  on\t>foobar ~caf\u00e9* +@read\r\n`);
  const server = await startTessera({ config: { aclfile: path } });
  const client = await connect(server);
  expect(await client.call('ACL', 'USERS')).toEqual(['default', 'joe']);
  expect(await client.call('ACL', 'DRYRUN', 'joe', 'GET', 'caf\u00e9s')).toBe('OK');
  await client.call('ACL', 'SETUSER', 'ann', 'on', '+ping');
  expect(await client.call('ACL', 'SAVE')).toBe('OK');
  expect(readFileSync(path, 'utf8').split('\n')).toEqual([
    'user ann on sanitize-payload resetchannels -@all +ping', 'user default on nopass sanitize-payload ~* &* +@all',
    `user joe on sanitize-payload #${foobar} ~caf\u00e9* resetchannels -@all +@read`, '',
  ]);
  writeFileSync(path, 'user joe +nosuch\nnonsense\n');
  expect((await client.callRaw('ACL', 'LOAD')).toString('utf8')).toBe(
    `-ERR ${path}:1: Error in the rule '+nosuch': Unknown command or category name in ACL. ${path}:2 should start with user keyword followed by the username. ` +
    'WARNING: ACL errors detected, no change to the previously active ACL rules was performed\r\n',
  );
  expect(await client.call('ACL', 'USERS')).toEqual(['ann', 'default', 'joe']);
  await server.stop();
});
