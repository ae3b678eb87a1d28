/** A migration outlasts commands that write more than its change feed holds, and many that write little. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { beginMigration, jobs, whenIdle } from './migration-support.ts';
import { type ClusterMember, MixedCluster } from './mixed-cluster.ts';

/** The effect of each claimed entry repeats the consumer's name, which makes 12 MB. */
const consumer = 'c'.repeat(40_000);
const ids = Array.from({ length: 300 }, (_, i) => `${i + 1}-0`);

async function startPair(doorCount: string): Promise<[ClusterMember, ClusterMember]> {
  const config = { 'io-threads': doorCount, 'cluster-node-timeout': '3600000' };
  const cluster = await MixedCluster.start(['tessera', 'tessera'], config, { shards: 2 });
  onTestFinished(() => cluster.stop());
  const [source, destination] = cluster.members as [ClusterMember, ClusterMember];
  const { client } = source;
  await client.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
  const busPort = Number(destination.options.config!['cluster-port']);
  await client.call('CLUSTER', 'MEET', '127.0.0.1', destination.port, busPort);
  await cluster.converge();
  for (const member of cluster.members) await member.isUp();
  return [source, destination];
}

test.each(['1', '2'])('a short command with long effects arrives, with %s I/O threads', async (doorCount) => {
  const [source, destination] = await startPair(doorCount);
  const { client } = source;
  // {Qi} is slot 1. Its shard is copied at once, and the other one keeps the migration from ending.
  await client.pipeline(ids.map((id) => ['XADD', '{Qi}', id, 'field', 'value']));
  await client.call('XGROUP', 'CREATE', '{Qi}', 'group', 0);
  await client.call('XREADGROUP', 'GROUP', 'group', 'first', 'STREAMS', '{Qi}', '>');
  await client.call('DEBUG', 'PAUSE-WALKS', 1);
  await beginMigration(source, destination, 0, 1);
  await destination.when('the stream has arrived', async () =>
    /^db0:keys=1/m.test(String(await destination.client.call('INFO', 'keyspace'))),
  );
  await client.call('XCLAIM', '{Qi}', 'group', consumer, 0, ...ids, 'JUSTID');
  await client.call('DEBUG', 'PAUSE-WALKS', 0);

  await whenIdle(source, destination);
  expect((await jobs(source))[0]).toMatchObject({ state: 'success', message: '' });
  const pending = (await destination.client.call('XPENDING', '{Qi}', 'group')) as unknown[];
  expect(pending[3]).toEqual([[consumer, String(ids.length)]]);
});

test('small changes are gathered for a destination that lags behind', async () => {
  const [source, destination] = await startPair('1');
  const { client } = source;
  const infoOf = async (section: string) => String(await destination.client.call('INFO', section));
  await client.call('SET', '{Qi}', 0);
  await client.call('DEBUG', 'PAUSE-WALKS', 1);
  await beginMigration(source, destination, 0, 1);
  await destination.when('the key has arrived', async () => /^db0:keys=1/m.test(await infoOf('keyspace')));
  process.kill(destination.server.pid, 'SIGSTOP');
  for (let i = 0; i < 500; i++) await Promise.all([client.call('INCR', '{Qi}'), sleep(1)]);
  process.kill(destination.server.pid, 'SIGCONT');
  await client.call('DEBUG', 'PAUSE-WALKS', 0);

  await whenIdle(source, destination);
  expect(await destination.client.call('GET', '{Qi}')).toBe('500');
  expect(Number(/cluster\|syncslots:calls=(\d+)/.exec(await infoOf('commandstats'))![1])).toBeLessThan(250);
});
