/** Clients that know no cluster, at a node with one front door and at a node with several. Keys `b`, `c` and `a` are on the first, second and third node. */
import { hash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { slotOfKey } from '../../src/base/slot-of-key.ts';
import { claimPort } from '../support/free-port.ts';
import { ask } from '../support/http-request.ts';
import { longOnly } from '../support/long-run.ts';
import { CLOSED, encodeCommand, type RespClient } from '../support/resp-client.ts';
import { until } from '../support/until.ts';
import { blockedCount, join, type Member, openSlot, password, plainClient, say, startMember, succeed } from './support.ts';

let members: Member[];
let third: Member;
let httpPort: number;

beforeAll(async () => {
  httpPort = await claimPort();
  members = await Promise.all([startMember({ 'http-port': String(httpPort) }), startMember({ 'io-threads': '3' }), startMember()]);
  third = members[2]!;
  await join(members);
});

afterAll(() => Promise.all(members.map(({ server }) => server.kill())));

const everywhere = (...words: string[]) => Promise.all(members.map(({ own }) => own.call(...words)));
const keysOf = (count: number): string[] => Array.from({ length: count }, (_, i) => `key:${i}`);
/** Returns a call of a script that writes a key which it has not declared. */
const write = (key: string): string => `EVAL return(redis.call('SET','${key}',1)) 1 {a}mine`;

async function post(path: string, body: unknown): Promise<unknown> {
  return JSON.parse((await ask(httpPort, path, { method: 'POST', headers: { authorization: `Bearer ${password}` }, body: JSON.stringify(body) })).body);
}

type Entry = [doors: string, index: number, localKey: string];

describe.each<Entry>([
  ...longOnly<Entry>(['one door', 0, 'b']),
  ['several doors', 1, 'c'],
])('a node with %s', (_, index, local) => {
  let entry: Member;
  let client: RespClient;

  beforeEach(async () => {
    entry = members[index]!;
    client = await plainClient(entry);
    await everywhere('FLUSHALL');
    return () => client.close();
  });

  async function block(line: string, on = third): Promise<void> {
    client.write(encodeCommand(line.split(' ')));
    await until('the client is blocked', async () => await blockedCount(on) === 1);
  }

  const next = async (): Promise<string> => String(await client.readReply()).replaceAll('\r\n', ' ').trim();

  test.each([
    ['closed', 'SET a old', 'SET a new'],
    ['killed', 'MSET a old b old', 'MULTI; SET a new; EXEC'],
    ['closed', 'MULTI; SET a old; EXEC', 'MSET a new b new'],
    ['closed', 'SET a older; SET b old; SET a old', 'SET a new'],
  ])('a client that was %s behind "%s" does not undo a later "%s"', async (ending, old, later) => {
    const [again, other] = [await plainClient(entry), await plainClient(entry)];
    const id = Number(await client.call('CLIENT', 'ID'));
    await succeed(third.own, 'CLIENT', 'PAUSE', 60_000, 'WRITE');
    onTestFinished(async () => void (await third.own.call('CLIENT', 'UNPAUSE')));
    // The local key's slot has to stay free of old writes, so that it shows that other writes go on.
    client.write(`${old.replaceAll(` ${local} `, ' c ').replaceAll('; ', '\r\n')}\r\n`);
    await until('the old write waits at its owner', async () => (await blockedCount(third)) === 1);
    if (ending === 'closed') client.close();
    else await succeed(other, 'CLIENT', 'KILL', 'ID', id);
    // A link that has been silent for 100 ms is not given further commands.
    await sleep(150);
    const replies = say(again, ...later.split('; '));
    await until('the new write waits', async () => (await blockedCount(entry)) + (await blockedCount(third)) === 2);
    expect([await blockedCount(third), await say(other, `SET {${local}}other 1`)]).toEqual([1, ['+OK']]);
    await succeed(third.own, 'CLIENT', 'UNPAUSE');
    await replies;
    expect(await other.call('GET', 'a')).toBe('new');
    for (const each of [again, other]) each.close();
  });

  test("a closed client's write that waits behind a script does not undo a later one", async () => {
    const again = await plainClient(entry);
    await say(client, 'SET a first');
    const lines = [['EVAL', 'while true do end', 1, 'a'], ['SET', 'a', 'old']];
    client.write(Buffer.concat(lines.map((words) => encodeCommand(words))));
    await sleep(150);
    client.close();
    await sleep(150);
    const replies = say(again, 'SET a new');
    await sleep(50);
    await until('the script is killed', async () => (await third.own.call('SCRIPT', 'KILL')) === 'OK');
    await replies;
    await sleep(50);
    expect(await again.call('GET', 'a')).toBe('new');
    again.close();
  });

  test('serves plain ioredis, and keeps each key on its owner', async () => {
    const redis = new Redis({ host: '127.0.0.1', port: entry.server.address.port, password });
    const keys = keysOf(300);
    expect(new Set(await Promise.all(keys.map((key) => redis.set(key, key))))).toEqual(new Set(['OK']));
    expect(await Promise.all(keys.map((key) => redis.get(key)))).toEqual(keys);
    redis.disconnect();
    const sizes = (await everywhere('DBSIZE')).map(Number);
    expect(sizes.reduce((sum, size) => sum + size)).toBe(300);
    expect(Math.min(...sizes)).toBeGreaterThan(80);
  });

  test('answers a pipeline in order, whoever answers each command', async () => {
    expect(await say(client, 'SET a 1', 'INCR a', 'NOPE', 'SET b x', 'GET a', 'GET b', 'GET c', 'PING', 'GET a', 'GET', 'CLIENT GETNAME', 'INCR b', 'GET a')).toEqual([
      '+OK', ':2', expect.stringMatching(/^-ERR unknown command/), '+OK', '$1 2', '$1 x', '$-1', '+PONG', '$1 2', expect.stringMatching(/^-ERR wrong number/),
      '$-1', expect.stringMatching(/^-ERR value is not/), '$1 2',
    ]);
    client.write('CLIENT REPLY SKIP\r\nINCR a\r\nSET a "in line"\r\nGET a\r\n');
    expect([await next(), await next()]).toEqual(['+OK', '$7 in line']);
    const large = Buffer.alloc(3_000_000, 'xyz');
    const [, first, , second] = await client.pipelineRaw([['SET', 'a', large], ['GET', 'a'], ['GET', local], ['GET', 'a']]);
    expect([first!.includes(large), second!.equals(first!)]).toEqual([true, true]);
  });

  test('tells a subscriber the events of all nodes, and a client that knows the cluster those of this one', async () => {
    const [listener, aware] = [await plainClient(entry), await plainClient(entry)];
    expect(await client.call('CONFIG', 'SET', 'notify-keyspace-events', 'E$')).toBe('OK');
    await say(aware, 'CLIENT CAPA redirect', 'SUBSCRIBE __keyevent@0__:set');
    await say(listener, 'SUBSCRIBE __keyevent@0__:set', 'PSUBSCRIBE *:set');
    await say(client, 'SET a 1', 'SET b 1', 'SET c 1');
    await client.call('CONFIG', 'SET', 'notify-keyspace-events', '');
    const heard = await Array.fromAsync({ length: 6 }, async () => (await listener.readReply()).toString().replace(/^.*?(p?message).*(.)\r\n$/s, '$1 $2'));
    expect(heard.toSorted()).toEqual(['message', 'pmessage'].flatMap((kind) => ['a', 'b', 'c'].map((key) => `${kind} ${key}`)));
    expect(String(await aware.readReply())).toMatch(new RegExp(`\\n${local}\\r\\n$`));
    for (const each of [listener, aware]) expect(await say(each, 'PING')).toEqual(['*2 $4 pong $0']);
    for (const each of [listener, aware]) each.close();
  });

  test.runIf(index === 1)('keeps a subscriber to events in the door that has subscribed for it', async () => {
    const listeners = await Promise.all(keysOf(4).map(() => plainClient(entry)));
    await client.call('CONFIG', 'SET', 'notify-keyspace-events', 'K$');
    for (const [i, listener] of listeners.entries()) await say(listener, `SUBSCRIBE __keyspace@0__:{a}${i}`);
    await succeed(entry.own, 'DEBUG', 'THREADS', 1, 1);
    await say(client, 'MSET {a}0 1 {a}1 1 {a}2 1 {a}3 1', 'CONFIG SET notify-keyspace-events ');
    for (const listener of listeners) expect(String(await listener.readReply())).toMatch(/\nset\r\n$/);
    for (const listener of listeners) listener.close();
    await succeed(entry.own, 'DEBUG', 'THREADS', 2, 1);
  });

  test('counts the subscribers of all nodes', async () => {
    const [channel, pattern] = [`news${index}`, `news${index}*`];
    const subscribers = await Promise.all(members.map((member) => plainClient(member)));
    for (const each of subscribers) await say(each, `SUBSCRIBE ${channel}`, `PSUBSCRIBE ${pattern}`);
    expect(await say(client, `PUBLISH ${channel} a`, `PUBLISH ${channel}x b`, 'GET a', `PUBSUB NUMSUB ${channel} none`, `PUBSUB CHANNELS ${pattern}`, 'SPUBLISH a m')).toEqual([
      ':6', ':3', '$-1', `*4 $5 ${channel} :3 $4 none :0`, `*1 $5 ${channel}`, ':0',
    ]);
    for (const each of subscribers) each.close();
  });

  test('counts each pattern of clients once, and forgets events that nobody wants any more', async () => {
    const subscribers = await Promise.all(members.map((member) => plainClient(member)));
    await until('earlier subscribers have gone', async () => await client.call('PUBSUB', 'NUMPAT') === 0);
    for (const each of subscribers) await say(each, 'PSUBSCRIBE *', 'PSUBSCRIBE __keyspace@0__:x*');
    expect(await client.call('PUBSUB', 'NUMPAT')).toBe(2);
    for (const each of subscribers) await say(each, 'PUNSUBSCRIBE *', 'PUNSUBSCRIBE __keyspace@0__:x*');
    expect(await client.call('PUBSUB', 'NUMPAT')).toBe(0);
    if (index === 0) await until('the nodes have ended their own subscriptions', async () => await third.own.call('PUBSUB', 'NUMPAT') === 0);
  });

  test('knows a script wherever its keys are, and takes UNWATCH and SELECT 0 into a transaction', async () => {
    const digest = hash('sha1', `return(${index})`);
    expect(await say(client, `EVAL return(${index}) 1 ${local === 'b' ? 'c' : 'b'}`, `EVALSHA ${digest} 1 ${local}`, 'MULTI', `EVALSHA ${digest} 1 a`, 'UNWATCH', 'SELECT 0', 'EXEC')).toEqual([
      `:${index}`, `:${index}`, '+OK', '+QUEUED', '+QUEUED', '+QUEUED', `*3 :${index} +OK +OK`,
    ]);
  });

  test('lets no write take effect before an earlier one for another node', async () => {
    await third.own.call('CLIENT', 'PAUSE', 30_000, 'WRITE');
    const replies = say(client, 'SET a 1', 'SET b 1', 'SET c 1');
    await until('the first write waits', async () => await blockedCount(third) === 1);
    expect([await members[0]!.own.call('GET', 'b'), await members[1]!.own.call('GET', 'c')]).toEqual([null, null]);
    await third.own.call('CLIENT', 'UNPAUSE');
    expect(await replies).toEqual(['+OK', '+OK', '+OK']);
  });

  test('keeps the protocol of each client, and redirects those that ask for it or cache keys', async () => {
    const other = await plainClient(entry);
    await other.call('HELLO', 3);
    await client.call('HSET', 'a', 'f', 'v');
    expect(await say(other, 'HGETALL a', 'MGET x y')).toEqual(['%1 $1 f $1 v', '*2 _ _']);
    expect(await say(client, 'HGETALL a')).toEqual(['*2 $1 f $1 v']);
    const moved = `-MOVED ${slotOfKey('a')} 127.0.0.1:${third.server.address.port}`;
    expect(await say(other, 'CLIENT TRACKING ON', 'HLEN a')).toEqual(['+OK', moved]);
    expect(await say(entry.own, 'HLEN a')).toEqual([moved]);
    other.close();
  });

  test('splits commands with keys of several slots, unless they have to be atomic', async () => {
    expect(await say(client, 'MSET a 1 b 2 c 3 {a}x 4 a 5', 'MGET c a none {a}x b a', 'EXISTS a a b none', 'TOUCH a c', 'DEL a b', 'UNLINK c {a}x none', 'DBSIZE')).toEqual([
      '+OK', '*6 $1 3 $1 5 $-1 $1 4 $1 2 $1 5', ':3', ':2', ':2', ':2', ':0',
    ]);
    for (const reply of await say(client, 'MSETNX a 1 b 2', 'RENAME a b')) expect(reply).toMatch(/^-CROSSSLOT/);
    expect(await say(client, 'MSET a 1 b', 'DBSIZE')).toEqual([expect.stringMatching(/^-ERR wrong number/), ':0']);
  });

  test('answers for the whole cluster', async () => {
    expect(await say(client, 'RANDOMKEY', 'SET a 1', 'RANDOMKEY', 'DEL a', 'WAIT 0 0')).toEqual(['$-1', '+OK', '$1 a', ':1', ':0']);
    const keys = keysOf(300).toSorted();
    await client.call('MSET', ...keys.flatMap((key) => [key, 1]));
    expect(await client.call('DBSIZE')).toBe(300);
    expect((await client.call('KEYS', '*') as string[]).toSorted()).toEqual(keys);
    const found: string[] = [];
    let cursor = 0;
    do {
      const [after, some] = await client.call('SCAN', cursor, 'COUNT', 20) as [string, string[]];
      found.push(...some);
      cursor = Number(after);
    } while (cursor !== 0);
    expect(found.toSorted()).toEqual(keys);
    expect(await say(client, 'SCAN x', 'FLUSHALL NOW', 'FLUSHALL')).toEqual(['-ERR invalid cursor', '-ERR syntax error', '+OK']);
    expect(await everywhere('DBSIZE')).toEqual([0, 0, 0]);
  });

  test('runs scripts and functions that were loaded through it', async () => {
    const digest = String(await client.call('SCRIPT', 'LOAD', "return redis.call('INCR', KEYS[1])"));
    await client.call('FUNCTION', 'LOAD', 'REPLACE', "#!lua name=lib\nredis.register_function('f', function(keys) return redis.call('GET', keys[1]) end)");
    expect(await say(client, ...['a', 'b', 'c'].map((key) => `EVALSHA ${digest} 1 ${key}`), 'FCALL f 1 a', `SCRIPT EXISTS ${digest}`)).toEqual([':1', ':1', ':1', '$1 1', '*1 :1']);
    await third.own.call('SCRIPT', 'FLUSH');
    expect(await say(client, `SCRIPT EXISTS ${digest}`)).toEqual(['*1 :0']);
  });

  test('has the owner execute a transaction', async () => {
    expect(await say(client, 'MULTI', 'SET a 1', 'INCR {a}n', 'LPOP a', 'BLPOP {a}list 0', 'EXEC', 'GET a')).toEqual([
      '+OK', '+QUEUED', '+QUEUED', '+QUEUED', '+QUEUED', expect.stringMatching(/^\*4 \+OK :1 -WRONGTYPE .* \*-1$/), '$1 1',
    ]);
    expect((await say(client, 'MULTI', 'SET a 2', `SET ${local} 2`, 'EXEC')).at(-1)).toMatch(/^-CROSSSLOT/);
    expect((await say(client, 'MULTI', 'SET a 2', 'NOPE', 'EXEC')).at(-1)).toMatch(/^-EXECABORT/);
    expect((await say(client, 'MULTI', 'SET a 2', 'CLIENT SETNAME x', 'EXEC')).at(-1)).toMatch(/^-EXECABORT .* cannot have 'client\|setname'/);
    expect(await say(client, 'MULTI', 'SET a 2', 'DISCARD', 'MULTI', 'PING', 'GET a', 'EXEC')).toEqual(['+OK', '+QUEUED', '+OK', '+OK', '+QUEUED', '+QUEUED', '*2 +PONG $1 1']);
  });

  test('has the owner test the conditions of EXEC', async () => {
    const outcome = async (command: string, conditions: string): Promise<string> => (await say(client, 'MULTI', command, `EXEC ${conditions}`)).at(-1)!;
    await say(client, 'SET {a}v 1');
    expect([await outcome('INCR a', 'IFEQ {a}v 1 NX a'), await outcome('INCR a', 'NX {a}v'), await outcome('PING', 'XX a'), await outcome('PING', 'NX a')]).toEqual(['*1 :1', '*-1', '*1 +PONG', '*-1']);
    expect([await outcome('INCR a', `NX ${local}`), await outcome(`INCR ${local}`, 'XX a')]).toEqual([expect.stringContaining('CROSSSLOT'), expect.stringContaining('CROSSSLOT')]);
    expect(await say(client, 'GET a', `GET ${local}`)).toEqual(['$1 1', '$-1']);
  });

  test('watches keys on their owner', async () => {
    const increment = async (...before: string[]): Promise<string> => (await say(client, ...before, 'MULTI', 'INCR a', 'EXEC')).at(-1)!;
    expect(await increment('WATCH a', 'GET a', 'WATCH {a}x')).toBe('*1 :1');
    await say(client, 'WATCH a', 'INFO server', `GET ${local}`);
    await third.own.call('SET', 'a', 5);
    expect(await increment()).toBe('*-1');
    expect(await increment('WATCH a', 'SET a 6', 'UNWATCH', 'WATCH {a}x')).toBe('*1 :7');
    expect(await increment(`WATCH ${local}`)).toMatch(/^-CROSSSLOT/);
    await client.call('WATCH', 'a');
    await third.own.call('CLIENT', 'KILL', 'TYPE', 'normal');
    // The node notices the end of the link in its own time, and until then an EXEC's outcome would be unknown.
    await until('the other links are gone too', async () => (await say(client, 'GET a'))[0] === '$1 7');
    expect(await increment()).toBe('*-1');
  });

  test('answers CLIENT KILL when the owner has ended the blocked command', async () => {
    for (let round = 0; round < 10; round++) {
      const worker = await plainClient(entry);
      const id = Number(await worker.call('CLIENT', 'ID'));
      worker.write('BLPOP a 0\r\n');
      await until('the worker is blocked', async () => await blockedCount(third) === 1);
      expect(await say(client, `CLIENT KILL ID ${id}`, 'RPUSH a job', 'LPOP a')).toEqual([':1', ':1', '$3 job']);
      worker.close();
    }
  });

  test('blocks a client on the owner, and nobody else', async () => {
    await block('BLPOP a 0');
    const other = await plainClient(entry);
    expect(await other.call('RPUSH', 'a', 'job')).toBe(1);
    expect(await next()).toBe('*2 $1 a $3 job');
    expect(await say(client, 'BLPOP a 0.01', 'LLEN a')).toEqual(['*-1', ':0']);
    const id = Number(await client.call('CLIENT', 'ID'));
    await block('BLPOP a 0');
    expect(await other.call('CLIENT', 'UNBLOCK', id, 'ERROR')).toBe(1);
    expect(await next()).toMatch(/^-UNBLOCKED/);
    await block('BLPOP a 0');
    client.close();
    await until('the owner has forgotten the client', async () => await blockedCount(third) === 0);
    expect(await say(other, 'RPUSH a kept', 'LLEN a')).toEqual([':1', ':1']);
    other.socket.end(encodeCommand(['BLPOP', 'a', 0]));
    expect(String(await other.readToEnd())).toContain('kept');
  });

  test('applies the rights of the client, also within scripts', async () => {
    await everywhere('ACL', 'SETUSER', 'app', 'reset', 'on', '>pw', '~{a}mine', '+@all', '-@dangerous', '(%R~{a}seen +get)');
    client = await plainClient(entry, 'app', 'pw');
    expect(await say(client, 'SET {a}mine 1', 'SET a 1', 'MGET {a}mine b', 'FLUSHALL', write('{a}mine'), write('a'), 'MULTI', write('a'), 'EXEC')).toEqual([
      '+OK', expect.stringMatching(/^-NOPERM/), expect.stringMatching(/^-NOPERM/), expect.stringMatching(/^-NOPERM/), '+OK', expect.stringMatching(/^-.*permissions/),
      '+OK', '+QUEUED', expect.stringMatching(/^\*1 -.*permissions/),
    ]);
    await client.call('DEL', '{a}mine');
    await block('BLPOP {a}mine 0');
    await entry.own.call('ACL', 'SETUSER', 'app', '-blpop');
    expect(await next()).toMatch(/^-NOPERM/);
    expect(await say(client, write('{a}mine'))).toEqual([expect.stringMatching(/refuses forwarded commands: NOPERM User app .* has other rights/)]);
    expect(await third.own.call('DBSIZE')).toBe(0);
    await entry.own.call('ACL', 'SETUSER', 'app', '+client');
    expect(await say(client, 'CLIENT ACT-AS default x')).toEqual([expect.stringMatching(/^-NOPERM Only a user with all rights/)]);
  });

  test('tells a restricted user the size of a key without compression', async () => {
    await everywhere('ACL', 'SETUSER', 'tenant', 'reset', 'on', '>pw', '~{a}*', '+@all');
    client = await plainClient(entry, 'tenant', 'pw');
    await client.call('SET', '{a}text', 'ab'.repeat(500));
    const [plain] = await say(client, 'MEMORY USAGE {a}text');
    await say(third.own, 'DEBUG SET-ALL-COLD 1', 'PERSIST {a}text', 'DEBUG SET-ALL-COLD 0');
    expect(await third.own.call('MEMORY', 'USAGE', '{a}text')).toBeLessThan(100);
    const replies = await say(client, 'MEMORY USAGE {a}text', 'MULTI', 'MEMORY USAGE {a}text', 'EXEC');
    expect(replies).toEqual([plain, '+OK', '+QUEUED', `*1 ${plain}`]);
  });

  test('closes a client whose write may have been executed, and sends nothing twice', async () => {
    await third.own.call('CLIENT', 'PAUSE', 30_000, 'WRITE');
    client.write(`GET ${local}\r\nINCR a\r\nNOPE\r\nINCR ${local}\r\n`);
    await until('the write waits', async () => await blockedCount(third) === 1);
    await say(third.own, 'CLIENT KILL TYPE normal', 'CLIENT UNPAUSE');
    expect([await next(), await client.readReply()]).toEqual(['$-1', CLOSED]);
    expect(await everywhere('DBSIZE')).toEqual([0, 0, 0]);
  });

  test('follows ASK and MOVED while a slot moves key by key, also for a blocked client', async () => {
    const other = await plainClient(entry);
    const tag = `{${local}}`;
    for (const [from, to] of [[entry, third], [third, entry]] as const) {
      await say(other, 'FLUSHALL', `SET ${tag}old 1`);
      await block(`BLPOP ${tag}list 0`, from);
      await openSlot(tag, from, to);
      expect(await say(other, `INCR ${tag}new`, `INCR ${tag}old`, `INCR ${tag}new`, `GET ${tag}new`, 'MULTI', `INCR ${tag}new`, 'EXEC')).toEqual([
        ':1', ':2', ':2', '$1 2', '+OK', '+QUEUED', '*1 :3',
      ]);
      expect(await say(to.own, 'ASKING', `GET ${tag}new`)).toEqual(['+OK', '$1 3']);
      const both = say(other, `MGET ${tag}old ${tag}new`);
      await succeed(from.own, 'MIGRATE', '127.0.0.1', to.server.address.port, `${tag}old`, 0, 10_000, 'AUTH', password);
      for (const { own } of [to, from, members[1 - index]!]) await succeed(own, 'CLUSTER', 'SETSLOT', slotOfKey(tag), 'NODE', to.id);
      expect(await both).toEqual(['*2 $1 2 $1 3']);
      await other.call('RPUSH', `${tag}list`, 'job');
      expect(await next()).toMatch(/ job$/);
    }
    other.close();
  });

  // The writes keep a core busy, so this runs for one of the nodes.
  test.runIf(index === 1)('counts every write once while slots move to and fro', async () => {
    const slot = slotOfKey(local);
    const keys = [local, `{${local}}x`, 'a'];
    const state = { isMoving: true, count: 0 };
    const writing = (async () => {
      for (; state.isMoving; state.count += 2) {
        const counts = await client.pipeline(keys.flatMap((key) => [['INCR', key], ['INCR', key]]));
        expect(counts).toEqual(keys.flatMap(() => [state.count + 1, state.count + 2]));
      }
    })();
    for (const to of [third, entry]) {
      await succeed(to.own, 'CLUSTER', 'MIGRATION', 'IMPORT', slot, slot);
      await Promise.race([writing, until('the slot has moved', async () => {
        const views = await everywhere('CLUSTER', 'SLOTS') as [number, number, [string, number]][][];
        const isMoved = views.every((ranges) => ranges.some(([start, end, [, port]]) => start <= slot && slot <= end && port === to.server.address.port));
        return isMoved && (await everywhere('CLUSTER', 'MIGRATION', 'STATUS', 'ALL')).flat().every((task) => (task as unknown[]).includes('completed'));
      })]);
    }
    state.isMoving = false;
    await writing;
    expect(await client.call('MGET', ...keys)).toEqual(keys.map(() => String(state.count)));
  });
});

test('commands over HTTP reach all nodes', async () => {
  expect(await post('/pipeline', [['FLUSHALL'], ['MSET', 'a', 1, 'b', 2, 'c', 3], ['GET', 'a'], ['DBSIZE']])).toEqual([{ result: 'OK' }, { result: 'OK' }, { result: '1' }, { result: 3 }]);
  expect(await post('/multi-exec', [['INCR', 'c'], ['GET', 'c']])).toEqual([{ result: 4 }, { result: '4' }]);
});

test('a client that reads nothing is closed at its output limit', async () => {
  const [first] = members as [Member];
  const client = await plainClient(first);
  await until('the owner is reached', async () => await client.call('SET', 'a', Buffer.alloc(200_000)) === 'OK');
  await first.own.call('CONFIG', 'SET', 'client-output-buffer-limit', 'normal 4mb 0 0');
  client.socket.pause();
  client.write('GET a\r\n'.repeat(5000));
  await until('the client is closed', async () => /client_output_buffer_limit_disconnections:1/.test(String(await first.own.call('INFO', 'stats'))));
  expect(await say(await plainClient(first), 'STRLEN a')).toEqual([':200000']);
  client.close();
});
