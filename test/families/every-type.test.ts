/**
 * Takes a value of every family's type along each path that carries values. It has to arrive equal, and to change from there on as
 * one does that has stayed where it was made.
 */
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { familyTypes } from '../../src/keyspace/family-types.ts';
import { agreed, migrate } from '../cluster/migration-support.ts';
import { type ClusterMember, MixedCluster } from '../cluster/mixed-cluster.ts';
import type { RespClient, Word } from '../support/resp-client.ts';
import { ReplyError } from '../support/resp-reply.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { commandsOf } from './samples.ts';

const types = familyTypes.map(({ facts }) => facts.name);
const config = { appendonly: 'yes', maxmemory: '1gb', 'cold-directory': 'cold', 'repl-diskless-sync-delay': '0' };

let server: Server;
let client: RespClient;
let made: State;
let changed: State;

type State = Record<string, { type: unknown; digest: unknown; answers: unknown[] }>;

/** Runs commands none of which may fail. */
async function run(on: RespClient, commands: readonly (readonly Word[])[]): Promise<unknown[]> {
  const replies = await on.pipeline(commands);
  expect(replies.flat().filter((reply) => reply instanceof ReplyError)).toEqual([]);
  return replies;
}

async function stateOf(on: RespClient, prefix = ''): Promise<State> {
  const state: State = {};
  for (const name of types) {
    const [type, digest, ...answers] = await run(on, [['TYPE', prefix + name], ['DEBUG', 'DIGEST-VALUE', prefix + name], ...commandsOf([name], 'ask', prefix)]);
    state[name] = { type, digest, answers };
  }
  return state;
}

/** Returns the states before and after the samples' changes. */
async function history(on: RespClient, prefix = ''): Promise<[State, State]> {
  const before = await stateOf(on, prefix);
  await run(on, commandsOf(types, 'change', prefix));
  return [before, await stateOf(on, prefix)];
}

async function untilInfo(on: RespClient, ...lines: readonly string[]): Promise<void> {
  await until(lines.join(' and '), async () => {
    const info = String(await on.call('INFO'));
    return lines.every((line) => info.includes(`\n${line}\r`));
  });
}

async function start(shards: number, dir?: string): Promise<void> {
  server = await startTessera({ shards, config, ...(dir === undefined ? {} : { dir }) });
  client = await connect(server);
}

async function crashAndRestart(shards: number): Promise<void> {
  client.close();
  await server.kill();
  await start(shards, server.dir);
}

