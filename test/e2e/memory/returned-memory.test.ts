/** A server that has deleted its data is small again for the system too, not only by its own count. */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { longOnly } from '../../support/long-run.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const valueBytes = 1_000_000;
const keys = Array.from({ length: 200 }, (_, i) => `key:${i}`);

let server: Server;
let client: RespClient;
let atStartBytes: number;

beforeAll(async () => {
  server = await startTessera({ asOperatorsDo: true, shards: 2 });
  client = await connect(server);
  atStartBytes = residentBytes();
});
afterAll(async () => {
  client.close();
  await server.stop();
});

test.each<string[]>([['DEL', ...keys], ...longOnly<string[]>(['FLUSHALL'], ['FLUSHALL', 'ASYNC'])])('%s gives memory back to the system', async (...command) => {
  const value = 'x'.repeat(valueBytes);
  for (const key of keys) await client.call('SET', key, value);
  expect(residentBytes()).toBeGreaterThan(atStartBytes + keys.length * valueBytes * 0.9);
  await client.call(...command);
  // Memory that has been free for five seconds is given back; the server looks for it every five seconds.
  await until('the system has the memory back', () => residentBytes() < atStartBytes + 80_000_000, 30_000);
});

test('INFO says so', async () => {
  expect(await client.call('INFO', 'memory')).toContain('\r\nmem_free_pages:returned\r\n');
});

function residentBytes(): number {
  return Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${server.pid}/status`, 'latin1'))![1]) * 1024;
}
