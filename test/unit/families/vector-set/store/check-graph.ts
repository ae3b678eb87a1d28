/** Asserts that a vector set is whole: its elements are in order, links lead both ways within layers, and all memory is counted. */
import { assert } from '../../../../../src/base/assert.ts';
import type { VectorSets } from '../../../../../src/families/vector-set/store/vector-sets.ts';
import { firstLink, linkCount, listOf, placeOfLink } from '../../../../../src/families/vector-set/graph/node-links.ts';
import { idOf, layerOf } from '../../../../../src/families/vector-set/graph/vector-node.ts';

export function checkGraph(sets: VectorSets, entry: number): void {
  const { i32 } = sets.arena;
  const graph = sets.graphOf(entry);
  sets.names.check(graph.root - 4);
  const nodes = new Set<number>();
  sets.each(entry, (node) => { nodes.add(node); });
  assert(nodes.size === sets.length(entry), 'elements are counted');
  assert(nodes.has(graph.entry) && layerOf(i32, graph.entry) === graph.layer, 'searches begin at an element of their layer');
  assert(new Set([...nodes].map((node) => idOf(i32, node))).size === nodes.size, 'elements have numbers of their own');
  for (const node of nodes) {
    for (let layer = 0; layer <= layerOf(i32, node); layer++) {
      const list = listOf(i32, node, layer);
      const links = i32.subarray(list + firstLink, list + firstLink + linkCount(i32, list));
      assert(new Set(links).size === links.length && !links.includes(node), 'an element is linked to others, and once');
      for (const other of links) {
        assert(nodes.has(other) && layerOf(i32, other) >= layer, 'links lead to elements that have the layer');
        assert(placeOfLink(i32, listOf(i32, other, layer), node) >= 0, 'links lead both ways');
      }
    }
  }
}
