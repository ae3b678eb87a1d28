/**
 * One shard, as one thread executes on it while it holds the lock: takes parts from the queue, executes them over the keyspace, and writes
 * replies into their doors' lanes and effects into the effect log. All that outlives a part is in shared memory, so each thread has an object
 * of its own for the same shard, and an object can move from shard to shard. runner.ts decides which thread executes what.
 */
import { assert } from '../base/assert.ts';
import { empty } from '../base/empty.ts';
import { Setting } from '../channel/control.ts';
import { NewsWriter } from '../channel/news.ts';
import { sortKeyOf } from '../channel/position.ts';
import { requestWord, runWord, Trait } from '../channel/records.ts';
import { Counter, type ShardStats } from '../channel/shard-stats.ts';
import { Call } from '../commands/call/call.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { flagsOf } from '../commands/table/table.ts';
import type { EffectWriter } from '../effects/effect-writer.ts';
import type { Effects } from '../effects/effects.ts';
import { JointEffects } from '../effects/joint-effects.ts';
import { WholeEffects } from '../effects/whole-effects.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { ReplyWriter } from '../protocol/reply-writer.ts';
import { Accounting } from './accounting.ts';
import { ColdKeys } from './cold-keys.ts';
import { CommandUse } from './command-use.ts';
import { Commit, Work } from './commit.ts';
import { Debts } from './debts.ts';
import type { DirectCommand } from './direct-command.ts';
import { EffectReaders } from './effect-readers.ts';
import type { MemoryGuard } from '../eviction/memory-guard.ts';
import { Executor } from './executor.ts';
import { LoadRelief } from './load-relief.ts';
import { LongRuns } from './long-runs.ts';
import { ReplyStream } from './reply-stream.ts';
import { RunContext } from './run-context.ts';
import { RunLoop, type RunLoopParts } from './run-loop.ts';
import { SaveWork } from './save-work.ts';
import { ScriptHandover } from './script-handover.ts';
import type { ShardParts } from './shard-parts.ts';
import { Part, ShardQueue } from './shard-queue.ts';
import { scriptsOf } from './shard-scripts.ts';
import { WaitOrder } from './wait-order.ts';
import { Waiters } from './waiters.ts';

export class Shard {
  index = 0;
  readonly keyspaces: readonly Keyspace[];
  readonly call: Call;
  readonly queue: ShardQueue;
  readonly waitOrder: WaitOrder;
  readonly long: LongRuns;
  readonly saveWork: SaveWork;
  readonly memory: MemoryGuard;
  readonly handover: ScriptHandover;
  /** The effects of commands that hold several shards. */
  readonly jointEffects: JointEffects;
  /** Whether the worker has stopped between two runs of the first part. */
  isMidway = false;
  /** Absent where all values stay in memory. */
  readonly cold: ColdKeys | undefined;
  /** What executes commands, direct ones too (direct-execution.ts). */
  readonly loop: RunLoop;
  readonly core: RunLoopParts & { readonly commit: Commit };

  readonly #parts: ShardParts;
  #keyspace: Keyspace;
  readonly #stream: ReplyStream;
  #effects: EffectWriter;
  readonly #accounting: Accounting;
  readonly #readers: EffectReaders;
  readonly #waiters: Waiters;
  readonly #context: RunContext;
  readonly #commit: Commit;
  /** The effects of commands end here, whoever reads them on the way. */
  #chosenEffects: Effects;
  #part = new Part();
  /** The place of background work. */
  readonly #between = { place: 0.5 };
  #beganMs = NaN;
  /** The shards that the part in hand lists. */
  readonly #listedShards: number[] = [];

