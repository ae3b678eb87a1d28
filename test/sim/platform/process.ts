/** Simulated machines, the process that runs on each, and its threads. */
import { EventEmitter } from 'node:events';
import { Cpu, taskCalls } from './cpu.ts';
import { Disk } from './disk.ts';
import type { OpenFile } from './files.ts';
import type { Network } from './network.ts';
import type { Realm, Realms } from './realm.ts';
import type { Scheduler } from './scheduler.ts';
import type { Waiter } from './threads.ts';

export interface LogLine {
  readonly level: string;
  readonly message: string;
  readonly error: unknown;
}

/** What all machines share. */
export interface Site {
  readonly scheduler: Scheduler;
  readonly network: Network;
  readonly realms: Realms;
}

export class Machine {
  readonly site: Site;
  readonly ip: string;
  readonly disk: Disk;
  readonly cpu: Cpu;
  /** How fast its clocks run, and how far its time of day is off. */
  clockRate = 1;
  clockOffsetMs = 0;
  #nextPid = 100;

  constructor(site: Site, ip: string) {
    this.site = site;
    this.ip = ip;
    this.disk = new Disk(site.scheduler);
    this.cpu = new Cpu(site.scheduler);
  }

  takePid(): number {
    return this.#nextPid++;
  }
}

export class Process {
  readonly machine: Machine;
  readonly pid: number;
  readonly startMs: number;
  readonly threads = new Set<Thread>();
  readonly files = new Map<number, OpenFile>();
  /** The files that it has locked, and by what. */
  readonly locks = new Map<string, unknown>();
  /** Its connections and listening sockets. */
  readonly sockets = new Set<{ abandon(isSilent: boolean): void }>();
  /** The threads that sleep on a word of shared memory. */
  readonly waiters = new Set<Waiter>();
  /** Has the listeners of all its threads, so Node's limit for one thread does not apply. */
  readonly signals = new EventEmitter().setMaxListeners(0);
  cpuMs = 0;
  /** Why it has ended; undefined while it runs. */
  ending: string | undefined;
  onLog: (line: LogLine) => void = () => undefined;
  onEnd: () => void = () => undefined;

  constructor(machine: Machine) {
    this.machine = machine;
    this.pid = machine.takePid();
    this.startMs = machine.site.scheduler.nowMs;
    machine.site.scheduler.processes.add(this);
  }

  signal(name: NodeJS.Signals): void {
    const [main] = this.threads;
    main?.post(() => this.signals.emit(name));
  }

  /** Ends the process at once. With `isSilent` its peers are not told, as when the power fails. */
  end(reason: string, isSilent = false): void {
    if (this.ending !== undefined) return;
    this.ending = reason;
    this.machine.site.scheduler.processes.delete(this);
    for (const thread of this.threads) thread.end();
    for (const socket of this.sockets) socket.abandon(isSilent);
    this.files.clear();
    this.waiters.clear();
    this.signals.removeAllListeners();
    this.onEnd();
  }
}

/** Unwinds the stack of a thread that has ended in the middle of a task. */
const killed = new Error('the thread has been killed');

export class Thread {
  readonly process: Process;
  readonly scheduler: Scheduler;
  /** The file of `workers` that it runs, or `main`. */
  readonly role: string;
  readonly realm: Realm;
  state: 'idle' | 'ready' | 'running' = 'idle';
  isAlive = true;
  stalledUntilMs = 0;
  cpuMs = 0;
  /** The turns of its event loop. A turn has the tasks that were waiting when it began. */
  turnCount = 0;
  /** The number of locks of channel/shared-lock.ts that it holds. */
  lockCount = 0;
  /** When it has first blocked in this task. */
  blockedSinceMs = Infinity;
  /** Set while it is in the `sleep` of a loop, and called when that sleep ends. */
  onLoopWoken: (() => void) | undefined;
  /** The connections that it has opened. */
  readonly connections: { abandon(isSilent: boolean): void }[] = [];
  #tasks: (() => void)[] = [];
  readonly #calls: { left: number };
  /** What `#calls.left` would be if this task had made no calls. */
  #callsGranted = 0;
  #turnTasksLeft = 0;

  constructor(process: Process, role: string) {
    this.process = process;
    this.scheduler = process.machine.site.scheduler;
    this.role = role;
    this.realm = process.machine.site.realms.take(role);
    this.#calls = this.realm.inside.calls;
    this.#calls.left = 1000;
    process.threads.add(this);
  }

  get hasTasks(): boolean {
    return this.#tasks.length > 0;
  }

  post(task: () => void): void {
    if (!this.isAlive) return;
    this.#tasks.push(task);
    this.scheduler.wake(this);
  }

  /** Posts a task that another thread has caused. Nothing orders that with the sockets of an event loop. */
  signal(task: () => void): void {
    const { scheduler } = this;
    if (scheduler.chance(scheduler.timing.lateSignalChance)) scheduler.after(scheduler.spread(0.5, 15), () => this.post(task));
    else this.post(task);
  }

  /** Keeps the thread from beginning a task for some time. */
  stall(forMs: number): void {
    this.stalledUntilMs = Math.max(this.stalledUntilMs, this.scheduler.nowMs + forMs);
  }

  runTask(): void {
    this.state = 'running';
    this.blockedSinceMs = Infinity;
    this.#callsGranted = this.#calls.left;
    if (this.#turnTasksLeft === 0) [this.turnCount, this.#turnTasksLeft] = [this.turnCount + 1, this.#tasks.length];
    this.#turnTasksLeft--;
    try {
      this.#tasks.shift()!();
    } finally {
      this.realm.runMicrotasks();
    }
  }

  endTask(): void {
    this.state = 'idle';
    if (!this.isAlive) this.realm.release();
    else this.#useCpu((taskCalls + this.#callsGranted - this.#calls.left) * this.scheduler.timing.callCpuMs);
  }

  /** Called before each atomic operation and system call, where the thread may lose the processor. A rare call has a greater `weight`. */
  checkpoint(weight = 1): void {
    if ((this.#calls.left -= weight) > 0) return;
    this.assertAlive();
    const { scheduler } = this;
    const { preemptEvery, avoidsInversions } = scheduler.timing;
    if (avoidsInversions && this.lockCount > 0) return;
    const left = preemptEvery === Infinity ? 1000 : 1 + scheduler.random.below(2 * preemptEvery);
    this.#callsGranted += left - this.#calls.left;
    this.#calls.left = left;
    if (preemptEvery === Infinity) return;
    scheduler.count('preempted thread');
    scheduler.preempt(scheduler.spread(0.01, 3));
  }

  assertAlive(): void {
    if (this.isAlive) return;
    this.process.machine.site.realms.killed.add(this.realm.inside.Promise.prototype);
    throw killed;
  }

  end(): void {
    if (!this.isAlive) return;
    this.isAlive = false;
    this.#tasks = [];
    this.#calls.left = 0;
    this.process.threads.delete(this);
    // Node closes the sockets of a worker that ends.
    if (this.process.ending === undefined) for (const connection of this.connections) connection.abandon(false);
    this.connections.length = 0;
    if (this.state !== 'running') this.realm.release();
  }

  #useCpu(ms: number): void {
    this.cpuMs += ms;
    this.process.cpuMs += ms;
    this.process.machine.cpu.use(ms);
    this.stall(ms);
  }
}
