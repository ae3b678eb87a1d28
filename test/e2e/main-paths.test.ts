/** The main path of each feature on a real server. They share servers, since a start costs more than most of them. */
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { MixedCluster, type ClusterMember } from '../cluster/mixed-cluster.ts';
import { gatherCrowd } from '../support/crowd.ts';
import { claimPort } from '../support/free-port.ts';
import { noise } from '../support/noise.ts';
import { encodeCommand, type RespClient } from '../support/resp-client.ts';
import { decodeReply } from '../support/resp-reply.ts';
import type { Server } from '../support/server.ts';
import { connect, type StartOptions, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';

const keys = Array.from({ length: 2000 }, (_, i) => `key:${i}`);
const valueOf = (key: string): string => noise(1000, key).toString('latin1');
const fill = (client: RespClient) => client.pipeline(keys.map((key) => ['SET', key, noise(1000, key)]));
const next = async (client: RespClient) => decodeReply((await client.readReply()) as Buffer);
const say = async (client: RespClient, line: string) => String(await client.callRaw(...line.split(' '))).trimEnd();

async function fieldOf(client: RespClient, name: string): Promise<string | undefined> {
  return new RegExp(`^${name}:(.*)\r$`, 'm').exec(String(await client.call('INFO', 'everything')))?.[1];
}

/** Returns the values of all keys at a further server. */
async function valuesAt(options: StartOptions): Promise<unknown> {
  const server = await startTessera({ shards: 1, ...options });
  const client = await connect(server);
  await until('it has the keys', async () => (await client.call('DBSIZE')) === keys.length);
  return await client.call('MGET', ...keys).finally(() => server.kill());
}

describe('a server of a large host', () => {
  const crowd = gatherCrowd(16);
  const two = () => crowd.clients as [RespClient, RespClient];

  test('runs a transaction over several shards, unless a watched key has changed', async () => {
    const [one, other] = two();
    const transaction = [['MULTI'], ['INCR', 'a'], ['INCR', 'b'], ['EXEC']];
    expect((await one.pipeline(transaction)).at(-1)).toEqual([1, 1]);
    await one.call('WATCH', 'c');
    await other.call('SET', 'c', 1);
    expect((await one.pipeline(transaction)).at(-1)).toBeNull();
    expect(await other.call('MGET', 'a', 'b', 'c')).toEqual(['1', '1', '1']);
  });

  test('runs scripts and functions over several shards', async () => {
    const [client] = two();
    const body = "redis.call('SET', KEYS[1], 'v') return redis.call('RENAME', KEYS[1], KEYS[2])";
    expect(await client.call('EVAL', body, 2, 'a', 'b')).toBe('OK');
    await client.call('FUNCTION', 'LOAD', `#!lua name=own\nredis.register_function('f', function(KEYS) ${body} end)`);
    expect(await client.call('FCALL', 'f', 2, 'c', 'd')).toBe('OK');
    expect(await client.call('MGET', 'a', 'b', 'c', 'd')).toEqual([null, 'v', null, 'v']);
  });

  test('serves a blocked client', async () => {
    const [worker, producer] = two();
    worker.write(encodeCommand(['BLPOP', 'a', 'b', 0]));
    await until('it is blocked', async () => (await fieldOf(producer, 'blocked_clients')) === '1');
    await producer.call('RPUSH', 'b', 'job');
    expect(await next(worker)).toEqual(['b', 'job']);
  });

  test('tells a caching client of a change', async () => {
    const [cache, writer] = two();
    await cache.pipeline([
      ['HELLO', 3],
      ['CLIENT', 'TRACKING', 'ON'],
      ['GET', 'a'],
    ]);
    await writer.call('SET', 'a', 1);
    expect(String(await cache.readReply())).toBe('>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\na\r\n');
  });

  test('holds a user to its rules', async () => {
    const [admin, app] = two();
    await say(admin, 'ACL SETUSER app on >secret ~app:* +@string');
    expect(await say(app, 'AUTH app wrong')).toMatch(/^-WRONGPASS/);
    expect([await say(app, 'AUTH app secret'), await say(app, 'SET app:a 1')]).toEqual(['+OK', '+OK']);
    expect(await say(app, 'SET other 1')).toBe('-NOPERM No permissions to access a key');
    expect(await say(app, 'FLUSHALL')).toBe("-NOPERM User app has no permissions to run the 'flushall' command");
  });

  test('evicts at maxmemory', async () => {
    const [client] = two();
    const limit = Number(await fieldOf(client, 'used_memory')) + 1_000_000;
    await say(client, `CONFIG SET maxmemory ${limit} maxmemory-policy allkeys-lru`);
    expect(new Set(await fill(client))).toEqual(new Set(['OK']));
    await until('it is within its limit', async () => Number(await fieldOf(client, 'used_memory')) <= limit);
    const [kept, evicted] = [Number(await client.call('DBSIZE')), Number(await fieldOf(client, 'evicted_keys'))];
    expect([kept > 0, evicted > 0, kept + evicted]).toEqual([true, true, keys.length]);
    await say(client, 'CONFIG SET maxmemory 0');
  });
});

describe('a server with files', () => {
  const config = { appendonly: 'yes', maxmemory: '1mb', 'cold-directory': 'cold', 'audit-log': 'audit.log' };
  let server: Server;
  let client: RespClient;
  let httpPort: number;

  beforeAll(async () => {
    httpPort = await claimPort();
    server = await startTessera({ shards: 2, config: { ...config, 'http-port': String(httpPort) } });
    client = await connect(server);
    await fill(client);
  });

  test('keeps values on disk that do not fit into memory', async () => {
    await until('most are on disk', async () => Number(await fieldOf(client, 'cold_keys')) > keys.length / 2);
    expect(await client.call('GET', keys[0]!)).toBe(valueOf(keys[0]!));
  });

  test('answers commands, probes and Prometheus over HTTP', async () => {
    const headers = { authorization: 'Bearer any' };
    const get = async (path: string) => await fetch(`http://127.0.0.1:${httpPort}${path}`, { headers });
    expect(await (await get('/strlen/key:1')).json()).toEqual({ result: 1000 });
    expect((await get('/health/live')).status).toBe(200);
    expect(await (await get('/metrics')).text()).toMatch(/^redis_db_keys\{db="db0"\} 2000$/m);
  });

  test('writes an audit log', async () => {
    await client.call('DEL', 'audited');
    const path = join(server.dir, 'audit.log');
    const [line] = await until('it has the line', () => /.*audited.*/.exec(readFileSync(path, 'utf8')));
    expect(line).toMatch(/\bdel\b/i);
  });

  test('gives a replica all keys', async () => {
    expect(await valuesAt({ config: { replicaof: ['127.0.0.1', String(server.address.port)] } })).toEqual(
      keys.map(valueOf),
    );
  });

  test('has all keys after kill -9, in its snapshot and in its AOF', async () => {
    expect(await client.call('SAVE')).toBe('OK');
    await server.kill();
    const dir = makeTempDir('snapshot');
    cpSync(join(server.dir, 'dump.rdb'), join(dir, 'dump.rdb'));
    expect(await valuesAt({ dir })).toEqual(keys.map(valueOf));
    expect(await valuesAt({ dir: server.dir, config })).toEqual(keys.map(valueOf));
  });
});

describe('a cluster', () => {
  let cluster: MixedCluster;
  afterAll(async () => await cluster.stop());

  test('redirects, moves a slot with its keys, and forwards as a proxy', async () => {
    cluster = await MixedCluster.start(['tessera', 'tessera'], {}, { shards: 1 });
    const [owner, other] = cluster.members as [ClusterMember, ClusterMember];
    await say(owner.client, 'CLUSTER ADDSLOTSRANGE 0 16383');
    await say(owner.client, `CLUSTER MEET 127.0.0.1 ${other.port} ${other.options.config!['cluster-port']}`);
    await cluster.converge();
    for (const member of cluster.members) await member.isUp();
    const slot = await owner.client.call('CLUSTER', 'KEYSLOT', 'a');
    await say(owner.client, 'SET a 1');
    expect(await say(other.client, 'GET a')).toBe(`-MOVED ${slot} 127.0.0.1:${owner.port}`);

    expect(await say(owner.client, `CLUSTER MIGRATESLOTS SLOTSRANGE ${slot} ${slot} NODE ${await other.id()}`)).toBe(
      '+OK',
    );
    await until('it has moved', async () => (await say(owner.client, 'GET a')).endsWith(`:${other.port}`));

    await owner.kill();
    Object.assign(owner.options.config!, { 'cluster-forward': 'yes' });
    await owner.start();
    await owner.isUp();
    expect(await owner.client.call('GET', 'a')).toBe('1');
  });
});
