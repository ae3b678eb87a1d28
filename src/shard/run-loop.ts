/**
 * Executes the runs of one part, command by command. This is the hot loop of a shard.
 *
 * What costs time is shared by all runs of the part, so that a run of one command costs hardly more than a command in a long run: keys are
 * looked up ahead across runs, and the clock is read once for a stretch of equal quick commands, whichever clients have sent them.
 */
import { assertsAll } from '../base/assert.ts';
import {
  commandArgc, commandId, contextDb, contextFlags, firstCommandOf, RequestFlag, requestWord, runWord, Trait,
} from '../channel/records.ts';
import type { NewsWriter } from '../channel/news.ts';
import type { Call } from '../commands/call/call.ts';
import { keyStepOf, quickArgcOf, singleKeyOf } from '../commands/table/table.ts';
import { moveEagerly, movesAllTheTime } from '../keyspace/key-mover.ts';
import { lookAheadMax } from '../keyspace/look-ahead.ts';
import type { Accounting } from './accounting.ts';
import type { Executor } from './executor.ts';
import type { ReplyStream } from './reply-stream.ts';
import { RoutedParts } from './routed-parts.ts';
import { type RunContext, type RunContextParts, unusualFlags } from './run-context.ts';
import type { ScriptHandover, SuspendedCall } from './script-handover.ts';
import type { ShardParts } from './shard-parts.ts';
import { Part } from './shard-queue.ts';

/** The first byte of an error reply. */
const minus = 0x2d;

export interface RunLoopParts extends RunContextParts {
  readonly context: RunContext;
  readonly stream: ReplyStream;
  readonly news: NewsWriter;
  readonly handover: ScriptHandover;
}

export class RunLoop {
  /** The index of the next run, and the number of runs from there on. */
  run = 0;
  runsLeft = 0;

  readonly #shard: ShardParts;
  readonly #parts: RunLoopParts;
  readonly #call: Call;
  readonly #stream: ReplyStream;
  readonly #accounting: Accounting;
  readonly #executor: Executor;
  readonly #context: RunContext;
  #part = new Part();
  #bytesOffset = 0;
  /** Whether equal commands share a reading of the clock, whatever their arguments. */
  #isAllQuick = false;
  #timesEach = false;
  readonly #routedParts: RoutedParts;

  /** The commands since the clock was read: their id, their number, where the first is, and how many reply records were opened before. */
  #stretchId = -1;
  #stretch = 0;
  #stretchAt = 0;
  #opened = 0;

  /** The place in the keyspace's LookAhead of each of the next commands' keys, and how many of those have been used. */
  readonly #places = new Int32Array(lookAheadMax);
  #placeCount = 0;
  #nextPlace = 0;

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

