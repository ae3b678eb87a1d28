/** The buffers of large requests and replies go back to the system, also while their clients stay connected and do nothing. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { isLong } from '../../support/long-run.ts';
import { encodeCommand } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

/** Elsewhere freed pages may count as resident until the system needs them. */
const isLinux = process.platform === 'linux';
const MB = 1024 * 1024;
const large = Buffer.alloc(80 * MB, 'x');

let server: Server;
let atStartBytes: number;

beforeAll(async () => {
  server = await startTessera({ asOperatorsDo: true, shards: 2 });
  atStartBytes = server.residentBytes();
});
afterAll(() => server.stop());

/** Waits until less is left than a single large request takes. */
const untilSmall = (): Promise<boolean> => until('the system has the memory back', () => server.residentBytes() < atStartBytes + 60 * MB);

test.runIf(isLong && isLinux)('after large requests, transactions, waits that timed out, and replies that were read late', async () => {
  const [asker, queuer, reader] = [await connect(server), await connect(server), await connect(server)];
  expect(await asker.call('EXISTS', large)).toBe(0);
  expect(await queuer.pipeline([['MULTI'], ['EXISTS', large], ['EXEC']])).toEqual(['OK', 'QUEUED', [0]]);
  expect(await asker.call('BLPOP', large, '0.01')).toBeNull();
  await asker.call('SET', 'k', large.subarray(0, MB));
  reader.socket.pause();
  reader.write('GET k\r\n'.repeat(150));
  await until('the replies wait', async () => /omem=\d{9}/.test(String(await asker.call('CLIENT', 'LIST'))));
  reader.socket.resume();
  for (let i = 0; i < 150; i++) await reader.readReply();
  await untilSmall();
  for (const client of [asker, queuer, reader]) client.close();
});

test.runIf(isLinux)('after clients were closed in the middle of a request, which keeps the process within maxmemory-clients', async () => {
  const other = await connect(server);
  await other.call('CONFIG', 'SET', 'maxmemory-clients', '16mb');
  const half = encodeCommand(['SET', 'k', large]).subarray(0, 30 * MB);
  let mostBytes = 0;
  for (let i = 0; i < 12; i++) {
    const client = await connect(server);
    client.write(half);
    await until('the client is closed', () => client.closed);
    mostBytes = Math.max(mostBytes, server.residentBytes());
  }
  expect(await other.call('INFO', 'stats')).toContain('evicted_clients:12\r\n');
  expect(mostBytes - atStartBytes).toBeLessThan(180 * MB);
  await untilSmall();
  other.close();
});
