/**
 * Runs what is compiled, scripts and functions alike, and answers with what it gives. Meanwhile it looks now and then whether
 * somebody has killed it, and says when it takes so long that other clients are to be told.
 *
 * A door suspends the script at the first look, and a worker resumes it (shard/script-handover.ts).
 */
import type { Clock } from '../base/clock.ts';
import type { LogLevel } from '../base/logger.ts';
import { sourceStack } from '../base/source-stack.ts';
import { Interest } from '../channel/audience.ts';
import { Setting } from '../channel/control.ts';
import { ScriptKind, type ScriptStore } from '../channel/script-store.ts';
import type { Question } from '../channel/question.ts';
import type { Call } from '../commands/call/call.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { refusalOfScriptWrite } from '../commands/transactions/script-writes.ts';
import { redisVersion } from '../config/version.ts';
import { look, onCountdown, restartCountdown } from '../lua/countdown.ts';
import type { SharedState } from '../lua/globals.ts';
import { type JsonValues, SharedJsonOptions } from '../lua/libraries/json-options.ts';
import { RandomNumbers } from '../lua/libraries/random-numbers.ts';
import { asLuaError, Interruption, LuaError } from '../lua/lua-error.ts';
import { formatNumber } from '../lua/number-text.ts';
import { LuaTable } from '../lua/table.ts';
import { first, type LuaFunction, type LuaValue } from '../lua/value.ts';
import { latin1 } from '../protocol/ascii.ts';
import { primaryDown, readOnlyReplica, writerOnReplica } from '../protocol/replication-errors.ts';
import * as errors from '../protocol/script-errors.ts';
import { CommandCaller, type ScriptRun, type SuspendedCommands } from './command-caller.ts';
import type { GivenTexts } from './given-texts.ts';
import { passedReply } from './passed-reply.ts';
import type { Placement } from './placement.ts';
import type { RedisLibraryParts } from './redis-library.ts';
import { countReply, ReplyMaker } from './reply-maker.ts';
import { Input } from './script-journal.ts';
import type { ScriptFlags } from '../commands/scripting/script-flags.ts';
import { noteRoom } from './stack.ts';

export interface ScriptsParts {
  readonly clock: Clock;
  readonly store: ScriptStore;
  readonly askDoor: ((question: Question) => void) | undefined;
  readonly log: (level: LogLevel, text: string) => void;
  /** Whether another thread has the variables of libraries. */
  readonly leavesStateToOther: () => boolean;
}

export interface Runnable {
  /** The name that errors give it: a script's digest, or a function's name. */
  readonly name: string;
  /** A ScriptKind. */
  readonly kind: number;
  /** The text of the script, or of the function's library. */
  readonly source: string;
  readonly placement: Placement;
  readonly flags: ScriptFlags;
  readonly given: GivenTexts;
  /** Whether it can be seen to use no keys but those that it is called with. */
  readonly usesOnlyGivenKeys: boolean;
  /** Whether it does nothing with its keys, and with its other arguments, but read single ones. It gets functions for that. */
  readonly readsKeysOnly: boolean;
  readonly readsArgumentsOnly: boolean;
  /** The function that runs it, called with its keys and arguments: tables, or functions that give an item by its place. */
  readonly run: LuaFunction;
}

/** All that a worker needs to resume a script, as plain data. */
export interface SuspendedScript {
  readonly name: string;
  readonly source: string;
  readonly run: ScriptRun;
  readonly db: number;
  readonly json: JsonValues;
  readonly commands: SuspendedCommands;
}

/** Unwinds the stack of a script that is suspended. */
const suspension = new Interruption('');
/**
 * The most arguments, and the most bytes of each, that are told of a function that runs (channel/function-store.ts has room for
 * them).
 */
const shownArguments = 16;
const shownBytes = 64;
const shownNameBytes = 256;

