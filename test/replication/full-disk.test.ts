/**
 * A replica whose append-only files cannot be written in the middle of the stream. Nothing that the primary sends may be executed twice or left out,
 * which commands that depend on the old value would show for ever.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Random } from '../../src/base/random.ts';
import { canLimitFiles, limitFiles } from '../support/file-limit.ts';
import { longOnly } from '../support/long-run.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

const timeoutMs = 120_000;
const waitMs = 60_000;
const text = 'x'.repeat(100);
let servers: Server[];
let primary: RespClient;
let replica: RespClient;

beforeAll(async () => {
  servers = [await startTessera({ shards: 2, readyTimeoutMs: waitMs }), await startTessera({ shards: 3, readyTimeoutMs: waitMs, config: { appendonly: 'yes' } })];
  [primary, replica] = await Promise.all(servers.map((server) => connect(server, 'tcp', waitMs))) as [RespClient, RespClient];
  await replica.call('REPLICAOF', '127.0.0.1', servers[0]!.address.port);
}, timeoutMs);

afterAll(async () => {
  for (const client of [primary, replica]) client.close();
  for (const server of servers) await server.kill();
});

async function expectSameData(): Promise<void> {
  await until('both have the same data', async () => {
    const isUp = String(await replica.call('INFO', 'replication')).includes('master_link_status:up');
    return isUp && await primary.call('DEBUG', 'DIGEST') === await replica.call('DEBUG', 'DIGEST');
  }, waitMs);
}

async function write(random: Random, count: number): Promise<void> {
  await primary.pipeline(Array.from({ length: count }, () => {
    const key = random.below(20);
    return [['APPEND', `text:${key}`, text], ['INCR', `count:${key}`], ['LPUSH', `list:${key}`, text]][random.below(3)]!;
  }));
}

describe.skipIf(!canLimitFiles)('a replica whose disk fills up in the middle of the stream', () => {
  it.each([['everysec', 1], ...longOnly<[string, number]>(['always', 2], ['no', 3])])('has the data of its primary once there is room again, under %s (seed %i)', async (appendfsync, seed) => {
    const random = new Random(seed);
    await replica.call('CONFIG', 'SET', 'appendfsync', appendfsync);
    await expectSameData();
    limitFiles(servers[1]!, 20_000 + random.below(50_000));
    await write(random, 3000);
    await until('the disk is full', async () => String(await replica.call('INFO', 'persistence')).includes('aof_last_write_status:err'), waitMs);
    await write(random, 100);
    limitFiles(servers[1]!, 'unlimited');
    await write(random, 100);
    await expectSameData();
    expect(await replica.call('INFO', 'persistence')).toContain('aof_last_write_status:ok');
  }, timeoutMs);
});
