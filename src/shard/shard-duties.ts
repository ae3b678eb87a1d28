/** What a worker does for one shard: it executes what doors leave to it, and in between expires keys, frees memory and sees to snapshots. */
import type { Clock } from '../base/clock.ts';
import { residentBytesOf, ringShrinkSeconds } from '../base/system-memory.ts';
import { type Control, Setting } from '../channel/control.ts';
import { Counter, type ShardStats } from '../channel/shard-stats.ts';
import { flagsOf } from '../commands/table/table.ts';
import type { EffectLog } from '../effects/effect-log.ts';
import { ColdUpkeep } from '../eviction/cold-upkeep.ts';
import { End } from '../eviction/freeing.ts';
import { IdleCompression } from '../eviction/idle-compression.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { PageReturn } from '../memory/page-return.ts';
import { Compaction, type CompactionParts } from './compaction.ts';
import { ExpiryCycle } from './expiry-cycle.ts';
import { IndexUpkeep } from './index-upkeep.ts';
import { Runner } from './runner.ts';
import type { AttachedShards } from './shard-memory.ts';
import { type NumberedOrder, ShardOrders } from './shard-orders.ts';
import type { Shard } from './shard.ts';
import { Taps } from './taps.ts';
import type { ThreadShards } from './thread-shards.ts';
import type { WalkPause } from './walk-pause.ts';

/** A turn of active expiry that took longer than the latency monitor's threshold. */
export interface SlowCycle {
  readonly kind: 'cycle';
  readonly atMs: number;
  readonly us: number;
}

export interface DutiesParts {
  /** The worker's number. */
  readonly worker: number;
  readonly attached: AttachedShards;
  readonly shards: ThreadShards;
  /** The worker executes on other shards too, in multi-shard batches. */
  readonly shardAt: (index: number) => Shard;
  readonly clock: Clock;
  readonly walkPause: WalkPause;
  readonly compactionRest: CompactionParts['rest'];
  /** Sends the main thread an answer or a report. */
  readonly post: (message: unknown) => void;
}

/** The time after a command in which more are expected. */
const recentMs = 10;
/** The shortest time for which a shard frees what is unlinked before it looks at its queue again. */
const freeingMs = 0.2;
/** The clock is read once for so many blocks freed. */
const blocksPerReading = 256;
/** A worker expires keys once nobody has for so long. That is less than its period, and more than that of a busy door (door-upkeep.ts). */
const expiryRestMs = 75;
/** The pause after shards were too busy to free memory in them. */
const blockedRestMs = 2;
const usualRingBytes = 1024 * 1024;

export class ShardDuties {
  readonly index: number;
  readonly taps: Taps;
  readonly indexes: IndexUpkeep;
  /** Whether work is left from the last step, or it is time for the worker to look at everything. */
  mustTend = true;
  /** Whether libraries that keep state have run here. They stay in this thread. */
  keepsLibraries = false;
  readonly #parts: DutiesParts;
  readonly #shard: Shard;
  readonly #keyspace: Keyspace;
  readonly #control: Control;
  readonly #clock: Clock;
  readonly #stats: ShardStats;
  readonly #expiry: ExpiryCycle;
  readonly #orders: ShardOrders;
  readonly #pageReturn: PageReturn;
  readonly #compaction: Compaction;
  readonly #compression: IdleCompression;
  readonly #runner: Runner;
  #mustCompact = false;
  #mustProbeDisk = false;
  #secondsSinceShrink = 0;
  /** The number of the shard's commands at the last walk, and when that was last seen to have grown. */
  #seenCommands = 0;
  #commandsMs = 0;

