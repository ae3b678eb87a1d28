/** A member that runs a long script goes on answering the others within their timeout. */
import { setTimeout as delay } from 'node:timers/promises';
import { describe, expect, onTestFinished, test } from 'vitest';
import { MixedCluster } from '../cluster/mixed-cluster.ts';
import { expectBusy, soonBusy } from '../e2e/scripts/short-scripts.ts';
import { say } from '../forward/support.ts';
import { open } from '../group-clients/support.ts';
import { killMembers, startMembers, viewOf } from '../group/members.ts';
import { hasRedis } from '../support/redis-binary.ts';

describe('a long script', () => {
  const timeoutMs = 2000;

  test('causes no failover in a group', async () => {
    onTestFinished(killMembers);
    const [primary, replica] = await startMembers({ ...soonBusy, 'group-timeout': String(timeoutMs) });
    await expectBusy(primary, async () => {
      await delay(2 * timeoutMs);
      expect((await viewOf(primary)).state).toBe('leading');
    });
    expect(await say(await open(replica), 'GET b')).toEqual(['$1 2']);
  });

  test.runIf(hasRedis())('has no node of a cluster suspected', async () => {
    const config = { ...soonBusy, 'cluster-node-timeout': String(timeoutMs), 'io-threads': '1' };
    const cluster = await MixedCluster.start(['tessera', 'redis', 'redis'], config, { shards: 2 });
    onTestFinished(() => cluster.stop());
    await cluster.create();
    await expectBusy(cluster.members[0]!.server, async () => {
      await delay(2 * timeoutMs);
      for (const { client } of cluster.members) expect(await client.call('CLUSTER', 'NODES')).not.toContain('fail');
    });
  });
});
