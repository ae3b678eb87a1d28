/**
 * The elements of an array: a tree in which each level tells 6 bits of the index apart. It is as high as the greatest index needs, and a
 * node has room only for the stretch of its 64 places that is in use.
 *
 *   node     word 0: the first place that there is room for, bits 0-7, and how many places, 8-15; word 1: free
 *            inner nodes: for each place the address of a node, or 0; leaves: for each place 2 words, an element or zeros
 *   element  of up to 7 bytes: the first byte is the length plus 1, then the bytes
 *            others: the first byte is 255, and word 1 the address of a block: the length, 4 bytes, then the bytes
 *
 * Elements of up to 7 bytes side by side take 8 bytes each.
 */
import { storeBytes } from '../../base/store-bytes.ts';
import { zeroWords } from '../../base/zero-words.ts';
import { type Arena, Purpose } from '../../memory/arena.ts';
import { copyBlock } from '../../structures/table-copy.ts';
import type { WideIndex } from './wide-index.ts';

const places = 64;
const headWords = 2;
const inlineBytesMax = 7;
const outsideMark = 0xff;
const lengthBytes = 4;
export const levelsMax = 11;

export class ArrayNodes {
  /** By how many granules the memory of the array has changed. Whoever keeps the sum sets it back. */
  granules = 0;
  readonly #arena: Arena;
  /** The places of the index in hand, by level. */
  readonly #path = new Uint8Array(levelsMax);
  /** The places of the element that was found last. */
  readonly #found = new Uint8Array(levelsMax);
  /** The leaf of that element. */
  #foundLeaf = 0;
  /** The places of the last index of the range in hand. */
  readonly #lastPath = new Uint8Array(levelsMax);
  /** How many blocks may still be freed. */
  #budget = 0;

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  /** Returns how many levels an index needs. */
  static levelsFor({ high, low }: WideIndex): number {
    const bits = high === 0 ? 32 - Math.clz32(low) : 64 - Math.clz32(high);
    return Math.max(1, Math.ceil(bits / 6));
  }

  /** Makes a node above `root`, whose elements keep their indexes. */
  raise(root: number): number {
    const node = this.#create(0, 1, 1);
    this.#arena.i32[node * 2 + headWords] = root;
    return node;
  }

  /** Returns the word of an element, or 0 if there is none. */
  find(root: number, levels: number, index: WideIndex): number {
    if (ArrayNodes.levelsFor(index) > levels) return 0;
    this.aim(index, levels);
    const { i32 } = this.#arena;
    let node = root;
    for (let level = levels - 1; level > 0 && node !== 0; level--) {
      const word = this.#wordOf(node, this.#path[level]!, 1);
      node = word === 0 ? 0 : i32[word]!;
    }
    const word = node === 0 ? 0 : this.#wordOf(node, this.#path[0]!, 2);
    return word !== 0 && i32[word] !== 0 ? word : 0;
  }

  /**
   * Sets the element at which `aim` has aimed, and for which there are levels enough. Returns the root. `isNew` tells whether there was
   * none. Throws ArenaFullError.
   */
  set(root: number, levels: number, bytes: Uint8Array, offset: number, length: number): number {
    const outside = length > inlineBytesMax ? this.#alloc(lengthBytes + length) : 0;
    const { i32, u8 } = this.#arena;
    if (outside !== 0) {
      i32[outside * 2] = length;
      storeBytes(u8, outside * 8 + lengthBytes, bytes, offset, length);
    }
    const newRoot = this.#place(root, levels - 1);
    this.#write(this.#placed, bytes, offset, length, outside);
    return newRoot;
  }

