import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { encodeRequest } from '../../src/protocol/encode-request.ts';
import { connect, startTessera } from '../support/start-server.ts';

test('pings do not move the offset that FAILOVER waits for', async () => {
  const config = { 'repl-ping-replica-period': '1', 'repl-timeout': '600', 'repl-diskless-sync-delay': '0' };
  const server = await startTessera({ shards: 1, config });
  const [client, silentReplica] = [await connect(server), await connect(server)];
  const offset = async (): Promise<number> => Number(/master_repl_offset:(\d+)/.exec(String(await client.call('INFO', 'replication')))![1]);
  silentReplica.write(encodeRequest('PSYNC', '?', '-1'));
  await expect.poll(offset).toBeGreaterThan(0);
  expect(await client.call('FAILOVER')).toBe('OK');
  const before = await offset();
  await sleep(2200);
  expect([0, encodeRequest('REPLCONF', 'GETACK', '*').length]).toContain(await offset() - before);
  await server.kill();
});
