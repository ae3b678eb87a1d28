/** The regular expressions of filters match what the library that compiles them would. */
import { RE2JS } from 're2js';
import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { compilePattern } from '../../../src/families/json/path/patterns.ts';
import { roundsOf } from '../../support/long-run.ts';
import { seed } from '../../unit/base/seed.ts';

const atoms = ['a', 'b', 'é', '😀', '.', '[^a]', '[a-cé]', '\\w', '\\pL', '\\b', '\\B', '^', '$', '\\n', ' ', '(?i:É)', '(?i:A)', '(?m:^)', '(?m:$)', '(?s:.)', '\\z'];
const characters = ['a', 'a', 'b', 'A', 'é', 'É', '😀', '€', ' ', '\n'];

test(`random patterns and texts (TEST_SEED=${seed})`, () => {
  const random = new Random(seed);
  const pick = (choices: readonly string[]): string => choices[random.below(choices.length)]!;
  const patternOf = (depth: number): string => Array.from({ length: 1 + random.below(3) }, () =>
    `${depth > 0 && random.below(3) === 0 ? `(${patternOf(depth - 1)}|${patternOf(depth - 1)})` : `(?:${pick(atoms)})`}${pick(['', '', '', '*', '+', '?', '{2}', '*?'])}`).join('');
  for (let round = 0; round < roundsOf(500); round++) {
    const pattern = patternOf(2);
    const library = RE2JS.compile(pattern);
    const isWhole = round % 2 === 0 && !pattern.includes('.');
    const ours = compilePattern(Buffer.from(pattern).toString('latin1'), isWhole ? 'match' : '=~', () => undefined)!;
    const texts = Array.from({ length: 12 }, () => Array.from({ length: random.below(6) }, () => pick(characters)).join(''));
    expect([pattern, texts.filter((text) => ours.matches(Buffer.from(text), 0, Buffer.byteLength(text), { stepsLeft: Infinity }))])
      .toEqual([pattern, texts.filter((text) => (isWhole ? library.testExact(text) : library.test(text)))]);
  }
});
