/**
 * Decides when a shard's memory is compacted, and how fast (`activedefrag`). A pass is one walk through all keys (keyspace/key-mover.ts). It
 * begins when enough memory lies free between blocks, and goes on in short steps, whose share of a worker's time rises with that amount.
 *
 * Blocks that do not move can keep slabs sparse. So what a pass has failed to gain does not count for a long while.
 *
 * Near the limit of the process (server/process-limit.ts) a pass begins sooner, also with `activedefrag no`, and once
 * memory is short it does not rest.
 */
import type { Clock } from '../base/clock.ts';
import type { Step } from '../base/step.ts';
import { type Control, Setting } from '../channel/control.ts';
import { Pressure } from '../channel/process-memory.ts';
import { Counter, type ShardStats } from '../channel/shard-stats.ts';
import { KeyMover } from '../keyspace/key-mover.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { Arena } from '../memory/arena.ts';
import { BlockMover } from '../memory/block-mover.ts';
import { rootWord } from '../memory/root-words.ts';

/** Float64 values in the arena's root words. */
const State = {
  /** What was fragmented when the pass began, the bytes of the slabs that it has freed, and the time of its steps. */
  foundBytes: 0,
  gainedBytes: 1,
  spentMs: 2,
  /** What the last pass has failed to gain, and the uptime until which that does not count. */
  stuckBytes: 3,
  stuckUntilMs: 4,
  end: 5,
} as const;
const stateWord = rootWord('compactionState', 2 * State.end);

/** A pass has failed if it gains less than this share of what it has found. */
const gainedShareMin = 0.25;
/** It is tried again after so many times its own duration, but no sooner than after `retryMsMin`. */
const retryFactor = 1000;
const retryMsMin = 30_000;
/** A full cache makes a few gaps again at once. So a pass that has gained less than this is followed by a pause, unless as much more comes free. */
const smallGainBytes = 512 * 1024;
const pauseMs = 3000;
/** A step that was preempted seems long. It counts as at most so much longer than planned. */
const overrunMsMax = 1;

/** Near the limit of the process, a pass begins at this fragmentation in percent, and at this much in all shards. */
export const tightPercent = 4;
export const tightIgnoredBytes: number = 2 ** 20;

/** Returns the fragmentation that the last pass has not failed to gain. This can be asked without the lock. */
export function compactableBytes(arena: Arena): number {
  return Math.max(0, arena.fragmentedBytes - arena.f64[(arena.rootIndex + stateWord) / 2 + State.stuckBytes]!);
}

export interface CompactionParts {
  readonly keyspaces: readonly Keyspace[];
  readonly control: Control;
  readonly stats: ShardStats;
  readonly clock: Pick<Clock, 'now' | 'uptimeMs'>;
  /** The worker's last step, on any shard. Each shard rests after it for as long as its own share asks, so the most fragmented one goes first. */
  readonly rest: { fromMs: number; tookMs: number };
}

export class Compaction {
  readonly #parts: CompactionParts;
  readonly #arena: Arena;
  readonly #settings: Float64Array;
  readonly #state: Float64Array;
  readonly #blocks: BlockMover;
  readonly #keys: KeyMover;
  #pauseEndMs = 0;

  constructor(keyspace: Keyspace, parts: CompactionParts) {
    const { arena } = keyspace;
    const first = (arena.rootIndex + stateWord) / 2;
    this.#parts = parts;
    this.#arena = arena;
    this.#settings = parts.control.settings;
    this.#state = arena.f64.subarray(first, first + State.end);
    this.#blocks = new BlockMover(arena);
    this.#keys = new KeyMover(keyspace, this.#blocks);
  }

  /** Whether a pass is running or should begin. This can be asked without the lock. */
  get isNeeded(): boolean {
    return this.#isRunning() || this.#wantedPercent() > 0;
  }

  /** Whether the process is short of memory, so that writes are about to wait for the pass. */
  get isUrgent(): boolean {
    return this.#parts.control.memory.process.pressure >= Pressure.short;
  }

  /** The time until the next step of the running pass; Infinity if there is none. This can be asked without the lock. */
  get restMs(): number {
    const { stats, clock, rest } = this.#parts;
    const percent = stats.get(Counter.defragPercent);
    if (percent > 0 && this.isUrgent) return 0;
    return percent > 0 ? Math.max(0, rest.fromMs + (rest.tookMs * 100) / percent - clock.uptimeMs()) : Infinity;
  }

