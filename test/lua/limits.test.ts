/** Scripts that would not end, or take all memory, are stopped, whatever they catch. */
import { afterEach, expect, test } from 'vitest';
import { onCountdown, restartCountdown } from '../../src/lua/countdown.ts';
import { Interruption } from '../../src/lua/lua-error.ts';
import { isLong, longOnly } from '../support/long-run.ts';
import { evaluate } from './sandbox.ts';

afterEach(() => onCountdown(() => {}));

function call(keepsState: boolean) {
  onCountdown(() => {}, keepsState);
  return evaluate("return #string.rep('x', 7e7)");
}

// This comes first, since the garbage of later tests would count as memory that the thread had before.
test.runIf(isLong)('the calls of a library that keeps state share one limit', () => {
  const kept: ArrayBuffer[] = [];
  expect(call(true)).toBe(7e7);
  kept.push(new ArrayBuffer(1200 * 2 ** 20));
  expect([call(false), call(true), kept.length]).toEqual([7e7, expect.stringContaining('not enough memory'), 1]);
});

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
  'tonumber(s)',
  'local _ = s + 1',
  's:byte(1, 7000)',
  "s:find('12', 1, true)",
  "s:find('%d*')",
  "quoted:find('%b\"\"')",
  "string.find('', i .. ('%a'):rep(30))",
  'unpack(t, 2)',
  'table.sort(t)',
  'table.foreach(t, getmetatable)',
  'table.foreachi(t, getmetatable)',
  'table.maxn(sparse)',
  'cjson.decode(quoted)',
  'cjson.encode(s)',
  'struct.pack(blanks)',
  'pcall(error)',
  'coroutine.resume(coroutine.create(function() error() end))',
])('%s counts as more than a turn of its loop', (work) => {
  const values = `local s, blanks, t, sparse = ('1'):rep(2e4), (' '):rep(2e4), {}, {}
    local quoted = '"' .. s .. '"'
    for i = 1, 1000 do t[i] = i sparse[-i] = i end`;
  restartCountdown();
  onCountdown(() => { throw new Interruption('enough'); });
  expect(evaluate(`${values} for i = 1, 200 do end return 1`)).toBe(1);
  restartCountdown();
  expect(() => evaluate(`${values} for i = 1, 200 do ${work} end`)).toThrow(Interruption);
});

test.each([
  ["('1'):rep(1e6) .. 'x'", undefined],
  ["'0x' .. ('1'):rep(1e6) .. 'x'", undefined],
  ["'1' .. (' '):rep(1e6) .. 'x'", undefined],
  ["('z'):rep(1e6), 36", 2 ** 64],
  ["' 0x1.1 '", 1.0625],
])('tonumber(%s) takes linear time', (args, value) => {
  expect(evaluate(`return tonumber(${args})`)).toBe(value);
});

test('the order of keys that are functions does not depend on earlier scripts', () => {
  const source = `local t, order = {}, ''
    for i = 1, 5 do t[function() end] = i end
    for _, i in pairs(t) do order = order .. i end
    return order`;
  expect(evaluate(source)).toBe(evaluate(source));
});

test.each([
  "return string.rep('x', 1e10)",
  "return string.rep(string.rep('x', 1e5), 1e5)",
  ...longOnly("local s = 'x' while true do s = s .. s end", "return string.format('%s%s', string.rep('x', 5e8), string.rep('x', 5e8))"),
])('%s is an error', (source) => {
  expect(evaluate(source)).toMatch(/^error: (test:1: )?not enough memory$/);
});

test("memory that the thread had before is not the script's", () => {
  // These pages are never touched.
  const buffers = new ArrayBuffer(1100 * 2 ** 20);
  expect(evaluate("local n = 0 for i = 1, 100 do n = n + #string.rep('x', 1e6) end return n")).toBe(1e8);
  expect(buffers.byteLength).toBeGreaterThan(2 ** 30);
});

test('endless calls are an error that can be caught', () => {
  expect(evaluate('local function f() return 1 + f() end return f()')).toBe('error: test:1: stack overflow');
  expect(evaluate('local function f() return 1 + f() end return select(2, pcall(f))')).toBe('test:1: stack overflow');
});
