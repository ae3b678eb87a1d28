/**
 * Top-k sketches: HeavyKeeper (Gong and others, 2018), with the hashes of Redis. The block of row 0 is a table of cells, `depth`
 * lines of `width` each; a cell is a fingerprint and a count, both uint32. Rows 1 to k are a min-heap of the items with the highest
 * counts, whose blocks are their names.
 *
 * An item that meets another's cell wears its count down by chance. The random numbers come from a generator whose state is a part
 * of the sketch and is saved with it, so the same commands leave the same sketch on a replica and in a replay of the AOF.
 */
import { copyOf } from '../../../base/copy-bytes.ts';
import { uint32Range } from '../../../base/uint32-range.ts';
import type { Arena } from '../../../memory/arena.ts';
import { bytesPerStep } from '../limits.ts';
import { murmurHash2 } from '../murmur-hash2.ts';
import { firstField, firstRowField, Row, SketchKind } from '../sketch-kind.ts';

export const Sketch = { width: firstField, depth: firstField + 1, decay: firstField + 2, randomState: firstField + 3 } as const;
/** The fields of an item in the heap. The fingerprint is an int32. */
export const Item = { print: firstRowField, count: firstRowField + 1 } as const;

export interface TopKShape {
  readonly k: number;
  readonly width: number;
  readonly depth: number;
  readonly decay: number;
}

export const cellBytes = 8;
const printSeed = 1919;
const maxCount = uint32Range - 1;
/** The steps (limits.ts) of a random draw, and the listed items that take a step to look through. */
const [stepsPerDraw, listedPerStep] = [8, 2];
/** No increment lowers a count whose chance to decay is below e to the minus this. */
const leastChanceLog = 32;

export class TopKSketches extends SketchKind {
  /** The steps that additions have taken to wear counts down, since somebody has last set this to 0. */
  decaySteps = 0;

  constructor(arena: Arena) {
    super(arena, Sketch, Item);
  }

  /** Gives an entry an empty sketch. Throws ArenaFullError. */
  create(entry: number, { k, width, depth, decay }: TopKShape): void {
    this.createRoot(entry, 1 + k);
    this.resizeBlock(this.row(entry, 0), width * depth * cellBytes);
    this.set(entry, Sketch.width, width);
    this.set(entry, Sketch.depth, depth);
    this.set(entry, Sketch.decay, decay);
  }

  shape(entry: number): TopKShape {
    return { k: this.rowCount(entry) - 1, width: this.get(entry, Sketch.width), depth: this.get(entry, Sketch.depth), decay: this.get(entry, Sketch.decay) };
  }

  /** Returns the rows of the heap. */
  heap(entry: number): number[] {
    return this.rows(entry).slice(1);
  }

  /** Returns the steps that it takes to look for so many items in the list. */
  listSteps(entry: number, items: number): number {
    return (items * this.rowCount(entry)) / listedPerStep;
  }

  /** Returns the steps that it takes to find the cells of so many items with so many bytes in all. */
  cellSteps(entry: number, items: number, bytes: number): number {
    return this.get(entry, Sketch.depth) * (items + Math.floor(bytes / bytesPerStep));
  }

  /** Returns a bound on what one item adds to `decaySteps`. */
  maxDecaySteps(entry: number, increment: number): number {
    const decays = Math.min(increment, leastChanceLog / Math.abs(Math.log(this.get(entry, Sketch.decay))));
    return this.get(entry, Sketch.depth) * decays * stepsPerDraw;
  }

  isListed(entry: number, bytes: Uint8Array, offset: number, length: number): boolean {
    return this.#find(entry, bytes, offset, length) !== 0;
  }

  /** Returns the highest count among the item's cells. For a listed item, cells below the heap's least count are left out. */
  count(entry: number, bytes: Uint8Array, offset: number, length: number): number {
    const { f64, i32 } = this.arena;
    const print = murmurHash2(bytes, offset, length, printSeed);
    let highest = 0;
    for (let line = 0; line < this.get(entry, Sketch.depth); line++) {
      const cell = this.#cell(entry, line, murmurHash2(bytes, offset, length, line));
      if (i32[cell] === print) highest = Math.max(highest, i32[cell + 1]! >>> 0);
    }
    return highest < f64[this.row(entry, 1) + Item.count]! && this.isListed(entry, bytes, offset, length) ? 0 : highest;
  }

