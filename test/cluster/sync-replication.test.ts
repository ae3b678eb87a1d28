/**
 * Two primaries with a replica each and a witness, all with `sync-replication yes`. A client counts up throughout, and never gets a number twice.
 * test/sim/sync.test.ts has the orders of events that real processes do not show at will.
 */
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { keySlot } from '../../src/base/crc16.ts';
import { tessera } from '../support/cluster-command.ts';
import { claimPort } from '../support/free-port.ts';
import { isLong } from '../support/long-run.ts';
import { hasRedis } from '../support/redis-binary.ts';
import { connect, startRedis } from '../support/start-server.ts';
import { canInjectFaults, faultEnvironment, inject } from '../support/system-faults.ts';
import { until } from '../support/until.ts';
import { ClusterMember, MixedCluster } from './mixed-cluster.ts';

const patienceMs = 60_000;
const key = 'counter';
const slot = String(keySlot(Buffer.from(key), 0, key.length));
const cluster = new MixedCluster();
const down = new Set<ClusterMember>();
let nodes: ClusterMember[] = [];
let count = 0;

const say = async (member: ClusterMember, ...words: string[]): Promise<string> => String(await member.client.callRaw(...words));

/** Counts up at whichever node takes the write, and returns that node. */
async function countUp(): Promise<ClusterMember> {
  let owner: ClusterMember | undefined;
  await until('a node takes the write', async () => {
    for (const member of nodes.filter((node) => !down.has(node))) {
      const link = await connect(member.server, 'tcp', patienceMs);
      const reply = String(await link.callRaw('INCR', key).catch(() => 'closed').finally(() => link.close()));
      if (!reply.startsWith(':')) continue;
      expect(Number(reply.slice(1))).toBeGreaterThan(count);
      [count, owner] = [Number(reply.slice(1)), member];
      return true;
    }
    await delay(50);
    return false;
  }, patienceMs);
  return owner!;
}

/** Waits until both shards have their replicas in sync. Returns the key's primary and its replica, and the same of the other shard. */
async function settled(): Promise<[ClusterMember, ClusterMember, ClusterMember, ClusterMember]> {
  for (const node of nodes) await node.when('its replica is in sync', async () => /cluster_state:ok[^]*cluster_voters:3\r\ncluster_in_sync:\w+,/.test(await say(node, 'CLUSTER', 'INFO')));
  const primary = await countUp();
  const lines = await primary.nodes();
  const replicaOf = async (member: ClusterMember): Promise<ClusterMember | undefined> => {
    for (const node of nodes) if ((await say(node, 'INFO', 'replication')).includes(`master_port:${member.port}\r`)) return node;
    return undefined;
  };
  const other = nodes.find((node) => node !== primary && lines.some(({ port, flags }) => port === node.port && flags === 'master'));
  const replicas = other && [await replicaOf(primary), await replicaOf(other)];
  return replicas?.[0] && replicas[1] ? [primary, replicas[0], other!, replicas[1]] : await settled();
}

async function kill(member: ClusterMember): Promise<void> {
  down.add(member);
  await member.kill();
}

async function start(member: ClusterMember): Promise<void> {
  await member.start();
  down.delete(member);
}

/** The members' configuration has no AOF, so a start would refuse the one that a test has turned on. */
async function startWithoutAof(member: ClusterMember): Promise<void> {
  rmSync(join(member.server.dir, 'appendonlydir'), { recursive: true });
  await start(member);
}

beforeAll(async () => {
  const ports = await Promise.all(Array.from({ length: 5 }, () => claimPort()));
  const shared = {
    'cluster-enabled': 'yes', 'sync-replication': 'yes', 'cluster-node-timeout': '3000', 'cluster-primaries': '2', 'cluster-replicas': '1', 'save': '',
    'cluster-seeds': ports.map((port) => `127.0.0.1:${port}`).join(' '), 'group-timeout': '3000', 'shards': '2', 'repl-diskless-sync-delay': '0',
    'io-threads': '1',
  };
  const environment = faultEnvironment();
  for (const [i, port] of ports.entries()) {
    cluster.members.push(new ClusterMember('tessera', { port, environment, config: { ...shared, 'cluster-port': String(await claimPort()), 'witness': i === 0 ? 'yes' : 'no' } }));
  }
  await Promise.all(cluster.members.map((member) => member.start()));
  nodes = cluster.members.slice(1);
}, 120_000);

afterAll(() => cluster.stop());

test.runIf(isLong)('a primary that restarts without its data leaves the shard to its replica, and does not start without the directive', async () => {
  const [primary, replica] = await settled();
  await kill(primary);
  const careless = new ClusterMember('tessera', { ...primary.options, dir: primary.server.dir, config: { ...primary.options.config, 'sync-replication': 'auto' } });
  await expect(careless.start()).rejects.toThrow('has run with sync-replication yes');
  await start(primary);
  expect(await countUp()).toBe(replica);
});

test.runIf(isLong)('a replica that has missed writes is not elected, also by FORCE, and TAKEOVER says what it gives up', async () => {
  const [primary, replica] = await settled();
  await kill(replica);
  await countUp();
  await kill(primary);
  await start(replica);
  expect(await say(replica, 'CLUSTER', 'FAILOVER', 'FORCE')).toMatch(/^-ERR This replica is not in sync/);
  await replica.when('it says why it does not stand', async () => replica.server.log.includes('this replica is not in sync'));
  expect(await say(replica, 'CLUSTER', 'FAILOVER', 'TAKEOVER')).toBe('+OK\r\n');
  await replica.when('it warns', async () => replica.server.log.includes('acknowledged writes may be lost'));
  count = 0;
  expect(await countUp()).toBe(replica);
  await start(primary);
});

