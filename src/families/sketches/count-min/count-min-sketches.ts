/**
 * Count-min sketches (Cormode and Muthukrishnan, 2005), with the hashes of Redis. The one block is a table of uint32 counters,
 * `depth` lines of `width` each. An item has a counter in each line, and its estimate is the least of them.
 */
import { uint32Range } from '../../../base/uint32-range.ts';
import type { Arena } from '../../../memory/arena.ts';
import { bytesPerStep } from '../limits.ts';
import { murmurHash2 } from '../murmur-hash2.ts';
import { firstField, Row, SketchKind } from '../sketch-kind.ts';

/** The total is the sum of all increments modulo 2^64, in two unsigned words. */
export const Sketch = { width: firstField, depth: firstField + 1, totalHi: firstField + 2, totalLo: firstField + 3 } as const;

export const counterBytes = 4;
/** Counters stop at this value. */
export const maxCount: number = uint32Range - 1;

export class CountMinSketches extends SketchKind {
  constructor(arena: Arena) {
    super(arena, Sketch);
  }

  /** Gives an entry an empty sketch. Throws ArenaFullError. */
  create(entry: number, width: number, depth: number): void {
    this.createRoot(entry, 0);
    this.addRow(entry, width * depth * counterBytes);
    this.set(entry, Sketch.width, width);
    this.set(entry, Sketch.depth, depth);
  }

  /** Returns the steps (limits.ts) of so many items with so many bytes in all. */
  steps(entry: number, items: number, bytes: number): number {
    return this.get(entry, Sketch.depth) * (items + Math.floor(bytes / bytesPerStep));
  }

  /** Adds `increment`, which may be 0, to the item's counters, but not to the total. Returns the item's estimate. */
  count(entry: number, bytes: Uint8Array, offset: number, length: number, increment: number): number {
    const { f64, i32 } = this.arena;
    const width = this.get(entry, Sketch.width) >>> 0;
    const depth = this.get(entry, Sketch.depth);
    const table = f64[this.row(entry, 0) + Row.address]! * 2;
    let least = maxCount;
    for (let line = 0; line < depth; line++) {
      const at = table + line * width + ((murmurHash2(bytes, offset, length, line) >>> 0) % width);
      const count = Math.min((i32[at]! >>> 0) + increment, maxCount);
      if (increment !== 0) i32[at] = count;
      least = Math.min(least, count);
    }
    return least;
  }

  /** Adds a safe integer to the total. */
  addToTotal(entry: number, increment: number): void {
    const lo = this.get(entry, Sketch.totalLo) + (increment >>> 0);
    this.set(entry, Sketch.totalLo, lo >>> 0);
    this.set(entry, Sketch.totalHi, (this.get(entry, Sketch.totalHi) + Math.floor(increment / uint32Range) + Math.floor(lo / uint32Range)) >>> 0);
  }

  total(entry: number): bigint {
    return (BigInt(this.get(entry, Sketch.totalHi)) << 32n) | BigInt(this.get(entry, Sketch.totalLo));
  }

  setTotal(entry: number, total: bigint): void {
    this.set(entry, Sketch.totalHi, Number(BigInt.asUintN(32, total >> 32n)));
    this.set(entry, Sketch.totalLo, Number(BigInt.asUintN(32, total)));
  }

  /** Returns a view of all counters. */
  counters(entry: number): Uint32Array {
    const { buffer, byteOffset, length } = this.block(this.row(entry, 0));
    return new Uint32Array(buffer, byteOffset, length / counterBytes);
  }
}

/**
 * Makes each counter of `target` the weighted sum of those of `sources`, among which it may be itself. Returns false if a sum does
 * not fit a counter; nothing has changed then.
 */
export function mergeCounters(target: Uint32Array, sources: readonly Uint32Array[], weights: readonly number[]): boolean {
  for (let at = 0; at < target.length; at++) {
    const sum = weightedSum(sources, weights, at);
    if (!(sum >= 0 && sum <= maxCount)) return false;
  }
  for (let at = 0; at < target.length; at++) target[at] = weightedSum(sources, weights, at);
  return true;
}

/** Returns NaN where doubles cannot give the exact sum. */
function weightedSum(sources: readonly Uint32Array[], weights: readonly number[], at: number): number {
  let sum = 0;
  for (let i = 0; i < sources.length; i++) {
    sum += sources[i]![at]! * weights[i]!;
    if (Math.abs(sum) >= 2 ** 52) return Number.NaN;
  }
  return sum;
}
