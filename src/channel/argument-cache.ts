/**
 * Finds what belongs to the scripts in use by the bytes with which requests name them: a digest, or the whole text. To make a string
 * for each call takes longer than most scripts.
 */
import { requestViews } from '../base/byte-views.ts';
import { cachedArgumentBytesMax, cachedArgumentCount } from '../base/capacities.ts';
import { copyOf } from '../base/copy-bytes.ts';

/** About the number of words that decide about an argument's place. */
const samples = 4;
const nothing = new DataView(new ArrayBuffer(0));

export class ArgumentCache<Value> {
  readonly #arguments: DataView[] = Array.from({ length: cachedArgumentCount }, () => nothing);
  readonly #values: (Value | undefined)[] = Array.from({ length: cachedArgumentCount }, () => undefined);
  #generation = 0;
  #changeCount = 0;

  /** Returns the value, or undefined if the argument is not known here. */
  find(bytes: Uint8Array, offset: number, length: number): Value | undefined {
    const view = requestViews.of(bytes);
    const place = placeOf(view, offset, length);
    const known = this.#arguments[place]!;
    if (known.byteLength !== length) return undefined;
    let at = 0;
    for (; at <= length - 8; at += 8) {
      if (known.getBigInt64(at, true) !== view.getBigInt64(offset + at, true)) return undefined;
    }
    for (; at < length; at++) if (known.getUint8(at) !== view.getUint8(offset + at)) return undefined;
    return this.#values[place];
  }

  /** Keeps a value, perhaps in the place of another argument's. */
  set(bytes: Uint8Array, offset: number, length: number, value: Value): void {
    if (length > cachedArgumentBytesMax) return;
    const place = placeOf(requestViews.of(bytes), offset, length);
    this.#arguments[place] = new DataView(copyOf(bytes, offset, offset + length).buffer);
    this.#values[place] = value;
  }

  /** Forgets all values if their store has another generation, or has counted other changes, than at the last call. */
  follow(generation: number, changeCount: number): void {
    if (generation === this.#generation && changeCount === this.#changeCount) return;
    this.#generation = generation;
    this.#changeCount = changeCount;
    this.clear();
  }

  clear(): void {
    this.#values.fill(undefined);
  }
}

function placeOf(view: DataView, offset: number, length: number): number {
  const step = Math.max(4, (length / samples) | 0);
  let hash = length;
  for (let i = 0; i <= length - 4; i += step) hash = Math.imul(hash ^ view.getInt32(offset + i, true), 0x9e3779b1);
  return (hash ^ (hash >>> 20)) & (cachedArgumentCount - 1);
}