  /** Gives the element at `word` other bytes of the length that it has. */
  overwrite(word: number, bytes: Uint8Array, offset: number): void {
    storeBytes(this.#arena.u8, this.elementOffset(word), bytes, offset, this.elementLength(word));
  }

  /** Whether the last `set` has added an element. */
  isNew = false;
  /** The word of the place that `#place` has made. */
  #placed = 0;

  /** How many elements the last `remove` has removed. */
  removedCount = 0;

  /** Removes the elements from `first` to `last`. Returns the root, or 0 with the last element. */
  remove(root: number, levels: number, first: WideIndex, last: WideIndex): number {
    this.removedCount = 0;
    if (ArrayNodes.levelsFor(first) > levels) return root;
    this.aim(last, levels, this.#lastPath);
    this.aim(first, levels);
    return this.#removeFrom(root, levels - 1, true, ArrayNodes.levelsFor(last) <= levels);
  }

  /**
   * Finds the first element at `index` or behind it, or the last at it or before it. Returns its word, or 0 if there is none, and puts
   * its index into `index`.
   */
  seek(root: number, levels: number, index: WideIndex, step: 1 | -1): number {
    if (ArrayNodes.levelsFor(index) > levels) {
      if (step === 1) return 0;
      for (let level = 0; level < levels; level++) this.#path[level] = places - 1;
    } else {
      this.aim(index, levels);
    }
    const word = root === 0 ? 0 : this.#seekIn(root, levels - 1, step, false);
    if (word === 0) return 0;
    let high = 0;
    let low = 0;
    for (let level = levels - 1; level >= 0; level--) {
      high = ((high << 6) | (low >>> 26)) >>> 0;
      low = ((low << 6) | this.#found[level]!) >>> 0;
    }
    index.set(high, low);
    return word;
  }

  /** For an element in the leaf of the last `seek`, returns the one at the next index if it is there too; else 0. */
  beside(word: number, step: 1 | -1): number {
    const { i32 } = this.#arena;
    const next = word + step * 2;
    const at = next - (this.#foundLeaf * 2 + headWords);
    return at >= 0 && at < ((i32[this.#foundLeaf * 2]! >>> 8) & 0xff) * 2 && i32[next] !== 0 ? next : 0;
  }

  elementLength(word: number): number {
    const { i32 } = this.#arena;
    const mark = i32[word]! & 0xff;
    return mark === outsideMark ? i32[i32[word + 1]! * 2]! : mark - 1;
  }

  /** Returns the position of an element's bytes in the arena. */
  elementOffset(word: number): number {
    const { i32 } = this.#arena;
    return (i32[word]! & 0xff) === outsideMark ? i32[word + 1]! * 8 + lengthBytes : word * 4 + 1;
  }

  /** Returns the root of a copy of the elements that `from`, maybe of another shard, has below `root`. Throws ArenaFullError. */
  copyFrom(from: ArrayNodes, root: number, levels: number): number {
    const source = from.#arena;
    const count = (source.i32[root * 2]! >>> 8) & 0xff;
    const width = levels === 1 ? 2 : 1;
    const copy = this.#create(source.i32[root * 2]! & 0xff, count, width);
    try {
      for (let i = 0; i < count * width; i += width) {
        const word = root * 2 + headWords + i;
        const [first, second] = [source.i32[word]!, source.i32[word + 1]!];
        if (first === 0) continue;
        const isOutside = width === 2 && (first & 0xff) === outsideMark;
        const block = isOutside ? copyBlock(source, second, lengthBytes + source.i32[second * 2]!, this.#arena) : 0;
        if (isOutside) this.granules += this.#arena.capacityBytes(block) / 8;
        const below = width === 1 ? this.copyFrom(from, first, levels - 1) : first;
        const { i32 } = this.#arena;
        i32[copy * 2 + headWords + i] = below;
        if (width === 2) i32[copy * 2 + headWords + i + 1] = isOutside ? block : second;
      }
    } catch (error) {
      this.free(copy, levels, Infinity);
      throw error;
    }
    return copy;
  }

  /** Frees about `budget` blocks from the end on. Returns true when all is gone. */
  free(root: number, levels: number, budget: number): boolean {
    this.#budget = budget;
    return this.#freeNode(root, levels - 1);
  }

  /** Takes the index in hand apart. */
  aim({ high, low }: WideIndex, levels: number, path: Uint8Array = this.#path): void {
    for (let level = 0; level < levels; level++) {
      const bit = level * 6;
      const bits = bit >= 32 ? high >>> (bit - 32) : bit > 26 ? (low >>> bit) | (high << (32 - bit)) : low >>> bit;
      path[level] = bits & 63;
    }
  }

  /** Returns the word of a place, or 0 if the node has no room for it. */
  #wordOf(node: number, place: number, width: number): number {
    const head = this.#arena.i32[node * 2]!;
    const at = place - (head & 0xff);
    return at < 0 || at >= ((head >>> 8) & 0xff) ? 0 : node * 2 + headWords + at * width;
  }

  /** Makes room for the element in hand at `node`, which may be 0, and below. Returns the node, which may have moved. */
  #place(node: number, level: number): number {
    const place = this.#path[level]!;
    const width = level === 0 ? 2 : 1;
    const roomy = node === 0 ? this.#create(place, 1, width) : this.#withRoom(node, place, width);
    const word = this.#wordOf(roomy, place, width);
    if (level === 0) {
      this.#placed = word;
    } else {
      const below = this.#place(this.#arena.i32[word]!, level - 1);
      this.#arena.i32[word] = below;
    }
    return roomy;
  }

  /** A node that gets longer has half as much room again, so that elements that come in order move it seldom. */
  #withRoom(node: number, place: number, width: number): number {
    const head = this.#arena.i32[node * 2]!;
    const first = head & 0xff;
    const count = (head >>> 8) & 0xff;
    if (place >= first && place < first + count) return node;
    const grown = count + (count >>> 1);
    const newFirst = place < first ? Math.max(0, Math.min(place, first + count - grown)) : first;
    const newEnd = place < first ? first + count : Math.min(places, Math.max(place + 1, first + grown));
    const roomy = this.#create(newFirst, newEnd - newFirst, width);
    const { i32 } = this.#arena;
    const from = node * 2 + headWords;
    i32.copyWithin(roomy * 2 + headWords + (first - newFirst) * width, from, from + count * width);
    this.#free(node);
    return roomy;
  }

  #write(word: number, bytes: Uint8Array, offset: number, length: number, outside: number): void {
    const { i32, u8 } = this.#arena;
    this.isNew = i32[word] === 0;
    if ((i32[word]! & 0xff) === outsideMark) this.#free(i32[word + 1]!);
    i32[word] = outside === 0 ? length + 1 : outsideMark;
    i32[word + 1] = outside;
    if (outside === 0) storeBytes(u8, word * 4 + 1, bytes, offset, length);
  }

  /** `hasFirst`, `hasLast`: whether the range in hand begins below this node, and whether it ends there. */
  #removeFrom(node: number, level: number, hasFirst: boolean, hasLast: boolean): number {
    const { i32 } = this.#arena;
    const width = level === 0 ? 2 : 1;
    const from = hasFirst ? this.#path[level]! : -1;
    const to = hasLast ? this.#lastPath[level]! : places;
    const first = i32[node * 2]! & 0xff;
    const last = Math.min(to, first + ((i32[node * 2]! >>> 8) & 0xff) - 1);
    for (let place = Math.max(from, first); place <= last; place++) {
      const word = node * 2 + headWords + (place - first) * width;
      if (i32[word] === 0) continue;
      if (level === 0) this.#removeElement(word);
      else i32[word] = this.#removeFrom(i32[word]!, level - 1, place === from, place === to);
    }
    if (!this.#isEmpty(node, width)) return node;
    this.#free(node);
    return 0;
  }

  #removeElement(word: number): void {
    const { i32 } = this.#arena;
    if ((i32[word]! & 0xff) === outsideMark) this.#free(i32[word + 1]!);
    i32[word] = 0;
    i32[word + 1] = 0;
    this.removedCount++;
  }

  #isEmpty(node: number, width: number): boolean {
    const { i32 } = this.#arena;
    const start = node * 2 + headWords;
    const end = start + ((i32[node * 2]! >>> 8) & 0xff) * width;
    for (let word = start; word < end; word += width) if (i32[word] !== 0) return false;
    return true;
  }

  /** `isPast`: whether the places above are already behind those in hand, so that the outermost element counts. */
  #seekIn(node: number, level: number, step: 1 | -1, isPast: boolean): number {
    const { i32 } = this.#arena;
    const width = level === 0 ? 2 : 1;
    const head = i32[node * 2]!;
    const first = head & 0xff;
    const last = first + ((head >>> 8) & 0xff) - 1;
    const aimed = this.#path[level]!;
    const start = step === 1 ? (isPast ? first : Math.max(first, aimed)) : isPast ? last : Math.min(last, aimed);
    for (let place = start; place >= first && place <= last; place += step) {
      const word = node * 2 + headWords + (place - first) * width;
      if (i32[word] === 0) continue;
      const found = level === 0 ? word : this.#seekIn(i32[word]!, level - 1, step, isPast || place !== aimed);
      if (found === 0) continue;
      this.#found[level] = place;
      if (level === 0) this.#foundLeaf = node;
      return found;
    }
    return 0;
  }

  #freeNode(node: number, level: number): boolean {
    const { i32 } = this.#arena;
    const width = level === 0 ? 2 : 1;
    const start = node * 2 + headWords;
    for (let word = start + (((i32[node * 2]! >>> 8) & 0xff) - 1) * width; word >= start; word -= width) {
      if (i32[word] === 0) continue;
      if (level > 0 ? !this.#freeNode(i32[word]!, level - 1) : this.#budget <= 0) return false;
      if (level === 0 && (i32[word]! & 0xff) === outsideMark) this.#free(i32[word + 1]!);
      i32[word] = 0;
    }
    this.#free(node);
    return true;
  }

  #create(first: number, count: number, width: number): number {
    const words = headWords + count * width;
    const node = this.#alloc(words * 4);
    const { i32 } = this.#arena;
    zeroWords(i32, node * 2, words);
    i32[node * 2] = first | (count << 8);
    return node;
  }

  #alloc(bytes: number): number {
    const addr = this.#arena.alloc(bytes, Purpose.value);
    this.granules += this.#arena.capacityBytes(addr) / 8;
    return addr;
  }

  #free(addr: number): void {
    this.#budget--;
    this.granules -= this.#arena.capacityBytes(addr) / 8;
    this.#arena.free(addr, Purpose.value);
  }
}
