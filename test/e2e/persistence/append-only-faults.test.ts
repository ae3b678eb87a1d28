/** Append-only files on a disk that takes no more, in a directory that is taken, and while they are turned on or off. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { canLimitFiles, limitFiles } from '../../support/file-limit.ts';
import { isLong, longOnly, sized } from '../../support/long-run.ts';
import { CLOSED, encodeCommand, type RespClient } from '../../support/resp-client.ts';
import { ReplyError } from '../../support/resp-reply.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera, type StartOptions } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const misconf = /^MISCONF Errors writing to the AOF file: File too large/;
const refused = new ReplyError("ERR CONFIG SET failed (possibly related to argument 'appendonly') - Unable to turn on AOF. Check server logs.");
const running: Server[] = [];

afterEach(async () => {
  for (const server of running.splice(0)) await server.kill();
});

async function start(
  config: Record<string, string | string[]>, options: StartOptions = {},
): Promise<{ server: Server; client: RespClient }> {
  const server = await startTessera({ shards: 2, ...options, config });
  running.push(server);
  return { server, client: await connect(server) };
}

describe.skipIf(!canLimitFiles)('a disk that takes no more', () => {
  it.each(['everysec', ...longOnly('always', 'no')])('under %s, has no write answered with an error that took effect', async (appendfsync) => {
    const { server, client } = await start({ appendonly: 'yes', appendfsync });
    limitFiles(server, 100_000);
    let acknowledged = 0;
    const value = 'x'.repeat(20_000);
    for (;;) {
      client.write(encodeCommand(['APPEND', 'log', value]));
      const reply = await client.readReply();
      if (reply === CLOSED) break;
      expect(String(reply)).toBe(`:${++acknowledged * value.length}\r\n`);
    }
    expect(acknowledged).toBeGreaterThan(2);

    const other = await connect(server);
    expect(await other.call('SET', 'other', '1')).toEqual(new ReplyError(expect.stringMatching(misconf) as unknown as string));
    const length = Number(await other.call('STRLEN', 'log'));
    expect(length).toBeGreaterThanOrEqual(acknowledged * value.length);
    expect(await other.call('EXISTS', 'other')).toBe(0);

    limitFiles(server, 'unlimited');
    await until('writes are accepted again', async () => await other.call('SET', 'other', '2') === 'OK');
    await server.kill();
    const again = await start({ appendonly: 'yes' }, { dir: server.dir });
    expect([await again.client.call('STRLEN', 'log'), await again.client.call('GET', 'other')]).toEqual([length, '2']);
  });

  it.runIf(isLong)('does not keep logging from being switched off, after which writes are accepted', async () => {
    const { server, client } = await start({ appendonly: 'yes' });
    limitFiles(server, 1000);
    client.write(encodeCommand(['SET', 'large', 'x'.repeat(2000)]));
    expect(await client.readReply()).toBe(CLOSED);
    const other = await connect(server);
    expect(await other.call('CONFIG', 'SET', 'appendonly', 'no')).toBe('OK');
    expect(await other.call('SET', 'key', 'value')).toBe('OK');
    expect(await other.call('INFO', 'persistence')).toContain('aof_enabled:0');
  });

  it.runIf(isLong)('refuses to switch logging on, and keeps nothing of the attempt', async () => {
    const { server, client } = await start({ appendonly: 'no' });
    await client.call('SET', 'large', 'x'.repeat(20_000));
    limitFiles(server, 10_000);
    expect(await client.call('CONFIG', 'SET', 'appendonly', 'yes')).toEqual(refused);
    expect(await client.call('CONFIG', 'GET', 'appendonly')).toEqual(['appendonly', 'no']);
    expect(await client.call('SET', 'key', 'value')).toBe('OK');
    expect(readdirSync(join(server.dir, 'appendonlydir')).filter((name) => name.startsWith('gen-'))).toEqual([]);
    limitFiles(server, 'unlimited');
    expect(await client.call('CONFIG', 'SET', 'appendonly', 'yes')).toBe('OK');
    await server.kill();
    const again = await start({ appendonly: 'yes' }, { dir: server.dir });
    expect([await again.client.call('STRLEN', 'large'), await again.client.call('GET', 'key')]).toEqual([20_000, 'value']);
  });
});

describe('a directory that another server holds', () => {
  it.runIf(isLong)('has CONFIG SET appendonly yes refused, alone and in a transaction, and everything else answered', async () => {
    const holder = await start({ appendonly: 'yes' });
    const { client } = await start({ appendonly: 'no' }, { dir: holder.server.dir });
    expect(await client.call('CONFIG', 'SET', 'appendonly', 'yes')).toEqual(refused);
    expect(await client.call('CONFIG', 'SET', 'maxmemory', '0')).toBe('OK');
    await client.call('MULTI');
    await client.call('CONFIG', 'SET', 'appendonly', 'yes');
    expect(await client.call('EXEC')).toEqual([refused]);
    expect(await client.call('PING')).toBe('PONG');
    await holder.server.stop();
    expect(await client.call('CONFIG', 'SET', 'appendonly', 'yes')).toBe('OK');
  });
});

describe('DEBUG LOADAOF', () => {
  it.runIf(isLong)('loads into an empty data set', async () => {
    const { client } = await start({ appendonly: 'yes' });
    await client.call('RPUSH', 'list', 'a', 'b');
    await client.call('APPEND', 'text', 'abc');
    expect(await client.call('DEBUG', 'LOADAOF')).toBe('OK');
    expect([await client.call('LRANGE', 'list', 0, -1), await client.call('GET', 'text')]).toEqual([['a', 'b'], 'abc']);
  });

  it.runIf(isLong && canLimitFiles)('keeps the data, and has no write accepted before the files can begin anew', async () => {
    const { server, client } = await start({ appendonly: 'yes' });
    const value = 'x'.repeat(200_000);
    await client.pipeline([['SET', 'a', value], ['SET', 'b', value], ['WAITAOF', 1, 0, 0]]);
    limitFiles(server, 100_000);
    const replies = await client.pipeline([['DEBUG', 'LOADAOF'], ['SET', 'a', 1], ['EVAL', "return redis.call('SET', 'a', 2)", 0], ['STRLEN', 'a']]);
    const unsaved = { text: expect.stringContaining('MISCONF Errors writing to the AOF file') as string };
    expect(replies).toMatchObject([new ReplyError('ERR Error trying to load the append only files'), unsaved, unsaved, value.length]);
    limitFiles(server, 'unlimited');
    await until('writes are accepted', async () => await client.call('SET', 'c', 1) === 'OK', 60_000);
    await server.kill();
    const again = await start({ appendonly: 'yes' }, { dir: server.dir });
    expect(await again.client.pipeline([['STRLEN', 'a'], ['STRLEN', 'b'], ['GET', 'c']])).toEqual([value.length, value.length, '1']);
  });
});

describe('BGREWRITEAOF without append-only files', () => {
  it('writes them once, and they hold the data of that moment', async () => {
    const { server, client } = await start({ appendonly: 'no' });
    await client.pipeline(Array.from({ length: 100 }, (_, i) => ['SET', `key:${i}`, i]));
    expect(String(await client.callRaw('BGREWRITEAOF'))).toBe('+Background append only file rewriting started\r\n');
    const info = async (): Promise<string> => String(await client.call('INFO', 'persistence'));
    await until('the files are written', async () => (await info()).includes('aof_rewrites:1\r\n'));
    expect(await info()).toMatch(/aof_enabled:0\r\n[^]*aof_last_bgrewrite_status:ok\r\n/);
    await client.call('SET', 'later', '1');
    await server.kill();
    const again = await start({ appendonly: 'yes' }, { dir: server.dir });
    expect([await again.client.call('DBSIZE'), await again.client.call('GET', 'later')]).toEqual([100, null]);
  });

  it.runIf(isLong)('leaves CONFIG SET appendonly yes to begin new ones', async () => {
    const { server, client } = await start({ appendonly: 'no' });
    const replies = await client.pipeline([['SET', 'a', '1'], ['BGREWRITEAOF'], ['CONFIG', 'SET', 'appendonly', 'yes'], ['SET', 'b', '2']]);
    expect(replies.slice(2)).toEqual(['OK', 'OK']);
    await server.kill();
    const again = await start({ appendonly: 'yes' }, { dir: server.dir });
    expect(await again.client.call('MGET', 'a', 'b')).toEqual(['1', '2']);
  });

  it.runIf(isLong)('waits for the files that CONFIG SET appendonly yes is just beginning', async () => {
    const { server, client } = await start({ appendonly: 'no', 'enable-debug-command': 'yes' });
    const other = await connect(server);
    await client.call('DEBUG', 'POPULATE', 100_000);
    const switched = client.call('CONFIG', 'SET', 'appendonly', 'yes');
    while (String(await other.call('CONFIG', 'GET', 'appendonly')) !== 'appendonly,yes');
    await other.call('BGREWRITEAOF');
    expect(await switched).toBe('OK');
    await until('the rewrite is over', async () => String(await client.call('INFO', 'persistence')).includes('aof_rewrites:1\r\n'));
    await client.call('SET', 'later', '1');
    await server.kill();
    const again = await start({ appendonly: 'yes' }, { dir: server.dir });
    expect([await again.client.call('DBSIZE'), await again.client.call('GET', 'later')]).toEqual([100_001, '1']);
  });
});

/** Turns the AOF of `logging` on, and kills it the moment that `isConfirmed` says so. Returns how many keys its files have. */
async function keysKept(logging: { server: Server; client: RespClient }, isConfirmed: () => Promise<boolean>): Promise<unknown> {
  logging.client.write(encodeCommand(['CONFIG', 'SET', 'appendonly', 'yes']));
  await until('WAITAOF confirms the writes', isConfirmed);
  await logging.server.kill();
  const again = await start({ appendonly: 'yes' }, { dir: logging.server.dir });
  return await again.client.call('DBSIZE');
}