  constructor(index: number, parts: DutiesParts) {
    const { attached: { control, keyspaces, stats, effectLogs }, shards, shardAt, clock } = parts;
    const keyspace = keyspaces[index]!;
    this.index = index;
    this.#parts = parts;
    this.#shard = shardAt(index);
    this.#keyspace = keyspace;
    this.#control = control;
    this.#clock = clock;
    this.#stats = stats[index]!;
    this.#pageReturn = new PageReturn(keyspace.arena);
    this.#compaction = new Compaction(keyspace, { keyspaces, control, stats: this.#stats, clock, rest: parts.compactionRest });
    this.indexes = new IndexUpkeep({ keyspace, control, clock }, this.#shard.queue);
    this.taps = new Taps(shards.taps, index, control, shards.streams[index]!);
    this.#orders = new ShardOrders(keyspace, effectLogs[index]!, this.taps, { keyspaces, own: index, stats: this.#stats, control, random: shards.random, flagsOf }, clock);
    this.#compression = new IdleCompression(keyspace, control, clock);
    this.#runner = new Runner({ control, deferred: shards.deferred, shardAt, own: index });
    this.#expiry = new ExpiryCycle(this.#shard.call, keyspace, control, this.#stats, clock);
  }

  /** Whether the worker keeps the shard between steps. An indexer does while it has work, or another would be woken for the lock that it waits for. */
  get isKept(): boolean {
    return this.#hasState() || this.#hasIndexWork();
  }

  /** Whether no other worker could go on with the shard. */
  #hasState(): boolean {
    if (this.indexes.hasState) return true;
    return this.keepsLibraries || this.#orders.isLoading || this.taps.areOpen || this.#shard.isMidway || this.#control.locks.longCount(this.index, false) > 0;
  }

  /** Whether a step may find something to do. */
  hasWork(): boolean {
    return this.#needsLock() || this.#shard.memory.hasWork();
  }

