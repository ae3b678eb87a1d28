/** A Redis or Valkey replica with default settings gets what it can apply, or its link ends. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { toldCommands } from '../../src/server/replication/told-commands.ts';
import { certificates } from '../support/certificates.ts';
import { claimPort } from '../support/free-port.ts';
import { hasRedis, hasReference, redisVersion, valkeyVersion } from '../support/redis-binary.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startRedis, startReference, startTessera, startValkey } from '../support/start-server.ts';
import { until } from '../support/until.ts';

const password = 'secret';
const config = { requirepass: password, masterauth: password, save: '', 'repl-diskless-sync-delay': '0' };
let primary: Server;
let client: RespClient;

async function login(server: Server): Promise<RespClient> {
  const logged = await connect(server);
  await logged.call('AUTH', password);
  return logged;
}

beforeAll(async () => {
  primary = await startTessera({ shards: 2, config });
  client = await login(primary);
});
beforeEach(async () => void (await client.call('FLUSHALL')));
afterAll(() => client.close());

const run = (lines: string) => client.pipeline(lines.split('; ').map((line) => line.split(' ')));
const isLinked = async (replica: RespClient) =>
  String(await replica.call('INFO', 'replication')).includes('master_link_status:up');

async function follow(start: typeof startRedis, more = {}): Promise<[RespClient, Server]> {
  const server = await start({ config: { ...config, ...more } });
  const replica = await login(server);
  onTestFinished(async () => {
    replica.close();
    await server.kill();
  });
  await replica.call('REPLICAOF', '127.0.0.1', primary.address.port);
  await run('SET linked 1');
  await until('the replica follows', async () => (await replica.call('GET', 'linked')) === '1');
  await run('DEL linked');
  await until('it gets the stream', async () => (await replica.call('GET', 'linked')) === null);
  return [replica, server];
}

test.runIf(hasRedis())(
  'the link ends before an unknown command, and stays down until a new sync is asked for',
  async () => {
    const [replica, server] = await follow(startRedis);
    await run('SET before 1; MULTI; SET within 1; JSON.SET doc $ 1; EXEC; SET after 1');
    await until('it is refused, or has gone on', async () => {
      return server.log.includes('needs a server that has JSON.SET') || (await replica.call('GET', 'after')) !== null;
    });
    expect(await replica.call('MGET', 'before', 'within', 'after')).toEqual(['1', null, null]);
    expect(await isLinked(replica)).toBe(false);
    await run('DEL doc');
    await replica.call('REPLICAOF', 'NO', 'ONE');
    await replica.call('REPLICAOF', '127.0.0.1', primary.address.port);
    await until('it has all data', async () => (await replica.call('GET', 'after')) === '1');
  },
);

async function getsOnlyKnown(start: typeof startRedis): Promise<boolean> {
  const [replica] = await follow(start);
  await run('HSET h a 1; HPEXPIREAT h 9999999999999 FIELDS 1 a; SET after 1');
  await until('it has gone on', async () => (await replica.call('GET', 'after')) === '1');
  expect(await replica.call('HPEXPIRETIME', 'h', 'FIELDS', 1, 'a')).toEqual([9_999_999_999_999]);
  await run('TS.ADD series 1 1; SET after 2');
  await until('its link ends', async () => !(await isLinked(replica)));
  return (await replica.call('GET', 'after')) === '1';
}

test.runIf(hasReference())('Redis 8.8 gets a new command that it knows, but no other', async () => {
  expect(await getsOnlyKnown(startReference)).toBe(true);
});

test.runIf(valkeyVersion() !== undefined)('so does a Valkey, which wants a login first', async () => {
  expect(await getsOnlyKnown(startValkey)).toBe(true);
});

test.runIf(hasRedis())('a payload of a newer Redis reaches an older one', async () => {
  const [replica] = await follow(startRedis);
  // A string with the version of Redis 8.6, and without a checksum.
  const payload = Buffer.concat([Buffer.from('\0\x05hello\x0d\0'), Buffer.alloc(8)]);
  expect(await client.call('RESTORE', 'restored', 0, payload)).toBe('OK');
  await run('SET after 1');
  await until('it has gone on', async () => (await replica.call('GET', 'after')) === '1');
  expect(await replica.call('GET', 'restored')).toBe('hello');
});

test.runIf(hasRedis())('an address that a replica names is not told the password of another user', async () => {
  let heard = '';
  const named = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.on('data', (bytes) => {
      heard += String(bytes);
      socket.write('-NOAUTH Authentication required.\r\n');
    });
  });
  await once(named.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void named.close());
  await run('ACL SETUSER copier on >other +psync +replconf +ping');
  const port = String((named.address() as AddressInfo).port);
  const [replica] = await follow(startRedis, {
    masteruser: 'copier',
    masterauth: 'other',
    'replica-announce-port': port,
  });
  await run('JSON.SET doc $ 1; SET after 1');
  await until('its link ends', async () => !(await isLinked(replica)));
  expect(heard.replaceAll('*1\r\n$8\r\nJSON.SET\r\n', '')).toBe('');
  expect(primary.log).toContain('-NOAUTH Authentication required');
});

/** Resolves with whether the replica's link has ended before a write that needs a module. */
async function stopsUnasked(replica: RespClient, server: Server): Promise<boolean> {
  await run('JSON.SET doc $ 1; SET last 1');
  const advice = /needs JSON.SET, and the primary cannot ask .* protected-mode and the login/;
  const hasGoneOn = async () => (await replica.call('GET', 'last')) !== null;
  await until('it is refused, or has gone on', async () => advice.test(server.log) || (await hasGoneOn()));
  return !(await hasGoneOn());
}

