/**
 * Elements that were removed from a vector set while a search goes through it in parts. Their records stay as they are until the search has
 * ended, since it may have found them, or still come to them. A shard has one such search at a time, and whoever has the shard heeds it.
 */
import { assert } from '../../../base/assert.ts';
import type { Arena } from '../../../memory/arena.ts';
import { chargeTo, nobody } from '../../../memory/payer.ts';
import { rootWord } from '../../../memory/root-words.ts';
import { NodeWord } from '../graph/vector-node.ts';

/** The head of the set that is searched, or 0. */
const searchedWord = rootWord('searchedVectorSet');
/** The first removed element. Each has the next one in place of its vector's length. */
const firstWord = rootWord('removedVectors');

export class RemovedElements {
  readonly #arena: Arena;
  readonly #free: (node: number) => void;

  /** `free` is called with each element once its memory is needed no more. */
  constructor(arena: Arena, free: (node: number) => void) {
    this.#arena = arena;
    this.#free = free;
  }

  /** Whether a search goes through the set with this head. */
  areKept(head: number): boolean {
    return this.#arena.i32[this.#arena.rootIndex + searchedWord] === head;
  }

  /** Keeps what is removed from a set from now on. */
  begin(head: number): void {
    const { i32, rootIndex } = this.#arena;
    assert(i32[rootIndex + searchedWord] === 0, 'one search at a time goes on in parts');
    i32[rootIndex + searchedWord] = head;
  }

  /** Takes an element that nothing in its set leads to any more. Its `bytes` count for no database from now on. */
  add(head: number, node: number, bytes: number): void {
    if (!this.areKept(head)) return this.#free(node);
    this.#arena.disown(bytes);
    const { i32, rootIndex } = this.#arena;
    i32[node * 2 + NodeWord.length] = i32[rootIndex + firstWord]!;
    i32[rootIndex + firstWord] = node;
  }

  /** Returns the element that was removed last, or 0. */
  get first(): number {
    return this.#arena.i32[this.#arena.rootIndex + firstWord]!;
  }

  /** Returns the element that was removed before this one, or 0. */
  before(node: number): number {
    return this.#arena.i32[node * 2 + NodeWord.length]!;
  }

  /** Frees all that were kept. */
  end(): void {
    const { i32, rootIndex } = this.#arena;
    const former = chargeTo(nobody);
    for (let node = this.first; node !== 0;) {
      const next = this.before(node);
      this.#free(node);
      node = next;
    }
    chargeTo(former);
    i32[rootIndex + firstWord] = 0;
    i32[rootIndex + searchedWord] = 0;
  }
}
