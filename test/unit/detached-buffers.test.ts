/** Once a thread has detached an ArrayBuffer, V8 checks for that at each access to any typed array, and all data is in those. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

test('no source detaches a buffer to free it early', () => {
  const root = new URL('../../src/', import.meta.url);
  const sources = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.ts'));
  expect(sources).toContain('base/program-files.ts');
  expect(sources.filter((path) => /\.transfer(ToFixedLength)?\(\d*\)/.test(readFileSync(new URL(path, root), 'utf8')))).toEqual([]);
});
