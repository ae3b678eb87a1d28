/**
 * redis.call: puts a command together from Lua values, judges it as the door judges those of clients, has the shard
 * execute it, and reads its reply back. All in buffers of its own that serve every call.
 */
import type { Clock } from '../base/clock.ts';
import { Interest } from '../channel/audience.ts';
import { NewsKind } from '../channel/news.ts';
import { type Question, Questioner } from '../channel/question.ts';
import { oom } from '../protocol/errors.ts';
import type { Call } from '../commands/call/call.ts';
import { CommandFlag, mayWrite } from '../commands/table/command.ts';
import {
  arityOf, flagsOf, hasExtraWord, lookupForClient, lookupSubcommand, Place, placeOf,
} from '../commands/table/table.ts';
import { allowed, refusalOfScriptWrite } from '../commands/transactions/script-writes.ts';
import { WholeEffects } from '../effects/whole-effects.ts';
import type { ResultUse } from '../lua/call-forms.ts';
import { countCopied, countSteps, look } from '../lua/countdown.ts';
import { outsideTextMin } from '../lua/text-bytes.ts';
import type { LuaValue } from '../lua/value.ts';
import { quotedText } from '../protocol/quoted-text.ts';
import type { ReplyWriter } from '../protocol/reply-writer.ts';
import * as errors from '../protocol/script-errors.ts';
import { CallRefusal } from './call-refusal.ts';
import { CallerRights } from './caller-rights.ts';
import { type CommandSite, hasArity, isBarred, isForShard } from './command-site.ts';
import { errorTable } from './error-table.ts';
import { KeyJudge, type ScriptSlots } from './key-judge.ts';
import { executeLocally, isLocal } from './local-commands.ts';
import { MadeCommand } from './made-command.ts';
import { suspendsAtRandom } from './placement.ts';
import { type JournalRecord, ScriptJournal } from './script-journal.ts';
import { ScriptReplies } from './script-replies.ts';
import { reserveStack } from './stack.ts';

/** What a script may do, and has done so far. */
export interface ScriptRun {
  isReadOnly: boolean;
  allowsOom: boolean;
  /** Whether data may be old, so that only commands are executed that allow this. */
  isStale: boolean;
  readonly slots: ScriptSlots;
  /** Whether others are shown what the script calls. */
  isMonitored: boolean;
  /** The protocol in which the script's commands are answered. */
  resp: 2 | 3;
  hasWritten: boolean;
}

/** The state of the commands of a suspended script. */
export interface SuspendedCommands {
  readonly record: JournalRecord;
  readonly replies: Uint8Array;
  readonly userLine: string | undefined;
  readonly isAuthorized: boolean;
}

/** A command counts as so many turns of a loop. */
const stepsOfCommand = 40;
const fullDatabase = (call: Call): number => call.host.fullDatabase();

export class CommandCaller {
  readonly journal = new ScriptJournal();
  #call: Call;
  readonly #clock: Clock;
  readonly #whole = new WholeEffects();
  /** The command in hand. */
  readonly #made = new MadeCommand();
  readonly #request = this.#made.request;
  /** Its fingerprint, while the journal is recorded. */
  #fingerprint = 0;
  readonly #replies = new ScriptReplies();
  readonly #rights: CallerRights;
  readonly #keys: KeyJudge;
  /** Asks the main thread. Only workers have it. */
  readonly #questioner: Questioner | undefined;
  /** Whether the script was suspended at a command that the audit log has already. */
  #isAuthorized = false;
  /** Whether the last command has been answered with an error. */
  hasFailed = false;
  /** What a command has thrown, after which the shard's data may not be whole. */
  fatal: unknown;

  constructor(call: Call, clock: Clock, askDoor: ((question: Question) => void) | undefined) {
    this.#call = call;
    this.#clock = clock;
    this.#questioner = askDoor === undefined ? undefined : new Questioner(askDoor);
    this.#rights = new CallerRights(call);
    this.#keys = new KeyJudge(call);
  }

  /** Executes commands with another shard's call from here on. */
  turnTo(call: Call): void {
    this.#call = this.#rights.call = this.#keys.call = call;
  }

  /** Has to be called when a script begins, and `end` when it is over. */
  begin(isOnDoor: boolean): void {
    this.#rights.begin();
    this.journal.begin(isOnDoor);
    this.#replies.length = 0;
    this.#isAuthorized = false;
  }

