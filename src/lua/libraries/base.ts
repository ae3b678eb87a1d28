/** The functions that belong to no library: `type`, `pcall`, `pairs` and their like. */
import { anyArgument, badArgument, functionArgument, integerArgument, optionalInteger, tableArgument, textArgument } from '../arguments.ts';
import { catchError, charge, countBytes, countdown, look, lookSoon } from '../countdown.ts';
import { getHeapStatistics } from '../heap.ts';
import { loadChunk } from '../chunk.ts';
import { next, nextItem } from '../iteration.ts';
import { fault, LuaError, placeAt } from '../lua-error.ts';
import { callable, isTrue, metamethod, setRaw, stringMeta, textOf, toNumber } from '../operators.ts';
import { formatNumber } from '../number-text.ts';
import { giving } from '../result-kinds.ts';
import { LuaTable } from '../table.ts';
import { first, spread, typeName, Userdata, type LuaFunction, type LuaResult, type LuaValue } from '../value.ts';
import { unpack } from './table.ts';

const chunkNameMax = 60;
const serials = new WeakMap<object, number>();
let serialCount = 0x10000;

/** Returns what tostring shows of a thing without a name, which in Lua is its address. */
function serialOf(thing: object): string {
  lookSoon();
  let serial = serials.get(thing);
  if (serial === undefined) serials.set(thing, (serial = serialCount += 16));
  return `0x${serial.toString(16).padStart(12, '0')}`;
}

const tostring: LuaFunction = function tostring(value) {
  anyArgument(1, 'tostring', arguments.length);
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return formatNumber(value);
  const handler = metamethod(value, '__tostring');
  if (handler !== undefined) return first(callable(handler, '')(value));
  if (value === undefined) return 'nil';
  if (typeof value === 'boolean') return String(value);
  return value instanceof Userdata ? value.text : `${typeName(value)}: ${serialOf(value)}`;
};

const tonumber: LuaFunction = function tonumber(value, radix) {
  const base = optionalInteger(radix, 10, 2, 'tonumber');
  if (base === 10) {
    anyArgument(1, 'tonumber', arguments.length);
    return toNumber(value);
  }
  const text = textArgument(value, 1, 'tonumber', arguments.length);
  if (base < 2 || base > 36) throw badArgument(2, 'tonumber', 'base out of range');
  countBytes(text.length);
  const numeral = text.trim().toLowerCase();
  return parseWithBase(base === 16 ? numeral.replace(/^([+-]?)0x/, '$1') : numeral, base);
};

/** Reads a number as strtoul does: one that is too large becomes the greatest integer, and one below zero counts down from there. */
function parseWithBase(text: string, base: number): number | undefined {
  const digits = text.replace(/^[+-]/, '');
  if (digits === '') return undefined;
  let value = 0n;
  for (const character of digits) {
    const digit = /[\da-z]/.test(character) ? Number.parseInt(character, 36) : base;
    if (digit >= base) return undefined;
    if (value < 2n ** 64n) value = value * BigInt(base) + BigInt(digit);
  }
  if (value >= 2n ** 64n) return Number(2n ** 64n - 1n);
  return Number(text.startsWith('-') ? BigInt.asUintN(64, -value) : value);
}

const error: LuaFunction = function error(value, level) {
  const levels = optionalInteger(level, 1, 2, 'error');
  if (levels <= 0 || (typeof value !== 'string' && typeof value !== 'number')) throw new LuaError(value, placeAt(1));
  const place = placeAt(levels);
  throw new LuaError(place === '' ? textOf(value) : `${place}: ${textOf(value)}`, placeAt(1));
};

const assert: LuaFunction = (...args) => {
  anyArgument(1, 'assert', args.length);
  if (isTrue(args[0])) return args;
  throw fault(args[1] === undefined ? 'assertion failed!' : textArgument(args[1], 2, 'assert', args.length));
};

/** Makes the functions that catch errors. `shown` makes of an error's value what the script gets. */
function protectedCalls(shown: (value: LuaValue) => LuaValue): { readonly pcall: LuaFunction; readonly xpcall: LuaFunction } {
  return {
    pcall: function pcall(call, ...args) {
      anyArgument(1, 'pcall', arguments.length);
      return attempt(() => callable(call, '')(...spread(args)), shown);
    },
    xpcall: function xpcall(call, handler) {
      anyArgument(2, 'xpcall', arguments.length);
      return attempt(() => callable(call, '')(), (value) => first(callable(handler, '')(shown(value))));
    },
  };
}

function attempt(call: () => LuaResult, shown: (value: LuaValue) => LuaValue): LuaResult {
  try {
    return [true, ...spread(call())];
  } catch (thrown) {
    return [false, shown(catchError(thrown).value)];
  }
}

const pairs: LuaFunction = function pairs(table) {
  return [next, tableArgument(table, 1, 'pairs', arguments.length), undefined];
};

const ipairs: LuaFunction = function ipairs(table) {
  return [nextItem, tableArgument(table, 1, 'ipairs', arguments.length), 0];
};

