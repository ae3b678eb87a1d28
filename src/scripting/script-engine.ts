/** The Lua of one thread, made with its first script: globals that no script can change, and what is compiled. */
import { ScriptKind, ScriptTrait } from '../channel/script-store.ts';
import { makeGlobals, type SharedState } from '../lua/globals.ts';
import { compileChunk } from '../lua/chunk.ts';
import { indexedOnly } from '../lua/indexed-only.ts';
import { fault } from '../lua/lua-error.ts';
import { protect, tableWith } from '../lua/libraries/library.ts';
import { textOf } from '../lua/operators.ts';
import { parse } from '../lua/parser.ts';
import { LuaTable } from '../lua/table.ts';
import type { LuaFunction, LuaValue } from '../lua/value.ts';
import { keysBeginWithGiven, usesOnlyGivenKeys } from './given-keys.ts';
import { GivenTexts } from './given-texts.ts';
import { Placement } from './placement.ts';
import { redisLibrary, type RedisLibraryParts } from './redis-library.ts';
import { flagsOfScript, traitsOfFlags } from '../commands/scripting/script-flags.ts';
import type { Runnable } from './script-executor.ts';

export interface CompiledScript extends Runnable {
  /** The ScriptTrait bits that follow from the script's text. */
  readonly traits: number;
}

const chunkName = 'user_script';
const parameters = ['KEYS', 'ARGV'];

export class ScriptEngine {
  readonly #globals: LuaTable;

  constructor(parts: RedisLibraryParts, shared: SharedState | undefined, clock: () => number) {
    const globals = makeGlobals({ clock, shownError, shared });
    const redis = redisLibrary(parts);
    globals.set('redis', redis);
    globals.set('server', redis);
    for (const name of parameters) globals.set(name, new LuaTable());
    globals.metatable = tableWith({ __index: refuseUnknown });
    protect(globals);
    this.#globals = globals;
  }

  /** Compiles a script. Throws a ScriptRefusal or a LuaError for a text that is none. */
  compile(digest: string, text: string): CompiledScript {
    const flags = flagsOfScript(text);
    // The first line says what the script needs, and still counts.
    const source = text.startsWith('#!') ? text.slice(text.indexOf('\n')) : text;
    const chunk = parse(source, chunkName);
    const seesGlobals = /\b(?:_G|load\w*)\b/.test(source);
    const itemReaders = seesGlobals ? [] : indexedOnly(chunk.body.block, parameters);
    const run = compileChunk(chunk, chunkName, this.#globals, { parameters, itemReaders, mayYield: source.includes('coroutine'), takesForms: true });
    const usesGiven = usesOnlyGivenKeys(chunk.body);
    const keyTrait = usesGiven ? ScriptTrait.usesOnlyGivenKeys : keysBeginWithGiven(chunk.body) ? ScriptTrait.keysBeginWithGiven : 0;
    return {
      name: digest, kind: ScriptKind.script, flags,
      usesOnlyGivenKeys: usesGiven, traits: traitsOfFlags(flags) | keyTrait,
      source: text, placement: new Placement(ScriptKind.script, digest, text, false),
      given: new GivenTexts(), readsKeysOnly: itemReaders.includes('KEYS'), readsArgumentsOnly: itemReaders.includes('ARGV'),
      run: seesGlobals ? this.#withGlobals(run) : run,
    };
  }

  /** Sets the globals KEYS and ARGV before each run, for a script that may look at them in this way as well. */
  #withGlobals(run: LuaFunction): LuaFunction {
    return (keys, args) => {
      this.#globals.set('KEYS', keys);
      this.#globals.set('ARGV', args);
      return run(keys, args);
    };
  }
}

/** Returns what a script gets that catches an error: of a command's error it is the text. */
export function shownError(value: LuaValue): LuaValue {
  const text = value instanceof LuaTable ? value.get('err') : undefined;
  return typeof text === 'string' ? text : value;
}

export function refuseUnknown(_: LuaValue, name: LuaValue): never {
  const shown = typeof name === 'string' || typeof name === 'number' ? textOf(name) : String(name);
  throw fault(`Script attempted to access nonexistent global variable '${shown}'`);
}