  /** Counts an item. Returns the name of the item that it pushes out of the heap, if any. The arena must have room for its name. */
  add(entry: number, bytes: Uint8Array, offset: number, length: number, increment: number): Uint8Array | undefined {
    const print = murmurHash2(bytes, offset, length, printSeed);
    let highest = 0;
    for (let line = 0; line < this.get(entry, Sketch.depth); line++) {
      highest = Math.max(highest, this.#addToCell(entry, this.#cell(entry, line, murmurHash2(bytes, offset, length, line)), print, increment));
    }
    if (highest < this.arena.f64[this.row(entry, 1) + Item.count]!) return undefined;
    const listed = this.#find(entry, bytes, offset, length);
    const position = listed === 0 ? 1 : listed;
    const row = this.row(entry, position);
    const expelled = listed === 0 ? this.#rename(row, bytes.subarray(offset, offset + length)) : undefined;
    this.arena.f64[row + Item.print] = print;
    this.arena.f64[row + Item.count] = highest;
    this.#siftDown(entry, position);
    return expelled;
  }

  /** Returns the index of a cell in `arena.i32`. */
  #cell(entry: number, line: number, hash: number): number {
    const width = this.get(entry, Sketch.width) >>> 0;
    return (this.arena.f64[this.row(entry, 0) + Row.address]! + line * width + ((hash >>> 0) % width)) * 2;
  }

  /** Returns the cell's new count if it is the item's then, and else 0. */
  #addToCell(entry: number, cell: number, print: number, increment: number): number {
    const { i32 } = this.arena;
    let count = i32[cell + 1]! >>> 0;
    let units = increment;
    while (count > 0 && i32[cell] !== print) {
      const spent = this.#unitsUntilDecay(entry, count, units);
      if (spent > units) return 0;
      i32[cell + 1] = --count;
      // The unit that takes the last count away is the first of the new item's.
      units -= count > 0 ? spent : spent - 1;
    }
    i32[cell] = print;
    count = Math.min(count + units, maxCount);
    i32[cell + 1] = count;
    return count;
  }

  /**
   * Each unit of an increment lowers a count with the probability decay^count. Returns how many units it takes until one does, or
   * any number above `units`. One draw from the geometric distribution stands for a draw per unit.
   */
  #unitsUntilDecay(entry: number, count: number, units: number): number {
    const probability = this.get(entry, Sketch.decay) ** count;
    const draw = this.#random(entry);
    this.decaySteps += stepsPerDraw;
    return draw >= probability * units ? units + 1 : 1 + Math.floor(Math.log1p(-draw) / Math.log1p(-probability));
  }

  /** Returns a uniform number in (0, 1), by SplitMix32. */
  #random(entry: number): number {
    const state = (this.get(entry, Sketch.randomState) + 0x9e3779b9) | 0;
    this.set(entry, Sketch.randomState, state);
    const once = Math.imul(state ^ (state >>> 16), 0x85ebca6b);
    const twice = Math.imul(once ^ (once >>> 13), 0xc2b2ae35);
    return (((twice ^ (twice >>> 16)) >>> 0) + 0.5) / uint32Range;
  }

  /** Returns the item's position in the heap, from 1, or 0. */
  #find(entry: number, bytes: Uint8Array, offset: number, length: number): number {
    const { f64, u8 } = this.arena;
    const print = murmurHash2(bytes, offset, length, printSeed);
    for (let position = this.rowCount(entry) - 1; position > 0; position--) {
      const row = this.row(entry, position);
      if (f64[row + Item.print] !== print || f64[row + Row.bytes] !== length || f64[row + Row.address] === 0) continue;
      const name = f64[row + Row.address]! * 8;
      let same = 0;
      while (same < length && u8[name + same] === bytes[offset + same]) same++;
      if (same === length) return position;
    }
    return 0;
  }

  /** Gives a row of the heap another name, and returns the one that it had. */
  #rename(row: number, name: Uint8Array): Uint8Array | undefined {
    const old = this.block(row);
    const expelled = this.arena.f64[row + Row.address] === 0 ? undefined : copyOf(old, 0, old.length);
    this.freeBlock(row);
    this.storeBlock(row, name);
    return expelled;
  }

  /** Ties decide which item leaves next, so they are broken as in Redis: an item passes an equal child at its first step only. */
  #siftDown(entry: number, start: number): void {
    const { f64 } = this.arena;
    const k = this.rowCount(entry) - 1;
    for (let position = start; position * 2 <= k;) {
      const left = position * 2;
      const child = left < k && f64[this.row(entry, left + 1) + Item.count]! < f64[this.row(entry, left) + Item.count]! ? left + 1 : left;
      const [row, childRow] = [this.row(entry, position), this.row(entry, child)];
      const lead = f64[row + Item.count]! - f64[childRow + Item.count]!;
      if (lead < 0 || (lead === 0 && position !== start)) return;
      for (let field = 0; field <= Item.count; field++) {
        const value = f64[row + field]!;
        f64[row + field] = f64[childRow + field]!;
        f64[childRow + field] = value;
      }
      position = child;
    }
  }
}
