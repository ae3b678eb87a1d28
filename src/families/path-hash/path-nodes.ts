/**
 * A radix tree of paths: what several paths begin with is there once, and a path's beginnings lie between it and the root.
 *
 * A node begins like an entry (entry.ts), so the fields of its path are a hash like any other. One without a hash only leads to
 * others; only the root may then lead to fewer than two.
 *
 *   the node       word 0 bits 0-8 the number of children, 24-27 the encoding of the hash, 1 the hash or 0, 2 the node above or 0,
 *                  3 the block of children or 0, 4 the length of the label, then the label: what the path has beyond that of the
 *                  node above
 *   its children   their addresses, in the order in which their labels begin, for as many as the block has room for; then these
 *                  first bytes
 */
import { copyBytes } from '../../base/copy-bytes.ts';
import { storeBytes } from '../../base/store-bytes.ts';
import { ArenaFullError, Purpose, type Arena } from '../../memory/arena.ts';

const headBytes = 20;
const hashWord = 1;
const aboveWord = 2;
const childrenWord = 3;
const labelWord = 4;
const countBits = 0x1ff;
/** An address and a first byte. */
const childBytes = 5;

export class PathNodes {
  /** What `seek` has found: the last node whose path the sought one begins with, and the length of that path. */
  node = 0;
  depth = 0;
  /** The child of that node whose label begins as the rest of the path does, and for how many bytes; 0 if there is none. */
  #child = 0;
  #shared = 0;
  readonly #arena: Arena;

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  /** Returns the root of a new tree. Throws ArenaFullError. */
  createRoot(): number {
    return this.#create(0, 0);
  }

  hasHash(node: number): boolean {
    return this.#arena.i32[node * 2 + hashWord] !== 0;
  }

  above(node: number): number {
    return this.#arena.i32[node * 2 + aboveWord]!;
  }

  labelBytes(node: number): number {
    return this.#arena.i32[node * 2 + labelWord]!;
  }

  labelOffset(node: number): number {
    return node * 8 + headBytes;
  }

