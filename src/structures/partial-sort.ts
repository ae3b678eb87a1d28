/**
 * Sorts only the part of an array that is asked for: quicksort after Bentley and McIlroy ("Engineering a Sort Function", 1993),
 * which leaves the other parts alone.
 *
 * It is not stable. Redis uses the same method if only a part of a result is wanted, so equal items come out in the same order
 * here. A whole array is sorted with `Array.sort`, which is stable, as C's qsort is there.
 */

/** Parts with fewer items than this are sorted by insertion. */
const insertionMax = 7;
/** The number of items from which on the pivot is the median of nine items and not of three. */
const ninesMin = 41;

type Items<Item> = Record<number, Item> & { readonly length: number };
type Compare<Item> = (a: Item, b: Item) => number;

/** Puts those of the first `count` items that belong to the indexes `first` to `last` (inclusive) there, in order. */
export function sortPart<Item>(
  items: Items<Item>, compare: Compare<Item>, first: number, last: number, count: number = items.length,
): void {
  const sortRange = (start: number, end: number): void => {
    let begin = start;
    while (end - begin >= insertionMax) {
      swap(items, begin, pivotOf(items, compare, begin, end));
      const { smaller, greater } = partition(items, compare, begin, end);
      if (smaller > 1 && overlaps(begin, begin + smaller, first, last)) sortRange(begin, begin + smaller);
      if (greater <= 1 || !overlaps(end - greater, end, first, last)) return;
      begin = end - greater;
    }
    insert(items, compare, begin, end);
  };
  sortRange(0, count);
}

function overlaps(begin: number, end: number, first: number, last: number): boolean {
  return first < end && last >= begin;
}

function insert<Item>(items: Items<Item>, compare: Compare<Item>, begin: number, end: number): void {
  for (let i = begin + 1; i < end; i++) {
    for (let at = i; at > begin && compare(items[at - 1]!, items[at]!) > 0; at--) swap(items, at, at - 1);
  }
}

function pivotOf<Item>(items: Items<Item>, compare: Compare<Item>, begin: number, end: number): number {
  const count = end - begin;
  const middle = begin + Math.floor(count / 2);
  if (count === insertionMax) return middle;
  const last = end - 1;
  if (count < ninesMin) return median(items, compare, begin, middle, last);
  const gap = Math.floor(count / 8);
  return median(items, compare,
    median(items, compare, begin, begin + gap, begin + 2 * gap),
    median(items, compare, middle - gap, middle, middle + gap),
    median(items, compare, last - 2 * gap, last - gap, last));
}

function median<Item>(items: Items<Item>, compare: Compare<Item>, a: number, b: number, c: number): number {
  const isBelow = (i: number, j: number): boolean => compare(items[i]!, items[j]!) < 0;
  if (isBelow(a, b)) return isBelow(b, c) ? b : isBelow(a, c) ? c : a;
  return compare(items[b]!, items[c]!) > 0 ? b : isBelow(a, c) ? a : c;
}

/**
 * Arranges items around the pivot, which is at `begin`: first smaller, then equal, then greater ones. Equal items are collected
 * at both ends, and then swapped into the middle.
 */
function partition<Item>(
  items: Items<Item>, compare: Compare<Item>, begin: number, end: number,
): { smaller: number; greater: number } {
  let left = begin + 1;
  let right = end - 1;
  let equalLeft = left;
  let equalRight = right;
  for (;;) {
    for (let order; left <= right && (order = compare(items[left]!, items[begin]!)) <= 0; left++) {
      if (order === 0) swap(items, equalLeft++, left);
    }
    for (let order; left <= right && (order = compare(items[right]!, items[begin]!)) >= 0; right--) {
      if (order === 0) swap(items, right, equalRight--);
    }
    if (left > right) break;
    swap(items, left++, right--);
  }
  const smaller = left - equalLeft;
  const greater = equalRight - right;
  swapRanges(items, begin, left, Math.min(equalLeft - begin, smaller));
  swapRanges(items, left, end, Math.min(greater, end - 1 - equalRight));
  return { smaller, greater };
}

/** Swaps the `count` items from `a` on with those that end before `bEnd`. */
function swapRanges<Item>(items: Items<Item>, a: number, bEnd: number, count: number): void {
  for (let i = 0; i < count; i++) swap(items, a + i, bEnd - count + i);
}

function swap<Item>(items: Items<Item>, i: number, j: number): void {
  const item = items[i]!;
  items[i] = items[j]!;
  items[j] = item;
}
