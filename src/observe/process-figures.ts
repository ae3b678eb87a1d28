/**
 * The figures of INFO that take a call of the system or of V8, or a pass over all commands' counters. They cost more
 * than all others together, so those who ask within a few milliseconds share them.
 */
import { totalmem } from 'node:os';
import { allocatedBytes } from '../base/allocator-use.ts';
import { askHelperHeaps } from '../base/helper-heaps.ts';
import { processResidentBytes, residentFileBytes } from '../base/system-memory.ts';
import { publishHeap } from '../channel/gc-watch.ts';
import type { ShardStats } from '../channel/shard-stats.ts';
import type { CommandStatistics } from './command-statistics.ts';

export const ageMsMax = 20;
/** The same for figures that concern other threads. */
const slowAgeMsMax = 1000;

class Recent<Value> {
  readonly #measure: () => Value;
  readonly #ageMsMax: number;
  #value: Value | undefined;
  #atMs = -Infinity;

  constructor(measure: () => Value, keptMs = ageMsMax) {
    this.#ageMsMax = keptMs;
    this.#measure = measure;
  }

  get(nowMs: number): Value {
    if (Math.abs(nowMs - this.#atMs) > this.#ageMsMax) [this.#value, this.#atMs] = [this.#measure(), nowMs];
    return this.#value!;
  }
}

export class ProcessFigures {
  readonly memory = new Recent(() => ({
    residentBytes: processResidentBytes(),
    fileBytes: residentFileBytes(),
    systemBytes: totalmem(),
  }));
  readonly allocatedBytes = new Recent(allocatedBytes, slowAgeMsMax);
  /** Getting it has `helperHeaps` brought up to date, a moment later. */
  readonly helpers = new Recent(askHelperHeaps, slowAgeMsMax);
  /** Getting it brings the figures of this thread's heap up to date among its counters. */
  readonly heap: Recent<void>;
  /** The time that all commands have taken. */
  readonly commandUs: Recent<number>;

  constructor(stats: ShardStats, commands: CommandStatistics) {
    this.heap = new Recent(() => publishHeap(stats));
    this.commandUs = new Recent(() => commands.counts().reduce((sum, { us }) => sum + us, 0));
  }
}
