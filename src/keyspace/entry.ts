/**
 * The record of one key in shard memory. It is a keyed record as table.ts wants it.
 *
 *   word 0   bits 0-15 key length (0xffff: long, see below), 16-18 header words, 19-22 type,
 *            23 value is cold, 24-27 encoding, or the subtype of a module value, 28 has expiry, 29 value lives outside,
 *            30 fields that expire (hashes), 31 the expiry is this node's own affair (ownExpiryFlag)
 *   word 1   length of the inline value in bytes, the address of the value, or what a cold value has there
 *   word 2   bits 0-23 access clock (seconds, or LFU minutes and counter), 24 the key is blessed (blessings.ts),
 *            25-26 rejectedFlags, 27-30 listedFlags, 31 wasReadFlag
 *  [word 3,4 expiry, low and high 32 bits of milliseconds since 1970]
 *  [last     key length, when long]
 *   key bytes, then the inline value bytes, or for a collection an aligned word with the granules of its value
 *
 * An idle key may have a prefix in the place of its first bytes, and then other bits 0-18 (structures/key-prefixes.ts).
 *
 * An outside string value is a block: word 0 its length, word 1 free, then the bytes. Values of all
 * other types live outside; what their blocks hold is their kind's affair (value-kind.ts).
 * A 16-byte key with a 3-byte value takes 32 bytes.
 *
 * A cold value has to come back before it is used. With the flag for outside it is compressed, and stands in
 * the entry all the same (compressed-values.ts). Else it is on disk.
 * A value that is on disk (cold-values.ts) leaves its place there, whatever its type is: the second half stands like an inline value.
 *
 *   first half    bits 0-29 offset, 30-31 the lower bits of the segment
 *   second half   bits 0-7 the other bits of the segment, 8-31 length of the value
 */
import { copyBytes } from '../base/copy-bytes.ts';
import type { Int64 } from '../base/int64.ts';
import type { ColdPlace } from '../cold/cold-record.ts';
import { storeArgument } from '../base/store-bytes.ts';
import { uint32Range } from '../base/uint32-range.ts';
import { type Arena, Purpose } from '../memory/arena.ts';
import {
  countPrefixedKey, isPrefixed, prefixedHead, prefixLength, prefixOf, restLength, restOffset, spellKey,
} from '../structures/key-prefixes.ts';
import { keyLengthOf, keyOffsetOf } from '../structures/keyed-record.ts';

/** The numbers are Redis's, which DEBUG DIGEST depends on. */
export const ValueType = { string: 0, list: 1, set: 2, zset: 3, hash: 4, module: 5, stream: 6, gcra: 8 } as const;

/** The types of families are subtypes of `module` (family-types.ts). The subtype stays in the entry, so it is known of a value on disk. */
export const subtypeCount = 16;
const subtypeShift = 5;

/** The encodings of strings that OBJECT ENCODING distinguishes. All strings are kept as text. */
export const StringEncoding = { int: 0, embstr: 1, raw: 2 } as const;

export const longKey = 0xffff;
export const typeShift = 19;
/** The bits of word 0 that tell how long the key and the header are. */
const sizeBits = 0x7ffff;
export const coldFlag = 1 << 23;
/** The size of what a value on disk leaves behind the key. */
export const coldPlaceBytes = 4;
const offsetBits = 30;
const offsetMask = 2 ** offsetBits - 1;
export const expiryFlag = 1 << 28;
export const outsideFlag = 1 << 29;
export const fieldExpiryFlag = 1 << 30;
/**
 * Set if a client of a replica has given the key its expiry. The primary knows nothing of that and will not say when it is over, so the replica
 * removes the key by itself.
 */
export const ownExpiryFlag = 1 << 31;
/** Stands in word 2, which a key keeps when it gets another value: eviction passes over it. */
export const blessedFlag = 1 << 24;
/** Stands in word 2 until the value is written: it has not shrunk when it was to be compressed. */
export const incompressibleFlag = 1 << 25;
/** The same for a value that has been found unfit for the disk. */
export const immovableFlag = 1 << 26;
export const rejectedFlags: number = incompressibleFlag | immovableFlag;
/** The bits of word 2 that say in which lists of candidates.ts the entry is. */
export const listedShift = 27;
export const listedFlags: number = 15 << listedShift;
/** Stands in word 2 after a read that leaves no time behind. Idle compression passes the key by once. */
export const wasReadFlag: number = 1 << 31;
/** The bits of word 1 with the length of a compressed value's record. */
export const recordBytesMask: number = 2 ** 23 - 1;
/** The flag that a key gets with an expiry: `ownExpiryFlag` while a thread executes what a client of a replica has sent, otherwise 0. */
export const expiryOwner = { flag: 0 };
export const valueHeaderBytes = 8;
/** The room behind the key of a collection, for `granulesIndex`. */
const granulesBytes = 4;
/** The most bytes of a value that stands in its entry. Longer ones live outside, where they can grow. */
export const maxInlineValueBytes = 2048;

