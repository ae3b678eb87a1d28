/**
 * The state of one client's replies.
 *
 * Runs (batches of consecutive commands for one shard, or one reply of the door's own) are numbered in the order of the
 * commands. Replies leave in that order; one that comes too early is kept until its turn. What no run asks for is pushed: it
 * leaves behind the replies that have come before it, and never in the middle of one.
 */
import { copyOf } from '../../base/copy-bytes.ts';
import { EarlyReplies, EarlyState, type EarlyReceiver } from './early-replies.ts';

/**
 * The most bytes of a client's replies that may wait because they came before their turn, and the most with which the door itself
 * may answer in one turn of its loop, before the client's further commands are put off. Neither depends on whether the client
 * reads.
 */
const maxEarlyBytes = 1024 * 1024;
const maxLocalBytes = 1024 * 1024;
/** The average size of replies above which a client's window of commands in flight becomes narrower. */
const windowBytes = 1024 * 1024;
/** How many commands of one client may be in flight: at first, and at most. The number doubles with each reply that is small enough. */
const initialWindow = 64;
const maxWindow = 1024;

interface Push {
  /** The run behind which the push leaves. */
  readonly behind: number;
  readonly bytes: Uint8Array;
}

/** What waits for a client for which nothing waits, which is one array for all of them. Nothing is put into these. */
const noPushes: Push[] = [];
const noneHeld: Uint8Array[] = [];

export class Replies {
  /** The number of the next run, and that of the next run to be answered. */
  nextRun = 0;
  nextReply = 0;
  /** The number of runs that shards have not answered. */
  runsOut = 0;
  /** The number of commands sent to shards and not yet answered, and how many may be. */
  inFlight = 0;
  window = initialWindow;
  readonly #output: EarlyReceiver;
  #early: EarlyReplies | undefined;
  #pushes = noPushes;
  /** Bytes that wait in `#pushes`. */
  #pushedBytes = 0;
  /** Pushes are kept back while this is not 0: a reply is being made, or has left in part. */
  #holds = 0;
  #held = noneHeld;
  /** The newest run of which a part has come before the run could leave as a whole. */
  #newestPart = -1;
  /** The newest run whose command may take long, and that command. */
  #longRun = -1;
  #longCommand = -1;
  /** Bytes of the replies since the last one that ended. */
  #replyBytes = 0;
  /** Bytes with which the door itself has answered in this turn. */
  #localBytes = 0;

  constructor(output: EarlyReceiver) {
    this.#output = output;
  }

  /** Whether every run has been answered. */
  get isSettled(): boolean {
    return this.nextRun === this.nextReply;
  }

  /** The bytes of replies, and of what is pushed, that came before their turn. */
  get earlyBytes(): number {
    return this.#pushedBytes + (this.#early === undefined ? 0 : this.#early.waitingBytes);
  }

