/**
 * The definitions of the node's indexes, as all threads see them. Whoever finds that they have changed reads them anew. What a
 * definition means beyond its prefixes is the affair of the family that has indexes (families/family.ts).
 *
 *   int32 words: [0] lock   [1] generation   [2] bytes of the JSON   [3] the last id   [4] whether indexes may keep files   [5] the number of definitions
 *   then the definitions and their version as JSON
 */
import { locked } from './shared-lock.ts';

export interface StoredDefinition {
  /** Tells an index from an earlier one of its name. */
  readonly id: number;
  /** The index covers the keys of database 0 that begin with one of these. A character is a byte. */
  readonly prefixes: readonly string[];
}

const Word = { lock: 0, generation: 1, length: 2, lastId: 3, keepsFiles: 4, count: 5 } as const;
const headBytes = 32;

export class DefinitionStore {
  /** The address space that is reserved. Memory is taken as definitions come. */
  static readonly byteLength = 16 * 1024 * 1024;

  readonly #words: Int32Array;
  readonly #text: Buffer;
  #generation = 0;
  #all: readonly StoredDefinition[] = [];
  #version = '';
  #prefixes: readonly string[] = [];

  constructor(buffer: SharedArrayBuffer, byteOffset: number) {
    this.#words = new Int32Array(buffer, byteOffset, headBytes / 4);
    this.#text = Buffer.from(buffer, byteOffset + headBytes, DefinitionStore.byteLength - headBytes);
  }

  /** A number that changes with the definitions. It is 0 as long as there has never been one. */
  get generation(): number {
    return Atomics.load(this.#words, Word.generation);
  }

  get isEmpty(): boolean {
    return this.#words[Word.count] === 0;
  }

  /** All definitions, in the order in which they came. The array is the same until they change. */
  get all(): readonly StoredDefinition[] {
    this.#refresh();
    return this.#all;
  }

  /** A text by which the nodes of a cluster tell whose definitions are newer; '' if there is none. It outlasts the definitions. */
  get version(): string {
    this.#refresh();
    return this.#version;
  }

  /** Whether the node persists its data, so that it is worth keeping files that speed up the next start. */
  get keepsFiles(): boolean {
    return this.#words[Word.keepsFiles] === 1;
  }

  set keepsFiles(keeps: boolean) {
    this.#words[Word.keepsFiles] = keeps ? 1 : 0;
  }

  /** Whether some index covers a key of database 0. */
  covers(key: Uint8Array, offset: number, length: number): boolean {
    this.#refresh();
    return hasPrefix(this.#prefixes, key, offset, length);
  }

  /** Sets all definitions; those with the id 0 get a new one. Returns false if there is no room for them. */
  replace(definitions: readonly StoredDefinition[], version: string = this.version): boolean {
    if (definitions.length === 0 && this.isEmpty && version === this.version) return true;
    const numbered = definitions.map((each) => (each.id === 0 ? { ...each, id: Atomics.add(this.#words, Word.lastId, 1) + 1 } : each));
    const text = JSON.stringify([numbered, version]);
    if (Buffer.byteLength(text) > this.#text.length) return false;
    locked(this.#words, Word.lock, () => {
      Atomics.store(this.#words, Word.length, this.#text.write(text));
      Atomics.store(this.#words, Word.count, numbered.length);
      Atomics.add(this.#words, Word.generation, 1);
    });
    return true;
  }

  #refresh(): void {
    if (this.#generation === this.generation) return;
    const text = locked(this.#words, Word.lock, () => {
      this.#generation = this.generation;
      return this.#text.toString('utf8', 0, this.#words[Word.length]);
    });
    [this.#all, this.#version] = JSON.parse(text) as [StoredDefinition[], string];
    this.#prefixes = [...new Set(this.#all.flatMap(({ prefixes }) => prefixes))];
  }
}

export function hasPrefix(prefixes: readonly string[], key: Uint8Array, offset: number, length: number): boolean {
  for (let i = 0; i < prefixes.length; i++) {
    const prefix = prefixes[i]!;
    let at = 0;
    while (at < prefix.length && at < length && key[offset + at] === prefix.charCodeAt(at)) at++;
    if (at === prefix.length) return true;
  }
  return false;
}
