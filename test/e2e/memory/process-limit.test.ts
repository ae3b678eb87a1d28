/** The peak of the resident size stays below the limit of the process, without a maxmemory. */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createConnection } from 'node:net';
import { afterEach, describe, expect, onTestFinished, test } from 'vitest';
import { memoryReturn } from '../../../src/base/system-memory.ts';
import { encodeCommand, type RespClient, type Word } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const MB = 2 ** 20;
const limitBytes = 320 * MB;
const started: (readonly [Server, RespClient])[] = [];

async function start(config: Record<string, string> = {}, dir?: string): Promise<readonly [Server, RespClient]> {
  const limit = { 'maxmemory-process': String(limitBytes), 'io-threads': '1' };
  const server = await startTessera({
    asOperatorsDo: true,
    shards: Number(config['shards'] ?? 2),
    ...(dir && { dir }),
    config: { ...limit, ...config },
  });
  started.push([server, await connect(server)]);
  return started.at(-1)!;
}

afterEach(async () => {
  for (const [server, client] of started.splice(0)) {
    client.close();
    await server.stop();
  }
});

function peakBytesOf({ pid }: Server): number {
  return Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) * 1024;
}

async function figure(client: RespClient, name: string): Promise<number> {
  return Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(String(await client.call('INFO')))![1]);
}

/** Writes values that do not shrink, and resolves with the number of refusals. */
async function fill(client: RespClient, valueBytes: number, allBytes: number): Promise<number> {
  const count = Math.ceil(MB / valueBytes);
  let refusals = 0;
  for (let batch = 0; batch < allBytes / MB; batch++) {
    const commands = Array.from({ length: count }, (_, i) => [
      'SET',
      `${valueBytes}:${batch}:${i}`,
      randomBytes(valueBytes),
    ]);
    refusals += (await client.pipelineRaw(commands)).filter((reply) => String(reply).startsWith('-OOM')).length;
  }
  return refusals;
}

/** Fills a share of the room with copies of a megabyte that does not shrink, and resolves with their keys. */
async function copyUntil(client: RespClient, share: number): Promise<string[]> {
  const allBytes = share * (await figure(client, 'maxmemory_effective'));
  const keys = Array.from({ length: allBytes / MB }, (_, i) => `copy:${i}`);
  await client.call('SET', keys[0]!, randomBytes(MB - 100));
  for (const key of keys.slice(1)) await client.call('COPY', keys[0]!, key);
  return keys;
}

