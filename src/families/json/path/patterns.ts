/** The regular expressions of filters. RE2 matches in time that is linear in the text, and is loaded with the first of them. */
import { createRequire } from 'node:module';
import type { RE2JS } from 're2js';
import { JsonError, patternTooLarge } from '../errors.ts';

const patternBytesMax = 1024;
const instructionsMax = 10_000;
const cacheSize = 32;

let library: typeof import('re2js') | undefined;
const cache = new Map<string, RE2JS | null>();

/**
 * Compiles a pattern that has one character for each byte, or returns null if it is invalid. In a pattern of RFC 9485, which `isStandard`
 * asks for, a dot matches no carriage return. `onCompile` is told the number of instructions, unless the pattern is a recent one.
 */
export function compilePattern(pattern: string, isStandard: boolean, onCompile: (instructions: number) => void): RE2JS | null {
  if (pattern.length > patternBytesMax) throw new JsonError(patternTooLarge);
  const source = isStandard ? pattern.replaceAll(/\\.|\[(?:\\.|[^\\\]])*\]|\./gs, (part) => (part === '.' ? '[^\\n\\r]' : part)) : pattern;
  let compiled = cache.get(source);
  if (compiled !== undefined) return compiled;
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

function compile(source: string): RE2JS | null {
  library ??= createRequire(import.meta.url)('re2js') as typeof import('re2js');
  try {
    return library.RE2JS.compile(source);
  } catch (error) {
    if (error instanceof library.RE2JSException) return null;
    throw error;
  }
}