  begin(part: Part): void {
    if (movesAllTheTime) moveEagerly(this.#shard.keyspaces[this.#shard.index]!);
    this.#part = part;
    this.run = part.firstRun;
    this.runsLeft = part.word(requestWord.runs);
    this.#bytesOffset = part.bytesOffset;
    this.#context.forget();
    this.#placeCount = this.#nextPlace = 0;
    // A door has made sure that all of the part is quick.
    this.#isAllQuick = this.#shard.worker === undefined && this.#accounting.isSlowLogCoarse;
  }

  /** Executes the commands of the next run. `endRun` has to follow. */
  executeRun(): void {
    const { i32 } = this.#part;
    const { run } = this;
    const context = i32[run + runWord.context]!;
    const flags = contextFlags(context);
    const first = firstCommandOf(i32, run);
    this.#beginRun(context, i32[first]!);
    this.#call.connection = i32[run + runWord.connection]!;
    this.#parts.waiters.runInHand = i32[run + runWord.number]!;
    this.#stream.beginRun(this.#call.reply, this.#call.connection, (flags & RequestFlag.silent) !== 0);
    if ((flags & unusualFlags) === 0) this.#executeCommands(first, i32[run + runWord.commands]!);
    else if ((this.#part.traits & Trait.routed) !== 0) this.#executeRouted();
    else if ((flags & RequestFlag.big) !== 0) this.#executeBig();
    else if ((flags & RequestFlag.rejected) === 0) this.#parts.cold?.fetch(this.#part, run);
  }

  endRun(): void {
    const { i32 } = this.#part;
    this.#stream.endRun(this.#call.reply, i32[this.run + runWord.number]!, this.#parts.news.length);
    this.run += i32[this.run + runWord.words]!;
    this.runsLeft--;
  }

  /** Reads the clock for the commands since its last reading. The next ones are executed at that time. */
  endStretch(): void {
    if (this.#stretch === 0) return;
    this.#accounting.endStretch(this.#stretchId, this.#stretch, this.#part.i32, this.#stretchAt);
    this.#stretch = 0;
    this.#context.setTime();
  }

  /** `head` is the first word of the run's first command. */
  #beginRun(context: number, head: number): void {
    const isAlike = this.#context.holds(context);
    // While the call is still that of the stretch's last command, which the slow log may have to show.
    if (!isAlike || this.#endsStretch(head)) this.endStretch();
    if (isAlike) return;
    this.#context.enter(context, this.#part.i32[this.run + runWord.number]!);
    this.#timesEach = this.#accounting.timesEach;
  }

  /** Whether the clock has to be read before the command with this head word. A reply that fills a record has taken its time as well. */
  #endsStretch(head: number): boolean {
    const id = commandId(head);
    return id !== this.#stretchId || this.#timesEach || this.#stream.opened !== this.#opened || (!this.#isAllQuick && commandArgc(head) > quickArgcOf[id]!);
  }

  #executeCommands(first: number, count: number): void {
    const call = this.#call;
    const executor = this.#executor;
    const { i32, u8 } = this.#part;
    const base = this.#bytesOffset + i32[this.run + runWord.base]!;
    const hasExtras = this.#accounting.extras !== 0;
    for (let left = count, at = first; left > 0; left--) {
      if (left !== count && this.#endsStretch(i32[at]!)) this.endStretch();
      if (this.#stretch++ === 0) {
        this.#stretchId = commandId(i32[at]!);
        this.#stretchAt = at;
        this.#opened = this.#stream.opened;
      }
      if (this.#nextPlace === this.#placeCount) this.#lookAhead(at, left);
      at = call.load(i32, at, u8, base);
      if (assertsAll) executor.assertKeyIsHeld();
      call.keyAhead = this.#places[this.#nextPlace++]!;
      if (call.keyAhead < 0 && keyStepOf[call.id] !== 0) call.fetchKeys(keyStepOf[call.id]!);
      if (hasExtras) executor.executeWithExtras();
      else executor.execute();
    }
  }

  #executeBig(): void {
    const { index, bytes, suspended } = this.#shard.worker!.takeBig(this.#part.door);
    this.#call.point(index[0]!, index[2]!, index[1]!, index.subarray(3), bytes);
    if (suspended === undefined) this.#executor.executeWithExtras();
    else this.#parts.handover.resume(suspended as SuspendedCall, () => this.#executor.executeResumed());
    this.#accounting.endOne();
  }

  /** Executes the runs of a primary's stream that the run in hand stands for. Of their replies only errors are kept. */
  #executeRouted(): void {
    const [inLane, routed] = [this.#part, this.#routedParts];
    this.#stream.unanswered = routed.begin(inLane.i32[this.run + runWord.number]!, inLane.door, this.#shard.worker!);
    this.#context.isRouted = true;
    while (routed.fill()) this.#executeFilled(routed.part);
    this.#context.isRouted = this.#executor.isMidTransaction = false;
    this.begin(inLane);
    this.#call.reply.ok();
  }

  #executeFilled(part: Part): void {
    const stream = this.#stream;
    const { reply } = this.#call;
    const { i32 } = part;
    for (this.begin(part); this.runsLeft > 0; this.runsLeft--) {
      const { run } = this;
      const { opened } = stream;
      const { pos } = reply;
      this.#executor.isMidTransaction = i32[run + runWord.connection] === 1;
      this.#parts.waiters.runInHand = i32[run + runWord.number]!;
      if (this.#parts.readers.hasWaiters) this.#context.forget();
      this.#beginRun(i32[run + runWord.context]!, i32[run + runWord.shards]!);
      this.#executeCommands(run + runWord.shards, 1);
      if (stream.opened === opened && reply.bytes[pos] !== minus) reply.pos = pos;
      stream.noteNews(i32[run + runWord.number]!, this.#parts.news.length);
      this.run += i32[run + runWord.words]!;
    }
    this.endStretch();
  }

  /** Finds the keys of the next commands that have a single one. The first is at `first`, and its run has `count` from there on. */
  #lookAhead(first: number, count: number): void {
    const { i32, u8 } = this.#part;
    const places = this.#places;
    this.#nextPlace = 0;
    if (count === 1 && this.runsLeft === 1) {
      places[0] = -1;
      this.#placeCount = 1;
      return;
    }
    const { ahead } = this.#shard.keyspaces[this.#shard.index]!;
    let found = 0;
    for (let run = this.run, runsLeft = this.runsLeft, at = first, left = count; ;) {
      const db = contextDb(i32[run + runWord.context]!);
      const base = this.#bytesOffset + i32[run + runWord.base]!;
      for (; left > 0 && found < lookAheadMax; left--) {
        const head = i32[at]!;
        const key = (commandArgc(head) === 2 && keyStepOf[commandId(head)] === 1 ? 1 : singleKeyOf[commandId(head)]!) * 2;
        places[found++] = key === 0 ? -1 : ahead.add(db, i32[at + 1]! & 0x3fff, u8, base + i32[at + 2 + key]!, i32[at + 3 + key]!);
        at += 2 + commandArgc(head) * 2;
      }
      run += i32[run + runWord.words]!;
      if (found === lookAheadMax || --runsLeft === 0) break;
      if ((contextFlags(i32[run + runWord.context]!) & unusualFlags) !== 0) break;
      at = firstCommandOf(i32, run);
      left = i32[run + runWord.commands]!;
    }
    this.#placeCount = found;
    ahead.run();
  }
}
