/**
 * Executes one command in a door, from the bytes in which it came, and holds its shards' locks for that command alone.
 *
 * The command has to be short, and its shards' queues empty. All earlier batches are then done on these shards and all
 * later ones wait, so the command stands in the sequence as a batch of its own would. The door waits for other doors
 * and executes short queued parts to get there. Behind slow work it gives up, and says why (door/route.ts).
 *
 * Common reads share their locks. One that finds something to change, such as an expired key, starts over with
 * exclusive locks.
 */
import { assertsAll } from '../base/assert.ts';
import { maxRingCommandBytes } from '../base/capacities.ts';
import { keySlot } from '../base/crc16.ts';
import { empty } from '../base/empty.ts';
import { insertSorted } from '../base/insert-sorted.ts';
import { type Control, Setting } from '../channel/control.ts';
import { Reason, retriesMax } from '../channel/reasons.ts';
import { contextDb, contextFlags, RequestFlag, RunEnd, Trait } from '../channel/records.ts';
import { LockMode } from '../channel/shard-locks.ts';
import { Counter } from '../channel/shard-stats.ts';
import type { Call } from '../commands/call/call.ts';
import { isShortScript } from '../commands/call/extent.ts';
import { CommandFlag, sharesLock } from '../commands/table/command.ts';
import type { KeyList } from '../commands/table/keys.ts';
import { extentOf, flagsOf, keyStepOf } from '../commands/table/table.ts';
import { KeyEvent } from '../effects/key-events.ts';
import { moveEagerly, movesAllTheTime } from '../keyspace/key-mover.ts';
import type { ReplyWriter } from '../protocol/reply-writer.ts';
import type { Request } from '../protocol/request.ts';
import { needsDisk } from './cold-work.ts';
import { Work } from './commit.ts';
import { DirectCommand } from './direct-command.ts';
import { Extra } from './executor.ts';
import type { LockSet } from './lock-set.ts';
import type { SuspendedCall } from './script-handover.ts';
import { ShardFlag, ShardFlags } from './shard-flags.ts';
import type { ShardParts } from './shard-parts.ts';
import type { Shard } from './shard.ts';
import { isScript, WorkBound } from './work-bound.ts';

/** The result of one attempt. Unless that is `Reason.none`, nothing has changed. */
const needsExclusiveLocks = -1;
type Attempt = Reason | typeof needsExclusiveLocks;

export class DirectExecution {
  /** The caller fills in who sends the command, and finds the result here. */
  readonly command = new DirectCommand();
  /** The caller gives it memory, and a sink that keeps all of a reply together. */
  readonly reply: ReplyWriter;
  /** The caller begins it anew for each client's commands. */
  readonly bound = new WorkBound();
  readonly locks: LockSet;
  readonly #door: number = 0;
  /** The free bytes that each log needs. */
  readonly #effectBytesMin: number = 0;
  readonly #control: Control;
  readonly #parts: readonly ShardParts[];
  readonly #flags: ShardFlags;
  /** Stands for the first shard of each command. */
  readonly #shard: Shard;
  readonly #core: Shard['core'];
  readonly #call: Call;
  /** The shards to lock: the command's own, then others whose logs it depends on, then those of blocked clients. */
  #needed: readonly number[] = [];
  /** That list, where it is more than the command's own. */
  readonly #extended: number[] = [];
  /** How many of them are of the first two kinds. */
  #logCount = 0;
  /** Whether a repeated script need not check each shard. No script can add what `needsNoChecks` rules out. */
  #skipsChecks = false;

  constructor(door: number, parts: readonly ShardParts[], shard: Shard, locks: LockSet, effectBytesMin: number) {
    this.#effectBytesMin = effectBytesMin;
    this.#door = door;
    this.#control = parts[0]!.control;
    this.#parts = parts;
    this.#flags = new ShardFlags(parts[0]!);
    this.#shard = shard;
    this.#core = shard.core;
    this.#call = shard.call;
    this.locks = locks;
    this.reply = shard.call.reply;
  }

