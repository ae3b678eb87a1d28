/** Executes a run (direct-run.ts) in a door. Each step needs a hold on its shards (hold.ts). */
import { directReplyBytesMax } from '../base/capacities.ts';
import { keySlot } from '../base/crc16.ts';
import { empty } from '../base/empty.ts';
import type { Control } from '../channel/control.ts';
import { Reason } from '../channel/reasons.ts';
import { contextDb, contextFlags, RunEnd } from '../channel/records.ts';
import type { Call } from '../commands/call/call.ts';
import { CommandFlag } from '../commands/table/command.ts';
import type { KeyList } from '../commands/table/keys.ts';
import { flagsOf, multiId } from '../commands/table/table.ts';
import { databaseOf } from '../eviction/memory-guard.ts';
import type { ReplyWriter } from '../protocol/reply-writer.ts';
import type { Request } from '../protocol/request.ts';
import { needsDisk } from './cold-work.ts';
import type { DirectCommand } from './direct-command.ts';
import { DirectRun, type Step } from './direct-run.ts';
import { Hold } from './hold.ts';
import type { LockSet } from './lock-set.ts';
import { PlainHold, type ReadGate } from './plain-hold.ts';
import type { Admission } from './run-loop.ts';
import type { SuspendedCall } from './script-handover.ts';
import type { ShardParts } from './shard-parts.ts';
import type { Shard } from './shard.ts';
import type { WorkBound } from './work-bound.ts';

export interface HoldObserver {
  /** Called with no lock held, when `command` tells of a hold on these shards that has ended. */
  afterHold(shards: readonly number[]): void;
}

export class DirectExecution implements Admission {
  /** The caller fills in who sends the commands, and finds the result of each hold here. */
  readonly command: DirectCommand;
  readonly run: DirectRun;
  /** The caller gives it memory, and a sink that keeps all of a reply together. */
  readonly reply: ReplyWriter;
  /** The caller begins it anew for each client's commands. */
  readonly bound: WorkBound;
  readonly locks: LockSet;
  /** The execution time of the last call. */
  tookUs = 0;
  /** Whether some command has had exclusive locks, since the caller has last reset this. */
  mayHaveGrown = false;
  #observer!: HoldObserver;
  readonly #control: Control;
  readonly #shard: Shard;
  readonly #call: Call;
  readonly #hold: Hold;
  readonly #plain: PlainHold;
  readonly #hasColdTier: boolean;
  /** Why the run has stopped, the number of its first command in this call, and where their replies have to end. */
  #reason: Reason = Reason.none;
  #first = 0;
  #replyEnd = 0;
  #isObserving = false;

  constructor(door: number, parts: readonly ShardParts[], shard: Shard, locks: LockSet, effectBytesMin: number) {
    this.run = new DirectRun(parts.length);
    const holdParts = { door, parts, shard, locks, run: this.run, effectBytesMin };
    this.#hold = new Hold(holdParts);
    this.command = this.#hold.command;
    this.bound = this.#hold.bound;
    this.#plain = new PlainHold(holdParts, this.#hold);
    this.#hasColdTier = shard.cold !== undefined;
    this.#control = parts[0]!.control;
    this.#shard = shard;
    this.#call = shard.call;
    this.locks = locks;
    this.reply = shard.call.reply;
    shard.core.waiters.beginDirect = () => {
      if (!this.run.inHand.mayWait) return undefined;
      this.#control.expectWait(this.command.connection, door, this.command.number);
      return this.command;
    };
  }

  /** Whether quick commands share readings of the clock, and so are never in the slow log. */
  get sharesTime(): boolean {
    return this.#shard.core.accounting.isSlowLogCoarse;
  }

  connect(observer: HoldObserver, gate: ReadGate): void {
    this.#observer = observer;
    this.#plain.gate = gate;
  }

  /**
   * Executes the run's next steps, and returns why the one behind them cannot be direct. It also stops, with no reason,
   * when replies have piled up, before a write for which memory has to be freed, and behind a step that is unfinished.
   */
  tryExecute(): Reason {
    const { run, command } = this;
    const { loop, core } = this.#shard;
    const hold = this.#hold;
    const plain = this.#plain;
    const { spentUs } = core.accounting;
    const isFirst = run.next === 0;
    command.end = 0;
    command.isSuspended = false;
    if (isFirst && !this.bound.admitsQuick(run.count, run.byteCount)) return Reason.longWork;
    this.#reason = Reason.none;
    this.#first = run.next;
    this.#replyEnd = this.reply.pos + directReplyBytesMax;
    this.#call.db = run.db = contextDb(command.context);
    hold.begin();
    plain.isEntered = plain.hasWritten = false;
    plain.takesReads =
      contextFlags(command.context) === 0 && !hold.needsExclusiveLocks && !core.use.countsAny && !this.#hasColdTier;
    plain.takesWrites = plain.takesReads && !hold.isRecorded(Math.max(0, run.steps[run.next]!.shard));
    try {
      if (isFirst) this.#call.ahead.clear();
      core.accounting.beginRun();
      loop.execute(run, this);
      loop.endStretch();
      plain.release();
      if (hold.isTaken) this.#release();
      this.tookUs = core.accounting.spentUs - spentUs;
      this.mayHaveGrown ||= plain.hasWritten;
      return this.#reason;
    } catch (error) {
      return this.#fail(error);
    }
  }

