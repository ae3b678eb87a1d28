/**
 * Does what Lua's operators do where the compiler does not know their operands. `what` describes an operand in errors: "local 'x'".
 */
import { countBytes, settled } from './countdown.ts';
import { fault, LuaError } from './lua-error.ts';
import { formatNumber, parseNumber } from './number-text.ts';
import { LuaTable } from './table.ts';
import { first, typeName, type LuaFunction, type LuaValue } from './value.ts';

/** The metatable of all strings, in which the library `string` puts itself. It serves every script of the thread. */
export const stringMeta = new LuaTable();

/** The length from which on a chain of __index or __newindex is taken for endless. */
const chainMax = 100;
/** The length from which on joined texts count for the memory that a script takes. */
const longText = 1024;

export function metamethod(value: LuaValue, event: string): LuaValue {
  const meta = value instanceof LuaTable ? value.metatable : typeof value === 'string' ? stringMeta : undefined;
  return meta?.named(event);
}

// Indexing.

export function field(object: LuaValue, name: string, what: string): LuaValue {
  if (object instanceof LuaTable) {
    const value = object.named(name);
    if (value !== undefined || object.metatable === undefined) return value;
  }
  return indexMeta(object, name, what);
}

/** Does what `index` does, faster for a key that is a number. */
export function item(object: LuaValue, place: number, what: string): LuaValue {
  if (object instanceof LuaTable) {
    const { array } = object;
    if (place >= 1 && place <= array.length && place === Math.floor(place)) {
      const value = array[place - 1];
      if (value !== undefined) return value;
    }
  }
  return index(object, place, what);
}

export function index(object: LuaValue, key: LuaValue, what: string): LuaValue {
  if (object instanceof LuaTable) {
    const value = object.get(key);
    if (value !== undefined || object.metatable === undefined) return value;
  }
  return indexMeta(object, key, what);
}

function indexMeta(start: LuaValue, key: LuaValue, what: string): LuaValue {
  let object = start;
  for (let i = 0; i < chainMax; i++) {
    if (object instanceof LuaTable) {
      const value = object.get(key);
      if (value !== undefined) return value;
    }
    const handler = metamethod(object, '__index');
    if (handler === undefined) {
      if (object instanceof LuaTable) return undefined;
      throw typeFault('index', object, i === 0 ? what : '');
    }
    if (typeof handler === 'function') return first(handler(object, key));
    object = handler;
  }
  throw fault('loop in gettable');
}

export function setIndex(start: LuaValue, key: LuaValue, value: LuaValue, what: string): void {
  let object = start;
  for (let i = 0; i < chainMax; i++) {
    if (object instanceof LuaTable) {
      const { metatable } = object;
      if (metatable === undefined || object.get(key) !== undefined || metatable.named('__newindex') === undefined) {
        return setRaw(object, key, value);
      }
    }
    const handler = metamethod(object, '__newindex');
    if (handler === undefined) throw typeFault('index', object, i === 0 ? what : '');
    if (typeof handler === 'function') return void handler(object, key, value);
    object = handler;
  }
  throw fault('loop in settable');
}

export function setRaw(table: LuaTable, key: LuaValue, value: LuaValue): void {
  if (table.isReadOnly) throw fault('Attempt to modify a readonly table');
  checkKey(key);
  table.set(key, value);
}

/** Returns a field of a table constructor whose key is computed. */
export function keyed(key: LuaValue, value: LuaValue): readonly LuaValue[] {
  checkKey(key);
  return [key, value];
}

function checkKey(key: LuaValue): void {
  if (key === undefined) throw fault('table index is nil');
  if (Number.isNaN(key)) throw fault('table index is NaN');
}

// Calls.

/** Returns the function that a call of `value` calls. If there is none, the call fails, once its arguments are evaluated. */
export function callable(value: LuaValue, what: string): LuaFunction {
  if (typeof value === 'function') return value;
  const handler = metamethod(value, '__call');
  if (typeof handler === 'function') return function call(...args) { return handler(value, ...args); };
  const error = typeFault('call', value, what);
  return () => { throw error; };
}

export function method(object: LuaValue, name: string, what: string): LuaFunction {
  const value = field(object, name, what);
  return typeof value === 'function' ? value : callable(value, `method '${name}'`);
}

// Arithmetic.

/** Returns the number that `value` is, or that its text says. */
export function toNumber(value: LuaValue): number | undefined {
  if (typeof value === 'number') return value;
  if (typeof value !== 'string') return undefined;
  countBytes(value.length);
  return parseNumber(value);
}

type Arithmetic = (left: LuaValue, right: LuaValue, whatLeft?: string, whatRight?: string) => LuaValue;