describe.runIf(memoryReturn() !== undefined)('within its limit', () => {
  test('a full server refuses writes, and still reads and saves', async () => {
    const [server, client] = await start({ 'value-compression': 'no' });
    expect(String(await client.callRaw('SETRANGE', 'large', 400 * MB, 'x'))).toMatch(/^-OOM/);
    const script = "redis.call('SETRANGE', 'large', 4e8, 'x')";
    expect(String(await client.callRaw('EVAL', script, 0))).toMatch(/^-OOM/);
    await client.call('FLUSHALL');
    expect(await fill(client, 20_000, limitBytes)).toBeGreaterThan(0);
    expect(await figure(client, 'used_memory')).toBeGreaterThan(limitBytes / 4);
    expect(await client.call('SAVE')).toBe('OK');
    expect(await client.call('STRLEN', '20000:0:0')).toBe(20_000);
    expect(peakBytesOf(server)).toBeLessThan(limitBytes);
  });

  test('a snapshot of large compressed values in many shards fits beside a full server', async () => {
    const [server, client] = await start({ shards: '16' });
    await client.call('SET', 'text', '{"status":"shipped"}'.repeat(150_000));
    for (let i = 0; i < 60; i++) await client.call('COPY', 'text', i);
    expect(await fill(client, 200_000, limitBytes / 2)).toBeGreaterThan(0);
    expect(await client.call('SAVE')).toBe('OK');
    expect(peakBytesOf(server)).toBeLessThan(limitBytes);
  });

  test('a nearly full server takes writes after a restart, and its promoted replica evicts nothing', async () => {
    const [server, client] = await start({ 'repl-diskless-sync-delay': '0' });
    await client.call('SET', 'noise', randomBytes(50_000));
    let count = 1;
    while ((await figure(client, 'used_memory')) < 0.97 * (await figure(client, 'maxmemory_effective'))) {
      await client.pipeline(Array.from({ length: 20 }, () => ['COPY', 'noise', count++]));
    }
    const [, replica] = await start({ 'maxmemory-policy': 'allkeys-lru' });
    await replica.call('REPLICAOF', '127.0.0.1', server.address.port);
    await until('the link is up', async () => String(await replica.call('INFO')).includes('master_link_status:up'));
    await replica.call('REPLICAOF', 'NO', 'ONE');
    await client.call('SAVE');
    await server.stop();
    const [, restarted] = await start({}, server.dir);
    await until('it has loaded', async () => (await figure(restarted, 'loading')) === 0);
    for (const copy of [replica, restarted]) {
      expect(await copy.pipeline([['SET', 'new', 1], ['DBSIZE']])).toEqual(['OK', count + 1]);
      expect(await figure(copy, 'maxmemory_effective')).toBeGreaterThan(await figure(copy, 'used_memory'));
    }
  });

  test('a transaction whose reply does not fit runs to its end, and its client is closed', async () => {
    const [server, client] = await start();
    await client.call('SET', 'large', randomBytes(MB));
    const reader = await connect(server);
    reader.socket.pause();
    const commands = [
      ['MULTI'],
      ['INCR', 'steps'],
      ...Array.from({ length: 400 }, () => ['GET', 'large']),
      ['INCR', 'steps'],
      ['EXEC'],
    ];
    reader.write(Buffer.concat(commands.map((words) => encodeCommand(words))));
    await until('it has begun', async () => (await client.call('EXISTS', 'steps')) === 1);
    expect(await client.call('GET', 'steps')).toBe('2');
    await until('it is closed', async () => (await figure(client, 'connected_clients')) === 1);
    reader.close();
    expect(peakBytesOf(server)).toBeLessThan(limitBytes);
  });

  test('a cache takes values that grow, and outlasts clients that do not read', async () => {
    const [server, client] = await start({ 'maxmemory-policy': 'allkeys-random' });
    for (const valueBytes of [3000, 20_000]) expect(await fill(client, valueBytes, limitBytes * 0.6)).toBe(0);
    await client.call('SET', 'large', randomBytes(MB));
    await client.call('BLESS', 'SET', 'large', 'NO-EVICT');
    const readers = await Promise.all(Array.from({ length: 10 }, () => connect(server)));
    for (const { socket } of readers) socket.pause();
    for (const reader of readers) reader.write(Buffer.concat(Array(500).fill(encodeCommand(['GET', 'large']))));
    await until('they are closed', async () => (await figure(client, 'connected_clients')) === 1);
    for (const reader of readers) reader.close();
    expect(await fill(client, 3000, MB)).toBe(0);
    expect(await figure(client, 'used_memory')).toBeGreaterThan(limitBytes / 8);
    expect(peakBytesOf(server)).toBeLessThan(limitBytes);
  });

  test('thousands of small unfinished commands are held back, and others are served', async () => {
    const [server, client] = await start({ 'tcp-backlog': '1024' });
    await copyUntil(client, 0.98);
    const request = encodeCommand(['SET', 'page', Buffer.alloc(110_000)]).subarray(0, -10);
    const writers: RespClient[] = [];
    while (writers.length < 900) writers.push(await connect(server));
    for (const writer of writers) writer.write(request);
    await until('some are closed', async () => (await figure(client, 'evicted_clients')) > 0);
    await until('all are read', async () => (await figure(client, 'total_net_input_bytes')) > 900 * 100_000);
    for (const writer of writers) writer.close();
    expect(peakBytesOf(server)).toBeLessThan(limitBytes);
  });

  test('a script ends whose messages do not fit, and its subscriber is closed', async () => {
    const [server, client] = await start({ 'client-output-buffer-limit': 'pubsub 0 0 0' });
    const [subscriber, bystander] = [await connect(server), await connect(server)];
    await Promise.all([subscriber.call('SUBSCRIBE', 'feed'), bystander.call('SUBSCRIBE', 'quiet')]);
    subscriber.socket.pause();
    const script = "for i = 1, 4000 do redis.call('PUBLISH', 'feed', ARGV[1]) end return redis.call('INCR', 'done')";
    expect(await client.call('EVAL', script, 0, Buffer.alloc(100_000))).toBe(1);
    await until('it is closed', async () => (await figure(client, 'pubsub_clients')) === 1);
    expect(await client.call('PUBLISH', 'quiet', 'hello')).toBe(1);
    for (const listener of [subscriber, bystander]) listener.close();
    expect(peakBytesOf(server)).toBeLessThan(limitBytes);
  });

  test('a transaction that changes many large compressed values fits on a nearly full server', async () => {
    const [server, client] = await start();
    const keys = Array.from({ length: 150 }, (_, i) => `text:${i}`);
    for (const key of keys) await client.call('SET', key, 'abcdefghij'.repeat(100_000));
    expect(await fill(client, 50_000, limitBytes / 2)).toBeGreaterThan(0);
    await client.call('DEL', ...Array.from({ length: 300 }, (_, i) => `50000:${i % 15}:${Math.floor(i / 15)}`));
    await until('writes resume', async () => String(await client.callRaw('SET', 'a', 'b')) === '+OK\r\n');
    const replies = await client.pipeline([['MULTI'], ...keys.map((key) => ['APPEND', key, 'x']), ['EXEC']]);
    expect(replies.at(-1)).toEqual(keys.map(() => 1_000_001));
    expect(peakBytesOf(server)).toBeLessThan(limitBytes);
  });

  test('a transaction is not refused for the offset of a SETRANGE that fails', async () => {
    const [, client] = await start();
    const replies = await client.pipelineRaw([['MULTI'], ['SETRANGE', 'k', 2 ** 32, 'x'], ['SET', 'k', 'v'], ['EXEC']]);
    expect(String(replies.at(-1))).toMatch(/^\*2\r\n-ERR string exceeds maximum allowed size.*\r\n\+OK\r\n$/);
  });

  test('JSON values of megabytes are compared and copied, although their buffers are freed early', async () => {
    const [, client] = await start();
    const long = Array.from({ length: 300_000 }, (_, i) => `item ${i}`);
    const text = JSON.stringify([{ id: 1, a: long, b: long }]);
    await client.call('JSON.SET', 'document', '$', text);
    expect(await client.call('JSON.GET', 'document', '$[?(@.a==@.b)].id')).toBe('[1]');
    await client.call('DEBUG', 'RELOAD');
    expect((await client.call('JSON.GET', 'document')) === text).toBe(true);
  });

  test('MIGRATE moves a list whose plain size is above the limit of both servers', async () => {
    const [[source, client], [target, receiver]] = await Promise.all([start(), start()]);
    const script = "for i = 1, 8000 do redis.call('RPUSH', 'l', i .. ARGV[1]) end";
    for (let i = 0; i < 20; i++) await client.call('EVAL', script, 0, 'abcdefghij'.repeat(210));
    const reply = await client.call('MIGRATE', '127.0.0.1', target.address.port, 'l', 0, 600_000);
    expect([reply, await receiver.call('LLEN', 'l')]).toEqual(['OK', 160_000]);
    expect(await receiver.call('LINDEX', 'l', 81_233)).toBe(`1234${'abcdefghij'.repeat(210)}`);
    expect(Math.max(peakBytesOf(source), peakBytesOf(target))).toBeLessThan(limitBytes);
  });

  const logging = { appendonly: 'yes' };
  const fillers: Record<string, (i: number) => Word[]> = {
    string: (i) => ['SETRANGE', 'k', i * MB, randomBytes(MB)],
    list: () => ['RPUSH', 'k', ...Array.from({ length: 1000 }, () => randomBytes(1000))],
  };

  test.for(Object.keys(fillers))('MIGRATE moves a %s that fills the room, and the AOF has it', async (type) => {
    const [[, client], [target, receiver]] = await Promise.all([start(logging), start(logging)]);
    const count = Math.floor((0.9 * (await figure(client, 'maxmemory_effective'))) / MB);
    for (let i = count - 1; i >= 0; i--) await client.call(...fillers[type]!(i));
    const digest = await client.call('DEBUG', 'DIGEST');
    expect(await client.call('MIGRATE', '127.0.0.1', target.address.port, 'k', 0, 600_000)).toBe('OK');
    expect(await receiver.call('DEBUG', 'DIGEST')).toBe(digest);
    expect(peakBytesOf(target)).toBeLessThan(limitBytes);
    await target.stop();
    const [restarted, reader] = await start({ appendonly: 'yes' }, target.dir);
    await until('it has loaded', async () => (await figure(reader, 'loading')) === 0);
    expect(await reader.call('DEBUG', 'DIGEST')).toBe(digest);
    expect(peakBytesOf(restarted)).toBeLessThan(limitBytes);
  });

  test('commands that run out of memory in the middle of a large new value are refused', async () => {
    const [server, client] = await start({ appendonly: 'yes', 'auto-aof-rewrite-percentage': '0' });
    const count = Math.floor((0.9 * (await figure(client, 'maxmemory_effective'))) / MB);
    for (let i = 0; i < count; i++) {
      await client.call('SADD', `k${i % 2}`, ...Array.from({ length: 1000 }, () => randomBytes(900)));
    }
    const usedBytes = await figure(client, 'used_memory');
    for (const command of ['SUNIONSTORE new k0 k1', 'ZUNIONSTORE new 2 k0 k1', 'SUNION k0 k1 k0 k1 k0']) {
      expect(String(await client.callRaw(...command.split(' ')))).toMatch(/^-OOM/);
    }
    expect(await client.call('EXISTS', 'new')).toBe(0);
    expect(await figure(client, 'used_memory')).toBeLessThan(usedBytes + MB);
    // These may fit, depending on the garbage of the others.
    for (const command of ['SUNION k0 k1', 'RENAME k0 a', 'RENAME a b']) {
      await (await connect(server)).callRaw(...command.split(' ')).catch(() => undefined);
    }
    expect(peakBytesOf(server)).toBeLessThan(limitBytes);
  });

  test('a script that changes many large compressed documents fits on a nearly full server', async () => {
    const [server, client] = await start();
    const lines = Array.from({ length: 750 }, () => ({ note: randomBytes(125).toString('hex').repeat(8) }));
    await client.call('JSON.SET', 0, '$', JSON.stringify({ count: 0, lines }));
    for (let key = 1; key < 60; key++) await client.call('COPY', 0, key);
    await copyUntil(client, 0.8);
    const script = "for key = 0, 59 do redis.call('JSON.NUMINCRBY', key, '$.count', 1) end return 'done'";
    expect(await client.call('EVAL', script, 0)).toBe('done');
    expect(peakBytesOf(server)).toBeLessThan(limitBytes);
  });

  test('scripts that pass values of megabytes fit on a nearly full server', async () => {
    const [server, client] = await start();
    const value = randomBytes(3 * MB);
    await client.call('SET', 'large', value);
    await copyUntil(client, 0.95);
    const reading = "local bytes = 0 for i = 1, 40 do bytes = bytes + #redis.call('GET', 'large') end return bytes";
    expect(await client.call('EVAL', reading, 0)).toBe(40 * value.length);
    const swapping = ['EVAL', "return #redis.call('SET', 'large', ARGV[1], 'GET')", 0, value];
    for (let i = 0; i < 20; i++) expect(await client.call(...swapping)).toBe(value.length);
    expect(peakBytesOf(server)).toBeLessThan(limitBytes);
  });

  test('a SORT whose copies would not fit is refused, and one of a part is served', async () => {
    const [server, client] = await start();
    for (let i = 0; i < 400; i++) await client.call('RPUSH', 'l', ...Array(100).fill('abcdefghij'.repeat(200)));
    expect(String(await client.callRaw('SORT', 'l', 'BY', 'nosort', 'STORE', 'sorted'))).toMatch(/^-OOM/);
    expect(await client.call('SORT', 'l', 'BY', 'nosort', 'LIMIT', 0, 1000, 'STORE', 'sorted')).toBe(1000);
    expect(peakBytesOf(server)).toBeLessThan(limitBytes);
  });

  test('JSON that does not fit is refused, and a deletion during a snapshot fits', async () => {
    const [server, client] = await start();
    const keys = await copyUntil(client, 0.75);
    for (const text of [`"${'x'.repeat(40 * MB)}"`, `[${'0,'.repeat(4 * MB)}0]`]) {
      expect(String(await client.callRaw('JSON.SET', 'document', '$', text))).toMatch(/^-OOM/);
    }
    const transaction = [['MULTI'], ['JSON.SET', 'document', '$', `[${'0,'.repeat(4 * MB)}0]`], ['EXEC']];
    expect(String((await client.pipelineRaw(transaction)).at(-1))).toMatch(/^-.*OOM/);
    await until('a small one fits', async () => String(await client.callRaw('JSON.SET', 'a', '$', '1')) === '+OK\r\n');
    await client.call('BGSAVE');
    expect(await client.call('DEL', ...keys)).toBe(keys.length);
    expect(peakBytesOf(server)).toBeLessThan(limitBytes);
  });

  test.for([false, true])('an index pauses, refuses queries, and resumes (keys come later: %s)', async (comeLater) => {
    const [server, client] = await start({ 'value-compression': 'no' });
    const count = 6000;
    await client.call('HSET', 0, 'v', Buffer.from(Float32Array.from({ length: 4000 }, (_, i) => i).buffer));
    const steps = [
      ['EVAL', "for i = 1, ARGV[1] - 1 do redis.call('COPY', 0, i) end", 0, count],
      'FT.CREATE all SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 4000 DISTANCE_METRIC L2'.split(' '),
    ];
    for (const step of comeLater ? steps.toReversed() : steps) await client.call(...step);
    const search = async (): Promise<string> =>
      String(await client.callRaw('FT.SEARCH', 'all', '*', 'LIMIT', 0, 0, 'TIMEOUT', 0));
    expect(await search()).toMatch(/^-OOM/);
    expect(peakBytesOf(server)).toBeLessThan(limitBytes);
    await client.call('CONFIG', 'SET', 'maxmemory-process', 0);
    expect(await search()).toBe(`*1\r\n:${count}\r\n`);
  });

  test('a replica that takes nothing is closed before writes that cannot be refused fill the process', async () => {
    const [server, client] = await start({ 'repl-diskless-sync-delay': '0' });
    await copyUntil(client, 0.95);
    const replica = createConnection(server.address.port, '127.0.0.1').on('error', () => undefined);
    onTestFinished(() => void replica.destroy());
    replica.write(encodeCommand(['PSYNC', '?', '-1']));
    await until('the snapshot is being sent', async () => String(await client.call('INFO')).includes('send_bulk'));
    const replacing = ['EVAL', "redis.call('DEL', 'a') return redis.call('SET', 'a', ARGV[1])", 0, randomBytes(MB / 2)];
    for (let i = 0; i < 300; i++) expect(await client.call(...replacing)).toBe('OK');
    expect(await figure(client, 'connected_slaves')).toBe(0);
    expect(peakBytesOf(server)).toBeLessThan(limitBytes);
  });

  test('a replica that is too small falls behind, and catches up once it has room', async () => {
    const [[primary, writer], [replica, reader]] = await Promise.all([
      start({ 'maxmemory-process': '0', 'repl-diskless-sync-delay': '0', 'repl-backlog-size': String(limitBytes) }),
      start({ 'maxmemory-policy': 'allkeys-random' }),
    ]);
    await reader.call('REPLICAOF', '127.0.0.1', primary.address.port);
    await until('the link is up', async () => String(await reader.call('INFO')).includes('master_link_status:up'));
    await fill(writer, 20_000, limitBytes * 0.8);
    await until('the replica is full', async () => (await figure(reader, 'used_memory_rss')) > limitBytes - 22 * MB);
    expect(await reader.call('DBSIZE')).toBeLessThan(Number(await writer.call('DBSIZE')));
    expect(peakBytesOf(replica)).toBeLessThan(limitBytes);
    await reader.call('CONFIG', 'SET', 'maxmemory-process', 0);
    await until('it has caught up', async () => (await reader.call('DBSIZE')) === (await writer.call('DBSIZE')));
    expect([await figure(reader, 'evicted_keys'), await figure(writer, 'sync_full')]).toEqual([0, 1]);
  });
});
