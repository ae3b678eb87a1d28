/**
 * Accounts the time that commands take. A reading of the clock takes about as long as a quick command, so it is read at
 * the end of each stretch of quick commands, which share the time, and after each slower command. The same goes for the
 * commands that a script or EXEC carries.
 */
import { quickPartsMax } from '../base/capacities.ts';
import { isGroupMember, Setting } from '../channel/control.ts';
import { bucketOf, Counter } from '../channel/shard-stats.ts';
import type { Call } from '../commands/call/call.ts';
import { execId, quickArgcOf } from '../commands/table/table.ts';
import { type CommandUse, countsTime } from './command-use.ts';
import { Extra } from './executor.ts';
import type { ShardParts } from './shard-parts.ts';
import { plainArgcOf } from './work-bound.ts';

export class Accounting {
  /** The clock's last reading. */
  nowMs = 0;
  /** The run in hand is the node's own: no client has called its commands. */
  isInternal = false;
  /** The Counter of the run's commands. */
  counter: number = Counter.commandsProcessed;
  /** What is done beside the commands of the run in hand: bits of CommandUse, and those of executor.ts. */
  extras = 0;
  /** Not 0 if the command in hand is no call: it was refused or redirected, or is the door's own word. */
  uncalled = 0;
  /** The time of all commands so far. */
  spentUs = 0;
  readonly #parts: ShardParts;
  readonly #call: Call;
  readonly #use: CommandUse;
  /** The quick commands that have been carried since `#partsFromMs`. */
  readonly #quickParts = new Int32Array(quickPartsMax);
  #quickPartCount = 0;
  #partsFromMs = 0;
  /** The calls since the clock was read. */
  readonly #stretch = new Int32Array(quickPartsMax);
  #stretchLength = 0;
  #lastUs = 0;
  #quickUs = 0;
  #sharesTime = false;
  /** Whether some command has ended since then, whether the call is still at it, and whether the next one is quick. */
  #isInStretch = false;
  #isAtLast = false;
  #isQuick = false;

  constructor(parts: ShardParts, call: Call, use: CommandUse) {
    this.#parts = parts;
    this.#call = call;
    this.#use = use;
    this.startOver();
  }

  /** Reads the clock after time that was no command's. */
  startOver(): void {
    this.nowMs = this.#partsFromMs = this.#parts.clock.now();
  }

  /**
   * Has to be called before a run's commands. On a worker a quick command may meet a large value, so there only those
   * of a primary's stream share their time.
   */
  beginRun(): void {
    const mayShare = this.#parts.worker === undefined || this.counter === Counter.replicatedCommands;
    this.#sharesTime = mayShare && this.isSlowLogCoarse;
  }

  /** Whether the slow log has no place for commands that take less than a millisecond. */
  get isSlowLogCoarse(): boolean {
    const slowerThanUs = this.#parts.control.settings[Setting.slowerThanUs]!;
    return slowerThanUs < 0 || slowerThanUs >= 1000;
  }

  /** Begins the command in hand. Returns whether the stretch before it has to end. */
  begin(): boolean {
    const { id, argc } = this.#call;
    this.#isAtLast = false;
    this.#isQuick = argc <= plainArgcOf[id]! && this.#sharesTime;
    return !this.#isQuick;
  }

  /** Counts the command in hand. Returns whether the stretch has to end now. */
  end(): boolean {
    this.#count();
    return !this.#isQuick || (this.extras & countsTime) !== 0 || this.#stretchLength === quickPartsMax;
  }

  /** The microseconds of the last command. For one whose stretch goes on, they are those of the last such. */
  get commandUs(): number {
    return this.#isInStretch ? this.#quickUs : this.#lastUs;
  }