test('CLUSTER FAILOVER and SHUTDOWN FAILOVER hand the shard over', async () => {
  const [primary, replica] = await settled();
  // A request ends the election that is under way. So it is repeated only once the failover has been given up, after five seconds.
  let askedMs = -Infinity;
  await replica.when('it leads', async () => {
    if (performance.now() - askedMs > 6000 && await say(replica, 'CLUSTER', 'FAILOVER') === '+OK\r\n') askedMs = performance.now();
    // The winner of the election steps back if the primary has given up before a majority has stored the result.
    return (await say(replica, 'CLUSTER', 'NODES')).includes('myself,master') && await countUp() === replica;
  });
  expect(await countUp()).toBe(replica);
  await settled();
  await say(replica, 'SHUTDOWN', 'FAILOVER').catch(() => {});
  await kill(replica);
  expect(await countUp()).toBe(primary);
  await start(replica);
});

test('a primary that cannot write to its disk hands the shard over', async () => {
  const [primary, replica] = await settled();
  const obstacle = join(primary.server.dir, 'dump.rdb');
  rmSync(obstacle, { force: true });
  mkdirSync(obstacle);
  await say(primary, 'CONFIG', 'SET', 'save', '3600 1');
  await say(primary, 'BGSAVE');
  await until('the replica takes writes', async () => await countUp() === replica, patienceMs);
  expect(primary.server.log).toContain('which cannot write to its disk');
  await say(primary, 'CONFIG', 'SET', 'save', '');
  rmSync(obstacle, { recursive: true });
});

test.runIf(canInjectFaults)('a primary whose disk hangs hands the shard over, and sends its clients there', async () => {
  const [primary, replica] = await settled();
  // The first sync to hang is that of the checkpoints' directory, which the main thread asks for.
  const repair = inject(primary.server, 'syncs-after-checkpoint-hang');
  expect(await say(primary, 'CONFIG', 'SET', 'appendonly', 'yes', 'appendfsync', 'always', 'disk-timeout', '1000')).toBe('+OK\r\n');
  await until('the files say how far they reach', () => existsSync(join(primary.server.dir, 'appendonlydir', 'replication.reach')));
  expect(await countUp()).toBe(replica);
  expect(String(await (await connect(primary.server)).callRaw('INCR', key))).toBe(`-MOVED ${slot} 127.0.0.1:${replica.port}\r\n`);
  await kill(primary);
  repair();
  await startWithoutAof(primary);
});

test.runIf(isLong)('the replica of a destination has a slot that has moved whole', async () => {
  const [source, , target, heir] = await settled();
  expect(await say(source, 'CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', await target.id())).toBe('+OK\r\n');
  await until('the slot has moved', async () => await countUp() === target, patienceMs);
  await kill(target);
  await start(target);
  expect(await countUp()).toBe(heir);
});

test.runIf(isLong)('a move by MIGRATE goes on between the successors of both ends', async () => {
  const [source, sourceHeir, target, targetHeir] = await settled();
  // Slots are opened only once the atomic migration before has ended.
  await target.when('it imports the slot', async () => await say(target, 'CLUSTER', 'SETSLOT', slot, 'IMPORTING', await source.id()) === '+OK\r\n');
  await source.when('it lets the slot go', async () => await say(source, 'CLUSTER', 'SETSLOT', slot, 'MIGRATING', await target.id()) === '+OK\r\n');
  expect(await say(source, 'MIGRATE', '127.0.0.1', String(target.port), key, '0', String(patienceMs))).toBe('+OK\r\n');
  for (const member of [source, target]) {
    await kill(member);
    await start(member);
  }
  await sourceHeir.when('it sends clients on', async () => await say(sourceHeir, 'GET', key) === `-ASK ${slot} 127.0.0.1:${targetHeir.port}\r\n`);
  await targetHeir.when('it takes the slot', async () => await say(targetHeir, 'CLUSTER', 'SETSLOT', slot, 'NODE', await targetHeir.id()) === '+OK\r\n');
  expect(await countUp()).toBe(targetHeir);
  await settled();
  expect((await tessera(['status', `127.0.0.1:${source.port}`])).output).toContain('in sync');
  expect((await tessera(['rebalance', `127.0.0.1:${source.port}`, '--by', 'slots'])).output).toContain('Checked');
});

test.runIf(canInjectFaults && isLong)('a primary whose only door hangs in a write is replaced', async () => {
  const [primary, replica] = await settled();
  await say(primary, 'CONFIG', 'SET', 'appendonly', 'yes');
  await primary.when('it has an AOF', async () => /aof_rewrite_in_progress:0/.test(await say(primary, 'INFO')));
  for (const node of [primary, replica]) await say(node, 'CONFIG', 'SET', 'disk-timeout', '2000');
  const repair = inject(primary.server, 'writes-hang');
  const write = say(primary, 'INCR', key).catch(() => 'closed');
  await replica.when('it leads', async () => (await say(replica, 'ROLE')).includes('master'));
  await kill(primary);
  repair();
  expect([await write, await countUp() === replica]).toEqual(['closed', true]);
  await startWithoutAof(primary);
});

test.skipIf(!hasRedis())('a Redis follows by REPLICAOF, and is not waited for', async () => {
  const primary = await countUp();
  const redis = await startRedis({ config: { replicaof: `127.0.0.1 ${primary.port}` } });
  const link = await connect(redis);
  try {
    await until('it has the key', async () => String(await link.callRaw('GET', key)).endsWith(`\n${count}\r\n`), patienceMs);
    expect(await say(primary, 'CLUSTER', 'INFO')).toMatch(/cluster_in_sync:\w+(,\w+)?\r/);
  } finally {
    link.close();
    await redis.kill();
  }
});