  /** Begins a pass if one is needed, and does a step of it unless the worker rests. */
  step(step: Step): void {
    const { stats, clock, rest } = this.#parts;
    // As in Redis, a pass does not slow down as it succeeds.
    const wanted = Math.max(stats.get(Counter.defragPercent), this.#wantedPercent());
    const percent = Math.min(wanted, Math.max(this.#settings[Setting.defragPercentMin]!, this.#settings[Setting.defragPercentMax]!));
    if (percent === 0) return;
    if (!this.#isRunning()) this.#begin();
    stats.set(Counter.defragPercent, percent);
    if (this.restMs > 0) return;
    const fromMs = clock.uptimeMs();
    const stepMs = this.#settings[Setting.defragStepUs]! / 1000;
    const isOn = this.#isOn();
    const hasMore = isOn && this.#move(step);
    const tookMs = Math.min(clock.uptimeMs() - fromMs, stepMs + overrunMsMax);
    rest.fromMs = fromMs;
    rest.tookMs = tookMs;
    this.#state[State.spentMs]! += tookMs;
    if (!hasMore) this.#end(isOn);
  }

  #isRunning(): boolean {
    return this.#parts.stats.get(Counter.defragPercent) > 0;
  }

  #isTight(): boolean {
    return this.#parts.control.memory.process.pressure !== Pressure.none;
  }

  #isOn(): boolean {
    return this.#settings[Setting.defrag] === 1 || this.#isTight();
  }

  #lowerPercent(): number {
    return Math.min(this.#settings[Setting.defragThresholdLower]!, this.#isTight() ? tightPercent : Infinity);
  }

  /** Returns the share of time that the present fragmentation calls for, or 0. */
  #wantedPercent(): number {
    const settings = this.#settings;
    const { usedBytes, reservedBytes } = this.#arena;
    const lower = this.#lowerPercent();
    const ignoredBytes = Math.min(settings[Setting.defragIgnoredBytes]!, this.#isTight() ? tightIgnoredBytes : Infinity);
    if (!this.#isOn() || (reservedBytes - usedBytes) * 100 <= usedBytes * lower) return 0;
    // This bound is much cheaper to find than the fragmentation of all shards.
    const { keyspaces } = this.#parts;
    const unusedBytes = keyspaces.reduce((sum, { arena }) => sum + arena.reservedBytes - arena.usedBytes, 0);
    if (unusedBytes < ignoredBytes) return 0;
    const uptimeMs = this.#parts.clock.uptimeMs();
    const { fragmentedBytes } = this.#arena;
    const isPausing = uptimeMs < this.#pauseEndMs && !this.isUrgent;
    if (isPausing && fragmentedBytes < this.#state[State.foundBytes]! + smallGainBytes) return 0;
    const stuckBytes = uptimeMs < this.#state[State.stuckUntilMs]! ? this.#state[State.stuckBytes]! : 0;
    const fragmentation = ((fragmentedBytes - stuckBytes) * 100) / usedBytes;
    if (fragmentation <= lower) return 0;
    const allBytes = keyspaces.reduce((sum, { arena }) => sum + arena.fragmentedBytes, 0);
    if (allBytes < ignoredBytes) return 0;
    if (this.#isTight()) return settings[Setting.defragPercentMax]!;
    const urgency = Math.min(1, (fragmentation - lower) / Math.max(0, settings[Setting.defragThresholdUpper]! - lower));
    const least = settings[Setting.defragPercentMin]!;
    return Math.round(least + urgency * Math.max(0, settings[Setting.defragPercentMax]! - least));
  }

  #begin(): void {
    this.#state[State.foundBytes] = this.#arena.fragmentedBytes;
    this.#state[State.gainedBytes] = this.#state[State.spentMs] = this.#pauseEndMs = 0;
    this.#parts.stats.set(Counter.defragSinceMs, this.#parts.clock.now());
    this.#keys.startOver();
  }

  /** Returns false if the pass is over. */
  #move(step: Step): boolean {
    const { stats } = this.#parts;
    const { reservedBytes } = this.#arena;
    // A pass leaves at most half the fragmentation at which the next one begins.
    this.#blocks.denseShare = 1 / (1 + this.#lowerPercent() / 200);
    let hasMore: boolean;
    do {
      hasMore = this.#keys.step();
      stats.add(Counter.defragHits, this.#blocks.movedCount);
      stats.add(Counter.defragMisses, this.#blocks.leftCount);
      stats.add(Counter.defragKeyHits, this.#keys.movedCount);
      stats.add(Counter.defragKeyMisses, this.#keys.leftCount);
    } while (hasMore && !step.isOver);
    this.#state[State.gainedBytes]! += reservedBytes - this.#arena.reservedBytes;
    return hasMore;
  }

  #end(isComplete: boolean): void {
    const { stats, clock } = this.#parts;
    const state = this.#state;
    const hasFailed = isComplete && state[State.gainedBytes]! < state[State.foundBytes]! * gainedShareMin;
    state[State.stuckBytes] = hasFailed ? Math.min(state[State.foundBytes]!, this.#arena.fragmentedBytes) : 0;
    state[State.stuckUntilMs] = clock.uptimeMs() + Math.max(retryMsMin, state[State.spentMs]! * retryFactor);
    this.#pauseEndMs = isComplete && state[State.gainedBytes]! < smallGainBytes ? clock.uptimeMs() + pauseMs : 0;
    stats.set(Counter.defragPercent, 0);
    stats.add(Counter.defragMs, Math.max(0, clock.now() - stats.get(Counter.defragSinceMs)));
  }
}