  suspend(): SuspendedCommands {
    const replies = new Uint8Array(this.#replies.bytes);
    const { userLine } = this.#rights;
    return { record: this.journal.recorded, replies, userLine, isAuthorized: this.#isAuthorized };
  }

  /** Follows `begin`. */
  resume(name: string, { record, replies, userLine, isAuthorized }: SuspendedCommands, run: ScriptRun): void {
    // Bug switch resumed-script-writes-twice: skip.
    this.journal.replay(name, record);
    this.#replies.bytes = replies;
    this.#rights.userLine = userLine;
    this.#isAuthorized = isAuthorized;
    if (run.hasWritten) this.#beginWriting(run);
  }

  /** Executes a command of any kind. Returns the value of its reply, as `ScriptReplies` does. */
  execute(args: readonly LuaValue[], run: ScriptRun, use: ResultUse): LuaValue {
    if (this.journal.isReplaying) {
      this.#tryPut(args);
      return this.#replayed();
    }
    this.#prepare();
    try {
      this.#execute(args, run);
    } catch (thrown) {
      return this.#refused(thrown);
    }
    return this.#valueFor(use);
  }

  /**
   * Begins a command whose name is written out, with all its arguments: `add` takes them, and `close` executes it. Returns false
   * if their number is wrong, which `execute` has the error for.
   */
  open({ name, arity }: CommandSite, argc: number): boolean {
    if (!hasArity(arity, argc)) return false;
    this.#made.begin(argc);
    this.#made.addName(name);
    return true;
  }

  /** Adds an argument. Returns false if the value can be none, which `execute` has the error for. */
  add(value: LuaValue): boolean {
    return this.#made.add(value);
  }

  /** Executes the command that was put together. */
  close(site: CommandSite, run: ScriptRun, use: ResultUse): LuaValue {
    if (this.journal.isReplaying) return this.#replayed();
    this.#prepare();
    const flags = flagsOf[site.id]!;
    this.#made.end();
    this.#noteFingerprint();
    this.#request.id = site.id;
    try {
      this.#judge(flags, run);
      this.#executeInShard(flags, run);
    } catch (thrown) {
      return this.#refused(thrown);
    }
    return this.#valueFor(use);
  }

  #prepare(): void {
    reserveStack();
    countSteps(stepsOfCommand);
  }

  /** Returns the result that the next command has had on the door. */
  #replayed(): LuaValue {
    const entry = this.journal.next(this.#made.fingerprint());
    this.hasFailed = true;
    if (typeof entry === 'string') return errorTable(entry);
    this.#replies.note(this.#replies.bytes, entry as number, 0);
    return this.#valueFor('value');
  }

  #valueFor(use: ResultUse): LuaValue {
    this.hasFailed = this.#replies.isError;
    return this.#replies.valueFor(use);
  }

