/** A slot that moves key by key stays open through a failover of either side, also beside Redis and Valkey. */
import { afterEach, describe, expect, test } from 'vitest';
import { operate } from '../fleet/support.ts';
import { valkeyVersion } from '../support/redis-binary.ts';
import type { ClusterMember, Kind } from './mixed-cluster.ts';
import {
  disconnect,
  failOver,
  importingMsOf,
  isLinked,
  type Kinds,
  reconnect,
  startTwoShards,
  swapRoles,
  type TwoShards,
} from './two-shards.ts';

const [moved, left] = ['{06S}moved', '{06S}left'];
const hasValkey = Number.parseInt(valkeyVersion() ?? '0', 10) >= 8;

let shards: TwoShards;
afterEach(() => shards?.cluster.stop());

/** Opens slot 0, and moves one of its two keys. */
async function openSlot({ source, destination }: TwoShards): Promise<void> {
  await source.client.call('MSET', moved, 'one', left, 'two');
  expect(await destination.client.call('CLUSTER', 'SETSLOT', 0, 'IMPORTING', await source.id())).toBe('OK');
  expect(await source.client.call('CLUSTER', 'SETSLOT', 0, 'MIGRATING', await destination.id())).toBe('OK');
  expect(await source.client.call('MIGRATE', '127.0.0.1', destination.port, moved, 0, 10_000)).toBe('OK');
}

async function hasOneKey(replica: ClusterMember): Promise<void> {
  await replica.when('it has one key', async () => (await replica.client.call('DBSIZE')) === 1);
}

async function marksOf({ client }: ClusterMember): Promise<string[]> {
  return String(await client.call('CLUSTER', 'NODES')).match(/\[.*?\]/g) ?? [];
}

async function expectOpen(source: ClusterMember, destination: ClusterMember): Promise<void> {
  expect(String(await source.client.callRaw('GET', moved))).toBe(`-ASK 0 127.0.0.1:${destination.port}\r\n`);
  expect(await source.client.call('GET', left)).toBe('two');
  await destination.client.call('ASKING');
  expect(await destination.client.call('GET', moved)).toBe('one');
  expect(await marksOf(destination)).toEqual([`[0-<-${await source.id()}]`]);
}

/** Has the CLI finish the move, and interrupts it before it moves other slots. */
async function expectFinished(destination: ClusterMember): Promise<void> {
  const third = `127.0.0.1:${shards.cluster.members[0]!.port}`;
  const { output, errors } = await operate('rebalance', [third, '--by', 'keys'], 'Measuring');
  expect(output + errors).toMatch(/Finishing what was interrupted.*\nMeasuring/);
  for (const member of shards.cluster.members) expect(await marksOf(member)).toEqual([]);
  const values = await Promise.all(shards.cluster.members.map(({ client }) => client.callRaw('MGET', moved, left)));
  expect(values.map(String)).toContain('*2\r\n$3\r\none\r\n$3\r\ntwo\r\n');
  expect(destination.server.log).not.toMatch(/the data may differ|CRITICAL/);
}

function nameOf({ source, destination }: Kinds): string {
  return `from ${source.join(' with ')} to ${destination.join(' with ')}`;
}

function canRun(kinds: Kinds): boolean {
  return hasValkey || !nameOf(kinds).includes('valkey');
}

/** The kinds of the primary that fails, of its replica, and of the other end. */
const failovers: readonly (readonly [Kind, Kind, Kind])[] = [
  ['tessera', 'tessera', 'tessera'],
  ['tessera', 'valkey', 'tessera'],
  ['valkey', 'tessera', 'tessera'],
  ['tessera', 'tessera', 'valkey'],
];

test('a key that moves keeps its mark against eviction', async () => {
  await openSlot((shards = await startTwoShards({ source: ['tessera'], destination: ['tessera'] })));
  const { source, destination } = shards;
  expect(await source.client.call('BLESS', 'SET', left, 'NO-EVICT')).toBe(1);
  expect(await source.client.call('MIGRATE', '127.0.0.1', destination.port, '', 0, 10_000, 'KEYS', moved, left)).toBe(
    'OK',
  );
  const replies = await destination.client.pipeline(
    [moved, left].flatMap((key) => [['ASKING'], ['BLESS', 'GET', key]]),
  );
  expect(replies).toEqual(['OK', [], 'OK', ['NO-EVICT']]);
});

