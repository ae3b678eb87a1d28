/** What `tessera restore` brings into a running server, and through a pipe. */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, beforeEach, expect, test } from 'vitest';
import { run, times } from '../move/support.ts';
import { isLong } from '../support/long-run.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { type Outcome, tessera, uploaded } from './support.ts';

const launcher = new URL('../../src/launch.sh', import.meta.url).pathname;
let url: string, keyFile: string, digest: unknown, target: Server, to: RespClient;

beforeAll(async () => {
  [url, keyFile] = [`file://${makeTempDir()}`, join(makeTempDir(), 'key')];
  writeFileSync(keyFile, 'ab'.repeat(32));
  const source = await startTessera({ shards: 1, config: { 'archive-url': url, 'archive-key-file': keyFile, 'archive-interval': '1' } });
  const from = await connect(source);
  await run(from, [
    'FT.CREATE cars SCHEMA t TEXT', 'FT.SYNUPDATE cars g car auto', 'FT.DICTADD brands acme', 'HSET doc t car',
    ['SET', 'large', randomBytes(15e5), 'EX', 5000], 'SELECT 2', ...times(300, (i) => ['SET', `page:${i}`, 'x'.repeat(1000)]),
  ]);
  digest = await from.call('DEBUG', 'DIGEST');
  await uploaded(source);
  await source.stop();
  target = await startTessera({ shards: 1, config: { 'proto-max-bulk-len': '1mb' } });
  to = await connect(target);
});

beforeEach(() => run(to, ['FLUSHALL', 'FT.DICTDEL brands acme']));

function restore(): Promise<Outcome> {
  return tessera('restore', url, '--archive-key-file', keyFile, '--into', `127.0.0.1:${target.address.port}`);
}

async function expectAll(): Promise<void> {
  const answers = await to.pipeline([['DEBUG', 'DIGEST'], ['FT.DICTDUMP', 'brands'], ['FT.SYNDUMP', 'cars']]);
  expect(answers).toEqual([digest, ['acme'], expect.arrayContaining(['auto'])]);
}

test('dictionaries, synonyms and a value above proto-max-bulk-len arrive', async () => {
  expect(await restore()).toMatchObject({ code: 0, text: expect.stringContaining('Restored 302 keys.') });
  await expectAll();
});

test.runIf(isLong)('- stands for standard input and output', async () => {
  const line = 'cat "$2" | sh "$0" restore "$1" --archive-key-file - --output - | cat > dump.rdb';
  expect((await promisify(execFile)('sh', ['-c', line, launcher, url, keyFile], { cwd: target.dir })).stderr).toContain('302 keys');
  await run(to, ['DEBUG RELOAD NOSAVE']);
  await expectAll();
});

test.runIf(isLong)('a target that evicts makes it fail, and a large value does not replace a key unasked', async () => {
  await to.call('CONFIG', 'SET', 'value-compression', 'no');
  await run(to, ['SET large own', ['CONFIG', 'SET', 'database-maxmemory', '2 100kb allkeys-lru']]);
  expect(await restore()).toMatchObject({ code: 1, text: expect.stringContaining('has evicted') });
  expect(await to.pipeline([['GET', 'large'], ['DBSIZE']])).toEqual(['own', 2]);
});
