/**
 * The dictionaries by which a node's values are compressed, in memory that all threads share. Each type of value has a
 * current one for new values. A dictionary counts its users: its values, and its type while it is current. Whoever
 * takes the last one away erases it.
 *
 *   int32 generation | current of each type | users, version and length of each | uint64 tables of each | bytes of each
 */
import { type Dictionary, zstd } from '../base/zstd.ts';

/** Dictionaries are numbered from 1 to before this, and 0 stands for none. */
export const dictionaryEnd = 64;
export const dictionaryBytesMax: number = 33 * 1024;
/** Types are numbered below this. */
export const typeEnd = 7;

const Word = {
  generation: 0,
  current: 1,
  users: 8,
  version: 8 + dictionaryEnd,
  length: 8 + 2 * dictionaryEnd,
} as const;
const wordCount = Word.length + dictionaryEnd;
const bytesAt = wordCount * 4 + dictionaryEnd * 16;
/** In the place of the users: nobody has the number, or a thread is writing or erasing its dictionary. */
const [vacant, inWork] = [0, -1];

export class Dictionaries {
  readonly #buffer: SharedArrayBuffer;
  readonly #words: Int32Array;
  readonly #tables: BigUint64Array;
  readonly #known: ((Dictionary & { readonly version: number }) | undefined)[] = [];

  static memory(): SharedArrayBuffer {
    return new SharedArrayBuffer(bytesAt + dictionaryEnd * dictionaryBytesMax);
  }

  constructor(buffer: SharedArrayBuffer = Dictionaries.memory()) {
    this.#buffer = buffer;
    this.#words = new Int32Array(buffer, 0, wordCount);
    this.#tables = new BigUint64Array(buffer, wordCount * 4, 2 * dictionaryEnd);
  }

  /** Changes with each `forget`. */
  get generation(): number {
    return this.#words[Word.generation]!;
  }

  get count(): number {
    return this.#words.subarray(Word.users, Word.users + dictionaryEnd).filter((users) => users > 0).length;
  }

  /** Returns a dictionary of which the caller is a user. */
  at(number: number): Dictionary | undefined {
    if (number === 0) return undefined;
    const version = this.#words[Word.version + number]!;
    const known = this.#known[number];
    if (known?.version === version) return known;
    const bytes = this.#bytesOf(number).subarray(0, this.#words[Word.length + number]);
    const [packing, unpacking] = [this.#tables[2 * number]!, this.#tables[2 * number + 1]!];
    this.#known[number] = { bytes, packing, unpacking, version };
    return this.#known[number];
  }

  /** Makes the caller a user of a type's current dictionary, and returns its number. `release` has to follow. */
  acquire(type: number): number {
    for (;;) {
      const number = Atomics.load(this.#words, Word.current + type);
      if (number === 0) return 0;
      const users = Atomics.load(this.#words, Word.users + number);
      if (users > 0 && Atomics.compareExchange(this.#words, Word.users + number, users, users + 1) === users)
        return number;
    }
  }

  release(number: number): void {
    if (number === 0) return;
    for (;;) {
      const users = Atomics.load(this.#words, Word.users + number);
      if (Atomics.compareExchange(this.#words, Word.users + number, users, users - 1 || inWork) !== users) continue;
      if (users === 1) this.#erase(number);
      return;
    }
  }

  /** Makes a dictionary the current one of a type, unless all numbers are taken. */
  add(type: number, bytes: Uint8Array): void {
    const words = this.#words;
    let number = 1;
    while (number < dictionaryEnd && Atomics.compareExchange(words, Word.users + number, vacant, inWork) !== vacant)
      number++;
    if (number === dictionaryEnd) return;
    const copy = this.#bytesOf(number).subarray(0, bytes.length);
    copy.set(bytes);
    const { packing, unpacking } = zstd().digest(copy);
    this.#tables.set([packing, unpacking], 2 * number);
    words[Word.length + number] = bytes.length;
    words[Word.version + number]!++;
    Atomics.store(words, Word.users + number, 1);
    this.release(Atomics.exchange(words, Word.current + type, number));
  }

  /**
   * Has all dictionaries go with their values, and all samples with their next use. The caller has all shards' locks.
   */
  forget(): void {
    this.#words[Word.generation]!++;
    for (let type = 0; type < typeEnd; type++) this.release(Atomics.exchange(this.#words, Word.current + type, 0));
  }

  #erase(number: number): void {
    zstd().release(this.at(number)!);
    this.#bytesOf(number).fill(0);
    Atomics.store(this.#words, Word.users + number, vacant);
  }

  #bytesOf(number: number): Uint8Array {
    return new Uint8Array(this.#buffer, bytesAt + number * dictionaryBytesMax, dictionaryBytesMax);
  }
}
