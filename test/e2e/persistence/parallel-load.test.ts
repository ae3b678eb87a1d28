/** A file is read once, however many shards store its keys. */
import { readFileSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, type StartOptions, startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const usual = { save: '', appendonly: 'no', rdbcompression: 'no', 'enable-debug-command': 'yes', 'io-threads-always-active': 'no' };
const servers: Server[] = [];

async function start(dir: string, shards: number, config?: StartOptions['config']): Promise<[Server, RespClient]> {
  servers.push(await startTessera({ dir, shards, config: { ...usual, ...config } }));
  return [servers.at(-1)!, await connect(servers.at(-1)!, 'tcp', 60_000)];
}

const readBytesOf = ({ pid }: Server): number => Number(/rchar: (\d+)/.exec(readFileSync(`/proc/${pid}/io`, 'latin1'))![1]);
const hasInfo = async (client: RespClient, line: string): Promise<boolean> => String(await client.call('INFO')).includes(`\n${line}\r`);

afterAll(() => Promise.all(servers.map((server) => server.kill())));

test('a large snapshot, which a thread of its own reads, brings its indexes and values of modules, or is refused if it is cut', async () => {
  const dir = makeTempDir('large-load');
  const [server, client] = await start(dir, 1);
  const lines = ['DEBUG POPULATE 700 key 100000', 'JSON.SET note $ {"n":1}', 'FT.CREATE notes ON JSON SCHEMA $.n NUMERIC', 'SAVE'];
  await client.pipelineRaw(lines.map((line) => line.split(' ')));
  await server.kill();
  const [next, other] = await start(dir, 1);
  expect([await other.call('DBSIZE'), await other.call('FT.SEARCH', 'notes', '*', 'NOCONTENT')]).toEqual([701, [1, 'note']]);
  await next.kill();
  truncateSync(join(dir, 'dump.rdb'), 69_000_000);
  await expect(start(dir, 1)).rejects.toThrow('it ends too early. The file is damaged');
});

describe.runIf(process.platform === 'linux')('with many shards', () => {
  const dir = makeTempDir('parallel-load');
  let [fileBytes, digest] = [0, ''];
  let first: Server;

  beforeAll(async () => {
    let client: RespClient;
    [first, client] = await start(dir, 2, { appendonly: 'yes', 'repl-diskless-sync-delay': '0' });
    await client.call('DEBUG', 'POPULATE', 4000, 'key', 5000);
    await client.pipelineRaw(Array.from({ length: 50 }, (_, i) => [['HSET', i, 'field', i], ['EXPIREAT', i, 4e9], ['SADD', `s${i}`, 'a', i]]).flat());
    await client.call('BGREWRITEAOF');
    await until('the files are rewritten', () => hasInfo(client, 'aof_rewrite_in_progress:0'));
    // A value that no chunk has room for, and commands whose keys come apart with another number of shards.
    await client.call('SETRANGE', 'large', 7_000_000, 'end');
    await client.call('SETRANGE', 'name0', 20_000, 'end');
    for (let i = 0; i < 12; i++) {
      await client.pipelineRaw([['COPY', `name${i}`, `copy${i}`, 'DB', 2], ['RENAME', `name${i}`, `name${i + 1}`], ['APPEND', `name${i + 1}`, i]]);
    }
    await client.pipelineRaw([['SWAPDB', 0, 1], ['SET', 'last', 1], ['SAVE']]);
    fileBytes = statSync(join(dir, 'dump.rdb')).size;
    digest = String(await client.call('DEBUG', 'DIGEST'));
  });

  test('a full sync reads the data set once', async () => {
    const [server, client] = await start(makeTempDir('replica'), 8);
    const before = readBytesOf(server);
    expect(await client.call('REPLICAOF', '127.0.0.1', first.address.port)).toBe('OK');
    await until('the replica has the data', () => hasInfo(client, 'master_link_status:up'), 30_000);
    // The socket counts too, and a second try if the large value comes slowly.
    expect(readBytesOf(server) - before).toBeLessThan(4.5 * fileBytes);
    expect(await client.call('DEBUG', 'DIGEST')).toBe(digest);
    await server.kill();
  });

  test('a start reads dump.rdb once', async () => {
    await first.stop();
    const [empty] = await start(makeTempDir('empty'), 8);
    const [server, client] = await start(dir, 8);
    // Each thread reads the program too, also those that only a load starts.
    expect(readBytesOf(server) - readBytesOf(empty)).toBeLessThan(1.9 * fileBytes);
    await empty.kill();
    expect(await client.call('DEBUG', 'DIGEST')).toBe(digest);
    await server.kill();
  });

  test('the logs of another number of shards are read for their checksums, and once for their keys', async () => {
    await first.stop();
    const [server, client] = await start(dir, 7, { appendonly: 'yes' });
    // The new files are read for their checksums too.
    expect(readBytesOf(server)).toBeLessThan(4.5 * fileBytes);
    expect(await client.call('DEBUG', 'DIGEST')).toBe(digest);
  });
});
