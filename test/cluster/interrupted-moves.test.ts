/** Slots that move to a node whose disk has no room for them, and a node that is stopped while it deletes what has moved. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { claimPort } from '../support/free-port.ts';
import { isLong, sized } from '../support/long-run.ts';
import { smallDisk } from '../support/small-disk.ts';
import { beginMigration, jobs, whenIdle } from './migration-support.ts';
import { ClusterMember, neverSuspects } from './mixed-cluster.ts';

const half = 8192;
const keyCount = sized(6000, 12_000);
const valueBytes = 2000;

async function startMember(dir?: string): Promise<ClusterMember> {
  const member = new ClusterMember('tessera', {
    port: await claimPort(), shards: 2, ...(dir === undefined ? {} : { dir }),
    config: {
      'cluster-enabled': 'yes', ...neverSuspects, 'cluster-port': String(await claimPort()), 'cluster-announce-ip': '127.0.0.1', appendonly: 'yes',
    },
  });
  await member.start();
  return member;
}

const disk = smallDisk(8);

describe('two nodes', () => {
  let [source, destination]: ClusterMember[] = [];

  beforeAll(async () => {
    [source, destination] = [await startMember(), await startMember(disk)];
    await source.client.call('CLUSTER', 'ADDSLOTSRANGE', 0, half - 1);
    await destination.client.call('CLUSTER', 'ADDSLOTSRANGE', half, 16383);
    await source.client.call('CLUSTER', 'SET-CONFIG-EPOCH', 1);
    await destination.client.call('CLUSTER', 'SET-CONFIG-EPOCH', 2);
    await source.client.call('CLUSTER', 'MEET', '127.0.0.1', destination.port, destination.options.config!['cluster-port'] as string);
    for (const member of [source, destination]) await member.isUp();
    const value = 'x'.repeat(valueBytes);
    // All these keys are in slot 5474.
    for (let i = 0; i < keyCount; i += 1000) await source.client.pipeline(Array.from({ length: 1000 }, (_, n) => ['SET', `{user}${i + n}`, value]));
  });

  afterAll(async () => {
    for (const member of [source, destination]) {
      member?.client.close();
      await member?.server.kill();
    }
  });

  test.runIf(disk !== undefined).each([
    ['MIGRATESLOTS', async () => { await beginMigration(source!, destination!, 0, half - 1); }, /No space left/],
    ['MIGRATION IMPORT', async () => { await destination!.client.call('CLUSTER', 'MIGRATION', 'IMPORT', 0, half - 1); }, /No space left/],
  ])('CLUSTER %s to a full disk fails with the reason, and both go on with what they had', async (_, begin, reason) => {
    const former = (await jobs(source!)).length;
    await begin();
    await source!.when('the migration has failed', async () => (await jobs(source!)).length > former && (await jobs(source!))[0]!['state'] === 'failed');
    expect((await jobs(source!))[0]!['message']).toMatch(reason);
    await destination!.client.call('CLUSTER', 'MIGRATION', 'CANCEL', 'ALL');
    await whenIdle(source!, destination!);
    expect([await source!.client.call('DBSIZE'), await destination!.client.call('DBSIZE')]).toEqual([keyCount, 0]);
    expect(String(await source!.client.call('SET', '{user}0', 'new'))).toBe('OK');
    expect([await destination!.client.call('SET', 'foo', 'bar'), await destination!.client.call('DEL', 'foo')].map(String)).toEqual(['OK', '1']);
  });

  test.runIf(disk !== undefined)('MIGRATE to a full disk answers with the reason and keeps the keys', async () => {
    const keys = Array.from({ length: keyCount }, (_, i) => `{user}${i}`);
    await destination!.client.call('CLUSTER', 'SETSLOT', 5474, 'IMPORTING', await source!.id());
    await source!.client.call('CLUSTER', 'SETSLOT', 5474, 'MIGRATING', await destination!.id());
    let reply = '';
    for (let moved = 0; !reply.includes('MISCONF') && moved < keyCount;) {
      reply = (await source!.client.callRaw('MIGRATE', '127.0.0.1', destination!.port, '', 0, 5000, 'KEYS', ...keys.slice(moved, moved + 100))).toString();
      // The first keys that are taken and cannot be written cost the connection.
      if (!reply.startsWith('-IOERR')) moved += 100;
    }
    expect(reply).toMatch(/^-ERR Target instance replied with error: MISCONF .*No space left on device/);
    const counts = await Promise.all([source!, destination!].map(async ({ client }) => Number(await client.call('DBSIZE'))));
    expect(counts[0]! + counts[1]!).toBeGreaterThanOrEqual(keyCount);
  });
});

describe('a node that deletes slots which have moved', () => {
  test.runIf(isLong)('stops in order, and goes on deleting at the next start', async () => {
    const [source, destination] = [await startMember(), await startMember()];
    const count = sized(9000, 30_000);
    try {
      await source.client.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
      await source.client.call('CLUSTER', 'SET-CONFIG-EPOCH', 1);
      await source.client.call('CLUSTER', 'MEET', '127.0.0.1', destination.port, destination.options.config!['cluster-port'] as string);
      for (const member of [source, destination]) await member.isUp();
      for (let i = 0; i < count; i += 3000) await source.client.pipeline(Array.from({ length: 3000 }, (_, n) => ['SET', `k${i + n}`, 'v']));
      await beginMigration(source, destination, 0, 16382);
      // Where nobody looked while keys were being deleted, the node is stopped behind that.
      await source.when('keys are being deleted', async () =>
        String(await source.client.call('CLUSTER', 'INFO')).includes('active_trim_running:1') || (await jobs(source))[0]!['state'] === 'success');
      source.client.close();
      await source.server.stop();
      await source.start();
      await whenIdle(source, destination);
      const left = Number(await source.client.call('CLUSTER', 'COUNTKEYSINSLOT', 16383));
      expect([Number(await source.client.call('DBSIZE')), Number(await destination.client.call('DBSIZE'))]).toEqual([left, count - left]);
    } finally {
      for (const { client, server } of [source, destination]) {
        client.close();
        await server.kill();
      }
    }
  });
});
