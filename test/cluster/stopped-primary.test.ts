/** A primary whose process was stopped for a while, as by its host, may have been replaced: it looks before it takes the writes that wait for it. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { until } from '../support/until.ts';
import { MixedCluster } from './mixed-cluster.ts';
import type { ClusterMember } from './mixed-cluster.ts';

const waitMs = 60_000;
/** A key in a slot of the first of three primaries. */
const key = '06S';
let cluster: MixedCluster;

beforeAll(async () => {
  cluster = await MixedCluster.start(['tessera', 'tessera', 'tessera', 'tessera']);
  await cluster.create(3);
}, 120_000);

afterAll(async () => {
  await cluster.stop();
});

test('a write that came while it was stopped is not taken and lost', async () => {
  const [primary, , , replica] = cluster.members as [ClusterMember, ClusterMember, ClusterMember, ClusterMember];
  const primaryId = await primary.id();
  await replica.client.call('CLUSTER', 'MEET', '127.0.0.1', String(primary.port), String(primary.options.config!['cluster-port']));
  await replica.when('the primary is known', async () => (await replica.nodes()).some(({ id, flags }) => id === primaryId && flags === 'master'));
  expect(String(await replica.client.call('CLUSTER', 'REPLICATE', primaryId))).toBe('OK');
  await replica.when('the link to the primary is up', async () => (await replica.client.callRaw('INFO', 'replication')).includes('master_link_status:up'));
  for (const member of cluster.members) await member.sees(replica.port, /slave/);
  expect(String(await primary.client.call('SET', key, 'before'))).toBe('OK');
  for (const { client } of cluster.members) await client.call('CONFIG', 'SET', 'cluster-node-timeout', 2000);
  process.kill(primary.server.pid, 'SIGSTOP');
  await until('all threads have stopped', () => isStopped(primary.server.pid));
  const reply = primary.client.callRaw('SET', key, 'too late');
  await until('the replica leads', async () => (await replica.client.callRaw('SET', key, 'after')).toString() === '+OK\r\n', waitMs);
  process.kill(primary.server.pid, 'SIGCONT');
  expect((await reply).toString()).toMatch(/^-(CLUSTERDOWN|MOVED)/);
  await primary.sees(primary.port, /slave/);
  expect(String(await replica.client.call('GET', key))).toBe('after');
});

/** A front door's thread may serve for a moment after the signal. Only Linux tells. */
function isStopped(pid: number): boolean {
  const tasks = `/proc/${pid}/task`;
  return !existsSync(tasks) || readdirSync(tasks).every((task) => /^State:\s+T/m.test(readFileSync(`${tasks}/${task}/status`, 'latin1')));
}
