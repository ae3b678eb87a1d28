/**
 * What a shard's thread does from start to end: attaches to the shared memory it is given, loads
 * its log, then drains its ring, expires keys in between, and sleeps when there is nothing to do.
 *
 * The loop gives the thread's event loop some turns now and then, for the garbage collector's
 * statistics; nothing else of it is used.
 */
import { receiveMessageOnPort, type MessagePort } from 'node:worker_threads';
import { assert } from '../base/assert.ts';
import { BusyShare } from '../base/busy-share.ts';
import { Clock } from '../base/clock.ts';
import { LargeGarbage, noteGarbage } from '../base/large-garbage.ts';
import { Random } from '../base/random.ts';
import { isForLong, settleAfterMs, settleYoungObjects } from '../base/settle-young-objects.ts';
import { Control, Setting } from '../channel/control.ts';
import { EffectLog, type EffectLogHandle } from '../effects/effect-log.ts';
import { EffectWriter } from '../effects/effect-writer.ts';
import type { LogControl } from '../effects/log-control.ts';
import { watchGarbageCollection } from '../channel/gc-watch.ts';
import { type BigRequest, requestWord } from '../channel/records.ts';
import { Ring } from '../channel/ring.ts';
import { Counter, ShardStats } from '../channel/shard-stats.ts';
import { flagsOf, renameForClients, rows } from '../commands/table/table.ts';
import { Keyspace } from '../keyspace/keyspace.ts';
import { Arena } from '../memory/arena.ts';
import { PageReturn } from '../memory/page-return.ts';
import type { WasmMemory } from '../memory/wasm-memory.ts';
import { KeyHash } from '../structures/key-hash.ts';
import type { BegunRun } from './begun-run.ts';
import { ExpiryCycle } from './expiry-cycle.ts';
import type { ShardRings } from './held-shards.ts';
import { awaitedLease, leavesToDoor } from './next-record.ts';
import { Rehearsal } from './rehearsal.ts';
import { type NumberedOrder, ShardOrders } from './shard-orders.ts';
import { type AsideMemory, RunsAside } from './runs-aside.ts';
import { Shard } from './shard.ts';
import { type ColdPlaces, sharedCold, tellOfUnreadable } from './shared-cold.ts';
import { sharedLimits } from './shared-limits.ts';
import { slowCommand } from './command-reports.ts';
import { Taps } from './taps.ts';

/** Everything a shard's thread needs; plain data and shared memory. */
export interface ShardTask {
  readonly index: number;
  readonly shardCount: number;
  readonly databaseCount: number;
  /** What rename-command calls commands, which holds in scripts, too. */
  readonly commandNames: ReadonlyMap<string, string>;
  readonly hashSeeds: readonly [number, number];
  readonly randomSeed: number;
  readonly control: SharedArrayBuffer;
  /** The rings of all shards, in order. */
  readonly rings: readonly { readonly requests: SharedArrayBuffer; readonly replies: SharedArrayBuffer }[];
  /** The arenas of all shards, in order. */
  readonly arenas: readonly WasmMemory[];
  readonly effectLogs: readonly EffectLogHandle[];
  readonly stats: SharedArrayBuffer;
  /** Where the runs of each shard lie that are set aside, in order. */
  readonly asides: readonly AsideMemory[];
  /** Where values lie that are not in memory; absent where all are. */
  readonly cold: ColdPlaces | undefined;
  readonly port: MessagePort;
}

/** A turn of active expiry that took longer than the latency monitor's threshold. */
export interface SlowCycle {
  readonly kind: 'cycle';
  readonly atMs: number;
  readonly us: number;
}

const idleSleepMs = 100;
/**
 * While clients send commands, the thread sleeps so long after each walk through keys for a snapshot: otherwise it and the thread of
 * the snapshot take the processors from the front door. The latter wakes it earlier if it has nothing to do.
 */
const pauseMs = 1;
/** The time after a command in which more are expected. */
const recentMs = 10;
const statisticsPeriodMs = 1000;
const messageWaitMs = 10;
/** The time from a thread's start to its rehearsal. A node that runs for a moment only does without, and so does the server of a test. */
const rehearseAfterMs = 3000;
/** The shortest time for which a shard frees what is unlinked before it looks at its ring again. */
const freeingMs = 0.2;
/** The clock is read once for so many blocks freed. */
const blocksPerReading = 256;

