/**
 * Path hashes: paths with fields, in a radix tree (path-nodes.ts). The fields of a path are a hash (hashes/hashes.ts), for which the
 * path's node stands where an entry is meant. Nodes are good until a path comes or goes.
 *
 *   the value   word 0 the root, 1 the number of paths, 2 the granules that nodes and hashes take
 */
import { type Arena, Purpose } from '../../memory/arena.ts';
import { changeMark } from '../../keyspace/change-mark.ts';
import { setFreeingPosition, setValueAddress, valueAddress } from '../../keyspace/entry.ts';
import type { Hashes } from '../../keyspace/hashes/hashes.ts';
import type { NewField } from '../../keyspace/hashes/new-field.ts';
import type { ValueKind } from '../../keyspace/value-kind.ts';
import { PathNodes } from './path-nodes.ts';

const headWords = 3;
const countWord = 1;
const granulesWord = 2;
/** The most blocks of a hash that are freed in one step with others. */
const blocksAtOnce = 64;

export class PathHashes implements ValueKind {
  /** The length of the path that `longestPrefix` or `shorterPrefix` has found. */
  prefixBytes = 0;
  readonly #arena: Arena;
  readonly #hashes: Hashes;
  readonly #nodes: PathNodes;

  constructor(arena: Arena, hashes: Hashes) {
    this.#arena = arena;
    this.#hashes = hashes;
    this.#nodes = new PathNodes(arena);
  }

  // What every kind does.

  free(entry: number): void {
    this.freeSome(entry, Infinity);
  }

  blockCount(entry: number): number {
    return this.#arena.i32[valueAddress(this.#arena, entry) * 2 + granulesWord]! >>> 4;
  }

