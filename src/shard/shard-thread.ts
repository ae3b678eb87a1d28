/**
 * What a shard's worker does from start to end: attaches to the shared memory it is given, executes what doors leave to it, expires keys and
 * sees to snapshots in between, and sleeps when there is nothing to do.
 *
 * The loop gives the thread's event loop some turns now and then, for the garbage collector's
 * statistics; nothing else of it is used.
 */
import { receiveMessageOnPort, type MessagePort } from 'node:worker_threads';
import { assert } from '../base/assert.ts';
import { BusyShare } from '../base/busy-share.ts';
import { Clock } from '../base/clock.ts';
import { LargeGarbage, noteGarbage, trimAllocator } from '../base/large-garbage.ts';
import { type Loop, loopEnd, runLoop } from '../base/loop.ts';
import { Random } from '../base/random.ts';
import { residentBytesOf, ringShrinkSeconds } from '../base/system-memory.ts';
import { freeStartGarbage } from '../base/thread-start.ts';
import { type Control, Setting } from '../channel/control.ts';
import type { EffectLog } from '../effects/effect-log.ts';
import { EffectWriter } from '../effects/effect-writer.ts';
import { publishHeap, watchGarbageCollection } from '../channel/gc-watch.ts';
import type { BigRequest } from '../channel/records.ts';
import { Counter, ShardStats } from '../channel/shard-stats.ts';
import { flagsOf } from '../commands/table/table.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { PageReturn } from '../memory/page-return.ts';
import { ExpiryCycle, nextTickMs, periodMs } from './expiry-cycle.ts';
import { IndexUpkeep } from './index-upkeep.ts';
import { Runner } from './runner.ts';
import { attachShards, type ShardMemory } from './shard-memory.ts';
import { type NumberedOrder, ShardOrders } from './shard-orders.ts';
import { attachLanes } from './shard-queue.ts';
import { scriptsOf } from './shard-scripts.ts';
import { Shard } from './shard.ts';
import { tellOfUnreadable } from './shared-cold.ts';
import { slowCommand } from './command-reports.ts';
import { Taps } from './taps.ts';

/** Everything a shard's thread needs; plain data and shared memory. */
export interface ShardTask extends ShardMemory {
  readonly index: number;
  readonly randomSeed: number;
  /** The port to each door. That of the main thread, the first, also carries orders and reports. */
  readonly ports: readonly MessagePort[];
}

/** A turn of active expiry that took longer than the latency monitor's threshold. */
export interface SlowCycle {
  readonly kind: 'cycle';
  readonly atMs: number;
  readonly us: number;
}

/**
 * While clients send commands, the thread sleeps so long after each walk through keys for a snapshot: otherwise it and the thread of
 * the snapshot take the processors from the front door. The latter wakes it earlier if it has nothing to do.
 */
const pauseMs = 1;
/** The time after a command in which more are expected. */
const recentMs = 10;
const statisticsPeriodMs = 1000;
/** The first worker has the allocator of the whole process return its free pages this often. V8's compiler and dead buffers leave tens of megabytes. */
const trimSeconds = 5;
const messageWaitMs = 10;
/** The shortest time for which a shard frees what is unlinked before it looks at its ring again. */
const freeingMs = 0.2;
/** The clock is read once for so many blocks freed. */
const blocksPerReading = 256;

export class ShardThread implements Loop {
  readonly shard: Shard;
  readonly keyspace: Keyspace;
  readonly #task: ShardTask;
  readonly #control: Control;
  readonly #clock = new Clock();
  readonly #busyShare = new BusyShare(this.#clock.uptimeMs());
  readonly #garbage = new LargeGarbage();
  readonly #stats: ShardStats;
  readonly #expiry: ExpiryCycle;
  readonly #orders: ShardOrders;
  readonly #taps: Taps;
  readonly #indexes: IndexUpkeep;
  readonly #pageReturn: PageReturn;
  readonly #effectLog: EffectLog;
  readonly #runner: Runner;
  #statisticsDueMs = Infinity;
  /** Whether work is left from the last step, or the second is over after which the worker looks at everything. */
  #mustTend = true;
  #secondsSinceShrink = 0;
  /** The shard's place in the sequence at the last pause, and when commands were last seen to have come behind it. */
  #seenPlace = 0;
  #commandsMs = 0;