describe('a value of every type', () => {
  beforeAll(async () => {
    await start(3);
    await run(client, commandsOf(types, 'make'));
    [made, changed] = await history(client);
  });
  beforeEach(() => run(client, [['FLUSHALL'], ...commandsOf(types, 'make')]));
  afterAll(() => client.close());

  it('has its type, and a digest and answers that follow its contents', () => {
    for (const name of types) {
      expect(made[name]!.type).toBe(name);
      expect(changed[name]!.digest, `digest of ${name}`).not.toEqual(made[name]!.digest);
      expect(changed[name]!.answers, `answers of ${name}`).not.toEqual(made[name]!.answers);
    }
  });

  it('survives a crash by its effects in the AOF', async () => {
    await run(client, [...commandsOf(types, 'make', 'changed:'), ...commandsOf(types, 'change', 'changed:')]);
    await crashAndRestart(3);
    expect(await stateOf(client, 'changed:')).toEqual(changed);
    expect(await history(client)).toEqual([made, changed]);
  });

  it('survives an AOF rewrite, and a start with fewer shards', async () => {
    await client.call('BGREWRITEAOF');
    await untilInfo(client, 'aof_rewrites:1', 'aof_rewrite_in_progress:0');
    await crashAndRestart(2);
    expect(await history(client)).toEqual([made, changed]);
  });

  it('survives an RDB file', async () => {
    await run(client, [['SAVE'], ['DEL', ...types], ['DEBUG', 'RELOAD', 'NOSAVE']]);
    expect(await history(client)).toEqual([made, changed]);
  });

  // DUMP merges the centroids of a t-digest, so the digests are not compared.
  it('survives DUMP and RESTORE', async () => {
    for (const name of types) {
      const dump = await client.callRaw('DUMP', name);
      await run(client, [['DEL', name], ['RESTORE', name, 0, dump.subarray(dump.indexOf('\n') + 1, -2)]]);
    }
    const restored = await stateOf(client);
    for (const name of types) expect(restored[name]!.answers, `answers of ${name}`).toEqual(made[name]!.answers);
  });

  it('survives COPY, RENAME and MOVE, and leaves the original alone', async () => {
    await run(client, types.flatMap((name) => [['COPY', name, `copy:${name}`], ['RENAME', `copy:${name}`, `new:${name}`], ['MOVE', `new:${name}`, 1]]));
    await client.call('SELECT', 1);
    expect(await history(client, 'new:')).toEqual([made, changed]);
    await client.call('SELECT', 0);
    expect(await history(client)).toEqual([made, changed]);
  });

  it('reaches a replica by a full sync and by the stream', async () => {
    const replica = await startTessera({ shards: 3, config: { replicaof: `127.0.0.1 ${server.address.port}` } });
    const follower = await connect(replica);
    await untilInfo(follower, 'master_link_status:up');
    expect(await history(client)).toEqual([made, changed]);
    await run(client, [...commandsOf(types, 'make', 'new:'), ['WAIT', 1, 0]]);
    expect([await stateOf(follower), await stateOf(follower, 'new:')]).toEqual([changed, made]);
    follower.close();
    await replica.kill();
  });

  it('moves with its slot', async () => {
    const cluster = await MixedCluster.start(['tessera', 'tessera'], {}, { shards: 1 });
    const [from, to] = cluster.members as [ClusterMember, ClusterMember];
    const [, busPort] = await to.client.call('CONFIG', 'GET', 'cluster-port') as string[];
    await run(from.client, [['CLUSTER', 'ADDSLOTSRANGE', 0, 16_383], ['CLUSTER', 'MEET', '127.0.0.1', to.port, busPort!]]);
    await agreed(cluster);
    for (const member of [from, to]) await member.isUp();
    await run(from.client, commandsOf(types, 'make', '{06S}'));
    await migrate(from, to, 0, 0);
    expect(await history(to.client, '{06S}')).toEqual([made, changed]);
    await cluster.stop();
  });

  // Vector sets stay in memory.
  it('goes to disk and comes back', async () => {
    await client.call('DEBUG', 'SET-ALL-COLD', 1);
    await untilInfo(client, `cold_keys:${types.filter((name) => name !== 'vectorset').length}`);
    expect(await history(client)).toEqual([made, changed]);
    await client.call('DEBUG', 'SET-ALL-COLD', 0);
  });

  it('counts in MEMORY USAGE, and gives its memory back when it is evicted', async () => {
    const usedBytes = async (): Promise<number> => Number(/used_memory_dataset:(\d+)/.exec(String(await client.call('INFO', 'memory')))![1]);
    const sizes = await run(client, types.map((name) => ['MEMORY', 'USAGE', name])) as number[];
    for (const size of sizes) expect(size).toBeGreaterThan(128);
    const before = await usedBytes();
    await run(client, [['CONFIG', 'SET', 'maxmemory-policy', 'allkeys-random', 'maxmemory-cold', 1, 'maxmemory', 1]]);
    await until('all keys are evicted', async () => await client.call('DBSIZE') === 0);
    expect(before - await usedBytes()).toBeGreaterThanOrEqual(sizes.reduce((sum, size) => sum + size) * 0.8);
    await run(client, [['CONFIG', 'SET', 'maxmemory', config.maxmemory, 'maxmemory-cold', 0]]);
  });
});
