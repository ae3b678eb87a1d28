/** A library that keeps state is executed by one thread; a wrong no would give each thread variables of its own. */
import { expect, test } from 'vitest';
import { parse } from '../../../src/lua/parser.ts';
import { keepsState } from '../../../src/scripting/library-state.ts';

function judge(head: string, body: string): boolean {
  return keepsState(parse(`${head}\nredis.register_function{function_name = 'f', flags = {'no-writes'}, callback = function(keys, args) ${body} end}`, 'test').body);
}

test.each([
  ['', 'local t = {} t[1] = 1 table.insert(t, args) keys[1] = t return t'],
  ['', 'local n = 0 local function count() n = n + 1 end count() return n'],
  ["local prefix, most = 'a:', 10", "return redis.call('INCRBY', prefix .. keys[1], most)"],
  ['local function add(t) t.n = 1 end', 'add(args)'],
  ['local odd, even function odd(n) return even(n) end function even(n) return n end', 'return odd(1)'],
  ['local M = {} function M.twice(n) return 2 * n end', 'return M.twice(1)'],
  ['local squares = {} for i = 1, 9 do squares[i] = i * i end', 'return squares[#squares]'],
  ["local names = {'a', 'b'}", "for _, name in ipairs(names) do redis.call('DEL', name) end return table.concat(names), unpack(names)"],
  ['local config = {most = 3, plans = {free = {rate = 1}}}', 'local plan = config.plans[args[1]] or config.plans.free if plan then return plan.rate + config.most end'],
  ["local register = redis.register_function register('g', function() end) redis.log(redis.LOG_DEBUG, 'here')", ''],
])('keeps nothing: %s / %s', (head, body) => expect(judge(head, body)).toBe(false));

test.each([
  ['local n = 0', 'n = n + 1'],
  ['local cache', 'local other other, cache = 1, {}'],
  ['local function g() end', 'function g() end'],
  ['local g do local n = 0 g = function() n = n + 1 end end', 'g()'],
  ["for i = 1, 2 do redis.register_function('g' .. i, function() i = i + 1 end) end", ''],
  ['local function counter() local n = 0 return function() n = n + 1 end end local count = counter()', 'count()'],
  ['local g for _ in function() local n = 0 g = function() n = n + 1 end end do end', 'g()'],
  ["local word = ('a b'):gmatch('%a')", 'return word()'],
  ['local t = {}', 't[args[1]] = 1'],
  ['local t = {}', 'table.insert(t, 1)'],
  ['local t = {}', "rawset(t, 'a', 1)"],
  ['local t = {}', 'local u = args[1] and (t) u.a = 1'],
  ['local t = {}', 'local u u = t u.a = 1'],
  ['local t = {}', 'local u = {t} u[1].a = 1'],
  ['local t = {}', 'next({[t] = 1}).a = 1'],
  ['local t = {}', 'local u = {} u[t] = 1 next(u).a = 1'],
  ['local t = {}', 'local _, u = pairs(t) u.a = 1'],
  ['local t = {}', 'local _ = t + setmetatable({}, {__add = function(u) u.a = 1 end})'],
  ['local t = {}', 'local _ = setmetatable({}, {__index = function(_, u) u.a = 1 end})[t]'],
  ['local t = {}', 'for _ in function(u) u.a = 1 end, t do end'],
  ['local t = {} local function get() return t end', 'get().a = 1'],
  ['local t = {} local function unpack(u) u.a = 1 end', 'unpack(t)'],
  ['local t = {} function t:add() self.a = 1 end', 't:add()'],
  ['local t = {} t.inner = {}', 't.inner.a = 1'],
  ['local t t = {}', 't.a = 1'],
  ['local t = {inner = {}}', 't[args[1]].a = 1'],
  ["local t = {['in' .. 'ner'] = {}}", 't.inner.a = 1'],
  ['local t = {{}}', 'for _, u in pairs(t) do u.a = 1 end'],
  ['local t = {{}}', 'unpack(t).a = 1'],
  ['local t = {[{}] = 1}', 'next(t).a = 1'],
  ['local t = {}', 'repeat local u = t until table.insert(u, 1)'],
])('keeps state: %s / %s', (head, body) => expect(judge(head, body)).toBe(true));
