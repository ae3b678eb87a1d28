/** Writes a name of any bytes as text that is safe to show, and from which the bytes can be told again. */
import { isUtf8 } from 'node:buffer';
import { printable } from './printable.ts';

const unusual = /[\xC2-\xDF][\x80-\xBF]|[\xE0-\xEF][\x80-\xBF]{2}|[\xF0-\xF4][\x80-\xBF]{3}|[^ -~]|\\(?=x)/g;

/** Takes one character for each byte. Printable UTF-8 stays as it is. Other bytes become `\xNN`, as does a backslash before an x. */
export function nameText(name: string): string {
  return escapeOpeningQuote(escapeBytes(name));
}

/** Like `nameText`, for a glob pattern. Its escaped backslashes stay as they are. */
export function patternText(pattern: string): string {
  return escapeOpeningQuote(pattern.split('\\\\').map(escapeBytes).join('\\\\'));
}

/** Whether a text is a name as redis-cli quotes it. Without any escape, the quotes are a part of the name. */
export function isQuotedForm(text: string): boolean {
  return text.includes('\\') && /^"[^"\\]*"$/.test(text.replaceAll(/\\["\\abnrtx]/g, '_'));
}

function escapeOpeningQuote(text: string): string {
  return isQuotedForm(text) ? `\\x22${text.slice(1)}` : text;
}

function escapeBytes(name: string): string {
  return name.replaceAll(unusual, (found) => {
    const bytes = Buffer.from(found, 'latin1');
    const character = bytes.toString();
    const isPrintable = bytes.length > 1 && isUtf8(bytes) && printable(character) === character;
    return isPrintable ? character : bytes.toString('hex').replaceAll(/../g, String.raw`\x$&`);
  });
}
