/** A replica whose primary writes to a database that it does not have. */
import { expect, onTestFinished, test } from 'vitest';
import { ask } from '../group/members.ts';
import { isLong } from '../support/long-run.ts';
import { connect, startTessera } from '../support/start-server.ts';

test.runIf(isLong)('the replica pauses ever longer, and catches up once that database is empty', async () => {
  const config = { databases: '32', 'repl-diskless-sync-delay': '0' };
  const [primary, replica] = await Promise.all([startTessera({ config }), startTessera({})]);
  onTestFinished(async () => void (await Promise.all([primary.kill(), replica.kill()])));
  const stats = async (): Promise<string> => String(await ask(primary, 'INFO', 'stats'));
  const info = async (): Promise<string> => String(await ask(replica, 'INFO', 'everything'));
  const patience = { timeout: 30_000, interval: 20 };
  await ask(replica, 'REPLICAOF', primary.address.host, String(primary.address.port));
  await expect.poll(info, patience).toContain('master_link_status:up');
  const client = await connect(primary);
  await client.call('SELECT', '20');
  const fromMs = performance.now();
  await client.call('SET', 'far', '1');
  await expect.poll(stats, patience).toContain('sync_full:4\r');
  // The pauses are 1, 2 and 4 seconds.
  expect(performance.now() - fromMs).toBeGreaterThan(6500);
  expect(await stats()).toContain('sync_partial_ok:0\r');
  expect(await info()).toContain('unexpected_error_replies:1\r');
  await client.call('FLUSHDB');
  await ask(primary, 'SET', 'near', '1');
  await expect.poll(() => ask(replica, 'EXISTS', 'near').catch(() => 0), patience).toBe(1);
  client.close();
});
