/** EVAL and its kind, and SCRIPT: finds scripts by their text or digest, compiles them, and has them run. */
import { compiledScriptsMax } from '../base/capacities.ts';
import { ArgumentCache } from '../channel/argument-cache.ts';
import { digestOf, ScriptTrait } from '../channel/script-store.ts';
import type { Call } from '../commands/call/call.ts';
import type { ScriptMode, ScriptRunner } from '../commands/call/command-host.ts';
import { wordBytes } from '../protocol/ascii.ts';
import * as errors from '../protocol/errors.ts';
import * as scriptErrors from '../protocol/script-errors.ts';
import { Functions } from './functions.ts';
import { firstKeyArgument } from './given-texts.ts';
import { type CompiledScript, ScriptEngine } from './script-engine.ts';
import { ScriptRefusal } from '../commands/scripting/script-flags.ts';
import { compileSample } from './sample-script.ts';
import { ScriptExecutor, type ScriptsParts, type SuspendedScript } from './script-executor.ts';

const asyncWord = wordBytes('async');
const syncWord = wordBytes('sync');
const newestMax = 8;

/** A script that the store has in its present generation. */
interface CachedScript {
  readonly compiled: CompiledScript;
  readonly useSlot: number;
}

export class Scripts implements ScriptRunner {
  readonly functions: Functions;
  readonly #parts: ScriptsParts;
  readonly #executor: ScriptExecutor;
  readonly #engine: ScriptEngine;
  /** The scripts in use by their digests and by their texts, as calls have them. */
  readonly #digestsInUse = new ArgumentCache<CachedScript>();
  readonly #textsInUse = new ArgumentCache<CachedScript>();
  readonly #byDigest = new Map<string, CachedScript>();
  /** The scripts that were evaluated, by their texts. */
  readonly #byText = new Map<string, CachedScript>();
  /** Outlasts the look-ups above, which begin anew at each eviction. The scripts that were looked up last come last. */
  readonly #compiledByDigest = new Map<string, CompiledScript>();
  /** The last scripts that were loaded or evaluated for the first time. A library calls its own again at once. */
  readonly #newest = new Map<string, CompiledScript>();
  #generation = 0;

  static readonly prepare = compileSample;

  /** `call` is that of the first command that needs scripts. */
  constructor(parts: ScriptsParts, call: Call) {
    this.#parts = parts;
    this.#executor = new ScriptExecutor(parts, call);
    this.#engine = new ScriptEngine(this.#executor.library, this.#executor.scriptState, this.#executor.seconds);
    this.functions = new Functions(parts, this.#executor);
  }

  evaluate(call: Call, { isDigest, isReadOnly }: ScriptMode): void {
    const keyCount = call.int(2);
    if (Number.isNaN(keyCount)) return call.fail(errors.notInteger);
    if (keyCount > call.argc - firstKeyArgument) return call.fail(scriptErrors.tooManyKeys);
    if (keyCount < 0) return call.fail(scriptErrors.negativeKeys);
    const script = this.#resumed(call) ?? this.#called(call, isDigest);
    if (script === undefined) return undefined;
    return this.#executor.run(call, script, keyCount, isReadOnly);
  }

  load(call: Call): void {
    const script = this.#ofText(call, call.latin1(2), ScriptTrait.loaded);
    if (script !== undefined) call.reply.bulkLatin1(script.compiled.name);
  }

  exists(call: Call): void {
    call.reply.array(call.argc - 2);
    for (let i = 2; i < call.argc; i++) call.reply.integer(this.#parts.store.find(call.latin1(i).toLowerCase()) === undefined ? 0 : 1);
  }

  flush(call: Call): void {
    if (call.argc > 3 || (call.argc === 3 && !call.is(2, asyncWord) && !call.is(2, syncWord))) return call.fail(scriptErrors.flushMode);
    this.#parts.store.clear();
    this.#executor.scriptState.json.reset();
    call.reply.ok();
  }

  show(call: Call): void {
    const script = this.#parts.store.find(call.latin1(2).toLowerCase());
    if (script === undefined) call.fail(scriptErrors.noScriptToShow);
    else call.reply.bulkLatin1(script.text);
  }

  compileShort(forMs: number): void {
    const { clock, store } = this.#parts;
    const endMs = clock.uptimeMs() + forMs;
    for (const text of store.texts()) {
      if (clock.uptimeMs() > endMs) return;
      const digest = digestOf(text);
      if ((store.traitsOf(digest) & ScriptTrait.isShort) !== 0) this.#keep(digest, this.#engine.compile(digest, text));
    }
  }

  /** Returns the script that a door has suspended, if any. The store may have evicted it since. */
  #resumed(call: Call): CompiledScript | undefined {
    const resumed = call.host.handover?.resumed as SuspendedScript | undefined;
    return resumed && (this.#compiledByDigest.get(resumed.name) ?? this.#engine.compile(resumed.name, resumed.source));
  }

  #called(call: Call, isDigest: boolean): CompiledScript | undefined {
    const script = isDigest ? this.#ofDigest(call) : this.#ofEvaluated(call);
    if (script !== undefined) this.#parts.store.noteUse(script.useSlot);
    return script?.compiled;
  }

  #ofDigest(call: Call): CachedScript | undefined {
    this.#forgetRemoved();
    const known = this.#digestsInUse.find(call.bytes, call.offset(1), call.length(1));
    if (known !== undefined) return known;
    const digest = call.latin1(1).toLowerCase();
    const stored = this.#byDigest.has(digest) ? undefined : this.#parts.store.find(digest);
    // A script that this node has only passed on so far may not compile, and its traits are not known.
    const script = stored === undefined ? this.#byDigest.get(digest) : this.#ofText(call, stored.text, 0);
    if (script === undefined && stored === undefined) call.fail(scriptErrors.noScript);
    if (script !== undefined) this.#digestsInUse.set(call.bytes, call.offset(1), call.length(1), script);
    return script;
  }

