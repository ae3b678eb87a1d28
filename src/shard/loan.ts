/**
 * Measures what the front door executes on a borrowed shard, and tells where it has to stop: each run is weighed before it is executed.
 *
 * Scripts that hold every shard are executed one after the other, whichever thread does it, and all commands about keys wait behind them.
 * A thread would gain nothing on them, so the door keeps them, and pauses now and then to serve its sockets.
 */
import { contextDb, contextFlags, RequestFlag, RequestKind, requestWord } from '../channel/records.ts';
import type { Ring } from '../channel/ring.ts';
import type { Call } from '../commands/call/call.ts';
import { elementsOfLongerScript, elementsToRead } from '../commands/call/extent.ts';
import { Extent } from '../commands/call/extent-kinds.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { extentOf, flagsOf } from '../commands/table/table.ts';

/** The reason for which the door has stopped executing. */
export const LoanEnd = {
  /** Nothing in the ring can be executed now. */
  done: 0,
  /** The door is to go on in its next turn. */
  paused: 1,
  /** The next record is a lease, and one of its other shards has something to do before it. */
  blocked: 2,
  /** The next run by itself takes too long for the door. */
  declined: 3,
  /** The runs take too long together. */
  tooMuch: 4,
  /** A script was left in the middle. */
  left: 5,
  /** Another thread has the shard. */
  taken: 6,
} as const;
export type LoanEnd = (typeof LoanEnd)[keyof typeof LoanEnd];

/** The time after which the door pauses between scripts. */
export const pauseAfterMs = 2;
/** What an element counts as that may be removed. */
const removedElement = 8;

export class Loan {
  end: LoanEnd = LoanEnd.done;
  /** How long the door has executed. */
  tookMs = 0;
  /** The number of commands that it has executed, and of those among them that are scripts which hold every shard. */
  commands = 0;
  serialScripts = 0;
  /** Whether there were longer scripts or values among them. */
  hadLongerCommands = false;
  readonly #call: Call;
  #fromMs = 0;
  #elementsMax = 0;
  #elementsLeft = 0;
  /** The number of scripts in the run that was weighed last. */
  #scripts = 0;

  constructor(call: Call) {
    this.#call = call;
  }

  /** Begins a loan in which at most `elementsMax` elements of values are read. */
  begin(elementsMax: number): void {
    this.end = LoanEnd.done;
    this.tookMs = this.commands = this.serialScripts = 0;
    this.hadLongerCommands = false;
    this.#elementsMax = this.#elementsLeft = elementsMax;
  }

  /** Notes the time before the first record is executed. */
  start(nowMs: number): void {
    this.#fromMs = nowMs;
  }

  /** Notes the time behind the last one. */
  stop(nowMs: number): void {
    this.tookMs = nowMs - this.#fromMs;
  }

  /** Whether the door may execute the record at `index`, which counts as `extraElements` besides its own. If not, `end` tells why. */
  admits(ring: Ring, index: number, extraElements: number, nowMs: number): boolean {
    if (this.serialScripts > 0 && nowMs - this.#fromMs >= pauseAfterMs) return this.#refuse(LoanEnd.paused);
    const elements = this.#weigh(ring, index) + extraElements;
    if (elements > this.#elementsMax) return this.#refuse(LoanEnd.declined);
    if (elements > this.#elementsLeft) return this.#refuse(this.serialScripts > 0 ? LoanEnd.paused : LoanEnd.tooMuch);
    this.#elementsLeft -= elements;
    if (elements >= elementsOfLongerScript) this.hadLongerCommands = true;
    return true;
  }

  /** Counts the record that was admitted last, once it has been executed. */
  count({ i32 }: Ring, index: number): void {
    this.commands += i32[index + requestWord.commands]!;
    if (this.#scripts > 0 && Math.max(1, participantsOf(i32, index)) === this.#call.shardCount) this.serialScripts += this.#scripts;
  }

  #refuse(end: LoanEnd): false {
    this.end = end;
    return false;
  }

  /** Returns how many elements the commands of a run read, as far as their time goes with that. */
  #weigh({ i32, u8 }: Ring, index: number): number {
    const context = i32[index + requestWord.context]!;
    this.#scripts = 0;
    if ((contextFlags(context) & (RequestFlag.weighed | RequestFlag.fetch)) !== RequestFlag.weighed) return 0;
    const call = this.#call;
    call.db = contextDb(context);
    const base = index * 4 + i32[index + requestWord.bytesOffset]!;
    const participants = participantsOf(i32, index);
    let at = index + (participants === 0 ? requestWord.runBody : requestWord.participants + 1 + participants);
    let elements = 0;
    for (let left = i32[index + requestWord.commands]!; left > 0; left--) {
      at = call.load(i32, at, u8, base);
      const extent = extentOf[call.id]!;
      if (extent >= Extent.script) this.#scripts++;
      if (extent !== Extent.unknown) elements += elementsToRead(call, extent) * ((flagsOf[call.id]! & CommandFlag.write) === 0 ? 1 : removedElement);
    }
    return elements;
  }
}

/** Returns the number of shards that a lease holds; 0 for a record of another kind. */
function participantsOf(i32: Int32Array, index: number): number {
  return i32[index + requestWord.kind] === RequestKind.leased ? i32[index + requestWord.participants]! : 0;
}
