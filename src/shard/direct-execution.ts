/**
 * Executes one command in a door, from the bytes in which it came, and holds its shards' locks for that command alone.
 *
 * That is allowed if the command is short and its shards are idle: their locks are free, their queues are empty, and no batch is on its way
 * into them. All batches with a place so far are then done on these shards and all later ones wait, so the command stands in the sequence
 * as a batch of its own would. Otherwise nothing has happened, and the door queues it.
 *
 * Effects stay in the logs. The caller has them written to the AOF, once for all commands of its turn.
 */
import { keySlot } from '../base/crc16.ts';
import { empty } from '../base/empty.ts';
import type { Control } from '../channel/control.ts';
import { contextDb, contextFlags, RequestFlag } from '../channel/records.ts';
import { Counter } from '../channel/shard-stats.ts';
import { CommandFlag } from '../commands/table/command.ts';
import type { KeyList } from '../commands/table/keys.ts';
import { flagsOf } from '../commands/table/table.ts';
import type { ReplyWriter } from '../protocol/reply-writer.ts';
import type { Request } from '../protocol/request.ts';
import { mayServeWaiters } from './awaited-keys.ts';
import { needsDisk } from './cold-work.ts';
import { DirectCommand } from './direct-command.ts';
import type { Runner } from './runner.ts';
import type { ShardParts } from './shard-parts.ts';
import type { Shard } from './shard.ts';
import { WorkBound } from './work-bound.ts';

/** The most times that a command spins for its locks. That takes some ten microseconds, about as long as a large direct command holds them. */
const spinsMax = 400;

export class DirectExecution {
  /** The caller fills in who sends the command, and finds here what has come of it. */
  readonly command = new DirectCommand();
  /** The caller gives it memory, and a sink that keeps all of a reply together. */
  readonly reply: ReplyWriter;
  /** The caller begins it anew for each client's commands. */
  readonly bound = new WorkBound();
  readonly #door: number = 0;
  /** The free bytes that each log needs. */
  readonly #effectBytesMin: number = 0;
  readonly #control: Control;
  readonly #parts: readonly ShardParts[];
  readonly #runner: Runner;
  /** Stands for the first shard of each command. */
  readonly #shard: Shard;
  readonly #locked: number[] = [];
  readonly #ascending: number[] = [];

  constructor(door: number, parts: readonly ShardParts[], shard: Shard, runner: Runner, effectBytesMin: number) {
    this.#effectBytesMin = effectBytesMin;
    this.#door = door;
    this.#control = parts[0]!.control;
    this.#parts = parts;
    this.#runner = runner;
    this.#shard = shard;
    this.reply = shard.call.reply;
  }

