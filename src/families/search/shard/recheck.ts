/**
 * A search finds its matches in the index, and reads their values later, while writes go on. A key that has changed in between is matched
 * again, as the only document of an index of its own. That index gets the key in the step in which the values are read, so it takes one attempt
 * however often the key changes.
 */
import type { SearchRequest, Statistics } from '../query-tree.ts';
import { nodesOf } from '../statistics.ts';
import { withOwnTerms } from './expansion.ts';
import { type Found, foundOf, rankingByNumber, type SortText } from './found.ts';
import { Plan } from './plan.ts';
import type { Key, ShardIndex } from './shard-index.ts';
import type { Source } from './source.ts';
import type { Steps } from './steps.ts';
import type { Upkeep } from './upkeep.ts';

/** What the search has been, so that a key is judged and scored as the others were. */
export interface Searched {
  readonly index: ShardIndex;
  readonly request: SearchRequest;
  readonly statistics: Statistics;
  readonly sortText: SortText | undefined;
  /** The distance beyond which a document is not among the nearest of KNN. */
  readonly farthest: number;
}

export class Recheck {
  readonly #upkeep: Upkeep;
  readonly #searched: Searched;

  constructor(upkeep: Upkeep, searched: Searched) {
    this.#upkeep = upkeep;
    this.#searched = searched;
  }

  /** Whether a key still holds what the search has found. */
  isCurrent(key: Key, { serial }: Found): boolean {
    return this.#upkeep.isCurrent(this.#searched.index, key, serial);
  }

  /** Returns what the search would find of the key that the source has open, or undefined if that is no match. Only the first step reads the key. */
  *match(key: Key, { hit: { age } }: Found, source: Source): Steps<Found | undefined> {
    const text = this.#searched.sortText?.(source);
    const index = this.#upkeep.newIndex(this.#searched.index.definition);
    const [update, freeing] = [index.update(key, this.#upkeep.nowMs, age), index.free()];
    try {
      while (update.next().done !== true) yield;
      const found = yield* this.#matchIn(index, age, text);
      while (freeing.next().done !== true) yield;
      return found;
    } finally {
      // A search that ends early leaves nothing in the arena.
      for (const steps of [update, freeing]) while (steps.next().done !== true);
    }
  }

  *#matchIn(index: ShardIndex, age: number, text: string | undefined): Steps<Found | undefined> {
    const { request, statistics, sortText, farthest } = this.#searched;
    const { query, nearest, order } = request;
    const document = index.all().take();
    if (document === 0) return undefined;
    const plan = new Plan(index, request, yield* withOwnTerms(index, request, statistics, new Set(nodesOf(query))));
    const root = yield* plan.build();
    if (!root.has(document)) return undefined;
    if (nearest !== undefined) {
      const distance = plan.vectorSearch(nearest.field, nearest.vector).distanceOf(document);
      if (distance === undefined || distance > farthest) return undefined;
      plan.distances.set(nearest.as, () => distance);
    }
    const score = plan.scoring.ofDocument(root, document);
    return foundOf(index, plan, { document, age, score, rank: sortText === undefined ? rankingByNumber(index, plan, order)(document) : text });
  }
}
