/**
 * By how much shards have grown while a limit of memory was exceeded (eviction/limit-keeper.ts). The holder of a shard's lock writes two figures:
 *
 *   the baseline   Within the limit it is the shard's ceiling (memory-ceilings.ts). Above the limit it follows that only downwards, so to lower
 *                  a limit puts no shard in debt.
 *   unpaid bytes   The growth above the baseline that the shard has tried and failed to free.
 */
import type { Layout } from './layout.ts';

/** The unpaid bytes of all shards may reach this share of the limit. */
const overrunShare = 1 / 10;

export class MemoryDebts {
  readonly #baselines: Float64Array;
  readonly #unpaid: Float64Array;

  constructor(layout: Layout, shardCount: number) {
    this.#baselines = layout.floats(shardCount);
    this.#unpaid = layout.floats(shardCount);
  }

  /** Returns how much a shard may use without a new debt. */
  goalBytes(shard: number): number {
    return (this.#baselines[shard]! || Infinity) + this.#unpaid[shard]!;
  }

  hasUnpaid(shard: number): boolean {
    return this.#unpaid[shard]! > 0;
  }

  /** Whether the shards have grown so far that writes cannot count on compression or the disk any more. */
  isOverrun(limitBytes: number): boolean {
    let roomBytes = limitBytes;
    let unpaidBytes = 0;
    for (let shard = 0; shard < this.#unpaid.length; shard++) {
      roomBytes -= this.#baselines[shard]!;
      unpaidBytes += this.#unpaid[shard]!;
    }
    return unpaidBytes > Math.max(0, roomBytes) + limitBytes * overrunShare;
  }

  /** Has the figures follow a shard's new ceiling. Its first one is no growth. */
  follow(shard: number, ceilingBytes: number, mayRise: boolean): void {
    const baselineBytes = mayRise ? ceilingBytes : Math.min(ceilingBytes, this.#baselines[shard]! || Infinity);
    this.#unpaid[shard] = Math.min(this.#unpaid[shard]!, ceilingBytes - baselineBytes);
    this.#baselines[shard] = baselineBytes;
  }

  /** Notes that a shard cannot get below its ceiling. Growth while it `keepsKeys` is forgiven, or a replica would evict all of it at once when promoted. */
  giveUp(shard: number, ceilingBytes: number, keepsKeys: boolean): void {
    if (keepsKeys) this.#baselines[shard] = ceilingBytes;
    this.#unpaid[shard] = ceilingBytes - this.#baselines[shard]!;
  }
}
