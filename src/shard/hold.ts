/**
 * A door's hold on shards, under which it executes commands directly: their locks, a place in the sequence, one commit.
 *
 * A command has to be short, and its shards' queues empty. All earlier batches are then done on these shards and all
 * later ones wait, so the hold stands in the sequence as a batch of its own would. The door waits for other doors and
 * executes short queued parts to get there. Behind slow work it gives up, and says why (door/route.ts).
 *
 * Common reads share their locks. One that finds something to change, such as an expired key, starts over with
 * exclusive locks. A hold goes on while the next command of a run needs no other shard, and ends otherwise, so that
 * other doors get in. Where the AOF, replicas or listeners get each hold's effects, one takes the shards of several
 * writes at once. Where a hold has nothing to do but to lock, plain-hold.ts stands in for it.
 */
import { maxRingCommandBytes, writesPerHoldMax } from '../base/capacities.ts';
import { empty } from '../base/empty.ts';
import { insertSorted } from '../base/insert-sorted.ts';
import { type Control, Setting } from '../channel/control.ts';
import { Reason, retriesMax } from '../channel/reasons.ts';
import { contextFlags, RequestFlag, RunEnd, Trait } from '../channel/records.ts';
import { LockMode } from '../channel/shard-locks.ts';
import { Counter } from '../channel/shard-stats.ts';
import type { Call } from '../commands/call/call.ts';
import { isShortScript } from '../commands/call/extent.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { extentOf, flagsOf, Use, useOf } from '../commands/table/table.ts';
import { KeyEvent } from '../effects/key-events.ts';
import { moveEagerly, movesAllTheTime } from '../keyspace/key-mover.ts';
import { Work } from './commit.ts';
import { DirectCommand } from './direct-command.ts';
import type { DirectRun } from './direct-run.ts';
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

export interface HoldParts {
  readonly door: number;
  /** Those of all shards. */
  readonly parts: readonly ShardParts[];
  /** Stands for the first shard of each hold. */
  readonly shard: Shard;
  readonly locks: LockSet;
  readonly run: DirectRun;
  /** The free bytes that each log needs. */
  readonly effectBytesMin: number;
}

export class Hold {
  /** The caller fills in who sends the commands, and finds the result of a hold here. */
  readonly command = new DirectCommand();
  /** The caller begins it anew for each client's commands. */
  readonly bound = new WorkBound();
  /**
   * The shards to lock, in this order: the first command's, those of the run's later steps, those in which the client
   * has unsaved writes, and those of blocked clients.
   */
  shards: readonly number[] = [];
  readonly #door: number = 0;
  readonly #effectBytesMin: number = 0;
  readonly #control: Control;
  readonly #parts: readonly ShardParts[];
  readonly #flags: ShardFlags;
  readonly #shard: Shard;
  readonly #core: Shard['core'];
  readonly #call: Call;
  readonly #locks: LockSet;
  readonly #run: DirectRun;
  /** Whether the hold is a script's, which has it alone. */
  #isForScript = false;
  #use: Use = Use.none;
  /** The least that the client's commands need, and that the command in hand needs since it has started over. */
  #clientsUse: Use = Use.none;
  #leastUse: Use = Use.none;
  /** The list of `shards`, where that is more than the command's own. */
  readonly #extended: number[] = [];
  /** How many of them come before those of blocked clients. The hold depends on their logs. */
  #logCount = 0;
  /** Further commands may be executed on the first so many of them. */
  #openCount = 0;
  /** The shard of the command in hand, and whether it has been another than the first. */
  #own = 0;
  #hasMoved = false;
  #sharedFlags = 0;
  #effectCount = 0;
  /** Whether the hold's writes go to the AOF, replicas, indexes or taps. */
  #hasLogs = false;
  /** How many commands of a run such a wide hold takes. It falls when other doors are in the way. */
  #width: number = writesPerHoldMax;
  /** Whether a repeated script need not check each shard. No script can add what `needsNoChecks` rules out. */
  #skipsChecks = false;

  constructor({ door, parts, shard, locks, run, effectBytesMin }: HoldParts) {
    this.#effectBytesMin = effectBytesMin;
    this.#door = door;
    this.#control = parts[0]!.control;
    this.#parts = parts;
    this.#flags = new ShardFlags(parts[0]!);
    this.#shard = shard;
    this.#core = shard.core;
    this.#call = shard.call;
    this.#locks = locks;
    this.#run = run;
  }

  get isTaken(): boolean {
    return this.#use !== Use.none;
  }

  /** Whether the read in hand has started over, or its client's reads write to their shards. */
  get needsExclusiveLocks(): boolean {
    return this.#leastUse !== Use.sharedRead;
  }

