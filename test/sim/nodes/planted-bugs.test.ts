import { globSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { withoutServers } from '../../support/redis-binary.ts';
import { switchesIn, switchOn } from '../platform/bug-switches.ts';
import { plantedBugs } from './planted-bugs.ts';

const root = new URL('../../../', import.meta.url).pathname;
const read = (path: string): string => readFileSync(root + path, 'utf8');

test.each([
  ['skip', 'for (const a of b) {\n  c(a);\n}', ';'],
  ['skip', '// Why.\nc(";");', '// Why.\n;'],
  ['true', 'if (a(b) &&\n  c) d(); else e();', 'if (true) d(); else e();'],
  ['false', 'const a: boolean = b > c;', 'const a: boolean = false;'],
  ['a', 'return Math.max(a, b);', 'return a;'],
])('a switch with the word %s changes %j, and only under its own name', (word, before, after) => {
  const around = (code: string): string => `function f() { g('µ');\n// Bug switch a-bug: ${word}.\n${code}\ng(); }`;
  expect(switchOn(around(before), 'a-bug')).toBe(around(after));
  expect(switchOn(around(before), 'another-bug')).toBe(around(before));
});

test('a switch that has lost its statement is refused', () => {
  expect(() => switchOn('{\n// Bug switch a-bug: skip.\n}\nf();', 'a-bug')).toThrow('does not fit');
  expect(() => switchOn('// Bug switch a-bug: true.\nf();', 'a-bug')).toThrow('does not fit');
});

test('the switches in the sources are those of the planted bugs, and each changes its file', () => {
  const names = globSync('src/**/*.ts', { cwd: root })
    .map(read)
    .flatMap((source) => switchesIn(source).filter((name) => switchOn(source, name) !== source));
  expect(new Set(names)).toEqual(new Set(Object.keys(plantedBugs)));
});

test.skipIf(withoutServers)('the bundles have no trace of the switches', () => {
  const paths = globSync('dist/**/*.{js,cjs,map,archive}', { cwd: root });
  const trace = new RegExp(['Bug switch', ...Object.keys(plantedBugs)].join('|'));
  expect(paths).toContain('dist/workers/shard.js');
  expect(paths.filter((path) => trace.test(read(path)))).toEqual([]);
});
