/**
 * Finds what belongs to the scripts in use by the bytes with which requests name them: a digest, or the whole text. To make a string
 * for each call takes longer than most scripts.
 */
import { cachedArgumentBytesMax, cachedArgumentCount } from '../base/capacities.ts';
import { copyOf } from '../base/copy-bytes.ts';

/** About the number of bytes that decide about an argument's place. */
const samples = 8;
const nothing = new Uint8Array(0);

export class ArgumentCache<Value> {
  readonly #arguments: Uint8Array[] = Array.from({ length: cachedArgumentCount }, () => nothing);
  readonly #values: (Value | undefined)[] = Array.from({ length: cachedArgumentCount }, () => undefined);
  #generation = 0;
  #changeCount = 0;

  /** Returns the value, or undefined if the argument is not known here. */
  find(bytes: Uint8Array, offset: number, length: number): Value | undefined {
    const place = placeOf(bytes, offset, length);
    const known = this.#arguments[place]!;
    if (known.length !== length) return undefined;
    for (let i = 0; i < length; i++) if (known[i] !== bytes[offset + i]) return undefined;
    return this.#values[place];
  }

  /** Keeps a value, perhaps in the place of another argument's. */
  set(bytes: Uint8Array, offset: number, length: number, value: Value): void {
    if (length > cachedArgumentBytesMax) return;
    const place = placeOf(bytes, offset, length);
    this.#arguments[place] = copyOf(bytes, offset, offset + length);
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

function placeOf(bytes: Uint8Array, offset: number, length: number): number {
  const step = Math.max(1, Math.floor(length / samples));
  let hash = length;
  for (let i = 0; i < length; i += step) hash = (Math.imul(hash, 31) + bytes[offset + i]!) | 0;
  return (hash ^ (hash >>> 12)) & (cachedArgumentCount - 1);
}