export const add = arithmetic('__add', (a, b) => a + b);
export const subtract = arithmetic('__sub', (a, b) => a - b);
export const multiply = arithmetic('__mul', (a, b) => a * b);
export const divide = arithmetic('__div', (a, b) => a / b);
export const modulo = arithmetic('__mod', remainder);
export const power = arithmetic('__pow', (a, b) => a ** b);
const negated = arithmetic('__unm', (a) => -a);

export function negate(value: LuaValue, what: string): LuaValue {
  return typeof value === 'number' ? -value : negated(value, value, what, what);
}

/** Returns the remainder of a division, which has the sign of `b`. */
export function remainder(a: number, b: number): number {
  return a - Math.floor(a / b) * b;
}

function arithmetic(event: string, operate: (a: number, b: number) => number): Arithmetic {
  return function calculate(left, right, whatLeft = '', whatRight = '') {
    const a = toNumber(left);
    const b = toNumber(right);
    if (a !== undefined && b !== undefined) return operate(a, b);
    const handler = metamethod(left, event) ?? metamethod(right, event);
    if (handler !== undefined) return first(callable(handler, '')(left, right));
    throw a === undefined ? typeFault('perform arithmetic on', left, whatLeft) : typeFault('perform arithmetic on', right, whatRight);
  };
}

// Text.

export function concat(left: LuaValue, right: LuaValue, whatLeft: string, whatRight: string): LuaValue {
  if (typeof left === 'string' && typeof right === 'string') return join(left, right);
  if (isText(left) && isText(right)) return join(textOf(left), textOf(right));
  const handler = metamethod(left, '__concat') ?? metamethod(right, '__concat');
  if (handler !== undefined) return first(callable(handler, '')(left, right));
  throw isText(left) ? typeFault('concatenate', right, whatRight) : typeFault('concatenate', left, whatLeft);
}

function isText(value: LuaValue): value is string | number {
  return typeof value === 'string' || typeof value === 'number';
}

function join(left: string, right: string): string {
  const text = left + right;
  return text.length < longText ? text : settled(text);
}

export function textOf(value: string | number): string {
  return typeof value === 'string' ? value : formatNumber(value);
}

export function length(value: LuaValue, what: string): LuaValue {
  if (typeof value === 'string') return value.length;
  if (value instanceof LuaTable) return value.length;
  throw typeFault('get length of', value, what);
}

// Comparison.

export function equals(left: LuaValue, right: LuaValue): boolean {
  if (left === right) return true;
  if (!(left instanceof LuaTable) || !(right instanceof LuaTable)) return false;
  const handler = metamethod(left, '__eq');
  return handler !== undefined && handler === metamethod(right, '__eq') && isTrue(first(callable(handler, '')(left, right)));
}

export function less(left: LuaValue, right: LuaValue): boolean {
  if (typeof left === 'number' && typeof right === 'number') return left < right;
  if (typeof left === 'string' && typeof right === 'string') return left < right;
  return compareMeta(left, right, '__lt');
}

export function lessOrEqual(left: LuaValue, right: LuaValue): boolean {
  if (typeof left === 'number' && typeof right === 'number') return left <= right;
  if (typeof left === 'string' && typeof right === 'string') return left <= right;
  if (commonHandler(left, right, '__le') !== undefined) return compareMeta(left, right, '__le');
  if (commonHandler(right, left, '__lt') !== undefined) return !compareMeta(right, left, '__lt');
  return compareMeta(left, right, '__le');
}

/** `a > b` is `b < a`. */
export function greater(left: LuaValue, right: LuaValue): boolean {
  return less(right, left);
}

export function greaterOrEqual(left: LuaValue, right: LuaValue): boolean {
  return lessOrEqual(right, left);
}

function compareMeta(left: LuaValue, right: LuaValue, event: string): boolean {
  const handler = commonHandler(left, right, event);
  if (handler !== undefined) return isTrue(first(callable(handler, '')(left, right)));
  throw fault(notComparable(left, right));
}

export function notComparable(left: LuaValue, right: LuaValue): string {
  const [a, b] = [typeName(left), typeName(right)];
  return a === b ? `attempt to compare two ${a} values` : `attempt to compare ${a} with ${b}`;
}

/** Returns the handler of a comparison, which both sides must share. */
function commonHandler(left: LuaValue, right: LuaValue, event: string): LuaValue {
  const handler = typeName(left) === typeName(right) ? metamethod(left, event) : undefined;
  return handler === metamethod(right, event) ? handler : undefined;
}

export function isTrue(value: LuaValue): boolean {
  return value !== undefined && value !== false;
}

/** Returns the number that a loop's bound or step is. */
export function loopNumber(value: LuaValue, what: 'initial value' | 'limit' | 'step'): number {
  const number = toNumber(value);
  if (number === undefined) throw fault(`'for' ${what} must be a number`);
  return number;
}

function typeFault(operation: string, value: LuaValue, what: string): LuaError {
  const type = typeName(value);
  return fault(`attempt to ${operation} ${what === '' ? `a ${type} value` : `${what} (a ${type} value)`}`);
}

