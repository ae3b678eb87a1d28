/**
 * Clients count up keys of all shards in a ring, in pipelines that never run dry. So a kill always meets batches that have a client's writes on
 * several shards. The files and a replica have to hold a prefix of each client's writes, and a replica has to show one at all times.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Random } from '../../src/base/random.ts';
import { isLong, longOnly, sized } from '../support/long-run.ts';
import { CLOSED, encodeCommand, type RespClient, type Word } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { seed } from '../unit/base/seed.ts';

const killCount = Number(process.env['TEST_KILLS'] ?? sized(1, 2));
/** Hash tags of the shards 2, 0 and 1 of three. */
const tags = ['{mail}', '{image}', '{video}'];
const lapsAtOnce = 40;
const incrementBoth = "redis.call('INCR', KEYS[1]) return redis.call('INCR', KEYS[2])";

/** The ways to count each of three keys up once, in their order. */
const laps: readonly ((keys: readonly string[]) => Word[][])[] = [
  (keys) => keys.map((key) => ['INCR', key]),
  (keys) => keys.flatMap((key) => [['SET', `${key}:text`, 'x'.repeat(500)], ['INCR', key]]),
  ([first, second, third]) => [['INCR', first!], ['MULTI'], ['INCR', second!], ['INCR', third!], ['EXEC']],
  ([first, second, third]) => [['EVAL', incrementBoth, 2, first!, second!], ['INCR', third!]],
];
const keysOf = (writer: number): string[] => tags.map((tag) => `${tag}${writer}`);

/** Writes until the connection ends, and counts the laps that were answered. */
async function write(client: RespClient, writer: number, answered: number[]): Promise<void> {
  const lap = laps[writer]!(keysOf(writer));
  const bytes = Buffer.concat(Array.from({ length: lapsAtOnce }, () => lap.map(encodeCommand)).flat());
  for (client.write(bytes); ;) {
    client.write(bytes);
    for (let reply = 1; reply <= lapsAtOnce * lap.length; reply++) {
      if (await client.readReply() === CLOSED) return;
      if (reply % lap.length === 0) answered[writer]!++;
    }
  }
}

/** Returns each writer's counts, which have to be those of a prefix of its writes. */
async function readCounts(client: RespClient, where: string): Promise<number[][]> {
  const values = await client.call('MGET', ...laps.flatMap((_, writer) => keysOf(writer))) as (string | null)[];
  const counts = laps.map((_, writer) => values.slice(writer * 3, writer * 3 + 3).map(Number));
  const wrong = counts.filter(([first, second, third]) => first! < second! || second! < third! || first! > third! + 1);
  expect({ where, wrong }).toEqual({ where, wrong: [] });
  return counts;
}

async function follow(replica: RespClient, primary: Server, client: RespClient): Promise<void> {
  await replica.call('REPLICAOF', '127.0.0.1', primary.address.port);
  await client.call('FLUSHALL');
  await until('the replica follows', async () => await client.call('WAIT', 1, 100) === 1);
}

test.each([
  { appendfsync: 'everysec', rewrites: false }, ...longOnly({ appendfsync: 'always', rewrites: true }, { appendfsync: 'everysec', rewrites: true }),
])(`files and replica hold a prefix after a kill, appendfsync $appendfsync, AOF rewrites: $rewrites (TEST_SEED=${seed})`, async ({ appendfsync, rewrites }) => {
  const random = new Random(seed);
  const options = { shards: 3, config: { appendonly: 'yes', appendfsync, 'repl-diskless-sync-delay': '0' } };
  let primary = await startTessera(options);
  const replica = await connect(await startTessera({ shards: 2 }));
  for (let kill = 0; kill < killCount; kill++) {
    const client = await connect(primary);
    await follow(replica, primary, client);
    const answered = laps.map(() => 0);
    const writing = Promise.all(laps.map(async (_, writer) => await write(await connect(primary), writer, answered)));
    const enough = 200 + random.below(400);
    const whileChecking = (what: string, probe: () => boolean | Promise<boolean>) => until(what, async () => {
      await readCounts(replica, 'on the running replica');
      if (rewrites) await client.call('BGREWRITEAOF');
      return await probe();
    });
    // The deadline is for each further lap, so that a stall fails and a slow host does not.
    for (let least = 0; least < enough; least = Math.min(...answered)) {
      await whileChecking(`each writer gets past lap ${least}`, () => Math.min(...answered) > least);
    }
    if (rewrites) {
      await whileChecking('a second rewrite has begun', async () =>
        /aof_rewrites:([2-9]|\d\d)/.test(String(await client.call('INFO', 'persistence'))));
    }
    await primary.kill();
    await writing;
    await replica.call('REPLICAOF', 'NO', 'ONE');
    await readCounts(replica, 'on the replica that has taken over');
    primary = await startTessera({ ...options, dir: primary.dir, port: primary.address.port });
    const reader = await connect(primary);
    for (const [writer, counts] of (await readCounts(reader, 'in the files')).entries()) expect(counts.at(-1)).toBeGreaterThanOrEqual(answered[writer]!);
    reader.close();
  }
  replica.close();
});

test.runIf(isLong)('a write that has reached its file is dropped if the one before it has not', async () => {
  const options = { shards: 3, config: { appendonly: 'yes', 'repl-diskless-sync-delay': '0' } };
  const primary = await startTessera(options);
  const [client, replica] = [await connect(primary), await connect(await startTessera({ shards: 2 }))];
  await follow(replica, primary, client);
  const [data, flag, answered] = [`${tags[0]}data`, `${tags[1]}flag`, `${tags[1]}answered`];
  const endless = String(await client.call('SCRIPT', 'LOAD', "redis.call('SET', KEYS[1], 1) while true do end"));
  const short = String(await client.call('SCRIPT', 'LOAD', "redis.call('SET', KEYS[1], 1)"));
  await client.pipeline([['SET', answered, 1], ['WAIT', 1, 0]]);
  // The workers of two shards execute these side by side.
  client.write(Buffer.concat([['EVALSHA', endless, 1, data], ['EVALSHA', short, 1, flag]].map(encodeCommand)));
  const folder = `${primary.dir}/appendonlydir/gen-1/shard-0`;
  await until('the flag is in its file', () => readdirSync(folder).some((name) => readFileSync(`${folder}/${name}`, 'latin1').includes(flag)));
  await primary.kill();
  await replica.call('REPLICAOF', 'NO', 'ONE');
  const restarted = await connect(await startTessera({ ...options, dir: primary.dir }));
  for (const reader of [restarted, replica]) expect(await reader.call('MGET', answered, data, flag)).toEqual(['1', null, null]);
});
