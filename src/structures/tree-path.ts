/** The path from an ordered tree's root down to a place of a leaf. It is used by changes that continue upwards from there. */
import type { Arena } from '../memory/arena.ts';
import { childAt, childrenOf, countOf, itemCountsOf, levelOf, ROOT_NODE } from './tree-node.ts';
import { type Order, placeBehind, placeOfItem } from './tree-search.ts';

const MOST_LEVELS = 32;

export class TreePath {
  readonly #arena: Arena;
  readonly #nodes = new Int32Array(MOST_LEVELS);
  readonly #places = new Int32Array(MOST_LEVELS);
  #root = 0;
  #top = 0;

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  /** The root of the tree, which is not empty. */
  get root(): number {
    return this.#root;
  }

  /** The level of the root node. */
  get top(): number {
    return this.#top;
  }

  nodeAt(level: number): number {
    return this.#nodes[level]!;
  }

  /** Returns the place of the path in its node of `level`. Above leaves that is the place of the child with which the path continues. */
  placeAt(level: number): number {
    return this.#places[level]!;
  }

  /** Goes to the place behind the last item that does not come after (key, ref). */
  toItem(root: number, order: Order, key: number, ref: number): void {
    this.#places[0] = placeBehind(this.#arena, this.#toLeaf(root, order, key, ref), order, key, ref);
  }

  /** Goes to an item. Returns false if the tree does not have it. */
  find(root: number, order: Order, key: number, ref: number): boolean {
    return (this.#places[0] = placeOfItem(this.#arena, this.#toLeaf(root, order, key, ref), key, ref)) >= 0;
  }

  /** Goes to the item of `rank`, which must exist. */
  toRank(root: number, rank: number): void {
    const i32 = this.#arena.i32;
    let node = this.#begin(root);
    let left = rank;
    for (let level = this.#top; level > 0; level--) {
      const counts = itemCountsOf(i32, node);
      let place = 0;
      while (left >= i32[counts + place]!) left -= i32[counts + place++]!;
      node = this.#goDown(i32, level, node, place);
    }
    this.#nodes[0] = node;
    this.#places[0] = left;
  }

  /** Goes to the place behind the last item. */
  toEnd(root: number): void {
    const i32 = this.#arena.i32;
    let node = this.#begin(root);
    for (let level = this.#top; level > 0; level--) node = this.#goDown(i32, level, node, countOf(i32, node) - 1);
    this.#nodes[0] = node;
    this.#places[0] = countOf(i32, node);
  }

  /** Whether the end of the path is behind all items of the tree. */
  isAtEnd(): boolean {
    const i32 = this.#arena.i32;
    for (let level = this.#top; level > 0; level--) {
      if (this.#places[level] !== countOf(i32, this.#nodes[level]!) - 1) return false;
    }
    return this.#places[0] === countOf(i32, this.#nodes[0]!);
  }

  /** Makes `node` the path's node of `level`, in the tree as well. */
  relink(level: number, node: number): void {
    const i32 = this.#arena.i32;
    this.#nodes[level] = node;
    if (level === this.#top) i32[this.#root + ROOT_NODE] = node;
    else i32[childrenOf(i32, this.#nodes[level + 1]!) + this.#places[level + 1]!] = node;
  }

  #toLeaf(root: number, order: Order, key: number, ref: number): number {
    const { i32 } = this.#arena;
    let node = this.#begin(root);
    for (let level = this.#top; level > 0; level--) {
      const place = placeBehind(this.#arena, node, order, key, ref);
      node = this.#goDown(i32, level, node, place === 0 ? 0 : place - 1);
    }
    return (this.#nodes[0] = node);
  }

  #begin(root: number): number {
    const i32 = this.#arena.i32;
    const node = i32[root + ROOT_NODE]!;
    this.#root = root;
    this.#top = levelOf(i32, node);
    return node;
  }

  #goDown(i32: Int32Array, level: number, node: number, place: number): number {
    this.#nodes[level] = node;
    this.#places[level] = place;
    return childAt(i32, node, place);
  }
}
