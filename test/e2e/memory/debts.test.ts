/** A client that keeps replacing a large value leaves few old copies: on a primary, its replica, and in a replay. */
import { expect, test } from 'vitest';
import type { RespClient } from '../../support/resp-client.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const roundCount = 30;
const members = Array.from({ length: 5000 }, (_, i) => `member:${i}`.padEnd(60));

async function info(client: RespClient, field: string): Promise<number> {
  return Number(new RegExp(`^${field}:(\\d+)`, 'm').exec(String(await client.call('INFO')))![1]);
}

test('old copies of a set do not pile up', async () => {
  const primary = await startTessera({ shards: 2, config: { appendonly: 'yes', 'repl-diskless-sync-delay': '0' } });
  const replica = await startTessera({ shards: 2, config: { replicaof: `127.0.0.1 ${primary.address.port}` } });
  const clients = [await connect(primary), await connect(replica)] as const;
  const [client] = clients;
  await client.call('SADD', '{a}all', ...members);
  await until('the replica has the set', async () => (await client.call('WAIT', 1, 100)) === 1);
  for (const command of [
    ['SUNIONSTORE', '{a}copy', '{a}all'],
    ['COPY', '{a}all', '{b}copy', 'REPLACE'],
  ]) {
    await client.pipeline(Array.from({ length: roundCount }, () => command));
    expect(await info(client, 'lazyfree_pending_objects')).toBeLessThan(4);
    await until('the replica has all copies', async () => (await client.call('WAIT', 1, 100)) === 1);
    expect(await info(clients[1], 'lazyfree_pending_objects')).toBeLessThan(4);
  }
  await replica.stop();

  await client.call('DEBUG', 'LOADAOF');
  expect(await info(client, 'lazyfree_pending_objects')).toBeLessThan(8);
  expect(await client.call('SCARD', '{b}copy')).toBe(members.length);
});
