/**
 * Reads key names and patterns as our commands print them: with `\xNN` for a byte (base/name-text.ts), or in double
 * quotes with redis-cli's escapes. Names and patterns have one character for each byte.
 */
import { isQuotedForm } from '../base/name-text.ts';
import { byteText } from '../base/text-file.ts';
import { splitWords } from '../base/words.ts';

export function parseKeyName(word: string): string {
  if (isQuotedForm(word)) return byteText(splitWords(word)![0]!);
  return byteText(word).replaceAll(/\\x[\da-fA-F]{2}/g, byteOf);
}

/** A byte that is given as `\xNN` is never a wildcard, and a quoted name matches only itself. */
export function parseKeyPattern(word: string): string {
  if (isQuotedForm(word)) return exactPattern(parseKeyName(word));
  return byteText(word).replaceAll(/\\\\|\\x[\da-fA-F]{2}/g, (escape) =>
    escape === '\\\\' ? escape : exactPattern(byteOf(escape)),
  );
}

/** Returns the pattern that matches only this name. It never looks like an option. */
export function exactPattern(name: string): string {
  return name.replaceAll(/^-|[*?[\]\\]/g, String.raw`\$&`);
}

function byteOf(escape: string): string {
  return String.fromCodePoint(Number.parseInt(escape.slice(2), 16));
}
