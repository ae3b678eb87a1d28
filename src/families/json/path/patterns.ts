/**
 * The regular expressions of filters. The library re2js compiles them, and is loaded with the first. Its own matching cannot be stopped, so an
 * Automaton runs its programs.
 */
import { createRequire } from 'node:module';
import type { RE2JS } from 're2js';
import { Automaton, Op, type Program } from '../../../structures/automaton.ts';
import { JsonError, patternTooLarge } from '../errors.ts';
import type { Operator } from './query.ts';

const patternBytesMax = 1024;
const instructionsMax = 10_000;
const cacheSize = 32;
/** An escape, a class, a count of repetitions, or any other character. */
const token = /\\.|\[(?:\\.|[^\\\]])*\]|\{(?:\d+,)?(\d+),?\}|./gs;

/** An instruction of re2js. The bits that its checks have in `arg` are those of Position. */
interface Instruction {
  readonly op: number;
  readonly out: number;
  readonly arg: number;
  matchRune(character: number): boolean;
}

const Code = { alternative: 1, lastAlternative: 2, capture: 3, check: 4, fail: 5, match: 6, nothing: 7, firstRune: 8, lastRune: 11 } as const;

let library: typeof import('re2js') | undefined;
const cache = new Map<string, Automaton | null>();

/**
 * Compiles a pattern that has one character for each byte, or returns null if it is invalid. `match` and `search` take a pattern of RFC 9485, in
 * which a dot matches no carriage return, and `match` has it match all of a text. `onCompile` is told the number of instructions, unless the
 * pattern is a recent one.
 */
export function compilePattern(pattern: string, operator: Operator, onCompile: (instructions: number) => void): Automaton | null {
  if (pattern.length > patternBytesMax) throw new JsonError(patternTooLarge);
  const key = `${operator} ${pattern}`;
  const known = cache.get(key);
  if (known !== undefined) return known;
  const source = operator === '=~' ? pattern : pattern.replaceAll(token, (part) => (part === '.' ? '[^\\n\\r]' : part));
  if (expandedLength(source) > instructionsMax) throw new JsonError(patternTooLarge);
  const compiled = compile(fromUtf8(source));
  const instructions = compiled?.programSize() ?? pattern.length;
  if (instructions > instructionsMax) throw new JsonError(patternTooLarge);
  const automaton = compiled && new Automaton(programOf(compiled, operator === 'match'));
  if (cache.size === cacheSize) cache.clear();
  cache.set(key, automaton);
  onCompile(instructions);
  return automaton;
}

function programOf(compiled: RE2JS, isWhole: boolean): Program {
  const { start, inst } = compiled.re2().prog as { readonly start: number; readonly inst: readonly Instruction[] };
  return {
    start, isWhole, isUtf8: true, ops: inst.map(opOf), next: inst.map(({ out }) => out),
    other: inst.map(({ op, arg }) => (op === Code.capture || op === Code.nothing ? 0 : arg)), accepts: (i, character) => inst[i]!.matchRune(character),
  };
}

function opOf({ op }: Instruction): number {
  if (op === Code.alternative || op === Code.lastAlternative) return Op.fork;
  if (op === Code.capture || op === Code.check || op === Code.nothing) return Op.check;
  return op >= Code.firstRune && op <= Code.lastRune ? Op.consume : op === Code.match ? Op.match : Op.fail;
}

/** Decodes a text that has one character for each byte of its UTF-8. */
function fromUtf8(text: string): string {
  return /[\x80-\xff]/.test(text) ? Buffer.from(text, 'latin1').toString() : text;
}

/** Returns about how many parts a pattern has with its repetitions written out. That is known much sooner than its instructions are. */
function expandedLength(source: string): number {
  const outer: number[] = [];
  let length = 0;
  let last = 0;
  for (const [part, count] of source.matchAll(token)) {
    if (count !== undefined) {
      length += last * Number(count);
    } else if (part === '(') {
      outer.push(length);
      length = last = 0;
    } else {
      last = part === ')' ? length : 1;
      length += part === ')' ? outer.pop() ?? 0 : 1;
    }
  }
  return outer.reduce((sum, each) => sum + each, length);
}

function compile(source: string): RE2JS | null {
  library ??= createRequire(import.meta.url)('re2js') as typeof import('re2js');
  try {
    return library.RE2JS.compile(source);
  } catch (error) {
    if (error instanceof library.RE2JSException) return null;
    throw error;
  }
}
