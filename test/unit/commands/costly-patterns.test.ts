/** Patterns that would hold a shard for long are refused. */
import { expect, test } from 'vitest';
import { searchTooCostly } from '../../../src/families/array/errors.ts';
import { patternTooComplex } from '../../../src/protocol/errors.ts';
import { CommandBench } from './command-bench.ts';

test.each(['KEYS', 'SCAN 0 MATCH', 'HSCAN k 0 MATCH', 'SSCAN k 0 MATCH', 'ZSCAN k 0 MATCH', 'ARGREP k - + GLOB'])('%s refuses a glob that is too complex', (line) => {
  const bench = new CommandBench();
  const filler = { HSCAN: 'HSET k a 1', SSCAN: 'SADD k a', ZSCAN: 'ZADD k 1 a' }[line.slice(0, 5)];
  if (filler !== undefined) bench.run(filler);
  expect(bench.run([...line.split(' '), `*${'a?'.repeat(600)}*`])).toBe(`-${patternTooComplex}\r\n`);
});

test('ARGREP is refused by the steps that it takes, also behind elements that have matched', () => {
  const bench = new CommandBench();
  bench.run(['ARSET', 'k', '0', `x${'q'.repeat(401)}`, 'xy'.repeat(200_000)]);
  expect(bench.run(['ARGREP', 'k', '-', '+', 'RE', 'x.{200}.{200}[qz]'])).toBe(`-${searchTooCostly}\r\n`);
  expect(bench.run(['ARGREP', 'k', '-', '+', 'RE', 'q.{200}.{200}'])).toBe('*1\r\n:0\r\n');
  expect(bench.run(['ARGREP', 'k', '-', '+', 'MATCH', `${'XY'.repeat(50_000)}Q`, 'MATCH', 'XQQQQQQQQQ', 'NOCASE'])).toBe('*1\r\n:0\r\n');
  expect(bench.run(['ARGREP', 'k', '-', '+', 'RE', '((((){255}){255}){255}){255}'])).toBe('-ERR invalid regular expression: Out of memory\r\n');
});
