/** A large value is not in its request and in the data at the same time, and all who read the request still get it. */
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';

const MB = 2 ** 20;
/** It has no zero, which is what freed memory reads as. */
const large = Buffer.alloc(64 * MB, 'abcdefghijklmnopqrstuvw');
const value = large.subarray(0, 17 * MB);

let server: Server;
let client: RespClient;

beforeAll(async () => {
  server = await startTessera({ asOperatorsDo: true, shards: 2, config: { 'value-compression': 'no' } });
  client = await connect(server);
});
afterAll(() => server.stop());

function digestOf(reply: unknown): string {
  return createHash('sha1')
    .update(reply as Buffer)
    .digest('hex');
}

async function digestUnder(key: string, asker: RespClient): Promise<string> {
  return String(await asker.call('EVAL', "return redis.sha1hex(redis.call('GET', KEYS[1]))", 1, key));
}

/** Returns by how much the process grows at its peak. */
async function peakOf(action: () => Promise<unknown>): Promise<number> {
  await client.call('MEMORY', 'PURGE');
  writeFileSync(`/proc/${server.pid}/clear_refs`, '5');
  const before = server.residentBytes();
  await action();
  return Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${server.pid}/status`, 'latin1'))![1]) * 1024 - before;
}

const parts = Array.from({ length: 64 }, (_, i) => [`part${i}`, large.subarray(0, MB)]).flat();

test.runIf(process.platform === 'linux').each([
  ['SET', [['SET', 'plain', large]]],
  ['MSET', [['MSET', ...parts]]],
  ['a transaction', [['MULTI'], ['SET', 'queued', large], ['EXEC']]],
  [
    'a SET that waits',
    [
      ['CLIENT', 'PAUSE', '1000', 'WRITE'],
      ['SET', 'paused', large, 'EX', '1000'],
    ],
  ],
])('%s holds its value once', async (_, commands) => {
  expect(await peakOf(() => client.pipeline(commands))).toBeLessThan(large.length * 1.6);
});

test('values arrive whole, also in the AOF, the slow log and a script that uses one twice', async () => {
  const saving = await startTessera({ shards: 2, config: { appendonly: 'yes', 'slowlog-log-slower-than': '0' } });
  const writer = await connect(saving);
  const twice = "redis.call('SET', KEYS[1], ARGV[1]) return redis.call('SET', KEYS[2], ARGV[1])";
  await writer.call('SET', 'a', value);
  expect(JSON.stringify(await writer.call('SLOWLOG', 'GET', 1))).toContain(`"${value.toString('latin1', 0, 128)}...`);
  await writer.pipeline([
    ['MSET', 'b', value, 'c', value],
    ['SET', 'd', 'old'],
    ['SET', 'd', value, 'GET'],
    ['EVAL', twice, 2, 'e', 'f', value],
    ['MULTI'],
    ['APPEND', 'g', value],
    ['EVAL', twice, 2, 'h', 'i', value],
    ['EXEC', 'NX', 'g'],
  ]);
  for (const reload of [['PING'], ['DEBUG', 'LOADAOF']]) {
    await writer.pipeline([reload]);
    for (const key of 'abcdefghi') expect([key, await digestUnder(key, writer)]).toEqual([key, digestOf(value)]);
  }
  await saving.stop();
});

test('a monitor is shown all of a large value', async () => {
  const monitor = await connect(server);
  await monitor.call('MONITOR');
  await client.call('SET', 'shown', value);
  expect(String(await monitor.readReply()).includes(`"${value.toString('latin1')}"`)).toBe(true);
  monitor.close();
});

test.runIf(process.platform === 'linux')('MEMORY PURGE gives the pages of deleted values back', async () => {
  await client.pipeline([
    ['SET', 'first', large],
    ['SET', 'second', large],
    ['MEMORY', 'PURGE'],
  ]);
  const before = server.residentBytes();
  await client.call('DEL', 'first', 'second');
  // It waits only so long for a shard on a busy host.
  for (let tries = 0; tries < 5 && before - server.residentBytes() < 100 * MB; tries++)
    await client.call('MEMORY', 'PURGE');
  expect(before - server.residentBytes()).toBeGreaterThan(100 * MB);
});
