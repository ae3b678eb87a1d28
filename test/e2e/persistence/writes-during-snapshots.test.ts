/**
 * No write restarts or fails a snapshot, an AOF rewrite, a full sync, an archive upload or a slot migration.
 * The walk of the first shard is paused while the writes run, so they meet both saved and unsaved keys.
 */
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { parseInfo } from '../../../src/cli/replies.ts';
import { mayWrite } from '../../../src/commands/table/command.ts';
import { flagsOf, fullNames } from '../../../src/commands/table/table.ts';
import { makeDirectoryBucket } from '../../archive/buckets.ts';
import { restoreTo, uploaded } from '../../archive/support.ts';
import { beginMigration, jobs, whenIdle } from '../../cluster/migration-support.ts';
import { type ClusterMember, MixedCluster } from '../../cluster/mixed-cluster.ts';
import { isLong, sized } from '../../support/long-run.ts';
import { splitWords } from '../../support/quoting.ts';
import type { RespClient, Word } from '../../support/resp-client.ts';
import { type Reply, ReplyError } from '../../support/resp-reply.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';
import { clusterExamples, examples, fixtures, flushExamples, standaloneExamples } from './write-examples.ts';

interface Node {
  readonly server: Server;
  readonly client: RespClient;
}

/** Hash tags of the slots 0 and 1, which are on the first and the second shard. */
const [pausedTag, otherTag] = ['{06S}', '{Qi}'];
const roundCount = sized(3, 9);
const keyPattern = /^@([a-z]+)\d?/;
const script = "return redis.call('INCR', KEYS[1])";
const library = `#!lua name=app\nredis.register_function('increment', function(KEYS) ${script} end)`;
const olderLibrary = "#!lua name=older\nredis.register_function('one', function() return 1 end)";

let subject: Node;
/** Loads or replicates the results. */
let reader: Node;
let values: Readonly<Record<string, Word>>;

async function start(shards: number, config: Record<string, string> = {}): Promise<Node> {
  const server = await startTessera({ shards, config });
  return { server, client: await connect(server) };
}

beforeAll(async () => {
  const config = { appendonly: 'yes', 'repl-diskless-sync-delay': '0' };
  [subject, reader] = await Promise.all([start(2, config), start(1, { 'replica-read-only': 'no' })]);
  const [, , dump, functions, sha] = (await reader.client.pipeline([
    ['SET', 'k', 'v'],
    ['FUNCTION', 'LOAD', library],
    ['DUMP', 'k'],
    ['FUNCTION', 'DUMP'],
    ['SCRIPT', 'LOAD', script],
  ])) as string[];
  const recorded = readFileSync(new URL('../../families/recordings/redis-8.0-search.rdb', import.meta.url));
  values = {
    '%script': script,
    '%sha': sha!,
    '%library': library,
    '%port': reader.server.address.port,
    '%dump': Buffer.from(dump!, 'latin1'),
    '%functions': Buffer.from(functions!, 'latin1'),
    '%schema': recorded.subarray(recorded.indexOf('hash\0') - 2, recorded.indexOf('json\0') - 2),
  };
});

afterEach(async () => {
  await run(subject, 'DEBUG PAUSE-WALKS 0');
  await run(reader, 'REPLICAOF NO ONE');
});

/** Sends commands, all of which have to succeed. */
async function run({ client }: Node, ...commands: readonly (string | readonly Word[])[]): Promise<Reply[]> {
  const replies = await client.pipeline(commands.map((each) => (typeof each === 'string' ? splitWords(each) : each)));
  expect(replies.flatMap((reply, i) => (reply instanceof ReplyError ? `${commands[i]}: ${reply.text}` : []))).toEqual(
    [],
  );
  return replies;
}

/** Creates the keys for several rounds of examples, and returns the commands of these rounds. */
async function prepare(node: Node, lines: readonly string[], tags: readonly string[]): Promise<Word[][]> {
  const setUp = new Set<string>();
  const rounds = Array.from({ length: roundCount }, (_, round) =>
    lines.map((line, i) =>
      splitWords(line)
        .map(String)
        .map(
          (word) =>
            values[word] ??
            word.replace(keyPattern, (name, kind: string) => {
              const key = `${tags[round % tags.length]}${round}:${i}:${name.slice(1)}`;
              for (const command of fixtures[kind]!) setUp.add(command.replaceAll('@', key));
              return key;
            }),
        ),
    ),
  );
  await run(node, ...setUp);
  return rounds.flat();
}

