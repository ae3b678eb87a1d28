/** Work whose cost must not grow with the size of a table, each compared with work that is cheap. */
import { expect, test } from 'vitest';
import { stepsOf } from '../support/steps.ts';
import { evaluate } from './sandbox.ts';

/** Returns the steps of a script, as a multiple of another's. */
function costOf(source: string, control: string): number {
  return stepsOf(() => evaluate(source)) / stepsOf(() => evaluate(control));
}

const fill = (each = ''): string => `local t = {} for i = 1, 8000 do t['job:' .. i] = i ${each} end`;

test.each([
  ['`next` while it grows', fill('assert(next(t))')],
  ['`pairs` up to the first key while it grows', fill('for _ in pairs(t) do break end')],
  ['`next` from any key', `${fill()} for i = 1, 8000 do for j = 1, 3 do next(t, 'job:' .. i) end end`],
  ['taking the first key until none is left', `${fill()} while next(t) do t[next(t)] = nil end`],
])('a large table: %s', (_, source) => {
  expect(costOf(source, `${fill()} for _ in pairs(t) do end`)).toBeLessThan(5);
});

test.each([
  ['set', 'local t = {} for i = 1001, 1500 do t[p .. i] = i end assert(t[p .. 1234] == 1234)'],
  [
    'decoded',
    `local fields = {} for i = 1001, 1500 do fields[#fields + 1] = '"' .. p .. i .. '":' .. i end
    assert(cjson.decode('{' .. table.concat(fields, ',') .. '}')[p .. 1234] == 1234)`,
  ],
])('long keys of one length do not collide when they are %s', (_, source) => {
  expect(costOf(`local p = ('x'):rep(17000) ${source}`, `local p = ('x'):rep(16000) ${source}`)).toBeLessThan(5);
});
