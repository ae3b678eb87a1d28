/** An atomic migration ends only once the destination's replicas that could be elected have its keys. */
import { afterAll, afterEach, aroundEach, beforeAll, describe, expect, test } from 'vitest';
import { encodeRequest } from '../../src/protocol/encode-request.ts';
import { refusal } from '../fleet/support.ts';
import { valkeyVersion } from '../support/redis-binary.ts';
import { connect } from '../support/start-server.ts';
import { beginMigration, type Job, jobs, tasks, whenIdle } from './migration-support.ts';
import type { ClusterMember, Kind } from './mixed-cluster.ts';
import { disconnect, failOver, reconnect, startTwoShards, type TwoShards } from './two-shards.ts';

const hasValkey9 = Number.parseInt(valkeyVersion() ?? '0', 10) >= 9;
const key = '{06S}old';

/** Tries to move slot 0, and returns the source's record of that. */
async function tryToMove(source: ClusterMember, destination: ClusterMember): Promise<Job> {
  const earlier = (await jobs(source)).map(({ name }) => name);
  await beginMigration(source, destination, 0, 0);
  const find = async () => (await jobs(source)).find(({ name }) => !earlier.includes(name))!;
  await source.when('the migration is over', async () => ['success', 'failed'].includes((await find())['state']!));
  return await find();
}

describe('a destination whose replica is cut off', () => {
  let shards: TwoShards;
  afterEach(() => shards?.cluster.stop());

  const cases: readonly (readonly [source: Kind, destination: Kind, replica: Kind])[] = [
    ['tessera', 'tessera', 'tessera'],
    ['tessera', 'tessera', 'redis'],
    ['valkey', 'tessera', 'tessera'],
    ['tessera', 'valkey', 'valkey'],
  ];
  for (const [from, ...to] of cases) {
    describe.runIf(hasValkey9 || ![from, ...to].includes('valkey'))(`from ${from} to ${to.join(' with ')}`, () => {
      test('gets no slot, so the election of that replica loses no key', async () => {
        shards = await startTwoShards({ source: [from], destination: to });
        const { cluster, source, destination, destinationReplica: replica } = shards;
        await source.client.call('SET', key, 'value');
        await disconnect(replica, destination);
        const job = await cluster.detectingFailures(() => tryToMove(source, destination));
        await failOver(cluster, destination, replica);
        const owner = job['state'] === 'success' ? replica : source;
        expect(await owner.client.call('GET', key)).toBe('value');
        expect(job['message']).toContain(`replica 127.0.0.1:${replica.port} is not connected`);
      });

      test('gets the slot once the replica is back, which then has the keys', async () => {
        shards = await startTwoShards({ source: [from], destination: to });
        const { source, destination, destinationReplica: replica } = shards;
        await source.client.call('SET', key, 'value');
        await disconnect(replica, destination);
        await reconnect(replica);
        expect(await tryToMove(source, destination)).toMatchObject({ state: 'success' });
        await replica.when('it has the key', async () => (await replica.client.call('DBSIZE')) === 1);
      });
    });
  }
});

