import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ConfigValues } from '../../src/config/options.ts';
import { AppliedFiles } from '../../src/server/group/applied-files.ts';
import { differingNames, digestsOf } from '../../src/server/settings/items.ts';

function changedAmong(folder: string, files: Record<string, string>) {
  const present = digestsOf(new Map(Object.entries(files)));
  const values = { dir: join(import.meta.dirname, folder), port: 6379 } as ConfigValues;
  return differingNames(present, new AppliedFiles(values, present, ['requirepass', 'requirepass-second']).digests);
}

test('version 1 of group-PORT.applied tells which password files have changed or are new', () => {
  expect(changedAmong('group-applied', { requirepass: 'old', timeout: '1' })).toEqual([]);
  expect(changedAmong('group-applied', { requirepass: 'new', 'requirepass-second': 'next' })).toEqual(['requirepass', 'requirepass-second']);
});

test('version 2 tells that of all items, and which are gone', () => {
  const files = { requirepass: 'old', timeout: '2', 'passwords \xC3\xA9': 'nopass' };
  expect(changedAmong('group-declared', files)).toEqual(['timeout', 'user \xC3\xA9']);
});
