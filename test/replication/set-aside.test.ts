/** A replica saves its data aside before it takes that of a history which it does not share. */
import { mkdirSync, readdirSync, readFileSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { healthOf } from '../../src/health/health.ts';
import { reasonToStay } from '../../src/health/reason-to-stay.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

const config = { 'repl-diskless-sync-delay': '0', 'repl-backlog-size': '16384', rdbcompression: 'no', save: '' };

let primary: Server;
let replica: Server;
let writer: RespClient;
let reader: RespClient;

beforeAll(async () => {
  primary = await startTessera({ shards: 1, config });
  replica = await startTessera({ shards: 2, config: { ...config, replicaof: `127.0.0.1 ${primary.address.port}` } });
  [writer, reader] = [await connect(primary), await connect(replica)];
});

const syncCount = (): number => replica.log.split('Finished with success').length - 1;

/** Returns the letter of the value that each saved file has, oldest first. */
function savedValues(): string[] {
  const names = readdirSync(replica.dir).filter((name) => name.startsWith('replaced-'));
  return names.toSorted().map((name) => /([A-Z])\1{99}/.exec(readFileSync(join(replica.dir, name), 'latin1'))![1]!);
}

async function write(letter: string, length = 100): Promise<void> {
  await writer.call('SET', 'key', letter.repeat(length));
  await until('the replica has it', async () =>
    String(await reader.callRaw('GETRANGE', 'key', 0, 0)).includes(`\n${letter}`),
  );
}

async function restartEmpty(): Promise<void> {
  await primary.kill();
  primary = await startTessera({ shards: 1, config, port: primary.address.port });
  writer = await connect(primary);
}

async function synced(cause: () => Promise<unknown>): Promise<void> {
  const count = syncCount();
  await cause();
  await until('a full sync has ended', () => syncCount() > count);
}

test('nothing is saved by an empty replica, nor by one that has only fallen behind', async () => {
  await write('A');
  await synced(async () => {
    // Otherwise it may be back before the write has arrived.
    process.kill(replica.pid, 'SIGSTOP');
    await writer.pipeline([
      ['CLIENT', 'KILL', 'TYPE', 'replica'],
      ['SET', 'key', 'B'.repeat(4_000_000)],
      ['DEL', 'key'],
    ]);
    process.kill(replica.pid, 'SIGCONT');
  });
  expect(savedValues()).toEqual([]);
});

test('a primary that comes back empty is copied only once the data is saved', async () => {
  await write('C', 100_000);
  const obstacle = join(replica.dir, `temp-${replica.pid}.replaced.rdb`);
  mkdirSync(obstacle);
  await restartEmpty();
  await until('the file cannot be written', () => replica.log.includes('cannot be kept in'));
  expect(await reader.call('DBSIZE')).toBe(1);
  const facts = async () => ({ info: String(await reader.call('INFO', 'everything')) });
  expect(healthOf(await facts()).problems.map(({ code }) => code)).toContain('replaced-data-unsaved');
  expect(reasonToStay(await facts())).toContain('cannot be saved aside');
  await synced(async () => rmdirSync(obstacle));
  expect([await reader.call('DBSIZE'), savedValues()]).toEqual([0, ['C']]);
  expect(reasonToStay(await facts())).toBe('');
});

test('later files take the place of earlier ones, but not of one with much more data', async () => {
  for (const letter of 'DEF') {
    await reader.call('REPLICAOF', 'NO', 'ONE');
    await reader.call('SET', 'key', letter.repeat(100));
    await synced(() => reader.call('REPLICAOF', '127.0.0.1', primary.address.port));
  }
  expect(savedValues()).toEqual(['C', 'E', 'F']);
});

test('data that was loaded by a sync whose AOF rewrite failed is saved too, and only if it is at risk', async () => {
  await reader.call('CONFIG', 'SET', 'appendonly', 'yes');
  const persistence = async () => String(await reader.call('INFO', 'persistence'));
  await until('the AOF is written', async () => /in_progress:0\s+aof_rewrite_scheduled:0/.test(await persistence()));
  const isLinked = async () => String(await reader.call('INFO', 'replication')).includes('master_link_status:up');
  // The rewrite that fails removes this with its other leftovers.
  const obstacle = join(replica.dir, 'appendonlydir', 'temp-tessera.layout');
  const other = await startTessera({ shards: 1, config });
  await (await connect(other)).call('SET', 'key', 'H'.repeat(100));
  const failAt = async (server: Server) => {
    const failureCount = () => replica.log.split(`${server.address.port} ended`).length;
    const count = failureCount();
    mkdirSync(obstacle);
    await reader.call('REPLICAOF', '127.0.0.1', server.address.port);
    await until('the sync has failed', () => failureCount() > count);
  };
  await write('G');
  await failAt(other);
  expect([await reader.call('GETRANGE', 'key', 0, 0), savedValues().at(-1)]).toEqual(['H', 'G']);
  await reader.call('REPLICAOF', '127.0.0.1', primary.address.port);
  await write('G');
  await until('the sync has ended', isLinked);
  expect(savedValues().slice(-2)).toEqual(['G', 'H']);

  await synced(() => failAt(other));
  expect(savedValues().slice(-2)).toEqual(['H', 'G']);
});