describe('among Tesseras', () => {
  let shards: TwoShards;
  let taskCount = 0;

  beforeAll(async () => {
    shards = await startTwoShards({ source: ['tessera'], destination: ['tessera', 'tessera'] });
    await shards.source.client.call('SET', key, 'value');
  });
  afterAll(() => shards?.cluster.stop());
  // The node timeout also limits a destination's wait for its replicas.
  aroundEach((runTest) => shards.cluster.detectingFailures(runTest));

  /** Begins an import in the source's name, so that the test chooses when each step comes. */
  async function beginImport() {
    const client = await connect(shards.destination.server);
    const id = String(++taskCount).padStart(40, 'a');
    const say = async (word: string, ...words: readonly (string | number | Uint8Array)[]) =>
      String(await client.callRaw('CLUSTER', 'SYNCSLOTS', word, id, ...words));
    expect(await say('ESTABLISH', await shards.source.id(), 0, 0)).toBe('+OK\r\n');
    return { say, sendKey: () => say('DATA', 0, encodeRequest('SET', key, 'value')) };
  }

  test.each(['SYNC', 'TAKE'])('a replica that is cut off before %s fails the migration', async (step) => {
    const { destination, destinationReplica: replica } = shards;
    const { say, sendKey } = await beginImport();
    expect(await say(step === 'TAKE' ? 'SYNC' : 'ALIVE')).toBe('+OK\r\n');
    await disconnect(replica, destination);
    await sendKey();
    const answer = step === 'TAKE' ? await say('TAKE', 9) : await say('SYNC');
    expect(answer).toMatch(new RegExp(`^-ABORTED .*replica 127.0.0.1:${replica.port} is not connected`));
    await reconnect(replica);
    await whenIdle(destination);
  });

  test('a replica that hangs fails it too, and the source hears why', async () => {
    const { source, destination, destinationReplica: replica } = shards;
    process.kill(replica.server.pid, 'SIGSTOP');
    const job = await tryToMove(source, destination).finally(() => process.kill(replica.server.pid, 'SIGCONT'));
    expect(job['message']).toContain(`replica 127.0.0.1:${replica.port} has not received the keys`);
    await whenIdle(destination);
  });

  test('CLUSTER MIGRATION IMPORT shows the reason, and succeeds once the replica is back', async () => {
    const { destination, destinationReplica: replica } = shards;
    await disconnect(replica, destination);
    const id = String(await destination.client.call('CLUSTER', 'MIGRATION', 'IMPORT', 1, 1));
    const status = async () => (await tasks(destination, 'ID', id))[0]!;
    await destination.when('it says why', async () => (await status())['last_error']!.includes('is not connected'));
    await reconnect(replica);
    await destination.when('it is completed', async () => (await status())['state'] === 'completed');
    await whenIdle(shards.source, destination);
    expect((await jobs(shards.source))[0]).toMatchObject({ name: id, state: 'success' });
  });

  test('a replica that is never elected does not hold it up', async () => {
    const { source, destination, destinationReplica: replica } = shards;
    await replica.client.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
    await destination.sees(replica.port, /nofailover/);
    await disconnect(replica, destination);
    await beginMigration(source, destination, 2, 2);
    await whenIdle(source, destination);
    expect((await jobs(source))[0]).toMatchObject({ state: 'success' });
    await replica.client.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'no');
    for (const member of shards.cluster.members) if (member !== replica) await member.sees(replica.port, /^slave$/);
    await reconnect(replica);
  });

  test('a dead replica holds it up until it is too old to be elected, and the CLI says so', async () => {
    const { cluster, source, destination, destinationReplica: replica } = shards;
    const { port } = replica;
    await replica.kill();
    for (const member of cluster.members) if (member !== replica) await member.sees(port, /fail$/);
    const address = `127.0.0.1:${source.port}`;
    const third = `127.0.0.1:${cluster.members[0]!.port}`;
    expect((await tryToMove(source, destination))['message']).toContain(`replica 127.0.0.1:${port} is not connected`);
    expect(await refusal('remove', [address, address, third])).toContain(`127.0.0.1:${port} does not answer`);
    await destination.client.call('CONFIG', 'SET', 'cluster-replica-validity-factor', 1, 'repl-ping-replica-period', 1);
    await source.when('the slot moves', async () => (await tryToMove(source, destination))['state'] === 'success');
  });
});

test('a replica that has not heard its primary for too long is not elected, though it keeps trying to connect', async () => {
  const config = { 'cluster-replica-validity-factor': '1', 'repl-ping-replica-period': '1' };
  const shards = await startTwoShards({ source: ['tessera'], destination: ['tessera', 'tessera'] }, config);
  const { cluster, destination, destinationReplica: replica } = shards;
  try {
    await disconnect(replica, destination);
    await replica.when('its data is old', async () => {
      const info = String(await replica.client.call('INFO', 'replication'));
      return Number(/master_link_down_since_seconds:(\d+)/.exec(info)?.[1]) >= 7;
    });
    await destination.kill();
    await cluster.detectingFailures(() =>
      replica.when('it decides', async () => /validity-factor allows|election won/.test(replica.server.log)),
    );
    expect(replica.server.log).not.toContain('election won');
  } finally {
    await cluster.stop();
  }
});
