/** Real servers take values that were written in parts. */
import { expect, onTestFinished, test } from 'vitest';
import { whenIdle } from '../cluster/migration-support.ts';
import { type ClusterMember, MixedCluster } from '../cluster/mixed-cluster.ts';
import { isLong, sized } from '../support/long-run.ts';
import { hasRedis, valkeyVersion } from '../support/redis-binary.ts';
import { connect, startRedis, startTessera } from '../support/start-server.ts';
import { collections, fill, fingerprint, halfEmptyString, list, mib, strings, together } from './data-sets.ts';
import { slot } from './paths.ts';

const set = together('all', [strings(1, 2 * mib), halfEmptyString(2 * mib), list(sized(20_000, 50_000)), list(2, mib), collections(sized(5000, 20_000))]);

test.runIf(isLong && hasRedis())('redis-server loads them from a snapshot', async () => {
  const tessera = await startTessera({ shards: 2 });
  onTestFinished(() => tessera.kill());
  const client = await connect(tessera);
  await fill(client, set);
  expect(await client.call('SAVE')).toBe('OK');
  const redis = await startRedis({ dir: tessera.dir });
  onTestFinished(() => redis.kill());
  expect(await fingerprint(await connect(redis), set)).toBe(await fingerprint(client, set));
});

test.runIf(Number.parseInt(valkeyVersion() ?? '0', 10) >= 9)('Valkey takes a slot with them', async () => {
  const cluster = await MixedCluster.start(['tessera', 'valkey'], {}, { shards: 2 });
  onTestFinished(() => cluster.stop());
  const [tessera, valkey] = cluster.members as [ClusterMember, ClusterMember];
  await tessera.client.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16_383);
  await tessera.client.call('CLUSTER', 'MEET', '127.0.0.1', valkey.port, Number(valkey.options.config!['cluster-port']));
  await Promise.all([tessera.isUp(), valkey.isUp()]);
  await tessera.sees(valkey.port, /master/);
  await fill(tessera.client, set);
  const expected = await fingerprint(tessera.client, set);
  expect(await tessera.client.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', await valkey.id())).toBe('OK');
  await whenIdle(tessera);
  expect(await fingerprint(valkey.client, set)).toBe(expected);
});
