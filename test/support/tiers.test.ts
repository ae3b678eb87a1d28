import { expect, test } from 'vitest';
import { divide, merge } from './cpu-times.ts';
import { filesOf, hasTwoSizes, isRunIn, mainPaths, quickPatterns } from './tiers.ts';

test('the tiers name only files that exist', () => {
  expect([...quickPatterns, ...mainPaths].filter((name) => filesOf(name).length === 0)).toEqual([]);
});

test.each([
  ['docs/docs', 'no process', ['quick']],
  ['conformance/one-shard', 'recorded answers, in two sizes', ['quick', 'system']],
  ['cluster/takeover', 'servers, through a helper', ['system']],
  ['application/job-queue', 'the testing library', ['system']],
  ['packaging/launch', 'other processes', ['system']],
  ['timing/greetings', 'a quiet host', ['timing']],
])('%s needs %s, and so runs in %j', (name, _, tiers) => {
  const all = ['quick', 'system', 'timing'] as const;
  expect(all.filter((tier) => isRunIn(tier, `test/${name}.test.ts`))).toEqual(tiers);
});

test('each file is in one part, and the parts cost the same', () => {
  expect(divide(['1', '2', '3', '4', '5'], 3, Number)).toEqual([['5'], ['4', '1'], ['3', '2']]);
});

test('the long run repeats a file only if it or a helper has two sizes', () => {
  const paths = ['test/conformance/one-shard.test.ts', 'test/conformance/script.test.ts'];
  expect(paths.map(hasTwoSizes)).toEqual([true, false]);
});

test('recorded times replace older ones, and cheap files and those that are gone lose theirs', () => {
  const old = { 'README.md': 9, LICENSE: 9, 'build.ts': 9, gone: 9 };
  expect(merge(old, { 'README.md': 4.4, LICENSE: 0.2 })).toEqual({ 'README.md': 4, 'build.ts': 9 });
});