  #needsLock(): boolean {
    return this.#control.locks.isWorkersTurn(this.index, !this.#shard.queue.isEmpty) || this.#hasChores() || this.#expiry.isDue(expiryRestMs);
  }

  /** Executes what is queued, and does a step of the other work. Returns after how many milliseconds there is more of that. */
  step(): number {
    const restMs = this.#stepUnderLock();
    const end = this.#shard.memory.freeAsWorker();
    return Math.min(restMs, end === End.timedOut ? 0 : end === End.blocked ? blockedRestMs : Infinity);
  }

  #stepUnderLock(): number {
    const fromMs = this.#clock.now();
    if (!this.#needsLock()) return this.#restMs();
    if (!this.#runner.acquire(this.index)) return Infinity;
    const hasToExpire = this.#expiry.isDue(expiryRestMs) && !this.#expire(fromMs);
    this.mustTend = this.#tend(fromMs) || hasToExpire;
    this.#runner.release(this.index);
    return this.mustTend ? 0 : this.#restMs();
  }

  executeOrder(order: NumberedOrder): void {
    const { shards, attached, post } = this.#parts;
    const answer = { ...this.#orders.execute(order), shard: this.index };
    shards.deferred.write(attached.effectLogs[this.index]!);
    shards.deferred.call(() => post(answer));
  }

  /** Called ten times a second. */
  tick(): void {
    this.#mustCompact = this.#compaction.isNeeded;
  }

  /** A shard without memory to give back is looked at only when its rings are due. */
  everySecond(): void {
    if ((this.#keyspace.cold?.errno ?? 0) !== 0) this.mustTend = this.#mustProbeDisk = true;
    const hasSpareMemory = this.#keyspace.arena.heldFreePages > 0 || this.#stats.get(Counter.ringBytes) > usualRingBytes;
    if (++this.#secondsSinceShrink < ringShrinkSeconds && !hasSpareMemory && !this.#control.locks.owners.isSettled) return;
    const rings = this.#shard.queue.lanes.filter(({ replies }) => !replies.isUnused).flatMap(({ requests, replies }) => [requests.memory, replies.memory]);
    this.mustTend = true;
    this.#stats.set(Counter.ringBytes, residentBytesOf([...rings, ...this.#logs().map(({ ring }) => ring)]));
  }

  /** Whether `#tend` may find something to do. Doors leave their parts to a worker that has the lock, so it does not take that for nothing. */
  #hasChores(): boolean {
    const { unlinked, waits, cold } = this.#keyspace;
    const { locks } = this.#control;
    if (this.#compression.isDue || (cold !== undefined && cold.fileBytes > cold.aliveBytes)) return true;
    if (this.#shard.memory.limits.areListsBehind(this.#keyspace)) return true;
    return this.mustTend || this.#walkRestMs() === 0 || unlinked.hasAny || waits.hasReady ||
      this.#hasIndexWork() || locks.longCount(this.index, false) > 0 || this.#isCompactionDue();
  }

  #restMs(): number {
    return Math.min(this.#compaction.restMs, this.#walkRestMs());
  }

  #walkRestMs(): number {
    return this.taps.mayStep ? this.#parts.walkPause.restMs : Infinity;
  }

  #isCompactionDue(): boolean {
    return this.#mustCompact || this.#compaction.restMs === 0;
  }

  #hasIndexWork(): boolean {
    return this.indexes.hasWork && (this.#control.locks.owners.indexerOf(this.index) === this.#parts.worker || this.#hasState());
  }

  /** Does a step of all that is the worker's beside commands, after those that began at `fromMs`. Returns whether there is more. */
  #tend(fromMs: number): boolean {
    const shard = this.#shard;
    if (this.#secondsSinceShrink >= ringShrinkSeconds) this.#shrinkRings();
    const indexed = this.#hasIndexWork() && this.#stepIndexes();
    const { candidates } = this.#keyspace;
    shard.memory.makeAllCold(this.#keyspace);
    candidates.walkOn();
    // Those who wait have to know of keys whose time was over, or that were evicted.
    shard.serveWaiters();
    const hasSaved = this.#walkRestMs() === 0 && this.taps.step(this.#clock, fromMs);
    if (hasSaved && this.#hasRecentCommands(fromMs)) this.#parts.walkPause.begin(this.taps);
    if (this.#isCompactionDue()) this.#compaction.step();
    this.#mustCompact = false;
    const returned = this.#pageReturn.step(fromMs);
    const compressed = this.#compression.step();
    if (this.#mustProbeDisk) this.#keyspace.cold!.probe();
    this.#mustProbeDisk = false;
    const tidied = this.#keyspace.cold !== undefined && new ColdUpkeep(this.#keyspace).tidy();
    const hasToFree = this.#keyspace.unlinked.hasAny;
    if (hasToFree) this.#freeUnlinked(fromMs);
    shard.memory.limits.report(this.#keyspace);
    return shard.long.goOn() || hasToFree || candidates.isIncomplete || returned || compressed || tidied || indexed;
  }

  #stepIndexes(): boolean {
    const { loans } = this.#shard.memory;
    loans.begin([this.#keyspace]);
    try {
      return this.indexes.step();
    } finally {
      loans.end([this.#keyspace], false);
    }
  }

  #hasRecentCommands(nowMs: number): boolean {
    const commands = this.#stats.executedCount + this.#stats.get(Counter.batches);
    if (commands !== this.#seenCommands) this.#commandsMs = nowMs;
    this.#seenCommands = commands;
    return nowMs - this.#commandsMs < recentMs;
  }

  /** Frees for as long as the batch took that began at `fromMs`, so that freeing keeps up with whoever fills and deletes. */
  #freeUnlinked(fromMs: number): void {
    const { unlinked } = this.#keyspace;
    const startMs = this.#clock.now();
    const deadlineMs = startMs + Math.max(freeingMs, startMs - fromMs);
    do unlinked.freeSome(blocksPerReading);
    while (unlinked.hasAny && this.#clock.now() < deadlineMs);
  }

  /**
   * Takes a millisecond for each unit of active-expire-effort, or twice as long as the commands since `fromMs`, so that it keeps up with any
   * writer. Returns false if keys are left that are due.
   */
  #expire(fromMs: number): boolean {
    const atMs = this.#clock.now();
    const isDone = this.#expiry.run(Math.max(this.#control.settings[Setting.activeExpireEffort]!, 2 * (atMs - fromMs)));
    if (!isDone) this.#stats.add(Counter.expiredTimeCapReached, 1);
    const tookMs = this.#clock.now() - atMs;
    const thresholdMs = this.#control.settings[Setting.latencyThresholdMs]!;
    if (thresholdMs > 0 && tookMs >= thresholdMs) this.#parts.post({ kind: 'cycle', atMs, us: tookMs * 1000 } satisfies SlowCycle);
    this.#shard.publishEffects();
    return isDone;
  }

  /**
   * A ring takes as many pages as were ever in flight at once, which after a large value or a stalled disk is all of them. So whoever writes a ring
   * gives them back now and then. Doors do that for their requests (server/doors/client-memory.ts).
   */
  #shrinkRings(): void {
    this.#secondsSinceShrink = 0;
    for (const { replies } of this.#shard.queue.lanes) replies.shrink();
    for (const log of this.#logs()) log.shrink();
  }

  /** Returns the shard's effect log, and its log for replicas if it has one. */
  #logs(): EffectLog[] {
    return [this.#parts.attached.effectLogs[this.index]!, this.taps.stream.log].filter((log) => log !== undefined);
  }
}
