/** Tessera and redis-server as primary and replica of each other: after random commands of every type, over links that break, the data is the same. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Random } from '../../src/base/random.ts';
import { makeEpisode, perform } from '../generator/episode.ts';
import type { Command } from '../generator/grammar.ts';
import { FrayedRelay } from '../support/frayed-relay.ts';
import { longOnly, sized } from '../support/long-run.ts';
import { hasRedis } from '../support/redis-binary.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startRedis, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { haveSameData } from './same-data.ts';

const seed = 11;
const commandCount = 3000;
const timeoutMs = 120_000;
const waitMs = 60_000;

interface Member {
  readonly server: Server;
  readonly client: RespClient;
}

const members: Member[] = [];
const relays: FrayedRelay[] = [];

beforeAll(async () => {
  if (!hasRedis()) return;
  const servers = await Promise.all([
    startRedis({ config: { 'repl-diskless-sync-delay': '0' } }),
    startTessera({ shards: 1, readyTimeoutMs: waitMs }),
    startTessera({ shards: 3, readyTimeoutMs: waitMs }),
  ]);
  for (const server of servers) members.push({ server, client: await connect(server, 'tcp', waitMs) });
}, timeoutMs);

afterAll(async () => {
  for (const relay of relays) relay.close();
  for (const { server, client } of members) {
    client.close();
    await server.kill();
  }
});

/** Makes the other members follow `primary` over links that break until they are mended. */
async function followFrayed(primary: Member, random: Random): Promise<void> {
  await primary.client.call('REPLICAOF', 'NO', 'ONE');
  const before = relays.splice(0);
  for (const member of members) {
    if (member === primary) continue;
    const relay = await FrayedRelay.open(primary.server.address.port, random, 60_000);
    relays.push(relay);
    expect(await member.client.call('REPLICAOF', '127.0.0.1', relay.port)).toBe('OK');
  }
  for (const relay of before) relay.close();
}

function mend(isMended: boolean): void {
  for (const relay of relays) relay.isMended = isMended;
}

/** The stream may come to the links later than the commands are answered. */
async function whenBroken(): Promise<boolean> {
  return await until('a link has broken', () => relays.some(({ cutCount }) => cutCount > 0), waitMs);
}

async function expectSameData(primary: Member): Promise<void> {
  for (const { server, client } of members) {
    await until(`${server.address.port} has the data of ${primary.server.address.port}`, () => haveSameData(primary.client, client), waitMs);
  }
}

function bless(word: 'SET' | 'CLEAR', key: string): string[] {
  return ['BLESS', word, key, 'NO-EVICT'];
}

describe.runIf(hasRedis())('random commands over links that break', () => {
  it.each<[string, number]>([
    ['redis-server', 0], ...longOnly<[string, number]>(['a Tessera with one shard', 1]), ['a Tessera with three shards', 2],
  ])('leave replicas with the data of %s', async (_, index) => {
    const random = new Random(seed + index);
    const primary = members[index]!;
    await followFrayed(primary, random);
    for (let part = 0; part < sized(1, 4); part++) {
      await perform(primary.client, makeEpisode(seed * 100 + index * 10 + part, commandCount));
    }
    // A replica that has connected late gets the data set alone, which may be too small for a cut.
    await primary.client.call('SET', 'padding', Buffer.from(Array.from({ length: 60_000 }, () => random.below(256))));
    expect(await whenBroken()).toBe(true);
    mend(true);
    await expectSameData(primary);
  }, timeoutMs);
});

describe.runIf(hasRedis())('blessed keys', () => {
  let [redis, replica, primary] = [] as unknown as [Member, Member, Member];

  /** What the Tessera with three shards does over several of them is a transaction for the others. */
  beforeAll(async () => {
    [redis, replica, primary] = members as [Member, Member, Member];
    // Random commands have left the clients in other databases.
    for (const { client } of members) await client.call('SELECT', 0);
    await followFrayed(primary, new Random(seed));
    mend(true);
    for (const { client } of [redis, replica]) {
      // What follows is to come in the stream, not with the data set.
      await until('the replica is up', async () => String(await client.call('INFO', 'replication')).includes('master_link_status:up'), waitMs);
    }
  }, timeoutMs);

  /** Returns the names of the blessed keys of each database. */
  async function blessedOn({ client }: Member): Promise<string> {
    const names: string[][] = [];
    for (const db of [0, 1, 2, 15]) {
      await client.call('SELECT', db);
      const [, keys] = (await client.call('BLESS', 'SCAN', 0, 'NO-EVICT', 'COUNT', 100_000)) as [string, string[]];
      names.push(keys.toSorted());
    }
    await client.call('SELECT', 0);
    return JSON.stringify(names);
  }

  it('get other names and values on every replica, though redis-server does not know of the mark', async () => {
    await primary.client.pipeline([
      ['FLUSHALL'], ['SET', 'old', 'v'], ['SADD', 'set', 'a', 'b'], bless('SET', 'old'), bless('SET', 'set'),
      ['RENAME', 'old', 'new'], ['COPY', 'new', 'copy'], ['SADD', 'other', 'c'], ['SUNIONSTORE', 'set', 'set', 'other'], ['SORT', 'set', 'ALPHA', 'STORE', 'new'],
      ['MULTI'], ['SET', 'text', 'v'], bless('SET', 'text'), ['RENAME', 'text', 'renamed'], bless('CLEAR', 'copy'), ['EXEC'],
    ]);
    await expectSameData(primary);
    expect(await redis.client.pipeline([['LRANGE', 'new', 0, -1], ['GET', 'renamed']])).toEqual([['a', 'b', 'c'], 'v']);
    await until('the marks are there', async () => (await blessedOn(replica)) === '[["new","renamed","set"],[],[],[]]', waitMs);
  }, timeoutMs);

  it('take nothing else from a transaction while clients watch keys', async () => {
    const watcher = await connect(primary.server, 'tcp', waitMs);
    await watcher.call('WATCH', 'watched');
    const library = "#!lua name=answers\nredis.register_function('answer', function() return 42 end)";
    await primary.client.pipeline([['SET', 'a', 'v'], ['MULTI'], bless('SET', 'a'), ['FUNCTION', 'LOAD', library], ['EXEC'], ['SET', 'last', 'v']]);
    for (const { client } of [redis, replica]) {
      await until('the replica has the rest', async () => (await client.call('GET', 'last')) === 'v', waitMs);
      expect(String(await client.call('FUNCTION', 'LIST'))).toContain('answers');
    }
    watcher.close();
  }, timeoutMs);

  it.each([1, ...longOnly(2, 3)])('are the same on every replica after random commands and transactions (%i)', async (run) => {
    const random = new Random(seed + run);
    const commands = makeEpisode(seed + run, commandCount).flatMap((command) =>
      (random.below(4) === 0 ? [bless(random.below(4) === 0 ? 'CLEAR' : 'SET', command[1] ?? ''), command] : [command]));
    const sent: Command[] = [];
    while (commands.length > 0) {
      const some = commands.splice(0, 1 + random.below(6));
      sent.push(...(random.below(3) === 0 ? [['MULTI'], ...some, ['EXEC']] : some));
    }
    mend(false);
    await perform(primary.client, sent);
    await whenBroken();
    mend(true);
    await expectSameData(primary);
    const blessed = await blessedOn(primary);
    expect(blessed).toContain('"');
    await until('the marks are the same', async () => (await blessedOn(replica)) === blessed, waitMs);
    expect(String(await primary.client.call('INFO', 'stats'))).toMatch(/sync_partial_ok:[1-9]/);
  }, timeoutMs);
});