describe('WAITAOF while CONFIG SET turns the AOF on or off', () => {
  const disabled = new ReplyError('ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.');

  it('confirms nothing before the files are in force', async () => {
    const logging = await start({ appendonly: 'no', 'enable-debug-command': 'yes' });
    const other = await connect(logging.server);
    const keyCount = sized(30_000, 100_000);
    await other.call('DEBUG', 'POPULATE', keyCount);
    expect(await keysKept(logging, async () => String(await other.call('WAITAOF', 1, 0, 0)) === '1,0')).toBe(keyCount);
  });

  it.runIf(isLong)('has INFO report a rewrite until the files are in force', async () => {
    const logging = await start({ appendonly: 'no', 'enable-debug-command': 'yes' });
    const other = await connect(logging.server);
    await other.call('DEBUG', 'POPULATE', 100_000);
    const isReady = async (): Promise<boolean> => String(await other.call('INFO', 'persistence')).includes('aof_enabled:1\r\naof_rewrite_in_progress:0');
    expect(await keysKept(logging, isReady)).toBe(100_000);
  });

  it.runIf(isLong)('counts no replica before its files are in force', async () => {
    const primary = await start({ appendonly: 'no', 'enable-debug-command': 'yes', 'repl-diskless-sync-delay': '0' });
    await primary.client.call('DEBUG', 'POPULATE', 100_000);
    const replica = await start({ appendonly: 'no', save: '' });
    await replica.client.call('REPLICAOF', '127.0.0.1', primary.server.address.port);
    await until('the replica is in sync', async () => await primary.client.call('WAIT', 1, 10) === 1);
    await primary.client.call('SET', 'last', '1');
    await primary.client.call('WAIT', 1, 0);
    expect(await keysKept(replica, async () => String(await primary.client.call('WAITAOF', 0, 1, 1)) === '0,1')).toBe(100_001);
  });

  it.runIf(isLong)('gives an error to a client that still waits when the AOF is turned off', async () => {
    const { server, client } = await start({ appendonly: 'yes' });
    const other = await connect(server);
    const waited = other.call('WAITAOF', 1, 1, 0);
    await until('the client waits', async () => String(await client.call('INFO', 'clients')).includes('blocked_clients:1\r\n'));
    await client.call('CONFIG', 'SET', 'appendonly', 'no');
    expect(await waited).toEqual(disabled);
  });
});

describe('a stop with the default save points', () => {
  const save: string[] = [];

  it.runIf(isLong)('writes no snapshot if the server has run with the AOF since its start', async () => {
    const { server, client } = await start({ appendonly: 'yes', save });
    await client.call('SET', 'a', '1');
    await server.stop();
    expect(readdirSync(server.dir)).not.toContain('dump.rdb');
  });

  it('writes a snapshot after CONFIG SET appendonly yes, for a start with the former configuration', async () => {
    const { server, client } = await start({ appendonly: 'no', save });
    await client.pipeline([['CONFIG', 'SET', 'appendonly', 'yes'], ['SET', 'a', '1']]);
    await server.stop();
    const again = await start({ appendonly: 'no' }, { dir: server.dir });
    expect(await again.client.call('GET', 'a')).toBe('1');
  });
});
