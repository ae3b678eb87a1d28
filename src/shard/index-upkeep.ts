/**
 * The indexes of a shard, as one worker sees to them. Their code is loaded when it first does so. While they are at rest all their state is in
 * the arena, and any worker can go on with them.
 */
import type { Clock } from '../base/clock.ts';
import type { Step } from '../base/step.ts';
import type { IndexCode, IndexVisits, ShardIndexes, ShardIndexesParts, VisitedShard } from '../commands/call/indexes.ts';
import { chargeTo, nobody } from '../keyspace/accounts.ts';
import { loadIndexCode } from '../keyspace/family-types.ts';
import type { ShardQueue } from './shard-queue.ts';

/** Indexes get a step this often in any case, since documents expire and graphs are saved. */
const periodMs = 1000;

export function openVisits(shardCount: number, clock: Clock): IndexVisits {
  return loadIndexCode<IndexCode>().openWorker(shardCount, clock);
}

export class IndexUpkeep {
  readonly #parts: ShardIndexesParts;
  readonly #queue: ShardQueue;
  /** What waits until the shard has executed all parts up to a place. */
  readonly #waiting: { readonly place: number; readonly use: (indexes: ShardIndexes) => void }[] = [];
  #indexes: ShardIndexes | undefined;
  #generation = 0;
  #hasMore = false;
  #dueMs = 0;

  constructor(parts: ShardIndexesParts, queue: ShardQueue) {
    this.#parts = parts;
    this.#queue = queue;
  }

  /** Whether no other worker could go on with the indexes. */
  get hasState(): boolean {
    return this.#waiting.length > 0 || this.#indexes?.hasState === true;
  }

  /** Whether a client's question can go on. That is a command, and no background work. */
  get hasQuestions(): boolean {
    return this.#waiting.length > 0 || this.#indexes?.isReading === true;
  }

  /** Whether questions wait for the indexes, or would wait for keys that have changed. */
  get isAwaited(): boolean {
    return this.#indexes?.isAwaited === true || this.#parts.keyspace.changedKeys.hasAny;
  }

  /** Whether a step may find something to do. This can be asked without the lock. */
  get hasWork(): boolean {
    if (this.#waiting.length > 0) return true;
    return this.#parts.control.definitions.generation !== 0 && (this.#hasNews() || this.#parts.clock.uptimeMs() >= this.#dueMs);
  }

  /** Returns the shard for a question that comes behind the commands up to `place`. `wake` has the worker do a step. */
  visit(place: number, wake: () => void): VisitedShard {
    return {
      index: this.#parts.keyspace.shard,
      isEmpty: (name) => this.#queue.isEmpty && !this.#hasNews() && this.#indexes!.isEmpty(name),
      enter: (use) => {
        this.#waiting.push({ place, use });
        wake();
      },
    };
  }

  /** Returns whether there is more to do. */
  step(step: Step): boolean {
    const [queue, waiting] = [this.#queue, this.#waiting];
    const indexes = this.#indexes ??= loadIndexCode<IndexCode>().openShard(this.#parts);
    this.#generation = this.#parts.control.definitions.generation;
    this.#dueMs = this.#parts.clock.uptimeMs() + periodMs;
    chargeTo(nobody);
    while (waiting.length > 0 && !(queue.peek() && queue.first.place <= waiting[0]!.place)) waiting.shift()!.use(indexes);
    this.#hasMore = indexes.step(step);
    return this.#hasMore || waiting.length > 0;
  }

  #hasNews(): boolean {
    const { keyspace: { changedKeys }, control: { definitions } } = this.#parts;
    return this.#hasMore || this.#indexes?.isCurrent !== true || changedKeys.hasAny || this.#generation !== definitions.generation;
  }
}
