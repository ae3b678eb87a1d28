/** A primary that stops hands its slots to a replica first, when it is asked to (SHUTDOWN FAILOVER), among Tesseras and Valkeys. */
import { afterEach, expect, test } from 'vitest';
import { valkeyVersion } from '../support/redis-binary.ts';
import { until } from '../support/until.ts';
import { MixedCluster } from './mixed-cluster.ts';
import type { ClusterMember, Kind } from './mixed-cluster.ts';

const waitMs = 60_000;
/** A key in a slot of the first of three primaries. */
const key = '06S';
const hasValkey = Number.parseInt(valkeyVersion() ?? '0') >= 9;
const refusal = '-ERR Errors trying to SHUTDOWN. Check logs.\r\n';
let cluster: MixedCluster;

afterEach(async () => {
  await cluster.stop();
});

const pairs: readonly (readonly [Kind, Kind])[] = [['tessera', 'tessera'], ...(hasValkey ? [['tessera', 'valkey'], ['valkey', 'tessera']] as const : [])];

test.each(pairs)('a %s that stops has a %s lead, which has every write', async (primaryKind, replicaKind) => {
  const config = { 'enable-debug-command': 'yes' };
  cluster = await MixedCluster.start([primaryKind, 'tessera', 'tessera', replicaKind], config);
  await cluster.create(3);
  const [primary, , , replica] = cluster.members as [ClusterMember, ClusterMember, ClusterMember, ClusterMember];
  const primaryId = await primary.id();
  // Without pongs the primary's handshake does not end, so the replica tells its id before the primary knows it.
  // Valkey reconnects after a fraction of its own timeout.
  await primary.client.call('CONFIG', 'SET', 'cluster-node-timeout', '10000');
  await primary.client.call('DEBUG', 'CLOSE-CLUSTER-LINK-ON-PACKET-DROP', '1');
  await primary.client.call('DEBUG', 'DROP-CLUSTER-PACKET-FILTER', '1');
  await replica.client.call('CLUSTER', 'MEET', '127.0.0.1', String(primary.port), String(primary.options.config!['cluster-port']));
  await replica.when('the primary is known', async () => (await replica.nodes()).some(({ id, flags }) => id === primaryId && flags === 'master'));
  expect(String(await replica.client.call('CLUSTER', 'REPLICATE', primaryId))).toBe('OK');
  await primary.when('it has refused the id', async () =>
    /cmdstat_replconf:.*failed_calls=[1-9]/.test(String(await primary.client.call('INFO', 'commandstats'))));
  await primary.client.call('DEBUG', 'DROP-CLUSTER-PACKET-FILTER', '-1');
  await replica.when('the link to the primary is up', async () => (await replica.client.callRaw('INFO', 'replication')).includes('master_link_status:up'));
  // There is only one election, for which the replica and all voters have to know each other.
  for (const member of cluster.members) {
    await member.when('it knows whose replica that is', async () => (await member.nodes()).some((node) => node.port === replica.port && node.primaryId === primaryId));
  }
  await replica.isUp();
  await primary.when('its replica is online', async () => (await primary.client.callRaw('INFO', 'replication')).includes('state=online'));

  // Valkey 9.1 does not answer a client any more whose SHUTDOWN it has refused after waiting for replicas, so it is not asked.
  const answer = primaryKind === 'tessera' ? (await primary.client.callRaw('SHUTDOWN', 'SAFE')).toString() : refusal;
  expect(answer).toBe(refusal);
  expect(String(await primary.client.call('SET', key, 'kept'))).toBe('OK');
  void primary.client.callRaw('SHUTDOWN', 'FAILOVER').catch(() => undefined);
  await until('the replica leads', async () => (await replica.client.callRaw('SET', 'beside{06S}', 'new')).toString() === '+OK\r\n', waitMs);
  expect(String(await replica.client.call('GET', key))).toBe('kept');
});
