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

test('subscribers and caching clients are closed, and those that listen to Sentinel are told', async () => {
  const listeners = [...await openEach('SUBSCRIBE news'), ...await openEach('HELLO 3', 'CLIENT TRACKING on', 'GET cached')];
  const watchers = await openEach('SUBSCRIBE +switch-master');
  const names = await Promise.all((await handOver()).map(async (server) => (await viewOf(server)).me));
  for (const client of listeners) await client.readToEnd();
  const text = `mymaster ${names.join(' ')}`.replaceAll(':', ' ');
  for (const client of watchers) expect(await next(client)).toBe(`*3 $7 message $14 +switch-master $${text.length} ${text}`);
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
