/** The regular expressions of filters. RE2 matches in time that is linear in the text, and is loaded with the first of them. */
import { createRequire } from 'node:module';
import type { RE2JS } from 're2js';
import { JsonError, patternTooLarge } from '../errors.ts';

const patternBytesMax = 1024;
const instructionsMax = 10_000;
const cacheSize = 32;
/** An escape, a class, a count of repetitions, or any other character. */
const token = /\\.|\[(?:\\.|[^\\\]])*\]|\{(?:\d+,)?(\d+),?\}|./gs;

let library: typeof import('re2js') | undefined;
const cache = new Map<string, RE2JS | null>();

/**
 * Compiles a pattern that has one character for each byte, or returns null if it is invalid. In a pattern of RFC 9485, which `isStandard`
 * asks for, a dot matches no carriage return. `onCompile` is told the number of instructions, unless the pattern is a recent one.
 */
export function compilePattern(pattern: string, isStandard: boolean, onCompile: (instructions: number) => void): RE2JS | null {
  if (pattern.length > patternBytesMax) throw new JsonError(patternTooLarge);
  const source = isStandard ? pattern.replaceAll(token, (part) => (part === '.' ? '[^\\n\\r]' : part)) : pattern;
  let compiled = cache.get(source);
  if (compiled !== undefined) return compiled;
  if (expandedLength(source) > instructionsMax) throw new JsonError(patternTooLarge);
  compiled = compile(fromUtf8(source));
  const instructions = compiled?.programSize() ?? pattern.length;
  if (instructions > instructionsMax) throw new JsonError(patternTooLarge);
  if (cache.size === cacheSize) cache.clear();
  cache.set(source, compiled);
  onCompile(instructions);
  return compiled;
}

/** Decodes a text that has one character for each byte of its UTF-8. */
export function fromUtf8(text: string): string {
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