export class ScriptExecutor {
  readonly #parts: ScriptsParts;
  /** The call of the newest script, and its shard. A thread runs scripts on any shard whose lock it holds. */
  #call: Call;
  #shard = 0;
  readonly #caller: CommandCaller;
  /** What the library `redis` of all scripts is made of. */
  readonly library: RedisLibraryParts;
  /** What scripts leave to later scripts, and functions to later functions. Both draw from the same random numbers. */
  readonly scriptState: SharedState;
  readonly functionState: SharedState;
  /** What the script in hand may do: one object for all. */
  readonly #run: ScriptRun;
  readonly #replies = new ReplyMaker();
  readonly #lookAround = (): void => this.#look();
  #runnable: Runnable | undefined;
  /** The time at which the script in hand was first looked at; 0 before. */
  #fromMs = 0;
  #isHoldingUp = false;
  #isKeptFromReplicas = false;
  /** Whether others can see the function in hand. */
  #isLong = false;
  /** Whether the error in hand is one that a command was answered with, which the statistics know already. */
  #isCounted = false;

  constructor(parts: ScriptsParts, call: Call) {
    this.#parts = parts;
    this.#call = call;
    this.#caller = new CommandCaller(call, parts.clock, parts.askDoor);
    const { journal } = this.#caller;
    const random = new RandomNumbers(parts.store.randomState, (draw) => journal.once(Input.random, draw));
    this.scriptState = { random, json: new SharedJsonOptions(parts.store.jsonOptionsOf(ScriptKind.script)) };
    this.functionState = { random, json: new SharedJsonOptions(parts.store.jsonOptionsOf(ScriptKind.function)) };
    this.#run = {
      isReadOnly: true, allowsOom: false, isStale: false, isMonitored: false, resp: 2, hasWritten: false,
      slots: { given: -1, crossesSlots: true, areGivenOnly: false, only: -1, served: -1 },
    };
    this.library = {
      execute: (args, use) => this.#caller.execute(args, this.#run, use),
      caller: this.#caller,
      close: (site, use) => this.#caller.close(site, this.#run, use),
      allows: (args) => journal.once(Input.rights, () => this.#caller.allows(args)),
      hasFailed: () => this.#caller.hasFailed,
      setResp: (resp) => { this.#run.resp = resp; },
      keepFromReplicas: (isKept) => {
        if (isKept && journal.isRecording) look();
        this.#isKeptFromReplicas = isKept;
        this.#call.host.keepFromReplicas(isKept);
      },
      log: (level, text) => journal.once(Input.log, () => void parts.log(level, text)),
      version: redisVersion,
    };
  }

  /** The clock of os.clock. */
  readonly seconds = (): number => this.#caller.journal.once(Input.clock, () => this.#parts.clock.now() / 1000);

  /**
   * Runs a script or a function with `keyCount` keys and the arguments behind them. `isReadOnly`: the command that calls it must
   * not write.
   */
  run(call: Call, runnable: Runnable, keyCount: number, isReadOnly: boolean): void {
    if (call !== this.#call) this.#caller.turnTo((this.#call = call));
    this.#shard = call.participants[0]!;
    const { handover } = call.host;
    const isOnDoor = handover?.isOnDoor === true;
    const resumed = handover?.resumed as SuspendedScript | undefined;
    const refusal = resumed === undefined ? this.#admit(runnable, keyCount, isReadOnly) : '';
    if (refusal !== '') return call.fail(refusal);
    const { given } = runnable;
    const { db } = call;
    let result: LuaValue;
    let failure = '';
    const { json, random } = this.#stateOf(runnable);
    given.begin(call, keyCount);
    json.beginScript();
    this.#begin(runnable, isOnDoor, resumed);
    try {
      result = first(runnable.run(
        runnable.readsKeysOnly ? given.key : given.keys(), runnable.readsArgumentsOnly ? given.argument : given.arguments(),
      ));
      if (isOnDoor) countReply(result);
      else this.#caller.journal.assertReplayed();
    } catch (thrown) {
      // A worker may have a larger stack.
      const isOverflow = isOnDoor && thrown instanceof RangeError && thrown !== this.#caller.fatal;
      if (thrown === suspension || isOverflow) return this.#suspend(runnable);
      failure = this.#failureOf(thrown, runnable.name);
    } finally {
      call.db = db;
      given.end();
      json.endScript();
      random.endScript();
      this.#end();
    }
    if (!isOnDoor) runnable.placement.noteWorkerCall(this.#parts.store, this.#fromMs === 0 && resumed === undefined);
    if (failure !== '') this.#fail(call, failure);
    else if (result === passedReply) this.#caller.pass(call.reply);
    else this.#replies.write(call, this.#run.resp, result);
  }

  /** Sets what a new call may do. Returns why it must not run at all, or ''. */
  #admit({ flags, usesOnlyGivenKeys }: Runnable, keyCount: number, isReadOnly: boolean): string {
    const call = this.#call;
    const { settings, audience } = call.control;
    const run = this.#run;
    const { slots } = run;
    run.isStale = settings[Setting.isStale] === 1;
    run.isMonitored = audience.doorsWith(Interest.commands) !== 0;
    run.isReadOnly = isReadOnly || flags.noWrites;
    run.allowsOom = flags.allowsOom;
    run.resp = 2;
    run.hasWritten = false;
    slots.given = slots.only = keyCount === 0 ? -1 : call.slot;
    slots.crossesSlots = flags.crossesSlots;
    slots.areGivenOnly =
      settings[Setting.scriptsStayInSlot] === 1 && call.participants.length < call.shardCount && !usesOnlyGivenKeys;
    slots.served = -1;
    if (run.isStale && !flags.allowsStale) return primaryDown;
    return flags.areDeclared ? refusalOf(call, flags, isReadOnly) : '';
  }

  #stateOf({ kind }: Runnable): SharedState {
    return kind === ScriptKind.script ? this.scriptState : this.functionState;
  }

  #suspend(runnable: Runnable): void {
    const { name, source, placement } = runnable;
    const { db, host } = this.#call;
    const json = this.#stateOf(runnable).json.values;
    const script: SuspendedScript = { name, source, run: this.#run, db, json, commands: this.#caller.suspend() };
    placement.noteSuspended(this.#parts.store);
    host.handover!.suspend(script);
  }

  #resume(runnable: Runnable, { run, db, json, commands }: SuspendedScript): void {
    Object.assign(this.#run, run);
    this.#call.db = db;
    this.#stateOf(runnable).json.resumeScript(json);
    this.#caller.resume(runnable.name, commands, this.#run);
  }

  /** Returns why a text does not compile. */
  reasonOf(thrown: unknown): string {
    const error = asLuaError(thrown);
    return error === undefined ? this.#defect(thrown) : shown(error.value);
  }

  /** Returns the reply to an error that a script has not caught, without what names the script. */
  replyTo(thrown: unknown): string {
    if (thrown instanceof Interruption) return thrown.text;
    const error = asLuaError(thrown);
    return error === undefined ? this.#defect(thrown) : textOfError(error);
  }

  /** Answers with an error, which is counted unless the statistics know it from a command. */
  #fail(call: Call, text: string): void {
    if (!this.#isCounted) return call.fail(text);
    call.failed = true;
    return call.reply.error(text);
  }

  /** Returns the reply to an error that the script has not caught. */
  #failureOf(thrown: unknown, name: string): string {
    const error = thrown instanceof Interruption ? thrown : asLuaError(thrown);
    if (error === undefined) return this.#defect(thrown);
    try {
      // On the door the script had not failed up to here.
      if (error instanceof LuaError) this.#caller.journal.assertReplayed();
    } catch (divergence) {
      return this.#defect(divergence);
    }
    this.#isCounted = error instanceof LuaError && error.value instanceof LuaTable && error.value.get('ignore_error_stats_update') === true;
    return errors.scriptFailed(this.replyTo(error), name, error.place);
  }

  /** Returns the reply after a defect of ours. One between two commands harms no data: the script ends, and the log tells. */
  #defect(thrown: unknown): string {
    if (thrown === this.#caller.fatal) throw thrown;
    this.#parts.log('warning', `An internal error ended a script. Please report this line as a bug: ${sourceStack(String((thrown as Error).stack))}`);
    return errors.scriptDefect;
  }

  #begin(runnable: Runnable, isOnDoor: boolean, resumed: SuspendedScript | undefined): void {
    const { store } = this.#parts;
    const call = this.#call;
    if (call.news !== undefined) call.news.isByScript = true;
    this.#runnable = runnable;
    this.#caller.begin(isOnDoor);
    this.#fromMs = 0;
    this.#isCounted = false;
    store.begin(this.#shard, runnable.kind, resumed?.run.hasWritten === true);
    if (resumed !== undefined) this.#resume(runnable, resumed);
    // The calls of a library that keeps state count together, since its memory grows over them all.
    if (runnable.placement.allowsDoors) restartCountdown();
    onCountdown(this.#lookAround, runnable.placement.keepsState);
    noteRoom();
  }

  #end(): void {
    const { store } = this.#parts;
    const call = this.#call;
    if (call.news !== undefined) call.news.isByScript = false;
    store.end(this.#shard);
    this.#caller.end(this.#run);
    if (this.#isKeptFromReplicas) this.library.keepFromReplicas(false);
    if (this.#isHoldingUp) this.#letGo();
    if (this.#isLong) store.functions.setRunning(this.#shard, undefined);
    this.#isLong = false;
  }

  #look(): void {
    const { clock, store } = this.#parts;
    const call = this.#call;
    const { kind, name } = this.#runnable!;
    const nowMs = clock.now();
    if (this.#fromMs === 0) this.#fromMs = nowMs;
    if (store.isKilled(this.#shard)) throw new Interruption(kind === ScriptKind.function ? errors.functionKilled : errors.killed);
    if (this.#caller.journal.isRecording) throw suspension;
    if (kind === ScriptKind.function && !this.#isLong) {
      this.#isLong = true;
      store.functions.setRunning(this.#shard, { name: name.slice(0, shownNameBytes), command: shownCommand(call), fromMs: this.#fromMs });
    }
    const thresholdMs = call.control.settings[Setting.busyReplyThresholdMs]!;
    if (!this.#isHoldingUp && thresholdMs > 0 && nowMs - this.#fromMs >= thresholdMs) this.#holdUp(kind);
  }

  /** Notes that all shards which take part in the script are held up by it. */
  #holdUp(kind: number): void {
    this.#isHoldingUp = true;
    for (const shard of this.#call.participants) this.#parts.store.holdUp(shard, kind);
    // They answer the commands that are queued behind the script with BUSY.
    this.#call.control.wakeDoors();
  }

  #letGo(): void {
    this.#isHoldingUp = false;
    for (const shard of this.#call.participants) this.#parts.store.letGo(shard);
  }
}

/** Returns what speaks against running a script at all, by what it says it needs; '' if nothing does. */
function refusalOf(call: Call, { noWrites, allowsOom, noCluster }: ScriptFlags, isReadOnly: boolean): string {
  if (!noWrites) {
    const refusal = refusalOfScriptWrite(call, CommandFlag.write | (allowsOom ? 0 : CommandFlag.denyoom));
    if (refusal !== '') return refusal === readOnlyReplica ? writerOnReplica : refusal;
  }
  if (noCluster && call.control.settings[Setting.clusterEnabled] === 1) return errors.clusterNotAllowed;
  return isReadOnly && !noWrites ? errors.writerCalledReadOnly : '';
}

/** Returns the command as the slow log shows a long one. */
function shownCommand(call: Call): string[] {
  const words = Array.from({ length: Math.min(call.argc, shownArguments) }, (_, i) => {
    const length = call.length(i);
    const text = latin1(call.bytes, call.offset(i), Math.min(length, shownBytes));
    return length > shownBytes ? `${text}... (${length - shownBytes} more bytes)` : text;
  });
  if (call.argc > shownArguments) words.push(`... (${call.argc - shownArguments} more arguments)`);
  return words;
}

function textOfError({ value }: LuaError): string {
  const text = value instanceof LuaTable ? value.get('err') : undefined;
  return typeof text === 'string' ? text : `ERR ${shown(value)}`;
}

function shown(value: LuaValue): string {
  if (typeof value === 'number') return formatNumber(value);
  return value === undefined ? 'nil' : typeof value === 'object' ? 'unknown error' : String(value);
}