  /** Returns the error of a command that was refused. */
  #refused(thrown: unknown): LuaValue {
    if (!(thrown instanceof CallRefusal)) throw thrown;
    this.hasFailed = true;
    this.#call.stats.countError(thrown.text);
    if (this.#request.id >= 0) this.#call.stats.countRejected(this.#request.id);
    this.journal.record(this.#fingerprint, thrown.text);
    return errorTable(thrown.text);
  }

  /** Whether the script's caller may execute the command; undefined if there is none. */
  allows(args: readonly LuaValue[]): boolean | undefined {
    if (!this.#tryPut(args)) throw new CallRefusal(errors.badArguments);
    const id = this.#idOf(args.length);
    if (id < 0) return undefined;
    this.#request.id = id;
    return this.#rights.allows(this.#request);
  }

  /** Writes the reply for which a script has given `passedReply`. */
  pass(reply: ReplyWriter): void {
    this.#replies.pass(reply);
  }

  /** Executes a command, and leaves the reply in the buffer for it. */
  #execute(args: readonly LuaValue[], run: ScriptRun): void {
    this.#request.id = -1;
    const isPut = this.#tryPut(args);
    this.#noteFingerprint();
    if (args.length === 0) throw new CallRefusal(errors.noArguments);
    if (!isPut) throw new CallRefusal(errors.badArguments);
    const id = this.#find(args.length);
    const flags = flagsOf[id]!;
    if (isBarred[id] === 1) throw new CallRefusal(errors.notAllowed);
    this.#judge(flags, run);
    if (isLocal(id)) return this.#answer(run, false);
    return isForShard[id] === 1 ? this.#executeInShard(flags, run) : this.#askDoor(run);
  }

  /** Judges whether the command may be executed now, and by the script's caller. */
  #judge(flags: number, run: ScriptRun): void {
    if (this.#isAuthorized) {
      this.#isAuthorized = false;
      // The ACL must hold even if the replay has come to another command.
      if (this.#rights.allows(this.#request)) return;
    }
    countCopied(this.#request.next);
    if (run.isStale && (flags & CommandFlag.stale) === 0) throw new CallRefusal(errors.staleData);
    const refusal = this.#rights.refusalOf(this.#request);
    if (refusal !== '') throw new CallRefusal(refusal);
  }

  /** Notes that the command is too much for a door, which suspends the script here. */
  #requireWorker(): void {
    this.#isAuthorized = this.journal.isRecording;
    look();
  }

  /** Has the main thread execute the command. */
  #askDoor(run: ScriptRun): void {
    this.#requireWorker();
    if (this.#questioner === undefined) throw new CallRefusal(errors.notAllowed);
    const { id, argc, bytes } = this.#request;
    const words = Array.from({ length: argc }, (_, i) => bytes.slice(this.#request.offset(i), this.#request.offset(i) + this.#request.length(i)));
    const reply = this.#questioner.ask({ id, words, connection: this.#call.connection, resp: run.resp });
    this.#replies.note(reply, 0, reply.length);
    if (run.isMonitored) this.#show();
  }

  /** What the script has written leaves as one. */
  end(run: ScriptRun): void {
    this.#replies.end(this.#call.reply);
    if (run.hasWritten) this.#call.effects = this.#whole.end(this.#call.effects);
    this.journal.begin(false);
    this.#made.release();
  }

  #executeInShard(flags: number, run: ScriptRun): void {
    const isWrite = (flags & CommandFlag.write) !== 0;
    if (isWrite) this.#judgeWrite(flags, run);
    else if (run.isReadOnly && (flags & mayWrite) !== 0) throw new CallRefusal(errors.readOnly);
    this.#request.slot = this.#keys.slotOf(this.#request, run.slots);
    if (this.journal.isRecording && !this.#isShort()) this.#requireWorker();
    if (run.hasWritten) this.#call.runToEnd();
    else if (isWrite) this.#beginWriting(run);
    return this.#answer(run, true);
  }

  #isShort(): boolean {
    const call = this.#call;
    if (suspendsAtRandom && call.random.below(6) === 0) return false;
    return call.host.handover!.admits(this.#request, this.#keys.keySlots);
  }

  /** Judges whether the script may write. Once it has written, it goes on to its end. */
  #judgeWrite(flags: number, run: ScriptRun): void {
    if (run.isReadOnly) throw new CallRefusal(errors.readOnly);
    if (run.hasWritten) return;
    const refusal = refusalOfScriptWrite(this.#call, run.allowsOom ? flags & ~CommandFlag.denyoom : flags);
    if (refusal !== '') throw new CallRefusal(refusal);
  }

  /** Judges the script's first write by the limit of its database, unless a transaction has been admitted with it. */
  #judgeRoom(): void {
    const call = this.#call;
    if (allowed.flags === 0 && call.ofMade(this.#request, fullDatabase) >= 0) throw new CallRefusal(oom);
  }

  #beginWriting(run: ScriptRun): void {
    if (!run.allowsOom && this.#call.control.memory.isLimited) this.#judgeRoom();
    if (!this.#call.control.scripts.beginWriting(this.#call.participants[0]!)) throw new CallRefusal(errors.killed);
    run.hasWritten = true;
    this.#call.effects = this.#whole.begin(this.#call.effects);
  }

  /** Makes the command write its reply into the buffer for it. */
  #answer(run: ScriptRun, isInShard: boolean): void {
    const call = this.#call;
    const { reply } = call;
    const start = this.journal.isRecording ? this.#replies.length : 0;
    this.#replies.divert(reply, start, run.resp);
    try {
      if (isInShard) call.executeMade(this.#request);
      else executeLocally(call, this.#request, this.#clock);
      this.#replies.note(reply.bytes, start, reply.pos);
    } catch (thrown) {
      this.fatal = thrown;
      throw thrown;
    }
    if (run.isMonitored) this.#show();
    this.journal.record(this.#fingerprint, start);
    const replyBytes = this.#replies.length - start;
    if (replyBytes >= outsideTextMin) call.control.memory.process.noteOldGarbage(replyBytes);
    countCopied(replyBytes);
  }

  /** Shows the command to those who watch what clients execute. */
  #show(): void {
    const request = this.#request;
    const command = Array.from({ length: request.argc }, (_, i) => quotedText(request.text(i))).join(' ');
    const { news, control, db } = this.#call;
    news?.to(control.audience.doorsWith(Interest.commands)).text(NewsKind.scriptCall, command, db);
  }

  /** Returns the id of the command that the arguments name. */
  #find(argc: number): number {
    const request = this.#request;
    const id = this.#idOf(argc);
    if (id < 0 || (placeOf[id] === Place.container && argc > 1)) throw new CallRefusal(errors.unknownCommand);
    request.id = id;
    if (!hasArity(arityOf[id]!, argc) && !hasExtraWord(id, request)) throw new CallRefusal(errors.wrongArity);
    return id;
  }

  #idOf(argc: number): number {
    const request = this.#request;
    const id = lookupForClient(request.bytes, 0, request.length(0));
    return id >= 0 && placeOf[id] === Place.container && argc > 1 ? lookupSubcommand(id, request.bytes, request.offset(1), request.length(1)) : id;
  }

  /** Puts a command together. Returns false at a value that can be no argument. */
  #tryPut(args: readonly LuaValue[]): boolean {
    const made = this.#made;
    made.begin(args.length);
    for (let i = 0; i < args.length; i++) if (!made.add(args[i])) return false;
    made.end();
    return true;
  }

  #noteFingerprint(): void {
    if (this.journal.isRecording) this.#fingerprint = this.#made.fingerprint();
  }
}
