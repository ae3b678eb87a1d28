/**
 * Nodes that keep snapshots alone stop, are killed and start again, in an order that the seed decides, while clients go on writing what cannot be
 * done twice. Replicas go on where their snapshot was where that is right, and the data is the same everywhere in the end.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Random } from '../../src/base/random.ts';
import { isLong, sized } from '../support/long-run.ts';
import { hasRedis } from '../support/redis-binary.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startRedis, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

const seed = 5;
const stepCount = sized(2, 6);
const timeoutMs = 240_000;
const waitMs = 60_000;
const config = { save: '3600 1000000', 'repl-diskless-sync-delay': '0' };

interface Member {
  server: Server;
  client: RespClient;
  readonly start: typeof startTessera;
}

const members: Member[] = [];

async function startAt(index: number, start: typeof startTessera, options: { dir?: string; port?: number } = {}): Promise<void> {
  const replicaof = index === 0 ? {} : { replicaof: ['127.0.0.1', String(members[0]!.server.address.port)] };
  const server = await start({ readyTimeoutMs: waitMs, ...options, config: { ...config, ...replicaof } });
  members[index] = { server, client: await connect(server, 'tcp', waitMs), start };
}

async function restart(index: number, isKilled: boolean): Promise<void> {
  const { server, client, start } = members[index]!;
  client.close();
  await (isKilled ? server.kill() : server.stop());
  await startAt(index, start, { dir: server.dir, port: server.address.port });
}

async function fieldOf({ client }: Member, name: string): Promise<string | undefined> {
  return new RegExp(`^${name}:(.*)\r$`, 'm').exec(String(await client.call('INFO', 'everything')))?.[1];
}

/** Returns how often the primary had to send all data, and how often not. */
async function syncs(): Promise<{ full: number; partial: number }> {
  return { full: Number(await fieldOf(members[0]!, 'sync_full')), partial: Number(await fieldOf(members[0]!, 'sync_partial_ok')) };
}

async function write(random: Random, count: number): Promise<void> {
  const { client } = members[0]!;
  const commands = Array.from({ length: count }, () => {
    const key = `key:${random.below(50)}`;
    return [['INCR', `n${key}`], ['RPUSH', `l${key}`, random.below(9)], ['APPEND', `s${key}`, 'x'], ['SET', `e${key}`, 1, 'PX', 1 + random.below(2000)]][random.below(4)]!;
  });
  await client.pipeline([['SELECT', random.below(3)], ...commands, ['SELECT', 0], ['INCR', 'count']]);
}

async function expectSameData(): Promise<void> {
  for (const [index, member] of members.entries()) {
    if (index > 0) await until(`replica ${index} is connected`, async () => (await fieldOf(member, 'master_link_status')) === 'up', waitMs);
  }
  await until('all have the same data', async () =>
    new Set(await Promise.all(members.map(({ client }) => client.call('DEBUG', 'DIGEST')))).size === 1, waitMs);
}

beforeAll(async () => {
  await startAt(0, async (options) => await startTessera({ shards: 2, ...options }));
  await startAt(1, async (options) => await startTessera({ shards: 3, ...options }));
  if (hasRedis()) await startAt(2, startRedis);
  await expectSameData();
}, timeoutMs);

afterAll(async () => {
  for (const { server, client } of members) {
    client.close();
    await server.kill();
  }
});

describe('nodes with snapshots alone', () => {
  it('go on where they were when a replica has stopped in order', async () => {
    const random = new Random(seed);
    await write(random, 300);
    await expectSameData();
    const before = await syncs();
    await restart(1, false);
    await expectSameData();
    expect(await syncs()).toEqual({ full: before.full, partial: before.partial + 1 });
  }, timeoutMs);

  it('go on where they were when the primary has stopped in order', async () => {
    await write(new Random(seed + 1), 300);
    await restart(0, false);
    await expectSameData();
    expect(await syncs()).toEqual({ full: 0, partial: members.length - 1 });
  }, timeoutMs);

  it.runIf(isLong)('go on from the last snapshot when a replica was killed', async () => {
    await write(new Random(seed + 2), 300);
    await expectSameData();
    expect(await members[1]!.client.call('SAVE')).toBe('OK');
    await write(new Random(seed + 3), 300);
    await expectSameData();
    const before = await syncs();
    await restart(1, true);
    await expectSameData();
    expect(await syncs()).toEqual({ full: before.full, partial: before.partial + 1 });
  }, timeoutMs);

  it.runIf(isLong)('take all data anew when the primary was killed and lacks what its replicas have', async () => {
    expect(await members[0]!.client.call('SAVE')).toBe('OK');
    await write(new Random(seed + 4), 300);
    await expectSameData();
    await restart(0, true);
    // What replicas had beyond the snapshot must not count as a part of what is written now.
    await write(new Random(seed + 5), 600);
    await expectSameData();
    expect(await syncs()).toEqual({ full: members.length - 1, partial: 0 });
  }, timeoutMs);

  it.runIf(isLong)(`have the same data whatever happens (seed ${seed})`, async () => {
    const random = new Random(seed);
    for (let step = 0; step < stepCount; step++) {
      await write(random, 100 + random.below(300));
      const saving = members[random.below(members.length)]!;
      if (random.below(2) === 0) await saving.client.call('BGSAVE');
      await write(random, random.below(300));
      await restart(random.below(members.length), random.below(2) === 0);
      await write(random, random.below(300));
      await expectSameData();
      expect(await members[0]!.client.call('DBSIZE')).toBeGreaterThan(0);
    }
  }, timeoutMs);
});
