/**
 * The links of nodes, which always lead both ways. A node has a list of them for each of its layers, which is a block:
 *
 *   word 0    how many there are, in the low half; above it the place of the one that is farthest away
 *   word 1    the distance of that one, a float32
 *   words 2 … the nodes
 *
 * Lists have room for all links that they may get when they are made, so linking never allocates.
 */
import { type Arena, Purpose } from '../../../memory/arena.ts';
import type { BlockMover } from '../../../memory/block-mover.ts';
import { floatAt, layerOf, NodeWord, setFloatAt } from './vector-node.ts';

/** Where the nodes begin in a list. */
export const firstLink = 2;
const countMask = 0xffff;
const farthestShift = 16;

/** Returns how many links a node may get on a layer. `degree` is the number of links that a new one asks for. */
export function linksMax(degree: number, layer: number): number {
  return layer === 0 ? degree * 2 : degree;
}

/** Returns the Int32 index of a node's list on a layer that it has. */
export function listOf(i32: Int32Array, node: number, layer: number): number {
  if (layer === 0) return i32[node * 2 + NodeWord.links]! * 2;
  return i32[i32[node * 2 + NodeWord.upper]! * 2 + layer - 1]! * 2;
}

export function linkCount(i32: Int32Array, list: number): number {
  return i32[list]! & countMask;
}

export function farthestPlace(i32: Int32Array, list: number): number {
  return i32[list]! >>> farthestShift;
}

export function farthestDistance(arena: Arena, list: number): number {
  return floatAt(arena, list + 1);
}

export function setFarthest(arena: Arena, list: number, place: number, distance: number): void {
  arena.i32[list] = linkCount(arena.i32, list) | (place << farthestShift);
  setFloatAt(arena, list + 1, distance);
}

export function placeOfLink(i32: Int32Array, list: number, node: number): number {
  const count = linkCount(i32, list);
  for (let place = 0; place < count; place++) if (i32[list + firstLink + place] === node) return place;
  return -1;
}

/** Adds a link to a list with room for it. */
export function addLink(arena: Arena, list: number, node: number, distance: number): void {
  const { i32 } = arena;
  const place = linkCount(i32, list);
  i32[list]! += 1;
  i32[list + firstLink + place] = node;
  if (place === 0 || distance > farthestDistance(arena, list)) setFarthest(arena, list, place, distance);
}

/** Removes the link at a place. Returns whether it was the farthest, which then has to be found anew. */
export function removeLinkAt({ i32 }: Arena, list: number, place: number): boolean {
  const count = linkCount(i32, list);
  const farthest = farthestPlace(i32, list);
  i32.copyWithin(list + firstLink + place, list + firstLink + place + 1, list + firstLink + count);
  i32[list] = (count - 1) | ((farthest > place ? farthest - 1 : farthest) << farthestShift);
  return farthest === place;
}

/** Gives a node its lists, all empty, with room for as many links as `roomOf` says of each layer. Throws ArenaFullError; the node has none then. */
export function makeLists(arena: Arena, node: number, layer: number, roomOf: (layer: number) => number): void {
  arena.i32[node * 2 + NodeWord.links] = 0;
  arena.i32[node * 2 + NodeWord.upper] = 0;
  try {
    const lowest = newList(arena, roomOf(0));
    arena.i32[node * 2 + NodeWord.links] = lowest;
    if (layer > 0) {
      const upper = arena.alloc(layer * 4, Purpose.value);
      arena.i32[node * 2 + NodeWord.upper] = upper;
      arena.i32.fill(0, upper * 2, upper * 2 + layer);
      for (let each = 1; each <= layer; each++) {
        const list = newList(arena, roomOf(each));
        arena.i32[upper * 2 + each - 1] = list;
      }
    }
  } catch (error) {
    freeLists(arena, node, layer);
    throw error;
  }
}

export function freeLists(arena: Arena, node: number, layer: number): void {
  const { i32 } = arena;
  const upper = i32[node * 2 + NodeWord.upper]!;
  if (upper !== 0) {
    for (let each = 0; each < layer; each++) if (i32[upper * 2 + each] !== 0) arena.free(i32[upper * 2 + each]!, Purpose.value);
    arena.free(upper, Purpose.value);
  }
  if (i32[node * 2 + NodeWord.links] !== 0) arena.free(i32[node * 2 + NodeWord.links]!, Purpose.value);
}

/** Offers the lists of a node for compaction. */
export function moveLists(arena: Arena, node: number, mover: BlockMover): void {
  mover.moveAt(node * 2 + NodeWord.links);
  const upper = mover.moveAt(node * 2 + NodeWord.upper);
  for (let layer = layerOf(arena.i32, node); layer > 0; layer--) mover.moveAt(upper * 2 + layer - 1);
}

/** Has the neighbours of a node that has moved from the address `old` link to it again. */
export function redirectLinks({ i32 }: Arena, node: number, old: number): void {
  for (let layer = layerOf(i32, node); layer >= 0; layer--) {
    const list = listOf(i32, node, layer);
    for (let place = 0; place < linkCount(i32, list); place++) {
      const back = listOf(i32, i32[list + firstLink + place]!, layer);
      i32[back + firstLink + placeOfLink(i32, back, old)] = node;
    }
  }
}

/** Returns the granules that a node's lists take. */
export function listGranules(arena: Arena, node: number): number {
  const { i32 } = arena;
  const upper = i32[node * 2 + NodeWord.upper]!;
  let bytes = arena.capacityBytes(i32[node * 2 + NodeWord.links]!);
  if (upper !== 0) {
    bytes += arena.capacityBytes(upper);
    for (let layer = layerOf(i32, node); layer > 0; layer--) bytes += arena.capacityBytes(i32[upper * 2 + layer - 1]!);
  }
  return bytes >>> 3;
}

function newList(arena: Arena, room: number): number {
  const list = arena.alloc((firstLink + room) * 4, Purpose.value);
  arena.i32[list * 2] = 0;
  arena.i32[list * 2 + 1] = 0;
  return list;
}
