/**
 * Publishes what the door has written for the shards, and has it executed: by the door itself on shards whose threads sleep, if that is less
 * work than waking them, and else by those threads.
 *
 * The shards of leases are judged together: the door executes all that was written for them, going from one to the other in the order of
 * the leases, or none of it. Narrow leases need one shard only, so the door may execute them while threads work on the others. Between
 * scripts the door may pause (shard/loan.ts). The rest of the ring then stays pending, and is judged again with whatever has been written
 * by the next publication.
 *
 * Threads wake by themselves ten times a second. Scripts that they found then would have to be compiled there as well, so the door reserves
 * the rings while it executes scripts, and pauses until such a thread sleeps again.
 */
import type { Control } from '../../channel/control.ts';
import { type Loan, LoanEnd, pauseAfterMs } from '../../shard/loan.ts';
import type { Shard } from '../../shard/shard.ts';
import type { ReplyRings } from './reply-rings.ts';
import type { ShardLink } from './shard-link.ts';

/** The most quick commands that cost the door less than waking a thread and being woken by it. */
const commandsMax = 1024;
/** The number of elements of values that are read in about as much time. */
const elementsMax = 32_768;
/** The free bytes that the effect log needs for the door to execute, since the door never waits for the log thread. */
const effectBytesMin = 4 * 1024 * 1024;
/**
 * The longest average time for which the door executes itself. Longer work is better done beside it: waking a thread costs a
 * fraction of this.
 */
const msMax = 0.2;
/** The same where there are longer scripts, which the other thread would have to compile as well. */
const msMaxOfLongerCommands = 0.5;
/** The same for each script that holds every shard. Those of queues take half as long before V8 has compiled them. */
const msMaxOfSerialScript = 1;
/** The share of the newest execution in the average. */
const newestShare = 0.1;
/** The most that one execution counts as, in multiples of the time that it may take. So a thread that had to wait for a processor hardly counts. */
const loadMax = 2;
const turnsAfterLongExecutions = 100;
const turnsAfterLargeReplies = 1000;
/** The number of executions behind one of scripts for which rings are reserved. */
const reservationsAfterScripts = 100;

/** What has been written for a shard, and neither been executed nor left to its thread. */
const Pending = {
  /** The shard has commands to execute. */
  commands: 1,
  /** The shard takes part in a lease. Nobody is woken for that alone, which is the coordinator's care (shard/held-shards.ts). */
  lease: 2,
  /** The door may execute all that is in the shard's ring. */
  forDoor: 4,
  /** The shard has the record of a narrow lease, which it has to pass before it goes on. */
  narrow: 8,
} as const;
const ofLeases = Pending.lease | Pending.narrow;

export class Borrowing {
  /** Whether nothing is executed here, even while shards sleep, because this thread has enough to do. */
  leavesQuickCommands = false;
  readonly #links: readonly ShardLink[];
  readonly #control: Control;
  readonly #replies: ReplyRings;
  readonly #own: readonly Shard[];
  /** The Pending bits of each shard. */
  readonly #pending: Uint8Array;
  /** The number of commands that are pending for each shard; Infinity with one that may take its time. */
  readonly #quickCommands: Float64Array;
  /** The number of turns in which each shard is left to its thread, since it had much to do or to say. */
  readonly #leftToThread: Int32Array;
  /** How long an execution in this thread takes on average, for each shard, as a multiple of what it may take. */
  readonly #averageLoads: Float64Array;
  /** How often shards had runs set aside whose time had come, when this thread last saw to them. */
  readonly #endings: Int32Array;
  #hasLeases = false;
  #hasNarrowLeases = false;
  #isPaused = false;
  /** Whether the door has paused for a thread that is awake. */
  #awaitsThread = false;
  #reservationsLeft = 0;

  /** `own` are the shards as this thread executes on them while theirs sleep. Without any it never does. */
  constructor(links: readonly ShardLink[], control: Control, replies: ReplyRings, own: readonly Shard[]) {
    this.#links = links;
    this.#control = control;
    this.#replies = replies;
    this.#own = own;
    this.#pending = new Uint8Array(links.length);
    this.#quickCommands = new Float64Array(links.length);
    this.#leftToThread = new Int32Array(links.length);
    this.#averageLoads = new Float64Array(links.length);
    this.#endings = new Int32Array(links.length);
    own.forEach((shard, index) => {
      // Replies are not handed to clients meanwhile: that may have to wait, and lead to more for the shards.
      shard.onFullReplies = () => {
        this.#leaveToThread(index, turnsAfterLargeReplies);
        replies.setAside(index);
      };
    });
  }

  /** Notes that commands were written for a shard. `quickCommands` is their number, or Infinity if one of them may take its time. */
  noteCommands(shard: number, quickCommands: number): void {
    this.#pending[shard]! |= Pending.commands;
    this.#quickCommands[shard]! += quickCommands;
  }

