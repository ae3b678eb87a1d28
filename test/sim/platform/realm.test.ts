/** A simulated node reaches nothing but the platform. test/unit/layering.test.ts holds that for imports, and these tests for globals. */
import { Script } from 'node:vm';
import { expect, test } from 'vitest';
import { readSources } from '../../unit/source-tree.ts';
import { globalNames } from './program.ts';
import { Realms } from './realm.ts';

test("a realm has the platform's clock and dice, and none of Node's globals or modules", () => {
  const probe = new Script(`(function (exports, require) {
    exports.probe = () => [Date.now(), Math.random(), require('node:fs').readFileSync, ...${JSON.stringify(['process', 'fetch', 'crypto', 'setTimeout'])}.map((name) => globalThis[name])];
  })`);
  const realms = new Realms(new Map([['probe.js', probe]]), { modules: {}, globals: {}, atomics: {}, checkpoint: () => undefined, dateNow: () => 7, random: () => 0.5 });
  expect(realms.take('main').import('probe')['probe']!()).toEqual([7, 0.5, ...Array(5).fill(undefined)]);
});

test('a node uses no part of the language that shows real time or the garbage collector', () => {
  const use = new RegExp(`\\bnew Date\\(\\)|\\b(Temporal|FinalizationRegistry)\\b|\\bglobalThis\\.(${globalNames.join('|')})\\b`);
  const users = readSources('src', 'workers').filter(({ path, code }) => !/^src\/(cli|testing|http)\//.test(path) && use.test(code));
  expect(users.map(({ path }) => path)).toEqual([]);
});
