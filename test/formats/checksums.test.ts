/** A member's file and a backup open with their checksums. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { makeLogger } from '../../src/base/logger.ts';
import type { ConfigValues } from '../../src/config/options.ts';
import { diskFiles } from '../../src/persistence/files.ts';
import type { ForeignPlan } from '../../src/persistence/recovery-plan.ts';
import { openForeign } from '../../src/persistence/recovery.ts';
import { moveAsideIfDamaged, readStateFile } from '../../src/server/group/state-file.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { planRecovery } from '../unit/persistence/blocking-jobs.ts';

const folder = join(import.meta.dirname, 'checksums');
const name = 'group-11110.json';

test('the file of a member opens, also as an editor saves it', () => {
  const path = join(makeTempDir(), name);
  writeFileSync(path, `\uFEFF${readFileSync(join(folder, name), 'utf8').replaceAll('\n', '\r\n')}`);
  expect(readStateFile(path)).toMatchObject({ name: '127.0.0.1:11110', roster: { members: { length: 3 } } });
});

test('a damaged one is given up only if that leaves no member without its password', () => {
  const dir = makeTempDir();
  const path = join(dir, name);
  const start = (requirepass: string): unknown => {
    moveAsideIfDamaged({ dir, port: 11_110, requirepass } as ConfigValues, makeLogger(() => undefined), 0);
    return readStateFile(path);
  };
  writeFileSync(path, readFileSync(join(folder, name), 'utf8').replace('nopass', `#${'a'.repeat(64)}`));
  expect(() => start('')).toThrow(`${path} is damaged`);
  expect(start('secret')).toBeUndefined();
});

test('the backup opens whole', () => {
  const options = { root: join(folder, 'backupdir'), appendFilename: 'appendonly.aof', shardCount: 1, loadTruncated: false };
  const plan = planRecovery(diskFiles, options) as ForeignPlan;
  const stream = openForeign(diskFiles, plan);
  const keys: string[] = [];
  while (stream.next()) keys.push(stream.argument(1));
  stream.close();
  expect(plan.checksums).toHaveLength(2);
  expect(keys.toSorted()).toEqual(['acc', 'late', 'n']);
});
