/**
 * A graph in which neighbours are near each other: a hierarchical navigable small world (Malkov and Yashunin, 2016). Each layer has about a
 * quarter of the nodes of the one below. A search goes from the top to the node that is nearest there, and on the lowest layer collects
 * those around it.
 *
 * The state of a graph is in 4 words of the arena, its root: the node at which searches begin (0: none), its layer, how many links a new node
 * asks for, and the form of the vectors with their dimension behind it (`dimension << 2 | form`). `open` chooses the graph that the other
 * methods work on.
 */
import type { Arena } from '../../../memory/arena.ts';
import { Comparer } from './comparer.ts';
import { DistanceHeap } from './distance-heap.ts';
import { listMax } from './distance-code.ts';
import { firstLink, linkCount, listOf } from './node-links.ts';
import { SeenNodes } from './seen-nodes.ts';
import { idOf } from './vector-node.ts';

/** Results have no more room than this for later searches. */
const mostKept = 65_536;
/** A search that has no limit never takes so many steps. */
const mostSteps = 2 ** 30;

export const GraphWord = { entry: 0, layer: 1, degree: 2, vectors: 3 } as const;

/** Which nodes a search is to return, and how many it looks around before it gives up; 0 is without limit. */
export interface NodeFilter {
  readonly effortMax: number;
  accepts(node: number): boolean;
}

export class VectorGraph {
  readonly arena: Arena;
  readonly comparer: Comparer;
  /** What a search has found, the nearest first. */
  nearest = new Int32Array(0);
  distances = new Float32Array(0);
  /** The Int32 index of the graph's root. */
  root = 0;
  /** Nodes with higher numbers are not found, since they have come after the search in hand began; 0 while none have. */
  newestId = 0;
  /** The layer of the search in hand, how many nodes it wants and which, and how many it may still look around. */
  #searchedLayer = 0;
  #wanted = 0;
  #filter: NodeFilter | undefined;
  #stepsLeft = 0;
  /** How many links the last list had that were new. They are in the comparer's list, with their distances. */
  #gathered = 0;
  readonly #seen = new SeenNodes();
  readonly #candidates = new DistanceHeap();
  readonly #found = new DistanceHeap();

  constructor(arena: Arena) {
    this.arena = arena;
    this.comparer = new Comparer(arena);
  }

  open(root: number): void {
    this.root = root;
    const { i32 } = this.arena;
    this.comparer.prepare(i32[root + GraphWord.vectors]! & 3, i32[root + GraphWord.vectors]! >>> 2);
  }

  get entry(): number {
    return this.arena.i32[this.root + GraphWord.entry]!;
  }

  get layer(): number {
    return this.arena.i32[this.root + GraphWord.layer]!;
  }

  get degree(): number {
    return this.arena.i32[this.root + GraphWord.degree]!;
  }

  setEntry(node: number, layer: number): void {
    this.arena.i32[this.root + GraphWord.entry] = node;
    this.arena.i32[this.root + GraphWord.layer] = layer;
  }

  /** Returns a node near the comparer's query on the layer above `layer`, from which a search there can begin. */
  descendTo(layer: number): number {
    let node = this.entry;
    for (let above = this.layer; above > layer; above--) {
      this.begin(node, above, 1);
      this.goOn(mostSteps);
      node = this.#found.pop();
    }
    return node;
  }

  /**
   * Collects about the nearest `count` nodes to the comparer's query on a layer, from `start` on. Returns how many there are; they are in
   * `nearest` and `distances`.
   */
  search(start: number, layer: number, count: number): number {
    this.begin(start, layer, count);
    this.goOn(mostSteps);
    return this.end();
  }

  // A search in parts: `begin`, `goOn` until there is no more to do, `end`. Nodes may come and go in between, if those that go keep their memory.