const baseHeaderWords = 3;
const expiryWords = 2;

/** What becomes of a key's expiry: milliseconds since 1970, as it was, or none. */
export type NextExpiry = Int64 | 'keep' | 'none';

/**
 * How the key of another entry is to be kept: with which prefix, or -1 for its own if any, and with room for an expiry.
 */
export interface EntryShape {
  readonly prefix: number;
  readonly hasExpiryRoom: boolean;
}

/**
 * Returns a copy of an entry in no list. The value itself stays where it is if it lives outside. Throws ArenaFullError.
 */
export function copyEntry(arena: Arena, entry: number, shape: EntryShape): number {
  const second = arena.i32[entry * 2 + 1]!;
  const coldBytes = isOnDisk(arena, entry) ? coldPlaceBytes : second & recordBytesMask;
  const inlineBytes = isCold(arena, entry) ? coldBytes : isOutside(arena, entry) ? 0 : second;
  const fresh = newEntryWithKey(arena, entry, isCollection(arena, entry) ? granulesBytes : inlineBytes, shape);
  const { i32, u8 } = arena;
  i32[fresh * 2 + 1] = second;
  i32[fresh * 2 + 2] = i32[entry * 2 + 2]! & ~listedFlags;
  copyBytes(u8, inlineOffset(arena, fresh), u8, inlineOffset(arena, entry), inlineBytes);
  if (isCollection(arena, entry)) i32[granulesIndex(arena, fresh)] = i32[granulesIndex(arena, entry)]!;
  return fresh;
}

/** Allocates the record of a key, with room for `inlineBytes` behind it; key, type, encoding and value are the caller's. Throws ArenaFullError. */
export function newEntry(arena: Arena, keyBytes: number, inlineBytes: number, expiry: NextExpiry): number {
  const long = keyBytes >= longKey;
  const expires = typeof expiry !== 'string';
  const headerWords = baseHeaderWords + (expires ? expiryWords : 0) + (long ? 1 : 0);
  arena.open(0);
  const entry = arena.alloc(headerWords * 4 + keyBytes + inlineBytes, Purpose.entry);
  const { i32 } = arena;
  i32[entry * 2] = (long ? longKey : keyBytes) | (headerWords << 16) | (expires ? expiryFlag | expiryOwner.flag : 0);
  i32[entry * 2 + 2] = 0;
  if (expires) writeExpiry(arena, entry, expiry);
  if (long) i32[entry * 2 + headerWords - 1] = keyBytes;
  return entry;
}

/** Returns a cold entry for the key of another, in no table yet and without a value. Throws ArenaFullError. */
export function newColdEntry(arena: Arena, entry: number, inlineBytes: number, prefix = -1): number {
  const expires = (arena.i32[entry * 2]! & expiryFlag) !== 0;
  const fresh = newEntryWithKey(arena, entry, inlineBytes, { prefix, hasExpiryRoom: expires });
  arena.i32[fresh * 2] = (arena.i32[fresh * 2]! & ~outsideFlag) | coldFlag;
  return fresh;
}

/** Returns an entry with the key, the flags of word 0 and the expiry of another. */
function newEntryWithKey(arena: Arena, entry: number, inlineBytes: number, shape: EntryShape): number {
  const head = arena.i32[entry * 2]!;
  const prefix = isPrefixed(head) ? prefixOf(head) : shape.prefix;
  const keyBytes = keyLength(arena, entry) - (prefix < 0 ? 0 : prefixLength(arena, prefix));
  const fresh = newEntry(arena, keyBytes, inlineBytes, shape.hasExpiryRoom ? 0 : 'none');
  const { i32, u8 } = arena;
  copyBytes(u8, keyOffset(arena, fresh), u8, inlineOffset(arena, entry) - keyBytes, keyBytes);
  const size = prefix < 0 ? i32[fresh * 2]! & sizeBits : prefixedHead(prefix, keyBytes, shape.hasExpiryRoom);
  i32[fresh * 2] = size | (head & ~sizeBits);
  if ((head & expiryFlag) !== 0) {
    i32[fresh * 2 + 3] = i32[entry * 2 + 3]!;
    i32[fresh * 2 + 4] = i32[entry * 2 + 4]!;
  }
  if (prefix >= 0) countPrefixedKey(arena, prefix, 1);
  return fresh;
}

