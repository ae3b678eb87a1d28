/**
 * The Lua of one thread's functions. A library's text runs when it is loaded, and registers functions that are called later.
 * Meanwhile it sees no more than redis.register_function and redis.log: what it does must not depend on anything but its text,
 * since each thread does it for itself.
 */
import { compileChunk } from '../lua/chunk.ts';
import { makeGlobals, type SharedState } from '../lua/globals.ts';
import { protect, tableWith } from '../lua/libraries/library.ts';
import { parse } from '../lua/parser.ts';
import { LuaTable } from '../lua/table.ts';
import type { LuaFunction, LuaValue } from '../lua/value.ts';
import * as errors from '../protocol/function-errors.ts';
import { readRegistration, refuse, type Registration } from './function-registration.ts';
import { libraryUsesOnlyGivenKeys } from './given-keys.ts';
import { keepsState } from './library-state.ts';
import { redisLibrary, type RedisLibraryParts } from './redis-library.ts';
import { refuseUnknown, shownError } from './script-engine.ts';

export interface NewLibrary {
  /** Runs the library's text. Returns functions that must not be called. */
  readonly register: () => readonly Registration[];
  readonly usesOnlyGivenKeys: boolean;
  readonly keepsState: boolean;
}

const chunkName = 'user_function';
/** The fields of the library `redis` that only scripts have. */
const scriptsOnly = ['breakpoint', 'debug', 'replicate_commands'];
/** Matches the fields of the library `redis` that are there while a library is loaded. */
const whileLoading = /^(?:log$|LOG_|REDIS_)/;

export class FunctionEngine {
  readonly #globals: LuaTable;
  readonly #redis: LuaTable;
  readonly #globalsWhileLoading: LuaTable;
  #registrations: Registration[] = [];
  /** Whether nothing is written to the log. A library says what it has to say when it comes, not in each thread. */
  #isMute = false;

  constructor(parts: RedisLibraryParts, shared: SharedState, clock: () => number) {
    const log: RedisLibraryParts['log'] = (level, text) => { if (!this.#isMute) parts.log(level, text); };
    const fields = [...redisLibrary({ ...parts, log }).hash!].filter(([name]) => !scriptsOnly.includes(name as string)) as [string, LuaValue][];
    this.#redis = tableWith(Object.fromEntries(fields));
    this.#globals = makeGlobals({ clock, shownError, shared });
    const redisWhileLoading = tableWith(Object.fromEntries(fields.filter(([name]) => whileLoading.test(name))));
    redisWhileLoading.set('register_function', this.#register);
    redisWhileLoading.metatable = tableWith({ __index: refuseUnknown });
    this.#globalsWhileLoading = new LuaTable();
    for (const [globals, redis] of [[this.#globals, this.#redis], [this.#globalsWhileLoading, redisWhileLoading]] as const) {
      globals.set('redis', redis);
      globals.set('server', redis);
      globals.metatable = tableWith({ __index: refuseUnknown });
      protect(globals);
    }
  }

  /** Compiles a library that is new. Throws a LuaError, as its `register` does. */
  compile(source: string): NewLibrary {
    const chunk = parse(behindHead(source), chunkName);
    const run = compileChunk(chunk, chunkName, this.#globalsWhileLoading, { mayYield: source.includes('coroutine') });
    const usesOnlyGivenKeys = libraryUsesOnlyGivenKeys(chunk.body);
    return { register: () => this.#registeredBy(run), usesOnlyGivenKeys, keepsState: keepsState(chunk.body) };
  }

  /** Returns the functions of a library that has been compiled before, to be called with their keys and arguments. */
  load(source: string): readonly Registration[] {
    const chunk = parse(behindHead(source), chunkName);
    const run = compileChunk(chunk, chunkName, this.#globals, { mayYield: source.includes('coroutine') });
    this.#redis.set('register_function', this.#register);
    this.#isMute = true;
    try {
      return this.#registeredBy(run);
    } finally {
      this.#isMute = false;
      this.#redis.set('register_function', undefined);
    }
  }

  readonly #register: LuaFunction = (...args) => {
    const registration = readRegistration(args);
    if (this.#registrations.some(({ name }) => name === registration.name)) return refuse(errors.functionTwice);
    this.#registrations.push(registration);
    return [];
  };

  #registeredBy(run: LuaFunction): readonly Registration[] {
    this.#registrations = [];
    run();
    return this.#registrations;
  }
}

/** Returns the text without its first line, which is not Lua. The line still counts, so its end stays. */
function behindHead(source: string): string {
  return source.slice(source.indexOf('\n'));
}

