/** A server that cannot save what it holds goes on when it is asked to stop, and says how to end it; one that holds nothing ends. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CLOSED, encodeCommand } from '../../support/resp-client.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

test('a stop keeps data that cannot be saved', async () => {
  const server = await startTessera({ shards: 1, config: { save: '3600 1' } });
  const client = await connect(server);
  // Nothing can be saved under the name of a folder.
  mkdirSync(join(server.dir, 'dump.rdb/taken'), { recursive: true });
  await client.call('SET', 'a', '1');
  process.kill(server.pid, 'SIGINT');
  const line = `Could not save the DB on disk, so the server goes on and keeps the data in memory. Fix the cause and stop it again, or end it without saving: SHUTDOWN NOSAVE FORCE, or kill -9 ${server.pid}`;
  await until('the log tells how to end it', () => server.log.includes(line));
  expect(await client.call('GET', 'a')).toBe('1');
  client.write(encodeCommand(['SHUTDOWN', 'NOSAVE', 'FORCE']));
  expect(await client.readReply()).toBe(CLOSED);
  expect(await server.exited).toBe(0);
});

test('a server that never had data stops where it cannot save', async () => {
  const server = await startTessera({ shards: 1, config: { save: '3600 1' } });
  mkdirSync(join(server.dir, 'dump.rdb/taken'), { recursive: true });
  process.kill(server.pid, 'SIGINT');
  expect(await server.exited).toBe(0);
});
