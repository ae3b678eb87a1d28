/**
 * Scalable Bloom filters (Almeida and others, 2007), with the hashes and sizes of Redis. A filter is a list of layers, one row
 * each. Items go into the newest; when that has its capacity, a larger one with half its error rate follows.
 *
 * An item has two hashes a and b of 64 bits. Its bit number i in a layer is ((a + i × b) mod 2^64) mod the layer's bits.
 */
import { WideMurmurHash64A } from '../../../structures/kernels/wide-murmur-hash64a.ts';
import { changeMark } from '../../../keyspace/change-mark.ts';
import type { Arena } from '../../../memory/arena.ts';
import { murmurHash2 } from '../murmur-hash2.ts';
import { Outcome } from '../outcome.ts';
import { firstField, firstRowField, Row, SketchKind } from '../sketch-kind.ts';

export const Filter = { items: firstField, options: firstField + 1, expansion: firstField + 2 } as const;
export const Layer = {
  capacity: firstRowField, items: firstRowField + 1, errorRate: firstRowField + 2, bitsPerItem: firstRowField + 3, hashes: firstRowField + 4,
  bits: firstRowField + 5,
  /** Not 0 in layers of old filters, which use 2^log2Bits bits. */
  log2Bits: firstRowField + 6,
  /** The number of bits in use, and 2^64 modulo that. */
  modulus: firstRowField + 7, wrap: firstRowField + 8,
} as const;

/** The bits of `Filter.options`. Only old filters lack the first two. */
export const Option = { notRounded: 1, hash64: 4, nonScaling: 8 } as const;

/** What is stored of a layer beside its bits. */
export interface LayerShape {
  readonly capacity: number;
  readonly items: number;
  readonly errorRate: number;
  readonly bitsPerItem: number;
  readonly hashes: number;
  readonly bits: number;
  readonly log2Bits: number;
  readonly bytes: number;
}

export interface BloomShape {
  readonly items: number;
  readonly options: number;
  readonly expansion: number;
  readonly layers: readonly LayerShape[];
}

/** An error rate is a double, so it can be halved about 1,075 times. No filter has more layers, and no layer more hashes. */
export const maxHalvings = 1100;
/** ln 2 and its square, with as many digits as Redis has, since the sizes of layers follow from them. */
const [ln2, ln2Squared] = [0.693_147_180_559_945, 0.480_453_013_918_201];
const [seedHi, seedLo] = [0xc6a4a793 | 0, 0x5bd1e995];
const seed32 = 0x9747b28c | 0;

/** Returns the shape of an empty layer. Its `bytes` are not finite if the error rate is 0. */
export function layerShape(capacity: number, errorRate: number, options: number): LayerShape {
  const bitsPerItem = -Math.log(errorRate) / ln2Squared;
  const wantedBits = Math.max(1, capacity * bitsPerItem);
  const log2Bits = (options & Option.notRounded) === 0 ? Math.floor(Math.log2(wantedBits)) + 1 : 0;
  const leastBits = log2Bits === 0 ? Math.floor(wantedBits) : 2 ** log2Bits;
  const spareItems = log2Bits === 0 ? 0 : Math.floor(Math.floor(leastBits - wantedBits) / bitsPerItem);
  const bits = Math.ceil(leastBits / 64) * 64;
  return { capacity: capacity + spareItems, items: 0, errorRate, bitsPerItem, hashes: Math.ceil(ln2 * bitsPerItem), bits, log2Bits, bytes: bits / 8 };
}

export class BloomFilters extends SketchKind {
  readonly #murmur = new WideMurmurHash64A(0);
  /** The two hashes of the current item, as int32 words. */
  #aHi = 0;
  #aLo = 0;
  #bHi = 0;
  #bLo = 0;

  constructor(arena: Arena) {
    super(arena, Filter, Layer);
  }

