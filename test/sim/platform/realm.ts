/**
 * A realm is what a real thread has for itself: a copy of the program's modules, and a queue of microtasks. Loading one and compiling its hot
 * code takes longer than most seeds do, so a realm serves one thread after another, and its modules' variables are restored in between.
 */
import { constants, createContext, Script } from 'node:vm';
import { globalNames, type Program } from './program.ts';
import { running } from './scheduler.ts';

/** All that the program can reach outside itself. */
export interface Platform {
  /** What it may import, by name without `node:`. */
  readonly modules: Readonly<Record<string, unknown>>;
  /** The globals that are not the real ones. */
  readonly globals: Readonly<Record<string, unknown>>;
  /** The atomic operations that sleep and wake. */
  readonly atomics: object;
  /** Called before an atomic operation when `Inside.calls` has run out. */
  readonly checkpoint: () => void;
  readonly dateNow: () => number;
  readonly random: () => number;
}

type Exports = Record<string, (...args: unknown[]) => unknown>;

/** What has to be made inside a realm, so that its microtasks go into that realm's queue. */
interface Inside {
  /** The number of atomic operations and system calls until its thread may be preempted. V8 inlines no call that leaves a realm. */
  readonly calls: { left: number };
  readonly Promise: PromiseConstructor;
  readonly queueMicrotask: (task: () => void) => void;
  /** Calls `action`, and tells how it ends, at once or by a promise. */
  readonly settle: (action: () => unknown, onValue: (value: unknown) => void, onError: (error: unknown) => void) => void;
  /** Calls `take` for each item of an asynchronous iterable, and waits for it. */
  readonly each: (items: AsyncIterable<Uint8Array>, take: (item: Uint8Array) => Promise<void>) => Promise<void>;
}

const setUp = new Script(`(function (platform, outer) {
  Date.now = platform.dateNow;
  Math.random = platform.random;
  for (const Class of [Error, RangeError, TypeError, Map, Set]) {
    const isInstance = Function.prototype[Symbol.hasInstance];
    const Outer = outer[Class.name];
    Object.defineProperty(Class, Symbol.hasInstance, { value(item) { return isInstance.call(this, item) || (this === Class && item instanceof Outer); } });
  }
  const calls = { left: 0 };
  const real = Atomics;
  const count = () => { if (--calls.left <= 0) platform.checkpoint(); };
  // There is one real thread, so plain accesses will do. The real ones throw for an index out of range.
  globalThis.Atomics = {
    load(words, index) { count(); return words[index] ?? real.load(words, index); },
    store(words, index, value) { count(); return words[index] === undefined ? real.store(words, index, value) : (words[index] = value); },
    ${['add', 'sub', 'and', 'or', 'xor', 'exchange', 'compareExchange'].map((name) =>
      `${name}(words, index, first, second) { count(); return real.${name}(words, index, first, second); },`).join('\n')}
    ...platform.atomics,
  };
  const resolved = Promise.resolve();
  return {
    calls,
    Promise,
    queueMicrotask: (task) => { resolved.then(() => task()); },
    settle: async (action, onValue, onError) => { let value; try { value = await action(); } catch (error) { return onError(error); } onValue(value); },
    each: async (items, take) => { for await (const item of items) await take(item); },
  };
})`);
const nothing = new Script('');

export class Realms {
  readonly program: Program;
  readonly platform: Platform;
  /** The prototypes of the promises of realms whose thread was killed in the middle of a task. Their rejections mean nothing. */
  readonly killed = new Set<unknown>();
  readonly #free = new Map<string, Realm[]>();

  constructor(program: Program, platform: Platform) {
    this.program = program;
    this.platform = platform;
  }

  take(role: string): Realm {
    const free = this.#free.get(role) ?? [];
    this.#free.set(role, free);
    return free.pop() ?? new Realm(this, free);
  }
}

export class Realm {
  readonly inside: Inside;
  readonly #realms: Realms;
  readonly #free: Realm[];
  readonly #context = createContext(constants.DONT_CONTEXTIFY, { microtaskMode: 'afterEvaluate' });
  readonly #functions: ReadonlyMap<string, (...args: unknown[]) => void>;
  readonly #chunks = new Map<string, Exports>();
  readonly #restorers: (() => void)[] = [];
  /** The collections of the modules that are being loaded, which other modules may still fill. */
  readonly #collections: (Map<unknown, unknown> | Set<unknown>)[] = [];
  #depth = 0;

  constructor(realms: Realms, free: Realm[]) {
    this.#realms = realms;
    this.#free = free;
    this.inside = setUp.runInContext(this.#context)(realms.platform, globalThis) as Inside;
    // Running a script runs the microtasks too, so none is run later.
    this.#functions = new Map(Array.from(realms.program, ([file, script]) => [`./${file}`, script.runInContext(this.#context)]));
  }

  /** Returns what a source file exports, such as `workers/shard`. */
  import(entry: string): Exports {
    return this.#require(`./${entry.replaceAll('/', '-')}.js`) as Exports;
  }

  runMicrotasks(): void {
    nothing.runInContext(this.#context);
  }

  release(): void {
    for (const restore of this.#restorers) restore();
    this.#free.push(this);
  }

  readonly #require = (name: string): unknown => {
    const { platform } = this.#realms;
    if (!name.startsWith('./')) return platform.modules[name.replace(/^node:/, '')] ?? {};
    const known = this.#chunks.get(name);
    if (known !== undefined) return known;
    const exports: Exports = {};
    this.#chunks.set(name, exports);
    const globals = globalNames.map((global) => platform.globals[global] ?? Reflect.get(globalThis, global));
    this.#depth++;
    this.#functions.get(name)!(exports, this.#require, this.#hooks, ...globals);
    if (--this.#depth === 0) for (const collection of this.#collections.splice(0)) this.#keep(collection);
    return exports;
  };

  #keep(collection: Map<unknown, unknown> | Set<unknown>): void {
    const entries = [...collection.entries()];
    this.#restorers.push(() => {
      collection.clear();
      for (const [key, value] of entries) void ('add' in collection ? collection.add(key) : collection.set(key, value));
    });
  }

  /** What the lines call that program.ts adds to modules. */
  readonly #hooks = {
    variable: (first: unknown, set: (value: unknown) => void) => this.#restorers.push(() => set(first)),
    collection: (collection: Set<unknown>) => this.#collections.push(collection),
    reach: (state: string, condition: unknown) => {
      if (condition) running().scheduler.count(state);
      return condition;
    },
    countLocks: (call: (words: Int32Array, word: number) => void, change: number) => (words: Int32Array, word: number) => {
      call(words, word);
      running().lockCount += change;
    },
  };
}