  /**
   * Returns whether the command was executed. `unsaved` are the shards in which its client has writes that are not in the AOF yet: a
   * further write must not survive a crash without them.
   */
  tryExecute(request: Request, shards: readonly number[], unsaved: readonly number[]): boolean {
    try {
      const isExecuted = (this.#lockAll(shards) || this.#lockAllSoon(shards)) && this.#executeIfIdle(request, shards, unsaved);
      this.#unlockAll();
      return isExecuted;
    } catch (error) {
      // Nobody knows what is half done, so the shards stay locked and the process ends, whatever the caller makes of the error.
      empty(this.#locked);
      queueMicrotask(() => { throw error; });
      throw error;
    }
  }

  /** Whether the keys that a request has in a shard need no read from disk. It is false too if the shard is locked. */
  areAtHand(request: Request, keys: KeyList, shard: number, db: number): boolean {
    if (!this.#lock(shard)) return false;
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
    this.#unlockAll();
    return areAtHand;
  }

  #executeIfIdle(request: Request, shards: readonly number[], unsaved: readonly number[]): boolean {
    const { command } = this;
    const shard = this.#shard.moveTo(this.#parts[shards[0]!]!);
    const { enabled: isLogged } = this.#parts[0]!.effectWriters[shard.index]!;
    const writes = (flagsOf[request.id]! & CommandFlag.readonly) === 0;
    empty(command.awaited);
    // Rare: a direct write finds the shard of its client's unsaved write locked.
    if (writes && !this.#lockFurther(unsaved)) return false;
    const loggedCount = this.#locked.length;
    if (!this.#takeOverAll()) return false;
    shard.pointAt(request, shards, command.context);
    this.bound.cold.isPrefetched = (contextFlags(command.context) & RequestFlag.prefetched) !== 0;
    if (!this.bound.admits(shard.call, shard.saveWork.of(shard.call)) || (writes && !this.#lockWaitersShards(request, shards))) return false;
    command.isLogged = isLogged;
    command.isMarked = isLogged && writes && loggedCount > 1;
    if (!this.#takePlace(isLogged)) return false;

    empty(command.logged);
    if (isLogged) for (let i = 0; i < loggedCount; i++) insertSorted(command.logged, this.#locked[i]!);
    shard.executeDirect(command);
    for (let i = 0; i < this.#locked.length; i++) this.#parts[this.#locked[i]!]!.stats.f64[Counter.heldUs]! += command.tookUs;
    return true;
  }

  #lockAll(shards: readonly number[]): boolean {
    for (let i = 0; i < shards.length; i++) if (!this.#lock(shards[i]!)) return false;
    return true;
  }

  /**
   * Spins for locks that other doors hold for direct commands. A queued command would keep those behind it from being direct as well.
   * All doors spin in ascending order, so no two wait for each other.
   */
  #lockAllSoon(shards: readonly number[]): boolean {
    const { locks, sequence } = this.#control;
    const ascending = this.#ascending;
    this.#unlockAll();
    empty(ascending);
    for (let i = 0; i < shards.length; i++) insertSorted(ascending, shards[i]!);
    for (let i = 0, spins = 0; i < ascending.length; i++) {
      const shard = ascending[i]!;
      while (!this.#lock(shard)) {
        if (spins >= spinsMax || locks.isWanted(shard) || sequence.first(shard) >= 0) return false;
        do Atomics.pause();
        while (++spins < spinsMax && locks.isHeld(shard));
      }
    }
    return true;
  }

  #lockFurther(shards: readonly number[]): boolean {
    for (let i = 0; i < shards.length; i++) if (!this.#locked.includes(shards[i]!) && !this.#lock(shards[i]!)) return false;
    return true;
  }

  #lock(shard: number): boolean {
    if (!this.#control.locks.tryLock(shard)) return false;
    this.#locked.push(shard);
    return true;
  }

  /** A client that waits in several shards is served by the first write in the sequence (wait-order.ts), so all such shards have to be idle. */
  #lockWaitersShards(request: Request, shards: readonly number[]): boolean {
    const { keyspaces } = this.#shard;
    let hasWaiters = false;
    for (let i = 0; i < shards.length; i++) hasWaiters ||= keyspaces[shards[i]!]!.waits.spanningCount > 0;
    if (!hasWaiters || !mayServeWaiters(request, contextDb(this.command.context), keyspaces, this.#control.scripts)) return true;
    for (let shard = 0; shard < keyspaces.length; shard++) {
      const keyspace = keyspaces[shard]!;
      if (keyspace.waits.spanningCount === 0) continue;
      if (!this.#locked.includes(shard) && !this.#lock(shard)) return false;
      keyspace.arena.refresh();
      this.command.awaited.push(keyspace);
    }
    return true;
  }

  /** Returns false if some shard needs its worker, or effects might have to wait for room. */
  #takeOverAll(): boolean {
    const { keyspaces, effectWriters, stream, taps } = this.#parts[this.#shard.index]!;
    for (let i = 0; i < this.#locked.length; i++) {
      const shard = this.#locked[i]!;
      const { log, enabled } = effectWriters[shard]!;
      if ((log.tapCount > 0 && !taps.admitDoor(shard)) || this.#control.locks.longCount(shard, false) > 0) return false;
      keyspaces[shard]!.arena.refresh();
      if (!enabled) continue;
      if (!log.hasRoom(this.#effectBytesMin)) return false;
      log.startOver();
    }
    stream?.takeOver();
    return stream?.hasRoom(this.#effectBytesMin) !== false;
  }

  /** Files, replicas and indexes need a place of its own for each command. Without them, doors write no word that they all share. */
  #takePlace(isLogged: boolean): boolean {
    const { sequence, rounds, definitions } = this.#control;
    const { command } = this;
    const isRecorded = isLogged || rounds.isOn || this.#parts[this.#shard.index]!.stream?.isOpen === true || !definitions.isEmpty;
    return isRecorded ? sequence.takePlaceIfIdle(this.#locked, this.#door, command) : sequence.sharePlaceIfIdle(this.#locked, command);
  }

  /** Whoever has queued a part meanwhile has found its shard locked, and relies on this thread. */
  #unlockAll(): void {
    const { locks, sequence } = this.#control;
    const locked = this.#locked;
    for (let i = 0; i < locked.length; i++) locks.unlock(locked[i]!);
    while (locked.length > 0) {
      const shard = locked.pop()!;
      // Rare: a part is queued while a direct command holds its shard.
      if (!sequence.isEmpty(shard)) this.#runner.tryRun(shard);
    }
  }
}

function insertSorted(numbers: number[], added: number): void {
  let at = numbers.push(added) - 1;
  for (; at > 0 && numbers[at - 1]! > added; at--) numbers[at] = numbers[at - 1]!;
  numbers[at] = added;
}
