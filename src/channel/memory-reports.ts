/** The shared state of maxmemory and of the databases' limits. eviction/limit.ts gives it meaning. */
import { limitedDatabasesMax } from '../base/eviction-policy.ts';
import type { Layout } from './layout.ts';
import { ProcessMemory } from './process-memory.ts';

export interface LimitState {
  /** A word for each shard, with its memory and its ways to free some. */
  readonly reports: Int32Array;
  /** Holds the memory in use that the limit has found when it took effect. */
  readonly inheritedBytes: Float64Array;
}

export class MemoryReports {
  /** Holds the memory that all doors have reserved (eviction/queued-writes.ts). */
  readonly queuedUnits: Int32Array;
  /** Holds the uptime until which freeing is left to the worker that has not finished it. */
  readonly claimedUntilMs: Float64Array;
  readonly process: ProcessMemory;
  /** The generation, above a bit that says whether there is any limit. */
  readonly #word: Int32Array;
  readonly #workerFrees: Int32Array;
  readonly #stateAt: (index: number) => LimitState;

  constructor(layout: Layout, shardCount: number) {
    this.queuedUnits = layout.words(1);
    this.claimedUntilMs = layout.floats(1);
    this.process = new ProcessMemory(layout);
    this.#word = layout.words(1);
    this.#workerFrees = layout.words(1);
    this.#stateAt = layout.each(1 + limitedDatabasesMax, (ofLimit) => ({
      reports: ofLimit.words(shardCount),
      inheritedBytes: ofLimit.floats(1),
    }));
  }

  get isLimited(): boolean {
    return (this.#word[0]! & 1) !== 0;
  }

  /** Changes after each change of a limit, a policy or value-compression. */
  get generation(): number {
    return this.#word[0]! >> 1;
  }

  /** Returns the state of a database's limit, or with -1 that of maxmemory. */
  stateOf(db: number): LimitState {
    return this.#stateAt(1 + db);
  }

  /** Whether a worker frees memory in the background. */
  get isWorkerFreeing(): boolean {
    return Atomics.load(this.#workerFrees, 0) === 1;
  }

  /** Returns false if another worker is freeing. */
  tryBeginFreeing(): boolean {
    return Atomics.compareExchange(this.#workerFrees, 0, 0, 1) === 0;
  }

  endFreeing(): void {
    Atomics.store(this.#workerFrees, 0, 0);
  }

  beginGeneration(isLimited: boolean): void {
    Atomics.store(this.#word, 0, ((this.generation + 1) << 1) | Number(isLimited));
  }
}
