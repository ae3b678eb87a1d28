import { expect, test } from 'vitest';
import { bindAsConstants, requireEdits, takeBuiltins, takeLateLibraries } from '../../../src/boot/build-edits.ts';

const names = ['late libraries', 'builtins', 'imports', 'classes', 'exports'];
const finish = (code: string): string => bindAsConstants(takeBuiltins(takeLateLibraries(code, 'src')));
const code = [
  'import { join as j } from "node:path";',
  'import { a as b } from "./other.js";',
  'const c = createRequire(import.meta.url)("re2js");',
  'var D = class {};',
  'export { c };',
].join('\n');

test('the edits have to match in one text of an output', () => {
  expect(finish(code).split('\n')).toEqual([
    'const { join: j } = process.getBuiltinModule("node:path");',
    'import { a as b$in } from "./other.js";{const b = b$in;',
    'const c = createRequire(import.meta.url)("../libraries/re2js.cjs");',
    'const D = class {};',
    'var c$out = c;}export { c$out as c };',
  ]);
  expect(finish('1 + 1;')).toBe('1 + 1;');
  expect(() => requireEdits('the bundle', names)).not.toThrow();
});

test('code in another form fails, whatever an earlier output had', () => {
  finish(code);
  requireEdits('the first', names);
  finish(code.replaceAll('"', "'"));
  expect(() => requireEdits('the second', names)).toThrow(
    'In the second, nothing matches these edits: late libraries, builtins, imports.',
  );
});
