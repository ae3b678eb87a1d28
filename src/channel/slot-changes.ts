/**
 * The last change of each slot under synchronous replication, so that a read waits only for writes that it could see
 * (rounds.ts). A change whose slots are not known has an entry for its whole shard.
 *
 *   an entry   int32 [0] the shard's count of changes   [1] the position behind it in the AOF   float64 [1] its place
 *
 * Entries are written under the shard's lock, and read behind it. Each field only grows, so a reader that meets a later
 * change waits longer than it has to, and never less.
 */
import { SLOT_COUNT } from '../base/crc16.ts';
import { floatsOver, type Layout } from './layout.ts';

const entryWords = 4;

export class SlotChanges {
  readonly #words: Int32Array;
  readonly #places: Float64Array;

  constructor(layout: Layout, shardCount: number) {
    this.#words = layout.words((SLOT_COUNT + shardCount) * entryWords);
    this.#places = floatsOver(this.#words);
  }

  /** `entry` is a slot, or what `entryOfShard` returns. */
  set(entry: number, count: number, logPosition: number, at: { readonly place: number }): void {
    this.#words[entry * entryWords] = count;
    this.#words[entry * entryWords + 1] = logPosition;
    this.#places[entry * 2 + 1] = at.place;
  }

  countOf(entry: number): number {
    return this.#words[entry * entryWords]!;
  }

  logPositionOf(entry: number): number {
    return this.#words[entry * entryWords + 1]!;
  }

  placeOf(entry: number): number {
    return this.#places[entry * 2 + 1]!;
  }
}

export function entryOfShard(shard: number): number {
  return SLOT_COUNT + shard;
}