  /** Returns a copy of the node's path. */
  pathOf(node: number): Uint8Array {
    let length = 0;
    for (let at = node; at !== 0; at = this.above(at)) length += this.labelBytes(at);
    const path = new Uint8Array(length);
    for (let at = node; at !== 0; at = this.above(at)) {
      length -= this.labelBytes(at);
      copyBytes(path, length, this.#arena.u8, this.labelOffset(at), this.labelBytes(at));
    }
    return path;
  }

  // Looking for a path.

  /** Goes down from the root as far as the path leads. */
  seek(root: number, path: Uint8Array, offset: number, length: number): void {
    this.node = root;
    this.depth = 0;
    this.#child = 0;
    this.#shared = 0;
    while (this.depth < length) {
      const child = this.#childWith(this.node, path[offset + this.depth]!);
      if (child === 0) return;
      const labelBytes = this.labelBytes(child);
      const shared = this.#sharedBytes(child, path, offset + this.depth, Math.min(labelBytes, length - this.depth));
      if (shared < labelBytes) {
        this.#child = child;
        this.#shared = shared;
        return;
      }
      this.node = child;
      this.depth += labelBytes;
    }
  }

  /** Returns the node below which all paths are that begin with this one, itself included, or 0. */
  seekBelow(root: number, path: Uint8Array, offset: number, length: number): number {
    this.seek(root, path, offset, length);
    if (this.depth === length) return this.node;
    return this.depth + this.#shared === length ? this.#child : 0;
  }

  /**
   * Returns the first node behind a path, which need not be there, among those from `top` down, or 0. `top` is the root, or what
   * `seekBelow` has returned for a beginning of the path.
   */
  seekBehind(root: number, top: number, path: Uint8Array, offset: number, length: number): number {
    this.seek(root, path, offset, length);
    const { node, depth } = this;
    if (depth === length) return this.next(node, top);
    const byte = path[offset + depth + this.#shared];
    if (this.#child !== 0) {
      const isBehind = depth + this.#shared === length || this.#arena.u8[this.labelOffset(this.#child) + this.#shared]! > byte!;
      return isBehind ? this.#child : this.nextBeside(this.#child, top);
    }
    return this.#childAt(node, this.#rank(node, byte!)) || this.nextBeside(node, top);
  }

  // Walking, in the order of the paths.

  /** Returns the node that follows, among those from `top` down, or 0. */
  next(node: number, top: number): number {
    return this.#childAt(node, 0) || this.nextBeside(node, top);
  }

  /** Returns the node that follows all those below this one, among those from `top` down, or 0. */
  nextBeside(node: number, top: number): number {
    for (let at = node; at !== top; at = this.above(at)) {
      const beside = this.#childAt(this.above(at), this.#rank(this.above(at), this.#firstByte(at)) + 1);
      if (beside !== 0) return beside;
    }
    return 0;
  }

  lastChild(node: number): number {
    return this.#childAt(node, this.#count(node) - 1);
  }

  // Changes.

  /** Returns the node of a path, which is made if there is none. Throws ArenaFullError; all paths are as before then. */
  place(root: number, path: Uint8Array, offset: number, length: number): number {
    this.seek(root, path, offset, length);
    const above = this.#child === 0 ? this.node : this.#split(this.#child, this.#shared);
    const depth = this.depth + this.#shared;
    return depth === length ? above : this.add(above, path, offset + depth, length - depth);
  }

  /** Adds a node below `above`, where no label begins like this one. Throws ArenaFullError. */
  add(above: number, label: Uint8Array, offset: number, length: number): number {
    const node = this.#create(above, length);
    storeBytes(this.#arena.u8, this.labelOffset(node), label, offset, length);
    this.#addChild(above, node, label[offset]!, node);
    return node;
  }

  /** Takes out a node whose hash is gone, and those above that led to nothing else. A node that still leads to one other is joined with it. */
  prune(node: number): void {
    let at = node;
    while (this.above(at) !== 0 && !this.hasHash(at) && this.#count(at) === 0) at = this.drop(at);
    if (this.above(at) !== 0 && !this.hasHash(at) && this.#count(at) === 1) this.#join(at, this.#childAt(at, 0));
  }

  /** Frees a node without hash and children. Returns the node above. */
  drop(node: number): number {
    const above = this.above(node);
    if (above !== 0) this.#removeChild(above, this.#firstByte(node));
    this.#free(node);
    return above;
  }

  #firstByte(node: number): number {
    return this.#arena.u8[this.labelOffset(node)]!;
  }

  #count(node: number): number {
    return this.#arena.i32[node * 2]! & countBits;
  }

  /** Returns a child by its place, or 0 if there are fewer. */
  #childAt(node: number, place: number): number {
    const { i32 } = this.#arena;
    return place < 0 || place >= this.#count(node) ? 0 : i32[i32[node * 2 + childrenWord]! * 2 + place]!;
  }

  #childWith(node: number, byte: number): number {
    const child = this.#childAt(node, this.#rank(node, byte));
    return child !== 0 && this.#firstByte(child) === byte ? child : 0;
  }

  /** Returns the number of children whose labels begin with a lower byte. */
  #rank(node: number, byte: number): number {
    let [low, high] = [0, this.#count(node)];
    if (high === 0) return 0;
    const { i32, u8 } = this.#arena;
    const bytes = this.#bytesOf(i32[node * 2 + childrenWord]!);
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (u8[bytes + middle]! < byte) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Returns how many children a block has room for. */
  #roomOf(children: number): number {
    return children === 0 ? 0 : Math.floor(this.#arena.capacityBytes(children) / childBytes);
  }

  /** Returns where the first bytes are in a block of children. */
  #bytesOf(children: number): number {
    return children * 8 + this.#roomOf(children) * 4;
  }

  #sharedBytes(node: number, path: Uint8Array, offset: number, most: number): number {
    const { u8 } = this.#arena;
    const label = this.labelOffset(node);
    let shared = 1;
    while (shared < most && u8[label + shared] === path[offset + shared]) shared++;
    return shared;
  }

  /** Puts a node with the first `length` bytes of a node's label above it, and returns that. Throws ArenaFullError. */
  #split(node: number, length: number): number {
    const above = this.above(node);
    const upper = this.#create(above, length);
    const label = this.labelOffset(node);
    copyBytes(this.#arena.u8, this.labelOffset(upper), this.#arena.u8, label, length);
    this.#addChild(upper, node, this.#arena.u8[label + length]!, upper);
    const { i32, u8 } = this.#arena;
    this.#replaceChild(above, upper);
    u8.copyWithin(label, label + length, label + this.labelBytes(node));
    i32[node * 2 + labelWord]! -= length;
    return upper;
  }

