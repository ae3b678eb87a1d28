/**
 * Turns the bytes of a path into a `Path`. `$`, and what begins with `$.` or `$[`, is JSONPath. Anything else is a legacy path, which
 * has the same grammar behind a `$` or `$.` that is put before it. Redis's grammar is tried first, then that of RFC 9535.
 */
import { isUtf8 } from 'node:buffer';
import { copyOf } from '../../../base/copy-bytes.ts';
import { latin1 } from '../../../protocol/ascii.ts';
import { areSame } from '../document/text.ts';
import { JsonError, notUtf8, pathTooLong } from '../errors.ts';
import type { Path } from './query.ts';
import { RedisGrammar } from './redis-grammar.ts';
import { parseStandard } from './standard-grammar.ts';

const pathBytesMax = 128 * 1024;
const cachedBytesMax = 256;
const cacheSize = 512;

/** The path of commands that are given none. */
export const legacyRoot: Path = { segments: [], isLegacy: true, isStandard: false, length: 1 };

/** Recent paths by a hash of their text, so that one that comes again is found without an allocation. */
const cache = Array.from({ length: cacheSize }, (): { text: Uint8Array; path: Path } | undefined => undefined);

/** Throws JsonError. */
export function compilePath(bytes: Uint8Array, at: number, length: number): Path {
  if (length > cachedBytesMax) return parse(bytes, at, length);
  let hash = 0;
  for (let i = 0; i < length; i++) hash = (Math.imul(hash, 31) + bytes[at + i]!) | 0;
  const known = cache[hash & (cacheSize - 1)];
  if (known !== undefined && known.text.length === length && areSame(known.text, 0, bytes, at, length)) return known.path;
  const path = parse(bytes, at, length);
  cache[hash & (cacheSize - 1)] = { text: copyOf(bytes, at, at + length), path };
  return path;
}

export function isLegacyPath(text: string): boolean {
  return !/^\$(?:$|[ \t\n\r]*[.[])/.test(text);
}

function parse(bytes: Uint8Array, at: number, length: number): Path {
  if (length > pathBytesMax) throw new JsonError(pathTooLong);
  if (!isUtf8(bytes.subarray(at, at + length))) throw new JsonError(notUtf8);
  const given = latin1(bytes, at, length);
  if (given === '.') return legacyRoot;
  const isLegacy = isLegacyPath(given);
  const prefix = given.startsWith('.') ? '$' : '$.';
  const grammar = new RedisGrammar(isLegacy ? prefix + given : given);
  const segments = grammar.parse();
  if (segments !== undefined) return { segments, isLegacy, isStandard: false, length };
  const standard = parseStandard(isLegacy ? (given.startsWith('[') ? '$' : prefix) + given : given);
  if (standard === undefined) throw new JsonError(grammar.error);
  return { segments: standard, isLegacy, isStandard: true, length };
}