/** Gives a server its data, pauses its walks, and returns the writes. */
async function fill(node: Node, last: readonly string[]): Promise<Word[][]> {
  await run(node, 'FLUSHALL', 'FUNCTION FLUSH', ['FUNCTION', 'LOAD', olderLibrary], 'FT.CREATE older SCHEMA a TAG');
  for (const db of [1, 2, 3]) await run(node, `SELECT ${db}`, `DEBUG POPULATE 500 db${db}`);
  await run(node, 'SELECT 9', `SET ${pausedTag} probe`, 'SELECT 0', 'DEBUG PAUSE-WALKS 1');
  const tags = [pausedTag, otherTag, ''];
  return [...(await prepare(node, [...examples, ...standaloneExamples], tags)), ...(await prepare(node, last, tags))];
}

async function field(node: Node, name: string): Promise<string | undefined> {
  return parseInfo((await node.client.call('INFO')) as string).get(name);
}

async function untilField(node: Node, name: string, value: string): Promise<void> {
  await until(`${name} is ${value}`, async () => (await field(node, name)) === value);
}

/** A snapshot has begun once it retains a flushed database. The probe leaves the data as it was. */
async function untilBegun(node: Node): Promise<void> {
  await until('the snapshot has begun', async () => {
    await run(node, 'SELECT 9', 'MULTI', 'FLUSHDB', `SET ${pausedTag} probe`, 'EXEC', 'SELECT 0');
    return (await field(node, 'mem_not_counted_for_evict')) !== '0';
  });
}

async function writeAndResume(node: Node, writes: readonly (string | Word[])[]): Promise<void> {
  await run(node, ...writes);
  await run(node, 'DEBUG PAUSE-WALKS 0');
  await untilField(node, 'mem_not_counted_for_evict', '0');
}

function dataOf(node: Node): Promise<Reply[]> {
  return run(node, 'DEBUG DIGEST', 'FUNCTION LIST WITHCODE', 'FT._LIST');
}

async function savedDataOf(node: Node): Promise<Reply[]> {
  await untilField(node, 'rdb_bgsave_in_progress', '0');
  expect(await field(node, 'rdb_last_bgsave_status')).toBe('ok');
  copyFileSync(join(node.server.dir, 'dump.rdb'), join(reader.server.dir, 'dump.rdb'));
  await run(reader, 'DEBUG RELOAD NOSAVE');
  return await dataOf(reader);
}

test('every write command has an example', () => {
  const covered = new Set(
    [...examples, ...standaloneExamples, ...clusterExamples, ...flushExamples].flatMap((line) => {
      const [name, subcommand] = line.toLowerCase().split(' ');
      return [name, `${name}|${subcommand}`];
    }),
  );
  const names = fullNames.filter((_, id) => (flagsOf[id]! & mayWrite) !== 0);
  expect(names.filter((name) => !covered.has(name.toLowerCase()))).toEqual([]);
});

