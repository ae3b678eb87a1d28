/** The hits and misses of a read under shared locks, which count only once it has not had to start over. */
import type { ShardStats } from '../../channel/shard-stats.ts';

export class LookUps {
  /** The bytes of the compressed values that it has read. */
  decompressedBytes = 0;
  #hitCount = 0;
  #missCount = 0;

  clear(): void {
    this.#hitCount = this.#missCount = this.decompressedBytes = 0;
  }

  add(isHit: boolean): void {
    if (isHit) this.#hitCount++;
    else this.#missCount++;
  }

  addTo(stats: ShardStats, db: number): void {
    if (this.#hitCount > 0) stats.countLookUp(db, true, this.#hitCount);
    if (this.#missCount > 0) stats.countLookUp(db, false, this.#missCount);
  }
}
