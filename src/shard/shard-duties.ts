/** What a worker does for one shard: it executes what doors leave to it, and does the shard's background work. */
import type { Clock } from '../base/clock.ts';
import type { Step } from '../base/step.ts';
import type { ShardLocks } from '../channel/shard-locks.ts';
import { flagsOf } from '../commands/table/table.ts';
import { changeMark } from '../keyspace/change-mark.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { Background, type Job } from './background.ts';
import type { CompactionParts } from './compaction.ts';
import { IndexUpkeep } from './index-upkeep.ts';
import { Runner } from './runner.ts';
import { nowIf, ShardJobs } from './shard-jobs.ts';
import type { AttachedShards } from './shard-memory.ts';
import { type NumberedOrder, ShardOrders } from './shard-orders.ts';
import type { Shard } from './shard.ts';
import { Taps } from './taps.ts';
import type { ThreadShards } from './thread-shards.ts';
import { TimedStep } from './timed-step.ts';

export interface DutiesParts {
  /** The worker's number. */
  readonly worker: number;
  readonly attached: AttachedShards;
  readonly shards: ThreadShards;
  /** The worker executes on other shards too, in multi-shard batches. */
  readonly shardAt: (index: number) => Shard;
  readonly clock: Clock;
  readonly compactionRest: CompactionParts['rest'];
  /** Sends the main thread an answer or a report. */
  readonly post: (message: unknown) => void;
}

/** Indexes are kept up for so long before each turn of searches, which may wait for that. */
const indexingMs = 0.8;

export class ShardDuties {
  readonly index: number;
  readonly taps: Taps;
  readonly indexes: IndexUpkeep;
  /** Whether libraries that keep state have run here. They stay in this thread. */
  keepsLibraries = false;
  readonly #parts: DutiesParts;
  readonly #shard: Shard;
  readonly #keyspace: Keyspace;
  readonly #locks: ShardLocks;
  readonly #orders: ShardOrders;
  readonly #runner: Runner;
  readonly #jobs: ShardJobs;
  readonly #background: Background;
  readonly #indexingStep: TimedStep;

  constructor(index: number, parts: DutiesParts) {
    const { attached, shards, shardAt, clock, compactionRest, post } = parts;
    const { control, keyspaces } = attached;
    const [shard, keyspace] = [shardAt(index), keyspaces[index]!];
    const [stats, effectLog] = [attached.stats[index]!, attached.effectLogs[index]!];
    const taps = new Taps(shards.taps, index, control, shards.streams[index]!);
    const indexing: Job = {
      restMs: () => nowIf(this.#hasIndexWork()),
      run: (step) => this.#stepIndexes(step),
      isAwaited: () => this.indexes.isAwaited,
    };
    const context = { keyspaces, own: index, stats, control, random: shards.random, flagsOf };
    this.index = index;
    this.taps = taps;
    this.indexes = new IndexUpkeep({ keyspace, control, clock, stats }, shard.queue);
    this.#parts = parts;
    this.#shard = shard;
    this.#keyspace = keyspace;
    this.#locks = control.locks;
    this.#orders = new ShardOrders(keyspace, effectLog, taps, context, { clock, room: shard.memory.room });
    this.#runner = new Runner({ control, deferred: shards.deferred, shardAt });
    this.#indexingStep = new TimedStep(control.locks, clock);
    this.#jobs = new ShardJobs({
      shard,
      control,
      clock,
      stats,
      effectLog,
      taps,
      indexing,
      compactionRest,
      onSlowCycle: post,
    });
    this.#background = new Background(
      { index, enter: () => shard.takeOver(), leave: () => this.#leave(), release: () => this.#runner.release(index) },
      this.#jobs.all,
      control,
      clock,
    );
  }

  /** Whether the worker keeps the shard between steps. An indexer does while it has work. */
  get isKept(): boolean {
    return this.#hasState() || this.#hasIndexWork();
  }

  /** Whether a step may find something to do. */
  hasWork(): boolean {
    return this.#hasCommands() || this.#isQueueUnattended() || this.#background.hasWork;
  }

  /** Executes what is the worker's, and does a step of background work. Returns the time until there is more. */
  step(): number {
    if (this.#isQueueUnattended()) this.#runner.tryRun(this.index);
    const hasMore = this.#hasCommands() && this.#executeCommands();
    this.#parts.shards.deferred.flush();
    const restMs = this.#background.step();
    return hasMore ? 0 : restMs;
  }

  executeOrder(order: NumberedOrder): void {
    const { shards, attached, post } = this.#parts;
    const answer = { ...this.#orders.execute(order), shard: this.index };
    shards.deferred.write(attached.effectLogs[this.index]!);
    shards.deferred.call(() => post(answer));
  }

  /** Called ten times a second. */
  tick(): void {
    this.#jobs.tick();
    this.#background.askAll();
  }

  untilExpiryMs(): number {
    return this.#jobs.untilExpiryMs();
  }

  purge(): void {
    this.#jobs.purge();
  }

  get isPurging(): boolean {
    return this.#jobs.isPurging;
  }

  everySecond(): void {
    this.#jobs.everySecond();
  }

  /** Whether no other worker could go on with the shard. */
  #hasState(): boolean {
    if (this.indexes.hasState || this.keepsLibraries || this.#orders.isLoading) return true;
    return this.taps.areOpen || this.#shard.isMidway || this.#locks.longCount(this.index, false) > 0;
  }

  #isQueueUnattended(): boolean {
    return !this.#shard.queue.isEmpty && this.#locks.isWorkersTurn(this.index, true);
  }

  /** Whether the worker has to take the lock as a slow holder. Doors then queue their commands. */
  #hasCommands(): boolean {
    const locks = this.#locks;
    if (locks.isWorkersTurn(this.index, false) || locks.longCount(this.index, false) > 0) return true;
    if (this.#background.isOverdue && locks.isSlow(this.index)) return true;
    return this.#keyspace.waits.hasReady || this.indexes.hasQuestions;
  }

  /** Returns whether long commands or searches are left. */
  #executeCommands(): boolean {
    const { clock } = this.#parts;
    const fromMs = clock.uptimeMs();
    if (!this.#runner.acquire(this.index, this.indexes.hasQuestions || this.#background.isOverdue)) return false;
    const commandsMs = clock.uptimeMs() - fromMs;
    if (this.indexes.hasQuestions) {
      this.#stepIndexes(this.#indexingStep.begin(this.index, clock.uptimeMs() + indexingMs, false));
    }
    this.#background.afterCommands(fromMs, commandsMs, this.#runner.isNextForWorker(this.index));
    this.#leave();
    const hasLongCommands = this.#shard.long.goOn();
    this.#runner.release(this.index);
    return hasLongCommands || this.indexes.hasQuestions;
  }

  #leave(): void {
    const { memory } = this.#shard;
    memory.makeAllCold(this.#keyspace);
    this.#keyspace.unlinked.settleGrowth();
    // Those who wait have to know of keys whose time was over, or that were evicted.
    this.#shard.serveWaiters();
    memory.limits.report(this.#keyspace);
  }

  #hasIndexWork(): boolean {
    return (
      this.indexes.hasWork && (this.#locks.owners.indexerOf(this.index) === this.#parts.worker || this.#hasState())
    );
  }

  #stepIndexes(step: Step): boolean {
    const { loans } = this.#shard.memory;
    changeMark.isSet = false;
    const outer = loans.begin(true);
    try {
      return this.indexes.step(step);
    } finally {
      loans.end(outer);
    }
  }
}
