/** Snapshots on disk: redis-server reads them, a restart finds them, and one that fails leaves the last good one. */
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, describe, expect, test } from 'vitest';
import { basePart, incrementPart } from '../../formats/dataset.ts';
import { isLong, longOnly, sized } from '../../support/long-run.ts';
import { hasRedis } from '../../support/redis-binary.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startRedis, startTessera, type StartOptions } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

/** Hashes with fields that expire are not for redis-server 7.0. */
const dataset = [['FUNCTION', 'LOAD', '#!lua name=lib\nredis.register_function("answer", function() return 42 end)'], ...basePart].filter(([name]) => name !== 'HPEXPIREAT' && name !== 'HPEXPIRE');

let running: Server | undefined;
afterEach(async () => await running?.kill());

async function use<T>(options: StartOptions, action: (client: RespClient) => Promise<T>, start = startTessera): Promise<T> {
  running = await start(options);
  const client = await connect(running, 'tcp', 60_000);
  try {
    return await action(client);
  } finally {
    client.close();
    await running.stop();
  }
}

async function infoOf(client: RespClient): Promise<Record<string, string>> {
  const text = String(await client.call('INFO', 'persistence'));
  return Object.fromEntries(text.split('\r\n').map((line) => line.split(':') as [string, string]));
}

describe('a snapshot', () => {
  test.runIf(hasRedis())('with every type starts redis-server, whatever way it was written, and comes back', async () => {
    for (const [i, config] of [{}, { rdbcompression: 'no', rdbchecksum: 'no', 'maxmemory-policy': 'allkeys-lfu' }].entries()) {
      const dir = makeTempDir('snapshot');
      const digest = await use({ dir, shards: 1 + i * 2, config }, async (client) => {
        await client.pipeline(dataset);
        // Redis 7 knows no such marks, and has to pass over what the file says of them.
        expect(await client.call('BLESS', 'SET', 'list:small', 'NO-EVICT')).toBe(1);
        expect(await client.call('SAVE')).toBe('OK');
        return await client.call('DEBUG', 'DIGEST');
      });
      expect(await use({ dir }, async (client) => (await client.pipeline([['DEBUG', 'DIGEST'], ['FCALL', 'answer', 0], ['SAVE']])).slice(0, 2), startRedis)).toEqual([digest, 42]);
      expect(await use({ dir, shards: 2 }, async (client) => await client.pipeline([['DEBUG', 'DIGEST'], ['FCALL', 'answer', 0]]))).toEqual([digest, 42]);
    }
  });

  test.runIf(isLong && hasRedis())('is fetched by redis-cli, with or without keys, and restored by a node with another number of shards', async () => {
    const dir = makeTempDir('backup');
    const functionsDir = makeTempDir('functions');
    const digest = await use({ shards: 2 }, async (client) => {
      await client.pipeline(dataset);
      await promisify(execFile)('redis-cli', ['-p', String(running!.address.port), '--rdb', join(dir, 'dump.rdb')]);
      await promisify(execFile)('redis-cli', ['-p', String(running!.address.port), '--functions-rdb', join(functionsDir, 'dump.rdb')]);
      return await client.call('DEBUG', 'DIGEST');
    });
    expect(await use({ dir, shards: 3, config: { appendonly: 'yes' } }, async (client) => await client.call('DEBUG', 'DIGEST'))).toBe(digest);
    expect(await use({ dir: functionsDir }, async (client) => await client.pipeline([['DBSIZE'], ['FCALL', 'answer', 0]]), startRedis)).toEqual([0, 42]);
  });

  test('is written at the end if and only if there are save points, also next to append only files', async () => {
    const dir = makeTempDir('snapshot');
    await use({ dir, config: { save: '3600 1' } }, async (client) => await client.call('SET', 'a', '1'));
    expect(readdirSync(dir)).toEqual(['dump.rdb']);
    const before = readFileSync(join(dir, 'dump.rdb'));
    await use({ dir }, async (client) => {
      expect(await client.call('GET', 'a')).toBe('1');
      await client.call('SET', 'a', '2');
    });
    expect(readFileSync(join(dir, 'dump.rdb'))).toEqual(before);
    const other = makeTempDir('snapshot');
    await use({ dir: other, config: { appendonly: 'yes', save: '3600 1 300 100 60 10000' } }, async (client) => await client.call('SET', 'a', '1'));
    expect(existsSync(join(other, 'dump.rdb'))).toBe(true);
  });

  test('begins when a save point is due, and SHUTDOWN NOSAVE leaves it as the last one', async () => {
    const dir = makeTempDir('snapshot');
    await use({ dir, config: { save: '1 3' } }, async (client) => {
      await client.call('MSET', 'a', '1', 'b', '2');
      await client.call('RPUSH', 'c', '1', '2');
      await until('the save point is due', async () => (await infoOf(client))['rdb_saves'] === '1', 20_000);
      expect(await infoOf(client)).toMatchObject({ rdb_changes_since_last_save: '0', rdb_last_bgsave_status: 'ok', rdb_bgsave_in_progress: '0' });
      await client.pipeline([['CONFIG', 'SET', 'save', '3600 1'], ['SET', 'a', 'later']]);
      client.callRaw('SHUTDOWN', 'NOSAVE').catch(() => undefined);
      await until('the server has gone', () => client.closed, 20_000);
      await running!.exited;
    });
    await use({ dir }, async (client) => expect(await client.call('GET', 'a')).toBe('1'));
  });

  test('that cannot be written leaves the last good one, refuses writes until one succeeds, and keeps the server from ending', async () => {
    const dir = makeTempDir('snapshot');
    await use({ dir, config: { save: '3600 1' } }, async (client) => {
      await client.pipeline([['SET', 'a', '1'], ['SAVE'], ['SET', 'a', '2']]);
      renameSync(dir, `${dir}-gone`);
      expect(String(await client.callRaw('SAVE'))).toBe('-ERR\r\n');
      expect(await infoOf(client)).toMatchObject({ rdb_last_bgsave_status: 'err' });
      expect(String(await client.callRaw('SET', 'a', '3'))).toMatch(/^-MISCONF Redis is configured to save RDB snapshots, but/);
      expect(await client.call('GET', 'a')).toBe('2');
      expect(String(await client.callRaw('SHUTDOWN'))).toBe('-ERR Errors trying to SHUTDOWN. Check logs.\r\n');
      renameSync(`${dir}-gone`, dir);
      expect(readdirSync(dir)).toEqual(['dump.rdb']);
      expect(await client.pipeline([['SAVE'], ['SET', 'a', '4']])).toEqual(['OK', 'OK']);
    });
    expect(running!.log).toMatch(/Could not save the DB on disk; dump\.rdb stays as it was: .*No such file or directory/);
    await use({ dir }, async (client) => expect(await client.call('GET', 'a')).toBe('4'));
  });

  test.runIf(isLong)('of many keys takes in none of the writes that come meanwhile, and several may be under way', async () => {
    const dir = makeTempDir('snapshot');
    const keyCount = sized(12_000, 60_000);
    const digest = await use({ dir, shards: 2 }, async (client) => {
      await client.call('DEBUG', 'POPULATE', keyCount, 'key', '50');
      const before = await client.call('DEBUG', 'DIGEST');
      client.write('*1\r\n$6\r\nBGSAVE\r\n');
      for (let i = 0; i < sized(12, 40); i++) await client.pipeline(Array.from({ length: 500 }, (_, j) => ['SET', `key:${(i * 7919 + j * 97) % keyCount}`, `new ${i}`]));
      await until('it is written', async () => (await infoOf(client))['rdb_saves'] === '1', 60_000);
      expect(await client.call('DEBUG', 'DIGEST')).not.toBe(before);
      await client.call('CONFIG', 'SET', 'save', '');
      renameSync(join(dir, 'dump.rdb'), join(dir, 'kept.rdb'));
      return before;
    });
    await use({ dir, config: { dbfilename: 'kept.rdb' } }, async (client) => expect(await client.call('DEBUG', 'DIGEST')).toBe(digest));
  });
});

