/**
 * Ordered trees with counts, in an arena: B+ trees whose inner nodes count the items below each
 * child, so that an item's rank and the item of a rank are found in O(log n). Their root is 2 words
 * at any Int32 index of the arena; all zero is an empty tree that owns no memory.
 *
 *     word 0   word 1   words 2, 3
 *     node     count    the owner's
 *
 * An item has a key (a float64, never NaN; -0 is 0) and a ref (an int32, not 0; mostly the address of a record). Items are
 * ordered by their keys, and those with equal keys by their refs, for which the tree has an `Order`. The caller has to make sure
 * that no item is in a tree twice. A tree reads the records behind its refs only through its Order, so every record must live as
 * long as its item.
 *
 * After an ArenaFullError a tree is as before. Removing never fails.
 */
import { assert } from '../base/assert.ts';
import { Purpose, type Arena } from '../memory/arena.ts';
import { type BlockMover, moveEnd } from '../memory/block-mover.ts';
import type { AddressList } from './address-list.ts';
import { checkOrderedTree } from './ordered-tree-check.ts';
import { buildTree } from './tree-building.ts';
import type { TreeCursor } from './tree-cursor.ts';
import { TreeInsertion } from './tree-insertion.ts';
import {
  childAt, childrenOf, countOf, itemCountsOf, keysOf, levelOf, putItem, refsOf, ROOT_COUNT, ROOT_NODE,
} from './tree-node.ts';
import { TreePath } from './tree-path.ts';
import { TreeRemoval } from './tree-removal.ts';
import { placeBehind, placeOfBound, placeOfItem, Ties, type Order } from './tree-search.ts';

export class OrderedTree {
  readonly #arena: Arena;
  readonly #order: Order;
  readonly #path: TreePath;
  readonly #insertion: TreeInsertion;
  readonly #removal: TreeRemoval;

  constructor(arena: Arena, order: Order) {
    this.#arena = arena;
    this.#order = order;
    this.#path = new TreePath(arena);
    this.#insertion = new TreeInsertion(arena, this.#path);
    this.#removal = new TreeRemoval(arena, this.#path);
  }

  /** The number of items. */
  count(root: number): number {
    return this.#arena.i32[root + ROOT_COUNT]!;
  }

  /** Adds an item that the tree does not hold; throws ArenaFullError. O(log n). */
  insert(root: number, key: number, ref: number): void {
    if (this.#arena.i32[root + ROOT_NODE] === 0) {
      this.#insertion.begin(root, key, ref);
      return;
    }
    this.#path.toItem(root, this.#order, key, ref);
    this.#insertion.insert(key, ref);
  }

