/**
 * Tessera and other servers as primary, replica and replica of a replica of each other, in an order that the seed decides: the nodes are chained anew
 * while they sync, those in the middle are promoted, and data sets go over the disk and without it. After each step all have the same data.
 * MIXED_SERVERS names the programs, `valkey-server,redis-server` for example. By default it is redis-server, where it is the reference.
 */
import { spawnSync } from 'node:child_process';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { Random } from '../../src/base/random.ts';
import { makeEpisode, perform } from '../generator/episode.ts';
import { isLong, sized } from '../support/long-run.ts';
import { hasRedis } from '../support/redis-binary.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startProgram, startTessera, type StartOptions } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { haveSameData } from './same-data.ts';

const seed = Number(process.env['TEST_SEED'] ?? 31);
const stepCount = Number(process.env['MIXED_STEPS'] ?? sized(2, 3));
const programs = process.env['MIXED_SERVERS']?.split(',') ?? (hasRedis() ? ['redis-server'] : []);
const timeoutMs = 240_000;
const waitMs = 60_000;
const password = 'secret word';
const config = { requirepass: password, masterauth: password, 'repl-diskless-sync-delay': '0' };
const library = "#!lua name=lib\nredis.register_function('put', function(keys, args) return redis.call('SET', keys[1], args[1]) end)";

interface Member {
  readonly server: Server;
  readonly client: RespClient;
}

type Start = (options: StartOptions) => Promise<Server>;

async function open(start: Start, options: StartOptions = {}): Promise<Member> {
  const server = await start({ readyTimeoutMs: waitMs, ...options, config: { ...config, ...options.config } });
  const client = await connect(server, 'tcp', waitMs);
  expect(await client.call('AUTH', password)).toBe('OK');
  return { server, client };
}

async function close({ server, client }: Member): Promise<void> {
  client.close();
  await server.kill();
}

async function fieldOf({ client }: Member, name: string): Promise<string | undefined> {
  return new RegExp(`^${name}:(.*)\r$`, 'm').exec(String(await client.call('INFO', 'everything')))?.[1];
}

async function follow(member: Member, primary: Member): Promise<void> {
  expect(await member.client.call('REPLICAOF', '127.0.0.1', primary.server.address.port)).toMatch(/^OK/);
}

async function expectSameData(primary: Member, replicas: readonly Member[]): Promise<void> {
  for (const replica of replicas) {
    const name = `port ${replica.server.address.port}`;
    await until(`${name} is connected`, async () => (await fieldOf(replica, 'master_link_status')) === 'up', waitMs);
    await until(`${name} has the data of the primary`, () => haveSameData(primary.client, replica.client), waitMs);
    expect(await replica.client.call('FUNCTION', 'LIST', 'WITHCODE')).toEqual(await primary.client.call('FUNCTION', 'LIST', 'WITHCODE'));
  }
}

/** Writes values of every type, in several databases, by commands, scripts and functions, some of which expire. */
async function write(primary: Member, random: Random): Promise<void> {
  const { client } = primary;
  const name = random.below(1e6);
  await perform(client, makeEpisode(name, 500));
  const replies = await client.pipeline([
    ['FUNCTION', 'LOAD', 'REPLACE', `${library} -- ${name}`],
    ...[0, 3, 15].flatMap((db) => [
      ['SELECT', db], ['FCALL', 'put', 1, `function:${name}`, db],
      ['EVAL', "redis.call('SELECT', 5) redis.call('INCR', KEYS[1]) return redis.call('APPEND', KEYS[1], ARGV[1])", 1, `script:${name}`, db],
      ['SET', `soon:${name}`, 1, 'PX', 1 + random.below(500)], ['SET', `late:${name}`, 1, 'EX', 1000],
      ['XADD', 'events', '*', 'name', name], ['XGROUP', 'CREATE', 'events', `group:${name}`, 0],
      ['XREADGROUP', 'GROUP', `group:${name}`, 'reader', 'COUNT', 2, 'STREAMS', 'events', '>'], ['XADD', 'events', 'MAXLEN', 5, '*', 'a', 'b'],
      ['MULTI'], ['INCR', 'count'], ['LPUSH', 'list', name], ['EXEC'],
    ]),
    ['SELECT', 0],
  ]);
  expect(replies.filter((reply) => reply instanceof Error || Object.hasOwn(Object(reply), 'text'))).toEqual([]);
}

describe.each(programs)('Tessera and %s', (program) => {
  const startOther: Start = (options) => startProgram(program, options);
  const members: Member[] = [];

  afterAll(async () => {
    await Promise.all(members.map(close));
  });

  it.runIf(isLong)(`have the same data in chains that change (seed ${seed})`, async () => {
    const random = new Random(seed);
    members.push(...await Promise.all([open(startTessera, { shards: 2 }), open(startOther), open(startTessera, { shards: 3 }), open(startOther)]));
    let chain = members;
    for (let step = 0; step < stepCount; step++) {
      const [first, ...others] = chain as [Member, ...Member[]];
      await first.client.call('REPLICAOF', 'NO', 'ONE');
      for (const { client } of chain) await client.call('CONFIG', 'SET', 'repl-diskless-sync', random.below(2) === 0 ? 'yes' : 'no');
      await write(first, random);
      // Some are told to follow another one first, and change their minds while they sync.
      for (const [i, member] of others.entries()) {
        if (random.below(2) === 0) await follow(member, first);
        await follow(member, random.below(3) === 0 ? first : chain[i]!);
      }
      await write(first, random);
      await expectSameData(first, others);
      expect(await fieldOf(first, 'role')).toBe('master');
      // One in the middle or at the end leads next.
      const next = 1 + random.below(others.length);
      chain = [...chain.slice(next), ...chain.slice(0, next)];
    }
  }, timeoutMs);

  it.each([['Tessera', startTessera, startOther], [program, startOther, startTessera]] as const)('go on by a partial sync where the dump of %s was', async (_, startFirst, startNext) => {
    const random = new Random(seed);
    const primary = await open(startFirst);
    const saver = await open(startFirst);
    await write(primary, random);
    await follow(saver, primary);
    await write(primary, random);
    await expectSameData(primary, [saver]);
    expect(await saver.client.call('SAVE')).toBe('OK');
    const dir = makeTempDir('server');
    copyFileSync(join(saver.server.dir, 'dump.rdb'), join(dir, 'dump.rdb'));
    await write(primary, random);
    const next = await open(startNext, { dir, config: { replicaof: ['127.0.0.1', String(primary.server.address.port)] } });
    await expectSameData(primary, [next, saver]);
    expect(next.server.log).toMatch(/(Successful partial resynchronization|accepted a Partial Resynchronization)/);
    expect(next.server.log).not.toContain('Full resync from master');
    await Promise.all([primary, saver, next].map(close));
  }, timeoutMs);
});

it('is told of programs that are there', () => {
  for (const program of programs) expect(spawnSync(program, ['--version']).status).toBe(0);
});
