import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT_WORDS } from '../../../src/memory/layout.ts';
import { rootWord, rootWordTable } from '../../../src/memory/root-words.ts';

const src = join(import.meta.dirname, '../../../src');
const rows = Object.entries(rootWordTable).map(([name, [first, count, type]]) => ({ name, first, count, type }));
const sources = globSync('**/*.ts', { cwd: src }).map((path) => ({
  path,
  text: readFileSync(join(src, path), 'utf8'),
}));

test('no row of root words overlaps another or the descriptors behind them', () => {
  const sorted = rows.toSorted((a, b) => a.first - b.first);
  const overlapping = sorted.filter(({ first, count }, i) => first + count > (sorted[i + 1]?.first ?? ROOT_WORDS));
  expect(overlapping).toEqual([]);
});

test('rows of float64 are aligned', () => {
  expect(rows.filter(({ first, count, type }) => type === 'float64' && (first % 2 !== 0 || count % 2 !== 0))).toEqual(
    [],
  );
});

test('each row is taken exactly once', () => {
  const taken = sources.flatMap(({ text }) => Array.from(text.matchAll(/\brootWord\('(\w+)'/g), ([, name]) => name));
  expect(taken.toSorted()).toEqual(Object.keys(rootWordTable).toSorted());
});

test('every file that uses root words takes them from the table', () => {
  const users = sources.filter(
    ({ path, text }) => !path.startsWith('memory/') && /\brootIndex\b|\bROOT_INDEX\b/.test(text),
  );
  expect(users.length).toBeGreaterThan(10);
  const byHand = users.filter(
    ({ text }) => !text.includes("rootWord('") || /(rootIndex|ROOT_INDEX)( \+ \d|\])/.test(text),
  );
  expect(byHand.map(({ path }) => path)).toEqual([]);
});

test('an owner that has outgrown its row is refused', () => {
  expect(rootWord('labelTree', 2)).toBe(rootWordTable.labelTree[0]);
  expect(() => rootWord('labelTree', 3)).toThrow('the row labelTree has as many root words as its owner uses');
});
