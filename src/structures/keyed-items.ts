/** A list of items with a number each, by which they are sorted. It is filled and cleared many times. */
import { withRoom } from '../base/with-room.ts';
import type { Order } from './tree-search.ts';

const leastRoom = 64;
/** Room for more items is given back when the list is cleared. */
const keptRoom = 2 ** 14;
/** Parts of up to so many items are sorted by insertion. */
const insertionMax = 8;

export type TieOrder = Pick<Order, 'compare'>;

export class KeyedItems {
  keys = new Float64Array(leastRoom);
  items = new Int32Array(leastRoom);
  length = 0;
  /** The left one of two parts that are merged. */
  #leftKeys = new Float64Array(leastRoom);
  #leftItems = new Int32Array(leastRoom);

  push(key: number, item: number): void {
    if (this.length === this.items.length) {
      this.keys = withRoom(this.keys, this.length + 1);
      this.items = withRoom(this.items, this.length + 1);
    }
    this.keys[this.length] = key;
    this.items[this.length++] = item;
  }

  clear(): void {
    this.length = 0;
    if (this.items.length <= keptRoom) return;
    this.keys = new Float64Array(leastRoom);
    this.items = new Int32Array(leastRoom);
    this.#leftKeys = new Float64Array(leastRoom);
    this.#leftItems = new Int32Array(leastRoom);
  }

  /** Sorts by keys, which are no NaN, and items with equal keys by `ties`. O(n) if they are in order or reversed. */
  sort(ties: TieOrder): void {
    const { length } = this;
    if (length > insertionMax) {
      this.#leftKeys = withRoom(this.#leftKeys, length >> 1);
      this.#leftItems = withRoom(this.#leftItems, length >> 1);
      if (this.#isBefore(length - 1, this.keys[0]!, this.items[0]!, ties)) {
        this.keys.subarray(0, length).reverse();
        this.items.subarray(0, length).reverse();
      }
    }
    this.#sortPart(0, length, ties);
  }

  #sortPart(from: number, to: number, ties: TieOrder): void {
    if (to - from <= insertionMax) return this.#insertEach(from, to, ties);
    const middle = (from + to) >> 1;
    this.#sortPart(from, middle, ties);
    this.#sortPart(middle, to, ties);
    const isMixed = this.#isBefore(middle, this.keys[middle - 1]!, this.items[middle - 1]!, ties);
    if (isMixed) this.#merge(from, middle, to, ties);
  }

  #insertEach(from: number, to: number, ties: TieOrder): void {
    const { keys, items } = this;
    for (let next = from + 1; next < to; next++) {
      const key = keys[next]!;
      const item = items[next]!;
      let at = next;
      for (; at > from && !this.#isBefore(at - 1, key, item, ties); at--) {
        keys[at] = keys[at - 1]!;
        items[at] = items[at - 1]!;
      }
      keys[at] = key;
      items[at] = item;
    }
  }

  #merge(from: number, middle: number, to: number, ties: TieOrder): void {
    const { keys, items } = this;
    const leftKeys = this.#leftKeys;
    const leftItems = this.#leftItems;
    const leftCount = middle - from;
    for (let i = 0; i < leftCount; i++) {
      leftKeys[i] = keys[from + i]!;
      leftItems[i] = items[from + i]!;
    }
    for (let left = 0, right = middle, at = from; left < leftCount; at++) {
      if (right < to && this.#isBefore(right, leftKeys[left]!, leftItems[left]!, ties)) {
        keys[at] = keys[right]!;
        items[at] = items[right++]!;
      } else {
        keys[at] = leftKeys[left]!;
        items[at] = leftItems[left++]!;
      }
    }
  }

  /** Whether the item at `index` comes before another one. */
  #isBefore(index: number, key: number, item: number, ties: TieOrder): boolean {
    const own = this.keys[index]!;
    return own < key || (own === key && ties.compare(this.items[index]!, item) < 0);
  }
}
