/** Scripts that would not end, or take all memory, are stopped, whatever they catch. */
import { afterEach, expect, test } from 'vitest';
import { onCountdown } from '../../src/lua/countdown.ts';
import { Interruption } from '../../src/lua/lua-error.ts';
import { longOnly } from '../support/long-run.ts';
import { evaluate } from './sandbox.ts';

afterEach(() => onCountdown(() => {}));

test.each([
  'while true do end',
  'repeat until false',
  'for i = 1, math.huge do end',
  'local function f() return f() end while true do pcall(f) end',
  'while true do pcall(function() while true do end end) end',
  'while true do xpcall(error, function() while true do end end) end',
  "string.find(string.rep('a', 10000), string.rep('.-', 20) .. 'b')",
  'local f = coroutine.wrap(function() while true do coroutine.yield() end end) while true do f() end',
  "load(function() return ' ' end)",
])('%s can be interrupted', (source) => {
  let looks = 0;
  onCountdown(() => { if (++looks > 3) throw new Interruption('enough'); });
  expect(() => evaluate(source)).toThrow(expect.objectContaining({ text: 'enough' }));
});

test.each([
  "return string.rep('x', 1e10)",
  "return string.rep(string.rep('x', 1e5), 1e5)",
  ...longOnly("local s = 'x' while true do s = s .. s end", "return string.format('%s%s', string.rep('x', 5e8), string.rep('x', 5e8))"),
])('%s is an error', (source) => {
  expect(evaluate(source)).toMatch(/^error: (test:1: )?not enough memory$/);
});

test('endless calls are an error that can be caught', () => {
  expect(evaluate('local function f() return 1 + f() end return f()')).toBe('error: test:1: stack overflow');
  expect(evaluate('local function f() return 1 + f() end return select(2, pcall(f))')).toBe('test:1: stack overflow');
});
