/**
 * MIGRATE to a server that fails at every point of the way: no key is lost, and none is deleted that the other server has
 * not said to have. Replies, and what is left, are compared with redis-server's where that is there.
 */
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { claimPort } from '../support/free-port.ts';
import { hasRedis } from '../support/redis-binary.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startRedis, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { FakeTarget, answerOk } from './fake-target.ts';
import type { Behaviour } from './fake-target.ts';

const keys = ['a', 'b', 'c', 'd'];
const sources: { name: string; server: Server; client: RespClient }[] = [];
let target: FakeTarget;

beforeAll(async () => {
  target = await FakeTarget.start();
  const starts = [['tessera', startTessera({ shards: 3 })] as const, ...(hasRedis() ? [['redis', startRedis()] as const] : [])];
  for (const [name, starting] of starts) {
    const server = await starting;
    sources.push({ name, server, client: await connect(server) });
  }
});

afterAll(async () => {
  for (const { client, server } of sources) {
    client.close();
    await server.kill();
  }
  await target?.stop();
});

afterEach(async () => {
  for (const { client } of sources) await client.call('FLUSHALL');
});

interface Case {
  readonly what: string;
  readonly behaviour: Behaviour;
  readonly options?: readonly string[];
  readonly timeoutMs?: number;
  readonly reply: string;
  readonly left: readonly string[];
  readonly connections: number;
}

const reading = '-IOERR error or timeout reading to target instance\r\n';
const isRestore = ([word]: readonly string[]): boolean => word!.toUpperCase().startsWith('RESTORE');
const isKey = (words: readonly string[], key: string): boolean => isRestore(words) && words[1] === key;

/** Returns a behaviour that does `special` where the command fits, and else answers +OK. */
function at(fits: (words: readonly string[], connection: number) => boolean, special: Behaviour): Behaviour {
  return (words, socket, connection) => (fits(words, connection) ? special : answerOk)(words, socket, connection);
}

const close: Behaviour = (_, socket) => void socket.destroy();
const silent: Behaviour = () => undefined;
const halfReply: Behaviour = (_, socket) => void socket.end('+O');
const refuse: Behaviour = (_, socket) => void socket.write('-BUSYKEY Target key name already exists.\r\n');

const cases: readonly Case[] = [
  { what: 'takes everything', behaviour: answerOk, reply: '+OK\r\n', left: [], connections: 1 },
  { what: 'closes instead of the first reply, again and again', behaviour: at(isRestore, close), reply: reading, left: keys, connections: 2 },
  { what: 'closes once instead of the first reply', behaviour: at((words, n) => isRestore(words) && n === 1, close), reply: '+OK\r\n', left: [], connections: 2 },
  { what: 'answers half a reply', behaviour: at(isRestore, halfReply), reply: reading, left: keys, connections: 2 },
  { what: 'closes behind the second reply', behaviour: at((words) => isKey(words, 'c'), close), reply: reading, left: ['c', 'd'], connections: 1 },
  { what: 'answers the third reply by half', behaviour: at((words) => isKey(words, 'c'), halfReply), reply: reading, left: ['c', 'd'], connections: 1 },
  { what: 'is silent', behaviour: at(isRestore, silent), timeoutMs: 1000, reply: reading, left: keys, connections: 1 },
  { what: 'is silent behind the first reply', behaviour: at((words) => isRestore(words) && words[1] !== 'a', silent), timeoutMs: 1000, reply: reading, left: ['b', 'c', 'd'], connections: 1 },
  { what: 'refuses one key of several', behaviour: at((words) => isKey(words, 'b'), refuse), reply: '-ERR Target instance replied with error: BUSYKEY Target key name already exists.\r\n', left: ['b'], connections: 1 },
  { what: 'refuses one key and closes at another', behaviour: at((words) => isKey(words, 'b') || isKey(words, 'd'), (words, ...rest) => (isKey(words, 'b') ? refuse : close)(words, ...rest)), reply: '-ERR Target instance replied with error: BUSYKEY Target key name already exists.\r\n', left: ['b', 'd'], connections: 1 },
  { what: 'refuses the database', behaviour: at(([word]) => word === 'SELECT', (_, socket) => void socket.write('-ERR DB index is out of range\r\n')), reply: '-ERR Target instance replied with error: ERR DB index is out of range\r\n', left: keys, connections: 1 },
  { what: 'refuses the password', options: ['AUTH', 'secret'], behaviour: at(([word]) => word === 'AUTH', (_, socket) => void socket.write('-WRONGPASS no\r\n')), reply: '-ERR Target instance replied with error: WRONGPASS no\r\n', left: keys, connections: 1 },
  { what: 'is to have copies', options: ['COPY'], behaviour: answerOk, reply: '+OK\r\n', left: keys, connections: 1 },
  { what: 'is to have copies, and refuses one', options: ['COPY', 'REPLACE'], behaviour: at((words) => isKey(words, 'b'), refuse), reply: '-ERR Target instance replied with error: BUSYKEY Target key name already exists.\r\n', left: keys, connections: 1 },
];