  /** Reads the clock, and returns true, if commands have ended since its last reading. */
  endStretch(): boolean {
    if (!this.#isInStretch) return false;
    const isShared = this.#stretchLength > 1;
    this.#shareTime();
    if (isShared) this.#quickUs = this.#lastUs;
    if ((this.extras & countsTime) !== 0 && this.#isAtLast) this.#use.countTime();
    return true;
  }

  /** Ends the command in hand, which was a run of its own. */
  endOne(): void {
    this.#count();
    this.endStretch();
  }

  /**
   * Begins a command that another one carries, whose own time goes on meanwhile. Returns whether it is quick, so that it shares the time
   * of those beside it.
   */
  beginPart(): boolean {
    const { argc, id, isMade } = this.#call;
    const { clock, control, worker } = this.#parts;
    // A door executes only short commands.
    const isShort = argc <= quickArgcOf[id]! || (isMade && worker === undefined && this.isSlowLogCoarse);
    const hasExtras = (this.extras & ~Extra.waits) !== 0;
    const isQuick = isShort && !hasExtras && !this.isInternal && control.settings[Setting.slowerThanUs] !== 0;
    if (this.#quickPartCount > 0 && (!isQuick || this.#quickPartCount === quickPartsMax)) this.#endQuickParts(clock.now());
    return isQuick;
  }

  addQuickPart(id: number): void {
    this.#quickParts[this.#quickPartCount++] = id;
  }

  endSlowPart(): void {
    const carrierMs = this.nowMs;
    this.nowMs = this.#partsFromMs;
    this.#count();
    this.#shareTime();
    this.nowMs = carrierMs;
  }

  #endQuickParts(nowMs: number): void {
    const ns = Math.max(0, Math.round(((nowMs - this.#partsFromMs) * 1e6) / this.#quickPartCount));
    this.#countCalls(this.#quickParts, this.#quickPartCount, ns);
    this.#parts.stats.f64[this.counter]! += this.#quickPartCount;
    this.#quickPartCount = 0;
    this.#partsFromMs = nowMs;
  }

  #count(): void {
    const isCall = this.uncalled === 0 && !this.isInternal;
    this.#isInStretch = this.#isAtLast = true;
    this.uncalled = 0;
    if (!isCall) return;
    this.#parts.stats.f64[this.counter]! += 1;
    this.#stretch[this.#stretchLength++] = this.#call.id;
  }

  /** Reads the clock, and shares the time since its last reading among the calls of the stretch. */
  #shareTime(): void {
    const { clock, control } = this.#parts;
    const { settings } = control;
    const length = this.#stretchLength;
    const now = clock.now();
    if (this.#quickPartCount > 0) this.#endQuickParts(now);
    const us = now > this.nowMs ? ((now - this.nowMs) * 1000) / Math.max(1, length) : 0;
    this.nowMs = this.#partsFromMs = now;
    this.#lastUs = us;
    this.spentUs += us * length;
    this.#isInStretch = false;
    this.#stretchLength = 0;
    if (this.extras !== 0) this.#use.passedUs[0] = us;
    if (length === 0) return;
    // A member of a group counts EXEC when its client sends it.
    const isStreamExec = this.#stretch[0] === execId && this.counter === Counter.replicatedCommands;
    if (!isStreamExec || !isGroupMember(control)) this.#countCalls(this.#stretch, length, Math.round(us * 1000));
    const slowerThanUs = settings[Setting.slowerThanUs]!;
    const latencyUs = settings[Setting.latencyThresholdMs]! * 1000;
    const isSlow = (slowerThanUs >= 0 && us >= slowerThanUs) || (latencyUs > 0 && us >= latencyUs);
    if (isSlow && this.#isAtLast) this.#parts.onSlow(this.#call, us);
  }

  /** Counts the first `length` of these commands, each of which took `ns`. */
  #countCalls(ids: Int32Array, length: number, ns: number): void {
    const { stats, callStats = stats, control } = this.#parts;
    const bucket = control.settings[Setting.latencyTracking] === 1 ? bucketOf(ns) : -1;
    for (let first = 0, end = 1; first < length; first = end++) {
      const id = ids[first]!;
      while (end < length && ids[end] === id) end++;
      callStats.countCalls(id, end - first, ns * (end - first));
      if (bucket >= 0) callStats.countLatencyIn(bucket, id, end - first);
    }
  }
}
