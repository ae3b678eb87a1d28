/** What becomes of clients when the primary changes. The members talk to each other over TLS. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { say } from '../forward/support.ts';
import { ask, claimPorts, never, settled, startMember, viewOf } from '../group/members.ts';
import { claimPort } from '../support/free-port.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { until } from '../support/until.ts';
import { blockedCount, lead, next, open } from './support.ts';

/** The last is a witness. */
let servers: Server[] = [];

/** Returns a client of each member, which has sent these commands. */
async function openEach(...lines: string[]): Promise<RespClient[]> {
  const clients = await Promise.all(servers.map((server) => open(server)));
  for (const client of clients) await say(client, ...lines);
  return clients;
}

/** Hands the role to the other member that has data. Returns the former primary and the new one. */
async function handOver(): Promise<[Server, Server]> {
  const [primary, other] = await settled(servers);
  await lead(other!, servers);
  return [primary!, other!];
}

beforeAll(async () => {
  const ports = await claimPorts(3);
  servers = await Promise.all([{ 'io-threads': '2' }, {}, { witness: 'yes' }].map(async (own, i) =>
    startMember(await claimPort(), ports, { ...never, ...own, 'tls-replication': 'yes', 'tls-port': String(ports[i]) }, { shards: 1, tls: true })));
  await settled(servers);
});

afterAll(() => Promise.all(servers.map((server) => server.kill())));

test('idle clients of all members go on, with their database, protocol and scripts', async () => {
  const clients = await openEach('HELLO 3', 'SELECT 4', 'HINCRBY h f 1');
  const digests = await Promise.all(clients.map(async (client, i) => String(await client.call('SCRIPT', 'LOAD', `return ${i}`))));
  for (let round = 0; round < 2; round++) {
    await handOver();
    for (const [i, client] of clients.entries()) {
      expect(await say(client, 'HGETALL h', 'MULTI', `EVALSHA ${digests[i]} 0`, 'EXEC')).toEqual(['%1 $1 f $1 3', '+OK', '+QUEUED', `*1 :${i}`]);
    }
  }
});

test('clients that write all the time get no error, and each write counts once', async () => {
  const run = { isOver: false };
  const writers = (await openEach('PING')).map(async (client, i) => {
    let count = 0;
    do expect(await client.call('INCR', `count:${i}`)).toBe(++count);
    while (!run.isOver);
    return count;
  });
  const [counts, [, primary]] = await Promise.all([Promise.all(writers), handOver().finally(() => { run.isOver = true; })]);
  expect(await ask(primary, 'MGET', 'count:0', 'count:1', 'count:2')).toEqual(counts.map(String));
});

test('a transaction fails whose keys were watched on the former primary', async () => {
  const clients = await openEach('WATCH watched');
  await handOver();
  for (const client of clients) {
    expect(await say(client, 'WATCH more', 'MULTI', 'SET watched 1', 'EXEC', 'WATCH watched', 'MULTI', 'GET watched', 'EXEC')).toEqual([
      '+OK', '+OK', '+QUEUED', '*-1', '+OK', '+OK', '+QUEUED', '*1 $-1',
    ]);
  }
});

test('subscribers of all members miss no message, and those that listen to Sentinel are told', async () => {
  const subscribers = await openEach('SUBSCRIBE news');
  const watchers = [await openEach('SUBSCRIBE +switch-master'), await openEach('PSUBSCRIBE *-master')] as const;
  const publisher = await open(servers[2]!);
  const run = { isOver: false, count: 0 };
  const publishing = (async () => {
    while (!run.isOver) expect(await say(publisher, `PUBLISH news ${run.count++}`)).toEqual([':3']);
  })();
  const names = await Promise.all((await handOver()).map(async (server) => (await viewOf(server)).me));
  await handOver();
  run.isOver = true;
  await publishing;
  for (const [member, client] of subscribers.entries()) {
    for (let i = 0; i < run.count; i++) {
      expect(await next(client), `member ${member}`).toBe(`*3 $7 message $4 news $${String(i).length} ${i}`);
    }
  }
  const text = `mymaster ${names.join(' ')}`.replaceAll(':', ' ');
  for (const client of watchers.flat()) expect(await next(client)).toContain(`$14 +switch-master $${text.length} ${text}`);
});

