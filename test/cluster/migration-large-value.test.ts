/** A large stream moves in parts, and what has to leave at once does not wait in memory. */
import { readdirSync, readlinkSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { addLargeValue, MB, peakBytesOf } from '../support/large-value.ts';
import { until } from '../support/until.ts';
import { beginMigration, jobs, whenIdle } from './migration-support.ts';
import { type ClusterMember, MixedCluster } from './mixed-cluster.ts';
import { slotOf } from './pair.ts';

const megabytes = 120;

function hasSpool(pid: number): boolean {
  return readdirSync(`/proc/${pid}/fd`).some((name) => {
    try {
      return readlinkSync(`/proc/${pid}/fd/${name}`).endsWith('.export (deleted)');
    } catch {
      // It was closed meanwhile.
      return false;
    }
  });
}

test.runIf(process.platform === 'linux')('a stream that is written to while its destination stands still', async () => {
  const config = { 'io-threads': '1', 'cluster-node-timeout': '3600000' };
  const cluster = await MixedCluster.start(['tessera', 'tessera'], config, { shards: 2 });
  onTestFinished(() => cluster.stop());
  const [source, destination] = cluster.members as [ClusterMember, ClusterMember];
  const { client } = source;
  await client.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
  await client.call(
    'CLUSTER',
    'MEET',
    '127.0.0.1',
    destination.port,
    destination.options.config!['cluster-port'] as string,
  );
  await cluster.converge();
  for (const member of cluster.members) await member.isUp();
  await addLargeValue(client, 'stream', megabytes);
  await client.call('XGROUP', 'CREATE', 'large', 'group', 0);
  await client.call('XREADGROUP', 'GROUP', 'group', 'reader', 'COUNT', 3, 'STREAMS', 'large', '>');
  await client.call('XDEL', 'large', '2-1');
  const digest = await client.call('DEBUG', 'DIGEST-VALUE', 'large');
  const pending = await client.call('XPENDING', 'large', 'group');

  await client.call('DEBUG', 'PAUSE-WALKS', 1);
  await beginMigration(source, destination, slotOf('large'), slotOf('large'));
  await source.when('the copy has begun', async () => (await jobs(source))[0]!['state'] === 'snapshotting');
  process.kill(destination.server.pid, 'SIGSTOP');
  try {
    writeFileSync(`/proc/${source.server.pid}/clear_refs`, '5');
    const beforeBytes = source.server.residentBytes();
    await client.call('DEBUG', 'PAUSE-WALKS', 0);
    await until('a write has the rest of the stream sent at once', async () => {
      await client.call('XGROUP', 'CREATECONSUMER', 'large', 'group', 'late');
      return hasSpool(source.server.pid);
    });
    expect(peakBytesOf(source.server) - beforeBytes).toBeLessThan(0.85 * megabytes * MB);
  } finally {
    process.kill(destination.server.pid, 'SIGCONT');
  }

  await whenIdle(source, destination);
  expect((await jobs(source))[0]).toMatchObject({ state: 'success', message: '' });
  expect(await destination.client.call('DEBUG', 'DIGEST-VALUE', 'large')).toEqual(digest);
  expect(await destination.client.call('XPENDING', 'large', 'group')).toEqual(pending);
  expect(await destination.client.call('XINFO', 'CONSUMERS', 'large', 'group')).toHaveLength(2);
});
