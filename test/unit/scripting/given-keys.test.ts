/** Scripts that use no keys but their own run in the shard of these; a wrong yes would have them fail there. */
import { expect, test } from 'vitest';
import { parse } from '../../../src/lua/parser.ts';
import { keysBeginWithGiven, libraryUsesOnlyGivenKeys, usesOnlyGivenKeys } from '../../../src/scripting/given-keys.ts';

test.each([
  "return redis.call('GET', KEYS[1])",
  "local key, other = KEYS[1], KEYS[2] return redis.call('RENAME', key, other)",
  "local call, get = redis.call, redis.pcall call('SET', KEYS[1], ARGV[1]) return get('GET', KEYS[1])",
  "local call = redis.call local function read(i) return call('GET', KEYS[i]) end return read(1)",
  "for i, key in ipairs(KEYS) do redis.call('DEL', key) end return #KEYS",
  "for i = 1, #KEYS do redis.call('DEL', KEYS[i]) end",
  "return redis.call('PING')",
])('uses its own keys: %s', (source) => expect(usesOnlyGivenKeys(parse(source, 'test').body)).toBe(true));

test.each([
  "return redis.call('GET', 'a' .. KEYS[1])",
  "return redis.call('GET', ARGV[1])",
  'return redis.call(ARGV[1], KEYS[1])',
  "local call = redis.call return call('GET', ARGV[1])",
  "local call = redis.call local other = call return other('GET', ARGV[1])",
  "local call = redis.call call = redis.pcall return call('GET', KEYS[1])",
  "local call = redis.call return (function(f) return f('GET', 'a') end)(call)",
  "local call = redis.call return pcall(call, 'GET', 'a')",
  "local t = {call = redis.call} return t.call('GET', 'a')",
  "local t, call = {}, redis.call t.f = call return t.f('GET', 'a')",
  "local r = redis return r.call('GET', 'a')",
  "for i, key in ipairs(KEYS) do key = 'a' redis.call('DEL', key) end",
  "for key in ipairs(KEYS) do redis.call('DEL', key) end",
  "for i, key in ipairs(ARGV) do redis.call('DEL', key) end",
  "for i, key in ipairs(KEYS) do KEYS[i] = 'a' end return redis.call('GET', KEYS[1])",
  "local keys = KEYS keys[1] = 'a' return redis.call('GET', KEYS[1])",
  "for i, key in pairs(KEYS) do redis.call('DEL', key) end",
  "return redis.call('SORT', KEYS[1], 'BY', 'weight_*')",
])('may use others: %s', (source) => expect(usesOnlyGivenKeys(parse(source, 'test').body)).toBe(false));

test.each([
  ["local call = redis.call redis.register_function('f', function(keys) for _, key in ipairs(keys) do call('DEL', key) end end)", true],
  ["redis.register_function('f', function(keys, args) return redis.call('DEL', args[1]) end)", false],
  ["local function f(keys) return redis.call('DEL', keys[1]) end redis.register_function('f', f) redis.register_function('g', function() return f({'a'}) end)", false],
])('tells it of libraries: %s', (source, isSo) => expect(libraryUsesOnlyGivenKeys(parse(source, 'test').body)).toBe(isSo));

test.each([
  ["return redis.call('INCR', KEYS[1] .. ':' .. ARGV[1])", true],
  ["local key = KEYS[2] if ARGV[1] then key = key .. ARGV[1] end return redis.call('DEL', KEYS[1], (key .. 'a') .. 1)", true],
  ["for _, key in ipairs(KEYS) do redis.call('DEL', key .. ':lock') end", true],
  ["return redis.call('GET', 'a' .. KEYS[1])", false],
  ["return redis.call('GET', ARGV[1] .. KEYS[1])", false],
  ["return redis.call('GET', KEYS[1] + 1)", false],
  ["return redis.call('GET', KEYS[1] .. 'a' and 'b')", false],
  ["return redis.call('GET', string.sub(KEYS[1], 2) .. 'a')", false],
  ["local a, b = KEYS[1], KEYS[1] a = b .. 'x' b = a b = ARGV[1] return redis.call('GET', a)", false],
  ["local function get(key) return redis.call('GET', key .. 'a') end return get(ARGV[1])", false],
  ["return redis.call('GET', KEYS[1] .. setmetatable({}, {__concat = function() return 'a' end}))", false],
  ["redis.call('GET', KEYS[1] .. 'a') return redis.call('DBSIZE')", false],
])('tells whether all keys begin with given ones: %s', (source, isSo) => {
  const { body } = parse(source, 'test');
  expect([keysBeginWithGiven(body), usesOnlyGivenKeys(body)]).toEqual([isSo, false]);
});
