/** The library `table`. */
import { functionArgument, integerArgument, optionalInteger, tableArgument, textArgument } from '../arguments.ts';
import { countdown, countSteps, look, settled } from '../countdown.ts';
import { fault, LuaError, placeAt } from '../lua-error.ts';
import { isTrue, less, notComparable, setRaw, textOf } from '../operators.ts';
import { giving } from '../result-kinds.ts';
import { LuaTable } from '../table.ts';
import { first, none, typeName, type LuaFunction, type LuaValue } from '../value.ts';
import { tableWith } from './library.ts';
import { type Order, quicksort } from './quicksort.ts';

const concat: LuaFunction = function concat(list, separator, from, to) {
  const table = tableArgument(list, 1, 'concat', arguments.length);
  const between = separator === undefined ? '' : textArgument(separator, 2, 'concat', arguments.length);
  const last = to === undefined ? table.length : integerArgument(to, 4, 'concat', arguments.length);
  let text = '';
  for (let i = optionalInteger(from, 1, 3, 'concat'); i <= last; i++) {
    const value = table.get(i);
    if (typeof value !== 'string' && typeof value !== 'number') throw fault(`invalid value (${typeName(value)}) at index ${i} in table for 'concat'`);
    text += textOf(value);
    if (i < last) text += between;
    if (--countdown[0]! < 0) look();
  }
  return settled(text);
};

const insert: LuaFunction = function insert(list, placeOrValue, value) {
  const table = tableArgument(list, 1, 'insert', arguments.length);
  const end = table.length + 1;
  if (arguments.length === 2) {
    setRaw(table, end, placeOrValue);
    return none;
  }
  if (arguments.length !== 3) throw fault("wrong number of arguments to 'insert'");
  const place = integerArgument(placeOrValue, 2, 'insert', 3);
  countSteps(Math.max(0, end - place));
  for (let i = Math.max(end, place); i > place; i--) setRaw(table, i, table.get(i - 1));
  setRaw(table, place, value);
  return none;
};

const remove: LuaFunction = function remove(list, from) {
  const table = tableArgument(list, 1, 'remove', arguments.length);
  const end = table.length;
  const place = optionalInteger(from, end, 2, 'remove');
  if (place < 1 || place > end) return none;
  countSteps(end - place);
  const value = table.get(place);
  for (let i = place; i < end; i++) setRaw(table, i, table.get(i + 1));
  setRaw(table, end, undefined);
  return value;
};

const sort: LuaFunction = function sort(list, order) {
  const table = tableArgument(list, 1, 'sort', arguments.length);
  const count = table.length;
  countSteps(count);
  const isLess = order === undefined ? lessItem : byFunction(functionArgument(order, 2, 'sort', arguments.length));
  const values = order === undefined ? Array.from({ length: count }, (_, i) => table.get(i + 1)) : undefined;
  if (values?.every(isPlainNumber) !== true) {
    quicksort(table, 1, count, isLess);
    return none;
  }
  const sorted = Float64Array.from(values as number[]).toSorted();
  for (let i = 0; i < count; i++) setRaw(table, i + 1, sorted[i]);
  return none;
};

/** Whether a value is a number that cannot be told from those that it equals, so that every way to sort has the same result. */
function isPlainNumber(value: LuaValue): boolean {
  return typeof value === 'number' && !Number.isNaN(value) && !Object.is(value, -0);
}

function lessItem(a: LuaValue, b: LuaValue): boolean {
  if (typeName(a) !== typeName(b) || a === undefined || typeof a === 'boolean') throw new LuaError(notComparable(a, b), placeAt(1));
  return less(a, b);
}

function byFunction(order: LuaFunction): Order {
  return (a, b) => isTrue(first(order(a, b)));
}

const foreach: LuaFunction = function foreach(list, visit) {
  const table = tableArgument(list, 1, 'foreach', arguments.length);
  const call = functionArgument(visit, 2, 'foreach', arguments.length);
  for (let key = table.next(undefined); key !== undefined && key !== null; key = table.next(key)) {
    countSteps(1);
    const result = first(call(key, table.get(key)));
    if (result !== undefined) return result;
  }
  return none;
};

const foreachi: LuaFunction = function foreachi(list, visit) {
  const table = tableArgument(list, 1, 'foreachi', arguments.length);
  const call = functionArgument(visit, 2, 'foreachi', arguments.length);
  for (let i = 1, count = table.length; i <= count; i++) {
    countSteps(1);
    const result = first(call(i, table.get(i)));
    if (result !== undefined) return result;
  }
  return none;
};

const maxn: LuaFunction = function maxn(list) {
  const table = tableArgument(list, 1, 'maxn', arguments.length);
  countSteps(table.hash?.size ?? 0);
  let greatest = table.array.findLastIndex((value) => value !== undefined) + 1;
  for (const [key, value] of table.hash ?? []) if (typeof key === 'number' && key > greatest && value !== undefined) greatest = key;
  return greatest;
};

const getn: LuaFunction = function getn(list) {
  return tableArgument(list, 1, 'getn', arguments.length).length;
};

const setn: LuaFunction = function setn(list) {
  tableArgument(list, 1, 'setn', arguments.length);
  throw fault("'setn' is obsolete");
};

/** The number of values that are too many for Lua's stack. */
const unpackedMax = 8000;

export const unpack: LuaFunction = function unpack(list, from, to) {
  const table = tableArgument(list, 1, 'unpack', arguments.length);
  const start = optionalInteger(from, 1, 2, 'unpack');
  const end = to === undefined ? table.length : integerArgument(to, 3, 'unpack', arguments.length);
  if (start > end) return none;
  if (end - start + 1 >= unpackedMax) throw fault('too many results to unpack');
  countSteps(end - start);
  if (start === 1 && end === table.array.length) return [...table.array];
  const values: LuaValue[] = [];
  for (let i = start; i <= end; i++) values.push(table.get(i));
  return values;
};

export function tableLibrary(): LuaTable {
  return tableWith({ concat: giving('string', concat), foreach, foreachi, getn: giving('number', getn), insert, maxn: giving('number', maxn), remove, setn, sort });
}

