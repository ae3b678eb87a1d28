/** Programs whose statements are broken into lines anywhere and mostly fail somewhere. Each returns the line that its error names. */
import { Random } from '../../src/base/random.ts';

/** `E` stands for an expression, `P` for one that can be called or indexed, and `S` for a statement. Tokens are divided by blanks. */
const forms = {
  S: [
    'local a = E', 'local a , b = E , E', 'return E', 'return E , E', 'P . x = E', 'P [ E ] = E', 'P . x , P . y = E , E', 'unknown = E', 'n , unknown = E , E',
    'unknown = function( ) end', 'function unknown( ) end', 'function t . none . x( ) end', 'function t . none : x( ) end', 'function n . x . y( ) end', 'P( E , E )',
    'if E then S end', 'if not t then elseif E then S end', 'while E do break end', 'repeat local a until E or t', 'for i = E , E do break end',
    'for i = 1 , E , E do break end', 'for k in E do break end', 'for k in f( E ) , E do break end', 'do S end S',
  ],
  E: [
    'P', 'P', '1', '"2"', 'n', 'n', 'none', 'E + E', 'E * E', 'E .. E', 'E .. ( E .. E )', 'E < E', 'E >= E', 'E == E', 'm == like', 'E and E', 'E or E', '- E', '# E', 'not E',
    '{ E , E }', '{ E , x = E , E , }', '{ [ E ] = E ; [ E ] = E }', 'function( ) end',
  ],
  P: [
    't', 't', 't . t', 't . n', 'm', 'unknown', 'P . t', 'P [ E ]', '( E )', 'f( E )', 'f( E , E )', 'P( E )', 'P : f( E )', 't : f( E )', 'f { E }', 'f "text"', 'P "text"',
    'math . abs( E )', 'string . rep "text"', 'fails( E )', 't . fails { }', 't : fails "text"',
  ],
} as const;
/** The forms at the beginning of each list that do not grow. */
const leaves = { S: 4, E: 7, P: 4 } as const;

const prelude = `local function f(...) return (...) end
local function fails() error('failed', 2) end
local n, none, t = 1, nil, { f = f, n = 1, fails = fails } t.t = t
local meta = { __eq = fails, __add = fails, __index = fails, __newindex = fails, __concat = fails, __unm = fails }
local m, like = setmetatable({}, meta), setmetatable({}, meta)`;

export function generateLineProgram(seed: number): string {
  const random = new Random(seed);
  const below = (count: number): number => random.uint32() % count;
  const expand = (kind: keyof typeof forms, depth: number): string => forms[kind][below(depth > 0 ? forms[kind].length : leaves[kind])]!
    .replaceAll(/\b[SEP]\b/g, (inner) => expand(inner as keyof typeof forms, depth - 1))
    .replace(/^return .*/, (last) => `do ${last} , 1 end`)
    .replace(/^\(.*/, (first) => (kind === 'S' ? `do ${first} end` : first));
  const statements = `${expand('S', 3)} ; ${expand('S', 2)}`.replaceAll(' ', () => (below(3) === 0 ? '\n' : ' '));
  // Scripts that mention coroutines are compiled in another way.
  return `${prelude}${seed % 4 === 0 ? ' -- coroutine' : ''}
local ok, message = pcall(function() ${statements} end)
return ok and 'none' or string.match(message, '^user_script:(%d+):') or 'no line'`;
}
