/**
 * Failover between kinds: a Tessera takes the place of a redis-server that was killed, and a redis-server that of a
 * Tessera; each with the data, and with the vote of a valkey-server where it is installed. Then the first comes back as a
 * replica and is given its place again.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { hasRedis, valkeyVersion } from '../support/redis-binary.ts';
import { connect } from '../support/start-server.ts';
import { MixedCluster } from './mixed-cluster.ts';
import type { ClusterMember } from './mixed-cluster.ts';

const primary = /^(?:myself,)?master$/;
const replica = /^(?:myself,)?slave$/;
/** Hash tags whose slots belong to the first and to the second primary. */
const tags = ['06S', 'c'];

describe.runIf(hasRedis())('in a cluster of redis-server and Tessera', () => {
  let cluster: MixedCluster;
  let members: readonly ClusterMember[];

  beforeAll(async () => {
    cluster = await MixedCluster.start(['redis', 'tessera', valkeyVersion() === undefined ? 'tessera' : 'valkey', 'tessera', 'redis'], { 'cluster-replica-validity-factor': '0' });
    ({ members } = cluster);
    await cluster.create(3);
    for (const [index, member] of members.slice(3).entries()) await join(member, members[index]!);
    await cluster.converge();
  }, 180_000);

  afterAll(async () => {
    await cluster.stop();
  });

  const values = Array.from({ length: 100 }, (_, i) => `value ${i}`);

  test('messages of a shard reach its clients at both nodes, whichever of the two they are sent to', async () => {
    for (const [i, tag] of tags.entries()) {
      const shard = [members[i]!, members[i + 3]!];
      const readers = await Promise.all(shard.map(async ({ server }) => await connect(server)));
      for (const reader of readers) expect(await reader.call('SSUBSCRIBE', tag)).toEqual(['ssubscribe', tag, 1]);
      for (const { client, port } of shard) {
        expect(await client.call('SPUBLISH', tag, `from ${port}`)).toBe(1);
        for (const reader of readers) expect(String(await reader.readReply())).toContain(`from ${port}`);
      }
      for (const reader of readers) reader.close();
    }
  });

  test.each([['Tessera', 3], ['redis-server', 4]])('a %s replica refuses writes without keys', async (kind, index) => {
    const client = await connect(members[index]!.server);
    const ask = async (...words: string[]): Promise<string> => (await client.callRaw(...words)).toString();
    const refusal = "-READONLY You can't write against a read only replica.\r\n";
    const library = "#!lua name=lib\nredis.register_function('f', function() return 1 end)";
    const notInRedis = kind === 'Tessera' ? [['CLUSTER', 'FLUSHSLOT', '0']] : [];
    for (const words of [['FLUSHALL'], ['FLUSHDB'], ['FUNCTION', 'LOAD', library], ...notInRedis]) {
      expect([await ask(...words), await ask('MULTI'), await ask(...words)]).toEqual([refusal, '+OK\r\n', refusal]);
      expect(await ask('EXEC')).toMatch(/^-EXECABORT /);
    }
    client.close();
  });

  test.each([['a Tessera', 0, 3], ['a redis-server', 1, 4]])('%s takes over with all data', async (_, former, next) => {
    const [lost, heir] = [members[former]!, members[next]!];
    const tag = tags[former]!;
    await fill(lost, tag);
    await heir.when('it has the data', async () => Number(await heir.client.call('DBSIZE')) === 100);
    expect((await heir.client.callRaw('GET', `{${tag}}1`)).toString()).toMatch(/^-MOVED /);
    await heir.client.call('READONLY');
    expect(await valuesOf(heir, tag)).toEqual(values);
    await lost.kill();
    await cluster.detectingFailures(() => heir.sees(heir.port, primary));
    await members[2]!.sees(heir.port, primary);
    await heir.isUp();
    expect(await valuesOf(heir, tag)).toEqual(values);
    await lost.start();
    await lost.sees(lost.port, replica);
    await isLinked(lost);
  });

  test.each([['redis-server', 0, 3], ['Tessera', 1, 4]])('a %s gets its place back when it asks for it', async (_, former, next) => {
    const [asking, leading] = [members[former]!, members[next]!];
    // A failover is given up after five seconds, which a busy machine may need. So it is asked for again after that.
    let askedMs = -Infinity;
    await asking.when('it is the primary', async () => {
      const mayAsk = performance.now() - askedMs > 12_000;
      if (mayAsk && (await asking.client.callRaw('CLUSTER', 'FAILOVER')).toString() === '+OK\r\n') askedMs = performance.now();
      return (await asking.nodes()).some(({ port, flags }) => port === asking.port && primary.test(flags));
    });
    await leading.sees(leading.port, replica);
    await asking.isUp();
    expect(await valuesOf(asking, tags[former]!)).toEqual(values);
  });
});

async function isLinked(member: ClusterMember): Promise<void> {
  await member.when('the link to the primary is up', async () => (await member.client.callRaw('INFO', 'replication')).includes('master_link_status:up'));
}

async function fill(member: ClusterMember, tag: string): Promise<void> {
  for (let i = 0; i < 100; i++) expect(String(await member.client.call('SET', `{${tag}}${i}`, `value ${i}`))).toBe('OK');
}

async function valuesOf(member: ClusterMember, tag: string): Promise<string[]> {
  const keys = Array.from({ length: 100 }, (_, i) => `{${tag}}${i}`);
  return ((await member.client.call('MGET', ...keys)) as unknown[]).map(String);
}

/** Adds a replica, and waits until it has the data. */
async function join(member: ClusterMember, of: ClusterMember): Promise<void> {
  await member.client.call('CLUSTER', 'MEET', '127.0.0.1', String(of.port), String(of.options.config!['cluster-port']));
  await member.sees(of.port, /^master$/);
  expect(String(await member.client.call('CLUSTER', 'REPLICATE', await of.id()))).toBe('OK');
  await isLinked(member);
}
