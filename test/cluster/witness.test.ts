/** A primary, a replica and a witness form a cluster by themselves, are operated like any other, and fail over. test/sim/witness.test.ts has the partitions. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { tessera } from '../support/cluster-command.ts';
import { claimPort } from '../support/free-port.ts';
import { hasRedis } from '../support/redis-binary.ts';
import { ClusterMember, MixedCluster, neverSuspects } from './mixed-cluster.ts';

const cluster = new MixedCluster();
let [witness, primary, replica] = [] as unknown as [ClusterMember, ClusterMember, ClusterMember];

const infoHas = (member: ClusterMember, text: string): Promise<void> =>
  member.when(text, async () => (await member.client.callRaw('CLUSTER', 'INFO')).includes(text));

beforeAll(async () => {
  const ports = [await claimPort(), await claimPort(), await claimPort()];
  const shared = {
    'cluster-enabled': 'yes', ...neverSuspects, 'cluster-primaries': '1', 'cluster-replicas': '1', 'repl-diskless-sync-delay': '0',
    'cluster-seeds': ports.map((port) => `127.0.0.1:${port}`).join(' '), 'shards': '1',
  };
  for (const [i, port] of ports.entries()) {
    cluster.members.push(new ClusterMember('tessera', { port, config: { ...shared, 'cluster-port': String(await claimPort()), 'witness': i === 0 ? 'yes' : 'no' } }));
  }
  await Promise.all(cluster.members.map((member) => member.start()));
  for (const member of cluster.members) await infoHas(member, 'cluster_voters:3');
  [witness, primary, replica] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
  if ((await primary.client.callRaw('ROLE')).includes('slave')) [primary, replica] = [replica, primary];
  await replica.when('it has the data', async () => (await replica.client.callRaw('INFO', 'replication')).includes('master_link_status:up'));
  for (const member of cluster.members) await member.isUp();
}, 120_000);

afterAll(() => cluster.stop());

test('status names the witness, and neither rebalance nor a migration gives it slots', async () => {
  const status = await tessera(['status', `127.0.0.1:${primary.port}`]);
  expect(status.output).toMatch(/1 primary, 1 replica, 1 witness[^]* witness +ok/);
  expect(JSON.parse((await tessera(['rebalance', `127.0.0.1:${primary.port}`, '--by', 'slots', '--dry-run', '--json'])).output).plan).toEqual([]);
  expect(String(await witness.client.callRaw('CLUSTER', 'MIGRATION', 'IMPORT', '0', '5'))).toMatch(/^-ERR This node is a witness/);
  expect(String(await primary.client.callRaw('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', '0', '5', 'NODE', await witness.id()))).toMatch(/^-ERR Target node is a witness/);
});

test.skipIf(!hasRedis())('the witness does not vote while a Redis is a member', async () => {
  const redis = new ClusterMember('redis', { port: await claimPort(), config: { 'cluster-enabled': 'yes', 'cluster-port': String(await claimPort()) } });
  cluster.members.push(redis);
  await redis.start();
  expect((await tessera(['add', `127.0.0.1:${primary.port}`, `127.0.0.1:${redis.port}`])).errors).toContain('votes only where all members are Tesseras');
  await redis.client.call('CLUSTER', 'MEET', '127.0.0.1', String(primary.port), String(primary.options.config!['cluster-port']));
  for (const member of [witness, primary, replica]) await infoHas(member, 'cluster_voters:1');
  const id = await redis.id();
  await redis.kill();
  for (const member of [witness, primary, replica]) await member.client.callRaw('CLUSTER', 'FORGET', id);
  for (const member of [witness, primary, replica]) await infoHas(member, 'cluster_voters:3');
});

test('the replica takes the place of the only primary, whose directory is of no use to a witness', async () => {
  expect(readFileSync(join(witness.server.dir, 'nodes.conf'), 'utf8')).toContain(`witnesses ${await witness.id()}`);
  await primary.kill();
  await cluster.detectingFailures(() =>
    replica.when('it takes writes', async () => String(await replica.client.callRaw('SET', 'key', 'value')) === '+OK\r\n'));
  const misused = new ClusterMember('tessera', { ...primary.options, dir: primary.server.dir, config: { ...primary.options.config, witness: 'yes' } });
  await expect(misused.start()).rejects.toThrow('a witness has no slots');
});
