/**
 * The workers, as the main thread has them: it starts and ends them, sends them orders, and takes their answers and reports. A worker that fails
 * takes the node down, since what it held may be half done.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import type { Piscina } from 'piscina';
import { callAt, Clock } from '../../base/clock.ts';
import { hostLimits } from '../../base/host-limits.ts';
import { OneAtATime } from '../../base/one-at-a-time.ts';
import type { Question } from '../../channel/question.ts';
import type { ShardOwners } from '../../channel/shard-owners.ts';
import { Counter } from '../../channel/shard-stats.ts';
import type { ShardLinks } from '../../door/shards/shard-links.ts';
import type { ShardPool } from '../../door/shards/shard-pool.ts';
import type { TapHandle } from '../../effects/tap.ts';
import type { SlowCycle } from '../../shard/shard-jobs.ts';
import type { NumberedOrder, OrderAnswer, ShardOrder } from '../../shard/shard-orders.ts';
import type { ShardTask } from '../../shard/shard-thread.ts';
import type { StreamHandle } from '../../shard/stream-output.ts';
import type { CommandReport } from '../../shard/thread-shards.ts';
import { postToOwner, type ToWorker } from '../../shard/worker-mail.ts';
import type { StartFailures } from './start-failures.ts';
import { startPrepared } from './start-thread.ts';
import { workersForData, workersToLoad } from './thread-rule.ts';

export type ShardReport = CommandReport | SlowCycle | Question;
type FromWorker = ShardReport | (OrderAnswer & { readonly shard: number }) | { readonly kind: 'ready' } |
  { readonly kind: 'give-back' };

export interface WorkersParts {
  readonly pool: ShardPool;
  readonly links: ShardLinks;
  readonly startFailures: StartFailures;
  readonly rehearses: boolean;
  readonly onReport: (report: ShardReport) => void;
  readonly onFailure: (worker: number, error: unknown) => void;
  /** Returns once no door acts on what it has read before the call. */
  readonly confirm: () => void;
}

interface Worker {
  readonly port: MessagePort;
  /** The other end, which keeps messages until the thread is there. */
  readonly ownPort: MessagePort;
  /** Resolves with whether its thread has started. */
  readonly ready: PromiseWithResolvers<boolean>;
  /** What it keeps of all that it has been sent. */
  readonly kept: Map<number, unknown>;
  ended?: Promise<void>;
  isLeaving?: true;
  /** Is there until the worker has answered the letter `give-back`. */
  giving?: PromiseWithResolvers<void> | undefined;
}

/** A node that begins without a worker starts one at the latest when clients have been served for this time. */
const threadlessMsMax = 1000;
/** An indexer is given no further shards once it has been at a command for this time. */
const stuckMs = 50;
/** Nobody waits longer for a worker to give memory back. One that is at a slow command does so afterwards. */
const givingMsMax = 1000;

export class Workers {
  readonly #parts: WorkersParts;
  readonly #owners: ShardOwners;
  readonly #workers: (Worker | undefined)[] = [];
  /** Threads that are loading their program, and have no task yet. */
  readonly #spare: Promise<Piscina>[];
  readonly #changes = new OneAtATime();
  /** Who waits for the shards' answers to each order, by its number. */
  readonly #pending = new Map<number, readonly PromiseWithResolvers<OrderAnswer>[]>();
  #orderCount = 0;
  /** The last letter of each kind that a worker has to be given when it starts. */
  readonly #lasting = new Map<string, ToWorker>();

  /** Without `threads` there is one shard, which gets a worker once the door does not get along alone. */
  constructor(threads: readonly Promise<Piscina>[], parts: WorkersParts) {
    this.#parts = parts;
    this.#owners = parts.pool.control.locks.owners;
    this.#spare = [...threads];
    if (threads.length > 0) void this.grow(threads.length);
    else void this.#owners.untilNeeded().then(() => this.grow(1));
  }

  /** Threads of all other kinds are counted here too. */
  get startFailures(): StartFailures {
    return this.#parts.startFailures;
  }

  /** The number of those that take shards. */
  get count(): number {
    return this.#workers[0]?.ended === undefined ? 0 : this.#owners.count;
  }

  /** Resolves when at least so many take shards, or one for each, or as many as the system allows. */
  async grow(wanted: number): Promise<void> {
    await this.#changes.use(async () => {
      const { shardCount, stopping } = this.#parts.pool.control;
      // One that is leaving may keep a shard for long, and its number with it.
      const leaving = this.#workers.findIndex((worker) => worker?.isLeaving === true && this.#ownsAny(worker));
      const count = Math.min(wanted, shardCount, leaving < 0 ? Infinity : leaving);
      if (stopping || count <= this.count) return;
      const haveStarted = await Promise.all(Array.from({ length: count }, (_, index) => this.#start(index)));
      this.#owners.count = [...haveStarted, false].indexOf(false);
    });
  }

