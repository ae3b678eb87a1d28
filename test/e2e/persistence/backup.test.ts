/** BACKUP: what redis-server and another node make of the files, what they have, and what is left when there are none. */
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { refusalOf } from '../../group/members.ts';
import { basePart, incrementPart } from '../../formats/dataset.ts';
import { isLong, longOnly } from '../../support/long-run.ts';
import { hasRedis } from '../../support/redis-binary.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startRedis, startTessera, type StartOptions } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { runProgram } from '../../support/cluster-command.ts';

/** Hashes with fields that expire are not for redis-server 7.0. */
const dataset = [...basePart].filter(([name]) => name !== 'HPEXPIREAT' && name !== 'HPEXPIRE');
const changes = incrementPart.filter(([name]) => name !== 'HPEXPIREAT' && name !== 'HPEXPIRE');

const servers = [startTessera, ...(hasRedis() ? [startRedis] : [])];
const running: Server[] = [];
afterEach(async () => void (await Promise.all(running.splice(0).map((server) => server.kill()))));

async function use<T>(options: StartOptions, action: (client: RespClient, server: Server) => Promise<T>, start = startTessera): Promise<T> {
  const server = await start(options);
  running.push(server);
  const client = await connect(server, 'tcp', 60_000);
  try {
    return await action(client, server);
  } finally {
    client.close();
  }
}

async function statusOf(client: RespClient): Promise<Record<string, unknown>> {
  const words = await client.call('BACKUP', 'STATUS') as unknown[];
  return Object.fromEntries(words.flatMap((word, i) => (i % 2 === 0 ? [[word, words[i + 1]]] : [])));
}

async function snapshotTaken(client: RespClient): Promise<void> {
  await until('the snapshot is taken', async () => (await statusOf(client))['state'] === 'incrementing', 60_000);
}

/** Makes a data directory with the files of a sealed backup, and returns its path. */
function restored(paths: readonly string[]): string {
  const dir = makeTempDir('restored');
  mkdirSync(join(dir, 'appendonlydir'));
  for (const path of paths) cpSync(path, join(dir, 'appendonlydir', basename(path)));
  return dir;
}

test.each<[string, number]>([...longOnly<[string, number]>(['no', 1]), ['yes', 3]])('has the data of the moment of SEAL, for any server (appendonly %s, %i shards)', async (appendonly, shards) => {
  const dir = makeTempDir('backup');
  const { paths, digest } = await use({ dir, shards, config: { appendonly } }, async (client) => {
    await client.pipeline(dataset);
    expect(await statusOf(client)).toEqual({ state: 'idle', error: '', start_time: 0, end_time: 0 });
    expect(await client.call('BACKUP', 'START')).toBe('OK');
    await snapshotTaken(client);
    const [base] = await client.call('BACKUP', 'LIST') as string[];
    expect(base).toBe(join(dir, 'backupdir/appendonly.aof.1.base.rdb'));
    expect(String(await client.call('INFO', 'persistence'))).toContain('\r\nbackup_in_progress:1\r\n');
    await client.pipeline([['SELECT', '3'], ['MULTI'], ['SET', 'in a transaction', '1'], ['INCR', 'in a transaction'], ['EXEC'], ...changes]);
    const [before, sealed] = await client.pipeline([['DEBUG', 'DIGEST'], ['BACKUP', 'SEAL'], ['SET', 'too late', '1']]);
    expect(sealed).toBe('OK');
    return { paths: await client.call('BACKUP', 'LIST') as string[], digest: before };
  });
  expect(paths.map((path) => basename(path))).toEqual(['appendonly.aof.1.base.rdb', 'appendonly.aof.1.incr.aof', 'appendonly.aof.manifest']);
  for (const start of servers) expect(await use({ dir: restored(paths), config: { appendonly: 'yes' } }, async (client) => await client.call('DEBUG', 'DIGEST'), start)).toBe(digest);
  writeFileSync(paths[1]!, readFileSync(paths[1]!, 'latin1').replace('in a transaction', 'on a transaction'), 'latin1');
  expect(await refusalOf({ dir: restored(paths), config: { appendonly: 'yes' } })).toContain('appendonly.aof.1.incr.aof is damaged');
});

