/**
 * Sorted sets in RDB files. A small one is its listpack; a large one is a count and then, from the last member to the first, as
 * Redis writes them, a string and its score in 8 bytes. The reader also knows scores as text, and ziplists.
 */
import { parseDouble, parseLenient } from '../../base/parse-double.ts';
import { valueAddress, ValueType } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { NewMember } from '../../keyspace/sorted-sets/new-member.ts';
import { PutFlag, PutResult } from '../../keyspace/sorted-sets/sorted-sets.ts';
import { backlengthBytes, encodedBytesOf, LISTPACK_END, writeElement } from '../../structures/listpack-encoding.ts';
import {
  countOf, EMPTY_LISTPACK_BYTES, firstOf, LISTPACK_HEADER_BYTES, nextOf, readAt, totalBytesOf, UNKNOWN_COUNT,
} from '../../structures/listpack-reader.ts';
import { hasRepeats } from '../../structures/listpack-repeats.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import { expectFormat } from './bad-format.ts';
import type { RdbReader } from './rdb-reader.ts';
import { RdbType } from './rdb-types.ts';
import type { RdbWriter } from './rdb-writer.ts';
import type { TypeCodec } from './type-codec.ts';
import { eachOfZiplist } from './ziplist.ts';

const read = new NewMember();
const TEXT_NAN = 253;
const TEXT_INFINITY = 254;
const TEXT_MINUS_INFINITY = 255;
const value = new ListpackValue();

export const sortedSetCodec: TypeCodec = {
  type: ValueType.zset,
  rdbTypes: [RdbType.zset, RdbType.zset2, RdbType.zsetZiplist, RdbType.zsetListpack],
  write,
  read(reader, rdbType, keyspace, entry) {
    if (rdbType === RdbType.zsetListpack) takeListpack(reader, reader.listpack(), keyspace, entry);
    else if (rdbType === RdbType.zsetZiplist) takeListpack(reader, listpackOf(reader.string()), keyspace, entry);
    else readMembers(reader, rdbType, keyspace, entry);
  },
};

function write(writer: RdbWriter, { arena, sortedSets }: Keyspace, entry: number): void {
  if (sortedSets.isCompact(entry)) {
    const start = valueAddress(arena, entry) * 8;
    writer.byte(RdbType.zsetListpack);
    writer.blob(arena.u8, start, totalBytesOf(arena.u8, start));
    return;
  }
  const count = sortedSets.length(entry);
  const { cursor } = sortedSets;
  writer.byte(RdbType.zset2);
  writer.count(count);
  for (let on = cursor.moveTo(entry, count - 1); on; on = cursor.prev()) {
    writer.string(cursor.bytes, cursor.offset, cursor.length);
    writer.double(cursor.score);
  }
}

function readMembers(reader: RdbReader, rdbType: number, { sortedSets }: Keyspace, entry: number): void {
  const isBinary = rdbType === RdbType.zset2;
  const count = reader.countOf(isBinary ? 9 : 2);
  sortedSets.createLarge(entry, count);
  sortedSets.beginFilling(entry);
  try {
    for (let left = count; left > 0; left--) {
      reader.readText();
      const score = isBinary ? reader.double() : textScore(reader);
      expectFormat(!Number.isNaN(score), 'a score is a number');
      const result = sortedSets.put(entry, read.of(score, reader.text, reader.textAt, reader.textBytes));
      expectFormat(result === PutResult.added, 'a sorted set has each member once');
    }
  } finally {
    sortedSets.endBatch();
  }
  sortedSets.settle(entry);
}

function textScore(reader: RdbReader): number {
  const length = reader.byte();
  if (length === TEXT_NAN) return Number.NaN;
  if (length === TEXT_INFINITY) return Number.POSITIVE_INFINITY;
  if (length === TEXT_MINUS_INFINITY) return Number.NEGATIVE_INFINITY;
  const text = reader.raw(length);
  return parseDouble(text, 0, length);
}

function takeListpack(reader: RdbReader, bytes: Uint8Array, { sortedSets }: Keyspace, entry: number): void {
  const count = countOf(bytes, 0);
  if (count > 0 && count % 2 === 0 && isInOrder(bytes, count / 2)) return sortedSets.createFromListpack(entry, bytes, 0, bytes.length);
  reader.isMended ||= count > 0;
  sortedSets.createLarge(entry, count >>> 1);
  let p = LISTPACK_HEADER_BYTES;
  for (let left = count >>> 1; left > 0; left--) {
    const member = textAt(bytes, p);
    p = nextOf(bytes, 0, p);
    // What is no number counts as 0, as in Redis.
    sortedSets.put(entry, read.of(scoreFrom(bytes, p) || 0, member, 0, member.length), PutFlag.ifAbsent);
    p = nextOf(bytes, 0, p);
  }
  sortedSets.settle(entry);
}

/** Converts a ziplist into a listpack of the same elements. */
function listpackOf(ziplist: Uint8Array): Uint8Array {
  const element = new ListpackValue();
  let bytes = EMPTY_LISTPACK_BYTES;
  eachOfZiplist(ziplist, element, () => (bytes += wholeBytesOf(element)));
  const listpack = Buffer.alloc(bytes);
  let at = LISTPACK_HEADER_BYTES;
  const count = eachOfZiplist(ziplist, element, () => {
    writeElement(listpack, at, element, encodedBytesOf(element));
    at += wholeBytesOf(element);
  });
  listpack.writeUInt32LE(bytes, 0);
  listpack.writeUInt16LE(Math.min(count, UNKNOWN_COUNT), 4);
  listpack[at] = LISTPACK_END;
  return listpack;
}

function wholeBytesOf(element: ListpackValue): number {
  const encodedBytes = encodedBytesOf(element);
  return encodedBytes + backlengthBytes(encodedBytes);
}

/** Whether pairs are in order, their scores numbers, and no member is there twice. */
function isInOrder(bytes: Uint8Array, pairCount: number): boolean {
  let last = Number.NEGATIVE_INFINITY;
  for (let p = firstOf(bytes, 0), lastAt = 0; p !== 0;) {
    const scoreAt = nextOf(bytes, 0, p);
    const score = scoreFrom(bytes, scoreAt);
    const isBehind = score > last || (score === last && (lastAt === 0 || textAt(bytes, lastAt).compare(textAt(bytes, p)) < 0));
    if (!isBehind) return false;
    last = score;
    lastAt = p;
    p = nextOf(bytes, 0, scoreAt);
  }
  return !hasRepeats(bytes, pairCount, 2);
}

function textAt(bytes: Uint8Array, p: number): Buffer {
  readAt(bytes, 0, p, value);
  const text = Buffer.allocUnsafe(value.byteLength());
  value.writeBytes(text, 0);
  value.clear();
  return text;
}

function scoreFrom(bytes: Uint8Array, p: number): number {
  readAt(bytes, 0, p, value);
  const score = value.isInteger ? value.integer : parseLenient(value.bytes, value.offset, value.length);
  value.clear();
  return score;
}
