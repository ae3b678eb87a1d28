/** Writes a large value for a snapshot part by part (keyspace/value-parts.ts). Together the parts are what `writeValue` writes at once. */
import { typeOfKey, valueAddress, ValueType } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { partBytes, partsEnd, readNodes, readPart } from '../../keyspace/value-parts.ts';
import { bytesOf } from '../../structures/list-chunk.ts';
import { StreamEntry } from '../../structures/stream-entry.ts';
import { writeText } from './hash-codec.ts';
import { writeChunk } from './list-codec.ts';
import type { PieceWriter } from './piece-writer.ts';
import { RdbType } from './rdb-types.ts';
import { beginStream, endStream, writeNode } from './stream-codec.ts';
import { stringBytes } from './string-bytes.ts';

/** Writes the part at `position`, and before the first one the RDB type. Returns the position of the next part. */
export function writeValuePart(writer: PieceWriter, keyspace: Keyspace, entry: number, position: number): number {
  const type = typeOfKey(keyspace.arena, entry);
  if (type === ValueType.string) return writeStringPart(writer, stringBytes(keyspace, entry), position);
  if (type === ValueType.list) return writeListPart(writer, keyspace, entry, position);
  if (type === ValueType.stream) return writeStreamPart(writer, keyspace, entry, position);
  if (position === 0) {
    writer.byte(type === ValueType.set ? RdbType.set : type === ValueType.hash ? RdbType.hash : RdbType.zset2);
    writer.count(keyspace.kindOf(entry).length(entry));
  }
  return readPart(keyspace, entry, position, {
    element: (value) => writeText(writer, value),
    member: (value, score) => {
      writeText(writer, value);
      writer.double(score);
    },
  });
}

function writeStringPart(writer: PieceWriter, bytes: Uint8Array, position: number): number {
  const { length } = bytes;
  if (position === 0) {
    writer.byte(RdbType.string);
    writer.beginBlob(length);
  } else {
    writer.resumeBlob(length);
  }
  const end = Math.min(length, position + partBytes);
  writer.raw(bytes, position, end - position);
  return end < length ? end : partsEnd;
}

/** The last part of a stream has its groups and producers. */
function writeStreamPart(writer: PieceWriter, keyspace: Keyspace, entry: number, position: number): number {
  const { arena, streams } = keyspace;
  const head = streams.headOf(entry);
  const opened = new StreamEntry(arena);
  if (position === 0) beginStream(writer, streams, head);
  const next = readNodes(keyspace, entry, position, (node) => writeNode(writer, streams, node, opened));
  if (next === partsEnd) endStream(writer, streams, head);
  return next;
}

/** A part of a list consists of whole chunks. */
function writeListPart(writer: PieceWriter, keyspace: Keyspace, entry: number, position: number): number {
  const { arena, lists: { quicklists } } = keyspace;
  const list = valueAddress(arena, entry);
  if (position === 0) {
    let chunkCount = 0;
    quicklists.each(list, () => chunkCount++);
    writer.byte(RdbType.listQuicklist2);
    writer.count(chunkCount);
  }
  const count = quicklists.count(list);
  let index = position;
  for (let bytes = 0; index < count && bytes < partBytes; index += quicklists.size) {
    quicklists.locate(list, index);
    writeChunk(writer, keyspace, quicklists.chunk);
    bytes += bytesOf(arena.i32, quicklists.chunk);
  }
  return index < count ? index : partsEnd;
}
