import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { linuxFfi } from '../../../src/base/ffi.ts';
import { readSources } from '../source-tree.ts';

test.runIf(linuxFfi() !== undefined)('a thread can end while V8 optimizes its calls of C functions', () => {
  const flags = ['--allow-natives-syntax', '--max-inlined-bytecode-size=900', '--max-inlined-bytecode-size-cumulative=4500'];
  const { status, stderr } = spawnSync(process.execPath, [...flags, `${import.meta.dirname}/ending-threads-fixture.ts`], { encoding: 'utf8' });
  expect({ status, stderr }).toMatchObject({ status: 0 });
});

test('every C function is declared with at least four arguments, or with the type of pointer that V8 does not compile', () => {
  const signatures = readSources('src').flatMap(({ text }) => text.match(/arguments: \[[^\]]*\](?=, return:)/g) ?? []);
  expect(signatures.length).toBeGreaterThan(10);
  expect(signatures.filter((signature) => signature.split(',').length < 4 && !/[[ ]pointer\b/.test(signature))).toEqual([]);
});
