/**
 * Runs the threads of all simulated processes on one real thread, in virtual time and in an order that a seed decides.
 *
 * A thread runs one task at a time: a callback of its event loop, or a step of its loop (src/base/loop.ts). JavaScript cannot suspend a stack.
 * So when a thread blocks or is preempted in the middle of a task, the scheduler goes on *on top of* that stack, and the thread resumes when
 * all above it have returned. If a thread then waits for one that lies below it, neither can go on, although real threads would. The scheduler
 * ends such an inversion by killing the process, which a node has to survive at any moment anyway.
 */
import type { Random } from '../../../src/base/random.ts';
import { EventQueue } from '../event-queue.ts';
import type { Process, Thread } from './process.ts';

/** How threads are disturbed. Chances are from 0 to 1. */
export interface Timing {
  /** The time that passes with each reading of a clock. */
  readingMs: number;
  /** The mean number of atomic operations and system calls between two preemptions; Infinity for none. */
  preemptEvery: number;
  /** The chance that a thread is late when it is woken. */
  lateChance: number;
  /** The chance that a thread hears late from another, while it goes on with its sockets and timers. */
  lateSignalChance: number;
  /** The time that a task takes. Slow threads find more to do when their turn comes, and so make larger batches. */
  taskMs: number;
  /** The CPU time of an atomic operation or a system call (cpu.ts). With 0, threads have no load. */
  callCpuMs: number;
  /** The chance that a thread goes on with its next task before any other does. That keeps its code in the processor's cache. */
  streakChance: number;
  /** Whether inversions are kept rare: no thread is preempted while it holds a lock that others sleep on, and a preempted one waits longer. */
  avoidsInversions: boolean;
  /** Whether the main thread begins no task while a door is preempted. It blocks for doors when it moves clients or changes their view. */
  holdsMainBack: boolean;
}

/** A thread that stands in the middle of a task. */
interface Frame {
  readonly thread: Thread;
  readonly isOver: () => boolean;
  /** Whether it waits for another thread. Otherwise it is preempted. */
  readonly isBlocked: boolean;
  /** How long threads above it may wait once it could go on. */
  readonly patienceMs: number;
  overSinceMs: number;
}

const taskMs = 0.01;
/** Tasks take longer while a few threads never rest, up to this time, so that polling costs little real time. More threads are load, not polling. */
const taskMsMax = 1;
const pollersMax = 4;
const preemptedPatienceMs = 20;
const blockedPatienceMs = 2000;
/** Other nodes may notice an inversion that lasts so long. */
const longInversionMs = 100;

let current: Thread | undefined;

/** Returns the thread that has called into the platform. */
export function running(): Thread {
  return current!;
}

