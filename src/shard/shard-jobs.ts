/** The background work of one shard, as jobs for background.ts. */
import type { Clock } from '../base/clock.ts';
import type { Step } from '../base/step.ts';
import { memoryReturn, residentBytesOf, ringShrinkSeconds } from '../base/system-memory.ts';
import { type Control, Setting } from '../channel/control.ts';
import { Counter, type ShardStats } from '../channel/shard-stats.ts';
import type { EffectLog } from '../effects/effect-log.ts';
import { ColdUpkeep } from '../eviction/cold-upkeep.ts';
import { End } from '../eviction/freeing.ts';
import { IdleCompression } from '../eviction/idle-compression.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { PageReturn } from '../memory/page-return.ts';
import type { Job } from './background.ts';
import { Compaction, type CompactionParts } from './compaction.ts';
import { ExpiryCycle } from './expiry-cycle.ts';
import type { Shard } from './shard.ts';
import { SlotDrop } from './slot-drop.ts';
import type { Taps } from './taps.ts';

/** A step of active expiry that took longer than the latency monitor's threshold. */
export interface SlowCycle {
  readonly kind: 'cycle';
  readonly atMs: number;
  readonly us: number;
}

export interface JobParts {
  readonly shard: Shard;
  readonly control: Control;
  readonly clock: Clock;
  readonly stats: ShardStats;
  readonly effectLog: EffectLog;
  readonly taps: Taps;
  /** The job that the worker has for the shard's indexes. */
  readonly indexing: Job;
  readonly compactionRest: CompactionParts['rest'];
  readonly onSlowCycle: (cycle: SlowCycle) => void;
}

const blocksPerPiece = 256;
const keysPerPiece = 32;
/** A worker expires keys once nobody has for so long: less than its period, and more than a door's (door-upkeep.ts). */
const expiryRestMs = 75;
/** A step of expiry may have to wait for a log that has less room. */
const expiryEffectBytes = 256 * 1024;
/** The pause after a worker has freed all memory that it could. */
const evictionRestMs = 2;
const usualRingBytes = 1024 * 1024;

export class ShardJobs {
  readonly all: readonly Job[];
  readonly #parts: JobParts;
  readonly #shard: Shard;
  readonly #keyspace: Keyspace;
  readonly #expiry: ExpiryCycle;
  readonly #compaction: Compaction;
  readonly #pageReturn: PageReturn;
  #mustCompact = false;
  #mustProbeDisk = false;
  #mustTidyFiles = false;
  #mustReturnMemory = true;
  #secondsSinceShrink = 0;
  #isPurging = false;
  #evictionDueMs = -Infinity;

