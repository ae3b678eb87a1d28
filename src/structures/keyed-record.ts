/**
 * The part of a record in the arena on which a table relies. This is the first word, i32[addr * 2]:
 *
 *      31                19 18         16 15                      0
 *     ┌────────────────────┬─────────────┬─────────────────────────┐
 *     │ the owner's        │ header words│ key length, 0xFFFF: long│
 *     └────────────────────┴─────────────┴─────────────────────────┘
 *
 * The key's bytes follow the header. The length of a long key is in the header's last word.
 */
import type { Arena } from '../memory/arena.ts';

export const LONG_KEY = 0xffff;

/** The length of the record's key in bytes; `head` is its first word. */
export function keyLengthOf(i32: Int32Array, addr: number, head = i32[addr * 2]!): number {
  const length = head & LONG_KEY;
  return length === LONG_KEY ? i32[addr * 2 + ((head >>> 16) & 7) - 1]! : length;
}

/** The byte offset in the arena of the record's key; `head` is its first word. */
export function keyOffsetOf(i32: Int32Array, addr: number, head = i32[addr * 2]!): number {
  return addr * 8 + ((head >>> 16) & 7) * 4;
}

/** Whether the record's key is the `length` bytes of `key` from `offset`. */
export function hasKey({ i32, u8 }: Arena, addr: number, key: Uint8Array, offset: number, length: number): boolean {
  if (keyLengthOf(i32, addr) !== length) return false;
  const end = offset + length;
  const wordsEnd = end - (length & 3);
  let at = offset;
  let word = addr * 2 + ((i32[addr * 2]! >>> 16) & 7);
  // The record's key is aligned to words and the argument is not, so the words of the argument are put together from bytes.
  for (; at < wordsEnd; at += 4, word++) {
    if (i32[word] !== (key[at]! | (key[at + 1]! << 8) | (key[at + 2]! << 16) | (key[at + 3]! << 24))) return false;
  }
  for (let byte = word * 4; at < end; at++, byte++) {
    if (u8[byte] !== key[at]) return false;
  }
  return true;
}

/** Writes the head of a record whose header has a last word to spare for the length of a long key. */
export function writeKeyedHead({ i32 }: Arena, addr: number, headerWords: number, keyLength: number): void {
  i32[addr * 2] = Math.min(keyLength, LONG_KEY) | (headerWords << 16);
  i32[addr * 2 + headerWords - 1] = keyLength;
}
