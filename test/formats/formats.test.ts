/** Data that an earlier version has stored opens whole, with any number of shards, and is as good as new afterwards. */
import { cpSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { claimPort } from '../support/free-port.ts';
import { isLong, longOnly, sized } from '../support/long-run.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { keyOf } from '../unit/persistence/batch-history.ts';
import { describeData } from './describe-data.ts';
import { ask, newerTypes } from './newer-types.ts';

const formats = readdirSync(import.meta.dirname).filter((name) => name.startsWith('format-'));

let server: Server | undefined;
afterEach(async () => await server?.kill());

describe.each(formats)('%s', (format) => {
  const folder = join(import.meta.dirname, format);

  test.each([
    ['shards-3', 3, sized('takes writes', 'takes writes and opens again')],
    ...longOnly<[string, number, string]>(['shards-1', 1, 'takes writes and opens again'], ['shards-1', 3, 'takes writes and opens again']),
    // Where there are fewer shards, this version has written all files anew as well.
    ...longOnly<[string, number, string]>(['shards-3', 2, 'takes writes'], ['shards-3', 1, 'takes writes']),
  ])('%s opens with %i shards, %s', async (name, shards, then) => {
    const dir = makeTempDir('format');
    cpSync(join(folder, name), dir, { recursive: true });
    const contents = readFileSync(join(folder, name, 'contents.txt'), 'utf8');
    expect(await use(dir, shards, async (client) => {
      const found = await describeData(client);
      expect(await client.pipeline([['SELECT', 9], ['MSET', 'a', 1, 'b', 2, 'c', 3], ['INCR', 'b']])).toEqual(['OK', 'OK', 3]);
      return found;
    })).toBe(contents);
    expect(readFileSync(join(dir, 'appendonlydir/tessera.layout'), 'utf8')).toMatch(/^format 4\n/);
    if (then === 'takes writes') return;
    expect(await use(dir, shards, async (client) => {
      await client.call('SELECT', 9);
      expect(await client.call('MGET', 'a', 'b', 'c')).toEqual(['1', '3', '3']);
      await client.call('FLUSHDB');
      return await describeData(client);
    })).toBe(contents);
  });

  test('nodes.conf gives a node its id, epochs, slots and neighbours again', async () => {
    const dir = makeTempDir('format');
    const [ports, busPorts] = [[await claimPort(), await claimPort()], [await claimPort(), await claimPort()]];
    // The ports are replaced, so that the node calls nobody at the places where the nodes once were.
    let line = 0;
    const text = readFileSync(join(folder, 'nodes.conf'), 'utf8').replace(/127\.0\.0\.1:\d+@\d+/g, () => `127.0.0.1:${ports[line]}@${busPorts[line++]}`);
    writeFileSync(join(dir, 'nodes.conf'), text);
    server = await startTessera({
      shards: 1,
      dir, port: ports[0]!, config: { 'cluster-enabled': 'yes', 'cluster-port': String(busPorts[0]), 'cluster-announce-ip': '127.0.0.1' },
    });
    const client = await connect(server);
    const nodes = String(await client.call('CLUSTER', 'NODES'));
    client.close();
    expect(essence(nodes)).toEqual(essence(text.slice(0, text.indexOf('vars '))));
    await server.stop();
    expect(epochsIn(readFileSync(join(dir, 'nodes.conf'), 'utf8'))).toBe(epochsIn(text));
  });
});

// They were written with two shards.
test.each(Object.keys(newerTypes).flatMap((name) => [2, ...longOnly(3)].map((shards) => [name, shards] as const)))(
  `the files in %s open whole with %i shards${sized('', ', and so do those that this version makes of them')}`, async (name, shards) => {
    const dir = makeTempDir('format');
    const folder = join(import.meta.dirname, name);
    const { questions } = newerTypes[name]!;
    cpSync(folder, dir, { recursive: true });
    const answers = readFileSync(join(folder, 'answers.txt'), 'utf8');
    expect(await use(dir, shards, async (client) => {
      const found = await ask(client, questions);
      if (!isLong) return found;
      await client.call('BGREWRITEAOF');
      await until('the files are written anew', async () => String(await client.call('INFO', 'persistence')).includes('aof_rewrites:1'));
      return found;
    })).toBe(answers);
    if (!isLong) return;
    expect(await use(dir, shards, (client) => ask(client, questions))).toBe(answers);
  },
);

test('the values in pieces open whole', async () => {
  const dir = makeTempDir('format');
  cpSync(join(import.meta.dirname, 'pieces'), dir, { recursive: true });
  const questions = [['KEYS', '*'], ['XRANGE', 'new', '-', '+'], ['PEXPIRETIME', 'new']];
  const entries = [1, 2, 3].map((id) => [`${id}-0`, ['field', String(id).repeat(100)]]);
  expect(await use(dir, 2, (client) => client.pipeline(questions))).toEqual([['new'], entries, 4_102_444_800_000]);
});

test.each([3, ...longOnly(1)])('linked increments with RENAME, COPY and MOVE open with %i shards', async (shards) => {
  const dir = makeTempDir('format');
  cpSync(join(import.meta.dirname, 'renames'), dir, { recursive: true });
  const questions = [['KEYS', '*'], ['STRLEN', 'b'], ['SELECT', 1], ['KEYS', '*'], ['STRLEN', 'c']];
  expect(await use(dir, shards, (client) => client.pipeline(questions))).toEqual([['b'], 20_002, 'OK', ['c'], 20_001]);
});

test.each([3, ...longOnly(2)])('the files in batches open with %i shards as they were before the incomplete batch, and take writes', async (shards) => {
  const dir = makeTempDir('format');
  cpSync(join(import.meta.dirname, 'batches'), dir, { recursive: true });
  const keys = [0, 1, 2].map((shard) => keyOf(shard, 3));
  expect(await use(dir, shards, (client) => client.pipeline([['MGET', ...keys], ['MSET', keys[0]!, 'new', keys[1]!, 'new', 'a', 1, 'b', 2]])))
    .toEqual([['base 10 30', 'base 10+ 21', 'base 21 30'], 'OK']);
  expect(server!.log).toMatch(/is not whole in \S*shard-0\/appendonly\.aof\.1\.incr\.aof\./);
  expect(server!.log).toMatch(/"writeCount":2,.*Dropped the end of \S*shard-2\/appendonly\.aof\.1\.incr\.aof/);
  const written = readFileSync(join(dir, `appendonlydir/gen-${shards === 3 ? 1 : 2}/shard-0/appendonly.aof.1.incr.aof`), 'latin1');
  expect(Number([...written.matchAll(/#B:(\d+)/g)].at(-1)![1])).toBeGreaterThan(50);
  expect(await use(dir, shards, (client) => client.call('MGET', ...keys))).toEqual(['new', 'new', 'base 21 30']);
  expect(server!.log).not.toContain('Dropped');
});

async function use<T>(dir: string, shards: number, action: (client: RespClient) => Promise<T>): Promise<T> {
  server = await startTessera({ dir, shards, config: { appendonly: 'yes' } });
  const client = await connect(server);
  try {
    return await action(client);
  } finally {
    client.close();
    await server.stop();
  }
}

/** Returns each member's id, ports, roles, epoch and slots, none of which depend on who can be reached now. */
function essence(nodes: string): string[] {
  return nodes.trimEnd().split('\n').map((line) => {
    const [id, address, flags, primary, , , epoch, , ...slots] = line.split(' ');
    return [id, address!.split(',')[0], flags!.replace(/,fail\??/, ''), primary, epoch, ...slots].join(' ');
  }).toSorted();
}

function epochsIn(nodesConf: string): string | undefined {
  return /^vars .*$/m.exec(nodesConf)?.[0];
}
