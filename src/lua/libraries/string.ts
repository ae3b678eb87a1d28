/** The library `string`, whose functions are also the methods of all strings. */
import { badArgument, integerArgument, numberArgument, optionalInteger, textArgument } from '../arguments.ts';
import { charge, countBytes, countSteps, settled } from '../countdown.ts';
import { fault } from '../lua-error.ts';
import { Match } from '../match.ts';
import { index, isTrue, stringMeta, textOf } from '../operators.ts';
import { patternOf } from '../pattern.ts';
import { giving } from '../result-kinds.ts';
import { format } from '../string-format.ts';
import { LuaTable } from '../table.ts';
import { first, typeName, type LuaFunction, type LuaValue } from '../value.ts';
import { protect, tableWith } from './library.ts';

const specials = /[\^$*+?.([%-]/;
/** The longest text that JavaScript makes. */
const lengthMax = 2 ** 29 - 24;

/** Returns the index that a place means, which counts from the end when it is below zero. */
function fromEnd(place: number, length: number): number {
  return place >= 0 ? place : Math.max(0, length + place + 1);
}

const byte: LuaFunction = function byte(value, from, to) {
  const text = textArgument(value, 1, 'byte', arguments.length);
  const first1 = fromEnd(optionalInteger(from, 1, 2, 'byte'), text.length);
  const start = Math.max(1, first1);
  const end = Math.min(text.length, fromEnd(optionalInteger(to, first1, 3, 'byte'), text.length));
  if (start === end) return text.charCodeAt(start - 1);
  countSteps(Math.max(0, end - start));
  return Array.from({ length: Math.max(0, end - start + 1) }, (_, i) => text.charCodeAt(start - 1 + i));
};

const char: LuaFunction = (...args) => {
  const bytes = args.map((arg, i) => {
    const code = integerArgument(arg, i + 1, 'char', args.length);
    if (code < 0 || code > 0xff) throw badArgument(i + 1, 'char', 'invalid value');
    return code;
  });
  return String.fromCharCode(...bytes);
};

const dump: LuaFunction = function dump() {
  throw fault('unable to dump given function');
};

const formatFunction: LuaFunction = function formatFunction(template, ...args) {
  return format(textArgument(template, 1, 'format', arguments.length), args);
};

const length: LuaFunction = function length(value) {
  return textArgument(value, 1, 'len', arguments.length).length;
};

/** Changes letters of ASCII alone. */
const lower: LuaFunction = function lower(value) {
  const text = textArgument(value, 1, 'lower', arguments.length);
  countBytes(text.length);
  return text.replaceAll(/[A-Z]+/g, (letters) => letters.toLowerCase());
};

const upper: LuaFunction = function upper(value) {
  const text = textArgument(value, 1, 'upper', arguments.length);
  countBytes(text.length);
  return text.replaceAll(/[a-z]+/g, (letters) => letters.toUpperCase());
};

const rep: LuaFunction = function rep(value, times) {
  const text = textArgument(value, 1, 'rep', arguments.length);
  const count = Math.max(0, integerArgument(times, 2, 'rep', arguments.length));
  if (text.length * count > lengthMax) throw fault('not enough memory');
  return settled(text.repeat(count));
};

const reverse: LuaFunction = function reverse(value) {
  const text = textArgument(value, 1, 'reverse', arguments.length);
  countBytes(text.length);
  return Buffer.from(Buffer.from(text, 'latin1').toReversed()).toString('latin1');
};

const sub: LuaFunction = function sub(value, from, to) {
  const text = textArgument(value, 1, 'sub', arguments.length);
  const start = typeof from === 'number' ? Math.trunc(from) : integerArgument(from, 2, 'sub', arguments.length);
  const end = optionalInteger(to, -1, 3, 'sub');
  return text.slice(Math.max(1, fromEnd(start, text.length)) - 1, fromEnd(end, text.length));
};

// Patterns.

const find: LuaFunction = function find(value, pattern, from, isPlain) {
  const text = textArgument(value, 1, 'find', arguments.length);
  const sought = textArgument(pattern, 2, 'find', arguments.length);
  const start = startOf(text, from, 'find');
  if (isTrue(isPlain) || !specials.test(sought)) {
    const at = text.indexOf(sought, start);
    countBytes((at < 0 ? text.length : at) - start + sought.length);
    return at < 0 ? undefined : [at + 1, at + sought.length];
  }
  const found = search(text, sought, start);
  if (found === undefined) return undefined;
  return [found.start + 1, found.end, ...capturesOf(found)];
};

const matchFunction: LuaFunction = function matchFunction(value, pattern, from) {
  const text = textArgument(value, 1, 'match', arguments.length);
  const found = search(text, textArgument(pattern, 2, 'match', arguments.length), startOf(text, from, 'match'));
  return found === undefined ? undefined : capturesOrWhole(found);
};

/** Returns where `find` and `match` begin to look. A place behind the end counts as the end. */
function startOf(text: string, from: LuaValue, name: string): number {
  return Math.min(text.length, Math.max(1, fromEnd(optionalInteger(from, 1, 3, name), text.length)) - 1);
}

function search(text: string, pattern: string, from: number): Match | undefined {
  const match = new Match(text, patternOf(pattern));
  return match.find(from) ? match : undefined;
}

function capturesOf(match: Match): LuaValue[] {
  const captures: LuaValue[] = [];
  for (let i = 0; i < match.captureCount; i++) captures.push(match.capture(i));
  return captures;
}

function capturesOrWhole(match: Match): LuaValue | LuaValue[] {
  if (match.captureCount === 0) return match.whole;
  return match.captureCount === 1 ? match.capture(0) : capturesOf(match);
}

const gmatch: LuaFunction = function gmatch(value, pattern) {
  const text = textArgument(value, 1, 'gmatch', arguments.length);
  const sought = textArgument(pattern, 2, 'gmatch', arguments.length);
  // An anchor would make no sense, and is a plain character here.
  const match = new Match(text, patternOf(sought.startsWith('^') ? `%${sought}` : sought));
  let from = 0;
  return () => {
    const isFound = match.find(from);
    from = isFound ? Math.max(match.end, match.start + 1) : text.length + 1;
    return isFound ? capturesOrWhole(match) : undefined;
  };
};

const gsub: LuaFunction = function gsub(value, patternText, replacement, most) {
  const text = textArgument(value, 1, 'gsub', arguments.length);
  const pattern = patternOf(textArgument(patternText, 2, 'gsub', arguments.length));
  const replace = replacer(replacement);
  const limit = most === undefined ? Infinity : numberArgument(most, 4, 'gsub', arguments.length);
  const match = new Match(text, pattern);
  let result = '';
  let copied = 0;
  let count = 0;
  for (let at = 0; count < limit && match.find(at); at = Math.max(match.end, match.start + 1)) {
    count++;
    const by = replace(match);
    result += text.slice(copied, match.start) + by;
    copied = match.end;
    charge(by.length);
    if (pattern.isAnchored) break;
  }
  return [settled(result + text.slice(copied)), count];
};

/** Returns the function that replaces a match: by a text with its captures, by a table's field, or by what a function answers. */
function replacer(replacement: LuaValue): (found: Match) => string {
  if (typeof replacement === 'string' || typeof replacement === 'number') {
    const template = textOf(replacement);
    if (!template.includes('%')) return () => template;
    return (found) => filled(template, found);
  }
  if (typeof replacement !== 'function' && !(replacement instanceof LuaTable)) {
    throw badArgument(3, 'gsub', 'string/function/table expected');
  }
  return (found) => {
    const captures = capturesOrWhole(found);
    const firstCapture = Array.isArray(captures) ? captures[0] : (captures as LuaValue);
    const value = typeof replacement === 'function'
      ? first(Array.isArray(captures) ? replacement(...captures) : replacement(captures as LuaValue))
      : index(replacement, firstCapture, '');
    if (!isTrue(value)) return found.whole;
    if (typeof value !== 'string' && typeof value !== 'number') throw fault(`invalid replacement value (a ${typeName(value)})`);
    return textOf(value);
  };
}

/** Returns a replacement with the captures in the place of %0 to %9. */
function filled(template: string, match: Match): string {
  let text = '';
  let from = 0;
  for (let at = template.indexOf('%'); at >= 0; at = template.indexOf('%', from)) {
    const letter = template[at + 1] ?? '\0';
    text += template.slice(from, at);
    if (letter < '0' || letter > '9') text += letter;
    else if (letter === '0' || (letter === '1' && match.captureCount === 0)) text += match.whole;
    else text += match.capture(Number(letter) - 1);
    from = at + 2;
  }
  return text + template.slice(from);
}

/** The library, which strings use as well. No script can change either, so all have the same. */
export const stringLibrary = tableWith({
  byte, char: giving('string', char), dump, find, format: giving('string', formatFunction), gfind: gmatch, gmatch, gsub,
  len: giving('number', length), lower: giving('string', lower), match: matchFunction, rep: giving('string', rep),
  reverse: giving('string', reverse), sub: giving('string', sub), upper: giving('string', upper),
});
stringMeta.set('__index', stringLibrary);
protect(stringMeta);
