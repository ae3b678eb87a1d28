/** The library `coroutine`. */
import { badArgument, functionArgument } from '../arguments.ts';
import { Coroutine, yieldValues } from '../coroutine.ts';
import { catchError } from '../countdown.ts';
import type { LuaTable } from '../table.ts';
import type { LuaFunction, LuaValue } from '../value.ts';
import { tableWith } from './library.ts';

function coroutineArgument(value: LuaValue, name: string): Coroutine {
  if (value instanceof Coroutine) return value;
  throw badArgument(1, name, 'coroutine expected');
}

const create: LuaFunction = function create(call) {
  return new Coroutine(functionArgument(call, 1, 'create', arguments.length));
};

const resume: LuaFunction = function resume(value, ...args) {
  const coroutine = coroutineArgument(value, 'resume');
  try {
    return [true, ...coroutine.resume(args)];
  } catch (thrown) {
    return [false, catchError(thrown).value];
  }
};

const wrap: LuaFunction = function wrap(call) {
  const coroutine = new Coroutine(functionArgument(call, 1, 'wrap', arguments.length));
  return (...args) => coroutine.resume(args);
};

export function coroutineLibrary(): LuaTable {
  return tableWith({
    create, resume, wrap, yield: yieldValues, running: () => Coroutine.running,
    status: (value) => coroutineArgument(value, 'status').status,
  });
}