function programCalls(): string[] {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = Infinity;
  const { stack } = new Error();
  Error.stackTraceLimit = stackTraceLimit;
  return Array.from(stack!.matchAll(/at (\S+) \([\w-]+\.js:/g), ([, name]) => name!);
}

/** A door that has been blocked for longer in one task may be waiting for the main thread. */
const lockWaitsMsMax = 100;

export class Scheduler {
  readonly events = new EventQueue();
  readonly random: Random;
  readonly timing: Timing = {
    readingMs: 0.001, preemptEvery: Infinity, lateChance: 0, lateSignalChance: 0, taskMs, streakChance: 0, avoidsInversions: false, holdsMainBack: false,
    callCpuMs: 0,
  };
  /** How often each kind of fault has happened. */
  readonly faults = new Map<string, number>();
  readonly processes = new Set<Process>();
  taskCount = 0;
  isOver = false;
  /** The first error that a thread or an event has thrown. */
  failure: unknown;
  /** The calls of the program that were on the stack at the failure, the innermost first. */
  blockedCalls: readonly string[] = [];
  /** Called while a thread that could go on has been kept waiting for long by the threads above it. */
  onLongInversion = (): void => undefined;
  /** The threads that have tasks and may run. */
  readonly #ready: Thread[] = [];
  readonly #heldBack: Thread[] = [];
  readonly #frames: Frame[] = [];
  #busyCount = 0;
  #last: Thread | undefined;

  constructor(random: Random) {
    this.random = random;
  }

  get nowMs(): number {
    return this.events.nowMs;
  }

  after(delayMs: number, run: () => void): void {
    this.events.after(delayMs, run);
  }

  chance(probability: number): boolean {
    return probability > 0 && this.random.float() < probability;
  }

  /** Returns a number between two positive ones. Each order of magnitude is as likely as any other. */
  spread(least: number, most: number): number {
    return least * (most / least) ** this.random.float();
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.random.below(items.length)]!;
  }

  count(fault: string, times = 1): void {
    this.faults.set(fault, (this.faults.get(fault) ?? 0) + times);
  }

  /** Runs until `end` is called. */
  run(): void {
    while (!this.isOver) this.#turn(undefined);
  }

  end(failure?: unknown): void {
    if (this.isOver) return;
    this.isOver = true;
    this.failure = failure;
    if (failure !== undefined && this.#frames.length > 0) this.blockedCalls = programCalls();
    for (const process of this.processes) process.end('the simulation is over');
  }

  /** Lets a thread run that has got a task. */
  wake(thread: Thread): void {
    if (thread.state !== 'idle' || !thread.hasTasks) return;
    if (this.chance(this.timing.lateChance)) thread.stall(this.spread(0.02, 5));
    thread.state = 'ready';
    this.#ready.push(thread);
  }

  /** Blocks the running thread until another has done what it waits for. */
  block(isOver: () => boolean): void {
    const thread = running();
    thread.blockedSinceMs = Math.min(thread.blockedSinceMs, this.nowMs);
    this.#suspend({ thread, isOver, patienceMs: blockedPatienceMs, overSinceMs: Infinity, isBlocked: true });
  }

  /** Takes the processor from the running thread for some time. */
  preempt(forMs: number): void {
    let isOver = false;
    this.after(forMs, () => { isOver = true; });
    const patienceMs = this.timing.avoidsInversions ? blockedPatienceMs : preemptedPatienceMs;
    this.#suspend({ thread: running(), isOver: () => isOver, patienceMs, overSinceMs: Infinity, isBlocked: false });
  }

  #suspend(frame: Frame): void {
    const { thread } = frame;
    this.#frames.push(frame);
    this.#ready.push(...this.#heldBack.splice(0));
    current = undefined;
    while (thread.isAlive && !frame.isOver()) {
      this.#turn(thread.process);
      if (frame.isBlocked && thread.isAlive && this.#isInverted(thread)) {
        this.count('kill -9 of a process whose threads wait in the wrong order');
        thread.process.end('killed by the scheduler');
      }
    }
    this.#frames.pop();
    this.#ready.push(...this.#heldBack.splice(0));
    current = thread;
    thread.assertAlive();
  }

  #isInverted(top: Thread): boolean {
    return this.#frames.some((frame) => {
      if (frame.thread === top || !frame.thread.isAlive || !frame.isOver()) return false;
      frame.overSinceMs = Math.min(frame.overSinceMs, this.nowMs);
      if (this.nowMs - frame.overSinceMs > longInversionMs) this.onLongInversion();
      return this.nowMs - Math.max(frame.overSinceMs, top.blockedSinceMs) > frame.patienceMs;
    });
  }

  /** Runs one event or one task. Threads of `preferred` come first, so that stacks stay low. */
  #turn(preferred: Process | undefined): void {
    const ready = this.#ready;
    if (ready.length === 0 || ready.length > pollersMax) this.#busyCount = 0;
    if (ready.length === 0 || this.events.nextMs <= this.nowMs) {
      try {
        this.events.runNext();
      } catch (error) {
        this.end(error);
      }
      return;
    }
    let at = ready.length === 1 ? 0 : this.random.below(ready.length);
    if (this.chance(this.timing.streakChance) && ready.includes(this.#last!)) {
      at = ready.indexOf(this.#last!);
    } else if (preferred !== undefined && ready[at]!.process !== preferred && !this.chance(0.1)) {
      const own = ready.findIndex(({ process }) => process === preferred);
      if (own >= 0) at = own;
    }
    const thread = ready[at]!;
    ready[at] = ready.at(-1)!;
    ready.pop();
    if (thread.stalledUntilMs > this.nowMs) this.after(thread.stalledUntilMs - this.nowMs + taskMs, () => ready.push(thread));
    else if (this.#isHeldBack(thread)) this.#heldBack.push(thread);
    else if (this.#awaitsLockTimeout(thread)) this.after(1, () => ready.push(thread));
    else if (thread.isAlive) this.#runTask(thread);
  }

  #isHeldBack({ role }: Thread): boolean {
    const frames = this.#frames;
    return this.timing.holdsMainBack && role === 'main' && frames.some(({ thread }) => thread.role === 'door') && !frames.at(-1)!.isBlocked;
  }

  /** A door that sleeps for a shard's lock soon gives up, so the main thread is held back for that too. */
  #awaitsLockTimeout({ role }: Thread): boolean {
    const top = this.#frames.at(-1)?.thread;
    const isBrief = top?.role === 'door' && this.nowMs - top.blockedSinceMs < lockWaitsMsMax;
    return this.timing.holdsMainBack && role === 'main' && isBrief;
  }

  #runTask(thread: Thread): void {
    this.taskCount++;
    this.events.nowMs += Math.min(taskMsMax, this.timing.taskMs * (1 + this.#busyCount++ / 100));
    current = thread;
    try {
      thread.runTask();
    } catch (error) {
      if (thread.isAlive) this.end(error);
    }
    current = undefined;
    this.#last = thread;
    thread.endTask();
    this.wake(thread);
  }
}
