/**
 * FCALL, and what changes libraries: FUNCTION LOAD, DELETE, FLUSH and RESTORE, which run while all shards are held. The
 * libraries are in shared memory (channel/function-store.ts), and each thread compiles those that it calls. A library
 * whose variables may change is called by the first shard's worker alone, so there is one set of them.
 */
import { ArgumentCache } from '../channel/argument-cache.ts';
import { Setting } from '../channel/control.ts';
import type { FunctionStore, StoredFunction, StoredLibrary } from '../channel/function-store.ts';
import { ScriptKind } from '../channel/script-store.ts';
import type { Call } from '../commands/call/call.ts';
import type { FunctionRunner } from '../commands/call/command-host.ts';
import { logDelete, logFlush, logLibrary } from '../commands/scripting/log-functions.ts';
import { readLibraries } from '../commands/scripting/library-payload.ts';
import { onCountdown } from '../lua/countdown.ts';
import { Interruption } from '../lua/lua-error.ts';
import { wordBytes } from '../protocol/ascii.ts';
import { subcommandSyntax } from '../protocol/errors.ts';
import * as errors from '../protocol/function-errors.ts';
import { negativeKeys, tooManyKeys } from '../protocol/script-errors.ts';
import { FunctionEngine } from './function-engine.ts';
import type { Registration } from './function-registration.ts';
import { GivenTexts } from './given-texts.ts';
import { nameOfLibrary } from './library-head.ts';
import { Placement } from './placement.ts';
import type { Runnable, ScriptExecutor, ScriptsParts } from './script-executor.ts';
import { scriptFlags, ScriptRefusal } from '../commands/scripting/script-flags.ts';

const firstKeyArgument = 3;
/** The milliseconds that a library's text may take when it runs. This is no limit for its functions. */
const loadingMsMax = 500;
const replaceWord = wordBytes('replace');
const appendWord = wordBytes('append');
const flushWord = wordBytes('flush');
const asyncWord = wordBytes('async');
const syncWord = wordBytes('sync');

interface LibraryFunction extends Runnable {
  readonly library: StoredLibrary;
}

export class Functions implements FunctionRunner {
  readonly #parts: ScriptsParts;
  readonly #executor: ScriptExecutor;
  readonly #store: FunctionStore;
  #engine: FunctionEngine | undefined;
  /** The functions by their names, and by these in lower case. */
  readonly #runnables = new Map<string, LibraryFunction>();
  /** Those in use by their names as calls have them. */
  readonly #inUse = new ArgumentCache<LibraryFunction>();
  #generation = 0;

  constructor(parts: ScriptsParts, executor: ScriptExecutor) {
    this.#parts = parts;
    this.#executor = executor;
    this.#store = parts.store.functions;
  }

  call(call: Call, isReadOnly: boolean): void {
    const runnable = this.#called(call);
    if (runnable === undefined) return call.fail(errors.functionNotFound);
    const keyCount = call.int(2);
    if (Number.isNaN(keyCount)) return call.fail(errors.badKeyCount);
    if (keyCount > call.argc - firstKeyArgument) return call.fail(tooManyKeys);
    if (keyCount < 0) return call.fail(negativeKeys);
    // The door has sent the call here for the library that another client has replaced since.
    const lacksState = runnable.library.keepsState && this.#parts.leavesStateToOther();
    if (lacksState || (!runnable.usesOnlyGivenKeys && lacksShards(call))) return call.fail(errors.libraryReplaced);
    return this.#executor.run(call, runnable, keyCount, isReadOnly);
  }

