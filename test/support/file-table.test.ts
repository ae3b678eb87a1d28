import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { differsInLongRun, divide, fileTable, longOnlyFiles } from './file-table.ts';

test('test/files.txt names only files that exist', () => {
  expect([...fileTable.keys()].filter((path) => !existsSync(`${import.meta.dirname}/../../${path}`))).toEqual([]);
});

test('each file is in one part, and the parts cost the same', () => {
  expect(divide(['1', '2', '3', '4', '5'], 3, Number)).toEqual([['5'], ['4', '1'], ['3', '2']]);
});

test('the long run repeats a file only if it or a helper has two sizes', () => {
  const paths = [longOnlyFiles[0]!, 'test/conformance/one-shard.test.ts', 'test/conformance/newer.test.ts'];
  expect(paths.map(differsInLongRun)).toEqual([true, true, false]);
});
