import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { archiveObjectBytes } from '../../src/base/capacities.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { bucketName, hasS3, openProxy } from './buckets.ts';
import { digestOf, restoreTo } from './support.ts';

test.runIf(hasS3)('a shutdown waits for the first snapshot for as long as its parts arrive', async () => {
  const [proxy, url] = [await openProxy(), `s3://${bucketName}/slow`];
  const filled = await startTessera({ shards: 1 });
  const client = await connect(filled);
  for (let i = 0; i < 64; i++) await client.call('SET', i, randomBytes(archiveObjectBytes / 8));
  await client.call('SAVE');
  const digest = await digestOf(filled);
  await filled.kill();

  proxy.delayMs = ({ headers }) => (Number(headers['content-length']) > archiveObjectBytes / 2 ? 3500 : 0);
  const config = { 'archive-url': url, 'archive-endpoint': proxy.endpoint };
  const server = await startTessera({ shards: 1, dir: filled.dir, config });
  await until('the first part is sent', () => proxy.requests.some((request) => proxy.delayMs(request) > 0));
  process.kill(server.pid, 'SIGTERM');
  await server.exited;
  expect(server.log).not.toContain('The last writes are not in the archive');
  const reader = await startTessera({ shards: 1 });
  await restoreTo(reader, { words: [url, '--archive-endpoint', proxy.endpoint] });
  expect(await digestOf(reader)).toBe(digest);
});
