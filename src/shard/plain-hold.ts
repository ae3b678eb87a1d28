/**
 * The lock of one shard, for commands of a run that need nothing else of a hold (hold.ts). Their reads see only what
 * may leave at once. Their writes go to no log, and nobody watches them, waits for them or is told of them. So there is
 * nothing to begin, to commit or to wait for.
 *
 * It never waits. Where it does not admit a command, nothing has changed, and a full hold is taken instead.
 */
import { empty } from '../base/empty.ts';
import type { Control } from '../channel/control.ts';
import { LockMode, type ShardLocks } from '../channel/shard-locks.ts';
import { Counter } from '../channel/shard-stats.ts';
import type { Call } from '../commands/call/call.ts';
import { CommandFlag, sharesLock } from '../commands/table/command.ts';
import { flagsOf } from '../commands/table/table.ts';
import { moveEagerly, movesAllTheTime } from '../keyspace/key-mover.ts';
import { meetsSlowValues } from './cold-work.ts';
import type { DirectCommand } from './direct-command.ts';
import type { Hold, HoldParts } from './hold.ts';
import type { LockSet } from './lock-set.ts';
import { ShardFlag, ShardFlags, valueFlags } from './shard-flags.ts';
import type { ShardParts } from './shard-parts.ts';
import type { Shard } from './shard.ts';
import { plainArgcOf } from './work-bound.ts';

const none = -1;
/** What rules out a plain read, and a plain write. */
const againstReads = ShardFlag.hasLongCommands | ShardFlag.isTapped;
const againstWrites = againstReads | ShardFlag.isLogged | ShardFlag.isObserved;

export interface ReadGate {
  /** Whether the replies to reads of which `command` tells need not wait for the AOF or for replicas. */
  letsLeave(command: DirectCommand, shards: readonly number[]): boolean;
}

export class PlainHold {
  gate!: ReadGate;
  /** Whether the run's commands may try for a shared lock, and for an exclusive one. */
  takesReads = false;
  takesWrites = false;
  /** Whether their context has been entered since the last full hold. */
  isEntered = false;
  /** Whether a lock has been taken exclusively, since the caller has last reset this. */
  hasWritten = false;
  readonly #door: number = 0;
  readonly #control: Control;
  readonly #locks: ShardLocks;
  readonly #lockSet: LockSet;
  readonly #parts: readonly ShardParts[];
  readonly #alone: readonly (readonly number[])[];
  readonly #flags: ShardFlags;
  readonly #shard: Shard;
  readonly #call: Call;
  readonly #hold: Hold;
  #held = none;
  #isShared = false;
  /** The shard's flags, and the number of commands under this hold. */
  #heldFlags = 0;
  #count = 0;

  constructor({ door, parts, shard, locks, run }: HoldParts, hold: Hold) {
    this.#door = door;
    this.#control = parts[0]!.control;
    this.#locks = this.#control.locks;
    this.#lockSet = locks;
    this.#parts = parts;
    this.#alone = run.alone;
    this.#flags = new ShardFlags(parts[0]!);
    this.#shard = shard;
    this.#call = shard.call;
    this.#hold = hold;
  }

  get isTaken(): boolean {
    return this.#held !== none;
  }

