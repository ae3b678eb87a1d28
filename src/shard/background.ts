/**
 * The one scheduler of a worker's background work on a shard (docs/internals/background.md). Its jobs take turns, a
 * step at a time.
 *
 *   1. A step takes the lock as a door does, and ends when a door waits for it. So commands stay direct.
 *   2. Steps begin only while the node's budget has time (channel/background-budget.ts).
 *   3. After some steps in a row were refused the lock or gave way, one waits for the lock and runs to its end. Where
 *      slow commands never leave the lock free, it runs between two of them.
 */
import type { Clock } from '../base/clock.ts';
import type { Step } from '../base/step.ts';
import type { BackgroundBudget } from '../channel/background-budget.ts';
import type { Control } from '../channel/control.ts';
import { LockMode, type ShardLocks } from '../channel/shard-locks.ts';
import { stepMs, TimedStep } from './timed-step.ts';

export interface Job {
  /** Returns the time until the job wants a step; Infinity if it has no work. It is asked without the lock. */
  readonly restMs: () => number;
  /** Does at least one piece of work, and more until the step is over. Returns whether there may be more. */
  readonly run: (step: Step) => boolean;
  /** Returns the length of a step, where a directive sets it. */
  readonly stepMs?: () => number;
  /** Whether clients wait for the job, so that it needs no budget. */
  readonly isAwaited?: () => boolean;
  /** Whether a step may wait for a disk or for room in a log. Doors do not wait for such a step. */
  readonly mayBlock?: () => boolean;
  /** Whether the job takes the locks that it needs itself. */
  readonly locksItself?: true;
}

/** What the scheduler does with the shard's lock. */
export interface BackgroundShard {
  readonly index: number;
  /** Takes the shard over from the last holder of its lock. */
  readonly enter: () => void;
  /** Hands on what a step has left for others. */
  readonly leave: () => void;
  /** Gives the lock up, and sees to the queue. */
  readonly release: () => void;
}

/** The pause after a step was refused the lock or gave way. */
const retryMs = 0.2;
/** After so many of those in a row a step is overdue. That leaves jobs about an eighth of a contended shard's time. */
const lostStepsMax = 8;
/** Where slow commands follow each other, background work gets this share of their time, so that it keeps up. */
const shareBetweenCommands = 0.5;
/** A command that takes longer is slow. It follows the last one if the pause between them is shorter than itself. */
const slowCommandMs = 1;

export class Background {
  readonly #shard: BackgroundShard;
  readonly #jobs: readonly Job[];
  readonly #locks: ShardLocks;
  readonly #budget: BackgroundBudget;
  readonly #clock: Pick<Clock, 'uptimeMs'>;
  readonly #step: TimedStep;
  /** The job whose turn it is. */
  #turn = 0;
  /** A bit for each job whose last step found no more work. It is not asked again until all rest, or `askAll`. */
  #doneBits = 0;
  #lostSteps = 0;
  #slowCommandEndMs = -Infinity;

  constructor(shard: BackgroundShard, jobs: readonly Job[], control: Control, clock: Pick<Clock, 'uptimeMs'>) {
    this.#shard = shard;
    this.#jobs = jobs;
    this.#locks = control.locks;
    this.#budget = control.backgroundBudget;
    this.#clock = clock;
    this.#step = new TimedStep(control.locks, clock);
  }

  get hasWork(): boolean {
    return this.#jobs.some((job) => job.restMs() < Infinity);
  }

  /** Whether steps have lost the lock to commands for so long that the next has to run. */
  get isOverdue(): boolean {
    return this.#lostSteps >= lostStepsMax;
  }

  askAll(): void {
    this.#doneBits = 0;
  }

  /** Does a step of the next job that wants one. Returns after how many milliseconds to call again. */
  step(): number {
    const fromMs = this.#clock.uptimeMs();
    const restMs = this.#chooseJob(this.#budget.restMs(fromMs), false);
    if (restMs > 0) return restMs;
    const job = this.#jobs[this.#turn]!;
    if (job.locksItself === true) {
      this.#run(job, Infinity, false);
      this.#budget.charge(fromMs, this.#clock.uptimeMs());
      return 0;
    }
    const { index } = this.#shard;
    this.#locks.countStep(index, 1);
    const isLocked = this.#locks.tryLock(index) || (this.isOverdue && this.#locks.lock(index, LockMode.exclusive));
    if (isLocked) this.#stepLocked(job);
    else this.#lostSteps++;
    this.#locks.countStep(index, -1);
    if (this.#lostSteps === 0) return 0;
    // A lock that is wanted calls for the worker once it is free.
    return this.#locks.isWanted(index) ? Infinity : retryMs;
  }

  /** Gives the jobs their share behind commands of the worker, which still holds the lock. `fromMs` is an uptime. */
  afterCommands(fromMs: number, commandsMs: number, hasMore: boolean): void {
    const isSlow = commandsMs > slowCommandMs;
    const followsSlow = isSlow && fromMs - this.#slowCommandEndMs < commandsMs;
    this.askAll();
    if (hasMore || followsSlow || this.isOverdue) this.stepBetweenCommands(commandsMs * shareBetweenCommands);
    if (isSlow) this.#slowCommandEndMs = this.#clock.uptimeMs();
  }

  /** Does a step of at least `forMs` under a lock that the worker holds for commands. */
  stepBetweenCommands(forMs: number): void {
    this.#lostSteps = 0;
    const endMs = this.#clock.uptimeMs() + Math.max(stepMs, forMs);
    while (this.#chooseJob(0, true) === 0) {
      this.#run(this.#jobs[this.#turn]!, Math.min(endMs, this.#clock.uptimeMs() + stepMs), false);
      if (this.#clock.uptimeMs() >= endMs) break;
    }
  }

  #stepLocked(job: Job): void {
    const shard = this.#shard;
    const fromMs = this.#clock.uptimeMs();
    shard.enter();
    if (job.mayBlock?.() === true) this.#locks.markSlow(shard.index);
    this.#run(job, fromMs + (job.stepMs?.() ?? stepMs), !this.isOverdue);
    shard.leave();
    shard.release();
    this.#lostSteps = this.#step.hasGivenWay ? this.#lostSteps + 1 : 0;
    this.#budget.charge(fromMs, this.#clock.uptimeMs());
  }

  #run(job: Job, endMs: number, givesWay: boolean): void {
    if (!job.run(this.#step.begin(this.#shard.index, endMs, givesWay))) this.#doneBits |= 1 << this.#turn;
  }

  /** Gives the turn to the next job that may run now, and returns 0. Else returns the time until one may. */
  #chooseJob(budgetRestMs: number, isLocked: boolean): number {
    const jobs = this.#jobs;
    let leastMs = Infinity;
    for (let i = 1; i <= jobs.length; i++) {
      const turn = (this.#turn + i) % jobs.length;
      const job = jobs[turn]!;
      if ((this.#doneBits & (1 << turn)) !== 0 || (isLocked && job.locksItself === true)) continue;
      const ownMs = job.restMs();
      const restMs = ownMs === Infinity || job.isAwaited?.() === true ? ownMs : Math.max(ownMs, budgetRestMs);
      if (restMs === 0) {
        this.#turn = turn;
        return 0;
      }
      if (ownMs === 0) this.#budget.noteRefusal();
      leastMs = Math.min(leastMs, restMs);
    }
    if (leastMs === Infinity) this.#doneBits = this.#lostSteps = 0;
    return leastMs;
  }
}
