/**
 * The definitions of the node's indexes, as all threads see them. What a
 * definition means beyond its prefixes is the affair of the family that has indexes (families/family.ts).
 */
import { definitionsBytes } from '../base/capacities.ts';
import type { Layout } from './layout.ts';
import { SharedValue } from './shared-value.ts';

export interface StoredDefinition {
  /** Tells an index from an earlier one of its name. */
  readonly id: number;
  /** The index covers the keys of database 0 that begin with one of these. A character is a byte. */
  readonly prefixes: readonly string[];
}

interface Definitions {
  readonly all: readonly StoredDefinition[];
  readonly version: string;
  /** The prefixes of all, each once. */
  readonly prefixes: readonly string[];
}

export class DefinitionStore {
  readonly #lastId: Int32Array;
  readonly #shared: SharedValue<Definitions>;

  constructor(layout: Layout) {
    this.#lastId = layout.words(1);
    this.#shared = new SharedValue<Definitions>(layout, definitionsBytes, { all: [], version: '', prefixes: [] });
  }

  /** A number that changes with the definitions. It is 0 as long as there has never been one. */
  get generation(): number {
    return this.#shared.generation;
  }

  /** Commands ask under a shard's lock. Whoever builds a new index takes that lock too, so they need no atomic read until there has been one. */
  get isEmpty(): boolean {
    return this.#shared.isInitial || this.all.length === 0;
  }

  /** All definitions, in the order in which they came. The array is the same until they change. */
  get all(): readonly StoredDefinition[] {
    return this.#shared.value.all;
  }

  /** A text by which the nodes of a cluster tell whose definitions are newer; '' if there is none. It outlasts the definitions. */
  get version(): string {
    return this.#shared.value.version;
  }

  /** Whether some index covers a key of database 0. */
  covers(key: Uint8Array, offset: number, length: number): boolean {
    return hasPrefix(this.#shared.value.prefixes, key, offset, length);
  }

  /** Sets all definitions; those with the id 0 get a new one. Returns false if there is no room for them. */
  replace(definitions: readonly StoredDefinition[], version: string = this.version): boolean {
    if (definitions.length === 0 && this.isEmpty && version === this.version) return true;
    const numbered = definitions.map((each) => (each.id === 0 ? { ...each, id: Atomics.add(this.#lastId, 0, 1) + 1 } : each));
    return this.#shared.set({ all: numbered, version, prefixes: [...new Set(numbered.flatMap(({ prefixes }) => prefixes))] });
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