  constructor(parts: ShardParts, memory: MemoryGuard) {
    const { index, control, keyspaces } = parts;
    const effects = parts.effectWriters[index]!;
    const news = new NewsWriter((bytes) => control.memory.process.fits(bytes));
    this.index = index;
    this.keyspaces = keyspaces;
    this.#parts = parts;
    this.#keyspace = keyspaces[index]!;
    this.#effects = this.#chosenEffects = effects;
    this.jointEffects = new JointEffects(parts.effectWriters);
    this.queue = new ShardQueue(parts, control);
    this.saveWork = new SaveWork(parts.taps);
    this.waitOrder = new WaitOrder(parts);
    const stream: ReplyStream = new ReplyStream({
      shard: parts, control, effects, onFull: parts.onFullReplies,
      mayAbandon: () => (flagsOf[call.id]! & CommandFlag.readonly) !== 0,
      hasMessages: () => news.length > 0 || waiters.hasMessages,
      writeMessages: () => {
        waiters.tell();
        stream.tellNews(news);
      },
    });
    const reply = new ReplyWriter(stream);
    const call = new Call({ reply, keyspaces, own: index, stats: parts.stats, control, random: parts.random, flagsOf, news, replicas: parts.stream }, effects);
    const readers = new EffectReaders(parts, news, () => call.heldKeyspaces(), () => sortKeyOf(this.#part.place, waiters.runInHand));
    const waiters: Waiters = new Waiters(call, control, stream, parts.clock, news);
    const use = new CommandUse(parts, call);
    const accounting = new Accounting(parts, call, use);
    const handover = this.handover = new ScriptHandover(this, parts, accounting);
    const debts = new Debts(parts, call, memory, this.saveWork);
    const executor = new Executor(parts, {
      call, reply, stream, accounting, use, readers, waiters, memory, handover, debts,
    });
    const cold = this.#keyspace.cold === undefined ? undefined : new ColdKeys(call, parts);
    const scripts = parts.scripts ?? scriptsOf(parts);
    for (const { watches } of keyspaces) watches.broken = control.brokenWatches;

    this.call = call;
    this.cold = cold;
    this.#stream = stream;
    this.memory = memory;
    this.#readers = readers;
    this.#waiters = waiters;
    this.#accounting = accounting;
    this.#commit = new Commit(parts, call, stream, memory);
    this.long = new LongRuns(parts, accounting, (part) => this.#executeLong(part));
    const context = this.#context = new RunContext({ call, accounting, use, executor, readers, waiters, cold });
    this.core = {
      call, stream, news, accounting, use, executor, readers, waiters, cold, handover, context, commit: this.#commit,
      relief: new LoadRelief(this.#keyspace, call, memory.room),
    };
    this.loop = new RunLoop(parts, this.core);
    call.host = {
      refusalOfWrite: (flags) => executor.refusalOf(flags),
      fullDatabase: () => memory.fullDatabase(call),
      executePart: () => (waiters.isServing ? executor.executeForWaiter() : executor.executePart()),
      handover,
      waits: waiters,
      tasks: this.long,
      watchesChanged: () => {
        const before = call.effects;
        this.#chooseEffects(this.#chosenEffects);
        this.#context.forget();
        if (!(before instanceof WholeEffects)) return;
        before.continueWith(call.effects);
        call.effects = before;
      },
      noteUncalled: () => { accounting.uncalled++; },
      noteChange: (...details) => { if (!accounting.isInternal && call.nowMs !== 0) parts.onChange?.(call, details); },
      keepFromReplicas: (isKept) => parts.stream?.effects.withhold(isKept),
      scripts: () => scripts(call),
    };
  }

  /**
   * Makes this the object of another shard, between two parts. Under a light load each part is for another shard, whose own object would have
   * left the processor's cache. It is not for workers, which keep state here.
   */
  moveTo({ index, lanes, stats, stream }: ShardParts): this {
    const parts = this.#parts;
    this.index = parts.index = index;
    this.#keyspace = parts.keyspaces[index]!;
    this.#effects = this.#stream.effects = parts.effectWriters[index]!;
    parts.lanes = lanes;
    parts.stats = stats;
    parts.stream = stream;
    this.call.moveToShard(index, stats, stream);
    return this;
  }

  /** Takes the shard over from the thread that had it last. */
  takeOver(): void {
    this.#keyspace.arena.refresh();
    this.#effects.log.startOver();
    this.#parts.stream?.takeOver();
    this.#chooseEffects(this.#effects);
  }

  /** Whether so many bytes of effects can be written without waiting for another thread, and by another thread than the shard's worker. */
  hasRoomForEffects(bytes: number): boolean {
    const { log } = this.#effects;
    const areTapsReady = log.tapCount === 0 || this.#parts.taps.admitDoor(this.index);
    return areTapsReady && log.freeBytes > bytes && this.#parts.stream?.hasRoom(bytes) !== false;
  }

  /** Whether this thread has heard of the shard's stream for replicas, if it has one, and that is not full. */
  knowsStream(): boolean {
    return this.#parts.stream?.hasRoom(0) !== false;
  }

  /** Whether a change feed or a snapshot is open on a shard whose lock this thread holds. */
  isTapped(shard: number): boolean {
    return this.#parts.effectWriters[shard]!.log.tapCount > 0;
  }

  /** Gives the call the current time, for whoever looks at commands before they are executed. */
  readClock(isReplay = false): void {
    this.#accounting.startOver();
    this.call.setTime(this.#accounting, isReplay);
  }

  // Parts.

  /** Looks at the first part of the queue, as `queue.peek` does, and tells shards that wait for this one how far it has got. */
  peek(): boolean {
    const { queue, waitOrder } = this;
    const hasPart = queue.peek();
    if (hasPart && waitOrder.isNeeded) waitOrder.noteNext(queue.first, queue.first.firstRun);
    this.#parts.control.locks.resumeParked();
    return hasPart;
  }

  /** Executes the part for one shard that `peek` has found. A worker may stop midway. */
  executeFirst(): void {
    const { queue } = this;
    const part = queue.first;
    queue.take();
    if ((part.traits & Trait.long) !== 0) {
      this.long.add(part.copy());
      return queue.pop();
    }
    if ((part.traits & Trait.order) !== 0) this.#executeOrder();
    this.begin(part);
    return this.#executeRuns();
  }

  /** Whether a worker that has stopped midway may go on. */
  get mayResume(): boolean {
    return this.waitOrder.allowsRun(this.#part, this.loop.run);
  }

  resume(): void {
    this.#accounting.startOver();
    this.#context.forget();
    this.#executeRuns();
  }

  #executeRuns(): void {
    const { waitOrder } = this;
    const { loop } = this;
    const part = this.#part;
    const isOrdered = waitOrder.isNeeded;
    while (loop.runsLeft > 0) {
      // A door has made sure that the whole part may be executed.
      this.isMidway = isOrdered && this.#parts.worker !== undefined && !this.mayResume;
      if (this.isMidway) return loop.endStretch();
      loop.executeRun();
      this.#endRun();
      if (!isOrdered || loop.runsLeft === 0 || (part.traits & Trait.crossed) === 0) continue;
      waitOrder.noteNext(part, loop.run);
      this.#parts.control.locks.resumeParked();
    }
    this.end();
    return this.queue.pop();
  }

  begin(part: Part): void {
    assert(this.#parts.control.locks.isHeld(this.index), 'a part is executed under the lock of its shard');
    this.#part = part;
    this.takeOver();
    this.#accounting.startOver();
    this.#beganMs = this.#accounting.nowMs;
    this.#setBusySince(this.#beganMs);
    if (isMarkedAlone(part) && this.#parts.keyspaces.length === 1) this.#effects.beginLoneBatch();
    else if (isMarkedAlone(part)) this.#effects.beginBatch(this.#batchId(), this.#listShards());
    this.loop.begin(part);
    this.#stream.begin(this.call.reply, part);
  }

  /** Executes and ends the coordinator's part of a multi-shard batch, once all parts have begun. */
  executeMultiShard(): void {
    const { call, jointEffects } = this;
    const { loop } = this;
    const { i32, traits } = this.#part;
    const { enabled } = this.#effects;
    const isMarked = (traits & Trait.marked) !== 0;
    const shards = this.#listShards();
    if (enabled) jointEffects.begin(isMarked ? this.#batchId() : 0, shards);
    while (loop.runsLeft > 0) {
      const effectCount = jointEffects.count;
      call.hold(i32, loop.run + runWord.shards, i32[loop.run + runWord.shardCount]!);
      this.#beginCommand(enabled ? jointEffects : this.#effects);
      this.#context.forget();
      loop.executeRun();
      loop.endStretch();
      if (isMarked && jointEffects.count !== effectCount) this.#stream.noteEffects();
      this.#endCommand();
      loop.endRun();
    }
    if (enabled) jointEffects.end();
    call.hold(shards, 0, shards.length);
    this.end();
    call.hold(shards, 0, 0);
  }

  /** Ends the part in hand. */
  end(): void {
    const { stats, clock } = this.#parts;
    const part = this.#part;
    this.loop.endStretch();
    this.cold?.expect(false);
    if (isMarkedAlone(part)) this.#effects.endBatch();
    stats.f64[Counter.heldUs]! += Math.max(0, clock.now() - this.#beganMs) * 1000;
    this.#stream.executedUs = ((this.#accounting.nowMs - this.#beganMs) * 1000) | 0;
    this.#setBusySince(0);
    this.#commit.run(Work.part, part, part.traits);
  }

  // Commands that a door executes directly (direct-execution.ts).

  /** The part of `moveTo` that commands without effects need. They count in `stats`. */
  moveToKeys(index: number, stats: ShardStats): void {
    this.index = this.#parts.index = index;
    this.call.moveToKeys(index);
    if (this.call.stats !== stats) this.#parts.stats = this.call.stats = stats;
  }

  /** Prepares for commands whose effects nobody needs (plain-hold.ts). */
  beginPlain({ connection, context, number }: DirectCommand): void {
    const { call } = this;
    call.hold(this.#listedShards, 0, 0);
    call.connection = connection;
    call.effects = this.#readers.none(call.participants);
    this.#stream.beginRun(call.reply, connection, false);
    if (this.#context.holds(context)) this.core.executor.begin(false, true);
    else this.#context.enter(context, number);
  }

  /** Prepares the logs for a direct command with exclusive locks, if somebody reads its effects. */
  beginDirect({ place, logged, isMarked, isRepeat }: DirectCommand, isSeen: boolean): void {
    this.#part.place = place;
    this.#chosenEffects = this.#effects;
    if (!isSeen) return void (this.call.effects = this.#readers.none(this.call.participants));
    if (logged.length > 1) this.jointEffects.begin(isMarked ? this.#batchId() : 0, logged);
    this.#readers.isUpToDate = isRepeat;
    this.#beginCommand(logged.length > 1 ? this.jointEffects : this.#effects);
  }

  /** Has the next direct command executed on another shard of its hold. Its effects go where those of the first went. */
  continueDirectOn(index: number): void {
    this.call.moveToKeys(index);
    this.#chooseEffects(this.#chosenEffects);
  }

  endDirect({ logged }: DirectCommand): void {
    this.#endCommand();
    if (logged.length > 1 && this.handover.suspended === undefined) this.jointEffects.end();
  }

  // What is done between parts.

  /** Serves clients for whom something has come about outside of requests. */
  serveWaiters(): void {
    if (!this.#keyspace.waits.hasReady) return;
    this.readClock();
    this.#waiters.serve();
    this.publishEffects();
  }

  /** Hands on the effects and messages that have come about outside of requests. */
  publishEffects(): void {
    this.#between.place = this.#parts.control.sequence.placeBetween(this.index);
    this.#commit.run(Work.background, this.#between, 0);
  }

  /** What doors execute is short, so the time stays in all their caches until a worker has a part. */
  #setBusySince(ms: number): void {
    if (this.#parts.worker !== undefined) this.#parts.control.locks.setBusySince(this.index, ms);
  }

  #executeOrder(): void {
    this.takeOver();
    this.#parts.worker!.executeOrder();
  }

  /** Executes a long command as if it had come now. Returns false if it has been put off again. */
  #executeLong(part: Part): boolean {
    const { loop } = this;
    part.place = this.#parts.control.sequence.placeBetween(this.index);
    this.begin(part);
    this.long.begin();
    loop.executeRun();
    loop.endStretch();
    if (this.long.isPutOff) {
      this.#setBusySince(0);
      this.publishEffects();
      return false;
    }
    this.#endRun();
    this.end();
    return true;
  }

  #endRun(): void {
    const { loop } = this;
    const part = this.#part;
    if ((part.traits & Trait.crossed) !== 0) this.#parts.stream?.mark(part.place, part.i32[loop.run + runWord.number]!);
    loop.endRun();
  }

  /** Replicas get the effects of a command over several shards as one transaction. */
  #beginCommand(effects: Effects): void {
    const { stream } = this.#parts;
    if (this.call.participants.length > 1 && stream?.isOpen === true) stream.effects.beginJoint();
    this.#chooseEffects(effects);
  }

  #endCommand(): void {
    if (this.call.participants.length === 1) return;
    this.#parts.stream?.effects.endJoint();
    if (this.handover.suspended === undefined) this.#parts.stats.f64[Counter.leases]! += 1;
  }

  /** Returns the id that the batch of the part in hand has in the AOF. */
  #batchId(): number {
    return this.#parts.control.settings[Setting.transactionBase]! + this.#part.place;
  }

  #listShards(): readonly number[] {
    const part = this.#part;
    empty(this.#listedShards);
    for (let i = 0; i < part.word(requestWord.shardCount); i++) this.#listedShards.push(part.word(requestWord.shards + i));
    return this.#listedShards;
  }

  /** Has effects go to `effects`, past those who read them on the way. */
  #chooseEffects(effects: Effects): void {
    this.#chosenEffects = effects;
    this.call.effects = this.#readers.before(this.#parts.stream?.along(effects) ?? effects, this.call.participants);
  }
}

/** Whether a part has its own lines in the AOF. Those of a multi-shard batch are written together. */
function isMarkedAlone({ traits }: Part): boolean {
  return (traits & (Trait.marked | Trait.multiShard)) === Trait.marked;
}
