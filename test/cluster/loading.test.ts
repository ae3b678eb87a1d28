/**
 * A cluster node while it loads a snapshot: what nodes.conf says can be asked, keys are not served, and the bus is closed.
 * Keyed commands and those that wait for the data answer as redis-server does; views of the cluster are answered, as
 * their flag says since Redis 7.2.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect as connectSocket } from 'node:net';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { keySlot } from '../../src/base/crc16.ts';
import { claimPort } from '../support/free-port.ts';
import { isLong } from '../support/long-run.ts';
import { hasRedis } from '../support/redis-binary.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startRedis, startTessera } from '../support/start-server.ts';
import type { StartOptions } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { me } from '../unit/cluster/support.ts';

/** So many keys, with a rest after each, take longer to load than the tests need. A redis-server looks at its clients after each value. */
const keyCount = 10_000;
const slowly = { 'key-load-delay': '10000', 'loading-process-events-interval-bytes': '1024' };
const valueBytes = 1100;
const loading = '-LOADING Redis is loading the dataset in memory\r\n';
/** A key of a slot that nobody owns. */
const unserved = Array.from({ length: 10_000 }, (_, i) => `key:${i}`).find((key) => keySlot(Buffer.from(key), 0, key.length) > 16_000)!;
const servers: Server[] = [];
const clients: RespClient[] = [];

/** A data directory with a snapshot of redis-server, without a checksum; this node owns all slots but those from 16001. */
function prepared(): string {
  const dir = makeTempDir('loading');
  const value = `${String.fromCharCode(0x40 | (valueBytes >> 8), valueBytes & 255)}${'x'.repeat(valueBytes)}`;
  const keys = Array.from({ length: keyCount }, (_, i) => `{a}${i}`).map((key) => `\0${String.fromCharCode(key.length)}${key}${value}`);
  writeFileSync(join(dir, 'dump.rdb'), `REDIS0010\0\x01a\x05hello${keys.join('')}\xff${'\0'.repeat(8)}`, 'latin1');
  writeFileSync(join(dir, 'nodes.conf'), `${me} 127.0.0.1:7001@17001 myself,master - 0 0 1 connected 0-16000\nvars currentEpoch 1 lastVoteEpoch 0\n`);
  return dir;
}

function configOf(busPort: number): Record<string, string> {
  return { 'cluster-enabled': 'yes', 'cluster-port': String(busPort), 'cluster-require-full-coverage': 'no' };
}

async function startLoading(start: (options: StartOptions) => Promise<Server>, busPort: number): Promise<RespClient> {
  const server = await start({ dir: prepared(), awaitReady: false, config: { ...configOf(busPort), ...slowly } });
  servers.push(server);
  const client = await until('it listens', () => connect(server).catch(() => undefined));
  clients.push(client);
  return client;
}

async function isListening(port: number): Promise<boolean> {
  return await new Promise((resolve) => {
    const socket = connectSocket(port, '127.0.0.1', () => {
      socket.destroy();
      resolve(true);
    });
    socket.on('error', () => resolve(false));
  });
}

/** Sends all commands at once, since redis-server takes its time between two looks at its clients. */
async function allOf(client: RespClient): Promise<string[]> {
  return (await client.pipelineRaw(judged)).map(String);
}

afterAll(async () => {
  for (const client of clients) client.close();
  for (const server of servers) await server.kill();
});

