/**
 * Reads the elements of a large collection part by part. A position is a number below 2^32 that begins with 0, so any thread can go on from
 * it, as long as the collection does not change: an index, a rank counted from the last member, a hash position, or
 * the rank of a stream's node.
 */
import { AddressList } from '../structures/address-list.ts';
import { ListpackValue } from '../structures/listpack-value.ts';
import { scanEnd } from '../structures/scan-end.ts';
import { TreeCursor } from '../structures/tree-cursor.ts';
import { typeOf, ValueType } from './entry.ts';
import type { Keyspace } from './keyspace.ts';
import { HeadWord } from './streams/stream-head.ts';

/** The position behind the last part. */
export const partsEnd = scanEnd;
/** A part ends once it has so many bytes, for which each element counts some more than its length. */
export const partBytes = 64 * 1024;
const elementOverheadBytes = 32;

/** Takes what a part consists of. Each value is valid during the call. */
export interface PartSink {
  /** An element of a list or set, or a field of a hash and then its value. */
  element(value: ListpackValue): void;
  member(value: ListpackValue, score: number): void;
}

const value = new ListpackValue();
const records = new AddressList();

const typesWithParts: readonly number[] = [
  ValueType.list,
  ValueType.set,
  ValueType.hash,
  ValueType.zset,
  ValueType.stream,
];

/** Whether a value is of a type that has parts, and is neither on disk nor compressed as a whole. */
export function isMadeOfElements({ arena }: Keyspace, entry: number): boolean {
  return typesWithParts.includes(typeOf(arena, entry));
}

/** Visits the nodes of a part of a stream. Returns the position of the next part. */
export function readNodes(keyspace: Keyspace, entry: number, position: number, visit: (node: number) => void): number {
  const { arena, streams } = keyspace;
  const head = streams.headOf(entry);
  const count = streams.nodeCount(head);
  const cursor = new TreeCursor(arena);
  let rank = position;
  for (let bytes = 0; rank < count && bytes < partBytes; rank++) {
    cursor.moveTo(head * 2 + HeadWord.nodes, rank);
    visit(cursor.ref);
    bytes += streams.nodes.totalBytes(cursor.ref);
  }
  return rank < count ? rank : partsEnd;
}

/** Reads a part of a list, or of a set, hash or sorted set that is not compact. Returns the position of the next part. */
export function readPart(keyspace: Keyspace, entry: number, position: number, sink: PartSink): number {
  const type = typeOf(keyspace.arena, entry);
  if (type === ValueType.list) return readElements(keyspace, entry, position, sink);
  if (type === ValueType.zset) return readMembers(keyspace, entry, position, sink);
  return readRecords(keyspace, entry, position, sink);
}

function readElements({ lists }: Keyspace, entry: number, position: number, sink: PartSink): number {
  const { cursor } = lists;
  const count = lists.length(entry);
  let index = position;
  lists.seek(entry, index, cursor);
  for (let bytes = 0; index < count && bytes < partBytes; index++) {
    cursor.read(value);
    sink.element(value);
    bytes += weightOf(value);
    cursor.next();
  }
  return index < count ? index : partsEnd;
}

function readMembers({ sortedSets }: Keyspace, entry: number, position: number, sink: PartSink): number {
  const { cursor } = sortedSets;
  let next = position;
  let hasMore = cursor.moveTo(entry, sortedSets.length(entry) - 1 - position);
  for (let bytes = 0; hasMore && bytes < partBytes; next++) {
    value.setString(cursor.bytes, cursor.offset, cursor.length);
    sink.member(value, cursor.score);
    bytes += weightOf(value);
    hasMore = cursor.prev();
  }
  return hasMore ? next : partsEnd;
}

function readRecords({ arena, hashes, sets }: Keyspace, entry: number, position: number, sink: PartSink): number {
  const isSet = typeOf(arena, entry) === ValueType.set;
  let next = position;
  for (let bytes = 0; next < scanEnd && bytes < partBytes;) {
    records.clear();
    next = isSet ? sets.walkTable(entry, next, records) : hashes.walk(entry, next, records);
    for (let i = 0; i < records.length; i++) {
      if (isSet) {
        sets.readRecord(records.at(i), value);
        sink.element(value);
        bytes += weightOf(value);
      } else {
        hashes.readRecord(records.at(i));
        sink.element(hashes.field);
        sink.element(hashes.value);
        bytes += weightOf(hashes.field) + weightOf(hashes.value);
      }
    }
  }
  return next;
}

function weightOf({ isInteger, length }: ListpackValue): number {
  return elementOverheadBytes + (isInteger ? 0 : length);
}