  /** Has the others end once they own no shard. */
  async shrink(count: number): Promise<void> {
    await this.#changes.use(async () => {
      if (count >= this.count || this.#owners.isSettled) return;
      this.#owners.count = count;
      this.#parts.confirm();
      for (const worker of this.#workers.slice(count)) {
        if (worker === undefined) continue;
        worker.isLeaving = true;
        worker.port.postMessage({ kind: 'leave' } satisfies ToWorker);
      }
      // Those may have been woken for a call.
      for (let index = 0; index < count; index++) this.#owners.wake(index);
    });
  }

  /** Gives each shard a worker of its own, for good. */
  async settle(): Promise<void> {
    const { control } = this.#parts.pool;
    await this.grow(control.shardCount);
    await this.#changes.use(async () => {
      if (!this.#owners.isSettled) await this.#owners.settle(() => delay(1));
    });
    for (let shard = 0; shard < control.shardCount; shard++) control.wakeShard(shard);
  }

  /** Starts the workers that pay for a load of so many bytes, as far as they take no memory that the data may need. */
  prepareToLoad(bytes: number): Promise<void> {
    const fitting = Math.max(1, this.count) + this.#parts.pool.control.memory.process.spareThreadCountWhenFull;
    return this.grow(Math.min(fitting, workersToLoad(bytes, hostLimits().cores)));
  }

  /** Starts the workers that pay for a snapshot. A shard stays with one of them from its beginning to its end. */
  prepareToSave(): Promise<void> {
    const { usedBytes, control } = this.#parts.pool;
    const fitting = this.count + control.memory.process.spareThreadCount;
    const wanted = Math.min(fitting, workersForData(usedBytes, hostLimits().cores));
    return wanted > 1 ? this.grow(wanted) : Promise.resolve();
  }

  /** Has a node without a worker get one soon, since keys expire there, and memory is freed. Called once clients are served. */
  endThreadlessTime(): void {
    const clock = new Clock();
    // A test may move the clock to where keys expire, or have it stand still.
    if (this.count === 0) for (const each of [clock, { now: () => clock.uptimeMs() }]) callAt(each, each.now() + threadlessMsMax, () => void this.grow(1));
  }

  /** Has each worker return the memory that it does not use. */
  async giveBack(): Promise<void> {
    const answers = this.#workers.slice(0, this.count).map((worker, index) => {
      if (worker === undefined || worker.giving !== undefined) return undefined;
      worker.giving = Promise.withResolvers();
      worker.port.postMessage({ kind: 'give-back' } satisfies ToWorker);
      this.#owners.announceMail(index);
      return worker.giving.promise;
    });
    await Promise.race([Promise.all(answers), delay(givingMsMax, undefined, { ref: false })]);
  }

  /** Lets the shards finish what has been requested and ends the threads. */
  async stop(): Promise<void> {
    await this.#changes.use(async () => {
      this.#parts.pool.control.stop();
      this.#workers.forEach((_, index) => this.#owners.wake(index));
      await Promise.all(this.#workers.map((worker) => worker?.ended));
    });
  }

  post(shard: number, content: unknown, keptAs: number | undefined): boolean {
    return postToOwner(this.#owners, (index) => {
      const { port, kept } = this.#open(index);
      if (keptAs === undefined) return port;
      const key = keptAs * this.#parts.pool.links.length + shard;
      if (kept.get(key) === content) return undefined;
      kept.set(key, content);
      return port;
    }, shard, content);
  }

  /** Lets workers know the stream for replicas before shards open it. */
  prepareStream(stream: StreamHandle): void {
    this.#tellAll({ kind: 'stream', stream });
  }

  announceTaps(taps: readonly TapHandle[]): void {
    this.#tellAll({ kind: 'taps', taps });
  }

  /**
   * Makes each shard carry out an order, all at the same place among the commands. Resolves with all answers, or rejects with a defect of
   * ours that one has met.
   */
  order(make: (shard: number) => ShardOrder): Promise<OrderAnswer[]> {
    return Promise.all(this.#send(this.#parts.pool.links.map((_, shard) => make(shard))));
  }

  /** Makes one shard carry out an order, behind all commands so far. */
  orderOne(shard: number, order: ShardOrder): Promise<OrderAnswer> {
    return this.#send(Object.assign([], { [shard]: order }))[shard]!;
  }

  /** Puts a question to the indexes of some shards, behind all commands so far, in one message for each of their workers. */
  async askIndexes(asked: readonly number[], question: unknown, uptimeMs: number): Promise<unknown[]> {
    const { links, pool: { control: { locks, sequence } } } = this.#parts;
    const owners = this.#owners;
    links.enqueue();
    const [number, place] = [++this.#orderCount, sequence.lastPlace];
    sequence.awaitQueued();
    const shardsOf = Map.groupBy(asked, (shard) => {
      const indexer = owners.indexerOf(shard);
      return locks.isStuck(indexer, uptimeMs - stuckMs) ? owners.hold(shard) : owners.holdFor(shard, indexer);
    });
    const answers: PromiseWithResolvers<OrderAnswer>[] = [];
    this.#pending.set(number, answers);
    for (const [worker, shards] of shardsOf) {
      answers[shards[0]!] = Promise.withResolvers();
      this.#open(worker).port.postMessage({ kind: 'indexes', number, shards, place, question } satisfies ToWorker);
      owners.call(shards[0]!);
    }
    const all = await Promise.all(answers.flatMap(({ promise }) => promise));
    this.#pending.delete(number);
    return all.map(({ result }) => result);
  }

  /** Takes in what workers have reported so far. One reports a slow command before it replies. */
  takeReports(): void {
    for (const worker of this.#workers) if (worker !== undefined) this.#drain(worker);
  }

  /** `orders` has holes for the shards that get none. */
  #send(orders: readonly ShardOrder[]): Promise<OrderAnswer>[] {
    const number = ++this.#orderCount;
    const answers = orders.map(() => Promise.withResolvers<OrderAnswer>());
    const promises = answers.map(({ promise }) => promise);
    this.#parts.links.sendOrders(orders.map((order): NumberedOrder => ({ ...order, number })));
    this.#pending.set(number, answers);
    void Promise.allSettled(promises).then(() => this.#pending.delete(number));
    return promises;
  }

  #tellAll(letter: ToWorker): void {
    this.#lasting.set(letter.kind, letter);
    for (const worker of this.#workers) worker?.port.postMessage(letter);
  }

  #open(index: number): Worker {
    if (this.#workers[index] !== undefined) return this.#workers[index];
    const { port1: port, port2: ownPort } = new MessageChannel();
    const worker: Worker = { port, ownPort, ready: Promise.withResolvers(), kept: new Map() };
    port.on('message', (message: FromWorker) => this.#take(worker, message)).unref();
    for (const letter of this.#lasting.values()) port.postMessage(letter);
    return (this.#workers[index] = worker);
  }

  async #start(index: number): Promise<boolean> {
    if (this.#workers[index]?.isLeaving === true) await this.#workers[index].ended;
    if (this.#workers[index]?.ended !== undefined) return true;
    const spare = this.#spare.shift();
    try {
      const thread = await (spare ?? startPrepared('shard', this.#parts.rehearses));
      const worker = this.#open(index);
      worker.ended = this.#run(index, worker, thread).catch((error: unknown) => this.#parts.onFailure(index, error));
      return await worker.ready.promise;
    } catch (error) {
      // A node that begins with workers cannot load its data without one.
      if ((index === 0 && spare !== undefined) || !this.#parts.startFailures.take(error)) throw error;
      return false;
    }
  }

  async #run(index: number, worker: Worker, thread: Piscina): Promise<void> {
    const { memory, stats } = this.#parts.pool;
    // Piscina's types take the transfer list for the web's, which it is not.
    const transferList: object = [worker.ownPort];
    await thread.run({ ...memory, index, port: worker.ownPort } satisfies ShardTask, { transferList });
    this.#drain(worker);
    worker.port.close();
    await thread.destroy().catch(() => undefined);
    this.#workers[index] = undefined;
    worker.ready.resolve(false);
    for (const gauge of [Counter.heapUsedBytes, Counter.heapResidentBytes, Counter.bufferBytes]) stats[index]!.set(gauge, 0);
  }

  #ownsAny(worker: Worker): boolean {
    return this.#parts.pool.links.some((_, shard) => this.#workers[this.#owners.ownerOf(shard)] === worker);
  }

  #drain(worker: Worker): void {
    for (let next = receiveMessageOnPort(worker.port); next !== undefined; next = receiveMessageOnPort(worker.port)) this.#take(worker, next.message as FromWorker);
  }

  #take(worker: Worker, message: FromWorker): void {
    if (message.kind === 'ready') return worker.ready.resolve(true);
    if (message.kind === 'give-back') {
      worker.giving?.resolve();
      return void (worker.giving = undefined);
    }
    if (message.kind !== 'order') return this.#parts.onReport(message);
    const answer = this.#pending.get(message.number)?.[message.shard];
    return message.defect === undefined ? answer?.resolve(message) : answer?.reject(message.defect as Error);
  }
}
