/**
 * Plain data that all threads see, and that seldom changes. Whoever finds that it has changed reads it anew.
 *
 *   int32 [0] the lock   [1] the generation   [2] the bytes of the JSON   then the JSON
 */
import type { Layout } from './layout.ts';
import { locked } from './shared-lock.ts';

const Word = { lock: 0, generation: 1, length: 2 } as const;

export class SharedValue<Value> {
  readonly #words: Int32Array;
  readonly #json: Buffer;
  #generation = 0;
  #value: Value;

  constructor(layout: Layout, jsonBytes: number, initial: Value) {
    this.#words = layout.words(3);
    this.#json = layout.text(jsonBytes);
    this.#value = initial;
  }

  /** Counts the changes. */
  get generation(): number {
    return Atomics.load(this.#words, Word.generation);
  }

  /** Whether the value has never been set. This is a plain read (memory-order.ts). */
  get isInitial(): boolean {
    return this.#words[Word.generation] === 0;
  }

  get usedBytes(): number {
    return Atomics.load(this.#words, Word.length);
  }

  /** The object is the same until the next change. */
  get value(): Value {
    if (this.#generation === this.generation) return this.#value;
    const json = locked(this.#words, Word.lock, () => {
      this.#generation = this.generation;
      return this.#json.toString('utf8', 0, this.usedBytes);
    });
    return (this.#value = JSON.parse(json) as Value);
  }

  /** Returns false if there is no room for the value. */
  set(value: Value): boolean {
    const json = JSON.stringify(value);
    if (Buffer.byteLength(json) > this.#json.length) return false;
    locked(this.#words, Word.lock, () => {
      Atomics.store(this.#words, Word.length, this.#json.write(json));
      Atomics.add(this.#words, Word.generation, 1);
    });
    return true;
  }
}
