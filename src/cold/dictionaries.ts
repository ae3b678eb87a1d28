/**
 * The dictionaries by which a node's values are compressed, in memory that all threads share. New values use the newest. Each stays until the
 * process ends, since values may still need it, and so none is added to `countMax` of them.
 *
 *   int32 newest | int32 taken | uint64 digest of each | content of each
 */
import { type Dictionary, zstd } from '../base/zstd.ts';

export const dictionaryBytes = 32 * 1024;
const countMax = 32;
const [newestWord, takenWord] = [0, 1];
const digestsAt = 8;
const contentsAt = digestsAt + countMax * 8;

export class Dictionaries {
  readonly #buffer: SharedArrayBuffer;
  readonly #words: Int32Array;
  readonly #digests: BigUint64Array;
  readonly #known: (Dictionary | undefined)[] = [];

  static memory(): SharedArrayBuffer {
    return new SharedArrayBuffer(contentsAt + countMax * dictionaryBytes);
  }

  constructor(buffer: SharedArrayBuffer = Dictionaries.memory()) {
    this.#buffer = buffer;
    this.#words = new Int32Array(buffer, 0, 2);
    this.#digests = new BigUint64Array(buffer, digestsAt, countMax);
  }

  /** Dictionaries are numbered from 1 on, and 0 stands for none. */
  get newest(): number {
    return Atomics.load(this.#words, newestWord);
  }

  get isFull(): boolean {
    return this.newest === countMax;
  }

  at(number: number): Dictionary | undefined {
    if (number === 0) return undefined;
    return this.#known[number] ??= { content: this.#contentOf(number), digest: this.#digests[number - 1]! };
  }

  /** Adds the successor of dictionary `former`, unless another thread has done so. */
  add(former: number, content: Uint8Array): void {
    if (former === countMax || Atomics.compareExchange(this.#words, takenWord, former, former + 1) !== former) return;
    this.#contentOf(former + 1).set(content);
    this.#digests[former] = zstd().digest(content);
    Atomics.store(this.#words, newestWord, former + 1);
  }

  #contentOf(number: number): Uint8Array {
    return new Uint8Array(this.#buffer, contentsAt + (number - 1) * dictionaryBytes, dictionaryBytes);
  }
}
