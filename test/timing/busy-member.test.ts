/** A member whose shards are all busy for longer than the node timeout is well: the bus and CLUSTER belong to the door. */
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { hasRedis } from '../support/redis-binary.ts';
import { connect } from '../support/start-server.ts';
import { MixedCluster } from '../cluster/mixed-cluster.ts';
import type { ClusterMember } from '../cluster/mixed-cluster.ts';

/** A timeout of 1 s would be too strict for a test machine that is busy itself; `BUSY_SECONDS=10 NODE_TIMEOUT=1000` is the full exercise. */
const nodeTimeoutMs = Number(process.env['NODE_TIMEOUT'] ?? 2000);
const busySeconds = Number(process.env['BUSY_SECONDS'] ?? 4);

describe.runIf(hasRedis())('a Tessera with busy shards', () => {
  let cluster: MixedCluster;

  beforeAll(async () => {
    cluster = await MixedCluster.start(
      ['tessera', 'tessera', 'redis'],
      { 'cluster-node-timeout': String(nodeTimeoutMs) },
      { shards: 2 },
    );
    await cluster.create();
  });

  afterAll(async () => {
    await cluster.stop();
  });

  test('is suspected by nobody, suspects nobody, and shows its slots meanwhile', async () => {
    const [busy, other, redis] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
    const sleeper = await connect(busy.server, 'tcp', 60_000);
    const awake = new AbortController();
    const slept = sleeper.call('DEBUG', 'SLEEP', String(busySeconds)).finally(() => awake.abort());
    let answerCount = 0;
    const suspected = new Set<string>();
    while (!awake.signal.aborted) {
      await busy.client.call('CLUSTER', 'SLOTS');
      if (!awake.signal.aborted) answerCount++;
      for (const { client } of [busy, other, redis])
        if ((await client.callRaw('CLUSTER', 'NODES')).includes('fail'))
          suspected.add(String(client.socket.remotePort));
      // The pause sets the rate.
      await delay(20);
    }
    expect(String(await slept)).toBe('OK');
    sleeper.close();
    expect([...suspected]).toEqual([]);
    expect(answerCount).toBeGreaterThan(2);
  });
});