/** The commands whose replies are compared byte by byte, since the errors' texts are the same in both servers. */
const judged: readonly (readonly string[])[] = [
  ['GET', 'a'], ['SET', 'a', '1'], ['GET', 'b'], ['MGET', 'a', 'b'], ['MGET', '{a}1', '{a}2'], ['GET', unserved], ['DUMP', 'a'], ['DBSIZE'],
  ['PING'], ['CLUSTER', 'ADDSLOTS', '16001'], ['CLUSTER', 'SETSLOT', '1', 'STABLE'], ['CLUSTER', 'COUNTKEYSINSLOT', '1'], ['CLUSTER', 'MEET', '127.0.0.1', '7000'],
  ['CLUSTER', 'RESET'], ['CLUSTER', 'FOO'], ['CLUSTER', 'KEYSLOT'], ['ASKING'], ['READONLY'], ['READWRITE'],
  ['MIGRATE', '127.0.0.1', '1', 'a', '0', '10'], ['MIGRATE', '127.0.0.1', '1', unserved, '0', '10'], ['MIGRATE', '127.0.0.1', '1', 'a', '0', '10', 'KEYS', 'a'],
  ['MIGRATE', '127.0.0.1', '1', '', '0', '10', 'KEYS', 'a', 'b'], ['MIGRATE', '127.0.0.1', '1', '', '0', '10', 'KEYS', 'a'],
  ['MIGRATE', '127.0.0.1', '1', '', '0', '10', 'AUTH', 'keys', 'KEYS', '{a}1', '{a}2'], ['MIGRATE', '127.0.0.1', '1', '', 'x', '10', 'KEYS'],
  ['MIGRATE', '127.0.0.1', '1', '', '0', '10'], ['MIGRATE', '127.0.0.1', '1', 'a', '0'], ['MIGRATE', '127.0.0.1', '1', 'a', '0', '10', 'FOO'], ['PING'],
];

describe('a cluster node that loads', () => {
  let client: RespClient;
  let busPort: number;
  let replies: string[] = [];

  beforeAll(async () => {
    busPort = await claimPort();
    client = await startLoading(startTessera, busPort);
    replies = await allOf(client);
  });

  test('answers what concerns the cluster alone', async () => {
    expect(replies.at(-1)).toBe(loading);
    expect(String(await client.call('CLUSTER', 'MYID'))).toBe(me);
    expect(await client.call('CLUSTER', 'KEYSLOT', 'a')).toBe(15_495);
    expect(String(await client.call('CLUSTER', 'INFO'))).toContain('cluster_state:fail\r\ncluster_slots_assigned:16001\r\n');
    expect(String(await client.call('CLUSTER', 'NODES'))).toMatch(/^a{40} .* myself,master - 0 0 1 connected 0-16000\n$/);
    expect((await client.callRaw('CLUSTER', 'SLOTS')).toString()).toContain(':16000\r\n');
    expect((await client.callRaw('CLUSTER', 'LINKS')).toString()).toBe('*0\r\n');
    expect(await isListening(busPort)).toBe(false);
    expect((await client.callRaw('PING')).toString()).toBe(loading);
  });

  test.runIf(hasRedis())('refuses keys and changes as redis-server does', async () => {
    const redis = await startLoading(startRedis, await claimPort());
    const expected = await allOf(redis);
    expect(judged.map((words, i) => [...words, replies[i]])).toEqual(judged.map((words, i) => [...words, expected[i]]));
  });

  test('serves once the data is there', async () => {
    await servers[0]!.kill();
    const server = await startTessera({ dir: servers[0]!.dir, shards: 2, config: configOf(busPort) });
    servers.push(server);
    const again = await connect(server);
    clients.push(again);
    await until('the cluster is up', async () => (await again.callRaw('CLUSTER', 'INFO')).includes('cluster_state:ok'));
    expect(String(await again.call('GET', 'a'))).toBe('hello');
    expect((await again.callRaw('GET', unserved)).toString()).toBe('-CLUSTERDOWN Hash slot not served\r\n');
    expect(await isListening(busPort)).toBe(true);
  });
});

test.runIf(isLong)('a node claims only the slots of its keys, also if the first value has made its shard grow', async () => {
  const alone = await startTessera({ shards: 2 });
  const writer = await connect(alone);
  await writer.call('EVAL', "for i = 1, 20 do redis.call('RPUSH', 'a', string.rep('x', 1000000) .. i) end", '0');
  await writer.call('SAVE');
  await alone.kill();
  const node = await startTessera({ shards: 2, dir: alone.dir, config: { 'cluster-enabled': 'yes' } });
  servers.push(node);
  expect(await (await connect(node)).call('CLUSTER', 'INFO')).toContain('cluster_slots_assigned:1\r\n');
});
