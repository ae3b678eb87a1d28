/** Finds a pattern of fixed length in a text, and reads each byte of the text once. Both functions return the end of the first match, or -1. */

/** A part of a text: `bytes[from, to)`. */
export interface Text {
  readonly bytes: Uint8Array;
  readonly from: number;
  readonly to: number;
}

/** Finds some bytes, at least one, by the algorithm of Knuth, Morris and Pratt. Bytes are equal if `fold` makes them so. */
export function findBytes(wanted: Uint8Array, { bytes, from, to }: Text, fold: (byte: number) => number): number {
  if (wanted.length > to - from) return -1;
  // The length of the longest proper suffix of each prefix with which `wanted` also begins.
  const borders = new Int32Array(wanted.length);
  const extend = (length: number, byte: number): number => {
    let kept = length;
    while (kept > 0 && fold(wanted[kept]!) !== byte) kept = borders[kept - 1]!;
    return fold(wanted[kept]!) === byte ? kept + 1 : 0;
  };
  for (let i = 1; i < wanted.length; i++) borders[i] = extend(borders[i - 1]!, fold(wanted[i]!));
  for (let at = from, length = 0; at < to; at++) {
    length = extend(length, fold(bytes[at]!));
    if (length === wanted.length) return at + 1;
  }
  return -1;
}

/** Finds `count` elements that each accept some bytes, with a bit for each partial match (Shift-And). A byte takes a step for every 32 elements. */
export function findElements(count: number, accepts: (element: number, byte: number) => boolean, { bytes, from, to }: Text): number {
  const words = (count + 31) >> 5;
  const masks = new Int32Array(256 * words);
  for (let element = 0; element < count; element++) {
    for (let byte = 0; byte < 256; byte++) if (accepts(element, byte)) masks[byte * words + (element >> 5)]! |= 1 << element;
  }
  const partial = new Int32Array(words);
  for (let at = from; at < to; at++) {
    for (let word = 0, carry = 1, mask = bytes[at]! * words; word < words; word++) {
      const bits = partial[word]!;
      partial[word] = ((bits << 1) | carry) & masks[mask + word]!;
      carry = bits >>> 31;
    }
    if ((partial[words - 1]! & (1 << (count - 1))) !== 0) return at + 1;
  }
  return -1;
}
