/**
 * No text of a script gets into the JavaScript that is made of it: whatever a script says, what is left of its JavaScript
 * without string literals is of the few words and signs that the compiler writes. Scripts are made of Lua's tokens, and of
 * JavaScript's, from seeds.
 */
import { Script } from 'node:vm';
import { expect, test } from 'vitest';
import { Random } from '../../src/base/random.ts';
import { Compiler } from '../../src/lua/compiler.ts';
import { LuaError } from '../../src/lua/lua-error.ts';
import { parse } from '../../src/lua/parser.ts';
import { roundsOf } from '../support/long-run.ts';
import { evaluate, globals } from './sandbox.ts';

const SCRIPTS = roundsOf(20_000);
const ours = new Set(`function var keyed let const for if else while return break continue typeof new undefined true false yield resumable spread first none look countdown
  iterate invoke LuaTable listOf tableOf oldArguments callable method field item index setIndex loopNumber negate length add subtract multiply divide
  modulo power concat less lessOrEqual greater greaterOrEqual equals advance take call state key value more e Infinity G T V`.split(/\s+/));
const numbered = /^[vtuCP]\d+$/;
const hostile = [
  'process', 'globalThis', 'require', 'constructor', '__proto__', 'prototype', 'eval', 'this', 'arguments', 'import', 'var', 'let', 'class', 'T', 'V', 'G', 'C0',
  "'`${process.exit()}`'", "'\\\\'", "'*/'", "'//'", "'\\n'", "'\\226\\128\\168'", '"\\\'"', '[[`]]', '[==[ ]] ${x} ]==]', '-- */ process.exit()\n', '--[[ ` ]]',
];
const tokens = [
  ...hostile, 'local', 'function', 'end', 'if', 'then', 'else', 'while', 'do', 'for', 'in', 'repeat', 'until', 'return', 'break', 'nil', 'true', 'not', 'and', 'or',
  '=', '==', '~=', '<', '(', ')', '{', '}', '[', ']', ',', ';', '.', ':', '..', '...', '+', '-', '*', '/', '%', '^', '#', '1', '0x10', '1e3', '\n',
];
/** Texts to put around what the tokens make, so that more of it can be parsed. */
const frames: readonly (readonly [before: string, after: string])[] = [
  ['', ''], ['return ', ''], ['local x = ', ''], ['f(', ')'], ['return {', '}'], ['for i = 1, 2 do ', ' end'], ['local function f(a, ...) ', ' end'], ['x.', ' = 1'], ['x[', '] = 1'],
];

/** Returns the JavaScript of a script, or undefined if the script has a syntax error. */
function compiled(source: string): string | undefined {
  try {
    const { body, variables } = parse(source, 'test');
    const compiler = new Compiler({ globals, parameters: ['KEYS'], itemReaders: [], isResumable: source.length % 2 === 0, takesForms: source.length % 3 === 0, isValue: false }, variables);
    const text = compiler.chunk(body, 1);
    return `function(){${compiler.lasting.text}return ${text}}`;
  } catch (error) {
    if (error instanceof LuaError) return undefined;
    throw error;
  }
}

/** Returns whether a text is JavaScript that has only the compiler's own words outside its strings. */
function isOurs(text: string): boolean {
  const bare = text.replaceAll(/"(?:[^"\\\n]|\\["\\bfnrtu])*"/g, '');
  const words = bare.match(/[A-Za-z_]\w*/g)!;
  return isJavaScript(text) && /^[\w\s(){}[\].,;:?!<>=+\-*/%&|]*$/.test(bare) && words.every((word) => ours.has(word) || numbered.test(word));
}

function isJavaScript(text: string): boolean {
  try {
    const script = new Script(`(${text})`);
    return script instanceof Script;
  } catch {
    return false;
  }
}

test('no text of a script gets into its JavaScript', () => {
  const random = new Random(1);
  const escaped: string[] = [];
  let count = 0;
  for (let i = 0; i < SCRIPTS; i++) {
    const words = Array.from({ length: 1 + random.below(7) }, () => tokens[random.below(tokens.length)]!);
    const [before, after] = frames[random.below(frames.length)]!;
    const source = `${before}${words.join(' ')}${after}`;
    const text = compiled(source);
    if (text === undefined) continue;
    count++;
    if (!isOurs(text)) escaped.push(source);
  }
  expect(escaped).toEqual([]);
  expect(count).toBeGreaterThan(SCRIPTS / 20);
});

test('a script reaches nothing of the host', () => {
  for (const name of ['process', 'globalThis', 'require', 'constructor', '__proto__', 'toString']) {
    expect(evaluate(`return ${name}`)).toBe(`error: test:1: no global ${name}`);
    for (const value of ["''", '{}', 'cjson', 'string']) expect(evaluate(`return (${value}).${name}`), `${value}.${name}`).toBeUndefined();
    expect(evaluate(`return (type).${name}`)).toBe("error: test:1: attempt to index global 'type' (a function value)");
  }
});

test.each([
  ['parentheses', `return ${'('.repeat(10_000)}1${')'.repeat(10_000)}`],
  ['tables', `return ${'{'.repeat(10_000)}${'}'.repeat(10_000)}`],
  ['functions', `${'return function() '.repeat(10_000)}${'end '.repeat(10_000)}`],
  ['a long sum', `return ${'1+'.repeat(200_000)}1`],
  ['a long text', `return ${"'x'..".repeat(10_000)}'x'`],
  ['many conditions', `if x then ${'elseif x then '.repeat(20_000)} end`],
])('%s nested too deeply are an error', (_, source) => {
  expect(evaluate(source)).toMatch(/^error: test(:1)?: chunk has too many syntax levels$/);
});