  /** Makes one node of two, with the label of both and what the lower one has. Where memory is full they stay two. */
  #join(node: number, child: number): void {
    const [upperBytes, lowerBytes] = [this.labelBytes(node), this.labelBytes(child)];
    const joined = this.#arena.tryAlloc(headBytes + upperBytes + lowerBytes, Purpose.value);
    if (joined === 0) return;
    const { i32, u8 } = this.#arena;
    i32.copyWithin(joined * 2, child * 2, child * 2 + labelWord);
    i32[joined * 2 + aboveWord] = this.above(node);
    i32[joined * 2 + labelWord] = upperBytes + lowerBytes;
    copyBytes(u8, this.labelOffset(joined), u8, this.labelOffset(node), upperBytes);
    copyBytes(u8, this.labelOffset(joined) + upperBytes, u8, this.labelOffset(child), lowerBytes);
    for (let place = this.#count(joined) - 1; place >= 0; place--) i32[this.#childAt(joined, place) * 2 + aboveWord] = joined;
    this.#replaceChild(this.above(node), joined);
    this.#free(i32[node * 2 + childrenWord]!);
    this.#free(node);
    this.#free(child);
  }

  /** Puts a node in the place of the child whose label begins with the same byte. */
  #replaceChild(above: number, node: number): void {
    const { i32 } = this.#arena;
    i32[i32[above * 2 + childrenWord]! * 2 + this.#rank(above, this.#firstByte(node))] = node;
  }

  /** Adds a node whose label begins with `byte`. If it throws ArenaFullError, `made`, which is one of the two, has been freed. */
  #addChild(above: number, node: number, byte: number, made: number): void {
    const count = this.#count(above);
    if (count === this.#roomOf(this.#arena.i32[above * 2 + childrenWord]!)) this.#makeRoom(above, count, made);
    const { i32, u8 } = this.#arena;
    const children = i32[above * 2 + childrenWord]!;
    const place = this.#rank(above, byte);
    const [words, bytes] = [children * 2, this.#bytesOf(children)];
    i32.copyWithin(words + place + 1, words + place, words + count);
    u8.copyWithin(bytes + place + 1, bytes + place, bytes + count);
    i32[words + place] = node;
    u8[bytes + place] = byte;
    i32[above * 2]! += 1;
    i32[node * 2 + aboveWord] = above;
  }

  #removeChild(above: number, byte: number): void {
    const { i32, u8 } = this.#arena;
    const count = this.#count(above);
    const children = i32[above * 2 + childrenWord]!;
    const place = this.#rank(above, byte);
    const [words, bytes] = [children * 2, this.#bytesOf(children)];
    i32.copyWithin(words + place, words + place + 1, words + count);
    u8.copyWithin(bytes + place, bytes + place + 1, bytes + count);
    i32[above * 2]! -= 1;
    if (count > 1) return;
    i32[above * 2 + childrenWord] = 0;
    this.#free(children);
  }

  #makeRoom(above: number, count: number, made: number): void {
    const roomy = this.#arena.tryAlloc((count + 1) * childBytes, Purpose.value);
    if (roomy === 0) {
      this.#free(made);
      throw new ArenaFullError(childBytes);
    }
    const { i32, u8 } = this.#arena;
    const children = i32[above * 2 + childrenWord]!;
    if (children !== 0) {
      i32.copyWithin(roomy * 2, children * 2, children * 2 + count);
      copyBytes(u8, this.#bytesOf(roomy), u8, this.#bytesOf(children), count);
      this.#free(children);
    }
    i32[above * 2 + childrenWord] = roomy;
  }

  #create(above: number, labelBytes: number): number {
    const node = this.#arena.alloc(headBytes + labelBytes, Purpose.value);
    const { i32 } = this.#arena;
    i32.fill(0, node * 2, node * 2 + labelWord);
    i32[node * 2 + aboveWord] = above;
    i32[node * 2 + labelWord] = labelBytes;
    return node;
  }

  #free(addr: number): void {
    this.#arena.free(addr, Purpose.value);
  }
}