async function fill(client: RespClient): Promise<void> {
  for (const key of keys) await client.call('SET', key, key.repeat(10));
}

async function left(client: RespClient): Promise<string[]> {
  return ((await client.call('KEYS', '*')) as unknown[]).map(String).toSorted();
}

test.each(cases)('a target that $what', async ({ behaviour, options = [], timeoutMs = 5000, ...expected }) => {
  for (const { name, client } of sources) {
    target.begin(behaviour);
    await fill(client);
    const reply = (await client.callRaw('MIGRATE', '127.0.0.1', target.port, '', 0, timeoutMs, ...options, 'KEYS', ...keys)).toString();
    // redis-server tries a connection of an earlier test first, whose end it has not noticed.
    const connections = name === 'redis' ? expected.connections : target.connections;
    expect({ what: expected.what, reply, left: await left(client), connections }).toEqual(expected);
    for (const key of await left(client)) expect(String(await client.call('GET', key))).toBe(key.repeat(10));
  }
});

test('a target that nobody listens at or that has no name, and an option that there is not', async () => {
  const port = await claimPort();
  for (const { client } of sources) {
    await fill(client);
    expect((await client.callRaw('MIGRATE', '127.0.0.1', port, 'a', 0, 10_000)).toString()).toBe('-IOERR error or timeout writing to target instance\r\n');
    expect((await client.callRaw('MIGRATE', '127.0.0.1', port, 'a', 0, 10_000, 'constructor')).toString()).toBe('-ERR syntax error\r\n');
    expect((await client.callRaw('MIGRATE', '127.0.0.1', -5, 'a', 0, 10_000)).toString()).toBe('-IOERR error or timeout connecting to the client\r\n');
    expect(await left(client)).toEqual(keys);
  }
});

test('connections are used again, without another SELECT, and one that was closed meanwhile is made again', async () => {
  for (const { client } of sources) {
    target.begin(answerOk);
    await fill(client);
    for (const key of ['a', 'b']) expect(String(await client.call('MIGRATE', '127.0.0.1', target.port, key, 0, 10_000))).toBe('OK');
    expect(target.seen).toEqual(['1 SELECT 0', '1 RESTORE a', '1 RESTORE b']);
    expect(String(await client.call('INFO', 'stats'))).toContain('migrate_cached_sockets:1\r\n');
    target.dropConnections();
    expect(String(await client.call('MIGRATE', '127.0.0.1', target.port, 'c', 0, 10_000))).toBe('OK');
    expect(String(await client.call('MIGRATE', '127.0.0.1', target.port, 'd', 3, 10_000))).toBe('OK');
    expect(target.seen.slice(3)).toEqual(['2 SELECT 0', '2 RESTORE c', '2 SELECT 3', '2 RESTORE d']);
    expect(await left(client)).toEqual([]);
  }
});