  #ofEvaluated(call: Call): CachedScript | undefined {
    this.#forgetRemoved();
    const known = this.#textsInUse.find(call.bytes, call.offset(1), call.length(1));
    if (known !== undefined) return known;
    const script = this.#ofText(call, call.latin1(1), 0);
    if (script !== undefined) this.#textsInUse.set(call.bytes, call.offset(1), call.length(1), script);
    return script;
  }

  /** Returns the script of a text. Answers with an error if the text is no script, or there is no room for it. */
  #ofText(call: Call, text: string, traits: number): CachedScript | undefined {
    this.#forgetRemoved();
    const known = this.#byText.get(text);
    if (known !== undefined && traits === 0) return known;
    const digest = digestOf(text);
    try {
      const kept = this.#compiledByDigest.get(digest) ?? this.#newest.get(digest);
      const compiled = kept ?? this.#engine.compile(digest, text);
      const isNew = this.#parts.store.missingOf([digest]).length > 0;
      if (!this.#parts.store.add(digest, { text, traits: traits | compiled.traits })) {
        call.fail(scriptErrors.scriptsFull);
        return undefined;
      }
      const script = { compiled, useSlot: this.#parts.store.useSlotOf(digest) };
      // Compiled code takes some 20 KB, and many scripts are only loaded, or evaluated once.
      if (isNew || traits === ScriptTrait.loaded) return this.#keepBriefly(digest, script);
      this.#keep(digest, compiled);
      this.#byDigest.set(digest, script);
      this.#byText.set(text, script);
      return script;
    } catch (thrown) {
      call.fail(thrown instanceof ScriptRefusal ? thrown.text : scriptErrors.notCompiled(this.#executor.reasonOf(thrown)));
      return undefined;
    }
  }

  #keepBriefly(digest: string, script: CachedScript): CachedScript {
    const newest = this.#newest.set(digest, script.compiled);
    if (newest.size > newestMax) newest.delete(newest.keys().next().value!);
    return script;
  }

  #keep(digest: string, compiled: CompiledScript): void {
    const all = this.#compiledByDigest;
    all.delete(digest);
    if (all.size >= compiledScriptsMax) this.#forget([...all.keys()].slice(0, Math.ceil(all.size / 2)));
    all.set(digest, compiled);
  }

  #forgetRemoved(): void {
    const { generation } = this.#parts.store;
    if (generation === this.#generation) return;
    this.#generation = generation;
    for (const digest of this.#parts.store.missingOf([...this.#newest.keys()])) this.#newest.delete(digest);
    this.#forget(this.#parts.store.missingOf([...this.#compiledByDigest.keys()]));
  }

  #forget(digests: readonly string[]): void {
    for (const digest of digests) this.#compiledByDigest.delete(digest);
    this.#digestsInUse.clear();
    this.#textsInUse.clear();
    this.#byDigest.clear();
    this.#byText.clear();
  }
}