  /** Where a step has ended is kept in the place of the root. */
  freeSome(entry: number, budget: number): boolean {
    const head = valueAddress(this.#arena, entry);
    const next = this.#freeFrom(this.rootOf(entry), 0, budget);
    this.#arena.i32[head * 2] = next;
    if (next === 0) this.#arena.free(head, Purpose.value);
    return next === 0;
  }

  usedBytes(entry: number): number {
    const head = valueAddress(this.#arena, entry);
    return this.#arena.capacityBytes(head) + this.#arena.i32[head * 2 + granulesWord]! * 8;
  }

  /** Returns the number of paths. */
  length(entry: number): number {
    return this.#arena.i32[valueAddress(this.#arena, entry) * 2 + countWord]!;
  }

  encodingName(): string {
    return 'pathhash';
  }

  // Changes.

  /** Gives an entry that has no value a path hash without paths. Throws ArenaFullError. */
  begin(entry: number): void {
    const head = this.#arena.alloc(headWords * 4, Purpose.value);
    this.#arena.i32.fill(0, head * 2, head * 2 + headWords);
    setValueAddress(this.#arena, entry, head);
    const before = this.#arena.usedBytes;
    const root = this.#nodes.createRoot();
    this.#arena.i32[head * 2] = root;
    this.#settle(entry, before, 0);
  }

  /** Returns the node of a path. One that is new has no fields yet, and is to get some. Throws ArenaFullError. */
  open(entry: number, path: Uint8Array, offset: number, length: number): number {
    const before = this.#arena.usedBytes;
    const node = this.#nodes.place(this.rootOf(entry), path, offset, length);
    if (this.#nodes.hasHash(node)) return node;
    this.#hashes.begin(node);
    this.#settle(entry, before, 1);
    return node;
  }

  /** Ends a batch of the hash of a path (Hashes.beginBatch). Throws ArenaFullError only if the hash has grown. */
  endBatch(entry: number): void {
    const before = this.#arena.usedBytes;
    this.#hashes.endBatch();
    this.#settle(entry, before, 0);
  }

  /** Sets a field of a path; true when it is new. Throws ArenaFullError. */
  set(entry: number, node: number, field: NewField): boolean {
    const before = this.#arena.usedBytes;
    const isNew = this.#hashes.set(node, field);
    this.#settle(entry, before, 0);
    return isNew;
  }

  /** Removes a field of a path; false if there is none. A path without fields is to be removed. */
  removeField(entry: number, node: number, field: Uint8Array, offset: number, length: number): boolean {
    const before = this.#arena.usedBytes;
    const isRemoved = this.#hashes.remove(node, field, offset, length);
    this.#settle(entry, before, 0);
    return isRemoved;
  }

  remove(entry: number, node: number): void {
    const before = this.#arena.usedBytes;
    this.#freeHash(node, Infinity);
    this.#nodes.prune(node);
    this.#settle(entry, before, -1);
  }

  /** Removes the `count` paths from `top` down, which are not all. */
  removeBelow(entry: number, top: number, count: number): void {
    const before = this.#arena.usedBytes;
    const above = this.#nodes.above(top);
    this.#freeFrom(top, above, Infinity);
    this.#nodes.prune(above);
    this.#settle(entry, before, -count);
  }

  // Reading.

  /** Returns the node of a path, or 0. */
  find(entry: number, path: Uint8Array, offset: number, length: number): number {
    this.#nodes.seek(this.rootOf(entry), path, offset, length);
    const { node, depth } = this.#nodes;
    return depth === length && this.#nodes.hasHash(node) ? node : 0;
  }

  /** Returns the node of the longest path that this one begins with, itself included, or 0. */
  longestPrefix(entry: number, path: Uint8Array, offset: number, length: number): number {
    this.#nodes.seek(this.rootOf(entry), path, offset, length);
    this.prefixBytes = this.#nodes.depth;
    return this.#nodes.hasHash(this.#nodes.node) ? this.#nodes.node : this.shorterPrefix(this.#nodes.node);
  }

  /** Returns the node of the next shorter path that the one of `node` begins with, or 0. */
  shorterPrefix(node: number): number {
    let at = node;
    do {
      this.prefixBytes -= this.#nodes.labelBytes(at);
      at = this.#nodes.above(at);
    } while (at !== 0 && !this.#nodes.hasHash(at));
    return at;
  }

  /** Returns the top of all paths. */
  rootOf(entry: number): number {
    return this.#arena.i32[valueAddress(this.#arena, entry) * 2]!;
  }

  /** Returns the top of all paths that begin with these bytes, or 0 if there are none. */
  below(entry: number, prefix: Uint8Array, offset: number, length: number): number {
    return this.#nodes.seekBelow(this.rootOf(entry), prefix, offset, length);
  }

  /** Returns the node of the first path from `top` down, or 0. */
  first(top: number): number {
    return this.#withHash(top, top);
  }

  /** Returns the node of the path that follows in the order of their bytes, from `top` down, or 0. */
  next(node: number, top: number): number {
    return this.#withHash(this.#nodes.next(node, top), top);
  }

  /** Returns the node of the first path behind this one, which need not be there, from `top` down, or 0. The path begins as those do. */
  behind(entry: number, top: number, path: Uint8Array, offset: number, length: number): number {
    return this.#withHash(this.#nodes.seekBehind(this.rootOf(entry), top, path, offset, length), top);
  }

  /** Returns the number of paths from `top` down. */
  countBelow(entry: number, top: number): number {
    if (top === this.rootOf(entry)) return this.length(entry);
    let count = 0;
    for (let node = this.first(top); node !== 0; node = this.next(node, top)) count++;
    return count;
  }

  /** Returns a copy of a node's path. */
  pathOf(node: number): Uint8Array {
    return this.#nodes.pathOf(node);
  }

  /** Gives an entry without a value a copy of the path hash that `from`, maybe of another shard, has at `source`. Throws ArenaFullError. */
  copyFrom(from: PathHashes, source: number, entry: number): void {
    this.begin(entry);
    const before = this.#arena.usedBytes;
    const theirs = from.#nodes;
    const root = from.rootOf(source);
    let [node, copy] = [root, this.rootOf(entry)];
    this.#copyHash(from, node, copy);
    for (let next = theirs.next(root, root); next !== 0; next = theirs.next(next, root)) {
      for (; node !== theirs.above(next); node = theirs.above(node)) copy = this.#nodes.above(copy);
      copy = this.#nodes.add(copy, from.#arena.u8, theirs.labelOffset(next), theirs.labelBytes(next));
      this.#copyHash(from, next, copy);
      node = next;
    }
    this.#settle(entry, before, from.length(source));
  }

  #copyHash(from: PathHashes, node: number, copy: number): void {
    if (from.#nodes.hasHash(node)) this.#hashes.copyFrom(from.#hashes, node, copy);
  }

  /** Returns the first node from `node` on that is a path's, from `top` down, or 0. */
  #withHash(node: number, top: number): number {
    let at = node;
    while (at !== 0 && !this.#nodes.hasHash(at)) at = this.#nodes.next(at, top);
    return at;
  }

  /** Frees about `budget` blocks: the node, what is below it, and on upwards, until only `end` is left. Returns the node to go on from. */
  #freeFrom(node: number, end: number, budget: number): number {
    let at = node;
    for (let left = budget; at !== end && left > 0; left--) {
      const last = this.#nodes.lastChild(at);
      if (last !== 0) at = last;
      else if (this.#nodes.hasHash(at)) left -= this.#freeHash(at, left);
      else at = this.#nodes.drop(at);
    }
    return at;
  }

  /** Frees about `budget` blocks of a node's hash, and returns how many. A node whose hash is freed in steps has no children any more. */
  #freeHash(node: number, budget: number): number {
    const blocks = this.#hashes.blockCount(node);
    if (blocks <= blocksAtOnce || budget === Infinity) {
      this.#hashes.free(node);
    } else {
      if (!this.#hashes.freeSome(node, budget)) return budget;
      setFreeingPosition(this.#arena, node, 0);
    }
    setValueAddress(this.#arena, node, 0);
    return Math.min(blocks, budget);
  }

  /** Counts paths that have come or gone, and the memory that has changed since the arena had `before` bytes in use. */
  #settle(entry: number, before: number, paths: number): void {
    changeMark.isSet = true;
    const at = valueAddress(this.#arena, entry) * 2;
    this.#arena.i32[at + countWord]! += paths;
    this.#arena.i32[at + granulesWord]! += (this.#arena.usedBytes - before) / 8;
  }
}