describe('while the target takes its time', () => {
  const answers: (() => void)[] = [];
  let tessera: RespClient;
  let other: RespClient;

  beforeAll(async () => {
    tessera = sources[0]!.client;
    other = await connect(sources[0]!.server);
  });

  afterAll(() => other.close());

  async function begin(...words: readonly string[]): Promise<void> {
    answers.length = 0;
    target.begin(at(isRestore, (_, socket) => void answers.push(() => void socket.write('+OK\r\n'))));
    await fill(tessera);
    tessera.write(`MIGRATE 127.0.0.1 ${target.port} ${words.join(' ')}\r\n`);
    await until('the target has got the keys', () => answers.length > 0);
  }

  test('other keys and clients go on, commands of the moving keys wait until it is known where they are', async () => {
    await begin('""', '0', '10000', 'KEYS', 'a', 'b');
    expect(String(await other.call('SET', 'c', 'new'))).toBe('OK');
    expect(Number(await other.call('DBSIZE'))).toBe(4);
    const waiting = await connect(sources[0]!.server);
    waiting.write('SET a new\r\nGET a\r\nGET c\r\n');
    const alsoWaiting = await connect(sources[0]!.server);
    alsoWaiting.write('MGET c d b\r\n');
    const flushing = await connect(sources[0]!.server);
    flushing.write('SWAPDB 5 6\r\nSWAPDB 5 6\r\n');
    expect(String(await other.call('GET', 'd'))).toBe('d'.repeat(10));
    expect(String(await other.call('PING'))).toBe('PONG');
    for (const client of [waiting, alsoWaiting, flushing]) await expect(client.readReply(50)).rejects.toThrow('not within');
    for (const answer of answers) answer();
    expect(await tessera.readReply()).toEqual(Buffer.from('+OK\r\n'));
    expect((await flushing.readReply()).toString()).toBe('+OK\r\n');
    expect((await flushing.readReply()).toString()).toBe('+OK\r\n');
    expect((await alsoWaiting.readReply()).toString()).toContain('$-1\r\n');
    for (const reply of ['+OK\r\n', '$3\r\nnew\r\n', '$3\r\nnew\r\n']) expect((await waiting.readReply()).toString()).toBe(reply);
    for (const client of [waiting, alsoWaiting, flushing]) client.close();
  });

  test('a second MIGRATE of a key waits for the first, and finds no key', async () => {
    await begin('a', '0', '10000');
    other.write(`MIGRATE 127.0.0.1 ${target.port} a 0 10000\r\n`);
    await expect(other.readReply(50)).rejects.toThrow('not within');
    for (const answer of answers) answer();
    expect((await tessera.readReply()).toString()).toBe('+OK\r\n');
    expect((await other.readReply()).toString()).toBe('+NOKEY\r\n');
    expect(target.restored).toEqual(['a']);
  });

  test('a client that goes away before its MIGRATE has ended leaves no key behind twice', async () => {
    const leaving = await connect(sources[0]!.server);
    target.begin(at(isRestore, (_, socket) => void answers.push(() => void socket.write('+OK\r\n'))));
    answers.length = 0;
    await fill(tessera);
    leaving.write(`MIGRATE 127.0.0.1 ${target.port} a 0 10000\r\n`);
    await until('the target has got the key', () => answers.length > 0);
    leaving.close();
    for (const answer of answers) answer();
    expect(Number(await other.call('EXISTS', 'a'))).toBe(0);
    expect(target.restored).toEqual(['a']);
  });

  test('a client that sends no more still gets its answer', async () => {
    await begin('a', '0', '10000');
    const waiting = await connect(sources[0]!.server);
    waiting.socket.end('GET a\r\n');
    await expect(waiting.readReply(50)).rejects.toThrow('not within');
    for (const answer of answers) answer();
    expect((await waiting.readReply()).toString()).toBe('$-1\r\n');
    expect((await tessera.readReply()).toString()).toBe('+OK\r\n');
    waiting.close();
  });

  test('a value larger than all rings goes piece by piece, while others are served', async () => {
    const bytes = 9 * 1024 * 1024;
    await tessera.call('SET', 'big', Buffer.alloc(bytes, 'x'));
    await begin('""', '0', '10000', 'KEYS', 'big', 'a');
    expect(String(await other.call('GET', 'b'))).toBe('b'.repeat(10));
    await until('the target has got both', () => answers.length === 2);
    for (const answer of answers) answer();
    expect((await tessera.readReply()).toString()).toBe('+OK\r\n');
    expect(Number(await other.call('EXISTS', 'big', 'a'))).toBe(0);
  });
});

test.each([
  [':1', '+OK', 0],
  ["-ERR unknown command 'BLESS'", '+OK', 0],
  ['-NOPERM no', '-ERR Target instance replied with error: NOPERM no', 1],
  ['', reading.trim(), 1],
])('a blessed key whose BLESS gets "%s" is deleted only if no mark is lost by it', async (answer, reply, kept) => {
  const { client } = sources[0]!;
  target.begin(
    at(([word]) => word === 'BLESS', answer === '' ? close : (_, socket) => void socket.write(`${answer}\r\n`)),
  );
  await client.pipeline([['MSET', 'a', 1, 'b', 2], ['BLESS', 'SET', 'a', 'NO-EVICT']]);
  const raw = await client.callRaw('MIGRATE', '127.0.0.1', target.port, '', 0, 10_000, 'KEYS', 'a', 'b', 'none');
  expect([String(raw).trim(), await client.call('EXISTS', 'a'), await client.call('EXISTS', 'b')])
    .toEqual([reply, kept, 0]);
  expect(target.seen.filter((line) => line.includes('BLESS'))).toHaveLength(1);
});
