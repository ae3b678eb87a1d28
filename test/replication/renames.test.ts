/** RENAME, MOVE and COPY reach replicas as themselves, and the AOF too where one shard has both keys. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { hasRedis } from '../support/redis-binary.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startRedis, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { slotOf } from '../unit/persistence/model-node.ts';
import { haveSameData } from './same-data.ts';

const config = { appendonly: 'yes' };
const names = Array.from({ length: 100 }, (_, i) => `key${i}`);
/** With two shards `near` has that of `next`, and `far` the other. With three each has its own. */
const [next, near, far] = [0, 2, 1].map((residue) => names.find((name) => slotOf(name) % 6 === residue)!) as [string, string, string];
let primary: Server;
let client: RespClient;
let replicas: RespClient[];

beforeAll(async () => {
  primary = await startTessera({ shards: 2, config });
  client = await connect(primary);
  const servers = await Promise.all([startTessera({ shards: 3 }), ...(hasRedis() ? [startRedis()] : [])]);
  replicas = await Promise.all(servers.map((server) => connect(server)));
  for (const replica of replicas) await replica.call('REPLICAOF', '127.0.0.1', primary.address.port);
  await client.call('HSET', next, ...names.flatMap((name) => [name, name.repeat(200)]));
  await client.call('EXPIRE', next, 100_000);
});

function sizeOf(shard: number): number {
  return statSync(join(primary.dir, `appendonlydir/gen-1/shard-${shard}/appendonly.aof.1.incr.aof`)).size;
}

/** Returns the bytes of the stream and of the AOFs, once the replicas have everything. */
async function sizes(): Promise<[number, number]> {
  await until('the replicas have everything', async () => await client.call('WAIT', replicas.length, 1000) === replicas.length);
  return [(await client.call('ROLE') as [string, number])[1], sizeOf(0) + sizeOf(1)];
}

test.each([
  [`RENAME ${next} ${near}`, true], [`COPY ${near} ${next}`, true], [`MOVE ${next} 1`, true], [`COPY ${near} ${next} DB 2`, true],
  [`COPY ${near} ${far}`, false], [`RENAMENX ${far} ${next}`, false], [`RENAME ${near} ${next}`, true],
])('%s of 100 KB sends replicas a few bytes; the AOF too: %s', async (line, isWithinShard) => {
  const before = await sizes();
  expect(['OK', 1]).toContain(await client.call(...line.split(' ')));
  expect((await sizes()).map((bytes, i) => bytes - before[i]! < 1000)).toEqual([true, isWithinShard]);
  for (const replica of replicas) expect(await haveSameData(client, replica)).toBe(true);
});

test('a replica has the mark that a transaction has changed before it renames the key', async () => {
  await client.pipeline([['SET', 'old', 'v'], ['BLESS', 'SET', 'old', 'NO-EVICT']]);
  const replies = await client.pipeline([['MULTI'], ['BLESS', 'CLEAR', 'old', 'NO-EVICT'], ['RENAME', 'old', 'new'], ['EXEC']]);
  expect(replies.at(-1)).toEqual([1, 'OK']);
  await sizes();
  expect(await replicas[0]!.call('BLESS', 'GET', 'new')).toEqual([]);
});

test('the files load with the same number of shards, and with one that puts the keys on different shards', async () => {
  await client.call('HSET', next, 'behind', 'the renames');
  const digest = await client.call('DEBUG', 'DIGEST');
  for (const shards of [2, 3]) {
    await primary.kill();
    primary = await startTessera({ shards, dir: primary.dir, config });
    expect(await (await connect(primary)).call('DEBUG', 'DIGEST')).toBe(digest);
  }
});
