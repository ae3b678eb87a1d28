/**
 * The beginnings that many keys of a shard share. A keyed record (keyed-record.ts) may name one instead of having its
 * bytes. Its header words are then 0, and the bits of the length say:
 *
 *   bits 0-7 the length of the rest of the key    8-14 the number of the prefix    15 the header has 5 words, and not 3
 *
 * The prefixes are in the arena's root words, each with the number of its keys. Behind them is room in which the
 * exclusive holder of the shard's lock spells whole keys.
 */
import type { Arena } from '../memory/arena.ts';
import { ROOT_INDEX } from '../memory/layout.ts';
import { rootWord } from '../memory/root-words.ts';

export const prefixCount = 128;
/** A prefix has so many bytes, and a key with one at most so many. */
export const [prefixBytesMin, prefixBytesMax, prefixedKeyBytesMax] = [4, 88, 255];

/** Above all prefixes that were ever used; the record that was spelled last, and its place. */
const Word = {
  end: ROOT_INDEX + rootWord('prefixEnd'),
  spelled: ROOT_INDEX + rootWord('prefixSpelled'),
  place: ROOT_INDEX + rootWord('prefixPlace'),
} as const;
const RowWord = { keys: 0, length: 1, bytes: 2 } as const;
const rowWords = RowWord.bytes + prefixBytesMax / 4;
const firstRow = ROOT_INDEX + rootWord('prefixRows', prefixCount * rowWords);
const [placeCount, placeBytes] = [8, 256];
const placesAt = (ROOT_INDEX + rootWord('prefixPlaces', (placeCount * placeBytes) / 4)) * 4;

export function isPrefixed(head: number): boolean {
  return (head & 0x70000) === 0;
}

/** Returns the low bits of a head. */
export function prefixedHead(prefix: number, restBytes: number, isWide: boolean): number {
  return restBytes | (prefix << 8) | (isWide ? 0x8000 : 0);
}

export function prefixOf(head: number): number {
  return (head >>> 8) & (prefixCount - 1);
}

/** Returns where in its record the rest of a key begins. */
export function restOffset(head: number): number {
  return 12 + ((head >>> 12) & 8);
}

export function restLength(head: number): number {
  return head & 0xff;
}

export function prefixLength({ i32 }: Arena, prefix: number): number {
  return i32[rowOf(prefix) + RowWord.length]!;
}

export function countPrefixedKey({ i32 }: Arena, prefix: number, change: number): void {
  i32[rowOf(prefix) + RowWord.keys]! += change;
}

/** Whether the key of a record with a prefix is the `length` bytes of `keyView` from `offset`. */
export function hasPrefixedKey(arena: Arena, addr: number, keyView: DataView, offset: number, length: number): boolean {
  const head = arena.i32[addr * 2]!;
  const prefixBytes = prefixLength(arena, prefixOf(head));
  if (prefixBytes + restLength(head) !== length) return false;
  return (
    areEqual(arena.view, addr * 8 + restOffset(head), keyView, offset + prefixBytes, restLength(head)) &&
    areEqual(arena.view, bytesAt(prefixOf(head)), keyView, offset, prefixBytes)
  );
}

/** Writes the key of a record with a prefix, and returns its length. */
export function writePrefixedKey(arena: Arena, addr: number, target: DataView, at: number): number {
  const head = arena.i32[addr * 2]!;
  const prefixBytes = prefixLength(arena, prefixOf(head));
  copy(target, at, arena.view, bytesAt(prefixOf(head)), prefixBytes);
  copy(target, at + prefixBytes, arena.view, addr * 8 + restOffset(head), restLength(head));
  return prefixBytes + restLength(head);
}

/** Returns a byte offset in the arena that has such a key, until the keys of seven other records have been spelled. */
export function spellKey(arena: Arena, addr: number): number {
  const { i32 } = arena;
  if (i32[Word.spelled] !== addr) i32[Word.place] = (i32[Word.place]! + 1) % placeCount;
  i32[Word.spelled] = addr;
  const at = placesAt + i32[Word.place]! * placeBytes;
  writePrefixedKey(arena, addr, arena.view, at);
  return at;
}

/** Returns the longest prefix of the key at a byte offset of the arena, or -1. */
export function findPrefix({ i32, view }: Arena, offset: number, length: number): number {
  let found = -1;
  let foundBytes = 0;
  for (let prefix = length > prefixedKeyBytesMax ? 0 : i32[Word.end]!; prefix-- > 0;) {
    const bytes = i32[rowOf(prefix) + RowWord.length]!;
    if (bytes <= foundBytes || bytes > length || !areEqual(view, bytesAt(prefix), view, offset, bytes)) continue;
    found = prefix;
    foundBytes = bytes;
  }
  return found;
}

/** Makes bytes of the arena a prefix, if one of the first `countMax` has no keys. */
export function addPrefix({ i32, view }: Arena, offset: number, length: number, countMax: number): void {
  let prefix = i32[Word.end]!;
  if (prefix < countMax) i32[Word.end] = prefix + 1;
  else for (prefix = 0; prefix < countMax && i32[rowOf(prefix) + RowWord.keys] !== 0;) prefix++;
  if (prefix === countMax) return;
  i32[rowOf(prefix) + RowWord.length] = length;
  copy(view, bytesAt(prefix), view, offset, length);
}

function rowOf(prefix: number): number {
  return firstRow + prefix * rowWords;
}

function bytesAt(prefix: number): number {
  return (rowOf(prefix) + RowWord.bytes) * 4;
}

/** Begins at the end, where keys differ most. */
function areEqual(a: DataView, aAt: number, b: DataView, bAt: number, length: number): boolean {
  for (let at = length - 4; at > 0; at -= 4)
    if (a.getInt32(aAt + at, true) !== b.getInt32(bAt + at, true)) return false;
  // The first word may overlap the second.
  if (length >= 4) return a.getInt32(aAt, true) === b.getInt32(bAt, true);
  for (let at = 0; at < length; at++) if (a.getUint8(aAt + at) !== b.getUint8(bAt + at)) return false;
  return true;
}

function copy(target: DataView, targetAt: number, source: DataView, at: number, length: number): void {
  let done = 0;
  for (; done + 4 <= length; done += 4) target.setInt32(targetAt + done, source.getInt32(at + done, true), true);
  for (; done < length; done++) target.setUint8(targetAt + done, source.getUint8(at + done));
}
