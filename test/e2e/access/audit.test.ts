/** The audit log, and the lines in the server's log for destructive and administrative commands. */
import { execFileSync } from 'node:child_process';
import { closeSync, constants, existsSync, openSync, readFileSync, readSync, renameSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { changeCommands } from '../../../src/audit/changes.ts';
import { fullNames } from '../../../src/commands/table/table.ts';
import { fieldsOf } from '../../../src/health/info-fields.ts';
import { say } from '../../forward/support.ts';
import { lead } from '../../group-clients/support.ts';
import { claimPorts, killMembers, never, startMember } from '../../group/members.ts';
import { run, times } from '../../move/support.ts';
import { claimPort } from '../../support/free-port.ts';
import { ask } from '../../support/http-request.ts';
import { firstFrame } from '../../support/live-frames.ts';
import { isLong, longOnly } from '../../support/long-run.ts';
import { encodeCommand, type RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const addressOf = ({ socket }: RespClient): string => `127.0.0.1:${socket.localPort}`;
const parsed = (text: string): any[] => text.split('\n').slice(0, -1).map((line) => JSON.parse(line));
const brief = ({ user, event, command, db, keys, names, reason, object, context }: any): string =>
  [user, event === 'command' ? undefined : event, command, db || undefined, keys, names, reason, object, context].flat().filter(Boolean).join(' ');
const logs = (server: Server, text: string): Promise<unknown> => until(`the log has ${text}`, () => server.log.includes(text));
let markCount = 0;

/** Resolves with the lines of the audit log since the last call. A command that is always logged marks their end. */
async function newLines(server: Server): Promise<any[]> {
  const [client, mark] = [await connect(server), `mark${markCount++}`];
  await client.call('ACL', 'DELROLE', mark);
  client.close();
  const lines = await until('the mark is written', () => {
    const text = readFileSync(join(server.dir, 'audit.log'), 'utf8');
    return text.includes(mark) && text.endsWith('\n') && parsed(text).slice(0, -1);
  });
  return lines.slice(lines.findLastIndex(({ command }) => command === 'acl|delrole') + 1);
}

test('the changes that are always logged are commands', () => {
  expect(Object.keys(changeCommands).filter((name) => !fullNames.includes(name))).toEqual([]);
});

describe.each([...longOnly('1'), '2'])('with io-threads %s', (doors) => {
  let server: Server, admin: RespClient, ann: RespClient;
  const select = (rules: string): Promise<unknown> => run(admin, [['CONFIG', 'SET', 'audit-commands', rules]]).then(() => newLines(server));

  beforeAll(async () => {
    server = await startTessera({ shards: 2, config: { 'io-threads': doors, 'audit-log': 'audit.log', loglevel: 'notice' } });
    admin = await connect(server);
    await run(admin, ['ACL SETUSER ann on >SECRET ~a* +@all -keys']);
  });
  beforeEach(async () => {
    ann = await connect(server);
    await run(ann, ['AUTH ann SECRET', 'CLIENT SETNAME job']);
  });
  afterAll(() => server.stop());

  test('it has the selected commands and keys once each, also from transactions and scripts', async () => {
    await select('+del +sunionstore +flushdb %W~a:* (+get db=1)');
    await admin.call('CLIENT', 'PAUSE', 50, 'WRITE');
    await say(ann, 'DEL a:1 ab a:2', 'DEL ab', 'SET a:1 v', 'GET a:1', 'SUNIONSTORE a:to a:from', 'FLUSHDB', 'MULTI', 'DEL a:never', 'DISCARD',
      'MULTI', 'DEL a:3', 'SELECT 1', 'GET ab', "EVAL redis.call('del','a:4') 0", 'EXEC', 'RESET', "EVAL redis.call('del',KEYS[1]) 1 a:5", 'QUIT');
    const lines = await newLines(server);
    expect(lines.map(brief)).toEqual([
      'ann del a:1 a:2', 'ann sunionstore a:to', 'ann flushdb', 'ann del a:3 multi', 'ann get 1 ab multi', 'ann del 1 a:4 script',
      'default del a:5 script',
    ]);
    expect(lines[5]).toMatchObject({ client: lines[0].client, name: 'job', time: expect.stringMatching(/^20.*Z$/) });
  });

  test('it has logins and refusals', async () => {
    await select('');
    await say(ann, 'AUTH ann wrong', 'AUTH SECRET ann', 'HELLO 2 AUTH ann SECRET', 'GET b', 'KEYS *', "EVAL redis.call('get','c') 0");
    await admin.call('CONFIG', 'SET', 'requirepass', 'SECRET');
    await (await connect(server)).call('GET', 'a');
    await admin.call('CONFIG', 'SET', 'requirepass', '');
    const lines = await newLines(server);
    expect(lines.map(brief)).toEqual([
      'ann login-failed', 'login-failed', 'ann login', 'ann refused get key b', 'ann refused keys command keys', 'ann refused get key c script',
      'default config|set requirepass', 'default refused get noauth', 'default config|set requirepass',
    ]);
    expect(lines[0].client).toBe(addressOf(ann));
  });

  test('it has no values and no secrets, every key of a long command, and names as text', async () => {
    await select('+@all');
    const keys = times(600, (i) => `a${i}`);
    await ann.pipeline([['DEL', ...keys], ['HSET', Buffer.from('a\n=1 \t2"\xFF\xC3\xA9', 'latin1'), 'SECRET', 'SECRET']]);
    await say(admin, 'CONFIG SET hz masterauth SECRET x', 'ACL SETUSER >SECRET', 'EVAL return(1)--SECRET 0 SECRET', 'ECHO SECRET', 'SECRET');
    expect((await newLines(server)).flatMap((line) => line.keys)).toEqual([...keys, String.raw`a\x0a=1 \x092"\xffé`]);
    expect(readFileSync(join(server.dir, 'audit.log'), 'utf8') + server.log).not.toContain('SECRET');
  });

  test('wrong rules change nothing, and clients cannot choose the file', async () => {
    await select('+del');
    for (const rules of ['+nosuch', '(+get', '>password', '+publish &news']) {
      expect(String(await admin.callRaw('CONFIG', 'SET', 'audit-commands', rules))).toMatch(/^-ERR.* in audit-commands/);
    }
    expect(await say(admin, 'CONFIG SET audit-log other', 'DEL k')).toEqual([expect.stringContaining('protected'), ':0']);
    expect((await newLines(server)).map(brief).at(-1)).toBe('default del k');
  });

  test('the server\'s log names who has made a change, though the client is gone at once', async () => {
    const by = `by user ann at ${addressOf(ann)} (job)`;
    await run(ann, [
      'SELECT 2', "EVAL redis.call('flushdb') 0", 'MULTI', 'SWAPDB 3 4', 'EXEC', 'ACL SETROLE reader +get', 'REPLICAOF NO ONE',
      ['FUNCTION', 'LOAD', "#!lua name=lib\nredis.register_function('f', function() end)"],
    ]);
    await say(ann, 'FUNCTION DELETE absent', 'ACL DELUSER default');
    ann.socket.write(encodeCommand(['FLUSHALL']), () => ann.socket.destroy());
    for (const text of ['FLUSHDB of database 2', 'SWAPDB 3 4', 'ACL SETROLE reader', 'REPLICAOF NO ONE', 'FUNCTION LOAD lib', 'FLUSHALL']) {
      await logs(server, `${text} ${by}`);
    }
    expect(server.log).not.toMatch(/FUNCTION DELETE|DELUSER/);
  });

  test('the server\'s log names the user at the time of a change, though another logs in right behind it', async () => {
    await say(ann, 'SWAPDB 5 6', 'RESET', 'SWAPDB 5 7', 'AUTH ann SECRET', 'SWAPDB 5 8', 'RESET', 'SWAPDB 5 9', 'AUTH ann SECRET');
    await until('all are logged', () => server.log.match(/SWAPDB 5 .* at /g)?.length === 4);
    expect(server.log.match(/(?<=SWAPDB 5 )\d by user \w+/g)!.toSorted())
      .toEqual(['6 by user ann', '7 by user default', '8 by user ann', '9 by user default']);
  });
});

describe('a server that starts without an audit log', () => {
  let server: Server, client: RespClient, httpPort: number;
  const info = async (name: string): Promise<string> => fieldsOf(String(await client.call('INFO', 'audit'))).get(`audit_${name}`)!;
  /** Causes 10,000 lines, which are more than the queue holds. */
  const flood = (): Promise<void> => run(client, [['EVAL', "for i = 1, 10000 do redis.call('del', KEYS[1]) end", 1, 'k'.repeat(1000)]]);

  beforeAll(async () => {
    httpPort = await claimPort();
    server = await startTessera({ shards: 1, config: { 'enable-protected-configs': 'yes', 'http-port': String(httpPort), loglevel: 'notice' } });
    client = await connect(server);
  });
  afterAll(() => server.kill());

  test('the page has changes as events, for those who may see ACL LOG', async () => {
    await run(client, ['ACL SETUSER viewer on >pw +info', 'FT.CREATE idx SCHEMA t TAG', 'FLUSHDB']);
    expect((await firstFrame(httpPort)).changes.map(({ text }: any) => text))
      .toEqual(['FLUSHDB of database 0', 'FT.CREATE idx', 'ACL SETUSER viewer'].map((text) => `${text} by user default at ${addressOf(client)}.`));
    expect(await firstFrame(httpPort, undefined, 'viewer:pw')).not.toHaveProperty('changes');
  });

  test('a file goes on behind a torn line, and is opened anew after a rotation', async () => {
    const path = join(server.dir, 'audit.log');
    writeFileSync(path, '{"torn');
    expect(await say(client, 'CONFIG SET audit-log no/such')).toEqual([expect.stringContaining('No such file or directory')]);
    await run(client, ['CONFIG SET audit-log audit.log', 'DEL old']);
    await until('it is written', () => /^\{"torn\n\{.*"old"/.test(readFileSync(path, 'utf8')));
    renameSync(path, `${path}.1`);
    process.kill(server.pid, 'SIGHUP');
    await until('there is a new file', () => existsSync(path));
    await client.call('DEL', 'new');
    expect((await newLines(server)).map(brief)).toEqual(['default del new']);
  });

  test('a file that takes nothing stops no client, and each line is either written or counted', async () => {
    const path = join(server.dir, 'pipe');
    execFileSync('mkfifo', [path]);
    await run(client, ['CONFIG SET audit-log pipe']);
    await flood();
    await flood();
    expect(await info('status')).toBe('losing');
    const lostCount = Number(await info('lost_lines'));
    expect((await ask(httpPort, '/metrics')).body).toContain(`tessera_audit_lost_lines_total ${lostCount}\n`);
    const [pipe, bytes] = [openSync(path, constants.O_RDONLY | constants.O_NONBLOCK), Buffer.alloc(2 ** 20)];
    // The rest goes to a plain file, which is quicker.
    unlinkSync(path);
    await until('the loss is told', () => existsSync(path) && /"lost","count":\d{3,}\}\n$/.test(readFileSync(path, 'utf8')));
    await client.call('CONFIG', 'SET', 'audit-log', '');
    const lines = [...parsed(bytes.toString('utf8', 0, readSync(pipe, bytes))), ...parsed(readFileSync(path, 'utf8'))];
    closeSync(pipe);
    expect(lines.reduce((sum, { command, count = 0 }) => sum + (command === 'del' ? 1 : count), 0)).toBe(20_000);
  });

  test.runIf(existsSync('/dev/full'))('a full disk is reported, and its lines are written once there is room', async () => {
    const path = join(server.dir, 'full');
    symlinkSync('/dev/full', path);
    await run(client, ['CONFIG SET audit-log full', 'DEL kept']);
    await firstFrame(httpPort, ({ problems }) => problems.some(({ code }: any) => code === 'audit-failing'));
    expect(await info('error')).toBe('No space left on device');
    unlinkSync(path);
    await until('it works again', async () => await info('error') === '');
    expect(readFileSync(path, 'utf8')).toContain('"kept"');
  });

  test('a flood is summed up and hides no other change, and a shutdown loses nothing', async () => {
    await run(client, ['CONFIG SET audit-log last', ...times(200, () => 'SWAPDB 1 2'), 'FLUSHALL']);
    await server.stop();
    expect(server.log.match(/SWAPDB 1 2 by/g)).toHaveLength(10);
    expect(server.log).toContain('190 more SWAPDB within 10 s by user default at 127.0.0.1:');
    expect(server.log).toContain('FLUSHALL by user default');
    expect(parsed(readFileSync(join(server.dir, 'last'), 'utf8'))).toHaveLength(201);
  });
});

describe.runIf(isLong)('in a group', () => {
  afterAll(killMembers);

  test('the primary names the real client of another member', async () => {
    const ports = await claimPorts(2);
    const config = { ...never, 'audit-log': 'audit.log', loglevel: 'notice' };
    const [primary, replica] = await Promise.all(ports.map((port) => startMember(port, ports, config, { shards: 1 }))) as [Server, Server];
    await lead(primary, [primary, replica]);
    const ann = await connect(replica);
    await run(ann, ['ACL SETUSER ann on >pw ~* +@all', 'AUTH ann pw', 'CLIENT SETNAME job', 'DEL a', "EVAL redis.call('del','b') 0"]);
    await run(ann, ['FLUSHALL']);
    const ofAnn = async (server: Server): Promise<any[]> => (await newLines(server)).filter(({ client }) => client === addressOf(ann));
    const real = { user: 'ann', name: 'job', via: expect.any(String) };
    expect(await ofAnn(primary)).toMatchObject([{ ...real, keys: ['a'] }, { ...real, keys: ['b'] }, { ...real, command: 'flushall' }]);
    expect(await ofAnn(replica)).toMatchObject([{ names: ['ann'] }, { event: 'login' }, { keys: ['a'], forwarded: true }, { forwarded: true }]);
    await logs(primary, `FLUSHALL by user ann at ${addressOf(ann)} (job)`);
    await logs(replica, `ACL SETUSER ann by user default at ${addressOf(ann)}`);
    expect(replica.log).not.toContain('FLUSHALL');
  });
});
