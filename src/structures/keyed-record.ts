/**
 * The part of a record in the arena on which a table relies. This is the first word, i32[addr * 2]:
 *
 *      31                19 18         16 15                      0
 *     ┌────────────────────┬─────────────┬─────────────────────────┐
 *     │ the owner's        │ header words│ key length, 0xFFFF: long│
 *     └────────────────────┴─────────────┴─────────────────────────┘
 *
 * The key's bytes follow the header. The length of a long key is in the header's last word. With 0 header words the key
 * has a prefix (key-prefixes.ts), which only `hasKey` and `hashOfRecord` know of.
 */
import { requestViews } from '../base/byte-views.ts';
import { compareBytes } from '../base/compare-bytes.ts';
import type { Arena } from '../memory/arena.ts';
import type { KeyHash } from './key-hash.ts';
import { hasPrefixedKey, isPrefixed, prefixedKeyBytesMax, writePrefixedKey } from './key-prefixes.ts';

export const LONG_KEY = 0xffff;
/** Longer keys are compared by native code. */
const loopedBytesMax = 512;
const spelled = new DataView(new ArrayBuffer(prefixedKeyBytesMax));

/** The length of the record's key in bytes; `head` is its first word. */
export function keyLengthOf(i32: Int32Array, addr: number, head = i32[addr * 2]!): number {
  const length = head & LONG_KEY;
  return length === LONG_KEY ? i32[addr * 2 + ((head >>> 16) & 7) - 1]! : length;
}

/** The byte offset in the arena of the record's key; `head` is its first word. */
export function keyOffsetOf(i32: Int32Array, addr: number, head = i32[addr * 2]!): number {
  return addr * 8 + ((head >>> 16) & 7) * 4;
}

export function hashOfRecord(arena: Arena, hash: KeyHash, addr: number, head = arena.i32[addr * 2]!): number {
  if (isPrefixed(head)) return hash.hashIn(spelled, 0, writePrefixedKey(arena, addr, spelled, 0));
  return hash.hashIn(arena.view, keyOffsetOf(arena.i32, addr, head), keyLengthOf(arena.i32, addr, head));
}

/** Whether the record's key is the `length` bytes of `key` from `offset`. */
export function hasKey(arena: Arena, addr: number, key: Uint8Array, offset: number, length: number): boolean {
  const { view } = arena;
  const head = view.getInt32(addr * 8, true);
  if (isPrefixed(head)) return hasPrefixedKey(arena, addr, requestViews.of(key), offset, length);
  const start = addr * 8 + ((head >>> 16) & 7) * 4;
  const short = head & LONG_KEY;
  if ((short === LONG_KEY ? view.getInt32(start - 4, true) : short) !== length) return false;
  const keyView = requestViews.of(key);
  if (length < 4) {
    for (let at = 0; at < length; at++) if (view.getUint8(start + at) !== keyView.getUint8(offset + at)) return false;
    return true;
  }
  if (length < 8) {
    const isAlike = view.getInt32(start, true) === keyView.getInt32(offset, true);
    return isAlike && view.getInt32(start + length - 4, true) === keyView.getInt32(offset + length - 4, true);
  }
  if (length > loopedBytesMax) return compareBytes(arena.u8, start, length, key, offset, length) === 0;
  const last = (length - 8) | 0;
  for (let at = 8; at < last; at = (at + 8) | 0) {
    if (view.getBigInt64(start + at, true) !== keyView.getBigInt64(offset + at, true)) return false;
  }
  // The last word may overlap the one before.
  const isAlike = view.getBigInt64(start, true) === keyView.getBigInt64(offset, true);
  return isAlike && view.getBigInt64(start + last, true) === keyView.getBigInt64(offset + last, true);
}

/** Writes the head of a record whose header has a last word to spare for the length of a long key. */
export function writeKeyedHead({ i32 }: Arena, addr: number, headerWords: number, keyLength: number): void {
  i32[addr * 2] = Math.min(keyLength, LONG_KEY) | (headerWords << 16);
  i32[addr * 2 + headerWords - 1] = keyLength;
}
