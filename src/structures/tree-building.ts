/** Builds an ordered tree of items that are in order. All nodes are full but the last of each level. */
import { type Arena, ArenaFullError, Purpose } from '../memory/arena.ts';
import {
  bytesOf,
  capacityFor,
  keysOf,
  layOut,
  mostEntries,
  putChild,
  refsOf,
  ROOT_COUNT,
  ROOT_NODE,
} from './tree-node.ts';

/** Fills an empty tree with one item or more. Throws ArenaFullError; the tree is empty then. */
export function buildTree(arena: Arena, root: number, keys: Float64Array, refs: Int32Array, count: number): void {
  /** All nodes, level by level. */
  const nodes: number[] = [];
  for (let first = 0; first < count; first += mostEntries(0)) {
    const itemCount = Math.min(mostEntries(0), count - first);
    const leaf = addNode(arena, nodes, 0, itemCount);
    const { f64, i32 } = arena;
    const keysAt = keysOf(i32, leaf);
    const refsAt = refsOf(i32, leaf);
    for (let place = 0; place < itemCount; place++) {
      f64[keysAt + place] = keys[first + place]! + 0;
      i32[refsAt + place] = refs[first + place]!;
    }
  }
  for (let level = 1, child = 0; child < nodes.length - 1; level++) {
    for (const end = nodes.length; child < end;) {
      const childCount = Math.min(mostEntries(level), end - child);
      const node = addNode(arena, nodes, level, childCount);
      for (let place = 0; place < childCount; place++) putChild(arena, node, place, nodes[child++]!);
    }
  }
  arena.i32[root + ROOT_NODE] = nodes.at(-1)!;
  arena.i32[root + ROOT_COUNT] = count;
}

/** Makes a node whose `count` entries are still to be written. If there is no room, it frees all nodes and throws. */
function addNode(arena: Arena, nodes: number[], level: number, count: number): number {
  const capacity = capacityFor(level, count);
  const node = arena.tryAlloc(bytesOf(level, capacity), Purpose.structure);
  if (node === 0) {
    for (const made of nodes) arena.free(made, Purpose.structure);
    throw new ArenaFullError(bytesOf(level, capacity));
  }
  layOut(arena.i32, node, level, capacity);
  arena.i32[node * 2]! += count;
  nodes.push(node);
  return node;
}
