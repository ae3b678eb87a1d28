/**
 * The loop that executes commands: those of a door's direct run (direct-run.ts), and the runs of a part
 * (part-commands.ts).
 *
 * What costs time is shared by many commands: their keys are fetched ahead together, and the clock is read once for a
 * stretch of quick ones. In a part both go on across the runs, whichever clients have sent them.
 */
import { assertsAll } from '../base/assert.ts';
import type { NewsWriter } from '../channel/news.ts';
import { contextFlags, RequestFlag, runWord, Trait } from '../channel/records.ts';
import type { Call } from '../commands/call/call.ts';
import { moveEagerly, movesAllTheTime } from '../keyspace/key-mover.ts';
import { disposableRequest, type Relief } from '../keyspace/disposable-request.ts';
import type { Accounting } from './accounting.ts';
import type { Executor } from './executor.ts';
import { PartCommands } from './part-commands.ts';
import type { ReplyStream } from './reply-stream.ts';
import { RoutedParts } from './routed-parts.ts';
import { type RunContext, type RunContextParts, unusualFlags } from './run-context.ts';
import type { ScriptHandover, SuspendedCall } from './script-handover.ts';
import type { ShardParts } from './shard-parts.ts';
import type { Part } from './shard-queue.ts';

/** The first byte of an error reply. */
const minus = 0x2d;

export interface RunLoopParts extends RunContextParts {
  readonly context: RunContext;
  readonly stream: ReplyStream;
  readonly news: NewsWriter;
  readonly handover: ScriptHandover;
  readonly relief: Relief;
}

/** Consecutive commands of one client. */
export interface Commands {
  readonly isOver: boolean;
  /** Adds the keys of the next commands to `call.ahead`. */
  lookAhead(call: Call): void;
  /** Points the call at the next command. */
  load(call: Call): void;
  pass(): void;
}

/** Takes the locks for each command of a direct run. A part has its locks from start to end. */
export interface Admission {
  /** Returns whether the command that the call points at may be executed now. */
  admit(): boolean;
  /** Notes that the command has to be admitted again, with exclusive locks. */
  startOver(): void;
}

export class RunLoop {
  readonly #shard: ShardParts;
  readonly #parts: RunLoopParts;
  readonly #call: Call;
  readonly #stream: ReplyStream;
  readonly #accounting: Accounting;
  readonly #executor: Executor;
  readonly #context: RunContext;
  readonly #commands = new PartCommands();
  readonly #routedParts: RoutedParts;

  constructor(shard: ShardParts, parts: RunLoopParts) {
    this.#shard = shard;
    this.#parts = parts;
    this.#call = parts.call;
    this.#stream = parts.stream;
    this.#accounting = parts.accounting;
    this.#executor = parts.executor;
    this.#context = parts.context;
    this.#routedParts = new RoutedParts(shard.index, shard.keyspaces.length);
  }

  /**
   * Executes commands, up to one that `door` does not admit. `endStretch` has to follow. Only a read under a door's
   * shared lock can fail to execute, and is then tried again.
   */
  execute(commands: Commands, door?: Admission): void {
    const call = this.#call;
    const { ahead } = call;
    while (!commands.isOver) {
      if (ahead.isUsedUp) {
        ahead.clear();
        commands.lookAhead(call);
        ahead.fetch();
      }
      commands.load(call);
      call.useKeysAhead();
      if (this.#accounting.begin()) this.endStretch();
      if (door !== undefined && !door.admit()) return;
      if (assertsAll) this.#executor.assertKeyIsHeld();
      if (!this.#executor.execute()) {
        door!.startOver();
        continue;
      }
      ahead.pass();
      commands.pass();
      if (this.#accounting.end()) this.endStretch();
    }
  }

  /** Reads the clock for the commands since its last reading. The next ones are executed at that time. */
  endStretch(): void {
    if (this.#accounting.endStretch()) this.#context.setTime();
  }

  // Parts.

  /** The index of the part's next run, and the number of runs from there on. */
  get run(): number {
    return this.#commands.run;
  }

  get runsLeft(): number {
    return this.#commands.runsLeft;
  }

  begin(part: Part): void {
    if (movesAllTheTime) moveEagerly(this.#shard.keyspaces[this.#shard.index]!);
    this.#commands.begin(part);
    this.#context.forget();
    this.#call.ahead.clear();
  }

  /** Executes the commands of the next run. `endRun` has to follow. */
  executeRun(): void {
    const commands = this.#commands;
    const flags = contextFlags(commands.word(runWord.context));
    this.#beginRun();
    this.#call.connection = commands.word(runWord.connection);
    this.#stream.beginRun(this.#call.reply, this.#call.connection, (flags & RequestFlag.silent) !== 0);
    if ((flags & unusualFlags) === 0) this.execute(commands.beginRun());
    else if ((commands.part.traits & Trait.routed) !== 0) this.#executeRouted();
    else if ((flags & RequestFlag.big) !== 0) this.#executeBig();
    else if ((flags & RequestFlag.rejected) === 0) this.#parts.cold?.fetch(commands.part, commands.run);
  }

  endRun(): void {
    this.#stream.endRun(this.#call.reply, this.#commands.word(runWord.number), this.#parts.news.length);
    this.#commands.endRun();
  }

  #beginRun(): void {
    const context = this.#commands.word(runWord.context);
    const number = (this.#parts.waiters.runInHand = this.#commands.word(runWord.number));
    if (this.#context.holds(context)) return;
    this.endStretch();
    this.#context.enter(context, number);
  }

  #executeBig(): void {
    const { index, bytes, suspended } = this.#shard.worker!.takeBig(this.#commands.part.door);
    this.#call.point(index[0]!, index[2]!, index[1]!, index.subarray(4), bytes);
    disposableRequest.begin(bytes, index[3]!, this.#parts.relief);
    if (suspended === undefined) this.#executor.executeWithExtras();
    else this.#parts.handover.resume(suspended as SuspendedCall, () => this.#executor.executeResumed());
    disposableRequest.end();
    this.#accounting.endOne();
  }

  /** Executes the runs of a primary's stream that the run in hand stands for. Of their replies only errors are kept. */
  #executeRouted(): void {
    const [inLane, routed] = [this.#commands.part, this.#routedParts];
    this.#stream.unanswered = routed.begin(this.#commands.word(runWord.number), inLane.door, this.#shard.worker!);
    this.#context.isRouted = true;
    while (routed.fill()) this.#executeFilled(routed.part);
    this.#context.isRouted = this.#executor.isMidTransaction = false;
    this.begin(inLane);
    this.#call.reply.ok();
  }

  #executeFilled(part: Part): void {
    const stream = this.#stream;
    const commands = this.#commands;
    const { reply } = this.#call;
    for (this.begin(part); commands.runsLeft > 0; commands.endRun()) {
      const { opened } = stream;
      const { pos } = reply;
      this.#executor.isMidTransaction = commands.word(runWord.connection) === 1;
      if (this.#parts.readers.hasWaiters) this.#context.forget();
      this.#beginRun();
      this.execute(commands.beginRun());
      if (stream.opened === opened && reply.bytes[pos] !== minus) reply.pos = pos;
      stream.noteNews(commands.word(runWord.number), this.#parts.news.length);
    }
    this.endStretch();
  }
}