const type: LuaFunction = function type(value) {
  anyArgument(1, 'type', arguments.length);
  return typeName(value);
};

const select: LuaFunction = (which, ...rest) => {
  if (which === '#') return rest.length;
  const place = integerArgument(which, 1, 'select', which === undefined ? 0 : 1);
  const from = place < 0 ? rest.length + place : place - 1;
  if (from < 0 || place === 0) throw badArgument(1, 'select', 'index out of range');
  return rest.slice(from);
};

const rawequal: LuaFunction = (...args) => {
  anyArgument(1, 'rawequal', args.length);
  anyArgument(2, 'rawequal', args.length);
  return args[0] === args[1];
};

const rawget: LuaFunction = function rawget(table, key) {
  return tableArgument(table, 1, 'rawget', arguments.length).get(key);
};

const rawset: LuaFunction = function rawset(table, key, value) {
  const target = tableArgument(table, 1, 'rawset', arguments.length);
  setRaw(target, key, value);
  return target;
};

const getmetatable: LuaFunction = function getmetatable(value) {
  anyArgument(1, 'getmetatable', arguments.length);
  const hidden = metamethod(value, '__metatable');
  if (hidden !== undefined) return hidden;
  return value instanceof LuaTable ? value.metatable : typeof value === 'string' ? stringMeta : undefined;
};

const setmetatable: LuaFunction = function setmetatable(value, metatable) {
  const table = tableArgument(value, 1, 'setmetatable', arguments.length);
  if (arguments.length < 2 || (metatable !== undefined && !(metatable instanceof LuaTable))) throw badArgument(2, 'setmetatable', 'nil or table expected');
  if (metamethod(table, '__metatable') !== undefined) throw fault('cannot change a protected metatable');
  if (table.isReadOnly) throw fault('Attempt to modify a readonly table');
  table.metatable = metatable;
  return table;
};

const collectors: Readonly<Record<string, () => LuaValue>> = {
  collect: () => 0, step: () => false, stop: () => 0, restart: () => 0, setpause: () => 200, setstepmul: () => 200, count: usedKilobytes,
};

function usedKilobytes(): number {
  lookSoon();
  return getHeapStatistics().used_heap_size / 1024;
}

/** Answers to every option and does nothing, since memory is not the script's to manage. */
const collectgarbage: LuaFunction = function collectgarbage(option) {
  const name = option === undefined ? 'collect' : textArgument(option, 1, 'collectgarbage', arguments.length);
  if (!Object.hasOwn(collectors, name)) throw badArgument(1, 'collectgarbage', `invalid option '${name}'`);
  return collectors[name]!();
};

/** Makes the functions that load text, which sees `globals`. */
function loaders(globals: LuaTable): { readonly load: LuaFunction; readonly loadstring: LuaFunction } {
  const loaded = (source: string, name: string): LuaResult => {
    look();
    try {
      return loadChunk(source, name, globals);
    } catch (thrown) {
      return [undefined, catchError(thrown).value];
    }
  };
  return {
    loadstring: function loadstring(value, name) {
      const source = textArgument(value, 1, 'loadstring', arguments.length);
      return loaded(source, shownName(name === undefined ? source : textArgument(name, 2, 'loadstring', arguments.length)));
    },
    load: function load(value, name) {
      const read = functionArgument(value, 1, 'load', arguments.length);
      const shown = shownName(name === undefined ? '=(load)' : textArgument(name, 2, 'load', arguments.length));
      let source = '';
      for (let piece = first(read()); piece !== undefined && piece !== ''; piece = first(read())) {
        if (typeof piece !== 'string') return [undefined, 'reader function must return a string'];
        source += piece;
        charge(piece.length);
        if (--countdown[0]! < 0) look();
      }
      return loaded(source, shown);
    },
  };
}

/** Returns what errors call a chunk: the name of '=name' and '@name', and the first line of any other text. */
function shownName(name: string): string {
  if (/^[=@]/.test(name)) return name.slice(1, chunkNameMax);
  const [line] = name.split(/[\r\n]/, 1) as [string];
  const room = chunkNameMax - '[string "..."]'.length - 1;
  return line !== name || line.length > room ? `[string "${line.slice(0, room)}..."]` : `[string "${line}"]`;
}

/** Puts the functions into `globals`. `shown` is that of protectedCalls. */
export function addBaseFunctions(globals: LuaTable, shown: (value: LuaValue) => LuaValue): void {
  const functions: Readonly<Record<string, LuaValue>> = {
    assert, collectgarbage, error, getmetatable, ipairs, next, pairs, rawset, select, setmetatable, unpack,
    ...loaders(globals), ...protectedCalls(shown),
    gcinfo: usedKilobytes, rawequal: giving('one', rawequal), rawget: giving('one', rawget),
    tonumber: giving('one', tonumber), tostring: giving('one', tostring), type: giving('string', type),
    _G: globals, _VERSION: 'Lua 5.1',
  };
  for (const [name, value] of Object.entries(functions)) globals.set(name, value);
}
