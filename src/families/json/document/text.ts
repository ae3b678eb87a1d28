/**
 * Reads canonical text, which is JSON as JSON.GET prints it: valid, without white space, with numbers in their shortest form and
 * only the escapes that are necessary. So equal strings and equal numbers have equal bytes. A byte that is no part of a number
 * always follows the text.
 *
 * A draft is canonical text on its way into a document. Each of its containers that has to become a node (slots.ts) opens with the
 * node's `Form` instead of a bracket. A draft without any is plain.
 */
import { latin1 } from '../../../protocol/ascii.ts';

export const quote = 0x22;
export const comma = 0x2c;
export const minus = 0x2d;
export const point = 0x2e;
export const zero = 0x30;
export const colon = 0x3a;
export const backslash = 0x5c;
export const openArray = 0x5b;
export const closeArray = 0x5d;
export const openObject = 0x7b;
export const closeObject = 0x7d;
export const letterE = 0x65;
export const letterF = 0x66;
export const letterN = 0x6e;
export const letterT = 0x74;
export const letterU = 0x75;

/** The longest container that is kept as text. This bounds what a look-up scans and what a change copies. */
export const textBytesMax = 1024;
/** The most containers that a client may nest, as in Redis. */
export const depthMax = 127;

/** What a node holds: floats of 16 or 32 bits, values of any type, or members. `doubles` is an array of numbers that all become doubles. */
export const Form = { float16: 1, bfloat16: 2, float32: 3, doubles: 4, array: 5, object: 6 } as const;

export const JsonType = { null: 0, boolean: 1, integer: 2, number: 3, string: 4, array: 5, object: 6 } as const;
export type JsonType = (typeof JsonType)[keyof typeof JsonType];

/** The letters that follow a backslash, and the characters that they stand for. */
export const escapeLetters = '"\\bfnrt';
export const escapedCharacters = '"\\\b\f\n\r\t';

export function isForm(byte: number): boolean {
  return byte >= Form.float16 && byte <= Form.object;
}

export function isDigit(byte: number): boolean {
  return byte >= zero && byte <= zero + 9;
}

export function typeOfText(bytes: Uint8Array, at: number): JsonType {
  const first = bytes[at]!;
  if (first === quote) return JsonType.string;
  if (first === openObject || first === Form.object) return JsonType.object;
  if (first === openArray || isForm(first)) return JsonType.array;
  if (first === letterN) return JsonType.null;
  if (first === letterT || first === letterF) return JsonType.boolean;
  let next = at + 1;
  while (isDigit(bytes[next]!)) next++;
  return bytes[next] === point || bytes[next] === letterE ? JsonType.number : JsonType.integer;
}

/** Returns the position behind the value that begins at `at`. */
export function skipValue(bytes: Uint8Array, at: number): number {
  const first = bytes[at]!;
  if (first === quote) return skipString(bytes, at);
  if (first === openArray || first === openObject || first <= Form.object) return skipContainer(bytes, at);
  if (first === letterF) return at + 5;
  if (first === letterT || first === letterN) return at + 4;
  let next = at + 1;
  for (let byte = bytes[next]!; isDigit(byte) || byte === point || byte === letterE || byte === minus; byte = bytes[next]!) next++;
  return next;
}

export function skipString(bytes: Uint8Array, at: number): number {
  let next = at + 1;
  for (let byte = bytes[next]!; byte !== quote; byte = bytes[next]!) next += byte === backslash ? 2 : 1;
  return next + 1;
}

/**
 * Returns where the next element or member of a container begins, or 0 at its end. `at` is the position of the container for the
 * first, and else the position behind the previous one.
 */
export function nextItem(bytes: Uint8Array, at: number): number {
  return isCloser(bytes[at]!) || isCloser(bytes[at + 1]!) ? 0 : at + 1;
}

/** Returns the length in bytes of the string whose escaped characters are [at, end). */
export function unescapedLength(bytes: Uint8Array, at: number, end: number): number {
  let length = 0;
  for (let next = at; next < end; length++) next += bytes[next] !== backslash ? 1 : bytes[next + 1] === letterU ? 6 : 2;
  return length;
}

/** Returns the string whose escaped characters are [at, end), with one character for each byte of its UTF-8. */
export function unescape(bytes: Uint8Array, at: number, end: number): string {
  const text = latin1(bytes, at, end - at);
  return text.includes('\\') ? JSON.parse(`"${text}"`) as string : text;
}

/** Returns the members of an object: the positions of their values by their escaped names. A repeated name has its last value. */
export function membersOf(bytes: Uint8Array, at: number): Map<string, number> {
  const members = new Map<string, number>();
  for (let name = nextItem(bytes, at); name !== 0;) {
    const value = skipString(bytes, name) + 1;
    members.set(latin1(bytes, name + 1, value - name - 3), value);
    name = nextItem(bytes, skipValue(bytes, value));
  }
  return members;
}

export function areSame(a: Uint8Array, aAt: number, b: Uint8Array, bAt: number, length: number): boolean {
  for (let i = 0; i < length; i++) if (a[aAt + i] !== b[bAt + i]) return false;
  return true;
}

function isCloser(byte: number): boolean {
  return byte === closeArray || byte === closeObject;
}

function skipContainer(bytes: Uint8Array, at: number): number {
  let next = at + 1;
  for (let depth = 1; depth > 0;) {
    const byte = bytes[next]!;
    if (byte === quote) {
      next = skipString(bytes, next);
      continue;
    }
    if (byte === openArray || byte === openObject || byte <= Form.object) depth++;
    else if (isCloser(byte)) depth--;
    next++;
  }
  return next;
}
