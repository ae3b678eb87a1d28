/** A replica and a source of keys give nothing up to whoever answers at a member's address. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { repliesToGreeting } from '../support/greeting-replies.ts';
import { hasRedis } from '../support/redis-binary.ts';
import { until } from '../support/until.ts';
import { ClusterMember, type Kind, MixedCluster } from './mixed-cluster.ts';

const config = { 'cluster-node-timeout': '3600000', 'repl-diskless-sync-delay': '0', 'repl-diskless-load': 'disabled' };
const copier = ['copier', 'on', '>secret', '+psync', '+replconf', '+ping'];

async function meet(one: ClusterMember, other: ClusterMember): Promise<void> {
  await one.client.call('CLUSTER', 'MEET', '127.0.0.1', other.port, String(other.options.config!['cluster-port']));
  await one.sees(other.port, /^master$/);
  await other.sees(one.port, /^master$/);
}

/** Returns a Tessera and another node, which know each other. */
async function twoNodes(kind: Kind): Promise<[ClusterMember, ClusterMember]> {
  const cluster = await MixedCluster.start(['tessera', kind], config, { shards: 1 });
  onTestFinished(() => cluster.stop());
  const [own, other] = cluster.members as [ClusterMember, ClusterMember];
  await meet(own, other);
  return [own, other];
}

async function fill(primary: ClusterMember): Promise<void> {
  await primary.client.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16_383);
  await primary.isUp();
  await primary.client.call('SET', 'foo', 'precious');
}

async function replicate(replica: ClusterMember, primary: ClusterMember): Promise<void> {
  await fill(primary);
  await replica.client.call('CLUSTER', 'REPLICATE', await primary.id());
  await replica.when('it has the data', async () => (await replica.client.callRaw('ROLE')).includes('connected'));
}

/** The stranger is in no cluster, so the bus does not notice it. */
async function replace(lost: ClusterMember): Promise<ClusterMember> {
  await lost.kill();
  const stranger = new ClusterMember(lost.kind, { port: lost.port, config });
  await stranger.start();
  onTestFinished(() => stranger.kill());
  return stranger;
}

test('a replica does not copy a server that has taken the address of its primary', async () => {
  const [replica, primary] = await twoNodes('tessera');
  await replicate(replica, primary);
  await replace(primary);
  await until('it has been asked', () => replica.server.log.includes('it answers CLUSTER MYID with'));
  expect(await replica.client.call('DBSIZE')).toBe(1);
});

test('an empty node refuses a replica that does not ask who it is, and serves one of its own', async () => {
  const [replica, empty] = await twoNodes('tessera');
  await empty.client.call('REPLCONF', 'SET-CLUSTER-NODE-ID', 'a'.repeat(40));
  expect(String(await empty.client.callRaw('PSYNC', '?', -1))).toMatch(/^-NOMASTERLINK This node has no slots/);
  expect(await replica.client.call('CLUSTER', 'REPLICATE', await empty.id())).toBe('OK');
  await replica.when('it is connected', async () => (await replica.client.callRaw('ROLE')).includes('connected'));
});

test.runIf(hasRedis())('a replica whose masteruser may not ask for the id goes by the bus', async () => {
  const [replica, primary] = await twoNodes('redis');
  await primary.client.call('ACL', 'SETUSER', ...copier);
  await replica.client.call('CONFIG', 'SET', 'masteruser', 'copier', 'masterauth', 'secret');
  await replicate(replica, primary);
  const stranger = await replace(primary);
  await stranger.client.call('ACL', 'SETUSER', ...copier);
  await stranger.when('it has been asked', async () =>
    (await stranger.client.callRaw('ACL', 'LOG')).includes('cluster'),
  );
  await stranger.client.call('CLIENT', 'KILL', 'USER', 'copier');
  await until('it gives up', () => replica.server.log.includes('does not answer on the cluster bus'));
  expect(await replica.client.call('DBSIZE')).toBe(1);
});

test.runIf(hasRedis())('MIGRATE keeps the keys of a migrating slot if its destination is not there', async () => {
  const [source, destination] = await twoNodes('redis');
  await fill(source);
  await source.client.call('CLUSTER', 'SETSLOT', 12_182, 'MIGRATING', await destination.id());
  // The stranger would take the key.
  const stranger = await replace(destination);
  const reply = await source.client.callRaw('MIGRATE', '127.0.0.1', stranger.port, 'foo', 0, 60_000);
  expect([String(reply), await source.client.call('DBSIZE')]).toEqual([expect.stringMatching(/^-ERR Target/), 1]);
});

test('a replica that a failed load has left empty does not stand for election', async () => {
  const [replica, primary] = await twoNodes('tessera');
  const others = await MixedCluster.start(['tessera'], { ...config, witness: 'yes' });
  onTestFinished(() => others.stop());
  const [witness] = others.members as [ClusterMember];
  for (const member of [replica, primary]) await meet(witness, member);
  await replicate(replica, primary);
  for (const member of [replica, witness]) {
    await member.when('three vote', async () => (await member.client.callRaw('CLUSTER', 'INFO')).includes('voters:3'));
  }
  const id = await primary.id();
  await primary.kill();
  let isAsked = false;
  const damaged = createServer((socket) =>
    socket
      .on('error', () => undefined)
      .on('data', (bytes) => {
        if (!bytes.includes('PSYNC')) socket.write(repliesToGreeting(String(bytes), id));
        else if (!isAsked) socket.write(`+FULLRESYNC ${id} 7\r\n$10\r\nREDIS0010\x99`, 'latin1');
        isAsked ||= bytes.includes('PSYNC');
      }),
  ).listen(primary.port, '127.0.0.1');
  onTestFinished(() => void damaged.close());
  await once(damaged, 'listening');
  await until('the load has failed', () => replica.server.log.includes('goes back to what its own files have'));
  for (const { client } of [replica, witness]) await client.call('CONFIG', 'SET', 'cluster-node-timeout', 2000);
  const outcome = /Currently unable to failover: .*|Start of election/;
  const [line] = await until('the primary has failed', () => outcome.exec(replica.server.log));
  expect(line).toContain('has given up its data');
});