test.runIf(isLong)('goes from state to state, refuses what does not fit, and leaves files of others alone', async () => {
  const dir = makeTempDir('backup');
  const directory = join(dir, 'backupdir');
  await use({ dir }, async (client) => {
    const raw = async (word: string): Promise<string> => String(await client.callRaw('BACKUP', word));
    expect(await raw('SEAL')).toBe('-ERR No backup ready to seal (must be in the incrementing state)\r\n');
    expect(await raw('ABORT')).toBe('-ERR No backup in progress\r\n');
    expect(await raw('CLEANUP')).toBe('+OK\r\n');
    mkdirSync(directory);
    writeFileSync(join(directory, 'mine'), '');
    expect(await raw('START')).toBe('-ERR Backup directory backupdir is not empty, CLEANUP it first\r\n');
    await client.call('BACKUP', 'CLEANUP');
    expect(readdirSync(directory)).toEqual(['mine']);
    await client.call('CONFIG', 'SET', 'save', '');
  });
  await use({ dir: makeTempDir('backup') }, async (client) => {
    const raw = async (word: string): Promise<string> => String(await client.callRaw('BACKUP', word));
    expect(await raw('START')).toBe('+OK\r\n');
    expect(await raw('START')).toBe('-ERR A backup is already in progress, ABORT it first\r\n');
    expect(await raw('CLEANUP')).toBe('-ERR Backup is in progress\r\n');
    expect(await raw('ABORT')).toBe('+OK\r\n');
    expect(await statusOf(client)).toMatchObject({ state: 'failed', error: 'aborted by user', end_time: 0 });
    expect(await raw('START')).toBe('+OK\r\n');
    await snapshotTaken(client);
    expect(await raw('SEAL')).toBe('+OK\r\n');
    expect(await raw('START')).toBe('-ERR A sealed backup exists, CLEANUP it first\r\n');
    const [base] = await client.call('BACKUP', 'LIST') as string[];
    await client.call('CONFIG', 'SET', 'backup-sealed-ttl', '1');
    await until('it is removed', async () => (await statusOf(client))['state'] === 'idle', 20_000);
    expect(readdirSync(join(base!, '..'))).toEqual([]);
    expect(await client.call('BACKUP', 'LIST')).toEqual([]);
    // Once the stream has ended, writes cost no more than before.
    await until('the stream has ended', async () => String(await client.call('INFO', 'replication')).includes('repl_backlog_active:0'), 20_000);
  });
});

test.runIf(isLong)('survives a FLUSHALL, and is the primary\'s data on a replica', async () => {
  await use({ shards: 2 }, async (primary, { address }) => {
    await primary.call('DEBUG', 'POPULATE', '100000', 'key', '50');
    const { paths, digest } = await use({ shards: 3, config: { replicaof: `127.0.0.1 ${address.port}` } }, async (replica) => {
      await until('the replica has the data', async () => await replica.call('DBSIZE') === 100_000, 60_000);
      await replica.call('BACKUP', 'START');
      await primary.pipeline([['FLUSHALL'], ...dataset, ['SELECT', '5'], ['SET', 'a', 'b'], ['WAIT', '1', '0']]);
      await snapshotTaken(replica);
      await primary.pipeline([['SET', 'c', 'd'], ...changes, ['WAIT', '1', '0']]);
      const [before, sealed] = await replica.pipeline([['DEBUG', 'DIGEST'], ['BACKUP', 'SEAL']]);
      expect(sealed).toBe('OK');
      return { digest: before, paths: await replica.call('BACKUP', 'LIST') as string[] };
    });
    await use({ dir: restored(paths), config: { appendonly: 'yes' } }, async (client, server) => {
      expect(await client.call('DEBUG', 'DIGEST')).toBe(digest);
      expect(server.log).not.toContain('answers with an error');
    });
  });
});

test.runIf(isLong)('tessera backup fetches a snapshot, which takes the place of an earlier one only when it is whole', async () => {
  const dir = makeTempDir('fetched');
  const path = join(dir, 'dump.rdb');
  const digest = await use({ shards: 2, config: { requirepass: 'open sesame' } }, async (client, { address }) => {
    await client.pipeline([['AUTH', 'open sesame'], ...dataset]);
    const node = `127.0.0.1:${address.port}`;
    writeFileSync(path, 'earlier');
    expect(await runProgram(['backup', node, path])).toEqual({ code: 1, output: '', errors: 'tessera backup: it wants a password (--pass, or REDISCLI_AUTH)\n' });
    expect(readFileSync(path, 'latin1')).toBe('earlier');
    expect(await runProgram(['backup', node, path, '--pass', 'open sesame'])).toMatchObject({ code: 0, errors: '' });
    expect(await runProgram(['backup', node])).toMatchObject({ code: 2 });
    return await client.call('DEBUG', 'DIGEST');
  });
  expect(readdirSync(dir)).toEqual(['dump.rdb']);
  for (const start of servers) expect(await use({ dir }, async (client) => await client.call('DEBUG', 'DIGEST'), start)).toBe(digest);
});