/** Has to be called before an entry is freed. */
export function releaseKey(arena: Arena, entry: number): void {
  const head = arena.i32[entry * 2]!;
  if (isPrefixed(head)) countPrefixedKey(arena, prefixOf(head), -1);
}

/** Returns the open entry of a collection without a value. Throws ArenaFullError. */
export function newCollectionEntry(arena: Arena, keyBytes: number, type: number, expiry: NextExpiry): number {
  const entry = newEntry(arena, keyBytes, granulesBytes, expiry);
  const { i32 } = arena;
  i32[entry * 2]! |= (type << typeShift) | outsideFlag;
  i32[entry * 2 + 1] = i32[granulesIndex(arena, entry)] = 0;
  arena.open(entry);
  return entry;
}

/** Writes the key of a record that was made for one of this length. */
export function writeKey(arena: Arena, entry: number, key: Uint8Array, keyAt: number, keyBytes: number): void {
  storeArgument(arena, keyOffset(arena, entry), key, keyAt, keyBytes);
}

export function keyLength(arena: Arena, entry: number): number {
  const head = arena.i32[entry * 2]!;
  if (isPrefixed(head)) return prefixLength(arena, prefixOf(head)) + restLength(head);
  return keyLengthOf(arena.i32, entry, head);
}

/**
 * Returns a byte offset in the arena that has the key. One with a prefix is spelled there, which takes the exclusive
 * lock and lasts for the next few keys.
 */
export function keyOffset(arena: Arena, entry: number): number {
  const head = arena.i32[entry * 2]!;
  return isPrefixed(head) ? spellKey(arena, entry) : keyOffsetOf(arena.i32, entry, head);
}

/** Returns the bytes of an entry up to the end of its key. */
export function keyEnd({ i32 }: Arena, entry: number): number {
  const head = i32[entry * 2]!;
  if (isPrefixed(head)) return restOffset(head) + restLength(head);
  return ((head >>> 16) & 7) * 4 + keyLengthOf(i32, entry, head);
}

/** Returns the byte offset of what stands behind the key. */
export function inlineOffset(arena: Arena, entry: number): number {
  return entry * 8 + keyEnd(arena, entry);
}

/** Returns the type of a value in use. For a cold one that is no type at all, so that nobody takes its place for the value. */
export function typeOf(arena: Arena, entry: number): number {
  const bits = arena.i32[entry * 2]! >>> typeShift;
  return (bits & 31) === ValueType.module ? bits & 0x1ff : bits & 31;
}

/** Returns the type of a value, wherever it is. */
export function typeOfKey(arena: Arena, entry: number): number {
  const bits = arena.i32[entry * 2]! >>> typeShift;
  return (bits & 15) === ValueType.module ? bits & 0x1ef : bits & 15;
}

/** Returns the number of a family's type: the bits of word 0 from the type up to the subtype. */
export function moduleType(subtype: number): number {
  return ValueType.module | (subtype << subtypeShift);
}

export function subtypeOf(type: number): number {
  return type >>> subtypeShift;
}

/** Whether a value is neither a string nor cold. Only then can it change its size while its entry stays. */
export function isCollection(arena: Arena, entry: number): boolean {
  const head = arena.i32[entry * 2]!;
  return (head & (15 << typeShift)) !== 0 && (head & coldFlag) === 0;
}

/** Returns the Int32 index of the word with the size of a collection's value (accounts.ts). */
export function granulesIndex(arena: Arena, entry: number): number {
  return entry * 2 + ((keyEnd(arena, entry) + 3) >>> 2);
}

/** Whether a value has blocks of its own, as all but short strings and cold values have. */
export function isOutside(arena: Arena, entry: number): boolean {
  return (arena.i32[entry * 2]! & (coldFlag | outsideFlag)) === outsideFlag;
}

export function isCold(arena: Arena, entry: number): boolean {
  return (arena.i32[entry * 2]! & coldFlag) !== 0;
}

export function isOnDisk(arena: Arena, entry: number): boolean {
  return (arena.i32[entry * 2]! & (coldFlag | outsideFlag)) === coldFlag;
}

export function isCompressed(arena: Arena, entry: number): boolean {
  return (arena.i32[entry * 2]! & (coldFlag | outsideFlag)) === (coldFlag | outsideFlag);
}

export function isBlessed(arena: Arena, entry: number): boolean {
  return (arena.i32[entry * 2 + 2]! & blessedFlag) !== 0;
}

export function encodingOf(arena: Arena, entry: number): number {
  return (arena.i32[entry * 2]! >>> 24) & 15;
}

