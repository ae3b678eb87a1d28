/** The files that a member leaves at a graceful shutdown open whole. */
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readStateFile } from '../../src/server/group/state-file.ts';
import { ask } from '../group/members.ts';
import { startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';

const folder = join(import.meta.dirname, 'group-stopped');

test('a padded state file lists the copy whose last snapshot lies beside it', async () => {
  const [copyId] = readStateFile(join(folder, 'group-27100.json'))!.roster.inSync;
  expect(readFileSync(join(folder, 'dump.rdb'), 'latin1')).toContain(`repl-copy ${copyId}`);
  const dir = makeTempDir();
  copyFileSync(join(folder, 'dump.rdb'), join(dir, 'dump.rdb'));
  expect(await ask(await startTessera({ shards: 1, dir }), 'MGET', 'a', 'b')).toEqual(['1', '2']);
});
