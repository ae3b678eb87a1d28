/** Archives of earlier releases are restored whole. write-archive.ts records them. */
import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { describeData } from './describe-data.ts';

const samples = readdirSync(import.meta.dirname).filter((name) => /^archive-\d+$/.test(name));

test.each(samples.flatMap((sample) => [[sample, 'plain'], [sample, 'encrypted']]))('%s is restored: %s', async (sample, kind) => {
  const [folder, copy] = [join(import.meta.dirname, sample), makeTempDir('archive')];
  cpSync(join(folder, kind), copy, { recursive: true });
  const config = { 'archive-url': `file://${copy}`, 'archive-key-file': kind === 'plain' ? '' : join(folder, 'key'), 'archive-restore-if-empty': 'yes' };
  const server = await startTessera({ shards: 1, config });
  expect(await describeData(await connect(server))).toBe(readFileSync(join(folder, `${kind}.txt`), 'utf8'));
  await server.kill();
});
