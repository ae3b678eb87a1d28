/**
 * Searches in a single node of an ordered tree. Keys decide, and an `Order` decides among equal keys.
 */
import type { Arena } from '../memory/arena.ts';
import { countOf, keysOf, refsOf } from './tree-node.ts';

/**
 * Orders items that have the same key, by what their refs stand for. The order of two refs must not change while both are in a
 * tree.
 *
 * A probe is a value without a ref. Whoever looks for it first sets it in the Order.
 */
export abstract class Order {
  /** Returns a negative number if `refA` comes before `refB`, and a positive one if it comes after it. It is 0 only for the same item. */
  abstract compare(refA: number, refB: number): number;

  /** Returns a negative number if the probe comes before `ref`, a positive one if it comes after it, and 0 if they are equal. */
  abstract compareProbe(ref: number): number;
}

/** Orders refs by their numbers, for items that need no other order. It has no probe. */
export class RefOrder extends Order {
  override compare(refA: number, refB: number): number {
    return refA < refB ? -1 : Number(refA > refB);
  }

  override compareProbe(): number {
    return 0;
  }
}

/** Which entries with the same key come before the place that is searched. */
export const Ties = {
  /** None of them, so that the place is the lower bound of the key. */
  none: 0,
  /** All of them, so that the place is the upper bound of the key. */
  all: 1,
  /** Those that are less than the probe. */
  belowProbe: 2,
  /** Those that are not greater than the probe. */
  upToProbe: 3,
} as const;
export type Ties = (typeof Ties)[keyof typeof Ties];

/** The number of a node's entries that come before a bound. */
export function placeOfBound({ f64, i32 }: Arena, node: number, order: Order, key: number, ties: Ties): number {
  const keys = keysOf(i32, node);
  const refs = refsOf(i32, node);
  let low = 0;
  let high = countOf(i32, node);
  while (low < high) {
    const middle = (low + high) >>> 1;
    const other = f64[keys + middle]!;
    if (other < key || (other === key && tieIsBefore(order, i32[refs + middle]!, ties))) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The number of a node's entries that do not come after an item. */
export function placeBehind({ f64, i32 }: Arena, node: number, order: Order, key: number, ref: number): number {
  const keys = keysOf(i32, node);
  const refs = refsOf(i32, node);
  let low = 0;
  let high = countOf(i32, node);
  while (low < high) {
    const middle = (low + high) >>> 1;
    const other = f64[keys + middle]!;
    if (other < key || (other === key && isUpTo(order, i32[refs + middle]!, ref))) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The place of an item in a leaf, or -1. Among equal keys it is found by its ref, so no record has to be fetched. */
export function placeOfItem({ f64, i32 }: Arena, leaf: number, key: number, ref: number): number {
  const keys = keysOf(i32, leaf);
  const refs = refsOf(i32, leaf);
  let low = 0;
  let high = countOf(i32, leaf);
  while (low < high) {
    const middle = (low + high) >>> 1;
    const other = f64[keys + middle]!;
    if (other === key && i32[refs + middle] === ref) return middle;
    if (other === key) break;
    if (other < key) low = middle + 1;
    else high = middle;
  }
  for (let place = low; place < high; place++) if (i32[refs + place] === ref && f64[keys + place] === key) return place;
  return -1;
}

function tieIsBefore(order: Order, other: number, ties: Ties): boolean {
  if (ties === Ties.none) return false;
  if (ties === Ties.all) return true;
  const side = order.compareProbe(other);
  return ties === Ties.belowProbe ? side > 0 : side >= 0;
}

function isUpTo(order: Order, other: number, ref: number): boolean {
  return other === ref || order.compare(ref, other) >= 0;
}