  /** Begins a client's commands. */
  begin(): void {
    this.#leastUse = this.#clientsUse = this.#mayShareLocks() ? Use.sharedRead : Use.read;
    this.#locks.hasWaited = true;
  }

  /** Whether the hold can go on with the command that the call points at. */
  covers(shards: readonly number[]): boolean {
    if (this.#useOfCall() > this.#use || shards.length > 1) return false;
    if (isScript(this.#call.id) || (this.#use !== Use.sharedRead && this.#core.stream.isPostponed)) return false;
    for (let i = 0; i < this.#openCount; i++) if (this.shards[i] === shards[0]) return true;
    return false;
  }

  /** Goes on with such a command, unless it is not short. */
  goOn(shards: readonly number[]): Reason {
    const shard = shards[0]!;
    const hasShared = this.#use === Use.sharedRead;
    if (shard !== this.#own) {
      this.#own = shard;
      this.#hasMoved = true;
      this.#shard.continueDirectOn(shard);
      this.#enterContext(this.#core.readers.hasWaiters);
    }
    this.keepTime(shard);
    const isShort = hasShared
      ? this.bound.admitsRead(this.#call, this.#sharedFlags)
      : this.#isShort(this.#flags.compute(shard, this.#call.db));
    if (!isShort) return Reason.longWork;
    this.#admit();
    return Reason.none;
  }

  /** Takes the hold for the command that the call points at. Returns why the command cannot be executed now. */
  take(shards: readonly number[]): Reason {
    const { command } = this;
    const locks = this.#locks;
    let use = this.#useOfCall();
    command.isRepeat = this.#hasMoved = false;
    command.count = 0;
    this.#isForScript = isScript(this.#call.id);
    this.shards = shards;
    this.#own = shards[0]!;
    this.#logCount = shards.length;
    if (use !== Use.sharedRead) this.#prepareExclusive(use);
    for (;;) {
      this.#call.failed = false;
      const attempt = this.#attempt(shards, use);
      if (attempt === Reason.none) break;
      locks.unlockAll();
      command.isRepeat = this.#skipsChecks = false;
      // Rare: a read is counted in its shard, for which it needs exclusive locks.
      if (attempt === needsExclusiveLocks) use = Use.read;
      else if (attempt !== Reason.contention) return attempt;
      else if (!locks.drainQueues(this.shards)) return Reason.slowShard;
      else if (++command.retryCount >= retriesMax) return attempt;
    }
    this.#use = use;
    command.hasShared = this.#call.sharesLocks = use === Use.sharedRead;
    command.replyAt = this.#call.reply.pos;
    this.#admit();
    return Reason.none;
  }

  /** Takes back the read in hand, which has found that it needs exclusive locks. */
  startOver(): void {
    if (this.isTaken) this.command.count--;
    // Rare: a read starts over with exclusive locks.
    this.#leastUse = Use.read;
    this.#keepDraw();
  }

  /** Commits and unlocks, unless a script has been suspended. */
  release(): void {
    if (this.#use === Use.sharedRead) this.#endShared();
    else this.#endExclusive();
    this.#use = Use.none;
  }

  /** Gives the suspended script to a worker. `queue` has to put it first into the queues of `shards`. */
  handOver(queue: (suspended: SuspendedCall, shards: readonly number[]) => void): void {
    const { handover } = this.#shard;
    const shards = this.shards.slice(0, this.#logCount);
    queue(handover.suspended!, shards);
    handover.suspended = undefined;
    this.#locks.handOver(shards);
  }

  #useOfCall(): Use {
    return Math.max(useOf[this.#call.id]!, this.#leastUse) as Use;
  }

  #admit(): void {
    this.command.count++;
    this.#leastUse = this.#clientsUse;
  }

  #attempt(shards: readonly number[], use: Use): Attempt {
    const isShared = use === Use.sharedRead;
    if (!this.command.isRepeat) this.#call.hold(shards, 0, shards.length === 1 ? 0 : shards.length);
    if (!this.#locks.lockAll(this.shards, isShared ? LockMode.shared : LockMode.exclusive)) return Reason.contention;
    const flags = (this.#sharedFlags = this.#enterShards());
    if ((flags & ShardFlag.hasLongCommands) !== 0) return Reason.slowShard;
    for (let i = 0; i < shards.length; i++) if (!this.keepTime(shards[i]!) && i > 0) i = -1;
    return isShared ? this.#beginShared(shards, flags) : this.#beginExclusive(shards, use, flags);
  }

  #beginShared(shards: readonly number[], flags: number): Attempt {
    const { index, stats, callStats = stats } = this.#parts[shards[0]!]!;
    this.#shard.moveToKeys(index, callStats);
    if (!this.bound.admitsRead(this.#call, flags)) return Reason.longWork;
    if (!this.#control.sequence.sharePlaceIfIdle(shards, this.command, false)) return Reason.contention;
    this.#enterContext(false);
    this.#openCount = shards.length === 1 ? 1 : 0;
    if ((this.#core.accounting.extras & ~Extra.waits) === 0) return Reason.none;
    this.#keepDraw();
    return needsExclusiveLocks;
  }

  /** A read under shared locks has nothing to commit. */
  #endShared(): void {
    const { command, shards } = this;
    this.#call.sharesLocks = false;
    this.#parts[shards[0]!]!.stats.countSharedReads(this.#door, command.count, shards.length > 1);
    command.end = 0;
    command.isMarked = command.hasMessages = false;
    this.#listLogged((this.#sharedFlags & ShardFlag.isLogged) !== 0, true);
    this.#locks.unlockAll();
  }

  #beginExclusive(shards: readonly number[], use: Use, flags: number): Attempt {
    const { command } = this;
    const { stream, readers, waiters, use: counts } = this.#core;
    const shard = this.#shard.moveTo(this.#parts[shards[0]!]!);
    const call = this.#call;
    if (!this.#haveRoom(flags)) return Reason.room;
    if (!this.#isShort(flags)) return Reason.longWork;
    empty(command.awaited);
    const hasRivals = use === Use.write && (flags & ShardFlag.hasSpanningWaits) !== 0;
    if (hasRivals && !this.#lockWaitersShards(shards)) return Reason.contention;
    if (!this.#takePlace(use === Use.write, flags)) return Reason.contention;
    this.#openCount = hasRivals || shards.length > 1 ? 0 : counts.countsAny ? 1 : this.#logCount;
    if (this.#openCount < this.#logCount) this.#locks.wasContended = true;
    if (this.#isAlone(use)) this.#openCount = 0;
    this.#effectCount = shard.jointEffects.count;
    const isSeen = this.#hasLogs || this.#skipsChecks || (flags & ShardFlag.isObserved) !== 0 || readers.areSomeForAll;
    shard.beginDirect(command, isSeen);
    this.#enterContext(readers.hasWaiters);
    stream.beginRun(call.reply, command.connection, (contextFlags(command.context) & RequestFlag.silent) !== 0);
    waiters.runInHand = command.number;
    waiters.lockedKeyspaces = command.awaited;
    return Reason.none;
  }

  #endExclusive(): void {
    const { command } = this;
    const { stream, news, commit, readers } = this.#core;
    const shard = this.#shard;
    const call = this.#call;
    command.end = stream.endDirect(call.reply, command.number, news.length);
    if (movesAllTheTime) moveEagerly(shard.keyspaces[this.#own]!);
    shard.endDirect(command);
    this.#countTime();
    command.isSuspended = shard.handover.suspended !== undefined;
    if (command.isSuspended) return;
    if (command.isMarked && shard.jointEffects.count !== this.#effectCount) command.end |= RunEnd.wrote;
    if (this.#hasMoved) {
      call.moveToKeys(shard.index);
      call.hold(this.shards, 0, this.#logCount);
    }
    command.hasMessages = stream.hasMessages;
    const traits = (this.#use === Use.write ? Trait.writes : 0) | (command.needsRank ? Trait.listener : 0);
    const hasReaders = this.#hasLogs || command.hasMessages || command.needsRank || readers.hasWaiters;
    if (command.isLogged) commit.sealLogs(this.shards);
    if (hasReaders) commit.run(Work.direct, command, traits);
    if (command.needsRank) stream.copyRankTo(command);
    if (command.isLogged) this.#listLogged(true, true);
    this.#locks.unlockOrKeep(this.#door);
  }

  /** With slot statistics, `keymiss` events or all values on disk, reads write to their shards, as a listener's do. */
  #mayShareLocks(): boolean {
    const { settings } = this.#control;
    const { needsRank, context } = this.command;
    return (
      !needsRank &&
      (contextFlags(context) & RequestFlag.silent) === 0 &&
      settings[Setting.slotMetrics] === 0 &&
      (settings[Setting.allCold] === 0 || this.#shard.keyspaces[0]!.cold === undefined) &&
      (settings[Setting.eventClasses]! & KeyEvent.keyMiss.classes) === 0
    );
  }

  /** Tries for the node lock if the command is a script over all shards, and adds the shards of other writes. */
  #prepareExclusive(use: Use): void {
    const { shards, command } = this;
    const isEscalated = shards.length > 1 && shards.length === this.#parts.length && this.#isForScript;
    command.isRepeat = isEscalated && this.#locks.escalate(this.#door) && shards[0] === this.#shard.index;
    this.#skipsChecks = command.isRepeat && (this.#skipsChecks || this.#parts.every(needsNoChecks));
    const mayWiden = shards.length === 1 && !this.#isAlone(use);
    if (mayWiden && (use === Use.write ? this.#hasAudience(shards[0]!) : command.needsRank)) this.#needLater(use);
    // A write must not survive a crash without the client's earlier ones.
    for (let i = 0; i < command.unsaved.length && use === Use.write; i++) this.#need(command.unsaved[i]!);
    this.#logCount = this.shards.length;
  }

  /** A script may be handed over with its hold. A listener gets the messages of its write before its next reply. */
  #isAlone(use: Use): boolean {
    return this.#isForScript || (use === Use.write && this.command.needsRank);
  }

  /** Whether the write in hand goes to the AOF, replicas or listeners, so that its hold has something to commit. */
  #hasAudience(shard: number): boolean {
    const isMessage = (flagsOf[this.#call.id]! & CommandFlag.pubsub) !== 0;
    return isMessage || this.isRecorded(shard) || this.#core.readers.areSomeForAll;
  }

  /** Adds the shards of the run's next steps, up to the last of this use that the hold can take. */
  #needLater(use: Use): void {
    const { next, count, steps } = this.#run;
    if (count === next + 1) return;
    this.#width = this.#locks.wasContended ? (this.#width + 1) >> 1 : Math.min(this.#width + 1, writesPerHoldMax);
    this.#locks.wasContended = false;
    const end = Math.min(count, next + this.#width);
    let last = next;
    for (let i = next + 1; i < end && steps[i]!.shard >= 0; i++) {
      const { id } = steps[i]!.request;
      if (isScript(id) || useOf[id]! > use) break;
      if (use !== Use.write || useOf[id] === use) last = i;
    }
    for (let i = next + 1; i <= last; i++) this.#need(steps[i]!.shard);
  }

  /** Adds a shard to those to lock. Returns false if it is among them. */
  #need(shard: number): boolean {
    const needed = this.shards;
    const extended = this.#extended;
    for (let i = 0; i < needed.length; i++) if (needed[i] === shard) return false;
    if (needed !== extended) {
      empty(extended);
      for (let i = 0; i < needed.length; i++) extended.push(needed[i]!);
      this.shards = extended;
    }
    extended.push(shard);
    return true;
  }

  /**
   * The commands of a run share a reading of the clock. It is read again after a wait, and if a shard has seen a later
   * time, which must never go back for a key. Returns false then.
   */
  keepTime(shard: number): boolean {
    const { locks } = this.#control;
    if (!this.#locks.hasWaited && locks.advanceTime(shard, this.#call.shortTime)) return true;
    this.#shard.readClock((contextFlags(this.command.context) & RequestFlag.replay) !== 0);
    locks.setTime(shard, this.#call.shortTime);
    return (this.#locks.hasWaited = false);
  }

  /** The call has its database and its time. Mostly the rest of its context is that of the last command. */
  #enterContext(hasWaiters: boolean): void {
    const { connection, context: clientContext, number } = this.command;
    const { context, use, executor, cold } = this.#core;
    const isBig = this.#run.inHand.needsHold && this.#call.spanBytes > maxRingCommandBytes;
    const word = isBig ? clientContext | (RequestFlag.big << 20) : clientContext;
    const isAlike = context.holds(word) && contextFlags(word) === 0;
    if (isAlike && !hasWaiters && !use.countsAny && cold === undefined) executor.begin(false, true);
    else context.enter(word, number);
    this.#call.connection = connection;
  }

  /** Has the next context keep the draw that made the command a sample of hot keys, or none. */
  #keepDraw(): void {
    this.#core.context.forget();
    this.#core.use.keepDraw();
  }

  #countTime(): void {
    const tookUs = this.command.count * this.#core.accounting.commandUs;
    if (this.#isForScript) this.bound.addTime(Math.ceil(tookUs));
    const needed = this.shards;
    const parts = this.#parts;
    if (needed.length === parts.length) parts[0]!.stats.f64[Counter.allHeldUs]! += tookUs;
    else for (let i = 0; i < needed.length; i++) parts[needed[i]!]!.stats.f64[Counter.heldUs]! += tookUs;
  }

  /** Updates this thread's views of the shards, and returns the union of their flags. */
  #enterShards(): number {
    let flags = 0;
    const { db } = this.#call;
    for (let i = this.#skipsChecks && this.command.isRepeat ? 0 : this.#logCount; i-- > 0;) {
      // Shards that a script leaves locked keep their old words.
      flags |= this.#isForScript ? this.#flags.compute(this.shards[i]!, db) : this.#flags.enter(this.shards[i]!, db);
    }
    return flags;
  }

  /** Whether all logs of the shards take a command's effects without a wait. */
  #haveRoom(flags: number): boolean {
    const { effectWriters, stream, taps } = this.#parts[this.#shard.index]!;
    for (let i = 0; i < this.#logCount && (flags & (ShardFlag.isLogged | ShardFlag.isTapped)) !== 0; i++) {
      const shard = this.shards[i]!;
      const { log, enabled } = effectWriters[shard]!;
      if (log.tapCount > 0 && !taps.admitDoor(shard)) return false;
      if (enabled && !log.hasRoom(this.#effectBytesMin)) return false;
      if (enabled) log.startOver();
    }
    stream?.takeOver();
    return stream?.hasRoom(this.#effectBytesMin) !== false;
  }

  #isShort(flags: number): boolean {
    const { bound } = this;
    const call = this.#call;
    bound.cold.isPrefetched = (contextFlags(this.command.context) & RequestFlag.prefetched) !== 0;
    const saveWork = (flags & ShardFlag.isTapped) === 0 ? 0 : this.#shard.saveWork.of(call);
    if (!isScript(call.id)) return bound.admits(call, saveWork, flags);
    this.#shard.handover.begin();
    const isShort = isShortScript(this.#control.scripts, extentOf[call.id]!, this.#run.inHand.request);
    return isShort && bound.admitsScript(call, saveWork);
  }

  /** Adds the locks that wait-order.ts asks for. If one is taken, the next attempt waits for it. */
  #lockWaitersShards(shards: readonly number[]): boolean {
    const { awaited } = this.command;
    this.#shard.waitOrder.listRivals(this.#run.inHand.request, shards, this.#call.db, awaited);
    for (let i = 0; i < awaited.length; i++) {
      const { shard, arena } = awaited[i]!;
      if (this.#need(shard) && !this.#locks.tryLock(shard)) return false;
      arena.refresh();
    }
    return true;
  }

  /** Whether the AOF or replicas get a shard's writes. Without its lock that is a guess. */
  isRecorded(shard: number): boolean {
    const { enabled, log } = this.#parts[shard]!.effectWriters[shard]!;
    return enabled || log.streamNumber !== 0;
  }

  /** The AOF, replicas and indexes need a place of its own for each write. Other commands only read the counter. */
  #takePlace(writes: boolean, flags: number): boolean {
    const { sequence, rounds, definitions } = this.#control;
    const { effectWriters, index } = this.#parts[this.#shard.index]!;
    const { command } = this;
    const isLogged = effectWriters[index]!.enabled;
    command.isMarked = isLogged && this.#logCount > 1 && writes;
    const needsPlace = this.isRecorded(index) || rounds.isOn || !definitions.isEmpty;
    this.#hasLogs = needsPlace || (flags & (ShardFlag.isLogged | ShardFlag.isTapped)) !== 0;
    // A script needs one in case it is suspended.
    const hasPlace =
      needsPlace || this.#isForScript
        ? sequence.takePlaceIfIdle(this.shards, this.#door, command)
        : sequence.sharePlaceIfIdle(this.shards, command, true);
    // Before the commands, the list only serves a batch over several logs.
    this.#listLogged(isLogged && this.#logCount > 1);
    command.isLogged = isLogged;
    return hasPlace;
  }

  #listLogged(isLogged: boolean, onlyUnsaved = false): void {
    const { command } = this;
    command.isLogged = isLogged;
    empty(command.logged);
    if (!isLogged) return;
    command.loggedPlace = 0;
    for (let i = 0; i < this.#logCount; i++) {
      const shard = this.shards[i]!;
      if (!onlyUnsaved || !this.#parts[shard]!.effectWriters[shard]!.log.isSaved) insertSorted(command.logged, shard);
      command.loggedPlace = Math.max(command.loggedPlace, this.#control.sequence.placeOf(shard));
    }
  }
}

/** Whether a shard has no log that could fill up, and no client that waits for several shards. */
function needsNoChecks({ index, effectWriters, keyspaces }: ShardParts): boolean {
  const { enabled, log } = effectWriters[index]!;
  return !enabled && log.tapCount === 0 && keyspaces[index]!.waits.spanningCount === 0;
}