describe.each([
  ['all writes but FLUSHALL', []],
  ['all writes', flushExamples],
])('during %s', (_, last) => {
  test('BGSAVE saves the data of its moment', async () => {
    const writes = await fill(subject, last);
    const before = await dataOf(subject);
    await run(subject, 'BGSAVE');
    await untilBegun(subject);
    await writeAndResume(subject, writes);
    expect(await savedDataOf(subject)).toEqual(before);
  });

  test.each(['yes', 'no'])('the AOF is rewritten once, with aof-use-rdb-preamble %s', async (preamble) => {
    const writes = await fill(subject, last);
    const rewriteCount = Number(await field(subject, 'aof_rewrites'));
    await run(subject, `CONFIG SET aof-use-rdb-preamble ${preamble}`, 'BGREWRITEAOF');
    await untilBegun(subject);
    await writeAndResume(subject, writes);
    await untilField(subject, 'aof_rewrite_in_progress', '0');
    expect(await field(subject, 'aof_last_bgrewrite_status')).toBe('ok');
    expect(Number(await field(subject, 'aof_rewrites'))).toBe(rewriteCount + 1);
    const after = await dataOf(subject);
    await run(subject, 'DEBUG LOADAOF');
    expect(await dataOf(subject)).toEqual(after);
  });

  test('a replica needs one full sync', async () => {
    const writes = await fill(subject, last);
    const syncCount = Number(await field(subject, 'sync_full'));
    await run(reader, `REPLICAOF 127.0.0.1 ${subject.server.address.port}`);
    await untilBegun(subject);
    await writeAndResume(subject, writes);
    await run(subject, 'WAIT 1 0');
    expect(Number(await field(subject, 'sync_full'))).toBe(syncCount + 1);
    expect(await dataOf(reader)).toEqual(await dataOf(subject));
  });

  test.runIf(isLong || last.length === 0)('the archive gets the snapshot that has begun', async () => {
    const bucket = makeDirectoryBucket();
    const node = await start(2, bucket.config);
    await uploaded(node.server);
    const writes = await fill(node, last);
    await run(node, 'CONFIG SET archive-snapshot-interval 1s');
    await untilBegun(node);
    const [begunMs, logLength] = [Date.now(), node.server.log.length];
    await run(node, 'CONFIG SET archive-snapshot-interval 1h');
    await writeAndResume(node, writes);
    const logged = (): string | undefined => /has a snapshot of (\S+Z)/.exec(node.server.log.slice(logLength))?.[1];
    expect(Date.parse(await until('the snapshot is uploaded', logged))).toBeLessThanOrEqual(begunMs);
    await uploaded(node.server);
    await restoreTo(reader.server, bucket);
    expect(await dataOf(reader)).toEqual(await dataOf(node));
    await node.server.stop();
  });
});

test.each(['RELOAD NOSAVE', 'RELOAD NOSAVE NOFLUSH', 'LOADAOF'])('BGSAVE survives DEBUG %s', async (load) => {
  await run(subject, 'FLUSHALL', 'DEBUG POPULATE 200 key 20', 'SAVE');
  await run(subject, 'FLUSHALL', 'DEBUG POPULATE 100 key 30', 'DEBUG PAUSE-WALKS 1');
  const before = await dataOf(subject);
  await run(subject, 'BGSAVE');
  await writeAndResume(subject, [`DEBUG ${load}`]);
  expect(await savedDataOf(subject)).toEqual(before);
});

test('a slot migration and a BGSAVE beside it survive all writes of a cluster node but flushes', async () => {
  const cluster = await MixedCluster.start(['tessera', 'tessera'], {}, { shards: 2 });
  const [from, to] = cluster.members as [ClusterMember, ClusterMember];
  const [, busPort] = (await from.client.call('CONFIG', 'GET', 'cluster-port')) as string[];
  await run(from, 'CLUSTER ADDSLOTSRANGE 0 16382');
  await run(to, 'CLUSTER ADDSLOTS 16383', `CLUSTER MEET 127.0.0.1 ${from.port} ${busPort}`);
  await Promise.all([from.isUp(), to.isUp()]);
  const writes = await prepare(from, [...examples, ...clusterExamples], [pausedTag, otherTag]);
  await run(from, 'SET {460} "in slot 5"', 'DEBUG PAUSE-WALKS 1');
  const before = await dataOf(from);
  await run(from, 'BGSAVE');
  await beginMigration(from, to, 0, 100);
  await until('keys are copied', async () => (await jobs(from))[0]?.['state'] === 'snapshotting');
  await run(from, ...writes);
  const [digest] = await run(from, 'DEBUG DIGEST');
  await run(from, 'DEBUG PAUSE-WALKS 0');
  await whenIdle(from, to);
  expect(await jobs(from)).toMatchObject([{ state: 'success', message: '' }]);
  expect(await run(to, 'DEBUG DIGEST')).toEqual([digest]);
  expect(await savedDataOf(from)).toEqual(before);
  await cluster.stop();
});
