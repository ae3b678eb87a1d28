/** Archives of earlier releases are restored whole. write-archive.ts records them. */
import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Catalog } from '../../src/archive/catalog.ts';
import { FileStore } from '../../src/archive/file-store.ts';
import { vaultOn } from '../../src/archive/open-vault.ts';
import { deleteEndedLines } from '../../src/archive/retention.ts';
import { readOwnership } from '../../src/server/archive/owner-file.ts';
import { uploaded } from '../archive/support.ts';
import { halfOf } from '../support/long-run.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { describeData } from './describe-data.ts';

const samples = readdirSync(import.meta.dirname).filter((name) => /^archive-\d+$/.test(name));

const cases = samples.flatMap((sample, i) => halfOf(['plain', 'encrypted'], i).map((kind) => [sample, kind]));

test.each(cases)('%s is restored and goes on: %s', async (sample, kind) => {
  const [folder, copy] = [join(import.meta.dirname, sample), makeTempDir('archive')];
  cpSync(join(folder, kind), copy, { recursive: true });
  const config = { 'archive-url': `file://${copy}`, 'archive-key-file': kind === 'plain' ? '' : join(folder, 'key'), 'archive-restore-if-empty': 'yes' };
  const server = await startTessera({ shards: 1, config });
  expect(await describeData(await connect(server))).toBe(readFileSync(join(folder, `${kind}.txt`), 'utf8'));
  await uploaded(server);
  await server.kill();
});

test.each([
  ['plain', []], ['flags', ['new-aof', 'promoted', 'forked']], ['place', ['new-aof', 'at-5f0c1d9e2b7a4863']],
])('what a directory remembers of its archive is read: %s', (kind, flags) => {
  expect(readOwnership(join(import.meta.dirname, 'archive-owners', kind))).toEqual({ data: 'whole', terms: ['main-00000002-19fae89b'], flags });
});

function openLeftovers(): Catalog {
  const copy = makeTempDir('archive');
  cpSync(join(import.meta.dirname, 'archive-leftovers'), copy, { recursive: true });
  return new Catalog(vaultOn(new FileStore(copy), undefined));
}

test('a claim without its term wins over a later server, which writes that term', async () => {
  const catalog = openLeftovers();
  const header = { startMs: 2, server: 'b:6379', owner: '', epoch: 0, historyIds: [], databases: 16, intervalMs: 5000 };
  // A directory refuses no second object by itself, as a bucket does.
  const exclusive = new Catalog({ ...catalog.vault, putIfNew: async (name) => (await catalog.vault.list({ prefix: name })).length === 0 });
  expect(await exclusive.beginTerm('main-00000001-bbbbbbbb', header, true)).toBe(false);
  expect((await catalog.line('main')).terms).toMatchObject([{ id: 'main-00000001-aaaaaaaa', server: 'a:6379', historyIds: ['1'.repeat(40)] }]);
});

test('a line whose removal was interrupted does not count, and is deleted', async () => {
  const [catalog, line] = [openLeftovers(), 'b'.repeat(40)];
  expect((await catalog.line(line)).terms).toEqual([]);
  expect(await deleteEndedLines(catalog, ['main'], 0)).toEqual([line]);
  expect(await catalog.termIds(line)).toEqual([]);
});
