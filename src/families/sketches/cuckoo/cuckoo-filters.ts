/**
 * Cuckoo filters (Fan and others, 2014), with the hash of Redis and its order of slots, so that both put each item in the same
 * place. A filter is a list of layers, one row each. A layer is a power of two of buckets, and a bucket some slots of one byte: a
 * fingerprint, or 0. A fingerprint may be in two buckets of a layer, of which each follows from the other.
 */
import { WideMurmurHash64A } from '../../../structures/kernels/wide-murmur-hash64a.ts';
import { changeMark } from '../../../keyspace/change-mark.ts';
import type { Arena } from '../../../memory/arena.ts';
import { firstField, firstRowField, Row, SketchKind } from '../sketch-kind.ts';

export const Filter = {
  items: firstField, deletions: firstField + 1, bucketSize: firstField + 2, maxIterations: firstField + 3, expansion: firstField + 4,
} as const;
const Layer = { buckets: firstRowField } as const;

export interface CuckooShape {
  readonly items: number;
  readonly deletions: number;
  readonly layers: number;
  /** The number of buckets in the first layer. */
  readonly buckets: number;
  readonly bucketSize: number;
  readonly maxIterations: number;
  /** The factor between the sizes of two layers: a power of two, or 0 for a filter that does not grow. */
  readonly expansion: number;
}

/** The bounds that follow from the widths of these numbers in Redis. */
export const maxLayers = 65_535;
export const maxIterationsLimit = 65_535;
export const maxBucketSize = 255;
const none = -1;

/** Returns the least power of two that is at least `n`, and 0 for 0. */
export function nextPowerOfTwo(n: number): number {
  return n === 0 ? 0 : 2 ** (32 - Math.clz32(n - 1));
}

/** Returns the number of buckets in each layer. */
export function layerBuckets({ layers, buckets, expansion }: CuckooShape): number[] {
  return Array.from({ length: layers }, (_, i) => buckets * expansion ** i);
}

export class CuckooFilters extends SketchKind {
  /** The steps (limits.ts) that additions have taken to move other items, since somebody has last set this to 0. */
  movingSteps = 0;
  readonly #murmur = new WideMurmurHash64A(0);
  /** The current item: its fingerprint, and the lower 32 bits of its hash, which hold the number of its first bucket. */
  #print = 0;
  #hash = 0;
  /** The number of slots in a bucket of the current filter. */
  #bucketSize = 0;

  constructor(arena: Arena) {
    super(arena, Filter, Layer);
  }

  /** Gives an entry a filter whose layers are yet to be added. Throws ArenaFullError. */
  create(entry: number, shape: CuckooShape): void {
    this.createRoot(entry, 0);
    this.set(entry, Filter.items, shape.items);
    this.set(entry, Filter.deletions, shape.deletions);
    this.set(entry, Filter.bucketSize, shape.bucketSize);
    this.set(entry, Filter.maxIterations, shape.maxIterations);
    this.set(entry, Filter.expansion, shape.expansion);
  }

  /** Appends an empty layer, and returns its row. Throws ArenaFullError. */
  addLayer(entry: number, buckets: number): number {
    const row = this.addRow(entry, buckets * this.get(entry, Filter.bucketSize));
    this.arena.f64[row + Layer.buckets] = buckets;
    return row;
  }

  /** Appends the next layer. Returns false if there is no room for it, or the filter would have more than `maxBytes`. */
  grow(entry: number, maxBytes: number): boolean {
    const buckets = this.bucketsOf(this.lastRow(entry)) * this.get(entry, Filter.expansion);
    const row = this.rowCount(entry) < maxLayers ? this.tryAddRow(entry, buckets * this.get(entry, Filter.bucketSize), maxBytes) : 0;
    if (row !== 0) this.arena.f64[row + Layer.buckets] = buckets;
    return row !== 0;
  }

  shape(entry: number): CuckooShape {
    return {
      items: this.get(entry, Filter.items), deletions: this.get(entry, Filter.deletions), layers: this.rowCount(entry),
      buckets: this.bucketsOf(this.row(entry, 0)), bucketSize: this.get(entry, Filter.bucketSize),
      maxIterations: this.get(entry, Filter.maxIterations), expansion: this.get(entry, Filter.expansion),
    };
  }

  bucketsOf(row: number): number {
    return this.arena.f64[row + Layer.buckets]!;
  }

  /** Returns a bound on the steps that it takes to look for an item or a free slot. */
  lookUpSteps(entry: number): number {
    return this.rowCount(entry) * 2 * this.#bucketSteps(entry);
  }

  /** Returns a bound on the steps of an addition, without those of a new layer. */
  additionSteps(entry: number): number {
    return this.lookUpSteps(entry) + this.get(entry, Filter.maxIterations) * this.#bucketSteps(entry);
  }

  nextLayerBytes(entry: number): number {
    return this.arena.f64[this.lastRow(entry) + Row.bytes]! * this.get(entry, Filter.expansion);
  }

  /** Makes an item the current one, which the methods below are about. */
  select(entry: number, bytes: Uint8Array, offset: number, length: number): void {
    const murmur = this.#murmur;
    murmur.hash(bytes, offset, length);
    // The hash modulo 255 is that of the sum of its halves, since 2^32 modulo 255 is 1.
    this.#print = ((((murmur.hi >>> 0) % 255) + ((murmur.lo >>> 0) % 255)) % 255) + 1;
    this.#hash = murmur.lo;
    this.#bucketSize = this.get(entry, Filter.bucketSize) | 0;
  }

  has(entry: number): boolean {
    return this.#findInNewest(entry, this.#print) !== none;
  }

