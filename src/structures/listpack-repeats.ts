/** Finds out whether a listpack from elsewhere has a field or a member twice. */
import { LISTPACK_HEADER_BYTES, nextOf, readAt } from './listpack-reader.ts';
import { ListpackValue } from './listpack-value.ts';

/** Up to so many elements are told apart by their hashes, which allocates nothing. */
const hashedMax = 128;
const hashes = new Int32Array(hashedMax);
const element = new ListpackValue();
const digits = new Uint8Array(20);

/** Looks at the first element of `count` groups, each of `width` elements. An integer equals its text. */
export function hasRepeats(bytes: Uint8Array, count: number, width: number): boolean {
  const hasAny = (count > hashedMax || hasEqualHashes(bytes, count, width)) && hasEqualTexts(bytes, count, width);
  element.clear();
  return hasAny;
}

function hasEqualHashes(bytes: Uint8Array, count: number, width: number): boolean {
  for (let i = 0, p = LISTPACK_HEADER_BYTES; i < count; i++) {
    p = readFirst(bytes, p, width);
    let hash = element.length;
    for (let at = element.offset, end = at + element.length, text = element.bytes; at < end; at++) hash = Math.imul(hash ^ text[at]!, 0x01000193);
    for (let other = 0; other < i; other++) if (hashes[other] === hash) return true;
    hashes[i] = hash;
  }
  return false;
}

function hasEqualTexts(bytes: Uint8Array, count: number, width: number): boolean {
  const texts = new Set<string>();
  for (let i = 0, p = LISTPACK_HEADER_BYTES; i < count; i++) {
    p = readFirst(bytes, p, width);
    texts.add(Buffer.from(element.bytes.subarray(element.offset, element.offset + element.length)).toString('latin1'));
  }
  return texts.size < count;
}

/** Reads the first element of the group at `p` as text, and returns the position of the next group. */
function readFirst(bytes: Uint8Array, p: number, width: number): number {
  readAt(bytes, 0, p, element);
  if (element.isInteger) element.setString(digits, 0, element.writeText(digits, 0));
  let next = p;
  for (let left = width; left > 0; left--) next = nextOf(bytes, 0, next);
  return next;
}
