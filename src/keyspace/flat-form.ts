/**
 * The flat form of a value is what gets compressed: its one block without the header, which follows from the length of
 * the form and the number of elements. So it is read in place once it is decompressed behind a header.
 *
 * A string's form is its bytes, and a listpack's or a chunk's its elements. A hash that is a table has those of a
 * listpack, in the table's order.
 */
import { type Arena, Purpose } from '../memory/arena.ts';
import { endOf, HEADER_BYTES, startOf } from '../structures/list-chunk.ts';
import { backlengthBytes, encodedBytesOf, LISTPACK_END, writeElement } from '../structures/listpack-encoding.ts';
import { LISTPACK_HEADER_BYTES } from '../structures/listpack-reader.ts';
import { ListpackValue } from '../structures/listpack-value.ts';
import {
  encodingOf,
  setEncoding,
  setValueAddress,
  typeOf,
  typeOfKey,
  valueAddress,
  valueHeaderBytes,
  valueLength,
  valueOffset,
  ValueType,
} from './entry.ts';
import { HashEncoding } from './hashes/hashes.ts';
import type { Keyspace } from './keyspace.ts';
import { ListEncoding } from './lists.ts';
import { SetEncoding } from './sets/sets.ts';

/** A collection with more memory is not flattened, since each of its commands would have to decompress all of it. */
export const flatBytesMax: number = 64 * 1024;

const element = new ListpackValue();
let elements: Uint8Array | undefined;

/** Whether a value that is not cold has a flat form. */
export function isFlat(keyspace: Keyspace, entry: number): boolean {
  const { arena } = keyspace;
  const type = typeOf(arena, entry);
  if (type === ValueType.string) return true;
  if (type > ValueType.hash || keyspace.accounts.valueBytes(entry) > flatBytesMax) return false;
  if (type === ValueType.list) return encodingOf(arena, entry) === ListEncoding.listpack;
  if (type === ValueType.set) return encodingOf(arena, entry) <= SetEncoding.listpack;
  return type === ValueType.hash || keyspace.sortedSets.isCompact(entry);
}

/** Returns the form, which is valid until the next call or a change of the value. */
export function flatten(keyspace: Keyspace, entry: number): Uint8Array {
  const { arena } = keyspace;
  const { i32, u8 } = arena;
  const type = typeOf(arena, entry);
  if (type === ValueType.string)
    return u8.subarray(valueOffset(arena, entry), valueOffset(arena, entry) + valueLength(arena, entry));
  const block = valueAddress(arena, entry);
  if (type === ValueType.list) return u8.subarray(startOf(i32, block), endOf(i32, block));
  if (isTable(arena, entry)) return flattenTable(keyspace, entry);
  if (isIntset(arena, entry)) return u8.subarray(block * 8, block * 8 + keyspace.sets.intsetBytes(entry));
  return u8.subarray(block * 8 + LISTPACK_HEADER_BYTES, block * 8 + i32[block * 2]! - 1);
}

/** Returns where the flat form of an entry's value begins in a block. */
export function flatOffset(arena: Arena, entry: number): number {
  const type = typeOfKey(arena, entry);
  if (type === ValueType.string) return valueHeaderBytes;
  if (type === ValueType.list) return HEADER_BYTES;
  return isIntset(arena, entry) ? 0 : LISTPACK_HEADER_BYTES;
}

/**
 * Makes a block of `target`, which has the flat form of a compressed value at `flatOffset`, a value. Returns its
 * encoding.
 */
export function completeBlock(
  { arena, compressed }: Keyspace,
  entry: number,
  { i32, u8 }: Arena,
  block: number,
): number {
  const type = typeOfKey(arena, entry);
  const encoding = isTable(arena, entry) ? HashEncoding.listpack : encodingOf(arena, entry);
  const bytes = compressed.plainBytes(entry);
  if (type === ValueType.string) {
    i32[block * 2] = bytes;
  } else if (type === ValueType.list) {
    i32[block * 2] = compressed.length(entry);
    i32[block * 2 + 1] = bytes;
    i32[block * 2 + 2] = HEADER_BYTES;
  } else if (!isIntset(arena, entry)) {
    const width = type === ValueType.set ? 1 : type === ValueType.hash && encoding === HashEncoding.listpackex ? 3 : 2;
    const count = width * compressed.length(entry);
    i32[block * 2] = LISTPACK_HEADER_BYTES + bytes + 1;
    u8[block * 8 + 4] = count;
    u8[block * 8 + 5] = count >> 8;
    u8[block * 8 + LISTPACK_HEADER_BYTES + bytes] = LISTPACK_END;
  }
  return encoding;
}

/** Gives an entry without a value the collection that a compressed one has, as it was. Throws ArenaFullError. */
export function unflatten(keyspace: Keyspace, source: number, entry: number): void {
  const { arena, compressed } = keyspace;
  const offset = flatOffset(arena, source);
  const bytes = compressed.plainBytes(source);
  const block = arena.alloc(offset + bytes + Number(offset === LISTPACK_HEADER_BYTES), Purpose.value);
  compressed.readInto(source, arena.u8.subarray(block * 8 + offset, block * 8 + offset + bytes));
  setValueAddress(arena, entry, block);
  setEncoding(arena, entry, completeBlock(keyspace, source, arena, block));
  if (isTable(arena, source)) keyspace.hashes.makeTable(entry);
}

/** Whether a value is a hash that is a table, or was one before it was compressed. */
export function isTable(arena: Arena, entry: number): boolean {
  return typeOfKey(arena, entry) === ValueType.hash && encodingOf(arena, entry) === HashEncoding.hashtable;
}

function isIntset(arena: Arena, entry: number): boolean {
  return typeOfKey(arena, entry) === ValueType.set && encodingOf(arena, entry) === SetEncoding.intset;
}

/** The elements take less than the table's records do. */
function flattenTable({ hashes }: Keyspace, entry: number): Uint8Array {
  const target = (elements ??= new Uint8Array(flatBytesMax));
  let end = 0;
  for (hashes.startWalk(entry); hashes.nextField();)
    end = append(target, append(target, end, hashes.field), hashes.value);
  element.clear();
  return target.subarray(0, end);
}

function append(target: Uint8Array, at: number, { bytes, offset, length }: ListpackValue): number {
  element.setBytes(bytes, offset, length);
  const encodedBytes = encodedBytesOf(element);
  writeElement(target, at, element, encodedBytes);
  return at + encodedBytes + backlengthBytes(encodedBytes);
}
