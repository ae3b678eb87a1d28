/** Regular expressions against JavaScript's, on what both read alike. */
import { describe, expect, it, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { RegularExpression } from '../../../src/structures/regular-expression.ts';
import { roundsOf } from '../../support/long-run.ts';

const holds = (pattern: string, text: string, ignoresCase = false): boolean => new RegularExpression(Buffer.from(pattern), ignoresCase).matches(Buffer.from(text));

describe('a regular expression', () => {
  test.each([
    ['^ab+c$', 'abbbc', true], ['^ab+c$', 'xabbbc', false], ['a{2,3}b', 'xab', false], ['a{2,3}b', 'aaaab', true], ['^a{2}$', 'aaa', false],
    ['[[:digit:]]+-[^a-f]', '12-z', true], ['[[:digit:]]+-[^a-f]', '12-c', false], ['(foo|ba[rz])+$', 'xfoobaz', true], ['[]a]x', ']x', true],
    ['\\bword\\b', 'a word here', true], ['\\bword\\b', 'swords', false], ['a|', 'zzz', true], ['\\d\\.\\d', '3.1', true], ['a{0,1}b{1}', 'b', true],
    ['a)', 'a)', true], ['*a', 'a', true], ['\\<b\\>', 'a b', true], ['\\<b', 'ab', false], ['\\x41\\x{62}', 'Ab', true], ['^\\Qa.\\E$', 'a.', true],
    ['(?i)a(?-i)b', 'Ab', true], ['(?i:a)b', 'AB', false], ['a+?b', 'aab', true], ['a$', 'a\0b', false],
  ])('%s in %s', (pattern, text, expected) => {
    expect(holds(pattern, text)).toBe(expected);
  });

  it('may take letters in both cases alike', () => {
    expect([holds('ErRor [a-c]', 'an eRROR B', true), holds('ErRor', 'error')]).toEqual([true, false]);
  });

  test.each([
    ['(a', "Missing ')'"], ['[a', "Missing ']'"], ['a{1', "Missing '}'"], ['a{2,1}', 'Invalid contents of {}'], ['a*+', 'Invalid use of repetition operators'],
    ['a\\', 'Trailing backslash'], ['(a)\\2', 'Invalid back reference'], ['[z-a]', 'Invalid character range'],
    ['[[:word:]]', 'Unknown character class name'], ['[[:constructor:]]', 'Unknown character class name'], ['((a{200}){200}){200}', 'Out of memory'],
  ])('%s is refused', (pattern, reason) => {
    expect(() => holds(pattern, '')).toThrow(reason);
  });

  it('takes no longer for texts on which others lose themselves', () => {
    expect(holds('^(a|aa|a*)*b$', 'a'.repeat(5000))).toBe(false);
  });

  it('agrees with JavaScript on random expressions', () => {
    const random = new Random(7);
    const pick = (from: readonly string[]): string => from[random.below(from.length)]!;
    const part = (depth: number): string => {
      const atom = depth > 0 && random.below(3) === 0 ? `(${part(depth - 1)}|${part(depth - 1)})` : pick(['a', 'b', '.', '[ab]', '[^a]']);
      return atom + pick(['', '', '*', '+', '?', '{1,2}']) + (random.below(2) === 0 ? part(depth) : '');
    };
    const differing: string[] = [];
    for (let i = 0; i < roundsOf(1500); i++) {
      const pattern = pick(['', '^']) + part(2) + pick(['', '$']);
      const text = Array.from({ length: random.below(8) }, () => pick(['a', 'b', 'c'])).join('');
      if (holds(pattern, text) !== new RegExp(pattern).test(text)) differing.push(`${pattern} ${text}`);
    }
    expect(differing).toEqual([]);
  });
});
