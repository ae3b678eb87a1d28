/** A server without data holds no garbage of its start. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

test.runIf(process.platform === 'linux')('five threads take less than 155 MB beside the pages of Node itself', async () => {
  const environment = { TESSERA_HEAD_START: '' };
  const server = await startTessera({ asOperatorsDo: true, shards: 2, config: { 'io-threads': '2' }, environment });
  // The main thread trims the allocator behind its last line of the start, and answers this only then.
  await (await connect(server)).call('CONFIG', 'GET', 'port');
  const kilobytes = Number(/RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${server.pid}/status`, 'latin1'))![1]);
  await server.stop();
  // They take about 130 MB, and 175 MB with the garbage.
  expect(kilobytes / 1024).toBeLessThan(155);
});

test.runIf(process.platform === 'linux')('an empty server of 16 cores has two threads and at most 135 MB', async () => {
  const environment = { TESSERA_HEAD_START: '', TESSERA_ASSERT_ALL: 'no', TESSERA_SKIP_REHEARSAL: 'no' };
  const server = await startTessera({ asOperatorsDo: true, hasManyCores: true, environment });
  await until('the process is small', () => server.residentBytes() <= 135 * 2 ** 20, 60_000);
  expect(await (await connect(server)).call('INFO', 'shards')).toMatch(/running_doors:1\r\nrunning_workers:1\r/);
  await server.stop();
});
