/** Snapshots, rewrites and the start of an AOF leave commands over all shards direct, and lose no write. */
import { expect, test } from 'vitest';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';
import { counters, field, jobs, keyCount, startWriter } from './writes-beside-jobs.ts';

test('commands stay direct during a BGSAVE, the start of an AOF and its rewrite', async () => {
  const { server, writeDuring, writeCount } = await startWriter();
  // How many are direct depends on the host (test/timing/background-work.test.ts).
  for (const [words, runningField] of jobs) expect(await writeDuring(words, runningField)).toBeLessThan(1);

  await server.kill();
  const again = await connect(await startTessera({ shards: 4, dir: server.dir, config: { appendonly: 'yes' } }));
  expect(await again.call('MGET', ...counters)).toEqual(counters.map(() => String(writeCount())));
  expect(await again.call('DBSIZE')).toBe(keyCount + counters.length);
});

test('clients are served while the first bases of an AOF wait, and those writes survive a crash', async () => {
  const { server, client, operator, write, writeCount } = await startWriter();
  await client.call('DEBUG', 'PAUSE-WALKS', 3);
  const switched = operator.call('CONFIG', 'SET', 'appendonly', 'yes');
  await until('the AOF is being begun', async () => (await field(client, 'aof_rewrite_in_progress')) === '1');
  for (let i = 0; i < 200; i++) await write();
  expect(await field(client, 'aof_rewrite_in_progress')).toBe('1');
  await client.call('DEBUG', 'PAUSE-WALKS', 0);
  expect(await switched).toBe('OK');
  await write();

  await server.kill();
  const again = await connect(await startTessera({ shards: 4, dir: server.dir, config: { appendonly: 'yes' } }));
  expect(await again.call('MGET', ...counters)).toEqual(counters.map(() => String(writeCount())));
  expect(await again.call('DBSIZE')).toBe(keyCount + counters.length);
});

test('a stop gives the first bases of an AOF up, and saves the snapshot', async () => {
  const { server, client, operator } = await startWriter();
  await client.call('DEBUG', 'PAUSE-WALKS', 3);
  operator.call('CONFIG', 'SET', 'appendonly', 'yes').catch(() => undefined);
  await until('the AOF is being begun', async () => (await field(client, 'aof_rewrite_in_progress')) === '1');
  await client.call('DEBUG', 'PAUSE-WALKS', 0);
  await client.call('SHUTDOWN', 'SAVE').catch(() => undefined);
  await server.stop();

  const again = await connect(await startTessera({ shards: 4, dir: server.dir, config: { appendonly: 'yes' } }));
  expect(await again.call('DBSIZE')).toBe(keyCount);
});
