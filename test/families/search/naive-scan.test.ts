/** Searches give what a scan of all keys gives, whatever has been written, and whatever has happened to the node. */
import { expect, test } from 'vitest';
import { keySlot } from '../../../src/base/crc16.ts';
import { agreed, migrate } from '../../cluster/migration-support.ts';
import { type ClusterMember, MixedCluster } from '../../cluster/mixed-cluster.ts';
import { isLong, longOnly, sized } from '../../support/long-run.ts';
import { freeze, pass } from '../../support/server-time.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { creations, NaiveScan } from './naive-scan.ts';

const rounds = Number(process.env['SEARCH_ROUNDS'] ?? 1);

test.each<[number, number]>([[sized(2, 4), 1], ...longOnly<[number, number]>([1, 4])])('with %i shards, through expiry, values on disk, reloads, and a restart with %i', async (shards, laterShards) => {
  const scan = new NaiveScan();
  const config = { 'appendonly': 'yes', 'cold-directory': makeTempDir('cold') };
  let server = await startTessera({ shards, config });
  let client = await connect(server);
  await freeze(client);
  await client.pipeline(scan.writes(1500));
  for (const creation of creations) expect(await client.call(...creation)).toBe('OK');
  const events = [
    () => client.pipeline([['DEBUG', 'SET-ACTIVE-EXPIRE', 0]]).then(() => pass(client, 1500)),
    () => client.pipeline([['DEBUG', 'SET-ACTIVE-EXPIRE', 1], ['MULTI'], ...scan.writes(50), ['EXEC'], ['DEBUG', 'SET-ALL-COLD', 1], ...scan.writes(50)]),
    () => client.pipeline([['DEBUG', 'SET-ALL-COLD', 0], ['SWAPDB', 0, 1], ...scan.writes(700)]),
    () => client.call('DEBUG', 'RELOAD'),
  ];
  for (let round = 0; round < rounds; round++) {
    for (const event of events) {
      await client.pipeline(scan.writes(sized(150, 500)));
      await event();
      await scan.check(client, sized(3, 8));
    }
  }
  // The base of the log is an RDB file with 1 shard, and commands with more.
  await client.pipeline([['CONFIG', 'SET', 'aof-use-rdb-preamble', shards === 1 ? 'yes' : 'no'], ['CONFIG', 'RESETSTAT'], ['BGREWRITEAOF']]);
  await until('the log is rewritten', async () => /aof_rewrite_in_progress:0[^]*aof_rewrites:[1-9]/.test(String(await client.call('INFO', 'persistence'))));
  await client.pipeline(scan.writes(sized(150, 500)));
  await pass(client, 5000);
  await scan.check(client, 1);
  client.close();
  await server.kill();
  server = await startTessera({ shards: laterShards, config, dir: server.dir });
  client = await connect(server);
  await freeze(client);
  await pass(client, 3_600_000);
  await scan.check(client, sized(3, 8));
  client.close();
  await server.kill();
});

test.runIf(isLong)('on a replica, after its full sync and from the stream', async () => {
  const scan = new NaiveScan();
  const lasting = (count: number) => scan.writes(count).filter((words) => !/PEXPIRE|PX/.test(words.join()));
  const primary = await startTessera({ shards: 2, config: { 'repl-diskless-sync-delay': '0' } });
  const writer = await connect(primary);
  await writer.pipeline([creations[0]!, ...lasting(1500)]);
  const replica = await startTessera({ shards: 3, config: { replicaof: `127.0.0.1 ${primary.address.port}` } });
  const reader = await connect(replica);
  await until('the replica is in sync', async () => String(await reader.call('INFO', 'replication')).includes('master_link_status:up'));
  await writer.pipeline([creations[1]!, ['FT.ALIASADD', 'alias', 'h'], ...lasting(800)]);
  expect(await writer.call('WAIT', 1, 0)).toBe(1);
  await scan.check(reader, 8, [writer]);
  expect(await reader.call('FT.SEARCH', 'alias', '*', 'LIMIT', 0, 0)).toEqual(await writer.call('FT.SEARCH', 'h', '*', 'LIMIT', 0, 0));
  expect(await reader.call('FT.DROPINDEX', 'h')).toMatchObject({ text: expect.stringMatching(/^READONLY/) });
  await writer.pipeline([['FT.DROPINDEX', 'j', 'DD'], ['WAIT', 1, 0]]);
  expect(await reader.pipeline([['FT._LIST'], ['DEBUG', 'DIGEST']])).toEqual([['h'], await writer.call('DEBUG', 'DIGEST')]);
  for (const client of [writer, reader]) client.close();
  await Promise.all([primary.kill(), replica.kill()]);
});

test.runIf(isLong)('in a cluster whose slots move', async () => {
  const scan = new NaiveScan();
  const cluster = await MixedCluster.start(['tessera', 'tessera'], {}, { shards: 2 });
  try {
    const [first, second] = cluster.members as [ClusterMember, ClusterMember];
    const clients = [first.client, second.client];
    for (const [i, client] of clients.entries()) await client.pipeline([['CLUSTER', 'ADDSLOTSRANGE', i * 8192, i * 8192 + 8191], ['CLUSTER', 'SET-CONFIG-EPOCH', i + 1]]);
    await first.client.call('CLUSTER', 'MEET', '127.0.0.1', second.port, Number(second.options.config!['cluster-port']));
    await Promise.all([first.isUp(), second.isUp()]);
    await agreed(cluster);
    const write = async (count: number, boundary: number) => {
      const writes = scan.writes(count, true).filter((words) => !/PEXPIRE|PX/.test(words.join()));
      const ownerOf = ([, key]: (typeof writes)[number]) => Number(keySlot(Buffer.from(String(key)), 0, String(key).length) >= boundary);
      await Promise.all(clients.map((client, i) => client.pipeline(writes.filter((words) => ownerOf(words) === i))));
    };
    for (const creation of creations) expect(await first.client.call(...creation)).toBe('OK');
    await write(1500, 8192);
    await migrate(first, second, 4000, 8191);
    await agreed(cluster);
    await write(300, 4000);
    await scan.check(first.client, 6, clients);
    await migrate(second, first, 4000, 12_000);
    await agreed(cluster);
    await scan.check(second.client, 6, clients);
  } finally {
    await cluster.stop();
  }
});