  load(call: Call): void {
    const last = call.argc - 1;
    for (let i = 2; i < last; i++) if (!call.is(i, replaceWord)) return call.fail(errors.unknownLoadOption(call.latin1(i)));
    const { libraries } = this.#store;
    this.#change(call, () => {
      const library = this.#examine(call.latin1(last), last > 2 ? [] : libraries);
      this.#keep(join(libraries, [library], true));
      logLibrary(call.effects, call.db, library.source);
      call.host.noteChange?.(library.name);
      call.reply.bulkLatin1(library.name);
    });
  }

  delete(call: Call): void {
    const { libraries } = this.#store;
    const name = call.latin1(2);
    if (!libraries.some((library) => library.name === name)) return call.fail(errors.libraryNotFound);
    return this.#change(call, () => {
      this.#keep(libraries.filter((library) => library.name !== name));
      logDelete(call.effects, call.db, name);
      call.host.noteChange?.(name);
      call.reply.ok();
    });
  }

  flush(call: Call): void {
    if (call.argc > 3) return call.fail(subcommandSyntax(call.latin1(1), 'FUNCTION'));
    if (call.argc === 3 && !call.is(2, asyncWord) && !call.is(2, syncWord)) return call.fail(errors.flushMode);
    return this.#change(call, () => {
      this.#keep([]);
      this.#executor.functionState.json.reset();
      logFlush(call.effects, call.db);
      call.host.noteChange?.();
      call.reply.ok();
    });
  }

  restore(call: Call): void {
    if (call.argc > 4) return call.fail(subcommandSyntax(call.latin1(1), 'FUNCTION'));
    const isFlush = call.argc === 4 && call.is(3, flushWord);
    const isReplace = call.argc === 4 && call.is(3, replaceWord);
    if (call.argc === 4 && !isFlush && !isReplace && !call.is(3, appendWord)) return call.fail(errors.restorePolicy);
    return this.#change(call, () => {
      const added: StoredLibrary[] = [];
      for (const source of readLibraries(call.bytes, call.offset(2), call.length(2), refuse)) {
        const library = this.#examine(source, added);
        added.splice(0, added.length, ...join(added, [library], false));
      }
      const all = join(isFlush ? [] : this.#store.libraries, added, isReplace);
      this.#keep(all);
      if (isFlush) logFlush(call.effects, call.db);
      for (const library of added) logLibrary(call.effects, call.db, library.source);
      call.host.noteChange?.();
      call.reply.ok();
    });
  }

  /** Does all or nothing: whatever speaks against a change is thrown as a ScriptRefusal before the first effect. */
  #change(call: Call, make: () => void): void {
    try {
      call.effects.changeFunctions?.();
      call.effects.beginTransaction();
      make();
      call.changes++;
    } catch (thrown) {
      if (!(thrown instanceof ScriptRefusal)) throw thrown;
      call.fail(thrown.text);
    } finally {
      call.effects.endTransaction();
    }
  }

  #keep(libraries: readonly StoredLibrary[]): void {
    if (!this.#store.replace(libraries)) refuse(errors.librariesFull);
  }

  /** Runs a new library's text and returns what it is. Refuses one that has the name of another. */
  #examine(source: string, others: readonly StoredLibrary[]): StoredLibrary {
    const name = nameOfLibrary(source);
    if (others.some((other) => other.name === name)) refuse(errors.libraryExists(name));
    const { register, usesOnlyGivenKeys, keepsState } = attempt(
      () => this.#ownEngine.compile(source), (thrown) => errors.notCompiled(this.#executor.reasonOf(thrown)),
    );
    const { clock } = this.#parts;
    const fromMs = clock.now();
    onCountdown(() => { if (clock.now() - fromMs > loadingMsMax) throw new Interruption(errors.loadTimeout); });
    const functions = attempt(register, (thrown) => errors.notRegistered(this.#executor.replyTo(thrown)));
    if (functions.length === 0) refuse(errors.noFunctions);
    const stored = functions.map(storedOf);
    return { name, source, generation: this.#store.generation, usesOnlyGivenKeys, keepsState, functions: stored };
  }

  // Calling them.

  #called(call: Call): LibraryFunction | undefined {
    const { generation } = this.#store;
    if (generation !== this.#generation) this.#forgetRemoved();
    this.#generation = generation;
    const known = this.#inUse.find(call.bytes, call.offset(1), call.length(1));
    if (known !== undefined) return known;
    const runnable = this.#find(call.latin1(1));
    if (runnable !== undefined) this.#inUse.set(call.bytes, call.offset(1), call.length(1), runnable);
    return runnable;
  }

  /** Forgets the functions of libraries that are gone or replaced. The others keep their variables. */
  #forgetRemoved(): void {
    this.#inUse.clear();
    for (const [name, runnable] of this.#runnables) {
      const owner = this.#store.ownerOf(name);
      if (owner?.name !== runnable.library.name || owner.generation !== runnable.library.generation) this.#runnables.delete(name);
    }
  }

  #find(name: string): LibraryFunction | undefined {
    return this.#runnables.get(name) ?? this.#runnables.get(name.toLowerCase()) ?? this.#compiled(name);
  }

  #compiled(name: string): LibraryFunction | undefined {
    const library = this.#store.ownerOf(name);
    if (library === undefined) return undefined;
    onCountdown(() => {});
    for (const registration of this.#ownEngine.load(library.source)) {
      const runnable = runnableOf(registration, library);
      for (const key of [runnable.name.toLowerCase(), runnable.name]) if (!this.#runnables.has(key)) this.#runnables.set(key, runnable);
    }
    return this.#runnables.get(name.toLowerCase());
  }

  get #ownEngine(): FunctionEngine {
    return (this.#engine ??= new FunctionEngine(this.#executor.library, this.#executor.functionState, this.#executor.seconds));
  }
}

function runnableOf({ name, flags, callback }: Registration, library: StoredLibrary): LibraryFunction {
  const { usesOnlyGivenKeys, source, keepsState } = library;
  return {
    name, kind: ScriptKind.function, flags: scriptFlags(flags), given: new GivenTexts(), usesOnlyGivenKeys, readsKeysOnly: false,
    readsArgumentsOnly: false, run: callback, library, source,
    placement: new Placement(ScriptKind.function, name, source, keepsState),
  };
}

function storedOf({ name, description, flags }: Registration): StoredFunction {
  return { name, flags, ...(description === undefined ? {} : { description }) };
}

/** Returns the libraries with others added, which may replace those of the same name. Throws a ScriptRefusal. */
function join(libraries: readonly StoredLibrary[], added: readonly StoredLibrary[], mayReplace: boolean): StoredLibrary[] {
  const isAdded = new Set(added.map(({ name }) => name));
  const both = libraries.find(({ name }) => isAdded.has(name));
  if (both !== undefined && !mayReplace) refuse(errors.joinedLibraryExists(both.name));
  const kept = libraries.filter(({ name }) => !isAdded.has(name));
  const taken = new Set(kept.flatMap(({ functions }) => functions.map(({ name }) => name.toLowerCase())));
  for (const { functions } of added) {
    for (const { name } of functions) if (taken.has(name.toLowerCase())) refuse(errors.functionExists(name));
  }
  return [...kept, ...added];
}

function attempt<Result>(make: () => Result, refusalOf: (thrown: unknown) => string): Result {
  try {
    return make();
  } catch (thrown) {
    return refuse(refusalOf(thrown));
  }
}

function refuse(text: string): never {
  throw new ScriptRefusal(text);
}

/** Whether a function that uses undeclared keys would have got more shards. In a moving slot it gets only its own. */
function lacksShards({ participants, shardCount, presencePolicy, control }: Call): boolean {
  const isSlotMoving = (presencePolicy & 0xff) !== 0;
  return participants.length < shardCount && !isSlotMoving && control.settings[Setting.scriptsStayInSlot] !== 1;
}
