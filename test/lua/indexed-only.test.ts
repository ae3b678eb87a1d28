import { expect, test } from 'vitest';
import { indexedOnly } from '../../src/lua/indexed-only.ts';
import { parse } from '../../src/lua/parser.ts';

test.each([
  ['return KEYS[1]', ['KEYS', 'ARGV']],
  ["local function f() return redis.call('GET', KEYS[2]) .. ARGV[1] end return f()", ['KEYS', 'ARGV']],
  ['return #KEYS + ARGV[1]', ['ARGV']],
  ['local i = 1 return KEYS[i] .. ARGV[0]', []],
  ['KEYS[1] = ARGV[1]', ['ARGV']],
  ['local x x, ARGV[2] = 1, 2 return {KEYS[1.5]}', []],
  ['local KEYS = {} return #KEYS', ['KEYS', 'ARGV']],
  ['for _, key in ipairs(KEYS) do return ARGV end', []],
])('%s', (source, names) => expect(indexedOnly(parse(source, 'test').body.block, ['KEYS', 'ARGV'])).toEqual(names));
