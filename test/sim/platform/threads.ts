/** The platform's threads: atomics, loops, message ports, and pools as Piscina has them. */
import { EventEmitter } from 'node:events';
import { type Loop, loopEnd } from '../../../src/base/loop.ts';
import { promise } from './clock.ts';
import { Thread } from './process.ts';
import { running } from './scheduler.ts';

export interface Waiter {
  readonly buffer: ArrayBufferLike;
  readonly byteOffset: number;
  readonly end: (outcome: Outcome) => void;
}

type Outcome = 'ok' | 'timed-out';
type Words = Int32Array<SharedArrayBuffer>;

/** Thrown out of the `sleep` of a loop, so that a sleeping thread is not on the stack. */
const asleep = Symbol('asleep');

function addWaiter(words: Words, index: number, timeoutMs: number, onEnd: (outcome: Outcome) => void): void {
  const { process: { waiters }, scheduler } = running();
  const end = (outcome: Outcome): void => { if (waiters.delete(waiter)) onEnd(outcome); };
  const waiter = { buffer: words.buffer, byteOffset: words.byteOffset + index * words.BYTES_PER_ELEMENT, end };
  waiters.add(waiter);
  if (timeoutMs !== Infinity) scheduler.after(timeoutMs, () => end('timed-out'));
}

function wait(words: Words, index: number, value: number, timeoutMs = Infinity): string {
  const thread = running();
  thread.checkpoint();
  if (words[index] !== value) return 'not-equal';
  if (timeoutMs <= 0) return 'timed-out';
  if (thread.onLoopWoken !== undefined) {
    addWaiter(words, index, timeoutMs, thread.onLoopWoken);
    throw asleep;
  }
  let outcome: Outcome | undefined;
  addWaiter(words, index, timeoutMs, (ended) => { outcome = ended; });
  thread.scheduler.block(() => outcome !== undefined);
  return outcome!;
}

function waitAsync(words: Words, index: number, value: number, timeoutMs = Infinity): { async: boolean; value: unknown } {
  const thread = running();
  thread.checkpoint();
  if (words[index] !== value) return { async: false, value: 'not-equal' };
  return { async: true, value: promise((resolve) => addWaiter(words, index, timeoutMs, (outcome) => thread.signal(() => resolve(outcome)))) };
}

function notify(words: Words, index: number, count = Infinity): number {
  const thread = running();
  thread.checkpoint();
  const byteOffset = words.byteOffset + index * words.BYTES_PER_ELEMENT;
  let woken = 0;
  for (const waiter of thread.process.waiters) {
    if (woken === count || waiter.byteOffset !== byteOffset || waiter.buffer !== words.buffer) continue;
    waiter.end('ok');
    woken++;
  }
  return woken;
}

export const atomics = { wait, waitAsync, notify, pause: () => undefined };

/** Takes the place of src/base/loop.ts: each step is a task of its own. */
export const loops = {
  loopEnd,
  runLoop: (loop: Loop) => promise<void>((resolve, reject) => {
    const thread = running();
    const step = (hasSlept: boolean): void => {
      try {
        // A sleep of no time does what the interrupted one would have done after its wait.
        if (hasSlept) loop.sleep(0);
        const sleepMs = loop.step();
        if (sleepMs === loopEnd) return resolve();
        thread.onLoopWoken = wake;
        if (sleepMs > 0) loop.sleep(sleepMs);
        thread.post(() => step(false));
      } catch (error) {
        if (error !== asleep) reject(error);
      } finally {
        thread.onLoopWoken = undefined;
      }
      return undefined;
    };
    const wake = (): void => thread.post(() => step(true));
    step(false);
  }),
};

const closed = Symbol('closed');

/** A port belongs to the thread that listens to it. */
class MessagePort extends EventEmitter {
  peer!: MessagePort;
  readonly queue: unknown[] = [];
  #owner: Thread | undefined;
  #isClosed = false;

  override on(event: string, listener: (...args: never[]) => void): this {
    super.on(event, listener as () => void);
    if (event !== 'message' && event !== 'close') return this;
    this.#owner = running();
    this.queue.forEach(() => this.#owner!.post(this.#deliver));
    return this;
  }

  postMessage(message: unknown, transferList: readonly unknown[] = []): void {
    running().checkpoint(40);
    if (!this.#isClosed) this.peer.#receive(clone(message, transferList));
  }

  close(): void {
    if (this.#isClosed) return;
    this.queue.length = 0;
    for (const port of [this, this.peer]) {
      port.#receive(closed);
      port.#isClosed = true;
    }
  }

  ref(): void {}

  unref(): void {}

  #receive(message: unknown): void {
    this.queue.push(message);
    this.#owner?.signal(this.#deliver);
  }

  readonly #deliver = (): void => {
    if (this.queue[0] === closed) this.emit('close', void this.queue.shift());
    else if (this.queue.length > 0 && this.listenerCount('message') > 0) this.emit('message', this.queue.shift());
  };
}

/** The channels of each process. */
const channels = new WeakMap<object, Set<BroadcastChannel>>();

/** A channel belongs to the thread that has opened it. */
class BroadcastChannel {
  onmessage: ((event: { data: unknown }) => void) | undefined;
  readonly queue: unknown[] = [];
  readonly #name: string;
  readonly #owner = running();

  constructor(name: string) {
    const { process } = this.#owner;
    this.#name = name;
    channels.set(process, (channels.get(process) ?? new Set()).add(this));
  }

