/**
 * Finds the keys with the most weight among any number of keys, in memory of a fixed size: space-saving (Metwally, Agrawal and El Abbadi,
 * 2005) in groups of eight. A key that is not there takes the place of the lightest in its group and inherits its weight, so that it
 * stays if it comes often. What it inherited is not told, so a key is never said to have more weight than it has. A key with more than
 * a few thousandths of the whole weight is found, and one that was always there has its exact weight.
 *
 * Weights are handed over in `weight`, since a fraction that is an argument may be put on the JavaScript heap.
 */
import { compareBytes } from '../base/compare-bytes.ts';
import { copyBytes } from '../base/copy-bytes.ts';
import type { Layout } from './layout.ts';

const groupBits = 7;
const groupSize = 8;
const entryCount = groupSize << groupBits;
/** Longer names are told by their beginning. */
export const nameBytesMax = 512;

export interface HeavyKey {
  readonly name: Uint8Array;
  readonly db: number;
  readonly weight: number;
}

export class HeaviestKeys {
  /** The database of the keys that are added; always 0 where those of all databases count as one. */
  db = 0;
  readonly #weights: Float64Array;
  readonly #inherited: Float64Array;
  readonly #hashes: Int32Array;
  readonly #lengths: Int32Array;
  readonly #dbs: Int32Array;
  readonly #names: Uint8Array;

  constructor(layout: Layout) {
    this.#weights = layout.floats(entryCount);
    this.#inherited = layout.floats(entryCount);
    this.#hashes = layout.words(entryCount);
    this.#lengths = layout.words(entryCount);
    this.#dbs = layout.words(entryCount);
    this.#names = layout.bytes(entryCount * nameBytesMax);
  }

  /** Adds `weight[0]` to the weight of a key. */
  add(bytes: Uint8Array, offset: number, length: number, hash: number, weight: Float64Array): void {
    const first = (hash >>> (32 - groupBits)) * groupSize;
    const weights = this.#weights;
    let lightest = first;
    for (let i = first; i < first + groupSize; i++) {
      if (this.#hashes[i] === hash && this.#dbs[i] === this.db && weights[i]! > 0 && this.#isNamed(i, bytes, offset, length)) {
        weights[i]! += weight[0]!;
        return;
      }
      if (weights[i]! < weights[lightest]!) lightest = i;
    }
    this.#inherited[lightest] = weights[lightest]!;
    weights[lightest]! += weight[0]!;
    this.#hashes[lightest] = hash;
    this.#lengths[lightest] = length;
    this.#dbs[lightest] = this.db;
    copyBytes(this.#names, lightest * nameBytesMax, bytes, offset, Math.min(length, nameBytesMax));
  }

  clear(): void {
    this.#weights.fill(0);
  }

  /** Multiplies all weights by `factor`, so that what is new counts more. */
  fade(factor: number): void {
    for (let i = 0; i < entryCount; i++) {
      this.#weights[i]! *= factor;
      this.#inherited[i]! *= factor;
    }
  }

  /** Returns the `countMax` heaviest keys, the heaviest first. */
  list(countMax: number): HeavyKey[] {
    const own = this.#weights.map((weight, entry) => weight - this.#inherited[entry]!);
    // Numbers alone are sorted quickly, so the keys are picked by the least weight that is told.
    const least = own.toSorted().at(-countMax) ?? 0;
    const heaviest: number[] = [];
    for (let entry = 0; entry < entryCount; entry++) if (own[entry]! > 0 && own[entry]! >= least) heaviest.push(entry);
    return heaviest.toSorted((a, b) => own[b]! - own[a]!).slice(0, countMax)
      .map((entry) => ({ name: this.#nameOf(entry), db: this.#dbs[entry]!, weight: own[entry]! }));
  }

  /** Returns a copy of the name, without the rest of the shared memory. */
  #nameOf(entry: number): Uint8Array {
    const at = entry * nameBytesMax;
    return new Uint8Array(this.#names.subarray(at, at + Math.min(this.#lengths[entry]!, nameBytesMax)));
  }

  #isNamed(entry: number, bytes: Uint8Array, offset: number, length: number): boolean {
    if (this.#lengths[entry] !== length) return false;
    const kept = Math.min(length, nameBytesMax);
    return compareBytes(this.#names, entry * nameBytesMax, kept, bytes, offset, kept) === 0;
  }
}
