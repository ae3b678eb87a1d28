/** A server without data holds no garbage of its start. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { startTessera } from '../../support/start-server.ts';

test.runIf(process.platform === 'linux')('five threads take less than 135 MB beside the pages of Node itself', async () => {
  const environment = { TESSERA_HEAD_START: '' };
  const server = await startTessera({ asOperatorsDo: true, shards: 2, config: { 'io-threads': '2' }, environment });
  const kilobytes = Number(/RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${server.pid}/status`, 'latin1'))![1]);
  await server.stop();
  // They take about 105 MB, and 165 MB with the garbage.
  expect(kilobytes / 1024).toBeLessThan(135);
});
