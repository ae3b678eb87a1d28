/** The limits on clients: how many, how much output, and how many open files. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { certificates } from '../../support/certificates.ts';
import { sized } from '../../support/long-run.ts';
import { CLOSED, RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startSubject, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

/** The server of the tests whose limits can be set while it runs. */
let shared: Server;
beforeAll(async () => {
  shared = await startSubject({ shards: 2, tls: true });
});
afterAll(() => shared.stop());

/** Sets a directive of the shared server until the end of the test. */
async function limit(name: string, value: string): Promise<void> {
  const set = async (to: string): Promise<string> => {
    const client = await connect(shared);
    const [, before] = await client.call('CONFIG', 'GET', name) as [string, string];
    expect(await client.call('CONFIG', 'SET', name, to)).toBe('OK');
    client.close();
    return before;
  };
  const before = await set(value);
  onTestFinished(async () => void await set(before));
}

test('maxclients refuses the next one in words, and lets it in when one has gone', async () => {
  const server = await startSubject({ config: { maxclients: '3' } });
  const clients = await Promise.all([connect(server), connect(server), connect(server)]);
  for (const client of clients) expect(await client.call('PING')).toBe('PONG');
  const refused = await connect(server);
  expect(String(await refused.readToEnd())).toBe('-ERR max number of clients reached\r\n');
  clients[0]!.close();
  await until('a new client is let in', async () => await pingsOnce(server));
  expect(await clients[1]!.call('CONFIG', 'SET', 'maxclients', 5)).toBe('OK');
  const further = [await connect(server), await connect(server)];
  for (const client of further) expect(await client.call('PING')).toBe('PONG');
  for (const client of [...clients, ...further]) client.close();
  await server.stop();
});

describe('client-output-buffer-limit', () => {
  test('the hard limit closes a client that does not read', async () => {
    await limit('client-output-buffer-limit', 'normal 4194304 0 0');
    expect(await isCutOff(shared)).toBe(true);
  });

  test('the soft limit closes it after its time', async () => {
    await limit('client-output-buffer-limit', 'normal 0 1048576 1');
    const startMs = performance.now();
    expect(await isCutOff(shared)).toBe(true);
    expect(performance.now() - startMs).toBeGreaterThan(900);
  });
});

test('client-query-buffer-limit closes a client that goes over it', async () => {
  await limit('client-query-buffer-limit', '1048576');
  const [client, other] = [await connect(shared), await connect(shared)];
  client.write(`*2\r\n$4\r\nECHO\r\n$${64 * 1024 * 1024}\r\n`);
  for (let i = 0; i < 64; i++) client.write(Buffer.alloc(64 * 1024, 'x'));
  expect(String(await client.readToEnd())).toBe('');
  expect(await other.call('PING')).toBe('PONG');
  other.close();
});

function sets(count: number, value: string): string[][] {
  return Array.from({ length: count }, (_, i) => ['SET', `k${i}`, value]);
}

test('client-query-buffer-limit lets long pipelines and transactions of small commands through', async () => {
  const server = await startSubject({ shards: 16, config: { appendonly: 'yes', 'client-query-buffer-limit': '1mb' } });
  const client = await connect(server);
  expect(new Set(await client.pipeline(sets(10_000, 'x'.repeat(1000))))).toEqual(new Set(['OK']));
  expect((await client.pipeline([['MULTI'], ...sets(50_000, 'v'), ['EXEC']])).at(-1)).toHaveLength(50_000);
  client.close();
});

test.each([
  ['is blocked and sends on', `BLPOP never 0\r\n${'PING\r\n'.repeat(500_000)}`],
  ['sends a command of very many arguments', `*1000000\r\n$3\r\nDEL\r\n${'$4\r\nabcd\r\n'.repeat(900_000)}`],
])('client-query-buffer-limit closes a client that %s', async (_, sent) => {
  await limit('client-query-buffer-limit', '1048576');
  const client = await connect(shared);
  client.write(sent);
  expect(String(await client.readToEnd())).toBe('');
});

test('client-query-buffer-limit counts the empty arguments of a transaction', async () => {
  await limit('client-query-buffer-limit', '1048576');
  const client = await connect(shared);
  const command = `*1001\r\n$3\r\nDEL\r\n${'$0\r\n\r\n'.repeat(1000)}`;
  client.write(`MULTI\r\n${command.repeat(300)}DISCARD\r\nQUIT\r\n`);
  expect(String(await client.readToEnd()).split('+QUEUED').length).toBeLessThan(270);
});

test('a command has more than a million arguments where memory allows it', async () => {
  const client = await connect(shared);
  await client.call('SET', 'a', 1);
  client.write(`*1200001\r\n$6\r\nEXISTS\r\n${'$1\r\na\r\n'.repeat(1_200_000)}`);
  expect(String(await client.readReply())).toBe(':1200000\r\n');
  client.write('*2147483648\r\n');
  expect(String(await client.readToEnd())).toBe('-ERR Protocol error: invalid multibulk length\r\n');
});

