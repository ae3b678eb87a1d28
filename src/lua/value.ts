/**
 * What a Lua value is in JavaScript. Strings are bytes: one character of 0 to 0xff each.
 *
 *   nil undefined   boolean, number, string as they are   function a JavaScript function
 *
 * A function gives one value as it is and any other number of values in an array, which no Lua value ever is.
 */
import type { Coroutine } from './coroutine.ts';
import { countArguments } from './countdown.ts';
import { LuaTable } from './table.ts';

export type LuaValue = undefined | boolean | number | string | LuaFunction | LuaTable | Userdata | Coroutine;
export type LuaResult = LuaValue | readonly LuaValue[];
export type LuaFunction = (...args: LuaValue[]) => LuaResult;

/** A value that scripts can only pass on and compare. */
export class Userdata {
  readonly text: string;

  /** `text` is what tostring shows. */
  constructor(text: string) {
    this.text = text;
  }
}

/** The result of a function that gives no values at all. */
export const none: readonly LuaValue[] = Object.freeze([]);

export function typeName(value: LuaValue): string {
  if (value === undefined) return 'nil';
  if (typeof value !== 'object') return typeof value;
  if (value instanceof LuaTable) return 'table';
  return value instanceof Userdata ? 'userdata' : 'thread';
}

export function first(result: LuaResult): LuaValue {
  return Array.isArray(result) ? (result as readonly LuaValue[])[0] : (result as LuaValue);
}

/** Returns all values of a result, which may become the arguments of a call. */
export function spread(result: LuaResult): readonly LuaValue[] {
  if (!Array.isArray(result)) return [result as LuaValue];
  countArguments(result.length);
  return result as readonly LuaValue[];
}
