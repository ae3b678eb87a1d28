/** The globals of a script: everything that Lua has, as far as it cannot leave the sandbox. */
import { addBaseFunctions } from './libraries/base.ts';
import { bitLibrary } from './libraries/bit.ts';
import { cjsonLibrary } from './libraries/cjson.ts';
import { cmsgpackLibrary } from './libraries/cmsgpack.ts';
import { coroutineLibrary } from './libraries/coroutine.ts';
import { SharedJsonOptions } from './libraries/json-options.ts';
import { tableWith } from './libraries/library.ts';
import { mathLibrary } from './libraries/math.ts';
import { RandomNumbers } from './libraries/random-numbers.ts';
import { stringLibrary } from './libraries/string.ts';
import { structLibrary } from './libraries/struct.ts';
import { tableLibrary } from './libraries/table.ts';
import { LuaTable } from './table.ts';
import type { LuaValue } from './value.ts';

/** What outlasts a script, and is the same in all threads. */
export interface SharedState {
  readonly random: RandomNumbers;
  readonly json: SharedJsonOptions;
}

export interface GlobalsOptions {
  /** The clock of os.clock: seconds of processor time, or anything that goes on as evenly. */
  readonly clock: () => number;
  /** What a script gets of an error that it catches, in place of the error's value. */
  readonly shownError?: (value: LuaValue) => LuaValue;
  /** Without it, these globals have a state of their own. */
  readonly shared?: SharedState | undefined;
}

export function makeGlobals({ clock, shownError = (value) => value, shared }: GlobalsOptions): LuaTable {
  const { random, json } = shared ?? { random: new RandomNumbers(), json: new SharedJsonOptions() };
  const globals = new LuaTable();
  addBaseFunctions(globals, shownError);
  const libraries: Readonly<Record<string, LuaTable>> = {
    bit: bitLibrary(), cjson: cjsonLibrary(json), cmsgpack: cmsgpackLibrary(), coroutine: coroutineLibrary(), math: mathLibrary(random),
    os: tableWith({ clock }), string: stringLibrary, struct: structLibrary(), table: tableLibrary(),
  };
  for (const [name, library] of Object.entries(libraries)) globals.set(name, library);
  return globals;
}