  /** Gives an entry a filter without any bit set. Throws ArenaFullError. */
  create(entry: number, { items, options, expansion, layers }: BloomShape): void {
    this.createRoot(entry, 0);
    this.set(entry, Filter.items, items);
    this.set(entry, Filter.options, options);
    this.set(entry, Filter.expansion, expansion);
    for (const layer of layers) this.addLayer(entry, layer);
  }

  /** Appends a layer without any bit set, and returns its row. Throws ArenaFullError. */
  addLayer(entry: number, shape: LayerShape): number {
    const row = this.addRow(entry, shape.bytes);
    this.#setShape(row, shape);
    return row;
  }

  shape(entry: number): BloomShape {
    const { f64 } = this.arena;
    const layers = this.rows(entry).map((row) => ({
      capacity: f64[row + Layer.capacity]!, items: f64[row + Layer.items]!, errorRate: f64[row + Layer.errorRate]!,
      bitsPerItem: f64[row + Layer.bitsPerItem]!, hashes: f64[row + Layer.hashes]!, bits: f64[row + Layer.bits]!,
      log2Bits: f64[row + Layer.log2Bits]!, bytes: f64[row + Row.bytes]!,
    }));
    return { items: this.get(entry, Filter.items), options: this.get(entry, Filter.options), expansion: this.get(entry, Filter.expansion), layers };
  }

  isScaling(entry: number): boolean {
    return (this.get(entry, Filter.options) & Option.nonScaling) === 0;
  }

  /** Returns a bound on the steps of one item (limits.ts). */
  lookUpSteps(entry: number): number {
    let hashes = 0;
    for (let i = this.rowCount(entry) - 1; i >= 0; i--) hashes += this.arena.f64[this.row(entry, i) + Layer.hashes]!;
    return 2 * this.rowCount(entry) + (hashes >> 2);
  }

  /** Returns about how many bytes of new layers so many further items take. */
  growthBytes(entry: number, items: number): number {
    const { f64 } = this.arena;
    const newest = this.lastRow(entry);
    const expansion = this.get(entry, Filter.expansion);
    const lacking = items - (f64[newest + Layer.capacity]! - f64[newest + Layer.items]!);
    if (lacking <= 0 || !this.isScaling(entry)) return 0;
    return (Math.max(lacking, f64[newest + Layer.capacity]!) * expansion * f64[newest + Layer.bitsPerItem]!) / 8;
  }

  has(entry: number, bytes: Uint8Array, offset: number, length: number): boolean {
    this.#hash(entry, bytes, offset, length);
    return this.#isInLayers(entry, this.rowCount(entry));
  }

  /** Adds an item unless the filter seems to have it, or its newest layer is full. Returns the Outcome. */
  add(entry: number, bytes: Uint8Array, offset: number, length: number): number {
    const { f64 } = this.arena;
    const newest = this.lastRow(entry);
    const layerCount = this.rowCount(entry);
    this.#hash(entry, bytes, offset, length);
    if (f64[newest + Layer.items]! >= f64[newest + Layer.capacity]!) return this.#isInLayers(entry, layerCount) ? Outcome.present : Outcome.full;
    if (this.#isInLayers(entry, layerCount - 1) || this.#probe(newest, true)) return Outcome.present;
    changeMark.isSet = true;
    f64[newest + Layer.items]! += 1;
    this.increment(entry, Filter.items);
    return Outcome.added;
  }

  /** Appends the next layer. Returns false if there is no room for it, or the filter would have more than `maxBytes`. */
  grow(entry: number, maxBytes: number): boolean {
    const { options, expansion, layers } = this.shape(entry);
    const last = layers.at(-1)!;
    const shape = layerShape(last.capacity * expansion, last.errorRate / 2, options);
    const row = shape.capacity > 0 && layers.length < maxHalvings ? this.tryAddRow(entry, shape.bytes, maxBytes) : 0;
    if (row !== 0) this.#setShape(row, shape);
    return row !== 0;
  }

  #setShape(row: number, shape: LayerShape): void {
    const { f64 } = this.arena;
    const modulus = shape.log2Bits === 0 ? shape.bits : 2 ** shape.log2Bits;
    f64[row + Layer.capacity] = shape.capacity;
    f64[row + Layer.items] = shape.items;
    f64[row + Layer.errorRate] = shape.errorRate;
    f64[row + Layer.bitsPerItem] = shape.bitsPerItem;
    f64[row + Layer.hashes] = shape.hashes;
    f64[row + Layer.bits] = shape.bits;
    f64[row + Layer.log2Bits] = shape.log2Bits;
    f64[row + Layer.modulus] = modulus;
    f64[row + Layer.wrap] = 2 ** 64 % modulus;
  }