test('running out of open files does not stop it from accepting', async () => {
  const server = await startSubject({ openFilesMax: 120, shards: 2 });
  const first = await connect(server);
  const crowd = await Promise.all(Array.from({ length: 200 }, async () => await connect(server).catch(() => undefined)));
  for (let i = 0; i < 20; i++) expect(await first.call('SET', `k${i}`, i)).toBe('OK');
  for (const client of crowd) client?.close();
  await until('a new client is served', async () => await pingsOnce(server));
  await until('the crowd is gone', async () => String(await first.call('INFO', 'clients')).includes('connected_clients:1\r'));
  for (let i = 0; i < 20; i++) expect(await pingsOnce(server)).toBe(true);
  first.close();
  await server.stop();
});

test.runIf(process.platform === 'linux')('all threads can start beside as many clients as the open files allow', async () => {
  const doors = sized('8', '16');
  const server = await startTessera({ openFilesMax: 300, shards: 2, config: { 'io-threads': doors, 'io-threads-always-active': 'no', appendonly: 'yes' } });
  onTestFinished(() => server.kill());
  const first = await connect(server);
  const [, most] = await first.call('CONFIG', 'GET', 'maxclients') as string[];
  const crowd = await Promise.all(Array.from({ length: Number(most) - 2 }, () => connect(server)));
  expect(await first.call('CONFIG', 'SET', 'io-threads-always-active', 'yes')).toBe('OK');
  expect(await first.call('SAVE')).toBe('OK');
  expect(await first.call('INFO', 'shards')).toContain(`running_doors:${doors}`);
  for (const client of [first, ...crowd]) client.close();
});

describe('TLS clients', () => {
  test.each([
    ['yes', false],
    ['optional', true],
    ['no', true],
  ])('tls-auth-clients %s lets one without a certificate in: %s', async (mode, isLetIn) => {
    await limit('tls-auth-clients', mode);
    const target = { host: '127.0.0.1', tlsPort: shared.address.tlsPort!, tls: certificates() };
    const withCertificate = await RespClient.connect(target);
    expect(await withCertificate.call('PING')).toBe('PONG');
    withCertificate.close();
    const without = await RespClient.connect({ ...target, withoutCert: true });
    without.write('PING\r\n');
    expect(await without.readReply()).toEqual(isLetIn ? Buffer.from('+PONG\r\n') : CLOSED);
    without.close();
  });
});

test('maxmemory-clients closes those who take the most, but nobody whom CLIENT NO-EVICT protects', async () => {
  await limit('maxmemory-clients', '20971520');
  const [greedy, guarded, other] = [await connect(shared), await connect(shared), await connect(shared)];
  await other.call('SET', 'k', Buffer.alloc(1024 * 1024, 'x'));
  await guarded.call('CLIENT', 'NO-EVICT', 'ON');
  for (const [client, count] of [[guarded, 12], [greedy, 30]] as const) {
    client.socket.pause();
    client.write('GET k\r\n'.repeat(count));
  }
  const isThere = async (client: RespClient): Promise<boolean> => String(await other.call('CLIENT', 'LIST')).includes(`:${client.socket.localPort} `);
  await until('the greedy client is closed', async () => !await isThere(greedy));
  expect(await isThere(guarded)).toBe(true);
  expect(await other.call('INFO', 'stats')).toContain('evicted_clients:1\r\n');
  for (const client of [greedy, guarded, other]) client.close();
});

test.each([
  ['WATCH', 'UNWATCH'], ['SUBSCRIBE', 'UNSUBSCRIBE'], ['PSUBSCRIBE', 'PUNSUBSCRIBE'], ['CLIENT TRACKING ON BCAST PREFIX', 'CLIENT TRACKING OFF'],
])('maxmemory-clients counts the names of %s until %s', async (begin, end) => {
  await limit('maxmemory-clients', '0');
  const [greedy, modest, other] = [await connect(shared), await connect(shared), await connect(shared)];
  for (let i = 0; i < 60; i++) {
    for (const client of [greedy, modest]) await client.call(...begin.split(' '), `${i}:`.padEnd(30_000, 'x'));
    await modest.call(...end.split(' '));
  }
  const [greedyPort, modestPort] = [greedy.socket.localPort, modest.socket.localPort];
  await other.call('CONFIG', 'SET', 'maxmemory-clients', '1500000');
  await until('the greedy client is closed', async () => !String(await other.call('CLIENT', 'LIST')).includes(`:${greedyPort} `));
  expect(await other.call('CLIENT', 'LIST')).toContain(`:${modestPort} `);
  for (const client of [greedy, modest, other]) client.close();
});

/** Returns true once a client that asks for much and reads nothing has been closed. */
async function isCutOff(server: Server): Promise<boolean> {
  const [reader, other] = [await connect(server), await connect(server)];
  await other.call('SET', 'k', Buffer.alloc(1024 * 1024, 'x'));
  reader.socket.pause();
  reader.write('GET k\r\n'.repeat(30));
  const closed = await until('the client is closed', async () => !String(await other.call('CLIENT', 'LIST')).includes(`:${reader.socket.localPort} `));
  reader.close();
  other.close();
  return closed;
}

async function pingsOnce(server: Server): Promise<boolean> {
  try {
    const client = await connect(server);
    const reply = await client.call('PING');
    client.close();
    return reply === 'PONG';
  } catch {
    return false;
  }
}
