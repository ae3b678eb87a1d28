/**
 * Shows keys and values exactly. The page keeps them as strings with one character for each byte. What is no printable UTF-8 is written
 * as `\xNN` in a colour of its own, so it cannot be taken for a stored backslash.
 */
import { make } from './elements.js';

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
/** Printable ASCII, something that looks like one character of UTF-8, or any other byte. */
const piece = /[ -~]+|[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|./gs;
const invisible = /^[\p{Cc}\p{Cf}\p{Co}\p{Z}]$/u;
const jsonToken = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^ \t\r\n"{}[\],:]+/gs;
const hexLineBytes = 16;

/** @param {string} text */
export function bytesOf(text) {
  return Array.from(encoder.encode(text), (byte) => String.fromCharCode(byte)).join('');
}

/**
 * Returns the text of these bytes, or undefined if they are not UTF-8.
 * @param {string} bytes
 */
export function textOf(bytes) {
  try {
    return decoder.decode(Uint8Array.from(bytes, (character) => character.charCodeAt(0)));
  } catch {
    return undefined;
  }
}

/**
 * Returns an element that shows the bytes. With `keepsLines`, line feeds and tabs stay as they are.
 * @param {string} bytes
 */
export function exact(bytes, keepsLines = false) {
  if (bytes === '') return make('span', { class: 'text escape' }, '(empty)');
  const start = keepsLines ? 0 : bytes.search(/[^ ]|$/);
  let end = bytes.length;
  while (end > start && bytes[end - 1] === ' ') end--;
  /** @type {{ text: string, isEscape: boolean }[]} */
  const runs = [];
  const add = (/** @type {string} */ text, /** @type {boolean} */ isEscape) => {
    const last = runs.at(-1);
    if (last?.isEscape === isEscape) last.text += text;
    else if (text !== '') runs.push({ text, isEscape });
  };
  // Spaces at the ends would not be seen.
  add(escaped(bytes.slice(0, start)), true);
  for (const [part] of bytes.slice(start, end).matchAll(piece)) {
    const text = /^[ -~]/.test(part) || (keepsLines && /[\n\t]/.test(part)) ? part : printable(part);
    add(text ?? escaped(part), text === undefined);
  }
  add(escaped(bytes.slice(end)), true);
  return make('span', { class: 'text' }, ...runs.map(({ text, isEscape }) => (isEscape ? make('span', { class: 'escape' }, text) : text)));
}

/**
 * Returns a glob pattern for a text field, with `\xNN` for each byte that is no printable UTF-8.
 * @param {string} pattern
 */
export function patternText(pattern) {
  // Before other characters a backslash has no effect, and it would be taken for the start of `\xNN`.
  const plain = pattern.replaceAll(/\\(.)/gs, (pair, next) => (/[ -wyz{|}~]/.test(next) ? pair : next));
  return plain.replaceAll(piece, (part) => (
    /^[ -~]/.test(part) ? part : printable(part) ?? Array.from(part, (byte) => `\\x${hexOf(byte)}`).join('')));
}

/**
 * The reverse of `patternText`.
 * @param {string} text
 */
export function patternOf(text) {
  return bytesOf(text).replaceAll(/\\(?:x([\da-fA-F]{2})|.)/gs, (pair, code) => (
    code === undefined ? pair : String.fromCharCode(Number.parseInt(code, 16)).replace(/[*?[\]\\]/, '\\$&')));
}

/** @param {string} character the bytes of one */
function printable(character) {
  const text = textOf(character);
  return text === undefined || invisible.test(text) ? undefined : text;
}

/** @param {string} bytes */
function escaped(bytes) {
  return Array.from(bytes, (byte) => ({ '\n': '\\n', '\r': '\\r', '\t': '\\t' })[byte] ?? `\\x${hexOf(byte)}`).join('');
}

/** @param {string} byte */
export function hexOf(byte) {
  return byte.charCodeAt(0).toString(16).padStart(2, '0');
}

/** @param {string} bytes */
export function hexDump(bytes) {
  return Array.from({ length: Math.ceil(bytes.length / hexLineBytes) }, (_, line) => {
    const part = bytes.slice(line * hexLineBytes, (line + 1) * hexLineBytes);
    const offset = (line * hexLineBytes).toString(16).padStart(8, '0');
    return `${offset}  ${Array.from(part, hexOf).join(' ').padEnd(3 * hexLineBytes)} ${part.replaceAll(/[^ -~]/g, '.')}`;
  }).join('\n');
}

/**
 * Returns a JSON object or array with line ends and indentation, or undefined for anything else. Only white space changes: numbers keep
 * their digits, strings their escapes, and members their order.
 * @param {string} bytes
 */
export function indentedJson(bytes) {
  try {
    if (!/^\s*[[{]/.test(bytes)) return undefined;
    JSON.parse(bytes);
  } catch {
    return undefined;
  }
  let depth = 0;
  const newLine = () => `\n${'  '.repeat(Math.min(depth, 40))}`;
  return Array.from(bytes.matchAll(jsonToken), ([token]) => {
    if (token === '{' || token === '[') depth++;
    if (token === '}' || token === ']') {
      depth--;
      return newLine() + token;
    }
    if (token === ':') return ': ';
    return token === '{' || token === '[' || token === ',' ? token + newLine() : token;
  }).join('');
}