  #hash(entry: number, bytes: Uint8Array, offset: number, length: number): void {
    if ((this.get(entry, Filter.options) & Option.hash64) === 0) {
      this.#aHi = this.#bHi = 0;
      this.#aLo = murmurHash2(bytes, offset, length, seed32);
      this.#bLo = murmurHash2(bytes, offset, length, this.#aLo);
      return;
    }
    const murmur = this.#murmur;
    murmur.reseed(seedHi, seedLo);
    murmur.hash(bytes, offset, length);
    this.#aHi = murmur.hi;
    this.#aLo = murmur.lo;
    murmur.reseed(murmur.hi, murmur.lo);
    murmur.hash(bytes, offset, length);
    this.#bHi = murmur.hi;
    this.#bLo = murmur.lo;
  }

  /** Whether one of the oldest `count` layers has all bits of the current item. */
  #isInLayers(entry: number, count: number): boolean {
    for (let i = count - 1; i >= 0; i--) {
      if (this.#probe(this.row(entry, i), false)) return true;
    }
    return false;
  }

  /**
   * Returns whether all bits of the current item were set in a layer, and sets them if asked to. Each bit follows from the one before
   * without a division: it is b further, and 2^64 back where the sum overflows.
   */
  #probe(row: number, sets: boolean): boolean {
    const { f64, u8 } = this.arena;
    const modulus = f64[row + Layer.modulus]!;
    const wrap = f64[row + Layer.wrap]!;
    const start = f64[row + Row.address]! * 8;
    const step = remainder(this.#bHi, this.#bLo, modulus);
    let bit = remainder(this.#aHi, this.#aLo, modulus);
    let hi = this.#aHi;
    let lo = this.#aLo;
    let missing = 0;
    for (let left = f64[row + Layer.hashes]! | 0; left > 0; left--) {
      const at = start + Math.floor(bit * 0.125);
      const mask = 1 << (bit & 7);
      missing |= mask & ~u8[at]!;
      if (sets) u8[at]! |= mask;
      else if (missing !== 0) break;
      // The sums are random, so branches on them would be mispredicted half of the time.
      const nextLo = (lo + this.#bLo) | 0;
      const nextHi = (hi + this.#bHi + carryOf(lo, this.#bLo, nextLo)) | 0;
      bit += step - carryOf(hi, this.#bHi, nextHi) * wrap;
      bit += (Number(bit < 0) - Number(bit >= modulus)) * modulus;
      lo = nextLo;
      hi = nextHi;
    }
    return missing === 0;
  }
}

/** Returns 1 if the unsigned addition of two words, which has given `sum`, has overflowed, and else 0. */
function carryOf(a: number, b: number, sum: number): number {
  return ((a & b) | ((a | b) & ~sum)) >>> 31;
}

/** Returns an unsigned number of two int32 words modulo at most 2^37. No intermediate result has more than 53 bits. */
function remainder(hi: number, lo: number, modulus: number): number {
  const upper = (hi >>> 0) * 65536 + (lo >>> 16);
  const rest = (upper - Math.floor(upper / modulus) * modulus) * 65536 + (lo & 0xffff);
  return rest - Math.floor(rest / modulus) * modulus;
}