const library = '#!lua name=one\nredis.register_function("one", function() return 1 end)';
const ofRedis7 =
  'XADD s MAXLEN ~ 5 * a b; XGROUP CREATE s g 0; XREADGROUP GROUP g c STREAMS s >; XSETID s 9999999999999-0; ' +
  'RPUSH l a b; LMPOP 1 l LEFT; ZADD z 1 a; ZMPOP 1 z MIN';
const ofNewer = `${ofRedis7}; HSETEX h EX 900 FIELDS 2 a 1 b 2; HEXPIRE h 900 FIELDS 1 a; HGETDEL h FIELDS 1 b`;

for (const [name, isThere, start, lines] of [
  ['Redis', hasRedis(), startRedis, ofRedis7],
  ['Redis 8.8', hasReference(), startReference, ofNewer],
  ['Valkey', valkeyVersion() !== undefined, startValkey, ofNewer],
] as const) {
  test.runIf(isThere)(`a ${name} that cannot be asked gets what its greeting vouches for, and no more`, async () => {
    const [replica, server] = await follow(start, { 'replica-announce-port': String(await claimPort()) });
    await client.call('FUNCTION', 'LOAD', 'REPLACE', library);
    await run(`${lines}; SET after 1`);
    await until('it has gone on', async () => (await replica.call('GET', 'after')) === '1');
    expect([await stopsUnasked(replica, server), server.log.includes('CRITICAL')]).toEqual([true, false]);
    expect(primary.log).toMatch(/needs JSON.SET, and it cannot be asked .*ECONNREFUSED.*replica-announce-ip/);
    // The server has all that its greeting is taken to tell.
    const greeting = { isRedis8: start === startReference, valkeyVersion: name === 'Valkey' ? valkeyVersion()! : '' };
    expect(await replica.call('COMMAND', 'INFO', ...toldCommands(greeting))).not.toContain(null);
  });
}

test.runIf(hasRedis())(
  "a replica whose address leads to the primary does not pass for the primary's equal",
  async () => {
    const announced = { 'replica-announce-port': String(primary.address.port) };
    expect(await stopsUnasked(...(await follow(startRedis, announced)))).toBe(true);
  },
);

test.runIf(hasRedis())('a replica without a port is guarded too', async () => {
  const [replica, server] = await follow(startRedis);
  await replica.call('CONFIG', 'SET', 'port', '0');
  await replica.call('CLIENT', 'KILL', 'TYPE', 'master');
  await until('it is back', async () => String(await client.call('INFO', 'replication')).includes('port=0,'));
  expect(await stopsUnasked(replica, server)).toBe(true);
});

test.runIf(hasReference())('a replica that could not answer for a while goes on without a full sync', async () => {
  const [replica, server] = await follow(startReference);
  await replica.call('CONFIG', 'SET', 'maxclients', '1');
  await run('XADD s 1-1 a b; XDELEX s IDS 1 1-1; SET after 1');
  await until('it is refused', () => server.log.includes('needs XDELEX, and the primary cannot ask'));
  await replica.call('CONFIG', 'SET', 'maxclients', '100');
  await until('it has gone on', async () => (await replica.call('GET', 'after')) === '1');
  expect([await replica.call('XLEN', 's'), server.log.match(/Full resync from/g)]).toEqual([0, ['Full resync from']]);
});

test('a replica is asked over TLS if its link uses TLS', async () => {
  const secure = await startTessera({ shards: 1, tls: true, config: { save: '', 'repl-diskless-sync-delay': '0' } });
  const heard: string[] = [];
  const { certFile, keyFile } = certificates();
  const named = createTlsServer({ cert: readFileSync(certFile), key: readFileSync(keyFile) }, (socket) => {
    socket.on('error', () => undefined).on('data', (bytes) => heard.push(String(bytes)));
  });
  await once(named.listen(0, '127.0.0.1'), 'listening');
  const [link, writer] = [await connect(secure, 'tls'), await connect(secure)];
  onTestFinished(async () => {
    await secure.kill();
    named.close();
  });
  await link.call('REPLCONF', 'listening-port', (named.address() as AddressInfo).port, 'capa', 'psync2');
  link.call('PSYNC', '?', '-1').catch(() => undefined);
  await until('it is online', async () => String(await writer.call('INFO', 'replication')).includes('state=online'));
  await writer.call('JSON.SET', 'doc', '$', 1);
  await until('it is asked', () => heard.length > 0);
  expect(heard.join('')).toContain('JSON.SET');
});

const lacksXdelex = Number.parseFloat(redisVersion() ?? '') < 8.2;

test.runIf(lacksXdelex && hasReference())('a replica whose link was ended goes on once it is upgraded', async () => {
  const [replica, old] = await follow(startRedis);
  await run('XADD s 1-1 a b; XADD s 2-1 a b; XDELEX s IDS 1 1-1; SET after 1');
  await until('it is refused', () => old.log.includes('needs a server that has XDELEX'));
  await replica.call('SAVE');
  await old.kill();
  const replicaof = ['127.0.0.1', String(primary.address.port)];
  const upgraded = await startReference({ config: { ...config, replicaof }, dir: old.dir, port: old.address.port });
  const newer = await login(upgraded);
  onTestFinished(() => newer.close());
  await until('it has gone on', async () => (await newer.call('GET', 'after')) === '1');
  expect([await newer.call('XLEN', 's'), upgraded.log.includes('Full resync')]).toEqual([1, false]);
});
