/** Errors that no client is told of reach doctor. */
import { expect, onTestFinished, test } from 'vitest';
import { examine } from '../../src/cli/doctor/examine.ts';
import { ask } from '../group/members.ts';
import { isLong } from '../support/long-run.ts';
import { startTessera } from '../support/start-server.ts';

test.runIf(isLong)('doctor notes a command that has failed on a replica, and a key that is not indexed', async () => {
  const config = { 'replica-read-only': 'no', 'repl-diskless-sync-delay': '0' };
  const [primary, replica] = await Promise.all([startTessera({ config }), startTessera({ config })]);
  onTestFinished(async () => void (await Promise.all([primary.kill(), replica.kill()])));
  const info = async (): Promise<string> => String(await ask(replica, 'INFO', 'everything'));
  await ask(replica, 'REPLICAOF', primary.address.host, String(primary.address.port));
  await expect.poll(info).toContain('master_link_status:up');
  await ask(replica, 'SET', 'jobs', 'no list');
  await ask(primary, 'RPUSH', 'jobs', 'one');
  await ask(primary, 'FT.CREATE', 'items', 'SCHEMA', 'price', 'NUMERIC');
  await ask(primary, 'HSET', 'item', 'price', 'free');
  await expect.poll(info).toMatch(/unexpected_error_replies:1\r[^]*search_errors_indexing_failures:[1-9]/);
  const { notes } = await examine({ name: '', address: replica.address, access: {} }, 1);
  expect(notes.join()).toMatch(/could not be indexed.*the data may differ/);
});