  postMessage(message: unknown): void {
    this.#owner.checkpoint(40);
    for (const other of channels.get(this.#owner.process)!) {
      if (other === this || other.#name !== this.#name || !other.#owner.isAlive) continue;
      other.queue.push(clone(message));
      other.#owner.post(() => { if (other.queue.length > 0) other.onmessage?.({ data: other.queue.shift() }); });
    }
  }
}

export const workerThreads = {
  MessagePort,
  BroadcastChannel,
  MessageChannel: class {
    readonly port1 = new MessagePort();
    readonly port2 = new MessagePort();

    constructor() {
      this.port1.peer = this.port2;
      this.port2.peer = this.port1;
    }
  },
  receiveMessageOnPort: ({ queue }: MessagePort) => (queue.length === 0 || queue[0] === closed ? undefined : { message: queue.shift() }),
};

/** Copies a message as it is copied between threads. Shared memory, ports, sockets and their handles stay the same objects, since there is only one heap. */
function clone(message: unknown, transferList: readonly unknown[] = []): unknown {
  const copies = new Map<unknown, unknown>();
  const transferred = transferList.filter((item) => item instanceof ArrayBuffer);
  const copy = (value: unknown): unknown => {
    if (typeof value === 'function') throw new Error(`${String(value)} could not be cloned`);
    if (typeof value !== 'object' || value === null || value instanceof EventEmitter || (transferList.includes(value) && !(value instanceof ArrayBuffer))) return value;
    if (!copies.has(value)) copies.set(value, copyObject(value));
    return copies.get(value);
  };
  const copyObject = (value: object): unknown => {
    const kind = Object.prototype.toString.call(value).slice('[object '.length, -1);
    if (ArrayBuffer.isView(value)) return new (Reflect.get(globalThis, kind))(copy(value.buffer), value.byteOffset, (value as Uint8Array).length);
    if (Array.isArray(value)) return Array.from(value, copy);
    if (kind === 'ArrayBuffer') return (value as ArrayBuffer).slice(0);
    if (kind === 'Map') return new Map(copy([...value as Map<unknown, unknown>]) as [unknown, unknown][]);
    if (kind === 'Set') return new Set(copy([...value as Set<unknown>]) as unknown[]);
    if (kind === 'Error') return structuredClone(value);
    return kind === 'Object' ? Object.fromEntries(Object.entries(value).map(([name, member]) => [name, copy(member)])) : value;
  };
  const result = copy(message);
  for (const buffer of transferred) buffer.transfer(0);
  return result;
}

interface Job {
  readonly task: unknown;
  readonly name: string;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
}

/** The longest time that a thread takes to start. */
const startMsMax = 60;

export class Piscina extends EventEmitter {
  /** The server looks at these only for their memory, which simulated threads do not have. */
  readonly threads: readonly never[] = [];
  readonly #owner = running();
  readonly #role: string;
  readonly #threadsMax: number;
  /** Whether the files that its threads have left open are closed with them. */
  readonly #closesFiles: boolean;
  /** Each thread, and the job that it has. */
  readonly #threads = new Map<Thread, Job | undefined>();
  readonly #waiting: Job[] = [];

  constructor(options: { filename: string; maxThreads: number; trackUnmanagedFds?: boolean }) {
    super();
    const { filename, maxThreads } = options;
    this.#closesFiles = options.trackUnmanagedFds === true;
    this.#role = /workers\/([\w-]+)/.exec(filename)![1]!;
    this.#threadsMax = maxThreads;
  }

  run(task: unknown, { name = 'default', transferList = [] }: { name?: string; transferList?: unknown[] } = {}): Promise<unknown> {
    this.#owner.assertAlive();
    return promise((resolve, reject) => {
      this.#waiting.push({ task: clone(task, transferList), name, resolve, reject });
      this.#assign();
    });
  }

  destroy(): Promise<void> {
    for (const job of [...this.#threads.values(), ...this.#waiting.splice(0)]) job?.reject(new Error('Terminating worker thread'));
    for (const thread of this.#threads.keys()) thread.end();
    const { files } = this.#owner.process;
    for (const [file, { opener }] of files) if (this.#closesFiles && this.#threads.has(opener)) files.delete(file);
    this.#threads.clear();
    return promise((resolve) => this.#owner.post(resolve));
  }

  #assign(): void {
    if (this.#waiting.length === 0) return;
    const thread = this.#threads.keys().find((each) => this.#threads.get(each) === undefined) ?? this.#start();
    if (thread === undefined) return;
    const job = this.#waiting.shift()!;
    this.#threads.set(thread, job);
    const answer = (settle: (outcome: unknown) => void) => (outcome: unknown) => {
      const copy = clone(outcome);
      this.#owner.post(() => {
        if (!thread.isAlive) return;
        this.#threads.set(thread, undefined);
        settle(copy);
        this.#assign();
      });
    };
    const { realm } = thread;
    thread.post(() => realm.inside.settle(() => realm.import(`workers/${this.#role}`)[job.name]!(job.task), answer(job.resolve), answer(job.reject)));
  }

  #start(): Thread | undefined {
    if (this.#threads.size === this.#threadsMax) return undefined;
    const thread = new Thread(this.#owner.process, this.#role);
    thread.stall(thread.scheduler.spread(1, startMsMax));
    return thread;
  }
}
