/**
 * A search through a vector set, in parts between which others may have the shard and change the set. It finds what was there when it began:
 * what has come since has a higher number, and what was removed stays in memory until the search has ended (removed-elements.ts).
 *
 *   new SetSearch -> goOn until it returns false -> end, read what was found, close
 *                      └ interrupt, whenever others are to have the shard
 */
import { TreeCursor } from '../../../structures/tree-cursor.ts';
import { listMax } from '../graph/distance-code.ts';
import type { NodeFilter, VectorGraph } from '../graph/vector-graph.ts';
import { nameAt } from '../graph/vector-node.ts';
import { valueAddress } from '../../../keyspace/entry.ts';
import { HeadWord, lastIdOf } from './vector-head.ts';
import type { VectorSets } from './vector-sets.ts';

export interface SearchTerms {
  /** How many of the nearest elements are collected. */
  readonly effort: number;
  readonly filter?: NodeFilter | undefined;
  /** Whether the vector is compared with all elements. Else it is with those that links lead to. */
  readonly isExact?: boolean;
}

/** A part looks around so many elements, or compares so many: some 10 µs with vectors of 300 bytes. */
const stepsOfPart = 4;
const comparedInPart = 128;

export class SetSearch<Terms extends SearchTerms = SearchTerms> {
  readonly terms: Terms;
  /** Has what was found, once the search has ended: `nearest` and `distances`. */
  readonly graph: VectorGraph;
  readonly #sets: VectorSets;
  readonly #head: number = 0;
  /** The place among the elements where the search is that compares all of them. */
  readonly #cursor: TreeCursor | undefined;
  /** The element that was compared last, and the newest removed one that was looked at. */
  #last = 0;
  #seenRemoved = 0;
  /** Whether others may have had the shard since the search began, and since its last part. */
  #isShared = false;
  #isInterrupted = false;

  /** Begins a search for the elements that are nearest to a vector, which is changed. The set has elements. */
  constructor(sets: VectorSets, entry: number, vector: Float32Array, terms: Terms) {
    const { effort, filter, isExact = false } = terms;
    const graph = sets.ask(entry, vector);
    this.graph = graph;
    this.#sets = sets;
    this.#head = valueAddress(sets.arena, entry);
    this.terms = terms;
    if (isExact) {
      graph.beginComparing(effort);
      this.#cursor = new TreeCursor(sets.arena);
      this.#cursor.moveTo(this.#names, 0);
    } else {
      graph.begin(graph.descendTo(0), 0, effort, filter);
    }
  }

  /** Does a part of the search. Returns whether there is more to do. */
  goOn(): boolean {
    const cursor = this.#cursor;
    if (cursor === undefined) return this.graph.goOn(stepsOfPart);
    if (this.#isInterrupted) this.#findPlace(cursor);
    this.#isInterrupted = false;
    const { nodes } = this.graph.comparer;
    let count = 0;
    for (let left = comparedInPart; left > 0 && cursor.onItem; left--, cursor.next()) {
      this.#last = cursor.ref;
      if (this.#isWanted(cursor.ref)) nodes[count++] = cursor.ref;
    }
    this.graph.compare(count);
    return cursor.onItem;
  }

  /** Lets others have the shard until the search goes on. */
  interrupt(): void {
    if (!this.#isShared) {
      this.graph.newestId = lastIdOf(this.#sets.arena.i32, this.#head);
      this.#sets.removed.begin(this.#head);
      this.#sets.leaveGraph();
    }
    this.#isShared = true;
    this.#isInterrupted = true;
  }

  /** Whether the whole set was removed meanwhile. Then the search cannot go on, and has found nothing. */
  get isLost(): boolean {
    return this.#isShared && !this.#sets.removed.areKept(this.#head);
  }

  /** Sorts what was found. Returns how many elements there are. They can be read until `close`, or until somebody changes the set. */
  end(): number {
    return this.graph.end();
  }

  /** Has to be called at the end of a search that was interrupted. */
  close(): void {
    if (!this.#isShared) return;
    if (!this.isLost) this.#sets.removed.end();
    this.#isShared = false;
  }

  /** The root of the tree of names. */
  get #names(): number {
    return this.#head * 2 + HeadWord.names;
  }

  #isWanted(node: number): boolean {
    const { filter } = this.terms;
    return filter === undefined || filter.accepts(node);
  }

  /** Goes to the element behind the last one that was compared, and compares those from there on that have been removed meanwhile. */
  #findPlace(cursor: TreeCursor): void {
    const { arena, names, order, removed } = this.#sets;
    const { nodes } = this.graph.comparer;
    const last = this.#last;
    let count = 0;
    for (let node = removed.first; node !== this.#seenRemoved; node = removed.before(node)) {
      if ((last !== 0 && order.compare(node, last) <= 0) || !this.#isWanted(node)) continue;
      nodes[count++] = node;
      if (count < listMax) continue;
      this.graph.compare(count);
      count = 0;
    }
    this.graph.compare(count);
    this.#seenRemoved = removed.first;
    if (last === 0) cursor.moveTo(this.#names, 0);
    else names.upperBoundOfProbe(this.#names, order.setProbe(arena.u8, last * 8 + nameAt, this.#sets.nameLength(last)), cursor);
  }
}