  /** Returns whether the command that the call points at may be executed now. Else `release` has to follow. */
  admit(shard: number): boolean {
    const call = this.#call;
    const flags = flagsOf[call.id]!;
    const mayShare = (flags & sharesLock) !== 0;
    if (!mayShare && (flags & CommandFlag.pubsub) !== 0) return false;
    if (shard !== this.#held || (this.#isShared && !mayShare)) {
      this.release();
      if (!this.#take(shard, mayShare)) return false;
    } else if (!this.#isShared) {
      this.#heldFlags = this.#flags.afterWrite(shard, call.db, this.#heldFlags);
    }
    this.#hold.keepTime(shard);
    if (this.#isShort()) return ++this.#count > 0;
    this.release();
    return false;
  }

  /** Takes back the read in hand, which has found that it needs exclusive locks. */
  startOver(): void {
    this.#count--;
    this.release();
  }

  release(): void {
    const shard = this.#held;
    if (shard === none) return;
    const { stats } = this.#parts[shard]!;
    this.#held = none;
    if (this.#isShared) {
      this.#call.sharesLocks = false;
      stats.countSharedReads(this.#door, this.#count, false);
      this.#locks.unlock(shard, LockMode.shared);
    } else {
      if (movesAllTheTime) moveEagerly(this.#shard.keyspaces[shard]!);
      stats.f64[Counter.heldUs]! += this.#count * this.#shard.core.accounting.commandUs;
      this.#locks.unlock(shard, LockMode.exclusive, this.#flags.afterWrite(shard, this.#call.db, this.#heldFlags));
    }
    this.#lockSet.attend(shard);
  }

  #take(shard: number, isShared: boolean): boolean {
    if (!(isShared ? this.takesReads : this.takesWrites)) return false;
    if (!this.#locks.tryLock(shard, isShared ? LockMode.shared : LockMode.exclusive)) return false;
    const flags = (this.#heldFlags = this.#flags.enter(shard, this.#call.db));
    this.#held = shard;
    this.#isShared = isShared;
    this.#count = 0;
    if (isShared ? this.#beginReads(shard, flags) : this.#beginWrites(shard, flags)) return true;
    this.release();
    return false;
  }

  #beginReads(shard: number, flags: number): boolean {
    const { sequence, rounds } = this.#control;
    if ((flags & againstReads) !== 0 || !sequence.isIdle(shard)) return false;
    if (((flags & ShardFlag.isLogged) !== 0 || rounds.isOn) && !this.#isSettled(shard, flags)) return false;
    const { stats, callStats = stats } = this.#parts[shard]!;
    if (!this.isEntered) this.#enter();
    if (!this.takesReads) return false;
    this.#shard.moveToKeys(shard, callStats);
    return (this.#call.sharesLocks = true);
  }

  /** Whether all that the shard has is saved and committed. */
  #isSettled(shard: number, flags: number): boolean {
    const { sequence } = this.#control;
    const { command } = this.#hold;
    const isLogged = (flags & ShardFlag.isLogged) !== 0;
    if (isLogged && !this.#parts[shard]!.effectWriters[shard]!.log.isSaved) return false;
    command.place = sequence.sharedPlace;
    command.isLogged = isLogged;
    command.loggedPlace = sequence.placeOf(shard);
    command.isMarked = command.hasMessages = false;
    empty(command.logged);
    return this.gate.letsLeave(command, this.#alone[shard]!);
  }

  #beginWrites(shard: number, flags: number): boolean {
    const { sequence, rounds } = this.#control;
    const { readers, executor } = this.#shard.core;
    // The AOF and replicas are there for all shards, as the readers are.
    this.takesWrites = (flags & ShardFlag.isLogged) === 0 && !rounds.isOn && !readers.areSomeForAll;
    if (!this.takesWrites || (flags & againstWrites) !== 0 || !sequence.isIdle(shard)) return false;
    sequence.shareLastPlace(shard);
    if (!this.isEntered) this.#enter();
    this.#shard.moveToKeys(shard, this.#parts[shard]!.stats);
    this.#shard.keyspaces[shard]!.newKeys = undefined;
    executor.begin(false, true);
    return (this.hasWritten = true);
  }

  #enter(): void {
    this.isEntered = true;
    this.#shard.beginPlain(this.#hold.command);
    // Another thread may have switched on hot keys or slot statistics, for which reads write to their shards.
    if (this.#shard.core.accounting.extras !== 0) this.takesReads = false;
  }

  /** A quick command in a shard of small values is not weighed: `admitsQuick` has counted it with its run. */
  #isShort(): boolean {
    const call = this.#call;
    const { bound } = this.#hold;
    const flags = this.#heldFlags;
    const isQuick = call.argc <= plainArgcOf[call.id]! && (flags & valueFlags) === 0;
    if (this.#isShared) return isQuick || bound.admitsRead(call, flags);
    if (isQuick && !meetsSlowValues(call)) return true;
    bound.cold.isPrefetched = false;
    return bound.admits(call, 0, flags);
  }
}
