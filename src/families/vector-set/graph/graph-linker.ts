/**
 * Links nodes of a vector graph, on one layer at a time. A node asks for links to near ones, but not for several that are near each other: so
 * there are also ways that lead farther. A neighbour that has no room gives up its farthest link, if the node is nearer and the other end
 * keeps enough.
 */
import { addLink, farthestDistance, farthestPlace, firstLink, linkCount, linksMax, listOf, placeOfLink, removeLinkAt, setFarthest } from './node-links.ts';
import { listMax } from './distance-code.ts';
import type { VectorGraph } from './vector-graph.ts';

/** What is asked of a link. */
interface Terms {
  /** Whether a neighbour is passed over that is nearer to one which the node has than to the node. */
  readonly spreads: boolean;
  /** Whether a full neighbour gives up only a link that is farther away than the node. */
  readonly improves: boolean;
  /** The part of the degree that the other end of a link has to keep at least when it is given up. */
  readonly keptShare: number;
}

const usual: Terms = { spreads: true, improves: true, keptShare: 1 / 2 };
/** The terms for nodes that have found few neighbours, up to the part of the degree that they need at least. */
const eased: readonly (readonly [neededShare: number, terms: Terms])[] = [
  [1 / 2, { spreads: false, improves: false, keptShare: 1 / 2 }],
  [1 / 4, { spreads: false, improves: false, keptShare: 1 / 4 }],
];

export class GraphLinker {
  readonly #graph: VectorGraph;

  constructor(graph: VectorGraph) {
    this.#graph = graph;
  }

  /** Links a new node to those that the graph's last search has found, the nearest first. */
  linkToFound(node: number, layer: number, foundCount: number): void {
    const { degree } = this.#graph;
    this.offerAll(node, layer, foundCount, degree, usual);
    if (layer > 0) return;
    for (const [share, terms] of eased) {
      if (this.#countOf(node, layer) < degree * share) this.offerAll(node, layer, foundCount, Math.ceil(degree * share), terms);
    }
    if (this.#countOf(node, layer) === 0 && foundCount > 0) this.#force(node, layer);
  }

  /** Links a node to some of those found until it has `wanted` links. */
  offerAll(node: number, layer: number, foundCount: number, wanted: number, terms: Terms = eased[0]![1]): void {
    const { distances, nearest } = this.#graph;
    for (let i = 0; i < foundCount && this.#countOf(node, layer) < wanted; i++) {
      if (nearest[i] !== node) this.#offer(node, nearest[i]!, layer, distances[i]!, terms);
    }
  }

  /** Links two nodes with room for it that are not linked yet. */
  connect(a: number, b: number, layer: number, distance: number): void {
    const { arena } = this.#graph;
    addLink(arena, listOf(arena.i32, a, layer), b, distance);
    addLink(arena, listOf(arena.i32, b, layer), a, distance);
  }

  hasRoom(node: number, layer: number): boolean {
    return this.#countOf(node, layer) < linksMax(this.#graph.degree, layer);
  }

  areLinked(a: number, b: number, layer: number): boolean {
    const { i32 } = this.#graph.arena;
    return placeOfLink(i32, listOf(i32, a, layer), b) >= 0;
  }

  /** Takes the link to `other` out of a node's list. The other end is the caller's. */
  forget(node: number, other: number, layer: number): void {
    const { arena } = this.#graph;
    const list = listOf(arena.i32, node, layer);
    if (removeLinkAt(arena, list, placeOfLink(arena.i32, list, other))) this.#findFarthest(node, list);
  }

  #countOf(node: number, layer: number): number {
    const { i32 } = this.#graph.arena;
    return linkCount(i32, listOf(i32, node, layer));
  }

  #offer(node: number, neighbour: number, layer: number, distance: number, terms: Terms): void {
    if (terms.spreads ? this.#isCovered(node, neighbour, layer, distance) : this.areLinked(node, neighbour, layer)) return;
    if (!this.hasRoom(neighbour, layer)) {
      const { arena, degree } = this.#graph;
      const { i32 } = arena;
      const list = listOf(i32, neighbour, layer);
      if (terms.improves && distance >= farthestDistance(arena, list)) return;
      const farthest = i32[list + firstLink + farthestPlace(i32, list)]!;
      if (this.#countOf(farthest, layer) <= degree * terms.keptShare) return;
      this.#part(neighbour, farthest, layer);
    }
    this.connect(node, neighbour, layer, distance);
  }

  /** Links a node that nobody had room for: its nearest neighbour gives up the link whose other end has most. */
  #force(node: number, layer: number): void {
    const { arena, distances, nearest } = this.#graph;
    const { i32 } = arena;
    const neighbour = nearest[0]!;
    const list = listOf(i32, neighbour, layer);
    let richest = 0;
    for (let place = 0; place < linkCount(i32, list); place++) {
      const other = i32[list + firstLink + place]!;
      if (richest === 0 || this.#countOf(other, layer) > this.#countOf(richest, layer)) richest = other;
    }
    this.#part(neighbour, richest, layer);
    this.connect(node, neighbour, layer, distances[0]!);
  }

  #part(a: number, b: number, layer: number): void {
    this.forget(a, b, layer);
    this.forget(b, a, layer);
  }

  /** Whether a node has a link to one that is nearer to the neighbour than the node is. */
  #isCovered(node: number, neighbour: number, layer: number, distance: number): boolean {
    const { arena, comparer } = this.#graph;
    const list = listOf(arena.i32, node, layer);
    const count = Math.min(listMax, linkCount(arena.i32, list));
    if (count === 0) return false;
    comparer.takeNode(neighbour);
    this.#measureLinks(list, 0, count);
    const { distances } = comparer;
    for (let i = 0; i < count; i++) if (distances[i]! < distance) return true;
    return false;
  }

  /** Compares the query with `count` links of a list from a place on. */
  #measureLinks(list: number, place: number, count: number): void {
    const { arena: { i32 }, comparer } = this.#graph;
    const { nodes } = comparer;
    // For so few nodes a loop is quicker than a view and a native copy.
    for (let i = 0; i < count; i++) nodes[i] = i32[list + firstLink + place + i]!;
    comparer.measure(count);
  }

  #findFarthest(node: number, list: number): void {
    const { arena, comparer } = this.#graph;
    const count = linkCount(arena.i32, list);
    let [farthest, greatest] = [0, 0];
    if (count > 0) comparer.takeNode(node);
    for (let from = 0; from < count; from += listMax) {
      const size = Math.min(listMax, count - from);
      this.#measureLinks(list, from, size);
      for (let i = 0; i < size; i++) if (comparer.distances[i]! > greatest) [farthest, greatest] = [from + i, comparer.distances[i]!];
    }
    setFarthest(arena, list, farthest, greatest);
  }
}
