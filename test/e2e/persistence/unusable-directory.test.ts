/** A start that cannot use its data directory ends with one sentence that says what is wrong, where, and what to do. */
import { cpSync, renameSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

const recorded = join(import.meta.dirname, '../../formats/format-1/shards-3');

test.each([
  ['directories of shards that were exchanged', (generation: string) => {
    for (const [from, to] of [['shard-0', 'x'], ['shard-1', 'shard-0'], ['x', 'shard-1']]) renameSync(join(generation, from!), join(generation, to!));
  }, {}, /shard-\d\/appendonly\.aof\.1\.incr\.aof at byte \d+: a transaction has no part for shard \d, in whose directory the file lies\. If directories of shards were exchanged, exchange them again/],
  ['a base that was cut off', (generation: string) => truncateSync(join(generation, 'shard-1/appendonly.aof.1.base.aof'), 1000), {},
    /shard-1\/appendonly\.aof\.1\.base\.aof ends inside a command, and more files follow it/],
  ['more databases than there are', () => {}, { databases: '2' }, /The append only files use database \d+, and there are only 2: set databases to \d+ or more/],
])('%s', async (_, spoil, config, sentence) => {
  const dir = makeTempDir('unusable');
  cpSync(join(recorded, 'appendonlydir'), join(dir, 'appendonlydir'), { recursive: true });
  spoil(join(dir, 'appendonlydir/gen-2'));
  const server = await startTessera({ dir, shards: 3, config: { appendonly: 'yes', ...config }, awaitReady: false });
  expect(await server.exited).toBe(1);
  const warnings = server.log.trimEnd().split('\n').filter((line) => !line.includes('"level":30'));
  expect(warnings).toEqual([expect.stringMatching(sentence)]);
  expect(warnings[0]).not.toContain('"stack"');
});
