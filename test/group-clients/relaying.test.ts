/** Clients that know no group, at a replica with several front doors and at a witness with Node's sockets. */
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { askGroup } from '../../src/cli/group/ask-group.ts';
import { overtakingCount, say } from '../forward/support.ts';
import { ask, claimPorts, nameOf, never, startMember } from '../group/members.ts';
import { claimPort } from '../support/free-port.ts';
import { ask as askOverHttp } from '../support/http-request.ts';
import { isLong, longOnly, sized } from '../support/long-run.ts';
import { encodeCommand, type RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { until } from '../support/until.ts';
import { blockedCount, lead, next, open } from './support.ts';

const password = 'secret';
let servers: Server[] = [];
let [primary, replica, witness]: Server[] = [];
let httpPort: number;
let direct: RespClient;

async function logIn(server: Server, ...login: string[]): Promise<RespClient> {
  const client = await open(server);
  await client.call('AUTH', ...(login.length === 0 ? [password] : login));
  return client;
}

const untilBlocked = (count: number) => until(`${count} clients are blocked`, async () => await blockedCount(primary!) === count);
/** Returns the bytes of replies that a member keeps for the client called `slow`. */
const waitingOn = async (server: Server): Promise<number> => Number(/name=slow .*omem=(\d+)/.exec(String(await ask(server, 'CLIENT', 'LIST')))?.[1]);

beforeAll(async () => {
  httpPort = await claimPort();
  const ports = await claimPorts(3);
  const config = { ...never, requirepass: password };
  const witnessConfig = { witness: 'yes', 'http-port': String(httpPort), 'socket-driver': 'node', databases: '32' };
  [primary, replica, witness] = servers = await Promise.all([
    startMember(ports[0]!, ports, { ...config, 'io-threads': '2' }),
    startMember(ports[1]!, ports, { ...config, 'io-threads': '2' }, { shards: 1 }),
    startMember(ports[2]!, ports, { ...config, ...witnessConfig }, { shards: 1, tls: true, unixSocket: true }),
  ]);
  await lead(primary!, servers);
});

afterAll(() => Promise.all(servers.map((server) => server.kill())));

beforeEach(async () => {
  direct = await logIn(primary!);
  await direct.call('FLUSHALL');
});

describe.each<[string, number]>([['replica', 1], ...longOnly<[string, number]>(['witness', 2])])('a %s', (_, index) => {
  let entry: Server;
  let client: RespClient;

  beforeEach(async () => {
    entry = servers[index]!;
    client = await logIn(entry);
  });

  test.each([2, 3])('answers a pipeline as the primary does, in RESP%i', async (resp) => {
    const lines = [
      'SET a 1', 'INCR a', 'PING', 'HSET h f v', 'HGETALL h', 'NOSUCH x', 'GET', 'LPUSH a x', 'MSET b 1 c 2', 'MGET a b none', 'SELECT 3', 'DBSIZE', 'ZADD z 1.5 m',
      'ZSCORE z m', 'SELECT 99', 'KEYS *', 'SELECT 0', 'EVAL return(redis.call("INCR",KEYS[1])) 1 a', 'BLPOP none 0.01', 'ECHO x', 'WAIT 1 0', 'PUBLISH ch m',
      'MULTI', 'INCR a', 'PING', 'LPUSH a x', 'EXEC', 'MULTI', 'GET', 'SET a 0', 'EXEC', 'MULTI', 'SET a 0', 'DISCARD', 'MULTI', 'EXEC', 'EXEC',
      'MULTI', 'SELECT 5', 'SET in 5', 'SELECT 99', 'EXEC', 'GET in', 'SELECT 0', 'GET in', 'WATCH a', 'INCR a', 'MULTI', 'EXEC', 'WATCH a', 'INCR a', 'UNWATCH', 'WATCH b',
      'MULTI', 'INCR a', 'EXEC IFEQ b 1 NX none', 'MULTI', 'INCR a', 'EXEC IFNE b 1', 'MULTI', 'EXEC XX none', 'MULTI', 'INCR a', 'EXEC SOON b', 'MULTI', 'PING', 'EXEC NX b',
      'MULTI', 'GET a', 'EXEC', 'HIMPORT PREPARE set f g', 'HIMPORT SET i set 1 2', 'HGET i g', 'UNSUBSCRIBE', 'FUNCTION LIST', 'PUBSUB NUMPAT', 'FLUSHALL',
    ];
    await Promise.all([client, direct].map((each) => each.call('HELLO', resp)));
    expect(await say(client, ...lines)).toEqual(await say(direct, ...lines));
  });

  test('keeps a long pipeline in order', async () => {
    const replies = await client.pipeline(Array.from({ length: 3000 }, (__, i) => (i % 500 === 0 ? ['ECHO', i] : ['RPUSH', 'list', i])));
    expect(replies.map(Number)).toEqual(Array.from({ length: 3000 }, (__, i) => (i % 500 === 0 ? i : i - Math.floor(i / 500))));
  });

  test('answers INFO and CONFIG itself, and takes neither into a transaction for the primary', async () => {
    expect(String(await client.call('INFO', 'server'))).toContain(`tcp_port:${entry.address.port}`);
    expect(await say(client, 'MULTI', 'CONFIG GET port', 'EXEC')).toEqual(['+OK', '+QUEUED', expect.stringContaining(String(entry.address.port))]);
    expect((await say(client, 'MULTI', 'SET a 1', 'CONFIG SET timeout 5', 'EXEC', 'GET a')).slice(3)).toEqual([expect.stringMatching(/^-EXECABORT .* cannot have 'config\|set'/), '$-1']);
  });

  test('fails a transaction whose watched key another client has changed', async () => {
    await say(client, 'WATCH a', 'INFO');
    await direct.call('SET', 'a', 1);
    expect(await say(client, 'MULTI', 'SET a 2', 'EXEC', 'MULTI', 'INCR a', 'EXEC')).toEqual(['+OK', '+QUEUED', '*-1', '+OK', '+QUEUED', '*1 :2']);
  });

  test('leaves out the replies that CLIENT REPLY does not want', async () => {
    client.write('CLIENT REPLY SKIP\r\nINCR n\r\nINCR n\r\nCLIENT REPLY OFF\r\nINCR n\r\nMULTI\r\nINCR n\r\nEXEC\r\nCLIENT REPLY ON\r\nINCR n\r\n');
    expect([await next(client), await next(client), await next(client)]).toEqual([':2', '+OK', ':5']);
  });

  test('blocks a client until it is served, unblocked or gone', async () => {
    const id = Number(await client.call('CLIENT', 'ID'));
    client.write('BLPOP list 0\r\nBLPOP list 0\r\nBLPOP list 0\r\n');
    await untilBlocked(1);
    await direct.call('RPUSH', 'list', 'x');
    expect(await next(client)).toBe('*2 $4 list $1 x');
    await untilBlocked(1);
    expect(await ask(entry, 'CLIENT', 'UNBLOCK', id, 'ERROR')).toBe(1);
    expect(await next(client)).toMatch(/^-UNBLOCKED/);
    await untilBlocked(1);
    client.close();
    await untilBlocked(0);
  });

  test('passes on all of a pipeline whose client has closed at once', async () => {
    for (let round = 0; round < sized(2, 5); round++) {
      const sender = await logIn(entry);
      await direct.call('DEL', 'sent');
      sender.write('INCR sent\r\n'.repeat(300));
      sender.close();
      await until('all is executed', async () => await direct.call('GET', 'sent') === '300');
      expect(await client.call('GET', 'sent')).toBe('300');
    }
  });

  test.each(['closed', 'killed'])('lets no write of a client that was %s replace a later one', async (ending) => {
    const waitingBytes = async () =>
      Number(/name=sender .*qbuf=(\d+)/.exec(String(await direct.call('CLIENT', 'LIST')))?.[1]);
    const sender = await logIn(entry);
    const [id] = await sender.pipeline([['CLIENT', 'ID'], ['CLIENT', 'SETNAME', 'sender'], ['GET', 'a']]);
    const keys = ['a', 'b', 'c', 'd'];
    const lines = [['EVAL', 'while true do end', 1, 'slow'], ...keys.map((key) => ['SET', key, 'old'])];
    sender.write(Buffer.concat(lines.map((words) => encodeCommand(words))));
    await until('the writes wait behind the script', async () => (await waitingBytes()) > 0);
    const before = await waitingBytes();
    if (ending === 'closed') sender.close();
    else await client.call('CLIENT', 'KILL', 'ID', Number(id));
    await until('the primary has been told', async () => (await waitingBytes()) > before);
    const later = direct.pipeline(keys.map((key) => ['SET', key, 'new']));
    await (await logIn(primary!)).call('SCRIPT', 'KILL');
    await later;
    await until('all is executed', async () => !((await waitingBytes()) > 0));
    expect(await direct.call('MGET', ...keys)).toEqual(keys.map(() => 'new'));
  });

  test.each(['CLIENT KILL USER worker', 'ACL DELUSER worker'])('lets no job go to a worker that %s has ended', async (ending) => {
    for (let round = 0; round < sized(2, 5); round++) {
      await ask(entry, 'ACL', 'SETUSER', 'worker', 'on', '>word', '~*', '+@all');
      (await logIn(entry, 'worker', 'word')).write('BLPOP jobs 0\r\n');
      await untilBlocked(1);
      expect(await say(client, ending, 'RPUSH jobs job', 'LPOP jobs')).toEqual([':1', ':1', '$3 job']);
    }
  });

  test.each([2, 3])('subscribes as the primary does, in RESP%i', async (resp) => {
    const heard = await Promise.all([client, await logIn(primary!)].map(async (each) => {
      await each.call('HELLO', resp);
      each.write('SET a 1\r\nSUBSCRIBE one two\r\nPSUBSCRIBE t*\r\nSSUBSCRIBE s\r\nPING\r\nGET a\r\n');
      return { each, frames: await Array.fromAsync({ length: 7 }, () => next(each)) };
    }));
    expect(await say(direct, 'PUBLISH two hello', 'SPUBLISH s there')).toEqual([':4', ':2']);
    for (const { each, frames } of heard) {
      frames.push(...await Array.fromAsync({ length: 3 }, () => next(each)));
      each.write('UNSUBSCRIBE\r\nPUNSUBSCRIBE\r\nSUNSUBSCRIBE s other\r\nMGET a\r\nSUBSCRIBE one\r\nRESET\r\n');
      frames.push(...await Array.fromAsync({ length: 8 }, () => next(each)));
    }
    expect(heard[0]!.frames).toEqual(heard[1]!.frames);
    await until('the subscriptions have ended', async () => await direct.call('PUBLISH', 'one', 'x') === 0);
  });

  test('lets no PUBLISH overtake a SUBSCRIBE whose reply was not awaited', async () => {
    expect(await overtakingCount(() => logIn(entry), 'answer')).toBeLessThan(3);
  });

  test('passes on invalidations, also to another client by its id', async () => {
    await client.call('HELLO', 3);
    expect(await say(client, 'CLIENT TRACKING on OPTIN', 'GET a', 'CLIENT CACHING yes', 'GET b')).toEqual(['+OK', '_', '+OK', '_']);
    const [reader, listener] = [await logIn(entry), await logIn(entry)];
    const id = Number(await listener.call('CLIENT', 'ID'));
    expect(await say(reader, 'CLIENT TRACKING on REDIRECT 999999', `CLIENT TRACKING on REDIRECT ${id}`, 'CLIENT GETREDIR', 'GET a')).toEqual([
      '-ERR The client ID you want redirect to does not exist', '+OK', `:${id}`, '$-1',
    ]);
    await listener.call('SUBSCRIBE', '__redis__:invalidate');
    await say(direct, 'SET a 1', 'SET b 1');
    expect(await next(client)).toBe('>2 $10 invalidate *1 $1 b');
    expect(await next(listener)).toBe('*3 $7 message $20 __redis__:invalidate *1 $1 a');
  });

  test('tracks the keys of a transaction that follows CLIENT CACHING, and no others', async () => {
    await say(client, 'HELLO 3', 'CLIENT TRACKING on OPTIN', 'CLIENT CACHING yes', 'MULTI', 'GET b', 'EXEC', 'GET a');
    await say(direct, 'SET a 1', 'SET b 1');
    expect(await next(client)).toBe('>2 $10 invalidate *1 $1 b');
  });

  test('ends CLIENT CACHING with a command that it answers itself', async () => {
    await say(client, 'HELLO 3', 'CLIENT TRACKING on OPTOUT', 'CLIENT CACHING no', 'GET a', 'CLIENT CACHING no', 'PING', 'GET b');
    await say(direct, 'SET a 1', 'SET b 1');
    expect(await next(client)).toBe('>2 $10 invalidate *1 $1 b');
  });

  test('gives a client its own rights, also within scripts', async () => {
    await ask(entry, 'ACL', 'SETUSER', 'app', 'reset', 'on', '>pw', '~app:*', '+get', '+set', '+eval', '+select');
    const app = await logIn(entry, 'app', 'pw');
    expect(await say(app, 'SET app:a 1', 'SET other 1', 'EVAL return(redis.call("SET","other",1)) 0', 'SELECT 1', 'GET app:a', `AUTH ${password}`, 'SET other 1')).toEqual([
      '+OK', expect.stringMatching(/^-NOPERM/), expect.stringMatching(/^-ERR ACL failure/), '+OK', '$-1', '+OK', '+OK',
    ]);
    const late = await logIn(entry, 'app', 'pw');
    await direct.call('ACL', 'SETUSER', 'app', 'off');
    expect(await say(late, 'GET app:a', 'AUTH app pw')).toEqual(['$1 1', expect.stringMatching(/^-WRONGPASS/)]);
    expect(await say(await open(entry), 'GET a')).toEqual([expect.stringMatching(/^-NOAUTH/)]);
  });

  test.runIf(isLong || index === 1)('carries large values, also for a client that reads only when it has sent everything', async () => {
    const value = Buffer.alloc(4 * 1024 * 1024, 'abcdefg');
    client.socket.pause();
    for (let i = 0; i < 4; i++) client.write(Buffer.concat([encodeCommand(['SET', 'big', value]), encodeCommand(['GET', 'big'])]));
    await new Promise((resolve) => { client.socket.write('PING\r\n', resolve); });
    client.socket.resume();
    for (let i = 0; i < 4; i++) {
      expect(await next(client)).toBe('+OK');
      expect((await client.readReply() as Buffer).subarray(10, -2).equals(value)).toBe(true);
    }
  });

  test('takes no more of a large reply from the primary than its client reads', async () => {
    const bytes = 64 * 1024 * 1024;
    await direct.call('SETRANGE', 'piece', bytes / 64 - 1, 'x');
    await client.call('CLIENT', 'SETNAME', 'slow');
    client.socket.pause();
    client.write(`MGET${' piece'.repeat(64)}\r\n`);
    await until('the reply waits at both', async () => await waitingOn(entry) > 0 && await waitingOn(primary!) > 0);
    expect(await waitingOn(entry)).toBeLessThan(bytes / 4);
    let readBytes = 0;
    client.socket.removeAllListeners('data').on('data', ({ length }) => { readBytes += length; }).resume();
    await until('the whole reply has come', () => readBytes > bytes);
  });

  test.each(['GETEX large', 'SET large x NX GET'])('holds back a pipeline of %s for a slow client', async (line) => {
    const [valueBytes, count] = [100_000, 4000];
    await direct.call('SET', 'large', Buffer.alloc(valueBytes));
    await client.call('CLIENT', 'SETNAME', 'slow');
    client.socket.pause();
    client.write(`${line}\r\n`.repeat(count));
    await until('replies wait', async () => await waitingOn(entry) > 0);
    await until('the primary has answered', async () => await waitingOn(primary!) === 0);
    expect(await waitingOn(entry)).toBeLessThan((valueBytes * count) / 10);
    client.socket.destroy();
  });

  test('goes on with a reply behind a message that leaves in one large write', async () => {
    const bytes = 1100 * 1024;
    await client.call('HELLO', 3);
    await say(client, 'SUBSCRIBE ch');
    client.write('BLPOP list 0\r\n');
    await untilBlocked(1);
    for (let i = 0; i < 3; i++) {
      await direct.call('PUBLISH', 'ch', Buffer.alloc(bytes));
      expect((await client.readReply() as Buffer).length).toBeGreaterThan(bytes);
    }
    await direct.call('RPUSH', 'list', 'x');
    expect(await next(client)).toBe('*2 $4 list $1 x');
  });

  test('redirects a client that asks for it', async () => {
    const redirect = `-REDIRECT ${nameOf(primary!)}`;
    expect(await say(client, 'CLIENT CAPA redirect', 'GET a', 'MULTI', 'SET a 1', 'EXEC', 'PING', 'PUBLISH ch m')).toEqual(['+OK', redirect, '+OK', '+QUEUED', redirect, '+PONG', ':0']);
  });

  test('reads after READONLY from its own data if it has any, and still passes writes on', async () => {
    expect(await say(client, 'READONLY', 'SET a 1')).toEqual(['+OK', '+OK']);
    await direct.call('CONFIG', 'RESETSTAT');
    expect(await say(client, 'GET a', 'READWRITE', 'GET a')).toEqual(['$1 1', '+OK', '$1 1']);
    expect(String(await direct.call('INFO', 'commandstats'))).toContain(`cmdstat_get:calls=${entry === replica ? 1 : 2},`);
  });

  test('answers as a Sentinel', async () => {
    const port = String(primary!.address.port);
    expect(await client.call('SENTINEL', 'get-master-addr-by-name', 'mymaster')).toEqual(['127.0.0.1', port]);
    expect(await client.call('SENTINEL', 'MASTERS')).toEqual([expect.arrayContaining(['mymaster', port, 'master'])]);
    expect(await client.call('SENTINEL', 'REPLICAS', 'mymaster')).toEqual([expect.arrayContaining([String(replica!.address.port), 'slave'])]);
    expect(await client.call('SENTINEL', 'SENTINELS', 'mymaster')).toHaveLength(2);
    expect(await say(direct, 'MULTI', 'SENTINEL MASTERS', 'DISCARD')).toEqual(['+OK', '+QUEUED', '+OK']);
    expect(await say(client, 'SENTINEL get-master-addr-by-name other', 'SENTINEL MASTER other', 'SENTINEL MASTER', 'SENTINEL MONITOR x', 'SUBSCRIBE +switch-master', 'SUBSCRIBE news')).toEqual([
      '*-1', '-ERR No such master with that name', expect.stringMatching(/^-ERR wrong number/), expect.stringMatching(/^-ERR unknown subcommand/),
      '*3 $9 subscribe $14 +switch-master :1', expect.stringMatching(/^-ERR A connection that listens/),
    ]);
  });

  test("has Sentinel's ids, quorum and figures", async () => {
    const id = String(await direct.call('SENTINEL', 'MYID'));
    expect(String(await direct.call('INFO', 'server'))).toContain(`run_id:${id}\r`);
    expect(await client.call('SENTINEL', 'CKQUORUM', 'mymaster')).toMatch(/^OK 3 usable Sentinels/);
    const link = 'link-pending-commands,0,link-refcount,1,last-ping-sent,0,last-ok-ping-reply,\\d+,' +
      `last-ping-reply,\\d+,down-after-milliseconds,${never['group-timeout']}`;
    const starts = { MASTER: `${id},flags,master`, SENTINELS: `${id},flags,sentinel`, SLAVES: '\\w{40},flags,slave' };
    for (const [word, start] of Object.entries(starts)) {
      expect(String(await client.call('SENTINEL', word, 'mymaster'))).toMatch(new RegExp(`,runid,${start},${link},`));
    }
  });

  test('can present itself as the primary, to the clients for which it acts as one', async () => {
    const roles = async () => (await say(client, 'INFO', 'INFO REPLICATION', 'ROLE', 'HELLO 2'))
      .map((reply) => /\b(?:master|slave|replica)\b/.exec(reply)![0]).join();
    const own = 'slave,slave,slave,replica';
    expect(await roles()).toBe(own);
    await ask(entry, 'CONFIG', 'SET', 'group-present-as-primary', 'yes');
    onTestFinished(async () => void await ask(entry, 'CONFIG', 'SET', 'group-present-as-primary', 'no'));
    expect(await roles()).toBe('master,master,master,master');
    expect(String(await client.call('INFO'))).not.toContain('master_host');
    for (const reply of await say(client, 'INFO ALL', 'INFO everything', 'INFO replication group')) expect(reply).toContain('role:slave');
    expect((await askGroup(entry.address, { login: { user: undefined, password } })).info.get('role')).toBe('slave');
    await say(client, 'READONLY');
    expect(await roles()).toBe(own);
    await say(client, 'READWRITE', 'CLIENT CAPA redirect');
    expect(await roles()).toBe(own);
  });

  test('accepts no link of another member', async () => {
    expect(await say(client, 'CLIENT RELAY m 1 default name 0 2 0 0')).toEqual(['-ERR This node is not the primary of a group']);
  });
});

test('an id names one client at all members', async () => {
  for (const [at, other] of [[replica!, witness!], [primary!, replica!], [witness!, primary!]] as const) {
    const [client, operator] = [await logIn(at), await logIn(other)];
    const id = Number(await client.call('CLIENT', 'ID'));
    client.write('BLPOP list 0\r\n');
    await untilBlocked(1);
    expect(await say(operator, `CLIENT LIST ID ${id}`, `CLIENT UNBLOCK ${id}`)).toEqual([expect.stringContaining(`id=${id} `), ':1']);
    expect(await next(client)).toBe('*-1');
    expect(await say(operator, `CLIENT TRACKING on REDIRECT ${id}`, 'GET a')).toEqual(['+OK', expect.anything()]);
    await client.call('SUBSCRIBE', '__redis__:invalidate');
    await direct.call('INCR', 'a');
    expect(await next(client)).toBe('*3 $7 message $20 __redis__:invalidate *1 $1 a');
    expect(await say(operator, `CLIENT KILL ID ${id}`, `CLIENT TRACKING on REDIRECT ${id}`)).toEqual([':1', '-ERR The client ID you want redirect to does not exist']);
    expect([await next(client), await next(client)]).toEqual(['*3 $7 message $20 __redis__:invalidate $-1', 'closed']);
  }
});

describe.each([['the primary', 0], ['another member', 2]])('a pipeline at %s waits for no replica midway', (_, index) => {
  const [ok, queued] = ['+OK', '+QUEUED'];

  test.each<[string, (i: number) => string[], (i: number) => string[]]>([
    ['transactions', () => ['MULTI', 'INCR n', 'EXPIRE n 600', 'EXEC'], (i) => [ok, queued, queued, `*2 :${i + 1} :1`]],
    ['SELECT', () => ['SELECT 0', 'INCR n', 'SELECT 99'], (i) => [ok, `:${i + 1}`, '-ERR DB index is out of range']],
    ['PING and ECHO', () => ['PING', 'INCR n', 'ECHO a'], (i) => ['+PONG', `:${i + 1}`, '$1 a']],
    ['two databases', (i) => [`SELECT ${i % 2}`, 'INCR n'], (i) => [ok, `:${(i >> 1) + 1}`]],
    ['cached reads', () => ['CLIENT CACHING YES', 'MULTI', 'PTTL none', 'EXEC', 'INCR n'], (i) => [ok, ok, queued, '*1 :-2', `:${i + 1}`]],
  ])('with %s', async (name, linesOf, repliesOf) => {
    const client = await logIn(servers[index]!);
    await say(client, 'HELLO 3', name === 'cached reads' ? 'CLIENT TRACKING on OPTIN' : 'PING', 'GET n');
    await direct.call('CONFIG', 'RESETSTAT');
    const units = Array.from({ length: 10 }, (__, i) => i);
    process.kill(replica!.pid, 'SIGSTOP');
    const replies = say(client, ...units.flatMap(linesOf));
    await until('the primary has executed all writes', async () =>
      String(await direct.call('INFO', 'commandstats')).includes('cmdstat_incr:calls=10,'),
    ).finally(() => process.kill(replica!.pid, 'SIGCONT'));
    expect(await replies).toEqual(units.flatMap(repliesOf));
  });
});

test('a client is closed whose SELECT the primary refuses in the middle of a pipeline', async () => {
  const client = await logIn(witness!);
  await say(client, 'GET n');
  expect(await say(client, 'SET n 1', 'SELECT 20')).toEqual(['+OK', '-ERR DB index is out of range']);
  expect(await next(client)).toBe('closed');
});

test('a member shows its subscribers, its caching clients, and the commands that it passes on', async () => {
  const [monitor, client] = [await logIn(witness!), await logIn(witness!)];
  await say(monitor, 'CONFIG RESETSTAT', 'MONITOR');
  await client.call('HELLO', 3, 'SETNAME', 'shown');
  await say(client, 'SET a 1', 'CLIENT TRACKING on BCAST', 'SUBSCRIBE news');
  while (!(await next(monitor)).endsWith('"SET" "a" "1"'));
  expect(await client.call('CLIENT', 'INFO').then(JSON.stringify)).toMatch(/flags=PtB .* sub=1 /);
  await until('INFO shows them', async () => /tracking_clients:1\s+pubsub_clients:1[^]*cmdstat_set:calls=1,/.test(String(await ask(witness!, 'INFO', 'clients', 'commandstats'))));
});

test('a script is killed through any member', async () => {
  const reader = await logIn(replica!);
  await direct.call('FUNCTION', 'LOAD', "#!lua name=spin\nredis.register_function{function_name='spin', callback=function(keys) while keys[1] do end end, flags={'no-writes'}}");
  await until('the replica has the function', async () => (await say(reader, 'READONLY', 'FCALL_RO spin 0'))[1] === '$-1');
  reader.write('FCALL_RO spin 1 k\r\n');
  await until('the function is killed', async () => await ask(witness!, 'FUNCTION', 'KILL') === 'OK');
  expect(await next(reader)).toMatch(/killed by user/);
  expect(await say(await logIn(replica!), 'SCRIPT KILL')).toEqual([expect.stringMatching(/^-NOTBUSY/)]);
});

test('a primary without room for clients still takes the links of members', async () => {
  await direct.call('CONFIG', 'SET', 'maxclients', 1);
  try {
    const turnedAway = await logIn(primary!);
    expect([...await say(turnedAway, 'PING'), await next(turnedAway)]).toEqual(['-ERR max number of clients reached', 'closed']);
    // More than the member has spare links.
    for (const client of await Promise.all(Array.from({ length: 40 }, () => logIn(replica!)))) expect(await client.call('EXISTS', 'a')).toBe(0);
  } finally {
    await direct.call('CONFIG', 'SET', 'maxclients', 1000);
  }
});

test('clients come over TLS, unix sockets and HTTP', async () => {
  for (const transport of ['tls', 'unix'] as const) {
    await say(await open(witness!, transport), `AUTH ${password}`, 'INCR n');
  }
  const { body } = await askOverHttp(httpPort, '/multi-exec', { method: 'POST', headers: { authorization: `Bearer ${password}` }, body: JSON.stringify([['INCR', 'n']]) });
  expect(JSON.parse(body)).toEqual([{ result: 3 }]);
});

test('a link that serves the next client has nothing of the one before', async () => {
  const first = await logIn(witness!);
  await first.call('HELLO', 3, 'SETNAME', 'first');
  await say(first, 'SELECT 2', 'SET a 2', 'WATCH a', 'SET a 3', 'QUIT');
  await first.readToEnd();
  expect(await say(await logIn(witness!), 'GET a', 'MULTI', 'SET b 1', 'EXEC')).toEqual(['$-1', '+OK', '+QUEUED', '*1 +OK']);
});

test('the primary executes nothing more of a link that its member has given up', async () => {
  const link = await logIn(primary!);
  await say(link, 'CLIENT RELAY m 1 default given-up 0 2 0 0');
  expect(await say(link, 'DEBUG SLEEP 0')).toEqual(['+OK']);
  link.write('DEBUG SLEEP 0.5\r\nINFO server\r\nSET late 1\r\n');
  link.close();
  await until('the link is gone', async () => !String(await direct.call('CLIENT', 'LIST')).includes('given-up'));
  expect(await direct.call('GET', 'late')).toBeNull();
});

test('the primary lets only a user with all rights speak for others', async () => {
  await direct.call('ACL', 'SETUSER', 'limited', 'on', '>pw', '+@all', '~app:*');
  const relay = 'CLIENT RELAY m 1 default name 0 2 0 0';
  expect(await say(await open(primary!), relay, 'AUTH limited pw', relay)).toEqual([expect.stringMatching(/^-NOAUTH/), '+OK', expect.stringMatching(/^-NOPERM/)]);
});