/** Returns the expiry in milliseconds since 1970, or -1 for a key without one. */
export function expiryMs(arena: Arena, entry: number): number {
  const at = entry * 2;
  if ((arena.i32[at]! & expiryFlag) === 0) return -1;
  return arena.i32[at + 4]! * uint32Range + (arena.i32[at + 3]! >>> 0);
}

/** Returns the expiry to the last bit: clients may set any int64 of milliseconds. */
export function expiry64(arena: Arena, entry: number): bigint {
  const at = entry * 2;
  if ((arena.i32[at]! & expiryFlag) === 0) return -1n;
  return (BigInt(arena.i32[at + 4]!) << 32n) | BigInt(arena.i32[at + 3]! >>> 0);
}

/** Returns the expiry in the form that `NextExpiry` has. */
export function expiryOf(arena: Arena, entry: number): NextExpiry {
  if ((arena.i32[entry * 2]! & expiryFlag) === 0) return 'none';
  const ms = expiryMs(arena, entry);
  return Number.isSafeInteger(ms) ? ms : expiry64(arena, entry);
}

/** Whether an expiry can be written without moving the entry. */
export function hasExpiryRoom(arena: Arena, entry: number): boolean {
  const head = arena.i32[entry * 2]!;
  if (isPrefixed(head)) return restOffset(head) > baseHeaderWords * 4;
  const long = (head & 0xffff) === longKey ? 1 : 0;
  return ((head >>> 16) & 7) - long >= baseHeaderWords + expiryWords;
}

export function writeExpiry(arena: Arena, entry: number, atMs: number | bigint): void {
  const at = entry * 2;
  if (typeof atMs === 'number') {
    arena.i32[at + 3] = atMs | 0;
    arena.i32[at + 4] = Math.floor(atMs / uint32Range);
  } else {
    arena.i32[at + 3] = Number(BigInt.asIntN(32, atMs));
    arena.i32[at + 4] = Number(atMs >> 32n);
  }
}

/** Returns the byte offset of a string value in the arena. */
export function valueOffset(arena: Arena, entry: number): number {
  const at = entry * 2;
  if ((arena.i32[at]! & outsideFlag) !== 0) return arena.i32[at + 1]! * 8 + valueHeaderBytes;
  return inlineOffset(arena, entry);
}

/** Returns the length of a string value in bytes. */
export function valueLength(arena: Arena, entry: number): number {
  const at = entry * 2;
  const word = arena.i32[at + 1]!;
  return (arena.i32[at]! & outsideFlag) !== 0 ? arena.i32[word * 2]! : word;
}

/** Returns the address of a value that lives outside. */
export function valueAddress(arena: Arena, entry: number): number {
  return arena.i32[entry * 2 + 1]!;
}

export function setValueAddress(arena: Arena, entry: number, addr: number): void {
  arena.i32[entry * 2 + 1] = addr;
}

export function setEncoding(arena: Arena, entry: number, encoding: number): void {
  const at = entry * 2;
  arena.i32[at] = (arena.i32[at]! & ~(15 << 24)) | (encoding << 24);
}

export function accessClock(arena: Arena, entry: number): number {
  return arena.i32[entry * 2 + 2]! & 0xffffff;
}

export function setAccessClock(arena: Arena, entry: number, clock: number): void {
  const at = entry * 2 + 2;
  arena.i32[at] = (arena.i32[at]! & ~0xffffff) | (clock & 0xffffff);
}

/** Tells how far the value is freed of an entry that is in no table any more: a uint32, in the place of the key. */
export function freeingPosition(arena: Arena, entry: number): number {
  return arena.i32[entry * 2 + 3]! >>> 0;
}

export function setFreeingPosition(arena: Arena, entry: number, position: number): void {
  arena.i32[entry * 2 + 3] = position;
}

/** Tells where on disk the value of an entry is. */
export function readColdPlace(arena: Arena, entry: number, place: ColdPlace): ColdPlace {
  const { i32, u8 } = arena;
  const first = i32[entry * 2 + 1]!;
  const at = inlineOffset(arena, entry);
  place.segment = (u8[at]! << 2) | (first >>> offsetBits);
  place.offset = first & offsetMask;
  place.length = u8[at + 1]! | (u8[at + 2]! << 8) | (u8[at + 3]! << 16);
  return place;
}

export function writeColdPlace(arena: Arena, entry: number, { segment, offset, length }: ColdPlace): void {
  const { i32, u8 } = arena;
  const at = inlineOffset(arena, entry);
  i32[entry * 2 + 1] = offset | (segment << offsetBits);
  u8[at] = segment >> 2;
  u8[at + 1] = length;
  u8[at + 2] = length >> 8;
  u8[at + 3] = length >> 16;
}
