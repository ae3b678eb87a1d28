/**
 * Compacts the indexes of a shard. Keys do not lead to them, and only their own worker may change them, so the shard's
 * compaction (shard/compaction.ts) leaves them out. Whenever a pass of that has left the shard fragmented, a walk
 * through the indexes follows. A walk holds no address, so the indexes may change between two of its pieces.
 */
import { Setting } from '../../../channel/control.ts';
import { Counter } from '../../../channel/shard-stats.ts';
import type { ShardIndexesParts } from '../../../commands/call/indexes.ts';
import { BlockMover, moveEnd } from '../../../memory/block-mover.ts';
import type { ShardIndex } from './shard-index.ts';

export class IndexCompaction {
  readonly #parts: ShardIndexesParts;
  readonly #mover: BlockMover;
  /** The indexes that the walk has not finished, each with the position in it. */
  readonly #left = new Map<ShardIndex, number>();
  /** When the pass over the keys began that was last looked at. */
  #passMs = 0;
  #restEndMs = 0;

  constructor(parts: ShardIndexesParts) {
    this.#parts = parts;
    this.#mover = new BlockMover(parts.keyspace.arena);
  }

  /** Begins a walk if one is due. */
  consider(indexes: () => readonly ShardIndex[]): void {
    const {
      keyspace: { arena },
      control: { settings },
      clock,
      stats,
    } = this.#parts;
    if (stats === undefined || this.#left.size > 0 || clock.uptimeMs() < this.#restEndMs) return;
    const passMs = stats.get(Counter.defragSinceMs);
    if (passMs === this.#passMs || stats.get(Counter.defragPercent) > 0) return;
    this.#passMs = passMs;
    const lower = settings[Setting.defragThresholdLower]!;
    if (arena.fragmentedBytes * 100 <= arena.usedBytes * lower) return;
    this.#mover.denseShare = 1 / (1 + lower / 200);
    for (const index of indexes()) this.#left.set(index, 0);
  }

  /** Does a piece of the walk, in an index that `mayMove`. Returns false if there is none. */
  work(mayMove: (index: ShardIndex) => boolean): boolean {
    for (const [index, position] of this.#left) {
      if (!index.isKept) this.#left.delete(index);
      if (!index.isKept || !mayMove(index)) continue;
      this.#move(index, position);
      return true;
    }
    return false;
  }

  #move(index: ShardIndex, position: number): void {
    const {
      control: { settings },
      clock,
      stats,
    } = this.#parts;
    const fromMs = clock.uptimeMs();
    this.#mover.begin();
    const next = index.moveSome(this.#mover, position);
    if (next === moveEnd) this.#left.delete(index);
    else this.#left.set(index, next);
    stats!.add(Counter.defragHits, this.#mover.movedCount);
    stats!.add(Counter.defragMisses, this.#mover.leftCount);
    // The next walk waits for so long that all of them keep to active-defrag-cycle-max.
    const shareMs = ((clock.uptimeMs() - fromMs) * 100) / settings[Setting.defragPercentMax]!;
    this.#restEndMs = Math.max(this.#restEndMs, fromMs) + shareMs;
  }
}
