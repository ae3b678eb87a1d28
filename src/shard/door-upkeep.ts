/**
 * Active expiry in a door, between the commands that it executes, so that it keeps up with them and wakes no worker.
 * The door does one step a turn and never waits; the rest is left to workers (background.ts).
 */
import type { Clock } from '../base/clock.ts';
import { type Control, Setting } from '../channel/control.ts';
import { ExpiryCycle } from './expiry-cycle.ts';
import type { Runner } from './runner.ts';
import type { ShardParts } from './shard-parts.ts';
import type { Shard } from './shard.ts';
import { TimedStep } from './timed-step.ts';

/** Doors come to each shard this often, which is before a worker would (shard-jobs.ts). */
const expiryPeriodMs = 40;

export class DoorUpkeep {
  /** The uptime from which on `run` has something to do. */
  dueMs = -Infinity;
  readonly #parts: readonly ShardParts[];
  readonly #control: Control;
  readonly #clock: Clock;
  readonly #shardAt: (index: number) => Shard;
  readonly #runner: Runner;
  /** The free bytes that each log needs. */
  readonly #effectBytesMin: number = 0;
  readonly #cycles: (ExpiryCycle | undefined)[];
  readonly #step: TimedStep;
  #nextShard = 0;

  constructor(parts: readonly ShardParts[], shardAt: (index: number) => Shard, runner: Runner, effectBytesMin: number) {
    this.#parts = parts;
    this.#control = parts[0]!.control;
    this.#clock = parts[0]!.clock;
    this.#shardAt = shardAt;
    this.#runner = runner;
    this.#effectBytesMin = effectBytesMin;
    this.#step = new TimedStep(this.#control.locks, this.#clock);
    this.#cycles = parts.map(() => undefined);
  }

  /** Goes on with the round through all shards. The door must hold no lock. */
  run(): void {
    if (this.#control.settings[Setting.activeExpire] !== 1) return;
    const startMs = this.#clock.uptimeMs();
    if (startMs < this.dueMs) return;
    for (; this.#nextShard < this.#parts.length; this.#nextShard++) {
      const cycle = this.#cycleOf(this.#nextShard);
      if (!cycle.isDue(expiryPeriodMs / 2)) continue;
      const endMs = startMs + cycle.stepMs;
      if (this.#clock.uptimeMs() >= endMs) return;
      const shard = this.#tryTake(this.#nextShard);
      if (shard === undefined) continue;
      // Rare: a door expires keys.
      const isDone = cycle.run(this.#step.begin(shard.index, endMs, true));
      this.#release(shard);
      if (!isDone) return;
    }
    this.#nextShard = 0;
    this.dueMs = startMs + expiryPeriodMs;
  }

  #cycleOf(index: number): ExpiryCycle {
    const { keyspaces, stats } = this.#parts[index]!;
    return this.#cycles[index] ??= new ExpiryCycle(this.#shardAt(index).call, keyspaces[index]!, this.#control, stats, this.#clock);
  }

  /** Locks a shard, unless it is held or needs its worker. During a snapshot it does, since a key of any size is saved before it goes. */
  #tryTake(index: number): Shard | undefined {
    const { locks, sequence } = this.#control;
    if (!locks.tryLock(index)) return undefined;
    const shard = this.#shardAt(index);
    const isBusy = sequence.first(index) >= 0 || locks.longCount(index, false) > 0;
    if (isBusy || shard.isTapped(index) || !shard.hasRoomForEffects(this.#effectBytesMin)) {
      this.#runner.release(index);
      return undefined;
    }
    shard.takeOver();
    return shard;
  }

  #release(shard: Shard): void {
    shard.publishEffects();
    shard.serveWaiters();
    this.#runner.release(shard.index);
  }
}
