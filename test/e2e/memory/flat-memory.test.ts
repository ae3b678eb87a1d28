/** Work that leaves no data leaves no memory either, however often it is repeated, and INFO tells where the memory is. */
import { randomBytes } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { memoryReturn } from '../../../src/base/system-memory.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const MB = 2 ** 20;

let server: Server;
let client: RespClient;

beforeAll(async () => {
  server = await startTessera({ asOperatorsDo: true, shards: 2, config: { appendonly: 'yes', 'auto-aof-rewrite-percentage': '0', rdbcompression: 'no' } });
  client = await connect(server);
});
afterAll(async () => {
  client.close();
  await server.stop();
});

async function figure(name: string): Promise<number> {
  return Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(String(await client.call('INFO', 'memory')))![1]);
}

test.runIf(memoryReturn() !== undefined)('INFO accounts for the process to within a tenth', async () => {
  let namedBytes = await figure('allocator_resident');
  for (const part of ['heaps', 'buffers', 'rings', 'program', 'runtime']) {
    namedBytes += await figure(`mem_process_${part}`);
  }
  const share = namedBytes / server.residentBytes();
  expect(share).toBeGreaterThan(0.9);
  expect(share).toBeLessThan(1.1);
});

test.runIf(process.platform === 'linux')('snapshots leave nothing behind', async () => {
  await client.pipeline(Array.from({ length: 600 }, (_, i) => ['SET', `key:${i}`, randomBytes(10_000)]));
  await client.call('SAVE');
  const beforeBytes = server.residentBytes();
  // Each has logs of 4 MB.
  for (let i = 0; i < 30; i++) expect(await client.call('SAVE')).toBe('OK');
  // A longer wait might meet the one collection that V8 makes some time after a start.
  await until('the logs of the snapshots are freed', () => server.residentBytes() < beforeBytes + 50 * MB, 15_000);
});

test.runIf(memoryReturn() !== undefined)('rings give back the pages of a burst', async () => {
  const large = Buffer.alloc(30 * MB, 'x');
  await until('INFO shows the pages', async () => {
    if (await figure('mem_process_rings') > 25 * MB) return true;
    await client.pipeline([['SET', 'large', large], ['BLPOP', 'nothing', '1']]);
    return false;
  });
  await until('the system has them back', async () => await figure('mem_process_rings') < 2 * MB);
  expect(await client.pipeline([['APPEND', 'large', 'y'], ['GETRANGE', 'large', '-2', '-1']])).toEqual([30 * MB + 1, 'xy']);
});

test('scripts that were evicted leave the heap', async () => {
  const padding = 'x'.repeat(10_000);
  const beforeBytes = await figure('mem_process_heaps');
  for (let first = 0; first < 4500; first += 50) {
    await client.pipeline(Array.from({ length: 50 }, (_, i) => ['EVAL', `return #'${padding}${first + i}'`, '0']));
  }
  // The worker publishes its figures once a second.
  await client.call('BLPOP', 'nothing', '1.1');
  // A compiled script takes over 30 KB, and up to 1,000 are kept.
  expect(await figure('mem_process_heaps') - beforeBytes).toBeLessThan(120 * MB);
});