  /** Whether a further command may be sent while `unsent` ones are about to be. */
  admits(unsent: number): boolean {
    return this.inFlight + unsent < this.window && this.#localBytes < maxLocalBytes &&
      (this.#early === undefined || this.#early.waitingBytes < maxEarlyBytes);
  }

  /** Whether the door has answered so much in this turn that the rest is for the next one. */
  get hasHadItsTurn(): boolean {
    return this.#localBytes >= maxLocalBytes;
  }

  /** Begins the client's part of a turn of the door. */
  beginTurn(): void {
    this.#localBytes = 0;
  }

  /** Counts a run of `commands` commands that has been sent to a shard. */
  sent(commands: number): void {
    this.nextRun = (this.nextRun + 1) | 0;
    this.runsOut++;
    this.inFlight += commands;
  }

  /** Notes that the command of the newest run may take long. */
  noteLong(command: number): void {
    this.#longRun = (this.nextRun - 1) | 0;
    this.#longCommand = command;
  }

  /** The newest command that may take long, while it has not been answered; -1 without one. */
  get longCommand(): number {
    return this.#longCommand !== -1 && this.#isOwed(this.#longRun) ? this.#longCommand : -1;
  }

  /**
   * Delivers (a part of) the reply of `run`: straight to the output if it is its turn, else it is
   * kept. `ended` is true with the last part.
   */
  deliver(run: number, bytes: Uint8Array, offset: number, length: number, ended: boolean): void {
    if (run !== this.nextReply) {
      this.#early ??= new EarlyReplies();
      this.#early.keep(run, this.nextReply, bytes, offset, length);
      if (ended) this.#early.end(run);
      this.#notePart(run);
      return;
    }
    if (length > 0) this.#output.append(bytes, offset, length);
    if (!ended) return this.#notePart(run);
    this.nextReply = (run + 1) | 0;
    if (this.#pushes.length > 0) this.#deliverPushes();
    if (this.#early !== undefined && !this.#early.isEmpty) this.#deliverEarly(this.#early);
  }

  /** Keeps back the replies to all later commands, until the function that is returned is called. */
  holdBack(): () => void {
    const run = this.#takeRun();
    return () => this.deliver(run, new Uint8Array(0), 0, 0, true);
  }

  /** Delivers a reply of the door's own, which is due when all runs so far have been answered. */
  deliverLocal(bytes: Uint8Array, length: number): void {
    this.#localBytes += length;
    const last = (this.nextRun - 1) | 0;
    if (this.isSettled) this.#output.append(bytes, 0, length);
    else if (this.#pushes.length === 0 && this.#early?.stateOf(last, this.nextReply) === EarlyState.ended) this.#early.extend(last, this.nextReply, bytes, 0, length);
    else this.deliver(this.#takeRun(), bytes, 0, length, true);
  }

  /**
   * Delivers what the client is told without having asked in this moment. It waits for no run that is still out, only for
   * replies that have come, or begun to come, before it.
   */
  push(bytes: Uint8Array, length = bytes.length): void {
    if (this.#holds > 0) {
      if (this.#held === noneHeld) this.#held = [];
      this.#held.push(copyOf(bytes, 0, length));
      this.#pushedBytes += length;
      return;
    }
    const behind = this.#newestPart;
    if (!this.#isOwed(behind)) return this.#output.append(bytes, 0, length);
    if (this.#pushes === noPushes) this.#pushes = [];
    this.#pushes.push({ behind, bytes: copyOf(bytes, 0, length) });
    this.#pushedBytes += length;
  }

  /** Keeps what is pushed until `releasePushes` has been called as often as this. */
  holdPushes(): void {
    this.#holds++;
  }

  releasePushes(): void {
    if (--this.#holds > 0 || this.#held.length === 0) return;
    for (const bytes of this.#held.splice(0)) {
      this.#pushedBytes -= bytes.length;
      this.push(bytes);
    }
  }

  /**
   * Notes (a part of) a shard's reply of `bytes` to `commands` commands. The window follows the size
   * of the replies, so that a client that never reads costs bounded memory.
   */
  answered(commands: number, bytes: number, ended = true): void {
    this.#replyBytes += bytes;
    if (!ended) return;
    const replyBytes = this.#replyBytes;
    this.#replyBytes = 0;
    this.runsOut--;
    this.inFlight -= commands;
    const fitting = Math.max(1, Math.floor((windowBytes * commands) / Math.max(1, replyBytes)));
    this.window = Math.min(fitting, maxWindow, this.window * 2);
  }

  #takeRun(): number {
    const run = this.nextRun;
    this.nextRun = (run + 1) | 0;
    return run;
  }

  /** Whether the reply of `run` has yet to leave, or to leave as a whole. */
  #isOwed(run: number): boolean {
    return ((run - this.nextReply) >>> 0) < ((this.nextRun - this.nextReply) >>> 0);
  }

  #notePart(run: number): void {
    if (!this.#isOwed(this.#newestPart) || ((run - this.#newestPart) | 0) > 0) this.#newestPart = run;
  }

  #deliverEarly(early: EarlyReplies): void {
    while (early.deliver(this.nextReply, this.#output) === EarlyState.ended) {
      this.nextReply = (this.nextReply + 1) | 0;
      if (this.#pushes.length > 0) this.#deliverPushes();
    }
  }

  #deliverPushes(): void {
    while (this.#pushes.length > 0 && !this.#isOwed(this.#pushes[0]!.behind)) {
      const { bytes } = this.#pushes.shift()!;
      this.#pushedBytes -= bytes.length;
      this.#output.append(bytes, 0, bytes.length);
    }
  }
}
