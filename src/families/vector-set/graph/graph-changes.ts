/** Puts nodes into a vector graph and takes them out. Neither allocates in the arena, so both always come through. */
import { DistanceHeap } from './distance-heap.ts';
import { GraphLinker } from './graph-linker.ts';
import { firstLink, linkCount, listOf } from './node-links.ts';
import type { VectorGraph } from './vector-graph.ts';
import { layerMax, layerOf } from './vector-node.ts';

/** How many nodes are looked at to give one that has lost a link another. */
const repairCount = 200;
/** The most nodes that are paired among each other at once: each is compared with each. */
const pairedMax = 128;

export class GraphChanges {
  readonly #graph: VectorGraph;
  readonly #linker: GraphLinker;
  readonly #pairs = new DistanceHeap();

  constructor(graph: VectorGraph) {
    this.#graph = graph;
    this.#linker = new GraphLinker(graph);
  }

  /** Links a node that has its vector and empty lists. `effort` is how many near nodes are collected to choose from. */
  insert(node: number, effort: number): void {
    const graph = this.#graph;
    const layer = layerOf(graph.arena.i32, node);
    if (graph.entry === 0) {
      graph.setEntry(node, layer);
      return;
    }
    graph.comparer.takeNode(node);
    const top = Math.min(layer, graph.layer);
    let start = graph.descendTo(top);
    for (let each = top; each >= 0; each--) {
      if (each < top) graph.comparer.takeNode(node);
      const count = graph.search(start, each, effort);
      start = graph.nearest[0]!;
      this.#linker.linkToFound(node, each, count);
    }
    if (layer > graph.layer) graph.setEntry(node, layer);
  }

  /** Takes all links to a node away, and gives its neighbours others. Returns false if searches have no node to begin at any more. */
  remove(node: number): boolean {
    const graph = this.#graph;
    const { i32 } = graph.arena;
    const layer = layerOf(i32, node);
    const neighbours = Array.from({ length: layer + 1 }, (_, each) => {
      const list = listOf(i32, node, each);
      return i32.slice(list + firstLink, list + firstLink + linkCount(i32, list));
    });
    for (const [each, others] of neighbours.entries()) for (const other of others) this.#linker.forget(other, node, each);
    if (graph.entry === node) {
      const next = neighbours.findLast((others) => others.length > 0)?.[0];
      if (next === undefined) {
        graph.setEntry(0, 0);
        return false;
      }
      graph.setEntry(next, layerOf(i32, next));
    }
    for (const [each, others] of neighbours.entries()) {
      for (let from = 0; from < others.length; from += pairedMax) this.#repair(others.subarray(from, from + pairedMax), each);
    }
    return true;
  }

  /** Gives each of some nodes that have lost a link to the same node another: to each other, the nearest first, or to one near it. */
  #repair(nodes: Int32Array, layer: number): void {
    const linker = this.#linker;
    const pairs = this.#pairs;
    this.#comparePairs(nodes, layer);
    const isMended = new Uint8Array(nodes.length);
    while (pairs.length > 0) {
      const distance = pairs.topKey;
      const pair = pairs.pop();
      const [i, j] = [pair >>> 8, pair & 0xff];
      if (isMended[i] === 1 || isMended[j] === 1 || !linker.hasRoom(nodes[i]!, layer) || !linker.hasRoom(nodes[j]!, layer)) continue;
      linker.connect(nodes[i]!, nodes[j]!, layer, distance);
      isMended[i] = isMended[j] = 1;
    }
    for (let i = 0; i < nodes.length; i++) if (isMended[i] === 0 && linker.hasRoom(nodes[i]!, layer)) this.#linkAnew(nodes[i]!, layer);
  }

  /** Collects all pairs that are not linked, by their distance. */
  #comparePairs(nodes: Int32Array, layer: number): void {
    const { comparer } = this.#graph;
    this.#pairs.clear();
    for (let i = 0; i + 1 < nodes.length; i++) {
      comparer.takeNode(nodes[i]!);
      comparer.nodes.set(nodes.subarray(i + 1));
      comparer.measure(nodes.length - i - 1);
      for (let j = i + 1; j < nodes.length; j++) {
        if (!this.#linker.areLinked(nodes[i]!, nodes[j]!, layer)) this.#pairs.push(comparer.distances[j - i - 1]!, (i << 8) | j);
      }
    }
  }

  #linkAnew(node: number, layer: number): void {
    const graph = this.#graph;
    const { i32 } = graph.arena;
    const wanted = linkCount(i32, listOf(i32, node, layer)) + 1;
    // A node with a good part of its links can do without this one.
    if (wanted > graph.degree / 2) return;
    if (graph.layer < layer) return;
    graph.comparer.takeNode(node);
    const count = graph.search(graph.descendTo(layer), layer, repairCount);
    this.#linker.offerAll(node, layer, count, wanted);
  }
}

/** Returns the highest layer of the node with a number: a quarter of all reach layer 1, a sixteenth layer 2. Every server finds the same. */
export function layerOfId(id: number): number {
  let bits = Math.imul((id | 0) ^ Math.floor(id / 2 ** 32), 0x9e37_79b1);
  bits = Math.imul(bits ^ (bits >>> 15), 0x85eb_ca6b);
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2_ae35);
  bits ^= bits >>> 16;
  return Math.min(layerMax, Math.floor(Math.clz32(bits) / 2));
}
