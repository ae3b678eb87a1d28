/** The orders in which SORT puts elements: by a number for each, and then by comparisons of the ties. */
import type { ByteStrings } from '../../structures/byte-strings.ts';
import type { Compare, DistributionSort } from '../../structures/distribution-sort.ts';
import { sortPart } from '../../structures/partial-sort.ts';

/** The bytes that a double holds exactly. */
const keyBytes = 6;
/** The key of an element whose pattern has led nowhere. Those come first, and are all equal. */
export const notFound = -1;

/** Orders strings by their bytes; `isText`: only up to a NUL, as far as C's strcoll sees. */
export function byBytes(strings: ByteStrings, isText: boolean): Compare {
  return isText ? (i, j) => compareText(strings, i, j) : (i, j) => strings.compare(i, j);
}

/** Gives each string whose key is not `notFound` its first bytes as the key, after those that all have in common. */
export function fillKeysOfStrings(keys: Float64Array, strings: ByteStrings, isText: boolean): void {
  const { bytes } = strings;
  const common = commonBytes(keys, strings);
  for (let i = 0; i < strings.length; i++) {
    if (keys[i] === notFound) continue;
    const start = strings.offsetOf(i) + common;
    let end = strings.offsetOf(i + 1);
    let key = 0;
    for (let at = start; at < start + keyBytes; at++) {
      const byte = at < end ? bytes[at]! : 0;
      if (byte === 0 && isText) end = at;
      key = key * 256 + byte;
    }
    keys[i] = key;
  }
}

/** Returns the length of the beginning that all strings share, up to a NUL. */
function commonBytes(keys: Float64Array, strings: ByteStrings): number {
  const { bytes } = strings;
  let first = -1;
  let common = 2 ** 30;
  for (let i = 0; i < strings.length && common > 0; i++) {
    if (keys[i] === notFound) continue;
    const start = strings.offsetOf(i);
    if (first < 0) first = start;
    const most = Math.min(common, strings.lengthOf(i));
    common = 0;
    while (common < most && bytes[start + common] === bytes[first + common] && bytes[first + common] !== 0) common++;
  }
  return common;
}

/**
 * Puts `count` elements in order, at least those from `first` to `last` (inclusive). Sorting wholly is stable; where
 * only a part is wanted it is not (partial-sort.ts).
 */
export function putInOrder(
  sorter: DistributionSort, count: number, ties: Compare, isDescending: boolean,
  part?: { readonly first: number; readonly last: number },
): void {
  const { keys } = sorter;
  if (isDescending) for (let i = 0; i < count; i++) keys[i] = -keys[i]!;
  const directed: Compare = isDescending ? (i, j) => -ties(i, j) : ties;
  if (part === undefined) return sorter.sort(count, directed);
  const order = Array.from({ length: count }, (_, i) => i);
  const compare: Compare = (i, j) => (keys[i]! < keys[j]! ? -1 : keys[i]! > keys[j]! ? 1 : directed(i, j));
  sortPart(order, compare, part.first, part.last);
  return sorter.order.set(order);
}

function compareText(strings: ByteStrings, i: number, j: number): number {
  const { bytes } = strings;
  const [a, b] = [strings.offsetOf(i), strings.offsetOf(j)];
  const [aLength, bLength] = [strings.lengthOf(i), strings.lengthOf(j)];
  for (let at = 0; ; at++) {
    const aByte = at < aLength ? bytes[a + at]! : 0;
    const bByte = at < bLength ? bytes[b + at]! : 0;
    if (aByte !== bByte || aByte === 0) return aByte - bByte;
  }
}
