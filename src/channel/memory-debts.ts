/**
 * By how much shards have grown while a limit of memory was exceeded (eviction/limit-keeper.ts). Each shard has two marks. Within the limit both are
 * at its ceiling (memory-ceilings.ts). Above the limit they follow it only downwards, so to lower a limit puts no shard in debt.
 *
 *   the baseline   rises only while no key may be evicted
 *   the goal       rises by what the shard has failed to free
 *
 * Only the holder of a shard's lock writes its marks.
 */
import type { Layout } from './layout.ts';

/** Growth that shards have failed to free may reach this share of the limit. */
const overrunShare = 1 / 10;

export class MemoryDebts {
  readonly #baselines: Float64Array;
  readonly #goals: Float64Array;

  constructor(layout: Layout, shardCount: number) {
    this.#baselines = layout.floats(shardCount);
    this.#goals = layout.floats(shardCount);
  }

  /** Returns how much a shard may use without being in debt. */
  goalBytes(shard: number): number {
    return this.#goals[shard]! || Infinity;
  }

  /** Whether a shard has growth that it has failed to free. */
  hasUnpaid(shard: number): boolean {
    return this.#goals[shard]! > this.#baselines[shard]!;
  }

  /** Whether the shards have grown so far that writes cannot count on compression or the disk any more. */
  isOverrun(limitBytes: number): boolean {
    let baselineBytes = 0;
    let goalBytes = 0;
    for (let shard = 0; shard < this.#goals.length; shard++) {
      baselineBytes += this.#baselines[shard]!;
      goalBytes += this.#goals[shard]!;
    }
    return goalBytes > Math.max(baselineBytes, limitBytes) + limitBytes * overrunShare;
  }

  /** Has the marks follow a shard's new ceiling. Its first one is no growth. */
  follow(shard: number, ceilingBytes: number, mayRise: boolean): void {
    this.#goals[shard] = mayRise ? ceilingBytes : Math.min(ceilingBytes, this.goalBytes(shard));
    this.#baselines[shard] = mayRise ? ceilingBytes : Math.min(ceilingBytes, this.#baselines[shard]! || Infinity);
  }

  /** Notes that a shard cannot get below its ceiling. Growth while it `keepsKeys` is forgiven, or a replica would evict all of it at once when promoted. */
  giveUp(shard: number, ceilingBytes: number, keepsKeys: boolean): void {
    this.#goals[shard] = ceilingBytes;
    if (keepsKeys) this.#baselines[shard] = ceilingBytes;
  }
}
