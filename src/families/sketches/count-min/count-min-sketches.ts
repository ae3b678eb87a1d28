/**
 * Count-min sketches (Cormode and Muthukrishnan, 2005), with the hashes of Redis. The one block is a table of counters of 1, 2, 4 or 8 bytes,
 * `depth` lines of `width` each. An item has a counter in each line, and its estimate is the least of them.
 */
import { uint32Range } from '../../../base/uint32-range.ts';
import type { Arena } from '../../../memory/arena.ts';
import { bytesPerStep } from '../limits.ts';
import { murmurHash2 } from '../murmur-hash2.ts';
import { firstField, Row, SketchKind } from '../sketch-kind.ts';

/** The total is the sum of all increments modulo 2^64, in two unsigned words. */
export const Sketch = { width: firstField, depth: firstField + 1, totalHi: firstField + 2, totalLo: firstField + 3 } as const;

export const usualCounterBytes = 4;
export const counterSizes: readonly number[] = [1, 2, 4, 8];
export const totalMax: bigint = 2n ** 63n - 1n;

export type Counters = Uint8Array | Uint16Array | Uint32Array | BigInt64Array;
/** Counters of the usual size stop at this value. */
export const maxCount: number = uint32Range - 1;

export class CountMinSketches extends SketchKind {
  constructor(arena: Arena) {
    super(arena, Sketch);
  }

  /** Gives an entry an empty sketch. Throws ArenaFullError. */
  create(entry: number, width: number, depth: number, counterBytes: number): void {
    this.createRoot(entry, 0);
    this.addRow(entry, width * depth * counterBytes);
    this.set(entry, Sketch.width, width);
    this.set(entry, Sketch.depth, depth);
  }

  /** Returns the steps (limits.ts) of so many items with so many bytes in all. */
  steps(entry: number, items: number, bytes: number): number {
    return this.get(entry, Sketch.depth) * (items + Math.floor(bytes / bytesPerStep));
  }

  counterBytes(entry: number): number {
    return this.arena.f64[this.row(entry, 0) + Row.bytes]! / (this.get(entry, Sketch.width) >>> 0) / this.get(entry, Sketch.depth);
  }

  /** Adds any number to the item's counters and to the total. Returns the item's estimate, or undefined if the number does not fit and nothing has changed. */
  change(entry: number, bytes: Uint8Array, offset: number, length: number, increment: bigint): bigint | undefined {
    const width = this.get(entry, Sketch.width) >>> 0;
    const counters = this.counters(entry);
    const places = Array.from({ length: this.get(entry, Sketch.depth) }, (_, line) => line * width + ((murmurHash2(bytes, offset, length, line) >>> 0) % width));
    const counts = places.map((at) => BigInt(counters[at]!) + increment);
    const total = this.total(entry) + increment;
    if (increment !== 0n) {
      if (total < 0n || total > totalMax || counts.some((count) => count < 0n || count > countMaxOf(counters))) return undefined;
      for (const [line, at] of places.entries()) store(counters, at, counts[line]!);
      this.setTotal(entry, total);
    }
    return counts.reduce((least, count) => (count < least ? count : least));
  }

  /** Adds `increment`, which may be 0, to the item's counters of the usual size, but not to the total. Returns the item's estimate. */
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
  counters(entry: number): Counters {
    const { buffer, byteOffset, length } = this.block(this.row(entry, 0));
    const size = this.counterBytes(entry);
    const View = size === 1 ? Uint8Array : size === 2 ? Uint16Array : size === 4 ? Uint32Array : BigInt64Array;
    return new View(buffer as ArrayBuffer, byteOffset, length / size);
  }
}

/**
 * Makes each counter of `target` the weighted sum of those of `sources`, among which it may be itself. Returns false if a sum does
 * not fit a counter; nothing has changed then.
 */
export function mergeCounters(target: Counters, sources: readonly Counters[], weights: readonly bigint[]): boolean {
  const [factors, max] = [weights.map(Number), countMaxOf(target)];
  const exactSum = (at: number): bigint => sources.reduce((sum, source, i) => sum + BigInt(source[at]!) * weights[i]!, 0n);
  const sumAt = (at: number): number | bigint => weightedSum(sources, factors, at) ?? exactSum(at);
  for (let at = 0; at < target.length; at++) {
    const sum = sumAt(at);
    if (sum < 0 || sum > max) return false;
  }
  for (let at = 0; at < target.length; at++) store(target, at, sumAt(at));
  return true;
}

/** Returns undefined where doubles cannot give the exact sum. */
function weightedSum(sources: readonly Counters[], weights: readonly number[], at: number): number | undefined {
  let sum = 0;
  for (let i = 0; i < sources.length; i++) {
    sum += Number(sources[i]![at]!) * weights[i]!;
    if (Math.abs(sum) >= 2 ** 52) return undefined;
  }
  return sum;
}

function countMaxOf({ BYTES_PER_ELEMENT: size }: Counters): number | bigint {
  return size === 8 ? totalMax : 256 ** size - 1;
}

function store(counters: Counters, at: number, count: number | bigint): void {
  if (counters instanceof BigInt64Array) counters[at] = BigInt(count);
  else counters[at] = Number(count);
}