describe('append only files', () => {
  test.each<[string, number, number]>([['yes', sized(10_000, 100_000), 3], ...longOnly<[string, number, number]>(['no', 20_000, 2])])('are compacted by themselves when they have grown (aof-use-rdb-preamble %s, %i INCR of one key), and open with %i shards', async (preamble, count, shards) => {
    const dir = makeTempDir('compaction');
    // The longer name has fewer commands fill a megabyte.
    const counter = 'counter'.repeat(sized(14, 1));
    const config = { appendonly: 'yes', 'aof-use-rdb-preamble': preamble, 'auto-aof-rewrite-min-size': '100kb' };
    const digest = await use({ dir, shards: 2, config }, async (client) => {
      await client.pipeline(dataset);
      for (let i = 0; i < count; i += 1000) await client.pipelineRaw(Array.from({ length: 1000 }, () => ['INCR', counter]));
      await until('they are written anew', async () => Number((await infoOf(client))['aof_rewrites']) > 0, 60_000);
      await until('they are small', async () => Number((await infoOf(client))['aof_current_size']) < 1_000_000, 60_000);
      await client.pipeline(incrementPart);
      return await client.call('DEBUG', 'DIGEST');
    });
    const names = readdirSync(join(dir, 'appendonlydir/gen-1/shard-0'));
    expect(names.filter((name) => name.includes('.base.')).map((name) => name.split('.').at(-1))).toEqual([preamble === 'yes' ? 'rdb' : 'aof']);
    expect(await use({ dir, shards, config }, async (client) => await client.pipeline([['DEBUG', 'DIGEST'], ['FCALL', 'answer', 0]]))).toEqual([digest, 42]);
  });

  test.runIf(isLong)('go on as they are when no new ones can be written', async () => {
    const dir = makeTempDir('compaction');
    const config = { appendonly: 'yes' };
    await use({ dir, shards: 1, config }, async (client) => {
      await client.call('SET', 'a', '1');
      mkdirSync(join(dir, 'appendonlydir/gen-1/shard-0/temp-appendonly.aof.manifest'));
      await client.call('BGREWRITEAOF');
      await until('it has failed', async () => (await infoOf(client))['aof_last_bgrewrite_status'] === 'err', 60_000);
      expect(await client.call('SET', 'b', '2')).toBe('OK');
    });
    await use({ dir, shards: 1, config }, async (client) => {
      expect(await client.call('MGET', 'a', 'b')).toEqual(['1', '2']);
    });
  });
});
