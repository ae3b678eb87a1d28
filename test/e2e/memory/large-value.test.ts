/** One large value comes back from files and from a primary without a second copy of it in memory. */
import { cpSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { addLargeValue, type CoreType, MB, peakBytesOf } from '../../support/large-value.ts';
import { longOnly } from '../../support/long-run.ts';
import { hasRedis } from '../../support/redis-binary.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startRedis, startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

type Config = Record<string, string>;
interface Node {
  readonly server: Server;
  readonly client: RespClient;
}

const megabytes = 112;
/** A load's threads and their heaps take 50 to 100 MB in the build for tests. A copy of the value would add to that. */
const overheadBytesMax = 140 * MB;
const later = '4102444800000';
const aof = { appendonly: 'yes', 'auto-aof-rewrite-percentage': '0' };
const running: Node[] = [];

afterEach(() => Promise.all(running.splice(0).map(({ server }) => server.kill())));

async function start(config: Config, dir = makeTempDir('large'), shards = 1): Promise<Node> {
  const server = await startTessera({ dir, shards, config: { 'io-threads': '1', ...config } });
  running.push({ server, client: await connect(server) });
  return running.at(-1)!;
}

async function infoHas({ client }: Node, ...lines: readonly string[]): Promise<void> {
  await until(lines.join(), async () => {
    const info = String(await client.call('INFO'));
    return lines.every((line) => info.includes(line));
  });
}

async function rewrite(node: Node): Promise<void> {
  await node.client.call('BGREWRITEAOF');
  await infoHas(node, 'aof_rewrite_in_progress:0', 'aof_rewrite_scheduled:0');
}

async function restart({ server }: Node, config: Config): Promise<Node> {
  await server.kill();
  return await start(config, server.dir);
}

function contentsOf({ client }: Node): Promise<unknown[]> {
  return client.pipeline([
    ['DEBUG', 'DIGEST-VALUE', 'large'],
    ['PEXPIRETIME', 'large'],
  ]);
}

/** Each way has the directives of the first server, and returns a second one with the data. */
const ways = {
  'a snapshot': {
    config: { rdbcompression: 'no' },
    carry: (node, config) => node.client.call('SAVE').then(() => restart(node, config)),
  },
  'a compressed snapshot': {
    config: {},
    carry: (node, config) => node.client.call('SAVE').then(() => restart(node, config)),
  },
  'a base': { config: aof, carry: (node, config) => rewrite(node).then(() => restart(node, config)) },
  'a base of commands': {
    config: { ...aof, 'aof-use-rdb-preamble': 'no' },
    carry: (node, config) => rewrite(node).then(() => restart(node, config)),
  },
  'a RESTORE in a log, with another number of shards': {
    config: {},
    async carry(node, config) {
      const reply = await node.client.callRaw('DUMP', 'large');
      const logging = await start({ ...config, ...aof }, undefined, 2);
      await logging.client.call('RESTORE', 'large', later, reply.subarray(reply.indexOf('\n') + 1, -2), 'ABSTTL');
      return await restart(logging, { ...config, ...aof });
    },
  },
  'a SET in a log': {
    config: {},
    async carry(node, config) {
      const logging = await start({ ...config, ...aof });
      await logging.client.call('SET', 'large', 'old', 'PXAT', later);
      await logging.client.call('SET', 'large', String(await node.client.call('GET', 'large')), 'KEEPTTL');
      return await restart(logging, { ...config, ...aof });
    },
  },
  'a full sync': {
    config: { 'repl-diskless-sync-delay': '0' },
    async carry({ server }, config) {
      const replica = await start(config);
      await replica.client.call('REPLICAOF', '127.0.0.1', server.address.port);
      await infoHas(replica, 'master_link_status:up');
      return replica;
    },
  },
  'the files of BACKUP': {
    config: { rdbcompression: 'no' },
    async carry({ client }, config) {
      const dir = makeTempDir('restored');
      await client.call('BACKUP', 'START');
      await until('the base is written', async () =>
        String(await client.call('BACKUP', 'STATUS')).includes('incrementing'),
      );
      await client.call('BACKUP', 'SEAL');
      const paths = (await client.call('BACKUP', 'LIST')) as string[];
      for (const path of paths) cpSync(path, join(dir, 'appendonlydir', basename(path)));
      return await start({ ...config, ...aof }, dir);
    },
  },
} satisfies Record<string, { config: Config; carry: (node: Node, config: Config) => Promise<Node> }>;

type Case = [CoreType, keyof typeof ways];

/** Returns the second server and its peak, once it is found to have the value. */
async function carried([type, way]: Case): Promise<[Node, number]> {
  const { config } = ways[way];
  const first = await start(config);
  await addLargeValue(first.client, type, megabytes);
  await first.client.call('PEXPIREAT', 'large', later);
  const expected = await contentsOf(first);
  const second = await ways[way].carry(first, config);
  const peakBytes = peakBytesOf(second.server);
  expect(await contentsOf(second)).toEqual(expected);
  return [second, peakBytes];
}

describe.runIf(process.platform === 'linux')('a large value', () => {
  let emptyBytes = 0;

  beforeAll(async () => {
    emptyBytes = peakBytesOf((await start({})).server);
  });

  test.each<Case>([
    ['string', 'a compressed snapshot'],
    ['set', 'a RESTORE in a log, with another number of shards'],
    ['zset', 'the files of BACKUP'],
    ...longOnly<Case>(
      ['hash', 'a snapshot'],
      ['string', 'a SET in a log'],
      ['list', 'a base'],
      ['stream', 'a base of commands'],
      ['hash', 'a full sync'],
    ),
  ])('of type %s is loaded without a copy from %s', async (...each) => {
    const [{ client }, peakBytes] = await carried(each);
    const usedBytes = Number(/used_memory:(\d+)/.exec(String(await client.call('INFO', 'memory')))![1]);
    expect(peakBytes - emptyBytes - usedBytes).toBeLessThan(overheadBytesMax);
  });
});

test.runIf(hasRedis())('redis-server reads the commands that make a large stream, with its groups', async () => {
  const node = await start({ ...aof, 'aof-use-rdb-preamble': 'no' });
  await addLargeValue(node.client, 'stream', 9);
  await node.client.pipeline([
    ['XGROUP', 'CREATE', 'large', 'group', 0],
    ['XREADGROUP', 'GROUP', 'group', 'reader', 'COUNT', 5, 'STREAMS', 'large', '>'],
    ['XDEL', 'large', '2-1', `${9 * 256}-1`],
  ]);
  await rewrite(node);
  const dir = makeTempDir('redis');
  cpSync(join(node.server.dir, 'appendonlydir/gen-1/shard-0'), join(dir, 'appendonlydir'), { recursive: true });
  const server = await startRedis({ dir, config: { appendonly: 'yes' } });
  running.push({ server, client: await connect(server) });
  const [ours, theirs] = await Promise.all(
    running.map(async ({ client }) => {
      const facts = (await client.call('XINFO', 'STREAM', 'large')) as unknown[];
      const names = ['length', 'last-generated-id', 'max-deleted-entry-id', 'entries-added', 'last-entry'];
      return [names.map((name) => facts[facts.indexOf(name) + 1]), await client.call('XPENDING', 'large', 'group')];
    }),
  );
  expect(theirs).toEqual(ours);
});
