/** `tessera archive history`, and the command that it prints. */
import { execFile } from 'node:child_process';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import type { History } from '../../src/cli/archive/history.ts';
import { KeyChanges } from '../../src/cli/archive/key-changes.ts';
import { ask } from '../group/members.ts';
import { run } from '../move/support.ts';
import { isLong } from '../support/long-run.ts';
import { encodeCommand } from '../support/resp-client.ts';
import { connect } from '../support/start-server.ts';
import { makeDirectoryBucket } from './buckets.ts';
import { momentNow, startCluster, startWith, tessera, uploaded } from './support.ts';

const launcher = new URL('../../src/launch.sh', import.meta.url).pathname;

async function changesOf(...words: string[]): Promise<string[]> {
  const { changes } = JSON.parse((await tessera('archive', 'history', ...words, '--json')).text) as History;
  return changes.map(({ kind, command }) => `${kind} ${command}`);
}

test('it lists the changes of one key across a restart, and its command brings that key back', async () => {
  const [bucket, key] = [makeDirectoryBucket(), "it's*é\x1F"];
  const first = await startWith(bucket, { appendonly: 'yes' });
  await uploaded(first);
  await run(await connect(first), [
    ['SET', key, 'a'], ['SET', 'other', key], ['EXPIRE', key, 9999], ['RENAME', key, 'moved'], 'FLUSHALL', 'SELECT 3', ['SADD', key, 'm'], 'FLUSHDB',
  ]);
  await first.stop();
  const server = await startWith(bucket, { appendonly: 'yes' }, first.dir);
  await uploaded(server);
  await ask(server, 'EVAL', "redis.call('HSET', ARGV[1], 'f', 'kept') redis.call('SET', ARGV[2], 1)", 0, key, "it's no é");
  const since = await momentNow();
  await ask(server, 'FLUSHDB');
  await uploaded(server);
  expect(await changesOf(...bucket.words, key))
    .toEqual(['written SET', 'expiry PEXPIREAT', expect.stringMatching(/^deleted/), 'written HSET', 'flushed FLUSHDB']);

  const { text } = await tessera('archive', 'history', ...bucket.words, "it's*é\\x1f", '--since', since);
  expect(text).not.toContain('HSET');
  const words = /^ {2}tessera (restore .*)HOST:PORT$/m.exec(text)![1]!;
  await promisify(execFile)('sh', ['-c', `sh ${launcher} ${words}127.0.0.1:${server.address.port}`]);
  expect([await ask(server, 'HGET', key, 'f'), await ask(server, 'DBSIZE')]).toEqual(['kept', 1]);
  const into = ['restore', ...bucket.words, '--at', since, '--into', `127.0.0.1:${server.address.port}`];
  for (const [pattern, code, said] of [['none', 1, 'no key of that moment'], ['*\\x1f', 0, '1 that the target has already']] as const) {
    expect(await tessera(...into, '--match', pattern)).toEqual({ code, text: expect.stringContaining(said) });
  }
  expect(await changesOf(...bucket.words, '"other"')).toEqual(['written SET', 'flushed FLUSHALL']);

  await server.stop();
  const folder = join(bucket.directory, 'changes');
  for (const name of readdirSync(folder).toSorted().slice(0, -1)) rmSync(join(folder, name));
  expect(await tessera('archive', 'history', ...bucket.words, key)).toMatchObject({ code: 1, text: expect.stringContaining('missing') });
});

test.each([
  ['COPY a k REPLACE', ['written 0']], ['COPY k k DB 2 REPLACE', ['written 2']], ['COPY k a REPLACE', []],
  ['MOVE k 2', ['deleted 0', 'written 2']], ['RENAME a k', ['written 0']],
])('%s is listed in the database where it changes the key', (command, expected) => {
  const changes = new KeyChanges('k');
  changes.read(encodeCommand(command.split(' ')));
  expect(changes.take().map(({ kind, db }) => `${kind} ${db}`)).toEqual(expected);
});

test.runIf(isLong)('in a cluster only the flushes of the key\'s own shard count, and writes hide no removal', async () => {
  const bucket = makeDirectoryBucket();
  const [other, owner] = await startCluster(2, bucket.config);
  await Promise.all([uploaded(other!), uploaded(owner!)]);
  await run(await connect(owner!), ['SET a 1', 'DEL a', 'SET a 2', 'APPEND a 3']);
  await ask(other!, 'FLUSHALL');
  await Promise.all([uploaded(other!), uploaded(owner!)]);
  expect(await changesOf(...bucket.words, 'a', '--limit', '1')).toEqual(['deleted DEL', 'written APPEND']);
});
