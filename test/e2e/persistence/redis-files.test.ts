/** Tests that a user who comes from redis-server finds all data again, and the old files where redis-server can take them up again. */
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { askRedisFiles } from '../../formats/redis-files.ts';
import { isLong } from '../../support/long-run.ts';
import { noise } from '../../support/noise.ts';
import { hasRedis } from '../../support/redis-binary.ts';
import { encodeCommand, type RespClient, type Word } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startRedis, startTessera } from '../../support/start-server.ts';
import type { StartOptions } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

const appendonly = 'yes';
const pastMs = 1_600_000_000_000;
const farMs = 4_102_444_800_000;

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

/** A data directory with the single file of redis-server before version 7. */
function directoryWith(...commands: readonly (readonly Word[])[]): string {
  const dir = makeTempDir('taken');
  writeFileSync(join(dir, 'appendonly.aof'), Buffer.concat([['SELECT', 0], ...commands].map(encodeCommand)));
  return dir;
}

describe('files of redis-server', () => {
  test('bring back no key that had expired, nor keep one that was written in time', async () => {
    const dir = directoryWith(
      ['SET', 'counter', 1], ['PEXPIREAT', 'counter', pastMs], ['INCR', 'counter'],
      ['RPUSH', 'cart', 'a'], ['PEXPIREAT', 'cart', pastMs], ['RPUSH', 'cart', 'b'],
      ['SET', 'renewed', 'a', 'PXAT', pastMs], ['APPEND', 'renewed', 'b'], ['PEXPIREAT', 'renewed', farMs],
      ['SET', 'kept', 'a', 'PXAT', pastMs], ['PERSIST', 'kept'],
    );
    await use({ dir, shards: 2, config: { appendonly } }, async (client) => {
      expect(((await client.call('KEYS', '*')) as string[]).toSorted()).toEqual(['kept', 'renewed']);
      expect(await client.pipeline([['GET', 'renewed'], ['PEXPIRETIME', 'renewed'], ['GET', 'kept'], ['TTL', 'kept']])).toEqual(['ab', farMs, 'a', -1]);
    });
  });

  test.runIf(isLong)('may hold relative times, which count from the start', async () => {
    const dir = directoryWith(['SET', 'a', 1], ['EXPIRE', 'a', 1000], ['SETEX', 'b', 1000, 1], ['SET', 'c', 1, 'EX', 1000]);
    await use({ dir, config: { appendonly } }, async (client) => {
      for (const left of await client.pipeline(['a', 'b', 'c'].map((key) => ['TTL', key]))) expect(left).toBeGreaterThan(900);
    });
  });

  test.runIf(isLong)('load whole with a maxmemory that is too small for them, which holds again afterwards', async () => {
    const values = Array.from({ length: 40 }, (_, i): Word[] => ['SET', `key ${i}`, noise(50_000, i)]);
    await use({ dir: directoryWith(...values), config: { appendonly, maxmemory: '1mb' } }, async (client) => {
      expect(await client.call('DBSIZE')).toBe(40);
      expect(await client.call('SET', 'more', 1)).toMatchObject({ text: expect.stringMatching(/^OOM /) });
      expect(await client.call('CONFIG', 'GET', 'maxmemory')).toEqual(['maxmemory', '1048576']);
    });
  });

  test.runIf(isLong)('may hold commands with more arguments and longer values than clients may send now', async () => {
    const elementCount = 1_100_000;
    const dir = directoryWith(['RPUSH', 'list', ...Array.from({ length: elementCount }, () => 1)], ['SET', 'long', 'x'.repeat(3_000_000)]);
    await use({ dir, config: { appendonly, 'proto-max-bulk-len': '1mb', 'client-query-buffer-limit': '1mb' } }, async (client) => {
      expect(await client.pipeline([['LLEN', 'list'], ['STRLEN', 'long']])).toEqual([elementCount, 3_000_000]);
    });
  });

  test.runIf(isLong)('may hold commands that failed when they were written', async () => {
    const dir = directoryWith(['SET', 'text', 'a'], ['LPUSH', 'text', 'b'], ['INCR', 'text'], ['SET', 'after', 'c']);
    await use({ dir, config: { appendonly } }, async (client) => {
      expect(await client.call('MGET', 'text', 'after')).toEqual(['a', 'c']);
    });
    expect(running!.log).toMatch(/WRONGTYPE.*LPUSH in the append only file answers with an error/);
  });

  test('are refused with commands that are not known here, and left as they are', async () => {
    const dir = directoryWith(['SET', 'a', 1], ['MOD.CALL', 'doc', '$', '{}']);
    await expect(startTessera({ dir, config: { appendonly } })).rejects.toThrow(
      /Unknown command 'MOD.CALL' reading the append only file .*appendonly\.aof at byte 50\. On the server that wrote it, run BGREWRITEAOF/);
    expect(readdirSync(dir)).toContain('appendonly.aof');
  });

  test.each([
    ['SET', 'a', 2, 'NEWOPTION'], ['ZADD', 'z', 'NEW', 'OPTIONS', 1, 'm'], ['MOVE', 'a', 1, 'NEWOPTION'],
  ])('are refused with an option of %s that is not known here', async (...command) => {
    const dir = directoryWith(['SET', 'a', 1], ['MULTI'], command, ['EXEC']);
    await expect(startTessera({ dir, config: { appendonly } })).rejects.toThrow(
      new RegExp(`its command ${command[0]} at byte \\d+ cannot be applied here \\(ERR .*run BGREWRITEAOF`));
  });

  test.runIf(isLong)('are refused if they need more databases', async () => {
    const dir = directoryWith(['SELECT', 20], ['SET', 'a', 1]);
    await expect(startTessera({ dir, config: { appendonly } })).rejects.toThrow(/holds keys of a database that does not exist, at byte 47: set databases to more/);
    await use({ dir, config: { appendonly, databases: '21' } }, async (client) => {
      expect(await client.pipeline([['SELECT', 20], ['GET', 'a']])).toEqual(['OK', '1']);
    });
  });

  test('open whole as redis-server 7 writes them by itself, with a base in RDB format', async () => {
    const dir = makeTempDir('taken');
    const recorded = join(import.meta.dirname, '../../formats/redis-7.0');
    cpSync(join(recorded, 'appendonlydir'), join(dir, 'appendonlydir'), { recursive: true });
    for (const shards of [2, 1]) {
      const answers = await use({ dir, shards, config: { appendonly } }, askRedisFiles);
      expect(answers).toBe(readFileSync(join(recorded, 'answers.txt'), 'utf8'));
    }
  });

  test('are kept in a folder of their own', async () => {
    const dir = directoryWith(['SET', 'a', 1]);
    const before = readFileSync(join(dir, 'appendonly.aof'));
    let firstLog = '';
    for (const value of ['1', '2']) {
      await use({ dir, config: { appendonly } }, async (client) => {
        expect(await client.call('GET', 'a')).toBe(value);
        await client.call('SET', 'a', 2);
      });
      firstLog ||= running!.log;
    }
    expect(readFileSync(join(dir, 'redis-server-1', 'appendonly.aof'))).toEqual(before);
    expect(firstLog).toContain(`The append only files of redis-server are kept in ${dir}/redis-server-1`);
    expect(readdirSync(dir).toSorted()).toEqual(['appendonlydir', 'redis-server-1']);
  });
});

