/** Slots move while all values are on disk. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isLong } from '../support/long-run.ts';
import { until } from '../support/until.ts';
import { agreed, migrate } from './migration-support.ts';
import { MixedCluster } from './mixed-cluster.ts';
import type { ClusterMember } from './mixed-cluster.ts';

const keyCount = 500;
/** A hash tag whose keys are in slot 0. */
const tag = '{06S}';

describe.runIf(isLong)('a cluster with values on disk', () => {
  let cluster: MixedCluster;

  beforeAll(async () => {
    cluster = await MixedCluster.start(['tessera', 'tessera', 'tessera'], { maxmemory: '1gb', 'cold-directory': 'cold' }, { shards: 2 });
    await cluster.create();
    for (const { client } of cluster.members) await client.call('DEBUG', 'SET-ALL-COLD', 1);
  });

  afterAll(async () => {
    await cluster.stop();
  });

  test('moves slots with them', async () => {
    const [first, second] = cluster.members as [ClusterMember, ClusterMember];
    for (let i = 0; i < keyCount; i++) {
      const key = `${tag}${i}`;
      await first.client.call(...[['SET', key, 'x'.repeat(i)], ['RPUSH', key, 'a', i], ['HSET', key, 'field', i], ['ZADD', key, i, 'b']][i % 4]!);
    }
    const names = Array.from({ length: keyCount }, (_, i) => `${tag}${i}`);
    const before = await first.client.call('DEBUG', 'DIGEST-VALUE', ...names);
    await migrate(first, second, 0, 100);
    expect(await second.client.call('DEBUG', 'DIGEST-VALUE', ...names)).toEqual(before);
    expect(await second.client.call('CLUSTER', 'COUNTKEYSINSLOT', 0)).toBe(keyCount);
    // The digests have brought the values into memory, and the shard moves them back behind its reply.
    await until('all values are on disk again', async () => String(await second.client.call('INFO', 'memory')).includes(`cold_keys:${keyCount}\r`));
    await agreed(cluster);
  });
});
