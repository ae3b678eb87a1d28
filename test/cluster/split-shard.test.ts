/** A destination that is replaced before its replica has heard of its new slots stays a primary beside it. */
import { expect, test } from 'vitest';
import { examine } from '../../src/cli/doctor/examine.ts';
import { collectCluster } from '../../src/cli/cluster/collect-cluster.ts';
import { viewCluster } from '../../src/cli/cluster/cluster-view.ts';
import { succeeds } from '../fleet/support.ts';
import { migrate } from './migration-support.ts';
import { startTwoShards, swapRoles } from './two-shards.ts';

test('status and doctor name a shard with two primaries, and rebalance reunites it', async () => {
  // A ping that was dropped is sent again only after half of the node timeout.
  const config = { 'enable-debug-command': 'yes', 'cluster-node-timeout': '15000' };
  const shards = await startTwoShards({ source: ['tessera'], destination: ['tessera', 'tessera'] }, config);
  const { cluster, source } = shards;
  let { destination, destinationReplica: replica } = shards;
  try {
    // Both will get the same epoch, and then the smaller id prevails.
    if ((await destination.id()) < (await replica.id())) {
      await swapRoles(cluster, replica, destination);
      [destination, replica] = [replica, destination];
    }
    await source.client.call('SET', '{06S}moved', 'one');
    await destination.client.call('SET', 'foo', 'two');
    // The replica gets the keys, and hears nothing on the bus.
    await replica.client.call('DEBUG', 'DROP-CLUSTER-PACKET-FILTER', -2);
    await migrate(source, destination, 0, 99);
    await replica.client.call('CLUSTER', 'FAILOVER', 'TAKEOVER');
    await replica.client.call('DEBUG', 'DROP-CLUSTER-PACKET-FILTER', -1);
    for (const member of cluster.members) {
      await member.when('it sees the split', async () =>
        (await member.client.callRaw('CLUSTER', 'INFO')).includes('split'),
      );
    }

    const address = { host: '127.0.0.1', port: source.port };
    const status = async () => viewCluster(await collectCluster([{ address, access: {} }]));
    const names = [destination, replica].map(({ port }) => `127.0.0.1:${port}`).toSorted();
    const summary = `a replica set has split into the primaries ${names.join(' and ')}`;
    expect(await status()).toMatchObject({
      isWell: false,
      problems: expect.arrayContaining([expect.stringContaining(summary)]),
    });
    const { problems } = await examine({ name: 'source', address, access: {} }, 1);
    expect(problems.filter(({ code }) => code === 'shard-split')).toMatchObject([{ summary }]);

    expect(await succeeds('rebalance', [`127.0.0.1:${source.port}`, '--by', 'slots'])).toContain(
      '3 primaries and 1 replica agree',
    );
    expect((await status()).problems).toEqual([]);
    for (const [key, value] of [
      ['{06S}moved', 'one'],
      ['foo', 'two'],
    ] as const) {
      const replies = await Promise.all(cluster.members.map(({ client }) => client.callRaw('GET', key)));
      expect(replies.map(String)).toContain(`$3\r\n${value}\r\n`);
    }
  } finally {
    await cluster.stop();
  }
});