describe('the destination fails over', () => {
  for (const [primary, replica, other] of failovers) {
    const kinds: Kinds = { source: [other], destination: [primary, replica] };
    test.runIf(canRun(kinds))(`${nameOf(kinds)}`, async () => {
      await openSlot((shards = await startTwoShards(kinds)));
      const { cluster, source, destination, destinationReplica: successor } = shards;
      await hasOneKey(successor);
      await successor.client.call('ASKING');
      expect(String(await successor.client.callRaw('SET', moved, 'x'))).toMatch(/^-(MOVED|READONLY)/);
      await failOver(cluster, destination, successor);
      await expectOpen(source, successor);
      if (other === 'tessera' && primary === replica) await expectFinished(successor);
      expect(successor.server.log).not.toMatch(/the data may differ|CRITICAL/);
    });
  }

  test('a Redis source goes on naming the dead node, and the CLI finishes the move', async () => {
    await openSlot((shards = await startTwoShards({ source: ['redis'], destination: ['tessera', 'tessera'] })));
    await hasOneKey(shards.destinationReplica);
    await failOver(shards.cluster, shards.destination, shards.destinationReplica);
    expect(await marksOf(shards.destinationReplica)).toEqual([`[0-<-${await shards.source.id()}]`]);
    await expectFinished(shards.destinationReplica);
  });

  test('a Redis replica is told nothing, ASK names it, and the CLI finishes the move', async () => {
    await openSlot((shards = await startTwoShards({ source: ['tessera'], destination: ['tessera', 'redis'] })));
    const { cluster, source, destination, destinationReplica: successor } = shards;
    await hasOneKey(successor);
    await failOver(cluster, destination, successor);
    expect(String(await source.client.callRaw('GET', moved))).toBe(`-ASK 0 127.0.0.1:${successor.port}\r\n`);
    await expectFinished(successor);
  });

  test('its successor takes a slot that no other node has heard it take', async () => {
    const config = { 'enable-debug-command': 'yes' };
    await openSlot(
      (shards = await startTwoShards({ source: ['tessera'], destination: ['tessera', 'tessera'] }, config)),
    );
    const { cluster, source, destination, destinationReplica: successor } = shards;
    await source.client.call('MIGRATE', '127.0.0.1', destination.port, left, 0, 10_000);
    const others = cluster.members.filter((member) => member !== destination);
    for (const { client } of others) await client.call('DEBUG', 'DROP-CLUSTER-PACKET-FILTER', -2);
    const transaction = [['MULTI'], ['SET', 'foo', 'bar'], ['CLUSTER', 'SETSLOT', 0, 'NODE', await destination.id()]];
    for (const words of transaction) await destination.client.call(...words);
    expect(await destination.client.call('EXEC')).toEqual(['OK', 'OK']);
    process.kill(destination.server.pid, 'SIGSTOP');
    await successor.client.call('CLUSTER', 'FAILOVER', 'TAKEOVER');
    for (const { client } of others) await client.call('DEBUG', 'DROP-CLUSTER-PACKET-FILTER', -1);
    await failOver(cluster, destination, successor);
    expect(await successor.client.call('MGET', moved, left)).toEqual(['one', 'two']);
  });
});

describe('the source fails over', () => {
  for (const [primary, replica, other] of failovers) {
    const kinds: Kinds = { source: [primary, replica], destination: [other] };
    test.runIf(canRun(kinds))(`${nameOf(kinds)}`, async () => {
      await openSlot((shards = await startTwoShards(kinds)));
      const { cluster, source, destination, sourceReplica: successor } = shards;
      await source.client.call('WAIT', 1, 10_000);
      await hasOneKey(successor);
      await failOver(cluster, source, successor);
      await expectOpen(successor, destination);
      expect(await marksOf(successor)).toEqual([`[0->-${await destination.id()}]`]);
    });
  }
});

test('both sides swap roles and back, and a mark that was removed meanwhile stays away', async () => {
  const pair = ['tessera', 'tessera'] as const;
  await openSlot((shards = await startTwoShards({ source: pair, destination: pair })));
  const { cluster, source, destination, sourceReplica, destinationReplica } = shards;
  await swapRoles(cluster, sourceReplica, source);
  await swapRoles(cluster, destinationReplica, destination);
  await expectOpen(sourceReplica, destinationReplica);
  await destinationReplica.client.call('CLUSTER', 'SETSLOT', 1, 'IMPORTING', await sourceReplica.id());
  await disconnect(destination, destinationReplica);
  await destinationReplica.client.call('CLUSTER', 'SETSLOT', 1, 'STABLE');
  await reconnect(destination);
  await swapRoles(cluster, source, sourceReplica);
  await swapRoles(cluster, destination, destinationReplica);
  await expectOpen(source, destination);
  expect(await marksOf(source)).toEqual([`[0->-${await destination.id()}]`]);
});

describe('a replica that gets its data while the slot is open', () => {
  for (const primary of ['tessera', 'valkey'] as const) {
    const kinds: Kinds = { source: ['tessera'], destination: [primary, 'tessera'] };
    test.runIf(canRun(kinds))(`${nameOf(kinds)}`, async () => {
      shards = await startTwoShards(kinds);
      const { cluster, source, destination, destinationReplica: successor } = shards;
      await successor.kill();
      await openSlot(shards);
      await successor.start();
      await isLinked(successor);
      await destination.client.call('SET', 'foo', 'bar');
      await destination.client.call('WAIT', 1, 10_000);
      await cluster.converge();
      await failOver(cluster, destination, successor);
      await expectOpen(source, successor);
      expect(await marksOf(source)).toEqual([`[0->-${await successor.id()}]`]);
    });
  }
});

test('a replica that hangs delays only the first SETSLOT', async () => {
  shards = await startTwoShards({ source: ['tessera'], destination: ['tessera', 'tessera'] });
  process.kill(shards.destinationReplica.server.pid, 'SIGSTOP');
  expect(await importingMsOf(shards)).toBeGreaterThan(1900);
});
