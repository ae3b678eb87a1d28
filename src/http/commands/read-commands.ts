/**
 * Reads commands out of requests, in the forms of Upstash's REST API.
 *
 *   /set/foo/bar?EX=100       the words of a command, and more of them
 *   /set/foo?EX=100  + body   the body comes behind the words of the path
 *   /                + body   a command as a JSON array
 *   /pipeline, /multi-exec    several, as an array of arrays
 */
import { isUtf8 } from 'node:buffer';
import { HttpError } from '../http-error.ts';
import type { Words } from '../http-host.ts';
import { wordOfString } from './json-bytes.ts';

/** The longest JSON that is read. To read it keeps the front door from everybody else; a longer value can be a body by itself. */
export const jsonBytesMax = 10 * 1024 * 1024;

/** Is found wherever there may be a number that JavaScript would write otherwise: all but short integers. */
const unusualNumber = /[[,]\s*(?:-0|-?\d{1,15}[.eE]|-?\d{16})/;
const tokenStart = '_token=';
const utf8 = new TextDecoder();

/** Returns the path and the query of a URL. */
export function splitUrl(url: string): readonly [path: string, query: string] {
  return splitOnce(url, '?');
}

/** Returns the token in the query of a URL, with one character for each byte. */
export function tokenIn(url: string): string | undefined {
  const part = splitUrl(url)[1].split('&').find((one) => one.startsWith(tokenStart));
  return part === undefined ? undefined : decodeInQuery(part.slice(tokenStart.length)).toString('latin1');
}

/** Returns the command in a URL whose path is not `/`. */
export function commandInUrl(url: string, body: Uint8Array): Words {
  const [path, query] = splitUrl(url);
  const options = query.split('&').filter((part) => !part.startsWith(tokenStart));
  // A flag is `NX`, or `NX=` as URLSearchParams writes it.
  const words = options.flatMap((part) => splitOnce(part, '=')).filter((word) => word !== '');
  return [...path.slice(1).split('/').map(decode), ...(body.length === 0 ? [] : [body]), ...words.map(decodeInQuery)];
}

export function commandInJson(body: Uint8Array): Words {
  return commandOf(parse(body));
}

export function commandsInJson(body: Uint8Array): readonly Words[] {
  const commands = parse(body);
  if (!Array.isArray(commands) || commands.length === 0) throw malformed();
  return commands.map(commandOf);
}

function parse(body: Uint8Array): unknown {
  if (body.length > jsonBytesMax) throw new HttpError(413, 'ERR the JSON is too long: send a long value as the body of a request to /set/key');
  if (!isUtf8(body)) throw new HttpError(400, 'ERR JSON has to be UTF-8: send other bytes as the body of a request to /set/key');
  const text = utf8.decode(body);
  try {
    return JSON.parse(text, unusualNumber.test(text) ? asWritten : undefined) as unknown;
  } catch {
    throw malformed();
  }
}

/** Keeps a number as it is written, since JavaScript would round a long one and turn 1.0 into 1. */
function asWritten(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  return typeof value === 'number' ? (context?.source ?? String(value)) : value;
}

function commandOf(words: unknown): Words {
  if (!Array.isArray(words) || words.length === 0) throw malformed();
  return words.map((word: unknown) => {
    if (typeof word === 'string') return wordOfString(word);
    if (typeof word === 'number' || typeof word === 'boolean') return String(word);
    throw malformed();
  });
}

function malformed(): HttpError {
  return new HttpError(400, 'ERR a command has to be a JSON array of strings, numbers and booleans');
}

function splitOnce(text: string, separator: string): readonly [string, string] {
  const at = text.indexOf(separator);
  return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)];
}

function decodeInQuery(part: string): Buffer {
  return decode(part.replaceAll('+', '%20'));
}

/** Returns the bytes of a part of a URL, which need not be UTF-8. */
function decode(part: string): Buffer {
  return Buffer.from(part.replaceAll(/%([0-9a-f]{2})/gi, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16))), 'latin1');
}
