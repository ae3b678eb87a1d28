/** A server that has deleted its data is small again for the system too, not only by its own count. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { longOnly } from '../../support/long-run.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const canReturn = process.platform === 'linux';
const valueBytes = 1_000_000;
const keys = Array.from({ length: 200 }, (_, i) => `key:${i}`);

let server: Server;
let client: RespClient;
let atStartBytes: number;

beforeAll(async () => {
  server = await startTessera({ asOperatorsDo: true, shards: 2, config: { 'value-compression': 'no' } });
  client = await connect(server);
  atStartBytes = server.residentBytes();
});
afterAll(async () => {
  client.close();
  await server.stop();
});

test.runIf(canReturn).each<string[]>([
  ['DEL', ...keys], ...longOnly<string[]>(['FLUSHALL'], ['FLUSHALL', 'ASYNC']),
])('%s gives memory back to the system', async (...command) => {
  const value = 'x'.repeat(valueBytes);
  for (const key of keys) await client.call('SET', key, value);
  expect(server.residentBytes()).toBeGreaterThan(atStartBytes + keys.length * valueBytes * 0.9);
  await client.call(...command);
  // Memory that has been free for five seconds is given back; the server looks for it every five seconds.
  await until('the system has the memory back', () => server.residentBytes() < atStartBytes + 80_000_000, 30_000);
});

test.runIf(canReturn)('INFO says so', async () => {
  expect(await client.call('INFO', 'memory')).toContain('\r\nmem_free_pages:returned\r\n');
});