  constructor(parts: JobParts) {
    const { shard, control, clock, stats, taps } = parts;
    const { keyspaces, memory } = shard;
    const keyspace = keyspaces[shard.index]!;
    this.#parts = parts;
    this.#shard = shard;
    this.#keyspace = keyspace;
    this.#expiry = new ExpiryCycle(shard.call, keyspace, control, stats, clock);
    this.#compaction = new Compaction(keyspace, { keyspaces, control, stats, clock, rest: parts.compactionRest });
    this.#pageReturn = new PageReturn(keyspace.arena);
    const compression = new IdleCompression(keyspace, control, clock, () => {
      this.#pageReturn.planAll();
      this.#mustReturnMemory = true;
    });
    const hasValuesOnDisk = (): boolean => (keyspace.cold?.valueCount ?? 0) > 0;
    const drop = new SlotDrop(shard.call, keyspace);
    const mayBlock = (): boolean => !shard.hasRoomForEffects(expiryEffectBytes) || (taps.areOpen && hasValuesOnDisk());
    this.all = [
      {
        restMs: () => nowIf(this.#expiry.isDue(expiryRestMs)),
        run: (step) => this.#expire(step),
        stepMs: () => this.#expiry.stepMs,
        mayBlock,
      },
      {
        restMs: () => nowIf(drop.isDue(clock.now()) && !parts.effectLog.control.hasRefusal),
        run: (step) => this.#drop(drop, step),
        mayBlock,
      },
      { restMs: () => nowIf(taps.mayStep), run: (step) => this.#tap(taps, step), mayBlock: hasValuesOnDisk },
      { ...parts.indexing, mayBlock: hasValuesOnDisk },
      { restMs: () => nowIf(keyspace.unlinked.hasAny), run: (step) => this.#freeUnlinked(step) },
      { restMs: () => this.#untilEvictionMs(), run: () => this.#evict(), locksItself: true },
      {
        restMs: () => nowIf(keyspace.candidates.isIncomplete || memory.limits.areListsBehind(keyspace)),
        run: (step) => this.#listCandidates(step),
      },
      {
        restMs: () => (this.#mustCompact ? 0 : this.#compaction.restMs),
        run: (step) => this.#compact(step),
        stepMs: () => control.settings[Setting.defragStepUs]! / 1000,
        isAwaited: () => this.#compaction.isUrgent,
      },
      {
        restMs: () => nowIf(!taps.areOpen && !control.backgroundBudget.isBusy && compression.isDue),
        run: (step) => compression.step(step),
      },
      {
        restMs: () => nowIf(this.#mustTidyFiles || this.#mustProbeDisk),
        run: () => this.#tidyFiles(),
        mayBlock: () => this.#mustProbeDisk,
      },
      {
        restMs: () => nowIf(this.#mustReturnMemory || this.#mustReturnPagesNow()),
        run: () => this.#returnMemory(),
        isAwaited: () => this.#isPurging || this.#mustReturnPagesNow(),
      },
    ];
  }

  /** Looks for work that is costly to find. It is called ten times a second. */
  tick(): void {
    const { cold } = this.#keyspace;
    this.#mustCompact = this.#compaction.isNeeded;
    this.#mustTidyFiles = cold !== undefined && cold.fileBytes > cold.aliveBytes;
  }

  untilExpiryMs(): number {
    return this.#expiry.untilNextMs();
  }

  /** Has the shard's rings and all its free pages given back in its next steps. */
  purge(): void {
    this.#secondsSinceShrink = ringShrinkSeconds;
    this.#isPurging = this.#mustReturnMemory = true;
  }

  get isPurging(): boolean {
    return this.#isPurging;
  }

  /** A shard without memory to give back is looked at only when its rings are due. */
  everySecond(): void {
    const { control, stats } = this.#parts;
    this.#mustProbeDisk = (this.#keyspace.cold?.errno ?? 0) !== 0;
    const hasSpareMemory = this.#keyspace.arena.heldFreePages > 0 || stats.get(Counter.ringBytes) > usualRingBytes;
    if (++this.#secondsSinceShrink < ringShrinkSeconds && !hasSpareMemory && !control.locks.owners.isSettled) return;
    const lanes = this.#shard.queue.lanes.filter(({ replies }) => !replies.isUnused);
    const rings = lanes.flatMap(({ requests, replies }) => [requests.memory, replies.memory]);
    this.#mustReturnMemory = true;
    stats.set(Counter.ringBytes, residentBytesOf([...rings, ...this.#logs().map(({ ring }) => ring)]));
  }

  #expire(step: Step): boolean {
    const { clock, control, stats, onSlowCycle } = this.#parts;
    const atMs = clock.now();
    const isDone = this.#expiry.run(step);
    if (!isDone) stats.add(Counter.expiredTimeCapReached, 1);
    const tookMs = clock.now() - atMs;
    const thresholdMs = control.settings[Setting.latencyThresholdMs]!;
    if (thresholdMs > 0 && tookMs >= thresholdMs) onSlowCycle({ kind: 'cycle', atMs, us: tookMs * 1000 });
    this.#shard.publishEffects();
    return !isDone;
  }

  #drop(drop: SlotDrop, step: Step): boolean {
    const hasMore = drop.run(step, this.#parts.clock.now());
    this.#shard.publishEffects();
    return hasMore;
  }

  #freeUnlinked(step: Step): boolean {
    const { unlinked } = this.#keyspace;
    do unlinked.freeSome(blocksPerPiece);
    while (unlinked.hasAny && !step.isOver);
    return true;
  }

  #untilEvictionMs(): number {
    return this.#shard.memory.hasWork() ? Math.max(0, this.#evictionDueMs - this.#parts.clock.uptimeMs()) : Infinity;
  }

  /** It locks each shard for a few victims (shard-visits.ts). */
  #evict(): boolean {
    const end = this.#shard.memory.freeAsWorker();
    if (end !== End.timedOut) this.#evictionDueMs = this.#parts.clock.uptimeMs() + evictionRestMs;
    return true;
  }

  #listCandidates(step: Step): boolean {
    const { candidates } = this.#keyspace;
    this.#shard.memory.limits.report(this.#keyspace);
    do candidates.walkOn(keysPerPiece);
    while (candidates.isIncomplete && !step.isOver);
    return candidates.isIncomplete;
  }

  /** A step may expand megabytes for a moment, and other shards take their turns before the next job gets its own. */
  #tap(taps: Taps, step: Step): boolean {
    const hasMore = taps.step(step);
    if (this.#mustReturnPagesNow()) this.#returnMemory();
    return hasMore;
  }

  #compact(step: Step): boolean {
    this.#mustCompact = false;
    this.#compaction.step(step);
    return true;
  }

  #tidyFiles(): boolean {
    if (this.#mustProbeDisk) this.#keyspace.cold!.probe();
    this.#mustProbeDisk = false;
    return (this.#mustTidyFiles = new ColdUpkeep(this.#keyspace).tidy());
  }

  #mustReturnPagesNow(): boolean {
    return this.#compaction.isUrgent && this.#keyspace.arena.heldFreePages > 0 && memoryReturn() !== undefined;
  }

  #returnMemory(): boolean {
    if (this.#secondsSinceShrink >= ringShrinkSeconds) this.#shrinkRings();
    const isUrgent = this.#isPurging || this.#compaction.isUrgent;
    this.#mustReturnMemory = this.#pageReturn.step(this.#parts.clock.now(), isUrgent);
    this.#isPurging &&= this.#mustReturnMemory;
    return this.#mustReturnMemory;
  }

  /**
   * A ring takes as many pages as were ever in flight at once, which after a large value or a stalled disk is all of
   * them. So whoever writes a ring gives them back now and then. Doors do that for their requests
   * (server/doors/client-memory.ts).
   */
  #shrinkRings(): void {
    this.#secondsSinceShrink = 0;
    for (const { replies } of this.#shard.queue.lanes) replies.shrink();
    for (const log of this.#logs()) log.shrink();
  }

  /** Returns the shard's effect log, and its log for replicas if it has one. */
  #logs(): EffectLog[] {
    return [this.#parts.effectLog, this.#parts.taps.stream.log].filter((log) => log !== undefined);
  }
}

/** Returns the rest of a job that wants a step now or never. */
export function nowIf(hasWork: boolean): number {
  return hasWork ? 0 : Infinity;
}
