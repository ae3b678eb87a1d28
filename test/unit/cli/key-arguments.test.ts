import { expect, test } from 'vitest';
import { nameText, patternText } from '../../../src/base/name-text.ts';
import { Random } from '../../../src/base/random.ts';
import { exactPattern, parseKeyName, parseKeyPattern } from '../../../src/cli/key-arguments.ts';
import { keyText } from '../../../src/cli/move/progress.ts';
import { requestOf } from '../../support/command-line.ts';

const random = new Random(1);
const pieces = [...'\\\\""xn*[- \n\0\x1F\xAC', 'x41', '\xC3\xA9', '\xE2\x80\xAE', '\xEF\xBB\xBF'];
const drawPiece = (): string => pieces[random.below(pieces.length)]!;
const names = Array.from({ length: 5000 }, () => Array.from({ length: random.below(6) }, drawPiece).join(''));
const afterShell = (word: string): string => word.slice(1, -1).replaceAll(/\\(["\\])/g, '$1');

test('a name reads back as keys, doctor and the audit log print it', () => {
  expect(names.filter((name) => parseKeyName(nameText(name)) !== name)).toEqual([]);
});

test('a name reads back as compare prints it, with its quotes or after a shell has removed them', () => {
  const escaped = names.filter((name) => keyText(name).includes('\\'));
  expect(escaped.filter((name) => parseKeyName(keyText(name)) !== name)).toEqual([]);
  expect(names.filter((name) => parseKeyName(afterShell(keyText(name))) !== name)).toEqual([]);
});

test('a pattern reads back as memory and history print it', () => {
  const patterns = names.map(exactPattern).flatMap((pattern) => [pattern, `${pattern}*`]);
  expect(patterns.filter((pattern) => parseKeyPattern(patternText(pattern)) !== pattern)).toEqual([]);
});

test.each([
  ['\\xac\\xED*', '\xAC\xED*'],
  ['a\\x2a', 'a\\*'],
  ['a\\\\x41', 'a\\\\x41'],
  ['"user:*"', '"user:*"'],
  ['"a\\n*"', 'a\n\\*'],
  ['é\\?', '\xC3\xA9\\?'],
  ['"a\\*"', '"a\\*"'],
])('--match %s', (word, match) => {
  expect(requestOf(['keys', '127.0.0.1:1', '--match', word])).toMatchObject({ match });
});