  /** Returns how often the fingerprint is in the item's buckets. As in Redis, a bucket that is both of them counts twice. */
  count(entry: number): number {
    const { u8 } = this.arena;
    let count = 0;
    for (let i = this.rowCount(entry) - 1; i >= 0; i--) {
      const first = this.#bucket(this.row(entry, i), this.#hash);
      const second = this.#bucket(this.row(entry, i), otherHash(this.#hash, this.#print));
      for (let slot = 0; slot < this.#bucketSize; slot++) count += Number(u8[first + slot] === this.#print) + Number(u8[second + slot] === this.#print);
    }
    return count;
  }

  /** Returns false if there is no free slot for the item; nothing has changed then. */
  add(entry: number): boolean {
    changeMark.isSet = true;
    const free = this.#findInNewest(entry, 0);
    if (free !== none) this.arena.u8[free] = this.#print;
    else if (!this.#displace(this.lastRow(entry), this.get(entry, Filter.maxIterations), this.#bucketSteps(entry))) return false;
    this.increment(entry, Filter.items);
    return true;
  }

  /** Removes the item once. Returns whether it was there. */
  remove(entry: number): boolean {
    const slot = this.#findInNewest(entry, this.#print);
    if (slot === none) return false;
    changeMark.isSet = true;
    this.arena.u8[slot] = 0;
    // A filter that was loaded in chunks may have more fingerprints than its header says.
    const items = Math.max(0, this.get(entry, Filter.items) - 1);
    this.set(entry, Filter.items, items);
    this.increment(entry, Filter.deletions);
    if (this.rowCount(entry) > 1 && this.get(entry, Filter.deletions) > items * 0.1) this.compact(entry, false);
    return true;
  }

  /** Moves fingerprints to older layers, and frees the newest while they become empty. Only if `isThorough` it goes on beyond that. */
  compact(entry: number, isThorough: boolean): void {
    changeMark.isSet = true;
    this.#bucketSize = this.get(entry, Filter.bucketSize) | 0;
    for (let layer = this.rowCount(entry) - 1; layer > 0; layer--) {
      if (this.#drain(entry, layer) && layer === this.rowCount(entry) - 1) this.removeLastRow(entry);
      else if (!isThorough) break;
    }
    this.set(entry, Filter.deletions, 0);
  }

  /** Moves each fingerprint of a layer to the oldest layer with room for it. Returns whether all have gone. */
  #drain(entry: number, layer: number): boolean {
    const slots = this.block(this.row(entry, layer));
    let isEmpty = true;
    for (let slot = 0; slot < slots.length; slot++) {
      if (slots[slot] === 0) continue;
      this.#print = slots[slot]!;
      this.#hash = (slot / this.#bucketSize) | 0;
      let free = none;
      for (let older = 0; older < layer && free === none; older++) free = this.#findInLayer(this.row(entry, older), 0);
      if (free === none) {
        isEmpty = false;
      } else {
        this.arena.u8[free] = this.#print;
        slots[slot] = 0;
      }
    }
    return isEmpty;
  }

  /**
   * Puts the fingerprint in place of another, that one into its other bucket, and so on until one finds a free slot. If none has
   * after `maxIterations` steps, all are taken back and the result is false.
   */
  #displace(row: number, maxIterations: number, stepsPerMove: number): boolean {
    const { u8 } = this.arena;
    let [hash, print] = [this.#hash, this.#print];
    for (let step = 0; step < maxIterations; step++) {
      this.movingSteps += stepsPerMove;
      print = exchange(u8, this.#bucket(row, hash) + (step % this.#bucketSize), print);
      hash = otherHash(hash, print);
      const free = this.#findInBucket(this.#bucket(row, hash), 0);
      if (free === none) continue;
      u8[free] = print;
      return true;
    }
    for (let step = maxIterations - 1; step >= 0; step--) {
      hash = otherHash(hash, print);
      print = exchange(u8, this.#bucket(row, hash) + (step % this.#bucketSize), print);
    }
    return false;
  }

  /** Returns the offset of the first of the item's slots that holds `byte`, from the newest layer down, or `none`. */
  #findInNewest(entry: number, byte: number): number {
    let slot = none;
    for (let i = this.rowCount(entry) - 1; i >= 0 && slot === none; i--) slot = this.#findInLayer(this.row(entry, i), byte);
    return slot;
  }

  #findInLayer(row: number, byte: number): number {
    const slot = this.#findInBucket(this.#bucket(row, this.#hash), byte);
    return slot === none ? this.#findInBucket(this.#bucket(row, otherHash(this.#hash, this.#print)), byte) : slot;
  }

  #findInBucket(bucket: number, byte: number): number {
    const { u8 } = this.arena;
    for (let slot = 0; slot < this.#bucketSize; slot++) {
      if (u8[bucket + slot] === byte) return bucket + slot;
    }
    return none;
  }

  #bucketSteps(entry: number): number {
    return 1 + (this.get(entry, Filter.bucketSize) >> 2);
  }

  /** Returns the offset of a hash's bucket. A layer has at most 2^32 of them. */
  #bucket(row: number, hash: number): number {
    const { f64 } = this.arena;
    return f64[row + Row.address]! * 8 + ((hash & (f64[row + Layer.buckets]! - 1)) >>> 0) * this.#bucketSize;
  }
}

function otherHash(hash: number, print: number): number {
  return hash ^ Math.imul(print, 0x5bd1e995);
}

/** Stores a byte, and returns the one that was there. */
function exchange(bytes: Uint8Array, at: number, byte: number): number {
  const old = bytes[at]!;
  bytes[at] = byte;
  return old;
}
