/** Finds out whether a listpack from elsewhere has a field or a member twice. */
import { LISTPACK_HEADER_BYTES, nextOf, readAt } from './listpack-reader.ts';
import { ListpackValue } from './listpack-value.ts';

/** Up to so many elements are told apart by their hashes, which allocates nothing. */
const hashedMax = 1024;
/** An open-addressed table of hashes, of which a listpack uses a part that stays half empty. 0 is no hash. */
const hashes = new Int32Array(2 * hashedMax);
const element = new ListpackValue();
const digits = new Uint8Array(20);

/** Looks at the first element of `count` groups, each of `width` elements. An integer equals its text. */
export function hasRepeats(bytes: Uint8Array, count: number, width: number): boolean {
  const hasAny = (count > hashedMax || hasEqualHashes(bytes, count, width)) && hasEqualTexts(bytes, count, width);
  element.clear();
  return hasAny;
}

function hasEqualHashes(bytes: Uint8Array, count: number, width: number): boolean {
  if (count < 2) return false;
  const shift = Math.clz32(2 * count - 1);
  const mask = -1 >>> shift;
  for (let at = 0; at <= mask; at++) hashes[at] = 0;
  for (let i = 0, p = LISTPACK_HEADER_BYTES; i < count; i++) {
    p = readFirst(bytes, p, width);
    let hash = element.length;
    for (let at = element.offset, end = at + element.length, text = element.bytes; at < end; at++) hash = Math.imul(hash ^ text[at]!, 0x01000193);
    hash ||= 1;
    let place = Math.imul(hash, 0x9e3779b1) >>> shift;
    for (; hashes[place] !== 0; place = (place + 1) & mask) if (hashes[place] === hash) return true;
    hashes[place] = hash;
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
