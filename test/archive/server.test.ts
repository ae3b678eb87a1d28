/** One server and its archive. */
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { beforeAll, expect, test } from 'vitest';
import { ask, nameOf, refusalOf } from '../group/members.ts';
import { isLong } from '../support/long-run.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { type Bucket, bucketName, hasS3, makeBucket, makeDirectoryBucket, openProxy, testKeys } from './buckets.ts';
import { digestOf, infoOf, inState, momentNow, restoreTo, tessera, uploaded } from './support.ts';

let reader: Server;

beforeAll(async () => { reader = await startTessera({ shards: 1 }); });

const start = (bucket: Bucket, config: Record<string, string> = {}, dir?: string): Promise<Server> =>
  startTessera({ shards: 2, config: { ...bucket.config, ...config }, ...(dir === undefined ? {} : { dir }) });

function makeKeyFile(): string {
  const path = join(makeTempDir('key'), 'key');
  writeFileSync(path, `${randomBytes(32).toString('hex')}\n`);
  return path;
}

async function spansOf(bucket: Bucket): Promise<{ from: string; to: string; snapshots: number }[]> {
  return JSON.parse((await tessera('archive', 'list', ...bucket.words, '--json')).text).lines[0].spans;
}

test('the moment before a FLUSHALL comes back, with functions, indexes and expiry times, and a lost disk heals', async () => {
  const [bucket, keyFile] = [await makeBucket(), makeKeyFile()];
  const words = [...bucket.words, '--archive-key-file', keyFile];
  const server = await start(bucket, { 'archive-key-file': keyFile });
  await uploaded(server);
  const client = await connect(server);
  await client.pipeline([
    ['FUNCTION', 'LOAD', "#!lua name=shop\nredis.register_function('one', function() return 1 end)"], ['FT.CREATE', 'carts', 'PREFIX', 1, 'cart:', 'SCHEMA', 'item', 'TAG'],
    ['HSET', 'cart:1', 'item', 'tea'], ['HSET', 'cart:2', 'item', 'jam'], ['SET', 'lasting', 1, 'EX', 1000], ['SELECT', 3], ['MULTI'], ['INCR', 'a'], ['RPUSH', 'b', 'x'], ['EXEC'],
  ]);
  const digest = await digestOf(server);
  await client.call('SET', 'brief', 1, 'PX', 3000);
  const moment = await momentNow();
  await client.pipeline([['FLUSHALL'], ['SET', 'later', 1]]);
  await delay(3000);
  await uploaded(server);
  expect(JSON.stringify([await ask(server, 'INFO'), await ask(server, 'CONFIG', 'GET', '*'), server.log])).not.toContain(testKeys.AWS_SECRET_ACCESS_KEY);
  await server.kill();

  expect(await restoreTo(reader, { words }, '--at', moment)).toContain('6 keys, 1 function library, 1 index. 1 key has expired since.');
  await expect.poll(() => digestOf(reader)).toBe(digest);
  expect(await ask(reader, 'FCALL', 'one', 0)).toBe(1);
  expect(await ask(reader, 'FT._LIST')).toEqual(['carts']);

  const healed = await start(bucket, { 'archive-key-file': keyFile, 'archive-restore-if-empty': 'yes', appendonly: 'yes' });
  expect(await ask(healed, 'INFO', 'keyspace')).toMatch(/^# Keyspace\r\ndb3:keys=1,/);
  await ask(healed, 'HSET', 'cart:1', 'item', 'new');
  expect((await tessera('restore', ...words, '--at', moment, '--match', 'cart:*', '--into', nameOf(healed))).text).toContain('Restored 1 key; 1 that the target has already stay');
  expect([await ask(healed, 'HGET', 'cart:1', 'item'), await ask(healed, 'HGET', 'cart:2', 'item'), await ask(healed, 'DBSIZE')]).toEqual(['new', 'jam', 2]);
  await uploaded(healed);
  expect(healed.log).toContain('goes on from');
  await healed.stop();
});

test.runIf(isLong)('an empty server leaves the archive alone until it is released, and a standby takes over with one command', async () => {
  const bucket = await makeBucket();
  const first = await start(bucket);
  await ask(first, 'SET', 'a', 1);
  await uploaded(first);
  const [empty, standby] = await Promise.all([start(bucket), start(bucket, { 'archive-standby': 'yes' })]);
  expect((await inState(empty, 'refused')).get('archive_error')).toContain('this server began without data');
  await until('the standby has the key', async () => await ask(standby, 'GET', 'a') === '1');
  expect(JSON.stringify(await ask(standby, 'SET', 'a', 2))).toContain('READONLY');
  await ask(first, 'INCR', 'a');
  await first.stop();
  expect(await ask(standby, 'REPLICAOF', 'NO', 'ONE')).toBe('OK');
  expect(await ask(standby, 'INCR', 'a')).toBe(3);
  await uploaded(standby);
  expect(standby.log).toContain('goes on from');
  await standby.stop();
  expect((await infoOf(empty)).get('archive_state')).toBe('refused');
  expect((await tessera('archive', 'release', ...bucket.words)).code).toBe(0);
  await uploaded(empty);
  await empty.kill();
});

test.runIf(isLong)('--dry-run changes nothing, --replace overwrites, and a value larger than an object is whole', async () => {
  const bucket = await makeBucket();
  const server = await start(bucket);
  await uploaded(server);
  await ask(server, 'MSET', 'small', 'old', 'large', randomBytes(40 * 2 ** 20));
  const digest = await digestOf(server);
  await uploaded(server);
  await ask(reader, 'FLUSHALL');
  await ask(reader, 'SET', 'small', 'new');
  const into = (...words: string[]) => tessera('restore', ...bucket.words, '--into', nameOf(reader), '--replace', ...words);
  expect((await into('--dry-run')).text).toContain('1 key would be added, and 1 overwritten');
  expect(await ask(reader, 'MGET', 'small', 'large')).toEqual(['new', null]);
  expect((await into()).text).toContain('Restored 2 keys.');
  expect(await digestOf(reader)).toBe(digest);
  await server.kill();
});

test.runIf(isLong)('a restart in order goes on without a snapshot, and one after a crash with a gap', async () => {
  const bucket = await makeBucket();
  const config = { appendonly: 'yes' };
  let server = await start(bucket, config);
  await ask(server, 'INCR', 'n');
  await uploaded(server);
  await ask(server, 'INCR', 'n');
  await server.stop();
  server = await start(bucket, config, server.dir);
  await ask(server, 'INCR', 'n');
  await uploaded(server);
  expect(await spansOf(bucket)).toMatchObject([{ snapshots: 1 }]);
  await server.kill();
  const inGap = await momentNow();
  server = await start(bucket, config, server.dir);
  await uploaded(server);
  await expect(restoreTo(reader, bucket, '--at', inGap)).rejects.toThrow('is in a gap');
  await restoreTo(reader, bucket);
  expect(await ask(reader, 'GET', 'n')).toBe('3');
  await server.kill();
});

test.runIf(isLong)('a short outage leaves no gap, a long one bounded memory and a gap, and nothing is uploaded while idle', async () => {
  const bucket = await makeBucket();
  const server = await start(bucket, { 'archive-buffer-size': '1mb', 'repl-ping-replica-period': '1' });
  await uploaded(server);
  bucket.setDown(true);
  await ask(server, 'SET', 'during', 1);
  await inState(server, 'failing');
  bucket.setDown(false);
  await uploaded(server);
  bucket.setDown(true);
  for (let i = 0; i < 30; i++) expect(await ask(server, 'SET', `large${i % 3}`, randomBytes(2 ** 20))).toBe('OK');
  await inState(server, 'failing');
  expect(Number((await infoOf(server)).get('repl_backlog_histlen'))).toBeLessThan(4 * 2 ** 20);
  bucket.setDown(false);
  await uploaded(server);
  expect(await spansOf(bucket)).toHaveLength(2);
  await restoreTo(reader, bucket, '--at', (await spansOf(bucket))[0]!.to);
  expect(await ask(reader, 'KEYS', '*')).toEqual(['during']);
  await restoreTo(reader, bucket);
  expect(await digestOf(reader)).toBe(await digestOf(server));

  const replica = await startTessera({ shards: 1, config: { replicaof: nameOf(server).replace(':', ' ') } });
  const before = await infoOf(server);
  await until('three pings have passed', async () => Number((await infoOf(server)).get('archive_waiting_bytes')) >= 3 * 14);
  expect((await infoOf(server)).get('archive_uploaded_bytes')).toBe(before.get('archive_uploaded_bytes'));
  await Promise.all([server.kill(), replica.kill()]);
});

test.runIf(isLong && hasS3).each([['honors', undefined], ['ignores', 200], ['refuses', 501]])('a bucket that %s If-None-Match takes an archive', async (kind, status) => {
  const proxy = await openProxy();
  proxy.fault = ({ headers }) => ('if-none-match' in headers ? status : undefined);
  const server = await startTessera({ shards: 1, config: { 'archive-url': `s3://${bucketName}/${kind}`, 'archive-endpoint': proxy.endpoint } });
  await uploaded(server);
  expect([proxy.requests.some(({ url }) => url!.endsWith('.claim')), server.log.includes('does not honor')]).toEqual([status === undefined, status !== undefined]);
  await server.kill();
});

test.runIf(isLong)('retention keeps the promised moments, and what is not its own', async () => {
  const bucket = makeDirectoryBucket();
  const server = await start(bucket, { 'archive-retention': '4s', 'archive-snapshot-interval': '1s' });
  await uploaded(server);
  const [first] = readdirSync(join(bucket.directory, 'snapshots'));
  writeFileSync(join(bucket.directory, 'snapshots', 'main-0-notes.txt'), 'ours');
  await until('the first snapshot is deleted', async () => await ask(server, 'INCR', 'n') && !readdirSync(join(bucket.directory, 'snapshots')).includes(first!));
  await server.stop();
  expect(Date.now() - Date.parse((await spansOf(bucket))[0]!.from)).toBeGreaterThan(4000);
  expect(readdirSync(join(bucket.directory, 'snapshots'))).toContain('main-0-notes.txt');
  expect(await tessera('archive', 'verify', bucket.url)).toMatchObject({ code: 0 });
});

test.runIf(isLong)('a standby that has loaded nothing is promoted only once it has', async () => {
  const bucket = makeDirectoryBucket();
  const server = await start(bucket);
  await ask(server, 'SET', 'a', 1);
  await uploaded(server);
  await server.stop();
  bucket.setDown(true);
  const standby = await start(bucket, { 'archive-standby': 'yes' });
  await inState(standby, 'failing');
  expect(JSON.stringify(await ask(standby, 'REPLICAOF', 'NO', 'ONE'))).toContain('has not loaded the archive (there is no directory');
  expect(await ask(standby, 'CONFIG', 'GET', 'archive-standby')).toEqual(['archive-standby', 'yes']);
  bucket.setDown(false);
  await until('it has loaded the archive', async () => await ask(standby, 'GET', 'a') === '1');
  bucket.setDown(true);
  await inState(standby, 'failing');
  expect([await ask(standby, 'REPLICAOF', 'NO', 'ONE'), await ask(standby, 'INCR', 'a')]).toEqual(['OK', 2]);
  await standby.kill();
});

test.runIf(isLong)('each damaged, cut or missing object is named, and so is a wrong key', async () => {
  const [bucket, keyFile] = [makeDirectoryBucket(), makeKeyFile()];
  const words = [bucket.url, '--archive-key-file', keyFile];
  const server = await start(bucket, { 'archive-key-file': keyFile });
  for (let i = 0; i < 3; i++) await uploaded(server).then(() => ask(server, 'INCR', 'n'));
  await server.stop();
  for (const folder of ['terms', 'snapshots', 'parts', 'changes']) {
    const name = `${folder}/${readdirSync(join(bucket.directory, folder)).toSorted()[0]}`;
    const path = join(bucket.directory, name);
    const whole = readFileSync(path);
    // A heartbeat stands in for a term that is missing.
    for (const harmed of [whole.with(100, whole[100]! ^ 1), whole.subarray(0, -1), ...(folder === 'terms' ? [] : [undefined])]) {
      if (harmed === undefined) rmSync(path);
      else writeFileSync(path, harmed);
      const named = new RegExp(`${name.slice(0, folder.length + 23)}.* is ${harmed === undefined ? 'missing' : 'damaged or cut'}`);
      await expect(restoreTo(reader, { words })).rejects.toThrow(named);
      expect(await tessera('archive', 'verify', ...words)).toEqual({ code: 1, text: expect.stringMatching(named) });
    }
    writeFileSync(path, whole);
  }
  await expect(restoreTo(reader, bucket, '--archive-key-file', makeKeyFile())).rejects.toThrow('was encrypted with another key');
  expect(await refusalOf({ config: { ...bucket.config, 'archive-restore-if-empty': 'yes' } })).toContain('is encrypted, and no key file is given');
  await restoreTo(reader, { words });
  expect(await ask(reader, 'GET', 'n')).toBe('3');
  rmSync(join(bucket.directory, 'changes', readdirSync(join(bucket.directory, 'changes')).toSorted()[0]!));
  expect(await tessera('archive', 'list', ...words)).toEqual({ code: 1, text: expect.stringMatching(/NOT WHOLE: the object changes.* is missing/) });
});