  /** Notes that these shards take part in a lease. */
  noteLease(shards: readonly number[], isNarrow: boolean): void {
    for (let i = 0; i < shards.length; i++) this.#pending[shards[i]!]! |= isNarrow ? Pending.narrow : Pending.lease;
    if (isNarrow) this.#hasNarrowLeases = true;
    else this.#hasLeases = true;
  }

  /** Whether `publish` has something to do although nothing was written: a pause of the door is over, or the time of runs set aside has come. */
  get hasMore(): boolean {
    return this.#isPaused || (this.#awaitsThread && !this.#isReservedAwake()) || this.#nextReady(0) >= 0;
  }

  /** Makes all records visible, those of a lease in all rings before anybody is woken, and has them executed. */
  publish(): void {
    const pending = this.#pending;
    const takesLeases = this.#hasLeases && this.#mayExecuteLeases();
    const hasNarrowLeases = this.#hasNarrowLeases;
    let executesLeases = false;
    this.#hasLeases = this.#hasNarrowLeases = this.#isPaused = this.#awaitsThread = false;
    for (let shard = 0; shard < pending.length; shard++) {
      const bits = pending[shard]!;
      if (bits === 0) continue;
      const isForDoor = (bits & Pending.lease) === 0 ? (bits & Pending.commands) !== 0 && this.#mayExecute(shard) : takesLeases;
      pending[shard] = isForDoor ? bits | Pending.forDoor : bits & ~Pending.forDoor;
      if (isForDoor && (bits & Pending.forDoor) === 0 && this.#reservationsLeft > 0) this.#control.reserve(shard, true);
      this.#links[shard]!.requests.publish();
    }
    for (let shard = 0; shard < pending.length; shard++) {
      const bits = pending[shard]!;
      if (bits === (Pending.commands | Pending.forDoor)) this.#executeAlone(shard);
      else if ((bits & Pending.forDoor) !== 0) executesLeases = true;
      else if (bits !== 0) this.#settle(shard, false);
    }
    if (executesLeases) this.#executeLeases(takesLeases, hasNarrowLeases);
    for (let shard = this.#nextReady(0); shard >= 0; shard = this.#nextReady(shard + 1)) this.#executeReady(shard);
  }

  /** Whether this thread may execute all that is pending for the shards of leases. */
  #mayExecuteLeases(): boolean {
    let may = this.#own.length > 0;
    for (let shard = 0; shard < this.#own.length; shard++) {
      const bits = this.#pending[shard]!;
      if ((bits & Pending.lease) !== 0 && !((bits & Pending.commands) === 0 ? this.#isFree(shard) : this.#mayExecute(shard))) may = false;
    }
    return may;
  }

  /** Whether what is pending for a shard is less work than waking its thread for it. */
  #mayExecute(shard: number): boolean {
    if (this.leavesQuickCommands || this.#own.length === 0 || this.#quickCommands[shard]! > commandsMax) return false;
    if (this.#leftToThread[shard]! > 0) {
      this.#leftToThread[shard]! -= 1;
      return false;
    }
    return this.#isFree(shard);
  }

  /** Whether a shard's thread has nothing to do, and whatever quick commands write has room. */
  #isFree(shard: number): boolean {
    const { requests, effects } = this.#links[shard]!;
    if (((this.#pending[shard]! & Pending.forDoor) === 0 && !requests.isDrained) || this.#replies.hasAside(shard)) return false;
    // Only this thread could make room in a tap.
    return effects === undefined || (!effects.isTapped && effects.freeBytes > effectBytesMin && this.#own[shard]!.hasRoomForReplicas(effectBytesMin));
  }

  /** Executes what is pending for a shard that takes part in no lease. */
  #executeAlone(shard: number): void {
    const end = this.#execute(shard);
    if (!this.#pausesAt(end)) this.#settle(shard, end === LoanEnd.done);
  }

  /** Whether the door goes on later where an execution has ended in this way. */
  #pausesAt(end: LoanEnd): boolean {
    if (end === LoanEnd.paused) return (this.#isPaused = true);
    if ((end !== LoanEnd.taken && end !== LoanEnd.blocked) || !this.#isReservedAwake()) return false;
    return (this.#awaitsThread = true);
  }

  /** Whether the thread of a reserved ring is awake. It wakes the door when it sleeps again, or ends the reservation. */
  #isReservedAwake(): boolean {
    for (let shard = 0; shard < this.#pending.length; shard++) if (this.#control.isReserved(shard) && this.#control.isAwake(shard)) return true;
    return false;
  }

  /** Executes what is pending for the shards of leases, which are wide ones, narrow ones or both. */
  #executeLeases(hasWide: boolean, hasNarrow: boolean): void {
    const end = this.#executeByTurns();
    const isPaused = this.#pausesAt(end);
    if (isPaused) {
      this.#hasLeases = hasWide;
      this.#hasNarrowLeases = hasNarrow;
    }
    for (let shard = 0; shard < this.#pending.length; shard++) {
      const isOfLease = (this.#pending[shard]! & ofLeases) !== 0;
      if (isOfLease && isPaused) continue;
      // With narrow leases `letPass` wakes the threads that have work, including those that have waited for the door to end one.
      if (isOfLease) this.#settle(shard, hasNarrow || end === LoanEnd.done);
      if (hasNarrow) this.#own[shard]!.letPass();
    }
  }

  /** Executes on each of those shards until it has to wait for another, again and again. */
  #executeByTurns(): LoanEnd {
    for (let tookMs = 0; tookMs < pauseAfterMs;) {
      let commands = 0;
      for (let shard = 0; shard < this.#pending.length; shard++) {
        if (!this.#goesByTurns(shard)) continue;
        const end = this.#execute(shard);
        if (end !== LoanEnd.done && end !== LoanEnd.blocked) return end;
        const { loan } = this.#own[shard]!;
        commands += loan.commands;
        tookMs += loan.tookMs;
      }
      if (this.#areLeasesDone()) return LoanEnd.done;
      if (commands === 0) return LoanEnd.blocked;
    }
    return LoanEnd.paused;
  }

  /** Whether commands are pending for a shard that have their places among leases. */
  #goesByTurns(shard: number): boolean {
    return (this.#pending[shard]! & Pending.commands) !== 0 && (this.#pending[shard]! & ofLeases) !== 0;
  }

  #areLeasesDone(): boolean {
    for (let shard = 0; shard < this.#pending.length; shard++) {
      if (this.#goesByTurns(shard) && !this.#links[shard]!.requests.isDrained) return false;
    }
    return true;
  }

  /** Has nothing pending for a shard any more. Unless the door `isDone` with its commands, its thread is woken for them. */
  #settle(shard: number, isDone: boolean): void {
    if (this.#control.isReserved(shard)) this.#control.reserve(shard, false);
    if (!isDone && (this.#pending[shard]! & Pending.commands) !== 0) this.#control.wakeShard(shard);
    this.#pending[shard] = 0;
    this.#quickCommands[shard] = 0;
  }

  /** Returns the next shard, from `first` on, that has set runs aside whose time has come, and to which this thread has not seen; -1 if there is none. */
  #nextReady(first: number): number {
    for (let shard = first; shard < this.#links.length; shard++) if (this.#links[shard]!.aside.endings !== this.#endings[shard]) return shard;
    return -1;
  }

  /** Executes such runs, or has the shard's thread do so. */
  #executeReady(shard: number): void {
    this.#endings[shard] = this.#links[shard]!.aside.endings;
    if (this.#pending[shard] !== 0 || !this.#mayExecute(shard) || this.#execute(shard) !== LoanEnd.done) this.#control.wakeShard(shard);
  }

  /** Executes in this thread. A shard whose own thread has to see to runs set aside counts as declined. */
  #execute(index: number): LoanEnd {
    if (!this.#control.tryBorrow(index)) return LoanEnd.taken;
    const shard = this.#own[index]!;
    shard.takeOver();
    this.#endings[index] = this.#links[index]!.aside.endings;
    shard.drain(elementsMax);
    const { loan, hasReadyAside } = shard;
    this.#control.giveBack(index);
    if (loan.serialScripts > 0) this.#reservationsLeft = reservationsAfterScripts;
    else if (this.#reservationsLeft > 0) this.#reservationsLeft--;
    if (loan.end === LoanEnd.tooMuch) this.#leaveToThread(index, turnsAfterLongExecutions);
    else if (loan.end === LoanEnd.left) this.#noteLoad(index, loadMax);
    else if (loan.tookMs > 0) this.#noteLoad(index, loan.tookMs / allowedMs(loan));
    if (loan.end !== LoanEnd.done) this.#quickCommands[index]! -= loan.commands;
    return hasReadyAside ? LoanEnd.declined : loan.end;
  }

  #noteLoad(shard: number, load: number): void {
    const average = this.#averageLoads[shard]! + (Math.min(load, loadMax) - this.#averageLoads[shard]!) * newestShare;
    this.#averageLoads[shard] = average > 1 ? 0 : average;
    if (average > 1) this.#leaveToThread(shard, turnsAfterLongExecutions);
  }

  #leaveToThread(shard: number, turns: number): void {
    this.#leftToThread[shard] = Math.max(turns, this.#leftToThread[shard]!);
  }
}

/** Returns how long executions like this one may take on average. */
function allowedMs({ serialScripts, hadLongerCommands }: Loan): number {
  return serialScripts > 0 ? serialScripts * msMaxOfSerialScript : hadLongerCommands ? msMaxOfLongerCommands : msMax;
}