export class ShardThread {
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
  readonly #pageReturn: PageReturn;
  readonly #rings: ShardRings;
  #statisticsDueMs = 0;
  readonly #logControl: LogControl;
  #settleAtMs = this.#clock.uptimeMs() + settleAfterMs;
  #rehearseAtMs = isForLong ? this.#clock.uptimeMs() + rehearseAfterMs : Infinity;
  #rehearsal: Rehearsal | undefined;
  /** The place in the ring at the last pause, and when commands were last seen to have come behind it. */
  #seenPosition = 0;
  #commandsMs = 0;
  /** Whether the thread has just slept until its time ran out. */
  #isIdle = false;

  constructor(task: ShardTask) {
    this.#task = task;
    renameForClients(task.commandNames);
    this.#control = new Control(task.control, task.shardCount);
    this.#stats = new ShardStats(task.stats, rows.length, task.databaseCount);
    const hash = new KeyHash(...task.hashSeeds);
    const limits = sharedLimits(this.#control);
    const keyspaces = task.arenas.map((memory, shard) =>
      new Keyspace(Arena.attach(memory), hash, { shard, shardCount: task.shardCount, databaseCount: task.databaseCount }, limits, sharedCold(task.cold, shard, this.#control, this.#clock)));
    tellOfUnreadable(keyspaces, (line) => task.port.postMessage(line));
    this.keyspace = keyspaces[task.index]!;
    this.#pageReturn = new PageReturn(this.keyspace.arena);
    const logs = task.effectLogs.map((handle) => EffectLog.attach(handle));
    this.#logControl = logs[task.index]!.control;
    const random = new Random(task.randomSeed);
    this.#taps = new Taps(keyspaces, task.index, logs[task.index]!, this.#control);
    this.#orders = new ShardOrders(this.keyspace, logs[task.index]!, this.#taps, {
      keyspaces, own: task.index, stats: this.#stats, control: this.#control, random, flagsOf,
    }, this.#clock);
    const rings = task.rings.map(({ requests, replies }, shard) => ({
      requests: new Ring(requests, 'consumer'), replies: new Ring(replies, 'producer'), aside: new RunsAside(task.asides[shard]!, this.#control),
    }));
    this.#rings = rings[task.index]!;
    this.shard = new Shard({
      index: task.index,
      control: this.#control,
      ...this.#rings,
      rings,
      keyspaces,
      effectWriters: logs.map((log) => new EffectWriter(log)),
      taps: this.#taps,
      stream: this.#taps.stream,
      stats: this.#stats,
      hotKeys: this.#control.hotKeysOf(task.index),
      clock: this.#clock,
      random,
      takeBig: () => this.#takeBig(),
      takeBegun: () => this.#takeMessage() as BegunRun,
      onOrder: () => task.port.postMessage(this.#orders.execute(this.#takeMessage() as NumberedOrder)),
      onSlow: (call, us) => task.port.postMessage(slowCommand(call, us)),
      onLarge: (command) => task.port.postMessage(command),
      onDefect: (defect) => task.port.postMessage(defect),
      askDoor: (question) => task.port.postMessage(question),
      onLog: (line) => task.port.postMessage(line),
    });
    this.#expiry = new ExpiryCycle(this.shard.call, this.keyspace, this.#control, this.#stats, this.#clock);
  }

  /** Serves until the node stops. */
  async run(): Promise<void> {
    watchGarbageCollection(this.#stats);
    // The door may have served clients on the shard before it had a thread.
    this.shard.takeOver();
    while (!this.#control.stopping || !this.shard.isDone) {
      const fromMs = this.#clock.now();
      const worked = !leavesToDoor(this.#task.index, this.#rings, this.#control, this.#isIdle) && this.shard.drain();
      this.#isIdle = false;
      if (this.#expiry.isDue) this.#expire();
      if (this.#clock.uptimeMs() >= this.#statisticsDueMs) await this.#publishStatistics();
      const evicted = this.shard.evict();
      // Those who wait have to know of keys whose time was over, or that were evicted.
      this.shard.serveWaiters();
      const walked = this.#taps.step(this.#clock, fromMs);
      const returned = this.#pageReturn.step(fromMs);
      const tidied = this.keyspace.cold !== undefined && this.shard.tidy();
      const hasToFree = this.keyspace.unlinked.hasAny;
      if (hasToFree) this.#freeUnlinked(fromMs);
      const hasLong = this.shard.goOn();
      const hasMore = hasLong || hasToFree || evicted || walked || returned || tidied || this.#rings.aside.hasReady;
      const awaited = awaitedLease(this.#rings, this.#control);
      if (awaited >= 0) this.#sleepBeforeLease(awaited, hasMore);
      else if (!worked && !hasMore) this.#rest();
      else if (this.#taps.isSaving && !hasToFree) this.#pause(fromMs);
    }
  }

  /** Sleeps for a moment if clients are sending commands. The front door may execute them meanwhile. */
  #pause(nowMs: number): void {
    const { position } = this.#rings.requests;
    if (position !== this.#seenPosition) this.#commandsMs = nowMs;
    this.#seenPosition = position;
    if (nowMs - this.#commandsMs < recentMs) this.#sleep(pauseMs);
  }

  /** When there is nothing to do once the start is over, young objects are settled, and later writes beside snapshots are rehearsed. */
  #rest(): void {
    const now = this.#clock.uptimeMs();
    if (now >= this.#settleAtMs) {
      this.#settleAtMs = Infinity;
      settleYoungObjects();
    } else if (now < this.#rehearseAtMs) {
      this.#sleep();
    } else {
      this.#rehearsal ??= new Rehearsal(this.#control, this.#logControl, this.#clock);
      if (this.#rehearsal.step()) return;
      this.#rehearsal = undefined;
      this.#rehearseAtMs = Infinity;
      this.#settleAtMs = now;
    }
  }

  /** The door may have borrowed the shard in the meantime. */
  #sleep(timeoutMs = idleSleepMs): void {
    const { index } = this.#task;
    const hasWork = (): boolean => (this.#control.isReserved(index) ? this.shard.hasReadyAside : this.shard.hasWork);
    this.#isIdle = this.#control.shardSleep(index, timeoutMs, hasWork);
    this.shard.takeOver();
  }

  /** `index` is that of the lease's record. */
  #sleepBeforeLease(index: number, hasMore: boolean): void {
    const narrow = this.#rings.requests.i32[index + requestWord.narrow]!;
    this.#isIdle = this.#control.shardSleepBeforeLease(this.#task.index, idleSleepMs, hasMore || this.#control.stopping, narrow);
    this.shard.takeOver();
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
      this.#task.port.postMessage(slow);
    }
    this.shard.publishEffects();
  }

  async #publishStatistics(): Promise<void> {
    this.#clock.synchronise();
    this.#statisticsDueMs = this.#clock.uptimeMs() + statisticsPeriodMs;
    this.#garbage.everySecond();
    this.#stats.set(Counter.heapUsedBytes, process.memoryUsage().heapUsed);
    this.#stats.set(Counter.busyPercent, this.#busyShare.measure(this.#clock.uptimeMs()));
    // Node notes in one turn what the garbage collector did, and tells in the next.
    for (let turns = 0; turns < 2; turns++) await new Promise((resolve) => { setImmediate(resolve); });
  }

  /** Shared memory is freed only when each thread that has seen it has collected its garbage. */
  #takeBig(): BigRequest {
    const big = this.#takeMessage() as BigRequest;
    noteGarbage(big.index.byteLength + big.bytes.length);
    return big;
  }

  /** The message was posted before the record was published, so at most its delivery is awaited. */
  #takeMessage(): unknown {
    for (let waitedMs = 0; waitedMs < 60_000; waitedMs += messageWaitMs) {
      const received = receiveMessageOnPort(this.#task.port);
      if (received !== undefined) return received.message;
      Atomics.wait(sleepWord, 0, 0, messageWaitMs);
    }
    assert(false, 'a message is posted before the record that announces it');
  }
}

const sleepWord = new Int32Array(new SharedArrayBuffer(4));
