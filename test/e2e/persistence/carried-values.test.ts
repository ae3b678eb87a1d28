/** Data sets with values that contradict themselves are taken over from files and from a primary, with one line in the log for all of them. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { hasRedis } from '../../support/redis-binary.ts';
import type { Server } from '../../support/server.ts';
import { connect, startRedis, startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { carriedValues, damagedValues, emptyValues, fileOf } from '../../unit/persistence/rdb/carried-values.ts';

const file = fileOf([...carriedValues, ...emptyValues]);

/** Returns what each value reads as, by its name, and how many lines of the log tell of such values. */
async function read(server: Server, values = carriedValues): Promise<unknown[]> {
  const client = await connect(server);
  const replies: unknown[] = [];
  for (const { name, reads: [command] } of values) replies.push([name, await client.call(...command.split(' ').map((word) => (word === 'k' ? name : word)))]);
  replies.push(await client.call('DBSIZE'), server.log.match(/with a value that contradicts itself/g)?.length);
  client.close();
  return replies;
}

function expected(values = carriedValues): unknown[] {
  return [...values.map(({ name, reads: [, reply] }) => [name, reply]), values.length, 1];
}

test('a dump.rdb', async () => {
  const dir = makeTempDir('server');
  writeFileSync(join(dir, 'dump.rdb'), file);
  const server = await startTessera({ dir, shards: 2 });
  expect(await read(server)).toEqual(expected());
  expect(server.log).toContain(`holds ${emptyValues.length} keys with a collection that has no elements`);
  await server.stop();
});

test('append-only files of redis-server', async () => {
  const dir = makeTempDir('server');
  mkdirSync(join(dir, 'appendonlydir'));
  writeFileSync(join(dir, 'appendonlydir/appendonly.aof.manifest'), 'file appendonly.aof.1.base.rdb seq 1 type b\n');
  writeFileSync(join(dir, 'appendonlydir/appendonly.aof.1.base.rdb'), file);
  const server = await startTessera({ dir, shards: 2, config: { appendonly: 'yes' } });
  expect(await read(server)).toEqual(expected());
  await server.stop();
});

test('a damaged value stops the start with the name of its key', async () => {
  const dir = makeTempDir('server');
  writeFileSync(join(dir, 'dump.rdb'), fileOf([damagedValues[0]!]));
  const server = await startTessera({ dir, awaitReady: false });
    expect(await server.exited).toBe(1);
  expect(server.log.replaceAll('\\"', '"')).toContain(`the value of the key "${damagedValues[0]!.name}" of database 0 is damaged`);
  expect(server.log).toContain('delete that key and run SAVE, then start again with the new file');
});

test.runIf(hasRedis())('the data set of a primary', async () => {
  const [redis, server] = await Promise.all([startRedis(), startTessera({ shards: 2 })]);
  const known = carriedValues.filter(({ payload, inRedis }) => payload.readUInt16LE(payload.length - 10) <= 10 && inRedis !== 'refused');
  const [theirs, ours] = await Promise.all([connect(redis), connect(server)]);
  for (const { name, payload } of known) await theirs.call('RESTORE', name, 0, payload);
  await ours.call('REPLICAOF', redis.address.host, redis.address.port);
  await until('the replica is up', async () => String(await ours.call('INFO', 'replication')).includes('master_link_status:up'));
  expect(await read(server, known)).toEqual(expected(known));
  theirs.close();
  ours.close();
  await Promise.all([redis.stop(), server.stop()]);
});
