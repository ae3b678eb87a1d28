/** Tests that a user who comes from redis-server with a dump.rdb finds all keys again, and the file as it was. */
import { copyFileSync, existsSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { basePart } from '../../formats/dataset.ts';
import { describeData } from '../../formats/describe-data.ts';
import { askRedisFiles } from '../../formats/redis-files.ts';
import { isLong, longOnly } from '../../support/long-run.ts';
import { hasRedis } from '../../support/redis-binary.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startRedis, startTessera } from '../../support/start-server.ts';
import type { StartOptions } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const recorded = join(import.meta.dirname, '../../formats/redis-7.0');
const answers = readFileSync(join(recorded, 'dump-answers.txt'), 'utf8');
const memoryOnly = { appendonly: 'no', save: '' };
const logging = { appendonly: 'yes' };
const keysOfOneSlot = Array.from({ length: 8 }, (_, i) => `\0\x04{a}${i}\x01b`).join('');

let running: Server | undefined;
afterEach(async () => await running?.kill());

async function use<T>(options: StartOptions, action: (client: RespClient) => Promise<T>, start = startTessera): Promise<T> {
  running = await start(options);
  const client = await connect(running);
  try {
    return await action(client);
  } finally {
    client.close();
    await running.stop();
  }
}

function directoryWith(dump: Uint8Array): string {
  const dir = makeTempDir('dump');
  writeFileSync(join(dir, 'dump.rdb'), dump);
  return dir;
}

/** Returns a file without a checksum; `records` are in latin1. */
function fileOf(records: string): Buffer {
  return Buffer.from(`REDIS0010${records}\xff${'\0'.repeat(8)}`, 'latin1');
}

/** Returns records of strings `key:<i>` of 100 bytes. */
function manyKeys(count: number): Buffer {
  const value = `\x40\x64${'x'.repeat(100)}`;
  return fileOf(Array.from({ length: count }, (_, i) => `\0${String.fromCharCode(`key:${i}`.length)}key:${i}${value}`).join(''));
}

async function infoOf(client: RespClient): Promise<Map<string, string>> {
  const text = String(await client.call('INFO', 'persistence'));
  return new Map(text.split('\r\n').map((line) => line.split(':') as [string, string]));
}

type Refusal = [what: string, config: Record<string, string>, dump: Buffer, reason: RegExp];

describe('dump.rdb', () => {
  test.each([...longOnly(1), 3])('is loaded by %i shards with every type, database and expiry, as redis-server loads it', async (shards) => {
    const dir = directoryWith(readFileSync(join(recorded, 'dump.rdb')));
    await use({ dir, shards, config: memoryOnly }, async (client) => {
      expect(await askRedisFiles(client)).toBe(answers);
      expect([...await infoOf(client)]).toEqual(expect.arrayContaining([['loading', '0'], ['rdb_last_load_keys_loaded', '31'], ['rdb_last_load_keys_expired', '1']]));
    });
    expect(readdirSync(dir)).toEqual(['dump.rdb']);
  });

  test.each(['redis-8.6', 'valkey-9.1'])('of %s has what the same commands make here', async (folder) => {
    const dir = directoryWith(readFileSync(join(recorded, '..', folder, 'dump.rdb')));
    await use({ dir, shards: 2, config: memoryOnly }, async (client) => {
      expect(await client.call('FCALL', 'answer', 0)).toBe(42);
      const found = await describeData(client);
      await client.pipeline([['FLUSHALL'], ['SELECT', 0], ...basePart]);
      // The times at which entries were delivered are those of the day.
      const [given, wanted] = [found, await describeData(client)].map((text) => text.replaceAll(/"(seen-time|active-time)",-?\d+|(?<=\["\d+-1",("\w+",)?)\d{13}/g, 'then'));
      expect(given).toBe(wanted);
    });
  });

  test('is taken over into append only files, which count from then on', async () => {
    const before = readFileSync(join(recorded, 'dump.rdb'));
    const dir = directoryWith(before);
    await use({ dir, shards: 2, config: logging }, async (client) => {
      expect(await askRedisFiles(client)).toBe(answers);
      await client.pipeline([['FLUSHALL'], ['SET', 'a', 1]]);
    });
    expect(running!.log).toMatch(/Taking over .*dump\.rdb into append only files/);
    await use({ dir, shards: 3, config: logging }, async (client) => {
      expect(await client.call('KEYS', '*')).toEqual(['a']);
    });
    expect(running!.log).not.toContain('dump.rdb');
    expect(readFileSync(join(dir, 'dump.rdb'))).toEqual(before);
  });

  test('has the name that dbfilename says', async () => {
    const dir = directoryWith(fileOf(''));
    copyFileSync(join(recorded, 'dump.rdb'), join(dir, 'other name.rdb'));
    await use({ dir, config: { ...memoryOnly, dbfilename: 'other name.rdb' } }, async (client) => expect(await askRedisFiles(client)).toBe(answers));
  });

  test.runIf(isLong)('that comes after empty append only files is not loaded, and the log says how to', async () => {
    const dir = makeTempDir('dump');
    await use({ dir, config: logging }, async (client) => await client.call('PING'));
    copyFileSync(join(recorded, 'dump.rdb'), join(dir, 'dump.rdb'));
    await use({ dir, config: logging }, async (client) => expect(await client.call('DBSIZE')).toBe(0));
    expect(running!.log).toMatch(/The append only files are empty, and .*dump\.rdb is not loaded in their place/);
  });

  test.runIf(isLong)('that is put beside the append only files is warned of, unless the node has written it', async () => {
    const dir = makeTempDir('dump');
    const path = join(dir, 'dump.rdb');
    await use({ dir, config: logging }, async (client) => await client.pipeline([['SET', 'a', 1], ['SAVE']]));
    await use({ dir, config: logging }, async (client) => await client.call('PING'));
    expect(running!.log).not.toContain('dump.rdb');
    // As by cp -p from an old backup.
    copyFileSync(join(recorded, 'dump.rdb'), path);
    utimesSync(path, 1, 1);
    await use({ dir, config: logging }, async (client) => expect(await client.call('KEYS', '*')).toEqual(['a']));
    expect(running!.log).toMatch(/WARNING .*dump\.rdb is older than the append only files, and is NOT loaded.* move .*appendonlydir away/);
  });

  // The reader is the same whether append only files are to follow or not, so each file is opened in one of the two ways.
  test.each<Refusal>([
    ['is cut off', logging, readFileSync(join(recorded, 'dump.rdb')).subarray(0, 20_000), /at byte \d+ it ends too early\. The file is damaged: .* redis-check-rdb/],
    ['is damaged', memoryOnly, Buffer.from(readFileSync(join(recorded, 'dump.rdb'))).fill('?', 9000, 9001), /its checksum is wrong/],
    ['holds a value of a module', memoryOnly, fileOf('\x07\x03doc\x81\x41\xe2\x52\x38\xdf\x91\x2c\x03\0'), /the key .+doc.+ of database 0 has the type QeJSON-RL of a module/],
    ['needs more databases behind other keys', memoryOnly, fileOf(`${keysOfOneSlot}\xfe\x28\0\x03{a}\x01b`),
      /set databases to 41/],
    ...longOnly<Refusal>(
      ['is another file', logging, Buffer.from('something else that nobody knows'), /does not begin with REDIS or VALKEY/],
      ['is empty', memoryOnly, Buffer.alloc(0), /at byte 0 it ends too early/],
      ['holds functions that are none', logging, fileOf('\xf5\x0d#!lua name=f\n'), /holds a library of functions that cannot be loaded: /],
      ['holds a key twice', logging, fileOf('\0\x01a\x01b\0\x01a\x01c'), /it holds a key twice, so it is damaged/],
      ['needs more databases', memoryOnly, fileOf('\xfe\x14\0\x01a\x01b'), /holds keys of database 20, and there are only 16: set databases to 21 or more/],
    ),
  ])('that %s stops the start with the reason, and stays as it is', async (_, config, dump, reason) => {
    const dir = directoryWith(dump);
    await expect(startTessera({ dir, shards: 2, config })).rejects.toThrow(reason);
    expect(readFileSync(join(dir, 'dump.rdb'))).toEqual(Buffer.from(dump));
    expect(existsSync(join(dir, 'appendonlydir', 'gen-1'))).toBe(false);
  });

  test.runIf(isLong)('tells how far loading is, and survives a kill in the middle of it', async () => {
    const keyCount = 1000;
    const dir = directoryWith(manyKeys(keyCount));
    running = await startTessera({ dir, shards: 2, config: { ...logging, 'key-load-delay': '1000000' }, awaitReady: false });
    const client = await until('it listens', () => connect(running!).catch(() => undefined));
    const info = await until('it loads', async () => {
      const found = await infoOf(client);
      return Number(found.get('loading_loaded_bytes')) > 0 ? found : undefined;
    });
    expect(String(await client.callRaw('GET', 'key:1'))).toBe('-LOADING Redis is loading the dataset in memory\r\n');
    expect(info.get('loading_total_bytes')).toBe(String(readFileSync(join(dir, 'dump.rdb')).length));
    expect(Number(info.get('loading_loaded_perc'))).toBeLessThan(100);
    client.close();
    await running.kill();
    await use({ dir, shards: 2, config: logging }, async (again) => {
      expect(await again.pipeline([['DBSIZE'], ['GET', `key:${keyCount - 1}`]])).toEqual([keyCount, 'x'.repeat(100)]);
    });
  });

  test.runIf(hasRedis())('opens whole however redis-server was set to write it', async () => {
    const dir = makeTempDir('dump');
    const plain = {
      rdbcompression: 'no', rdbchecksum: 'no', 'maxmemory-policy': 'allkeys-lru', 'list-compress-depth': '1', 'list-max-listpack-size': '3',
      'hash-max-listpack-entries': '0', 'set-max-intset-entries': '0', 'zset-max-listpack-entries': '0', 'stream-node-max-entries': '7',
    };
    const digest = await use({ dir, config: plain }, async (client) => (await client.pipeline([...basePart, ['SAVE'], ['DEBUG', 'DIGEST']])).at(-1), startRedis);
    expect(digest).toMatch(/^[0-9a-f]{40}$/);
    await use({ dir, shards: 2, config: memoryOnly }, async (client) => expect(await client.call('DEBUG', 'DIGEST')).toBe(digest));
  });
});
