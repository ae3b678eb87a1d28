/**
 * Merging t-digests (Dunning and Ertl, 2019). The one block is a list of centroids, which grows as needed. An observation is appended
 * as a centroid of weight 1, and when the list reaches its capacity, neighbours are combined.
 *
 * Only writes combine the stored list. A read sorts it, which changes no later result, and combines a copy. So a digest depends on
 * its writes alone, and is the same on a replica, whoever has read it.
 */
import type { Arena } from '../../../memory/arena.ts';
import { firstField, Row, SketchKind } from '../sketch-kind.ts';
import { combineCentroids, sortCentroids } from './centroids.ts';
import { Distribution } from './distribution.ts';

export const Digest = {
  compression: firstField, min: firstField + 1, max: firstField + 2,
  /** The number of centroids, the sum of their weights, and how many of the first are in order. */
  count: firstField + 3, weight: firstField + 4, sortedCount: firstField + 5,
  /** What TDIGEST.INFO reports: the count and weight after the list was last combined, and how often that was. */
  mergedCount: firstField + 6, mergedWeight: firstField + 7, compressions: firstField + 8,
} as const;

export const centroidBytes = 16;

/** Returns the most centroids that a digest holds. */
export function capacityOf(compression: number): number {
  return 6 * compression + 10;
}

export class TDigests extends SketchKind {
  /** Holds the centroids of the last distribution, unless they are more. */
  readonly #combined = new Float64Array(4096);

  constructor(arena: Arena) {
    super(arena, Digest);
  }

  /** Gives an entry an empty digest. Throws ArenaFullError. */
  create(entry: number, compression: number): void {
    this.createRoot(entry, 1);
    this.set(entry, Digest.compression, compression);
    this.reset(entry);
  }

  reset(entry: number): void {
    this.freeBlock(this.row(entry, 0));
    this.set(entry, Digest.min, Number.MAX_VALUE);
    this.set(entry, Digest.max, -Number.MAX_VALUE);
    for (let field: number = Digest.count; field <= Digest.compressions; field++) this.set(entry, field, 0);
  }

  /** Makes room for `more` calls of `add`. Throws ArenaFullError. */
  reserve(entry: number, more: number): void {
    const row = this.row(entry, 0);
    const bytes = this.arena.f64[row + Row.bytes]!;
    const mostBytes = capacityOf(this.get(entry, Digest.compression)) * centroidBytes;
    const neededBytes = (this.get(entry, Digest.count) + more) * centroidBytes;
    if (bytes < Math.min(neededBytes, mostBytes)) this.resizeBlock(row, Math.min(Math.max(neededBytes, bytes * 2), mostBytes));
  }

  /** Adds a centroid. Returns false if the digest cannot count more. */
  add(entry: number, mean: number, weight: number): boolean {
    const capacity = capacityOf(this.get(entry, Digest.compression));
    if (this.get(entry, Digest.weight) + weight > Number.MAX_SAFE_INTEGER) return false;
    if (this.get(entry, Digest.count) >= capacity - 1 && this.#compress(entry) >= capacity) return false;
    this.append(entry, mean, weight);
    return true;
  }

  /** Appends a centroid for which there is room. */
  append(entry: number, mean: number, weight: number): void {
    const { f64 } = this.arena;
    const count = this.get(entry, Digest.count);
    const at = f64[this.row(entry, 0) + Row.address]! + count * 2;
    f64[at] = mean;
    f64[at + 1] = weight;
    this.set(entry, Digest.count, count + 1);
    this.set(entry, Digest.weight, this.get(entry, Digest.weight) + weight);
    if (mean < this.get(entry, Digest.min)) this.set(entry, Digest.min, mean);
    if (mean > this.get(entry, Digest.max)) this.set(entry, Digest.max, mean);
  }

  /** Adds the centroids of another digest. Returns false if the digest cannot count them. Throws ArenaFullError. */
  addAll(entry: number, { centroids }: Distribution): boolean {
    this.reserve(entry, centroids.length / 2);
    if (this.hasUnmerged(entry)) this.#compress(entry);
    for (let at = 0; at < centroids.length; at += 2) {
      if (!this.add(entry, centroids[at]!, centroids[at + 1]!)) return false;
    }
    return true;
  }

  /** Whether Redis would combine the list, and count that, before it used it. */
  hasUnmerged(entry: number): boolean {
    return this.get(entry, Digest.count) > this.get(entry, Digest.mergedCount) && this.get(entry, Digest.weight) > 1;
  }

  /** Sorts the centroids, and returns a view of them. */
  sorted(entry: number): Float64Array {
    const { f64 } = this.arena;
    const start = f64[this.row(entry, 0) + Row.address]!;
    const list = f64.subarray(start, start + this.get(entry, Digest.count) * 2);
    sortCentroids(list, this.get(entry, Digest.sortedCount));
    this.set(entry, Digest.sortedCount, list.length / 2);
    return list;
  }

  /** Returns what the digest estimates. It is valid until the next call. */
  distribution(entry: number): Distribution {
    const list = this.sorted(entry);
    const target = list.length <= this.#combined.length ? this.#combined : new Float64Array(list.length);
    const total = this.get(entry, Digest.weight);
    const count = combineCentroids(list, total, this.get(entry, Digest.compression), target);
    return new Distribution(target.subarray(0, count * 2), total, this.get(entry, Digest.min), this.get(entry, Digest.max));
  }

  /** Records that all centroids count as merged. */
  markMerged(entry: number): void {
    this.set(entry, Digest.mergedCount, this.get(entry, Digest.count));
    this.set(entry, Digest.mergedWeight, this.get(entry, Digest.weight));
  }

  /** Combines the stored list, and returns its new length. */
  #compress(entry: number): number {
    const list = this.sorted(entry);
    const count = combineCentroids(list, this.get(entry, Digest.weight), this.get(entry, Digest.compression), list);
    this.set(entry, Digest.count, count);
    this.set(entry, Digest.sortedCount, count);
    this.increment(entry, Digest.compressions);
    this.markMerged(entry);
    return count;
  }
}
