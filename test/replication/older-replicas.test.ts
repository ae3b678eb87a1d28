/** A Redis or Valkey replica with default settings gets what it can apply, or its link ends. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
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
  await until('it has gone on', async () => (await replica.call('GET', 'after')) === '1');
  expect(heard).toBe('*1\r\n$8\r\nJSON.SET\r\n');
  expect(primary.log).toContain('cannot be asked whether it has JSON.SET');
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
