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
import { keySlot } from '../base/crc16.ts';
import { empty } from '../base/empty.ts';
import { insertSorted } from '../base/insert-sorted.ts';
import { type Control, Setting } from '../channel/control.ts';
import { Reason, retriesMax } from '../channel/reasons.ts';
import { contextDb, contextFlags, RequestFlag } from '../channel/records.ts';
import { LockMode } from '../channel/shard-locks.ts';
import { Counter } from '../channel/shard-stats.ts';
import { isShortScript } from '../commands/call/extent.ts';
import { CommandFlag, sharesLock } from '../commands/table/command.ts';
import type { KeyList } from '../commands/table/keys.ts';
import { extentOf, flagsOf } from '../commands/table/table.ts';
import { KeyEvent } from '../effects/key-events.ts';
import type { ReplyWriter } from '../protocol/reply-writer.ts';
import type { Request } from '../protocol/request.ts';
import { needsDisk } from './cold-work.ts';
import { DirectCommand } from './direct-command.ts';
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
  /** The shards to lock: the command's own, then others whose logs it depends on, then those of blocked clients. */
  readonly #needed: number[] = [];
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
    this.locks = locks;
    this.reply = shard.call.reply;
  }

  /** Compiles the scripts that doors run ahead of their first calls, which would do that under their locks. */
  prepareScripts(forMs: number): void {
    this.#shard.call.host.scripts.compileShort(forMs);
  }

  /**
   * Returns why the command was not executed. `unsaved` are the shards in which its client has writes that are not in
   * the AOF yet: a further write must not survive a crash without them.
   */
  tryExecute(request: Request, shards: readonly number[], unsaved: readonly number[]): Reason {
    const isEscalated = shards.length > 1 && shards.length === this.#parts.length && isScript(request.id);
    const isRepeat = isEscalated && this.locks.escalate(this.#door) && shards[0] === this.#needed[0];
    this.command.isRepeat = isRepeat;
    this.#skipsChecks = isRepeat && (this.#skipsChecks || this.#parts.every(needsNoChecks));
    if (!isRepeat) this.#listNeeded(request, shards, unsaved);
    try {
      return this.#lockAndExecute(request, shards);
    } catch (error) {
      return this.#fail(error);
    }
  }

  #listNeeded(request: Request, shards: readonly number[], unsaved: readonly number[]): void {
    const needed = this.#needed;
    empty(needed);
    for (let i = 0; i < shards.length; i++) needed.push(shards[i]!);
    for (let i = 0; i < unsaved.length && mayWrite(request); i++) {
      if (!needed.includes(unsaved[i]!)) needed.push(unsaved[i]!);
    }
    this.#logCount = needed.length;
  }

  /** Whether the last command is a script that has not ended. Its shards are locked until `handOver`. */
  get isSuspended(): boolean {
    return this.#shard.handover.suspended !== undefined;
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

  /** The state of the shards is unknown, so they stay locked and the process ends, whatever the caller does. */
  #fail(error: unknown): never {
    empty(this.locks.held);
    queueMicrotask(() => {
      throw error;
    });
    throw error;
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

  #lockAndExecute(request: Request, shards: readonly number[]): Reason {
    const { locks, command } = this;
    let isShared = this.#mayShareLocks(request);
    for (;;) {
      let attempt: Attempt = Reason.contention;
      this.#shard.moveTo(this.#parts[shards[0]!]!).pointAt(request, shards, command);
      if (locks.lockAll(this.#needed, isShared ? LockMode.shared : LockMode.exclusive)) {
        attempt = isShared ? this.#executeShared() : this.#executeExclusive(request, shards);
      }
      if (attempt === Reason.none) {
        if (!this.isSuspended) locks.unlockOrKeep(this.#door);
        return attempt;
      }
      locks.unlockAll();
      command.isRepeat = this.#skipsChecks = false;
      // Rare: a read starts over with exclusive locks.
      if (attempt === needsExclusiveLocks) isShared = false;
      else if (attempt !== Reason.contention) return attempt;
      else if (!locks.drainQueues(this.#needed)) return Reason.slowShard;
      else if (++command.retryCount >= retriesMax) return attempt;
    }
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

  #executeShared(): Attempt {
    const { command } = this;
    const shard = this.#shard;
    const flags = this.#flags.enter(this.#needed, shard.call.db);
    if ((flags & ShardFlag.hasLongCommands) !== 0) return Reason.slowShard;
    shard.readClock();
    if (!this.bound.admitsRead(shard.call, flags)) return Reason.longWork;
    if (!this.#control.sequence.sharePlaceIfIdle(this.#needed, command, false)) return Reason.contention;
    command.isLogged = (flags & ShardFlag.isLogged) !== 0;
    command.isMarked = false;
    this.#listLogged();
    return shard.executeShared(command, this.#door) ? Reason.none : needsExclusiveLocks;
  }

  #executeExclusive(request: Request, shards: readonly number[]): Attempt {
    const { command, bound } = this;
    const shard = this.#shard;
    const reason = this.#enterShards();
    if (reason !== Reason.none) return reason;
    shard.readClock();
    bound.cold.isPrefetched = (contextFlags(command.context) & RequestFlag.prefetched) !== 0;
    const saveWork = shard.saveWork.of(shard.call);
    const isShort = isScript(request.id) ? this.#admitsScript(request, saveWork) : bound.admits(shard.call, saveWork);
    if (!isShort) return Reason.longWork;
    empty(command.awaited);
    if (mayWrite(request) && !this.#skipsChecks && !this.#lockWaitersShards(request, shards)) return Reason.contention;
    if (!this.#takePlace(request)) return Reason.contention;

    shard.executeDirect(command);
    if (isScript(request.id)) bound.addTime(command);
    this.#countHeld(command);
    return Reason.none;
  }

  #countHeld({ tookUs }: DirectCommand): void {
    const needed = this.#needed;
    const parts = this.#parts;
    if (needed.length === parts.length) parts[0]!.stats.f64[Counter.allHeldUs]! += tookUs;
    else for (let i = 0; i < needed.length; i++) parts[needed[i]!]!.stats.f64[Counter.heldUs]! += tookUs;
  }

  #admitsScript(request: Request, saveWork: number): boolean {
    const { call, handover } = this.#shard;
    handover.begin();
    const isShort = isShortScript(this.#control.scripts, extentOf[request.id]!, request);
    return isShort && this.bound.admitsScript(call, saveWork);
  }

  /** Updates this thread's views of the shards. Returns a reason if one has a long command, or a log lacks room. */
  #enterShards(): Reason {
    const { keyspaces, effectWriters, stream, taps } = this.#parts[this.#shard.index]!;
    for (let i = 0; i < this.#logCount && !this.#skipsChecks; i++) {
      const shard = this.#needed[i]!;
      if (this.#control.locks.longCount(shard, false) > 0) return Reason.slowShard;
      keyspaces[shard]!.arena.refresh();
      const { log, enabled } = effectWriters[shard]!;
      if (log.tapCount > 0 && !taps.admitDoor(shard)) return Reason.room;
      if (enabled && !log.hasRoom(this.#effectBytesMin)) return Reason.room;
      if (enabled) log.startOver();
    }
    stream?.takeOver();
    return stream?.hasRoom(this.#effectBytesMin) === false ? Reason.room : Reason.none;
  }

  /** Adds the locks that wait-order.ts asks for. If one is taken, the next attempt waits for it. */
  #lockWaitersShards(request: Request, shards: readonly number[]): boolean {
    const { context, awaited } = this.command;
    this.#shard.waitOrder.listRivals(request, shards, contextDb(context), awaited);
    for (let i = 0; i < awaited.length; i++) {
      const { shard, arena } = awaited[i]!;
      if (!this.#needed.includes(shard)) {
        this.#needed.push(shard);
        if (!this.locks.tryLock(shard)) return false;
      }
      arena.refresh();
    }
    return true;
  }

  /** The AOF, replicas and indexes need a place of its own for each write. Other commands only read the counter. */
  #takePlace(request: Request): boolean {
    const { sequence, rounds, definitions } = this.#control;
    const { effectWriters, stream, index } = this.#parts[this.#shard.index]!;
    const { command } = this;
    const needed = this.#needed;
    command.isLogged = effectWriters[index]!.enabled;
    command.isMarked = command.isLogged && this.#logCount > 1 && mayWrite(request);
    const isRecorded = command.isLogged || rounds.isOn || stream?.isOpen || !definitions.isEmpty;
    // A script needs one in case it is suspended.
    const hasPlace =
      isRecorded || isScript(request.id)
        ? sequence.takePlaceIfIdle(needed, this.#door, command)
        : sequence.sharePlaceIfIdle(needed, command, true);
    this.#listLogged();
    return hasPlace;
  }

  #listLogged(): void {
    const { command } = this;
    const needed = this.#needed;
    empty(command.logged);
    command.loggedPlace = 0;
    for (let i = 0; command.isLogged && i < this.#logCount; i++) {
      insertSorted(command.logged, needed[i]!);
      command.loggedPlace = Math.max(command.loggedPlace, this.#control.sequence.placeOf(needed[i]!));
    }
  }
}

/** Whether a shard has no log that could fill up, and no client that waits for several shards. */
function needsNoChecks({ index, effectWriters, keyspaces }: ShardParts): boolean {
  const { enabled, log } = effectWriters[index]!;
  return !enabled && log.tapCount === 0 && keyspaces[index]!.waits.spanningCount === 0;
}

function mayWrite({ id }: Request): boolean {
  return (flagsOf[id]! & CommandFlag.readonly) === 0;
}
