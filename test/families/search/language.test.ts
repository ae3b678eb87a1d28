/** Words, queries and expressions, without a server: what the recordings do not show, the limits, and random input. */
import { describe, expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { planAggregation } from '../../../src/families/search/aggregate/aggregate-plan.ts';
import { compileExpression, compileFilter } from '../../../src/families/search/expression/compile.ts';
import { explain } from '../../../src/families/search/query/explain.ts';
import { planSearch } from '../../../src/families/search/query/search-plan.ts';
import { Work } from '../../../src/families/search/query/work.ts';
import { lowerCase, wordsOf } from '../../../src/families/search/text/words.ts';
import { sampleIndex, searchQueriesTarget } from '../../fuzz/search-queries.ts';
import { roundsOf } from '../../support/long-run.ts';
import { seed } from '../../unit/base/seed.ts';

const bytes = (text: string): string => Buffer.from(text).toString('latin1');
const plan = (query: string, dialect = 2, ...options: string[]) => planSearch(sampleIndex, [query, 'DIALECT', String(dialect), ...options]);
const evaluate = (text: string) => compileExpression(text, (name) => () => ({ n: 7, s: 'Hello' })[name])(null);

function shape(query: string, dialect: number): string {
  const { compiled } = plan(query, dialect, 'VERBATIM');
  return explain(compiled, compiled.scope).replaceAll(/\s+/g, ' ').replaceAll('INTERSECT ', '&').replaceAll('UNION ', '|').trim();
}

describe('words', () => {
  test('end at punctuation and at line ends, unless escaped', () => {
    expect(wordsOf('One,two\r\nthe_3 a\\-\\-b\\ c \\', new Set(['two']))).toEqual(['one', 'the_3', 'a--b c']);
  });

  test('are lower-cased alike wherever a sigma stands, and keep bytes that are no UTF-8', () => {
    expect(lowerCase(bytes('ΟΔΟΣ Éa'))).toBe(bytes('οδοσ éa'));
    expect(lowerCase('A\xc9\xff')).toBe('a\xc9\xff');
  });
});

describe('queries', () => {
  test.each([
    ['x y | "z" w', '&{ |{ &{ x y } z } w }', '|{ &{ x y } &{ z w } }'],
    ['-x y', 'NOT{ &{ x y } }', '&{ NOT{ x } y }'],
    ['@t:x|y', '@t:|{ @t:x @t:y }', '|{ @t:x y }'],
    ['@t:x @p:y', '&{ @t:x @p:y }', '&{ @t:x @p:y }'],
    ['x (-the) (a | y)', '&{ x y }', '&{ x y }'],
  ])('%s binds as its dialect says', (query, first, second) => {
    expect([shape(query, 1), shape(query, 2)]).toEqual([first, second]);
  });

  test('search stems and sounds only in the fields that have them', () => {
    expect(plan('johns').request.query).toEqual({
      kind: 'or',
      children: [['johns'], ['+john', 't'], ['john', 't'], ['<JNS', 'p']].map(([text, field]) => ({ kind: 'text', match: { how: 'exact', text }, ...(field && { fields: [field] }) })),
    });
  });

  test('take the dotted names and bare filters of LangChain', () => {
    const index = { ...sampleIndex, fields: sampleIndex.fields.map((field) => (field.name === 'g' ? { ...field, name: 'metadata.g' } : field)) };
    const { request } = planSearch(index, ['@metadata.g:{x} @n:[1 2] => [KNN 5 @v $q]', 'PARAMS', '2', 'q', 'abcd', 'DIALECT', '2']);
    expect(request).toMatchObject({ nearest: { count: 5 }, query: { children: [{ field: 'metadata.g' }, { field: 'n' }] } });
  });

  test('take a parameter as a value, never as syntax', () => {
    expect(plan('@g:{$p}', 2, 'PARAMS', '2', 'p', 'a} | @n:[0 1]').request.query).toEqual({ kind: 'tag', field: 'g', match: { how: 'exact', text: 'a} | @n:[0 1]' } });
  });

  test.each([
    ['a'.repeat(262_145), 'longer than 262144 bytes'],
    ['$p '.repeat(300), 'longer than 262144 bytes'],
    ['('.repeat(100_000), 'more than 128 levels'],
    ['-'.repeat(100_000), 'more than 128 levels'],
    [`@g:{${'x|'.repeat(10_000)}x}`, 'more than 10000 terms'],
    [`"${'x '.repeat(10_001)}"`, 'more than 10000 terms'],
    ['x '.repeat(1001), 'more than 1000 words'],
    ['(*)'.repeat(10_001), 'more than 10000 terms'],
    ['ab* '.repeat(101), 'more than 100 patterns'],
    [`%${'x'.repeat(257)}%`, 'more than 256 bytes'],
    [`"${'\\"'.repeat(100_000)}`, 'Syntax error'],
    ['*=>[KNN 1000001 @v $p]', 'must not exceed 1000000'],
  ])('beyond a limit are refused (%#)', (query, error) => {
    expect(() => plan(query, 2, 'PARAMS', '2', 'p', 'x'.repeat(1000))).toThrow(error);
  });

  test('at the limits are accepted', () => {
    expect(plan(`${'('.repeat(127)}@g:{${'x|'.repeat(9999)}x}${')'.repeat(127)}`).request.query).toMatchObject({ kind: 'or', children: { length: 10_000 } });
  });

  test(`of random text give a plan or an error reply (seed ${seed})`, () => {
    for (let i = 0; i < roundsOf(1000); i++) expect(() => searchQueriesTarget.run(new Random(seed + i)), `seed ${seed + i}`).not.toThrow();
    expect(searchQueriesTarget.summary!()).toMatch(/^\d{3,} accepted, \d{3,} refused$/);
  });
});

describe('expressions', () => {
  test.each([
    ['1 + 2 * 3 ^ 2 - @n % 4', 16], ['2 ^ 3 ^ 2', 512], ['10 - 3 - 2', 5], ['@n-1', 6], ['1 / 0', NaN], ['substr(@s, -9, 2)', ''], ['1 || 0 && 0', 1], ['!exists(@none) && @s == "Hello"', 1], ['"10" > 9', 1], ['"10" > "9"', 0],
    ['case(exists(@none), @none, upper(@s))', 'HELLO'], ['substr(@s, -4, 2)', 'el'], ['substr(@s, 1, -1)', 'ell'], ['contains("banana", "ana")', 2],
    ['format("%s: %s%%", @s, 1 / 3)', 'Hello: 0.333333333333%'], ['split(" a, b ,,c")', ['a', 'b', 'c']], ['to_number("1e2") + strlen(to_str(@n))', 101],
    ['timefmt(1709210096, "%a %d %b %Y %I:%M %p, day %j of week %V")', 'Thu 29 Feb 2024 12:34 PM, day 060 of week 09'], ['parsetime("2024-02-29T12:34:56Z", "%FT%TZ")', 1_709_210_096],
    ['parsetime("2024-13-01", "%F")', null], ['month(1709210096)', 1_706_745_600], ['dayofyear(1709210096)', 59], ['floor(geodistance("13.361389,38.115556", 15.087269, 37.502669))', 166_274],
  ])('%s is %j', (text, value) => {
    expect(evaluate(text)).toEqual(value);
  });

  test.each([
    ['1 +', 'Syntax error'], ['nope(1)', "Unknown function name 'nope'"], ['@s * 2', 'Invalid numeric value'], ['@none', 'consider using EXISTS'], ['abs(1, 2)', 'number of arguments'],
    ['('.repeat(5000), 'more than 128 levels'], ['2^'.repeat(5000), 'more than 128 levels'], ['1+'.repeat(9000), 'longer than 16384 bytes'],
  ])('that are wrong give an error (%#)', (text, error) => {
    expect(() => evaluate(text)).toThrow(error);
  });

  test('read a bounded amount for each row', () => {
    const text = 'x'.repeat(2 ** 20);
    const sum = (count: number) => compileExpression(Array.from({ length: count }, () => 'strlen(@s)').join('+'), () => () => text);
    expect([1, 2].map(sum(16))).toEqual([2 ** 24, 2 ** 24]);
    expect(() => sum(17)(null)).toThrow('for one row');
  });

  test('of an index let no document pass for which they fail', () => {
    const passes = compileFilter('@age > 16');
    expect(['17', '3', 'old', undefined].map((age) => passes(() => age))).toEqual([true, false, false, false]);
  });

  test('of an aggregation are limited in number', () => {
    expect(() => planAggregation(sampleIndex, ['*', ...Array.from({ length: 129 }, () => ['FILTER', '1']).flat()])).toThrow('more than 128 steps');
  });
});

describe('the work of a query', () => {
  test('fails if all queries hold too much, unless it holds little', () => {
    const clock = { uptimeMs: () => 1 };
    const [first, second, third] = [new Work(clock), new Work(clock), new Work(clock)];
    first.hold(2 ** 28);
    second.hold(2 ** 28);
    third.hold(1000);
    expect(() => third.hold(2 ** 21)).toThrow('more than 512 MB');
    first.end();
    first.release(2 ** 28);
    expect(() => third.hold(2 ** 21)).not.toThrow();
    expect(() => new Work(clock).hold(2 ** 28)).toThrow('more than 512 MB');
  });

  test('sorts stably in steps, and ends at its timeout', async () => {
    const random = new Random(seed);
    const items = Array.from({ length: 5000 }, (_, i) => [random.below(50), i] as const);
    let nowMs = 0;
    const clock = { uptimeMs: () => nowMs += 0.5 };
    expect(await new Work(clock).sort(items, (a, b) => a[0] - b[0])).toEqual(items.toSorted((a, b) => a[0] - b[0]));
    await expect(new Work(clock, { timeoutMs: 5, countsWaits: true, isLenient: false }).sort(items, (a, b) => a[0] - b[0])).rejects.toThrow('Timeout limit was reached');
  });
});
