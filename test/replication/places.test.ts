/** Primaries and replicas change places, stop and come back: nothing is sent twice, and the data stays the same everywhere. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { isLong } from '../support/long-run.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

const timeoutMs = 120_000;
const waitMs = 60_000;
const logging = { appendonly: 'yes' };

interface Member {
  server: Server;
  client: RespClient;
}

let members: Member[] = [];

async function start(shards: number, options: { dir?: string; port?: number; config?: Record<string, string | string[]> } = {}): Promise<Member> {
  const server = await startTessera({ shards, readyTimeoutMs: waitMs, ...options, config: { ...logging, ...options.config } });
  return { server, client: await connect(server, 'tcp', waitMs) };
}

async function infoOf({ client }: Member): Promise<Map<string, string>> {
  const text = String(await client.call('INFO', 'replication'));
  return new Map(text.split('\r\n').map((line) => line.split(':') as [string, string]));
}

async function expectConnected(member: Member): Promise<void> {
  await until('the replica is connected', async () => (await infoOf(member)).get('master_link_status') === 'up', waitMs);
}

async function expectSameData(): Promise<void> {
  await until('all have the same data', async () => {
    const digests = await Promise.all(members.map(({ client }) => client.call('DEBUG', 'DIGEST')));
    return new Set(digests).size === 1;
  }, waitMs);
}

function syncCounts({ server }: Member): { full: number; partial: number } {
  return { full: server.log.split('Full resync requested').length - 1, partial: server.log.split('Partial resynchronization request').length - 1 };
}

/** Stops the member in order, and starts it again with the same data and port. */
async function restart(index: number, config: Record<string, string | string[]> = {}): Promise<void> {
  const { server, client } = members[index]!;
  client.close();
  await server.stop();
  members[index] = await start(index + 1, { dir: server.dir, port: server.address.port, config });
}

beforeAll(async () => {
  members = await Promise.all([1, 2, 3].map((shards) => start(shards)));
}, timeoutMs);

afterAll(async () => {
  for (const { server, client } of members) {
    client.close();
    await server.kill();
  }
});

describe('a primary, its replica and the replica of that', () => {
  it('have the same data', async () => {
    const [first, second, third] = members as [Member, Member, Member];
    await first.client.call('SET', 'early', 1);
    await first.client.call('FUNCTION', 'LOAD', "#!lua name=early\nredis.register_function{function_name='early', callback=function() return 'known' end, flags={'no-writes'}}");
    await second.client.call('REPLICAOF', '127.0.0.1', first.server.address.port);
    await expectConnected(second);
    await third.client.call('REPLICAOF', '127.0.0.1', second.server.address.port);
    await expectConnected(third);
    await first.client.pipeline(Array.from({ length: 500 }, (_, i) => ['SET', `key-${i % 50}`, i]));
    await expectSameData();
    expect(await third.client.call('GET', 'key-49')).toBe('499');
    await first.client.call('FUNCTION', 'LOAD', "#!lua name=late\nredis.register_function{function_name='late', callback=function() return 'known too' end, flags={'no-writes'}}");
    expect(await third.client.call('FCALL', 'early', 0)).toBe('known');
    await until('the function has come', async () => (await third.client.call('FCALL', 'late', 0)) === 'known too', waitMs);
    expect(await third.client.call('EVAL', "return redis.pcall('SET', KEYS[1], 1).err", 1, 'key')).toMatch(/^READONLY /);
    expect(await third.client.call('EVAL', "return redis.call('GET', KEYS[1])", 1, 'key-49')).toBe('499');
    expect(String(((await third.client.call('SET', 'key', 1)) as { text: string }).text)).toMatch(/^READONLY /);
  }, timeoutMs);

  it('take memory of which MEMORY STATS and INFO tell the same', async () => {
    const [{ client }] = members as [Member];
    const stats = await client.call('MEMORY', 'STATS') as unknown[];
    const info = String(await client.call('INFO', 'memory'));
    for (const [name, field] of [['replication.backlog', 'mem_replication_backlog'], ['functions.caches', 'used_memory_functions']] as const) {
      const bytes = Number(stats[stats.indexOf(name) + 1]);
      expect(bytes).toBeGreaterThan(0);
      expect(info).toContain(`\r\n${field}:${bytes}\r\n`);
    }
  });

  it('can be waited for, and are needed for writes where that is wanted', async () => {
    const [first, second] = members as [Member, Member];
    await first.client.call('SET', 'waited', 'for');
    expect(await first.client.call('WAIT', 1, waitMs)).toBe(1);
    expect(await first.client.call('WAITAOF', 1, 1, waitMs)).toEqual([1, 1]);
    expect(await second.client.call('GET', 'waited')).toBe('for');
    await first.client.call('CONFIG', 'SET', 'min-replicas-to-write', 2);
    expect(await first.client.call('SET', 'key', 1)).toMatchObject({ text: 'NOREPLICAS Not enough good replicas to write.' });
    await first.client.call('CONFIG', 'SET', 'min-replicas-to-write', 1);
    expect(await first.client.call('SET', 'key', 1)).toBe('OK');
  }, timeoutMs);

  it('change places with FAILOVER, and need no full sync', async () => {
    const [first, second] = members as [Member, Member];
    const before = syncCounts(second).full;
    expect(await first.client.call('FAILOVER', 'TO', '127.0.0.1', second.server.address.port, 'TIMEOUT', waitMs)).toBe('OK');
    await until('the former primary follows', async () => (await infoOf(first)).get('role') === 'slave', waitMs);
    await expectConnected(first);
    expect(await second.client.call('SET', 'behind', 1)).toBe('OK');
    await expectSameData();
    expect(syncCounts(second).full).toBe(before);
  }, timeoutMs);

  it.runIf(isLong)('go on where they were after a restart of the replica, and of the primary', async () => {
    const port = String(members[1]!.server.address.port);
    await restart(0, { replicaof: ['127.0.0.1', port] });
    await expectConnected(members[0]!);
    expect(members[0]!.server.log).toContain('Master accepted a Partial Resynchronization');
    await restart(1);
    await members[1]!.client.call('SET', 'new', 1);
    for (const index of [0, 2]) await expectConnected(members[index]!);
    await expectSameData();
    expect(syncCounts(members[1]!)).toEqual({ full: 0, partial: 2 });
  }, timeoutMs);
});