  /** Gives an item another key, which is not equal to the old one. Throws ArenaFullError. O(log n). */
  changeKey(root: number, oldKey: number, key: number, ref: number): void {
    const path = this.#path;
    const { f64, i32 } = this.#arena;
    path.toItem(root, this.#order, key, ref);
    const leaf = path.nodeAt(0);
    const refs = refsOf(i32, leaf);
    const next = path.placeAt(0);
    const place = key > oldKey ? next - 1 : next;
    // An item beside its new place stays where it is. The first of a leaf has its key in the nodes above too.
    const isBeside = place > 0 && place < countOf(i32, leaf) && i32[refs + place] === ref;
    if (isBeside && f64[keysOf(i32, leaf) + place] === oldKey) return putItem(this.#arena, leaf, place, key, ref);
    this.#insertion.insert(key, ref);
    return void this.remove(root, oldKey, ref);
  }

  /** Adds an item that comes after all others, without comparing it. Throws ArenaFullError. */
  append(root: number, key: number, ref: number): void {
    if (this.#arena.i32[root + ROOT_NODE] === 0) {
      this.#insertion.begin(root, key, ref);
      return;
    }
    this.#path.toEnd(root);
    this.#insertion.insert(key, ref);
  }

  /** Fills an empty tree with `count` items, which must be in order. Throws ArenaFullError; the tree is empty then. O(n). */
  build(root: number, keys: Float64Array, refs: Int32Array, count: number): void {
    assert(this.count(root) === 0, 'a tree that is built is empty');
    if (count > 0) buildTree(this.#arena, root, keys, refs, count);
  }

  /** Removes an item. Returns false if the tree does not have it. O(log n). */
  remove(root: number, key: number, ref: number): boolean {
    if (!this.#findItem(root, key, ref)) return false;
    this.#removal.remove(1);
    return true;
  }

  /** Removes `count` items from `rank` on. There must be that many. O(log n) for each leaf. */
  removeRange(root: number, rank: number, count: number): void {
    assert(rank >= 0 && count >= 0 && rank + count <= this.count(root), 'a range that is removed is in the tree');
    for (let left = count; left > 0;) {
      this.#path.toRank(root, rank);
      left -= this.#removal.remove(left);
    }
  }

  /**
   * Appends the refs of up to `count` items from `rank` on to `refs`, as far as they are in the same leaf. There must be `count`
   * items. Returns how many were appended. O(log n).
   */
  refsFrom(root: number, rank: number, count: number, refs: AddressList): number {
    const path = this.#path;
    path.toRank(root, rank);
    const i32 = this.#arena.i32;
    const leaf = path.nodeAt(0);
    const place = path.placeAt(0);
    const first = refsOf(i32, leaf) + place;
    const found = Math.min(count, countOf(i32, leaf) - place);
    for (let at = first; at < first + found; at++) refs.push(i32[at]!);
    return found;
  }

  /** Does the same as `refsFrom`, and also removes the items. */
  takeFrom(root: number, rank: number, count: number, refs: AddressList): number {
    return this.#removal.remove(this.refsFrom(root, rank, count, refs));
  }

  /**
   * Changes the ref of an item to `newRef`, which must compare like `oldRef`. Both records must be readable. Returns false if the
   * tree does not have the item. O(log n).
   */
  replaceRef(root: number, key: number, oldRef: number, newRef: number): boolean {
    if (!this.#findItem(root, key, oldRef)) return false;
    const path = this.#path;
    const i32 = this.#arena.i32;
    for (let level = 0; level <= path.top; level++) {
      const place = path.placeAt(level);
      i32[refsOf(i32, path.nodeAt(level)) + place] = newRef;
      if (place > 0) break;
    }
    return true;
  }

  /** Returns the number of items before this one, or -1 if the tree does not have it. O(log n). */
  rank(root: number, key: number, ref: number): number {
    const { i32 } = this.#arena;
    let node = i32[root + ROOT_NODE]!;
    if (node === 0) return -1;
    let rank = 0;
    for (let level = levelOf(i32, node); level > 0; level--) {
      const place = Math.max(0, placeBehind(this.#arena, node, this.#order, key, ref) - 1);
      const counts = itemCountsOf(i32, node);
      for (let before = 0; before < place; before++) rank += i32[counts + before]!;
      node = childAt(i32, node, place);
    }
    const place = placeOfItem(this.#arena, node, key, ref);
    return place < 0 ? -1 : rank + place;
  }

  /** Places the cursor on the item of `rank`. Returns false if there is none; the cursor is then outside of the tree. O(log n). */
  at(root: number, rank: number, cursor: TreeCursor): boolean {
    return cursor.moveTo(root, rank);
  }

  first(root: number, cursor: TreeCursor): boolean {
    return cursor.moveTo(root, 0);
  }

  last(root: number, cursor: TreeCursor): boolean {
    return cursor.moveTo(root, this.count(root) - 1);
  }

  /**
   * Places the cursor on the first item whose key is not below `key`, or behind the last item. Returns the rank of that place.
   * O(log n).
   */
  lowerBound(root: number, key: number, cursor: TreeCursor): number {
    return this.#seek(root, key, Ties.none, cursor);
  }

  /** Places the cursor on the first item whose key is above `key`, or behind the last item. Returns the rank of that place. O(log n). */
  upperBound(root: number, key: number, cursor: TreeCursor): number {
    return this.#seek(root, key, Ties.all, cursor);
  }

  /**
   * Places the cursor on the first item that does not come before `key` with the Order's probe. Returns the rank of that place.
   * O(log n).
   */
  lowerBoundOfProbe(root: number, key: number, cursor: TreeCursor): number {
    return this.#seek(root, key, Ties.belowProbe, cursor);
  }

  /** Places the cursor on the first item that comes after `key` with the Order's probe. Returns the rank of that place. O(log n). */
  upperBoundOfProbe(root: number, key: number, cursor: TreeCursor): number {
    return this.#seek(root, key, Ties.upToProbe, cursor);
  }

  /** Offers the nodes on the way to the item of `rank`. Returns the first rank of the next leaf, or `moveEnd` if there is no such item. */
  moveSome(root: number, mover: BlockMover, rank: number): number {
    if (rank >= this.count(root)) return moveEnd;
    const path = this.#path;
    path.toRank(root, rank);
    let node = mover.moveAt(root + ROOT_NODE);
    for (let level = path.top; level > 0; level--) node = mover.moveAt(childrenOf(this.#arena.i32, node) + path.placeAt(level));
    return rank - path.placeAt(0) + countOf(this.#arena.i32, node);
  }

  /** Offers the record of the item at the cursor, whose Order must not depend on addresses. Returns the record; the cursor stays valid. */
  moveRecord(root: number, mover: BlockMover, { key, ref }: TreeCursor): number {
    const copy = mover.copy(ref);
    if (copy === 0) return ref;
    assert(this.replaceRef(root, key, ref, copy), 'a record that moves is in its tree');
    mover.release(ref);
    return copy;
  }

  /** Empties the tree and frees its memory; the records and the owner's words stay. */
  clear(root: number): void {
    const i32 = this.#arena.i32;
    const node = i32[root + ROOT_NODE]!;
    if (node !== 0) this.#free(i32, node);
    i32[root + ROOT_NODE] = 0;
    i32[root + ROOT_COUNT] = 0;
  }

  /** The real size of the blocks that the tree owns. O(nodes). */
  usedBytes(root: number): number {
    const node = this.#arena.i32[root + ROOT_NODE]!;
    return node === 0 ? 0 : this.#usedBytesOf(this.#arena.i32, node);
  }

  /** Asserts that the tree is consistent. */
  check(root: number): void {
    checkOrderedTree(this.#arena, this.#order, root);
  }

  /** Leads the path to the item. Returns false if the tree does not have it. */
  #findItem(root: number, key: number, ref: number): boolean {
    return this.#arena.i32[root + ROOT_NODE] !== 0 && this.#path.find(root, this.#order, key, ref);
  }

  #seek(root: number, key: number, ties: Ties, cursor: TreeCursor): number {
    const { i32 } = this.#arena;
    let node = i32[root + ROOT_NODE]!;
    if (node === 0) {
      cursor.moveTo(root, 0);
      return 0;
    }
    let rank = 0;
    for (let level = levelOf(i32, node); level > 0; level--) {
      const place = Math.max(0, placeOfBound(this.#arena, node, this.#order, key, ties) - 1);
      const counts = itemCountsOf(i32, node);
      for (let before = 0; before < place; before++) rank += i32[counts + before]!;
      node = childAt(i32, node, place);
    }
    const place = placeOfBound(this.#arena, node, this.#order, key, ties);
    cursor.placeAt(root, rank + place, node, place);
    return rank + place;
  }

  #free(i32: Int32Array, node: number): void {
    if (levelOf(i32, node) > 0) {
      const count = countOf(i32, node);
      for (let place = 0; place < count; place++) this.#free(i32, childAt(i32, node, place));
    }
    this.#arena.free(node, Purpose.structure);
  }

  #usedBytesOf(i32: Int32Array, node: number): number {
    let bytes = this.#arena.capacityBytes(node);
    if (levelOf(i32, node) === 0) return bytes;
    const count = countOf(i32, node);
    for (let place = 0; place < count; place++) bytes += this.#usedBytesOf(i32, childAt(i32, node, place));
    return bytes;
  }
}