  /** Begins what `search` does. The way to nodes that the filter accepts may lead over others. */
  begin(start: number, layer: number, count: number, filter?: NodeFilter): void {
    const [candidates, found] = [this.#candidates, this.#found];
    this.beginComparing(count);
    this.#searchedLayer = layer;
    this.#filter = filter;
    this.#stepsLeft = filter === undefined || filter.effortMax === 0 ? mostSteps : Math.min(filter.effortMax - 1, mostSteps);
    this.#seen.clear();
    this.#seen.add(start);
    candidates.clear();
    candidates.push(this.comparer.distanceTo(start), start);
    if (filter === undefined || filter.accepts(start)) found.push(-candidates.topKey, start);
  }

  /** Looks around up to `steps` nodes, the nearest first. Returns whether there may be more to find. */
  goOn(steps: number): boolean {
    const [candidates, found] = [this.#candidates, this.#found];
    for (let left = steps; left > 0; left--) {
      if (candidates.length === 0 || this.#stepsLeft === 0 || (found.length >= this.#wanted && candidates.topKey > -found.topKey)) return false;
      this.#stepsLeft--;
      const list = listOf(this.arena.i32, candidates.pop(), this.#searchedLayer);
      for (let place = 0; place < linkCount(this.arena.i32, list);) place = this.#lookAround(list, place);
    }
    return true;
  }

  /** Begins a search for the nearest `count` of all nodes that are given to `compare`. */
  beginComparing(count: number): void {
    this.#wanted = count;
    this.newestId = 0;
    this.#found.clear();
  }

  /** Compares the query with the first `count` nodes of the comparer's list. */
  compare(count: number): void {
    const { comparer } = this;
    const { distances, nodes } = comparer;
    if (count > 0) comparer.measure(count);
    for (let i = 0; i < count; i++) this.#keep(distances[i]!, nodes[i]!);
  }

  /** Sorts what was found into `nearest` and `distances`. Returns how many nodes there are. */
  end(): number {
    const found = this.#found;
    const count = found.length;
    if (this.nearest.length < count || this.nearest.length > Math.max(mostKept, count * 2)) {
      this.nearest = new Int32Array(count * 2);
      this.distances = new Float32Array(count * 2);
    }
    while (found.length > 0) {
      const place = found.length - 1;
      this.distances[place] = -found.topKey;
      this.nearest[place] = found.pop();
    }
    return count;
  }

  /** Collects what is near among the new links of a list, from `place` on. Returns the place behind the last that was looked at. */
  #lookAround(list: number, place: number): number {
    const [candidates, found] = [this.#candidates, this.#found];
    const filter = this.#filter;
    const wanted = this.#wanted;
    const { distances, nodes } = this.comparer;
    const end = this.#gather(list, place);
    for (let i = 0; i < this.#gathered; i++) {
      const distance = distances[i]!;
      const isNear = found.length < wanted || distance < -found.topKey;
      if (isNear || (filter !== undefined && candidates.length < wanted)) candidates.push(distance, nodes[i]!);
      if (isNear && (filter === undefined || filter.accepts(nodes[i]!))) this.#keep(distance, nodes[i]!);
    }
    return end;
  }

  /** Compares the query with links of a list that no search of this layer has met, from `place` on. Returns the place behind the last. */
  #gather(list: number, place: number): number {
    const { i32 } = this.arena;
    const { comparer } = this;
    const { nodes } = comparer;
    const seen = this.#seen;
    const end = Math.min(linkCount(i32, list), place + listMax);
    let fresh = 0;
    for (let at = place; at < end; at++) {
      const node = i32[list + firstLink + at]!;
      if (seen.add(node)) nodes[fresh++] = node;
    }
    if (fresh > 0) comparer.measure(fresh);
    this.#gathered = fresh;
    return end;
  }

  /** Keeps a node that was found if it is among the nearest that are wanted. */
  #keep(distance: number, node: number): void {
    const found = this.#found;
    if (this.newestId !== 0 && idOf(this.arena.i32, node) > this.newestId) return;
    if (found.length >= this.#wanted) {
      if (distance >= -found.topKey) return;
      found.pop();
    }
    found.push(-distance, node);
  }
}
