/** Keeps the first matches of a search in its order: a binary heap with the last of them on top. */
import { SearchError } from '../search-error.ts';
import type { Documents } from './document.ts';

export interface Match {
  document: number;
  age: number;
  score: number;
  /** What is sorted by; undefined comes last. */
  rank: number | string | undefined;
}

/** Bounds the heap of a worker, at about 100 bytes a match. */
export const sortedMatchesMax = 2_000_000;

export class Ranking {
  readonly #heap: Match[] = [];
  readonly #documents: Documents;
  readonly #limit: number;
  readonly #isDescending: boolean;

  constructor(documents: Documents, limit: number, isDescending: boolean) {
    this.#documents = documents;
    this.#limit = limit;
    this.#isDescending = isDescending;
  }

  /** Keeps a copy of the match if it is among the first. */
  offer(match: Match): void {
    const heap = this.#heap;
    if (heap.length === this.#limit) {
      if (heap.length > 0 && this.#isBefore(match, heap[0]!)) this.#sink({ ...match });
      return;
    }
    if (heap.length === sortedMatchesMax) throw new SearchError(`A shard sorts at most ${sortedMatchesMax} results: narrow the query, or ask for fewer`);
    let at = heap.length;
    for (; at > 0 && this.#isBefore(heap[(at - 1) >> 1]!, match); at = (at - 1) >> 1) heap[at] = heap[(at - 1) >> 1]!;
    heap[at] = { ...match };
  }

  /** Takes the last match out. */
  pop(): Match | undefined {
    const [last] = this.#heap;
    const moved = this.#heap.pop();
    if (this.#heap.length > 0) this.#sink(moved!);
    return last;
  }

  /** Puts a match in the place of the one on top. */
  #sink(match: Match): void {
    const heap = this.#heap;
    let at = 0;
    for (let child = 1; child < heap.length; at = child, child = at * 2 + 1) {
      if (child + 1 < heap.length && this.#isBefore(heap[child]!, heap[child + 1]!)) child++;
      if (!this.#isBefore(match, heap[child]!)) break;
      heap[at] = heap[child]!;
    }
    heap[at] = match;
  }

  #isBefore(a: Match, b: Match): boolean {
    if (a.rank === b.rank) return a.age === b.age ? this.#documents.compareKeys(a.document, b.document) < 0 : a.age < b.age;
    if (a.rank === undefined || b.rank === undefined) return b.rank === undefined;
    return this.#isDescending ? a.rank > b.rank : a.rank < b.rank;
  }
}
