/** With save points, FLUSHALL is followed by a snapshot, so that a crash does not bring the keys back. */
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { RespClient } from '../../support/resp-client.ts';
import { connect, type StartOptions, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const save = '3600 1';

async function start(options: StartOptions) {
  const server = await startTessera({ shards: 2, ...options });
  onTestFinished(() => server.kill());
  return { server, client: await connect(server) };
}

async function field(client: RespClient, name: string): Promise<string> {
  return new RegExp(`${name}:(\\w+)`).exec(String(await client.call('INFO', 'persistence')))![1]!;
}

test('the reply waits for the snapshot, also if another was under way', async () => {
  const { server, client } = await start({ config: { save, 'io-threads': '2' } });
  for (const mode of ['SYNC', 'ASYNC']) {
    await client.pipeline([['DEBUG', 'POPULATE', 50_000], ['SAVE'], ['BGSAVE']]);
    expect(await client.call('FLUSHALL', mode)).toBe('OK');
    expect(await field(client, 'rdb_changes_since_last_save')).toBe('0');
    expect(await field(client, 'rdb_last_bgsave_status')).toBe('ok');
  }
  await server.kill();
  expect(await (await start({ dir: server.dir })).client.call('DBSIZE')).toBe(0);
});

test('a transaction, a script and a replica save too, and FLUSHDB does not', async () => {
  const { server, client } = await start({ config: { save } });
  const { client: replica } = await start({ config: { save, replicaof: `127.0.0.1 ${server.address.port}` } });
  await client.pipeline([['SET', 'a', 1], ['WAIT', 1, 0], ['FLUSHDB']]);
  expect(await field(client, 'rdb_saves')).toBe('0');
  for (const commands of [[['MULTI'], ['FLUSHALL'], ['EXEC']], [['EVAL', "redis.call('FLUSHALL')", 0]]]) {
    await client.pipeline([['SET', 'a', 1], ...commands, ['WAIT', 1, 0]]);
    for (const each of [client, replica]) {
      await until('all is saved', async () => (await field(each, 'rdb_changes_since_last_save')) === '0');
    }
  }
});

test('a snapshot that fails stops no writes, and without save points there is none', async () => {
  const { server, client } = await start({ config: { save } });
  const path = join(server.dir, 'dump.rdb');
  mkdirSync(path);
  expect([await client.call('FLUSHALL'), await client.call('SET', 'a', 1)]).toEqual(['OK', 'OK']);
  rmSync(path, { recursive: true });
  await client.pipeline([['CONFIG', 'SET', 'save', ''], ['FLUSHALL']]);
  expect(existsSync(path)).toBe(false);
});

test('without save points it cancels a BGSAVE that began before it, and no later one', async () => {
  const { server, client } = await start({});
  const path = join(server.dir, 'dump.rdb');
  await client.pipeline([['DEBUG', 'POPULATE', 200_000], ['BGSAVE'], ['FLUSHALL', 'SYNC']]);
  const info = String(await client.call('INFO', 'persistence', 'memory')).split('\r\n');
  for (const line of ['bgsave_in_progress:0', 'last_bgsave_status:ok', 'saves:0'])
    expect(info).toContain(`rdb_${line}`);
  expect([existsSync(path), info.includes('lazyfree_pending_objects:0')]).toEqual([false, true]);
  await client.pipeline([['MULTI'], ['FLUSHALL'], ['SET', 'a', 1], ['EXEC'], ['BGSAVE']]);
  await until('the snapshot is there', () => existsSync(path));
});
