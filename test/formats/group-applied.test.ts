import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ConfigValues } from '../../src/config/options.ts';
import { AppliedFiles } from '../../src/server/group/applied-files.ts';

test('a member knows by group-PORT.applied which of its files have changed or are new', () => {
  const applied = new AppliedFiles({ dir: join(import.meta.dirname, 'group-applied'), port: 6379 } as ConfigValues);
  const files = [['requirepass', 'old'], ['requirepass', 'new'], ['requirepass-second', 'next']] as const;
  for (const [name, value] of files) applied.note(name, value);
  applied.recall(['requirepass', 'requirepass-second']);
  expect(files.map(([name, value]) => applied.hasChanged(name, value))).toEqual([false, true, true]);
});