  constructor(task: ShardTask) {
    this.#task = task;
    const { control, keyspaces, stats, effectLogs: logs } = attachShards(task, this.#clock);
    this.#control = control;
    this.#stats = stats[task.index]!;
    tellOfUnreadable(keyspaces, (line) => task.ports[0]!.postMessage(line));
    this.keyspace = keyspaces[task.index]!;
    this.#pageReturn = new PageReturn(this.keyspace.arena);
    this.#indexes = new IndexUpkeep({ keyspace: this.keyspace, control, clock: this.#clock });
    const random = new Random(task.randomSeed);
    this.#taps = new Taps(keyspaces, task.index, logs[task.index]!, this.#control);
    this.#orders = new ShardOrders(this.keyspace, logs[task.index]!, this.#taps, {
      keyspaces, own: task.index, stats: this.#stats, control: this.#control, random, flagsOf,
    }, this.#clock);
    const effectWriters = logs.map((log) => new EffectWriter(log));
    const post = (message: unknown): void => task.ports[0]!.postMessage(message);
    const scripts = scriptsOf({ clock: this.#clock, control: this.#control, askDoor: post, onLog: post, leavesStateToOther: task.index !== 0 });
    const worker = { takeBig: (door: number) => this.#takeBig(door), executeOrder: () => this.#executeOrder(post) };
    // The worker executes on other shards in the joint batches that it coordinates.
    const shards: (Shard | undefined)[] = task.arenas.map(() => undefined);
    const shardAt = (index: number): Shard => shards[index] ??= new Shard({
      index, keyspaces, effectWriters, random, scripts, worker,
      control: this.#control,
      lanes: attachLanes(task.lanes[index]!),
      taps: this.#taps,
      stream: index === task.index ? this.#taps.stream : this.#taps.stream.forShard(index, logs[index]!),
      stats: stats[index]!,
      hotKeys: this.#control.hotKeysOf(index),
      clock: this.#clock,
      onSlow: (call, us) => post(slowCommand(call, us)),
      onLarge: post,
      onDefect: post,
    });
    this.shard = shardAt(task.index);
    this.#effectLog = logs[task.index]!;
    this.#runner = new Runner({ control: this.#control, shardAt, own: task.index });
    this.#expiry = new ExpiryCycle(this.shard.call, this.keyspace, this.#control, this.#stats, this.#clock);
  }

  /** Serves until the node stops. */
  async run(): Promise<void> {
    freeStartGarbage();
    watchGarbageCollection(this.#stats);
    for (let seconds = 1; !this.#isDone(); seconds++) {
      if (this.#task.index === 0 && seconds % trimSeconds === 0) trimAllocator();
      await this.#publishStatistics();
      await runLoop(this);
    }
  }

  /** Executes what is queued, and does a step of the other work. The loop ends when statistics are due. */
  step(): number {
    if (this.#isDone() || this.#clock.uptimeMs() >= this.#statisticsDueMs) return loopEnd;
    const { index } = this.#task;
    const fromMs = this.#clock.now();
    if (!(this.#isMyTurn() || this.#hasChores()) || !this.#runner.acquire(index)) return this.#untilTickMs();
    this.#mustTend = this.#tend(fromMs);
    const pauses = this.#taps.isSaving && !this.keyspace.unlinked.hasAny;
    this.#runner.release(index);
    if (!this.#mustTend) return this.#untilTickMs();
    return pauses && this.#hasRecentCommands(fromMs) ? pauseMs : 0;
  }

  sleep(timeoutMs: number): void {
    this.#control.locks.sleep(this.#task.index, timeoutMs, this.#isMyTurn);
  }

  #isDone(): boolean {
    return this.#control.stopping && this.shard.queue.isEmpty && this.#control.locks.longCount(this.#task.index, false) === 0;
  }

  #untilTickMs(): number {
    return Math.max(1, Math.ceil(nextTickMs(this.#clock, periodMs) - this.#clock.uptimeMs()));
  }

  /** Whether `#tend` may find something to do. Doors leave their parts to a worker that has the lock, so it does not take that for nothing. */
  #hasChores(): boolean {
    const { unlinked, waits, cold } = this.keyspace;
    return this.#mustTend || this.#taps.areOpen || unlinked.hasAny || waits.hasReady || cold !== undefined || this.shard.isOverLimit || this.#indexes.hasNews ||
      this.#control.locks.longCount(this.#task.index, false) > 0 || (this.#expiry.isDue && this.#expiry.hasCandidates);
  }

  /** Does a step of all that is the worker's beside commands, after those that began at `fromMs`. Returns whether there is more. */
  #tend(fromMs: number): boolean {
    if (this.#secondsSinceShrink >= ringShrinkSeconds) this.#shrinkRings();
    if (this.#expiry.isDue) this.#expire();
    const indexed = this.#indexes.step();
    const evicted = this.shard.evict();
    // Those who wait have to know of keys whose time was over, or that were evicted.
    this.shard.serveWaiters();
    const walked = this.#taps.step(this.#clock, fromMs);
    const returned = this.#pageReturn.step(fromMs);
    const tidied = this.keyspace.cold !== undefined && this.shard.tidy();
    const hasToFree = this.keyspace.unlinked.hasAny;
    if (hasToFree) this.#freeUnlinked(fromMs);
    return this.shard.goOn() || hasToFree || evicted || walked || returned || tidied || indexed;
  }

  #executeOrder(post: (message: unknown) => void): void {
    const order = this.#takeMessage(0) as NumberedOrder;
    if (order.order === 'ask-indexes') this.#indexes.ask(order.question, (result) => post({ kind: 'order', number: order.number, result }));
    else post(this.#orders.execute(order));
  }

  readonly #isMyTurn = (): boolean => this.#control.locks.isWorkersTurn(this.#task.index, this.#control.stopping || !this.shard.queue.isEmpty);

  #hasRecentCommands(nowMs: number): boolean {
    const place = this.#control.sequence.placeBetween(this.#task.index);
    if (place !== this.#seenPlace) this.#commandsMs = nowMs;
    this.#seenPlace = place;
    return nowMs - this.#commandsMs < recentMs;
  }

  /** Frees for as long as the batch took that began at `fromMs`, so that freeing keeps up with whoever fills and deletes. */
  #freeUnlinked(fromMs: number): void {
    const startMs = this.#clock.now();
    const deadlineMs = startMs + Math.max(freeingMs, startMs - fromMs);
    do this.keyspace.unlinked.freeSome(blocksPerReading);
    while (this.keyspace.unlinked.hasAny && this.#clock.now() < deadlineMs);
  }

  #expire(): void {
    const fromMs = this.#clock.now();
    this.#expiry.run();
    const tookMs = this.#clock.now() - fromMs;
    const thresholdMs = this.#control.settings[Setting.latencyThresholdMs]!;
    if (thresholdMs > 0 && tookMs >= thresholdMs) {
      const slow: SlowCycle = { kind: 'cycle', atMs: fromMs, us: tookMs * 1000 };
      this.#task.ports[0]!.postMessage(slow);
    }
    this.shard.publishEffects();
  }

  async #publishStatistics(): Promise<void> {
    this.#clock.synchronise();
    this.#statisticsDueMs = nextTickMs(this.#clock, statisticsPeriodMs);
    this.#mustTend = true;
    this.#garbage.everySecond();
    this.#secondsSinceShrink++;
    publishHeap(this.#stats);
    const lanes = this.shard.queue.lanes.flatMap(({ requests, replies }) => [requests.buffer, replies.buffer]);
    this.#stats.set(Counter.ringBytes, residentBytesOf([...lanes, ...this.#logs().map(({ handle }) => handle.ring)]));
    this.#stats.set(Counter.busyPercent, this.#busyShare.measure(this.#clock.uptimeMs()));
    // Node notes in one turn what the garbage collector did, and tells in the next.
    for (let turns = 0; turns < 2; turns++) await new Promise((resolve) => { setImmediate(resolve); });
  }

  /**
   * A ring takes as many pages as were ever in flight at once, which after a large value or a stalled disk is all of them. So whoever writes a ring
   * gives them back now and then. Doors do that for their requests (server/client-memory.ts).
   */
  #shrinkRings(): void {
    this.#secondsSinceShrink = 0;
    for (const { replies } of this.shard.queue.lanes) replies.shrink();
    for (const log of this.#logs()) log.shrink();
  }

  /** Returns the shard's effect log, and its log for replicas if it has one. */
  #logs(): EffectLog[] {
    const { log } = this.#taps.stream;
    return log === undefined ? [this.#effectLog] : [this.#effectLog, log];
  }

  /** Shared memory is freed only when each thread that has seen it has collected its garbage. */
  #takeBig(door: number): BigRequest {
    const big = this.#takeMessage(door) as BigRequest;
    noteGarbage(big.index.byteLength + big.bytes.length);
    return big;
  }

  /** The message was posted before the record was published, so at most its delivery is awaited. */
  #takeMessage(door: number): unknown {
    for (let waitedMs = 0; waitedMs < 60_000; waitedMs += messageWaitMs) {
      const received = receiveMessageOnPort(this.#task.ports[door]!);
      if (received !== undefined) return received.message;
      Atomics.wait(sleepWord, 0, 0, messageWaitMs);
    }
    assert(false, 'a message is posted before the record that announces it');
  }
}

const sleepWord = new Int32Array(new SharedArrayBuffer(4));
