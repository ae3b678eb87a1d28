/** A cluster for tests of slots that move between two shards. A third primary makes a majority when one of theirs fails. */
import { expect } from 'vitest';
import { type ClusterMember, type Kind, MixedCluster } from './mixed-cluster.ts';

export interface Kinds {
  /** The primary of each shard, and its replica if it has one. */
  readonly source: readonly Kind[];
  readonly destination: readonly Kind[];
}

export interface TwoShards {
  readonly cluster: MixedCluster;
  readonly source: ClusterMember;
  readonly destination: ClusterMember;
  readonly sourceReplica: ClusterMember;
  readonly destinationReplica: ClusterMember;
}

/** The source has the slots up to 8191, among them slot 0 with the keys `{06S}…`. */
export async function startTwoShards(kinds: Kinds, config: Readonly<Record<string, string>> = {}): Promise<TwoShards> {
  const cluster = await MixedCluster.start(
    ['tessera', ...kinds.source, ...kinds.destination],
    { 'cluster-announce-ip': '127.0.0.1', 'repl-diskless-sync-delay': '0', ...config },
    { shards: 2 },
  );
  const [third, ...others] = cluster.members as [ClusterMember, ...ClusterMember[]];
  const [source, sourceReplica] = others.slice(0, kinds.source.length) as [ClusterMember, ClusterMember];
  const [destination, destinationReplica] = others.slice(kinds.source.length) as [ClusterMember, ClusterMember];
  await source.client.call('CLUSTER', 'ADDSLOTSRANGE', 0, 8191);
  await destination.client.call('CLUSTER', 'ADDSLOTSRANGE', 8192, 16_382);
  await third.client.call('CLUSTER', 'ADDSLOTS', 16_383);
  for (const [i, { client }] of cluster.members.entries()) await client.call('CLUSTER', 'SET-CONFIG-EPOCH', i + 1);
  for (const [i, { client }] of cluster.members.entries()) {
    for (const { port, options } of cluster.members.slice(0, i)) {
      await client.call('CLUSTER', 'MEET', '127.0.0.1', port, options.config!['cluster-port'] as string);
    }
  }
  for (const [primary, replica] of [
    [source, sourceReplica],
    [destination, destinationReplica],
  ] as const) {
    if (replica === undefined) continue;
    await replica.sees(primary.port, /^master$/);
    await replica.client.call('CLUSTER', 'REPLICATE', await primary.id());
    await isLinked(replica);
  }
  for (const member of cluster.members) await member.isUp();
  await cluster.converge();
  return { cluster, source, destination, sourceReplica, destinationReplica };
}

/** Marks 20 slots as importing at the destination, and returns how long that has taken. */
export async function importingMsOf({ source, destination }: TwoShards): Promise<number> {
  const [id, startMs] = [await source.id(), performance.now()];
  for (let slot = 0; slot < 20; slot++) {
    expect(await destination.client.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', id)).toBe('OK');
  }
  return performance.now() - startMs;
}

export async function isLinked(replica: ClusterMember): Promise<void> {
  await replica.when('it follows its primary', async () =>
    (await replica.client.callRaw('INFO', 'replication')).includes('master_link_status:up'),
  );
}

/** Keeps a replica from its primary's stream until `reconnect`. It stays on the cluster bus. */
export async function disconnect(replica: ClusterMember, primary: ClusterMember): Promise<void> {
  await replica.client.call('CONFIG', 'SET', 'masterauth', 'wrong');
  await primary.client.call('CLIENT', 'KILL', 'TYPE', 'replica');
}

export async function reconnect(replica: ClusterMember): Promise<void> {
  await replica.client.call('CONFIG', 'SET', 'masterauth', '');
  await isLinked(replica);
}

/** Kills a primary, and waits until all other nodes serve with its replica in its place. */
export async function failOver(cluster: MixedCluster, primary: ClusterMember, replica: ClusterMember): Promise<void> {
  await primary.kill();
  cluster.members.splice(cluster.members.indexOf(primary), 1);
  await cluster.detectingFailures(async () => {
    for (const member of cluster.members) await member.sees(replica.port, /master/);
  });
  for (const member of cluster.members) await member.isUp();
}

export async function swapRoles(cluster: MixedCluster, replica: ClusterMember, primary: ClusterMember): Promise<void> {
  await replica.client.call('CLUSTER', 'FAILOVER');
  await primary.sees(primary.port, /slave/);
  await isLinked(primary);
  await cluster.converge();
}
