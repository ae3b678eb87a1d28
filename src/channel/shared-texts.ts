/**
 * The settings that are texts, by name, as all threads see them. The main thread alone writes them.
 *
 *   int32 words: [0] lock   [1] generation   [2] bytes of the texts
 *   then the texts as JSON
 */
import { assert } from '../base/assert.ts';
import { locked } from './shared-lock.ts';

const Word = { lock: 0, generation: 1, length: 2 } as const;
const headBytes = 16;

export class SharedTexts {
  static readonly byteLength = 128 * 1024;

  readonly #words: Int32Array;
  readonly #json: Buffer;
  #generation = 0;
  #texts: Readonly<Record<string, string>> = {};

  constructor(buffer: SharedArrayBuffer, byteOffset: number) {
    this.#words = new Int32Array(buffer, byteOffset, headBytes / 4);
    this.#json = Buffer.from(buffer, byteOffset + headBytes, SharedTexts.byteLength - headBytes);
  }

  /** Returns a text, which is empty until it is set. */
  get(name: string): string {
    return this.#current()[name] ?? '';
  }

  set(name: string, text: string): void {
    const json = JSON.stringify({ ...this.#current(), [name]: text });
    assert(Buffer.byteLength(json) <= this.#json.length, 'directives limit the length of their texts');
    locked(this.#words, Word.lock, () => {
      this.#words[Word.length] = this.#json.write(json);
      Atomics.add(this.#words, Word.generation, 1);
    });
  }

  #current(): Readonly<Record<string, string>> {
    if (this.#generation === Atomics.load(this.#words, Word.generation)) return this.#texts;
    return locked(this.#words, Word.lock, () => {
      this.#generation = this.#words[Word.generation]!;
      this.#texts = JSON.parse(this.#json.toString('utf8', 0, this.#words[Word.length])) as Record<string, string>;
      return this.#texts;
    });
  }
}
