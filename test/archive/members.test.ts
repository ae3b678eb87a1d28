/** The archives of groups and clusters. */
import { readdirSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { afterEach, expect, test } from 'vitest';
import { slotOfKey } from '../../src/base/slot-of-key.ts';
import {
  ask, detectsFailures, killMembers, nameOf, refusalOf, restart, settled, startMembers,
} from '../group/members.ts';
import { isLong } from '../support/long-run.ts';
import { encodeCommand } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { makeBucket, makeDirectoryBucket } from './buckets.ts';
import { digestOf, infoOf, inState, momentNow, restoreTo, startCluster, tessera, uploaded, write } from './support.ts';

afterEach(killMembers);

const startEmpty = (member: Server) => restart(member, { dir: makeTempDir('member') });

test.runIf(isLong)('a group goes on after a failover without a gap or a snapshot, and a new group loads the archive', async () => {
  const bucket = await makeBucket();
  const config = { ...bucket.config, 'archive-restore-if-empty': 'yes', 'archive-interval': '3', ...detectsFailures };
  const [first, ...others] = await startMembers(config, { witness: 'yes' });
  await ask(first, 'SET', 'early', 1);
  await uploaded(first);
  for (let i = 0; i < 10; i++) await ask(first, 'INCR', 'n');
  await first.kill();
  const [second] = await settled(others) as [Server];
  await ask(second, 'INCR', 'n');
  await uploaded(second);
  expect(JSON.parse((await tessera('archive', 'list', ...bucket.words, '--json')).text).lines).toMatchObject([{ spans: [{ snapshots: 1, server: nameOf(second) }] }]);
  await killMembers();
  const [healed, replica] = await startMembers(config, { witness: 'yes' });
  expect(await ask(healed, 'MGET', 'early', 'n')).toEqual(['1', '11']);
  expect(await digestOf(replica)).toBe(await digestOf(healed));
  await inState(healed, 'uploading');
});

test.runIf(isLong)('a group whose members all crash rolls their older dumps forward', async () => {
  const config = { ...makeDirectoryBucket().config, 'archive-restore-if-empty': 'yes', appendonly: 'no' };
  const members = await startMembers(config);
  await write(members[0], 'INCR', 'n');
  for (const member of members) await ask(member, 'SAVE');
  await write(members[0], 'INCR', 'n');
  await Promise.all(members.map((member) => member.kill()));
  const [primary, replica] = await settled(await Promise.all(members.map((member) => restart(member)))) as [Server, Server];
  expect(await ask(primary, 'INCR', 'n')).toBe(3);
  await uploaded(primary);
  expect(await digestOf(replica)).toBe(await digestOf(primary));
});

test.runIf(isLong)("a replica's volume from before the group restored itself does not win over the archive", async () => {
  const config = { ...makeDirectoryBucket().config, 'archive-restore-if-empty': 'yes', appendonly: 'yes' };
  const members = await startMembers({ ...config, ...detectsFailures });
  await write(members[0], 'INCR', 'n');
  await members[2].kill();
  await write(members[0], 'INCR', 'n');
  await killMembers();
  await write((await settled(await Promise.all(members.map(startEmpty))))[0]!, 'INCR', 'n');
  await killMembers();
  const [primary] = await settled(await Promise.all([startEmpty(members[0]), startEmpty(members[1]), restart(members[2])])) as [Server];
  expect(await ask(primary, 'INCR', 'n')).toBe(4);
  expect(readdirSync(members[2].dir)).toContainEqual(expect.stringMatching(/^replaced-/));
  await uploaded(primary);
});

test.runIf(isLong)('a write that is not committed is not uploaded', async () => {
  const bucket = await makeBucket();
  const [primary, replica] = await startMembers(bucket.config);
  await uploaded(primary);
  process.kill(replica.pid, 'SIGSTOP');
  const reply = (await connect(primary)).call('SET', 'a', 1);
  await until('the write has waited for two intervals', async () => Number((await infoOf(primary)).get('archive_lag_seconds')) >= 2);
  expect(Number((await infoOf(primary)).get('archive_waiting_bytes'))).toBeGreaterThanOrEqual(encodeCommand(['SET', 'a', 1]).length);
  process.kill(replica.pid, 'SIGCONT');
  expect(await reply).toBe('OK');
  await uploaded(primary);
});

test.runIf(isLong)('each slot of a cluster has the data of its owner, also while it moves', { timeout: 600_000 }, async () => {
  const bucket = await makeBucket();
  const [one, two] = await startCluster(2, bucket.config) as [Server, Server];
  const [oneId, twoId] = [String(await ask(one, 'CLUSTER', 'MYID')), String(await ask(two, 'CLUSTER', 'MYID'))];
  const [slot, otherSlot] = [slotOfKey(Buffer.from('b')), slotOfKey(Buffer.from('c'))];
  await ask(one, 'MSET', '{b}1', 1, '{b}2', 2);
  await ask(one, 'MSET', '{c}1', 1, '{c}2', 2);
  await ask(two, 'SET', '{a}1', 1);
  await ask(two, 'FUNCTION', 'LOAD', "#!lua name=shop\nredis.register_function('one', function() return 1 end)");
  await Promise.all([uploaded(one), uploaded(two)]);
  const moments = [];
  await ask(two, 'CLUSTER', 'SETSLOT', slot, 'IMPORTING', oneId);
  await ask(one, 'CLUSTER', 'SETSLOT', slot, 'MIGRATING', twoId);
  for (const key of ['{b}1', '{b}2']) {
    expect(await ask(one, 'MIGRATE', '127.0.0.1', two.address.port, key, 0, 5000)).toBe('OK');
    moments.push(await momentNow());
  }
  for (const node of [two, one]) {
    await ask(node, 'CLUSTER', 'SETSLOT', slot, 'NODE', twoId);
    moments.push(await momentNow());
  }
  expect(await ask(one, 'CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', otherSlot, otherSlot, 'NODE', twoId)).toBe('OK');
  moments.push(await momentNow());
  await until('the slot has moved', async () => await ask(one, 'DBSIZE') === 0);
  moments.push(await momentNow());
  await ask(two, 'DEL', '{c}2');
  await delay(200);
  await Promise.all([uploaded(one), uploaded(two)]);
  const reader = await startTessera({ shards: 1 });
  for (const moment of moments) {
    await restoreTo(reader, bucket, '--at', moment);
    expect((await ask(reader, 'KEYS', '*') as string[]).toSorted()).toEqual(['{a}1', '{b}1', '{b}2', '{c}1', '{c}2']);
  }
  await Promise.all([one.kill(), two.kill(), reader.kill()]);

  const target = await startCluster(3, bucket.config);
  expect((await inState(target[0]!, 'refused')).get('archive_error')).toContain('another cluster');
  expect((await tessera('restore', ...bucket.words, '--into', nameOf(target[0]!))).text).toContain('Restored 4 keys.');
  expect(await Promise.all(target.map((node) => ask(node, 'DBSIZE')))).toEqual([2, 1, 1]);
  expect(await Promise.all(target.map((node) => ask(node, 'FCALL', 'one', 0)))).toEqual([1, 1, 1]);
  await tessera('archive', 'release', ...bucket.words);
  await Promise.all(target.map(uploaded));
  expect((await tessera('archive', 'verify', ...bucket.words)).text).toContain('4 keys, 1 function library');
  await Promise.all(target.map((node) => node.kill()));
});

test.runIf(isLong)('a shard goes on after a failover without a gap or a snapshot', async () => {
  const bucket = await makeBucket();
  const config = { ...bucket.config, 'archive-interval': '10' };
  const [primary] = await startCluster(1, config) as [Server];
  const replica = await startTessera({ shards: 1, config: { ...config, 'cluster-enabled': 'yes' } });
  const [id, [, busPort]] = [String(await ask(primary, 'CLUSTER', 'MYID')), await ask(primary, 'CONFIG', 'GET', 'cluster-port') as string[]];
  await ask(replica, 'CLUSTER', 'MEET', '127.0.0.1', primary.address.port, busPort!);
  await until('it follows', async () => await ask(replica, 'CLUSTER', 'REPLICATE', id) === 'OK');
  await until('it has the data', async () => (await infoOf(replica)).get('master_link_status') === 'up');
  await inState(primary, 'uploading');
  await (await connect(primary)).pipeline([['INCR', 'n'], ['INCR', 'n'], ['WAIT', 1, 0]]);
  const moment = await momentNow();
  await primary.kill();
  await ask(replica, 'CLUSTER', 'FAILOVER', 'TAKEOVER');
  await until('it takes writes', async () => await ask(replica, 'INCR', 'n') === 3);
  await inState(replica, 'uploading');
  await replica.stop();
  const reader = await startTessera({ shards: 1 });
  await restoreTo(reader, bucket, '--at', moment);
  expect([await ask(reader, 'GET', 'n'), replica.log.includes('goes on from')]).toEqual(['2', true]);
  await reader.kill();
});

test.runIf(isLong)('retention deletes the objects of a shard that has been removed', async () => {
  const bucket = makeDirectoryBucket();
  const [one, two] = await startCluster(2, { ...bucket.config, 'archive-retention': '4s' }) as [Server, Server];
  const shardId = String(await ask(two, 'CLUSTER', 'MYSHARDID'));
  const hasObjects = (): boolean => readdirSync(bucket.directory, { recursive: true }).some((name) => name.includes(shardId));
  await ask(two, 'SET', 'a', 1);
  await Promise.all([uploaded(one), uploaded(two)]);
  expect([hasObjects(), (await tessera('cluster', 'remove', nameOf(one), nameOf(two))).code]).toEqual([true, 0]);
  await two.stop();
  await until('its objects are gone', () => !hasObjects());
  expect(await tessera('archive', 'verify', bucket.url)).toEqual({ code: 0, text: expect.stringContaining('1 key') });
  await one.kill();
});

test.each(['archive-standby', 'archive-restore-if-empty'])('a node of a cluster does not start with %s', async (name) => {
  expect(await refusalOf({ config: { ...makeDirectoryBucket().config, 'cluster-enabled': 'yes', [name]: 'yes' } })).toContain(`${name} and cluster-enabled exclude each other`);
});