test('a former primary confirms a SUBSCRIBE that comes late over the link of a subscriber', async () => {
  const link = await open((await settled(servers))[0]!);
  expect(await say(link, 'CLIENT RELAY member 7 default name 0 2 0 0', 'SUBSCRIBE early')).toEqual([expect.stringMatching(/^:/), '*3 $9 subscribe $5 early :1']);
  await handOver();
  expect(await say(link, 'SUBSCRIBE late', 'UNSUBSCRIBE early')).toEqual(['*3 $9 subscribe $4 late :2', '*3 $11 unsubscribe $5 early :1']);
});

test('subscribers are counted rightly throughout a handover', async () => {
  await openEach('SUBSCRIBE counted');
  const run = { isOver: false };
  const counters = [...await openEach('PING'), ...await openEach('PING')].map(async (client) => {
    do expect(await say(client, 'PUBSUB NUMSUB counted')).toEqual(['*2 $7 counted :3']);
    while (!run.isOver);
  });
  await Promise.all([...counters, handOver().finally(() => { run.isOver = true; })]);
});

test('caching clients of all members forget everything, and are told of changes again', async () => {
  const clients = await openEach('HELLO 3', 'CLIENT TRACKING on', 'GET cached');
  const listeners = await openEach('PING');
  const readers = await openEach('PING');
  for (const [i, listener] of listeners.entries()) {
    await readers[(i + 1) % 3]!.call('CLIENT', 'TRACKING', 'on', 'BCAST', 'PREFIX', 'cach', 'REDIRECT', Number(await listener.call('CLIENT', 'ID')));
    await listener.call('SUBSCRIBE', '__redis__:invalidate');
  }
  await handOver();
  for (const client of clients) expect([await next(client), ...await say(client, 'GET cached')]).toEqual(['>2 $10 invalidate _', '_']);
  await ask(servers[0]!, 'SET', 'cached', 1);
  for (const client of clients) expect(await next(client)).toBe('>2 $10 invalidate *1 $6 cached');
  for (const client of listeners) expect([await next(client), await next(client)]).toEqual([expect.stringMatching(/invalidate [$*]-1$/), expect.stringMatching(/cached$/)]);
});

test('blocked clients of all members go on waiting, and a reader of a stream misses no entry', async () => {
  await ask(servers[0]!, 'XADD', 'stream', '1-1', 'f', 'old');
  const [workers, readers] = [await openEach('PING'), await openEach('PING')];
  for (const client of workers) client.write('BLPOP jobs 600\r\n');
  for (const client of readers) client.write('XREAD BLOCK 0 STREAMS none stream $ $\r\n');
  const [primary] = await settled(servers);
  await until('all are blocked', async () => await blockedCount(primary!) === 6);
  await handOver();
  await say(await open(servers[2]!), 'XADD stream 2-1 f new', 'RPUSH jobs a a a');
  for (const client of workers) expect(await next(client)).toBe('*2 $4 jobs $1 a');
  for (const client of readers) expect(await next(client)).toBe('*1 *2 $6 stream *1 *2 $3 2-1 *2 $1 f $3 new');
});

test('WAIT answers at a handover, with the replicas that have the write', async () => {
  const clients = await openEach('INCR waited');
  const [primary] = await settled(servers);
  for (const client of clients) client.write('WAIT 5 0\r\n');
  await until('all wait', async () => await blockedCount(primary!) === 3);
  await handOver();
  for (const client of clients) expect([await next(client), ...await say(client, 'EXISTS waited')]).toEqual([':1', ':1']);
});

test('a client is closed whose command may have been executed by a primary that has died', async () => {
  const [primary] = await settled(servers);
  const client = await open(servers[2]!);
  client.write('INCR before\r\nBLPOP list 0\r\nPING\r\n');
  expect(await next(client)).toBe(':1');
  await until('the client is blocked', async () => await blockedCount(primary!) === 1);
  await primary!.kill();
  expect(await next(client)).toBe('closed');
});