  /** Whether the last step has blocked its client, or is a script that has been suspended. */
  get isUnfinished(): boolean {
    return this.command.isSuspended || (this.command.end & RunEnd.blocked) !== 0;
  }

  admit(): boolean {
    const step = this.run.inHand;
    if (this.run.next !== this.#first && (this.reply.pos > this.#replyEnd || this.#lacksMemory())) return false;
    const isAdmitted = (!this.#hold.isTaken && this.#admitPlainly(step)) || this.#admitToHold(step);
    if (isAdmitted && step.queuedCount >= 0) this.#answerQueued(step.queuedCount);
    return isAdmitted;
  }

  #admitPlainly({ shard, needsHold }: Step): boolean {
    return shard >= 0 && !needsHold && !this.#hold.needsExclusiveLocks && this.#plain.admit(shard);
  }

  #admitToHold(step: Step): boolean {
    const hold = this.#hold;
    const plain = this.#plain;
    const shards = this.run.shardsOf(step);
    if (hold.covers(shards)) return (this.#reason = hold.goOn(shards)) === Reason.none;
    if (hold.isTaken) {
      this.#release();
      if (this.isUnfinished) return false;
      if (this.#admitPlainly(step)) return true;
    }
    plain.release();
    plain.isEntered = false;
    return (this.#reason = hold.take(shards)) === Reason.none;
  }

  /** Answers the MULTI of the EXEC in hand, and the commands between. */
  #answerQueued(count: number): void {
    this.#shard.core.accounting.addQuickPart(multiId);
    this.reply.ok();
    for (let i = 0; i < count; i++) this.reply.queued();
  }

  startOver(): void {
    if (this.#plain.isTaken) this.#plain.startOver();
    this.#hold.startOver();
  }

  /** Gives the suspended script to a worker. `queue` has to put it first into the queues of `shards`. */
  handOver(queue: (suspended: SuspendedCall, shards: readonly number[]) => void): void {
    try {
      this.#hold.handOver(queue);
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Compiles the scripts that doors run ahead of their first calls, which would do that under their locks. */
  prepareScripts(forMs: number): void {
    this.#call.host.scripts().compileShort(forMs);
  }

  /** Whether clients wait for keys of these shards. It takes no lock, so one that blocks just now may be missed. */
  hasWaiters(shards: readonly number[]): boolean {
    for (let i = 0; i < shards.length; i++) if (this.#shard.keyspaces[shards[i]!]!.waits.count > 0) return true;
    return false;
  }

  /** Whether the keys that a request has in a shard need no read from disk. It is false too behind slow work. */
  areAtHand(request: Request, keys: KeyList, shard: number, db: number): boolean {
    if (!this.locks.lockOne(shard)) return false;
    const keyspace = this.#shard.keyspaces[shard]!;
    let areAtHand = true;
    keyspace.arena.refresh();
    for (let i = 0; i < keys.length && areAtHand; i++) {
      const offset = request.offset(keys.at(i));
      const length = request.length(keys.at(i));
      const slot = i === 0 ? request.slot : keySlot(request.bytes, offset, length);
      if (slot % keyspace.shardCount !== shard) continue;
      areAtHand = !needsDisk(this.#control, keyspace, keyspace.find(db, slot, request.bytes, offset, length));
    }
    this.locks.unlockAll();
    return areAtHand;
  }

  #release(): void {
    const { command } = this;
    this.#hold.release();
    this.mayHaveGrown ||= !command.hasShared;
    if (command.count === 0 || command.isSuspended) return;
    this.#isObserving = true;
    this.#observer.afterHold(this.#hold.shards);
    this.#isObserving = false;
  }

  /** Memory is freed with no lock held (door/memory-gate.ts). */
  #lacksMemory(): boolean {
    const { id, db } = this.#call;
    if ((flagsOf[id]! & CommandFlag.readonly) !== 0 || !this.#control.memory.isLimited) return false;
    const limits = this.#shard.memory.limits.of(databaseOf(id, db));
    for (let i = 0; i < limits.length; i++) if (limits[i]!.isExceeded()) return true;
    return false;
  }

  /**
   * The state of the shards is unknown, so they stay locked and the process ends, whatever the caller does. An error of
   * the observer only concerns its client.
   */
  #fail(error: unknown): never {
    if (!this.#isObserving) {
      empty(this.locks.held);
      queueMicrotask(() => {
        throw error;
      });
    }
    this.#isObserving = false;
    throw error;
  }
}