describe.runIf(hasRedis())('directories that redis-server 7 has written', () => {
  const names = { appendfilename: 'my "ä" & file.aof', appenddirname: 'a folder' };

  test('are read with any names and with annotations, and open in redis-server again', async () => {
    const dir = makeTempDir('taken');
    const config = { appendonly, ...names, 'aof-use-rdb-preamble': 'no', 'aof-timestamp-enabled': 'yes' };
    await use({ dir, config }, async (client) => {
      await client.pipeline([['SET', 'a', 1], ['MULTI'], ['SET', 'b', 2, 'EX', 1000], ['RPUSH', 'c', 1, 2], ['EXEC'], ['SELECT', 3], ['SET', 'd', 4]]);
    }, startRedis);
    await use({ dir, shards: 2, config: { appendonly, ...names } }, async (client) => {
      expect(await client.pipeline([['MGET', 'a', 'b'], ['LRANGE', 'c', 0, -1], ['SELECT', 3], ['GET', 'd']])).toEqual([['1', '2'], ['1', '2'], 'OK', '4']);
    });
    await use({ dir: join(dir, 'a folder'), config: { ...config, appenddirname: 'redis-server-1' } }, async (client) => {
      expect(await client.call('MGET', 'a', 'b')).toEqual(['1', '2']);
    }, startRedis);
  });
});