  /**
   * Returns why the command was not executed. `unsaved` are the shards in which its client has writes that are not in
   * the AOF yet: a further write must not survive a crash without them.
   */
  tryExecute(request: Request, shards: readonly number[], unsaved: readonly number[]): Reason {
    const { command, locks } = this;
    command.hasShared = this.#mayShareLocks(request);
    command.isSuspended = command.isRepeat = false;
    this.#needed = shards;
    this.#logCount = shards.length;
    if (!command.hasShared) this.#prepareExclusive(request, shards, unsaved);
    try {
      for (;;) {
        const attempt = command.hasShared ? this.#read(request, shards) : this.#execute(request, shards);
        if (attempt === Reason.none) return attempt;
        locks.unlockAll();
        command.isRepeat = this.#skipsChecks = false;
        // Rare: a read starts over with exclusive locks.
        if (attempt === needsExclusiveLocks) command.hasShared = false;
        else if (attempt !== Reason.contention) return attempt;
        else if (!locks.drainQueues(this.#needed)) return Reason.slowShard;
        else if (++command.retryCount >= retriesMax) return attempt;
      }
    } catch (error) {
      return this.#fail(error);
    }
  }

  /** Executes a read under shared locks. It has nothing to commit. */
  #read(request: Request, shards: readonly number[]): Attempt {
    const { command, reply } = this;
    const { accounting, executor } = this.#core;
    const call = this.#call;
    const { index, stats, callStats = stats } = this.#parts[shards[0]!]!;
    this.#shard.moveToRead(index, callStats);
    this.#pointAt(request, shards);
    if (!this.locks.lockAll(shards, LockMode.shared)) return Reason.contention;
    const flags = this.#flags.enter(shards, call.db);
    if ((flags & ShardFlag.hasLongCommands) !== 0) return Reason.slowShard;
    this.#shard.readClock();
    if (!this.bound.admitsRead(call, flags)) return Reason.longWork;
    if (!this.#control.sequence.sharePlaceIfIdle(shards, command, false)) return Reason.contention;
    const fromMs = accounting.nowMs;
    const start = reply.pos;
    this.#enterContext(request, false);
    const isSilent = (contextFlags(command.context) & RequestFlag.silent) !== 0;
    call.lookUps.clear();
    // A sample of hot keys is counted in the shard.
    if ((accounting.extras & ~Extra.waits) !== 0 || !executor.executeShared(isSilent)) return this.#startOver(start);
    call.lookUps.addTo(call.stats, call.db);
    accounting.endSharedRead(reply.pos - start);
    if (isSilent) reply.pos = start;
    stats.countSharedRead(this.#door, shards.length > 1);
    command.tookUs = Math.max(0, accounting.nowMs - fromMs) * 1000;
    command.end = 0;
    command.isMarked = command.hasMessages = false;
    this.#listLogged((flags & ShardFlag.isLogged) !== 0);
    if (command.isLogged) command.keepUnsaved(this.#parts[0]!.effectWriters);
    this.locks.unlockAll();
    return Reason.none;
  }

  /** Executes any command under exclusive locks, and commits it. */
  #execute(request: Request, shards: readonly number[]): Attempt {
    const { command, bound, reply } = this;
    const { accounting, executor, stream, readers, waiters, news } = this.#core;
    const shard = this.#shard.moveTo(this.#parts[shards[0]!]!);
    const call = this.#call;
    const writes = (flagsOf[request.id]! & CommandFlag.readonly) === 0;
    this.#pointAt(request, shards);
    if (!this.locks.lockAll(this.#needed, LockMode.exclusive)) return Reason.contention;
    const flags = this.#enterShards();
    if ((flags & ShardFlag.hasLongCommands) !== 0) return Reason.slowShard;
    if (!this.#haveRoom(flags)) return Reason.room;
    shard.readClock();
    if (!this.#isShort(request, flags)) return Reason.longWork;
    empty(command.awaited);
    if (writes && !this.#skipsChecks && !this.#lockWaitersShards(request, shards)) return Reason.contention;
    if (!this.#takePlace(request, writes)) return Reason.contention;
    const fromMs = accounting.nowMs;
    const effectCount = shard.jointEffects.count;
    shard.beginDirect(command);
    this.#enterContext(request, readers.hasWaiters);
    stream.beginRun(reply, command.connection, (contextFlags(command.context) & RequestFlag.silent) !== 0);
    waiters.runInHand = command.number;
    waiters.lockedKeyspaces = command.awaited;
    if (accounting.extras === 0) executor.execute();
    else executor.executeWithExtras();
    accounting.endOne();
    command.end = stream.endDirect(reply, command.number, news.length);
    if (movesAllTheTime) moveEagerly(shard.keyspaces[shard.index]!);
    shard.endDirect(command);
    command.tookUs = Math.max(0, accounting.nowMs - fromMs) * 1000;
    if (isScript(call.id)) bound.addTime(command);
    this.#countHeld(command);
    command.isSuspended = shard.handover.suspended !== undefined;
    if (command.isSuspended) return Reason.none;
    if (command.isMarked && shard.jointEffects.count !== effectCount) command.end |= RunEnd.wrote;
    this.#commit(writes);
    this.locks.unlockOrKeep(this.#door);
    return Reason.none;
  }

  #commit(writes: boolean): void {
    const { command } = this;
    const { stream, commit } = this.#core;
    command.hasMessages = stream.hasMessages;
    commit.run(Work.direct, command, (writes ? Trait.writes : 0) | (command.needsRank ? Trait.listener : 0));
    if (command.needsRank) stream.copyRankTo(command);
    if (command.isLogged) command.keepUnsaved(this.#parts[0]!.effectWriters);
  }

  /** Gives the suspended script to a worker. `queue` has to put it first into the queues of `shards`. */
  handOver(queue: (suspended: SuspendedCall, shards: readonly number[]) => void): void {
    const { handover } = this.#shard;
    const shards = this.#needed.slice(0, this.#logCount);
    try {
      queue(handover.suspended!, shards);
      handover.suspended = undefined;
      this.locks.handOver(shards);
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Compiles the scripts that doors run ahead of their first calls, which would do that under their locks. */
  prepareScripts(forMs: number): void {
    this.#call.host.scripts().compileShort(forMs);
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

  /** The state of the shards is unknown, so they stay locked and the process ends, whatever the caller does. */
  #fail(error: unknown): never {
    empty(this.locks.held);
    queueMicrotask(() => {
      throw error;
    });
    throw error;
  }

  /** With slot statistics, `keymiss` events or DEBUG SET-ALL-COLD, reads write to their shards, as a listener's do. */
  #mayShareLocks({ id }: Request): boolean {
    const { settings } = this.#control;
    return (
      (flagsOf[id]! & sharesLock) !== 0 &&
      !this.command.needsRank &&
      settings[Setting.slotMetrics] === 0 &&
      settings[Setting.allCold] === 0 &&
      (settings[Setting.eventClasses]! & KeyEvent.keyMiss.classes) === 0
    );
  }

  /** Tries for the node lock if the command is a script over all shards, and adds the shards of unsaved writes. */
  #prepareExclusive({ id }: Request, shards: readonly number[], unsaved: readonly number[]): void {
    const isEscalated = shards.length > 1 && shards.length === this.#parts.length && isScript(id);
    const isRepeat = isEscalated && this.locks.escalate(this.#door) && shards[0] === this.#shard.index;
    this.command.isRepeat = isRepeat;
    this.#skipsChecks = isRepeat && (this.#skipsChecks || this.#parts.every(needsNoChecks));
    if (unsaved.length === 0 || (flagsOf[id]! & CommandFlag.readonly) !== 0) return;
    for (let i = 0; i < unsaved.length; i++) this.#need(unsaved[i]!);
    this.#logCount = this.#needed.length;
  }

  /** Adds a shard to those to lock. Returns false if it is among them. */
  #need(shard: number): boolean {
    const needed = this.#needed;
    const extended = this.#extended;
    if (needed.includes(shard)) return false;
    if (needed !== extended) {
      empty(extended);
      for (let i = 0; i < needed.length; i++) extended.push(needed[i]!);
      this.#needed = extended;
    }
    extended.push(shard);
    return true;
  }

  /** Points the call at a command before its shards are locked, so that the locks are not held during cache misses. */
  #pointAt(request: Request, shards: readonly number[]): void {
    const call = this.#call;
    call.db = contextDb(this.command.context);
    if (!this.command.isRepeat) call.hold(shards, 0, shards.length === 1 ? 0 : shards.length);
    call.pointAt(request);
    if (keyStepOf[call.id] !== 0 && call.argc > 2) this.#fetchKeys(request, shards);
  }

  #fetchKeys({ keySlots }: Request, shards: readonly number[]): void {
    for (let i = 0; i < shards.length; i++) this.#shard.keyspaces[shards[i]!]!.arena.refresh();
    this.#call.fetchKeys(keyStepOf[this.#call.id]!, keySlots);
  }

  /** The call has its database and its time. Mostly the rest of its context is that of the last command. */
  #enterContext({ at, next }: Request, hasWaiters: boolean): void {
    const { connection, context: clientContext, number } = this.command;
    const { context, use, executor, cold } = this.#core;
    const isBig = next - at > maxRingCommandBytes && this.#call.spanBytes > maxRingCommandBytes;
    const word = isBig ? clientContext | (RequestFlag.big << 20) : clientContext;
    const isAlike = context.holds(word) && contextFlags(word) === 0;
    if (isAlike && !hasWaiters && !use.countsAny && cold === undefined) executor.begin(false, true);
    else context.enter(word, number);
    if (assertsAll) executor.assertKeyIsHeld();
    this.#call.connection = connection;
  }

  /** Leaves no trace of a read that needs exclusive locks. Its reply began at `start`. */
  #startOver(start: number): Attempt {
    this.reply.pos = start;
    this.#core.context.forget();
    this.#core.use.keepDraw();
    return needsExclusiveLocks;
  }

  #countHeld({ tookUs }: DirectCommand): void {
    const needed = this.#needed;
    const parts = this.#parts;
    if (needed.length === parts.length) parts[0]!.stats.f64[Counter.allHeldUs]! += tookUs;
    else for (let i = 0; i < needed.length; i++) parts[needed[i]!]!.stats.f64[Counter.heldUs]! += tookUs;
  }

  /** Updates this thread's views of the shards, and returns the union of their flags. */
  #enterShards(): number {
    let flags = 0;
    for (let i = 0; i < this.#logCount && !this.#skipsChecks; i++) {
      flags |= this.#flags.compute(this.#needed[i]!, this.#call.db);
    }
    return flags;
  }

  /** Whether all logs of the shards take a command's effects without a wait. */
  #haveRoom(flags: number): boolean {
    const { effectWriters, stream, taps } = this.#parts[this.#shard.index]!;
    for (let i = 0; i < this.#logCount && (flags & (ShardFlag.isLogged | ShardFlag.isTapped)) !== 0; i++) {
      const shard = this.#needed[i]!;
      const { log, enabled } = effectWriters[shard]!;
      if (log.tapCount > 0 && !taps.admitDoor(shard)) return false;
      if (enabled && !log.hasRoom(this.#effectBytesMin)) return false;
      if (enabled) log.startOver();
    }
    stream?.takeOver();
    return stream?.hasRoom(this.#effectBytesMin) !== false;
  }

  #isShort(request: Request, flags: number): boolean {
    const { bound } = this;
    const call = this.#call;
    bound.cold.isPrefetched = (contextFlags(this.command.context) & RequestFlag.prefetched) !== 0;
    const saveWork = (flags & ShardFlag.isTapped) === 0 ? 0 : this.#shard.saveWork.of(call);
    if (!isScript(request.id)) return bound.admits(call, saveWork, flags);
    this.#shard.handover.begin();
    return isShortScript(this.#control.scripts, extentOf[request.id]!, request) && bound.admitsScript(call, saveWork);
  }

  /** Adds the locks that wait-order.ts asks for. If one is taken, the next attempt waits for it. */
  #lockWaitersShards(request: Request, shards: readonly number[]): boolean {
    const { awaited } = this.command;
    this.#shard.waitOrder.listRivals(request, shards, this.#call.db, awaited);
    for (let i = 0; i < awaited.length; i++) {
      const { shard, arena } = awaited[i]!;
      if (this.#need(shard) && !this.locks.tryLock(shard)) return false;
      arena.refresh();
    }
    return true;
  }

  /** The AOF, replicas and indexes need a place of its own for each write. Other commands only read the counter. */
  #takePlace({ id }: Request, writes: boolean): boolean {
    const { sequence, rounds, definitions } = this.#control;
    const { effectWriters, stream, index } = this.#parts[this.#shard.index]!;
    const { command } = this;
    const isLogged = effectWriters[index]!.enabled;
    command.isMarked = isLogged && this.#logCount > 1 && writes;
    const isRecorded = isLogged || rounds.isOn || stream?.isOpen === true || !definitions.isEmpty;
    // A script needs one in case it is suspended.
    const hasPlace =
      isRecorded || isScript(id)
        ? sequence.takePlaceIfIdle(this.#needed, this.#door, command)
        : sequence.sharePlaceIfIdle(this.#needed, command, true);
    this.#listLogged(isLogged);
    return hasPlace;
  }

  #listLogged(isLogged: boolean): void {
    const { command } = this;
    command.isLogged = isLogged;
    empty(command.logged);
    if (!isLogged) return;
    command.loggedPlace = 0;
    for (let i = 0; i < this.#logCount; i++) {
      insertSorted(command.logged, this.#needed[i]!);
      command.loggedPlace = Math.max(command.loggedPlace, this.#control.sequence.placeOf(this.#needed[i]!));
    }
  }
}

/** Whether a shard has no log that could fill up, and no client that waits for several shards. */
function needsNoChecks({ index, effectWriters, keyspaces }: ShardParts): boolean {
  const { enabled, log } = effectWriters[index]!;
  return !enabled && log.tapCount === 0 && keyspaces[index]!.waits.spanningCount === 0;
}
