/**
 * Commands that may take long, each alone in its batch, and how a worker serves others meanwhile. It takes them out of the queue and executes
 * them between other parts, for about a millisecond at a time. Their clients have had no answer, so each counts as if it had come then.
 *
 * A command that can be interrupted (call/long-tasks.ts) is put off when it is not done after a moment: the worker does a step of it in each
 * turn, and executes it again when it is done. It does so with one at a time. Another that turns out to be long begins anew after it.
 *
 *   tried -> answered
 *     └ put off -> done in steps -> executed again, answered
 */
import { runWord, Trait } from '../channel/records.ts';
import type { LongTask, LongTasks } from '../commands/call/long-tasks.ts';
import type { Accounting } from './accounting.ts';
import type { ShardParts } from './shard-parts.ts';
import type { Part } from './shard-queue.ts';

/** How long a command is tried, which is also about how long those of one turn take together, and the length of a step of one that was put off. */
const [trialMs, stepMs] = [1, 0.5];

export class LongRuns implements LongTasks {
  done: LongTask | undefined;
  /** Whether the command in hand has been put off. */
  isPutOff = false;

  readonly #shard: ShardParts;
  readonly #accounting: Accounting;
  readonly #execute: (part: Part) => boolean;
  /** The commands that wait to be tried, and those that were too long for that. */
  readonly #untried: Part[] = [];
  readonly #long: Part[] = [];
  /** What the first of the long ones is about, once it has begun, and how long that has taken. */
  #task: LongTask | undefined;
  #tookMs = 0;
  #stepMs = 0;
  #current: Part | undefined;
  #mayPutOff = false;

  /** `execute` executes a command, and returns false if that has been put off. */
  constructor(shard: ShardParts, accounting: Accounting, execute: (part: Part) => boolean) {
    this.#shard = shard;
    this.#accounting = accounting;
    this.#execute = execute;
  }

  add(part: Part): void {
    this.#untried.push(part);
    this.#count(part, 1);
  }

  /** Does a turn's share of the work. Returns false if there is none. */
  goOn(): boolean {
    const [first] = this.#long;
    if (first === undefined && this.#untried.length === 0) return false;
    if (first !== undefined && this.#isTaskOver(first) && this.#try(first)) {
      this.#closeTask();
      this.#long.shift();
    }
    const { clock } = this.#shard;
    for (const endMs = clock.now() + trialMs; this.#untried.length > 0;) {
      this.#try(this.#untried.shift()!);
      if (clock.now() >= endMs) break;
    }
    return true;
  }

  /** Has to be called right before the command in hand is executed, once the clock has been read for it. */
  begin(): void {
    this.#mayPutOff = true;
    this.isPutOff = false;
    if (this.#current !== this.#long[0]) return;
    if (this.#task?.isLost === true) {
      // The command begins anew, and is not interrupted again.
      this.#mayPutOff = false;
      this.#closeTask();
    }
    this.done = this.#task;
    this.#accounting.nowMs -= this.#tookMs;
  }

  finish(task: LongTask): boolean {
    if (task === this.done) return true;
    if (!this.#mayPutOff) {
      while (task.goOn());
      return true;
    }
    // Without a client the answer does not matter.
    if (this.#isGone(this.#current!) || this.#step(task, trialMs)) return true;
    this.#putOff(task);
    return false;
  }

  /** Returns whether the command has been answered. */
  #try(part: Part): boolean {
    this.#current = part;
    const isAnswered = this.#execute(part);
    this.#mayPutOff = false;
    this.#current = this.done = undefined;
    if (isAnswered) this.#count(part, -1);
    return isAnswered;
  }

  /** Does a step of the first long command's task. Returns whether the command is to be executed now. */
  #isTaskOver(first: Part): boolean {
    const task = this.#task;
    if (task === undefined || task.isLost || this.#isGone(first)) return true;
    const isOver = this.#step(task, stepMs);
    this.#tookMs += this.#stepMs;
    return isOver;
  }

  /** Goes on with a task for about so long. Returns whether it is done. */
  #step(task: LongTask, mostMs: number): boolean {
    const { clock } = this.#shard;
    const fromMs = clock.now();
    let hasMore = true;
    this.#stepMs = 0;
    while (hasMore && this.#stepMs < mostMs) {
      hasMore = task.goOn();
      this.#stepMs = clock.now() - fromMs;
    }
    return !hasMore;
  }

  #putOff(task: LongTask): void {
    if (this.#current !== this.#long[0]) this.#long.push(this.#current!);
    if (this.#current === this.#long[0]) {
      task.interrupt();
      this.#task = task;
      this.#tookMs = this.#stepMs;
    }
    this.isPutOff = true;
    // The command counts when it is answered.
    this.#accounting.uncalled++;
    this.#accounting.extras = 0;
  }

  #closeTask(): void {
    this.#task?.close();
    this.#task = undefined;
    this.#tookMs = 0;
  }

  #isGone({ i32, firstRun }: Part): boolean {
    return this.#shard.control.goneClients[i32[firstRun + runWord.connection]!] === 1;
  }

  #count({ traits }: Part, change: number): void {
    this.#shard.control.locks.countLong(this.#shard.index, (traits & Trait.writes) !== 0, change);
  }
}
