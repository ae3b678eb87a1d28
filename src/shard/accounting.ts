/**
 * Accounts the time that commands take. A reading of the clock takes about as long as a quick command, so it is read at the end of each
 * stretch of one quick command's executions, and after each slower command. Quick commands that a script or EXEC carries share the time
 * between two readings.
 */
import { quickPartsMax } from '../base/capacities.ts';
import { isGroupMember, Setting } from '../channel/control.ts';
import { bucketOf, Counter } from '../channel/shard-stats.ts';
import type { Call } from '../commands/call/call.ts';
import { execId, quickArgcOf } from '../commands/table/table.ts';
import { type CommandUse, countsKeys, countsTime } from './command-use.ts';
import { Extra } from './executor.ts';
import type { ShardParts } from './shard-parts.ts';
import { plainArgcOf } from './work-bound.ts';

/** A door times each quick read at most once in this period. The calls in between count with the same duration. */
const samplePeriodMs = 0.1;
const sampledBytesMax = 4096;

export class Accounting {
  /** The clock's last reading. */
  nowMs = 0;
  /** The run in hand is the node's own: no client has called its commands. */
  isInternal = false;
  /** The Counter of the run's commands. */
  counter: number = Counter.commandsProcessed;
  /** What is done beside the commands of the run in hand: bits of CommandUse, and those of executor.ts. */
  extras = 0;
  /** Commands since the clock was read that are no calls: they were refused or redirected, or are the door's own word. */
  uncalled = 0;
  readonly #parts: ShardParts;
  readonly #call: Call;
  readonly #use: CommandUse;
  /** The quick commands that have been carried since `#partsFromMs`. */
  readonly #quickParts = new Int32Array(quickPartsMax);
  #quickPartCount = 0;
  #partsFromMs = 0;
  /** By command: when its last timed call began, and how long it took. Only shared reads need it. */
  #samples: Float64Array | undefined;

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

  /** Goes on from another shard's last reading, which this thread has just taken. */
  continueFrom(other: Accounting): void {
    this.nowMs = this.#partsFromMs = other.nowMs;
  }

  /** Whether each command of the run in hand has its time read by itself. */
  get timesEach(): boolean {
    return (this.extras & countsKeys) !== 0 || this.#parts.control.settings[Setting.slowerThanUs] === 0;
  }

  /** Whether the slow log has no place for commands that take less than a millisecond. */
  get isSlowLogCoarse(): boolean {
    const slowerThanUs = this.#parts.control.settings[Setting.slowerThanUs]!;
    return slowerThanUs < 0 || slowerThanUs >= 1000;
  }

  /** Ends `count` executions of the command `id`, the head word of the first of which is at `first` in `index`. */
  endStretch(id: number, count: number, index: Int32Array, first: number): void {
    this.#account(id, count);
    if ((this.extras & countsTime) !== 0) this.#use.countTimes(index, first, count);
  }

  /** Ends the command in hand, which was a run of its own. */
  endOne(): void {
    this.#account(this.#call.id, 1);
    if ((this.extras & countsTime) !== 0) this.#use.countTime();
  }

  /** The same for a read under shared locks. A quick one with a small reply cannot have been slow, and is sampled. */
  endSharedRead(replyBytes: number): void {
    const { id, argc } = this.#call;
    const isQuick = argc <= plainArgcOf[id]! && replyBytes <= sampledBytesMax;
    if (!isQuick || this.isInternal || !this.isSlowLogCoarse) return this.endOne();
    const samples = (this.#samples ??= new Float64Array(plainArgcOf.length * 2));
    const fromMs = this.nowMs;
    const ageMs = fromMs - samples[id * 2]!;
    if (ageMs > 0 && ageMs < samplePeriodMs) {
      this.nowMs += samples[id * 2 + 1]!;
      return this.#countUntimed(id, Math.round(samples[id * 2 + 1]! * 1e6));
    }
    this.endOne();
    samples[id * 2] = fromMs;
    samples[id * 2 + 1] = Math.max(0, this.nowMs - fromMs);
    return undefined;
  }

  #countUntimed(id: number, ns: number): void {
    const { stats, callStats = stats, control } = this.#parts;
    stats.f64[this.counter]! += 1;
    callStats.countCalls(id, 1, ns);
    if (control.settings[Setting.latencyTracking] === 1) callStats.countLatency(id, ns, 1);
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

  endQuickPart(): void {
    this.#quickParts[this.#quickPartCount++] = this.#call.id;
  }

  endSlowPart(): void {
    const carrierMs = this.nowMs;
    this.nowMs = this.#partsFromMs;
    this.#account(this.#call.id, 1);
    this.nowMs = carrierMs;
  }

  #endQuickParts(nowMs: number): void {
    const { stats, callStats = stats, control } = this.#parts;
    const ns = Math.max(0, Math.round(((nowMs - this.#partsFromMs) * 1e6) / this.#quickPartCount));
    const bucket = control.settings[Setting.latencyTracking] === 1 ? bucketOf(ns) : -1;
    for (let i = 0; i < this.#quickPartCount; i++) {
      callStats.countCalls(this.#quickParts[i]!, 1, ns);
      if (bucket >= 0) callStats.countLatencyIn(bucket, this.#quickParts[i]!, 1);
    }
    stats.f64[this.counter]! += this.#quickPartCount;
    this.#quickPartCount = 0;
    this.#partsFromMs = nowMs;
  }

  /** Reads the clock, and accounts the time since its last reading to `count` commands `id`, as far as clients have called them. */
  #account(id: number, count: number): void {
    const { stats, callStats = stats, clock, control } = this.#parts;
    const { settings } = control;
    const now = clock.now();
    if (this.#quickPartCount > 0) this.#endQuickParts(now);
    const passedUs = now > this.nowMs ? (now - this.nowMs) * 1000 : 0;
    const calls = count - this.uncalled;
    this.nowMs = this.#partsFromMs = now;
    if (this.extras !== 0) this.#use.passedUs[0] = passedUs;
    this.uncalled = 0;
    if (calls === 0 || this.isInternal) return;
    const us = calls === 1 ? passedUs : passedUs / calls;
    stats.f64[this.counter]! += calls;
    // A member of a group counts EXEC when its client sends it.
    const isStreamExec = id === execId && this.counter === Counter.replicatedCommands && isGroupMember(control);
    if (!isStreamExec) callStats.countCalls(id, calls, Math.round(passedUs * 1000));
    if (settings[Setting.latencyTracking] === 1) callStats.countLatency(id, Math.round(us * 1000), calls);
    const slowerThanUs = settings[Setting.slowerThanUs]!;
    const latencyUs = settings[Setting.latencyThresholdMs]! * 1000;
    if ((slowerThanUs >= 0 && us >= slowerThanUs) || (latencyUs > 0 && us >= latencyUs)) this.#parts.onSlow(this.#call, us);
  }
}
