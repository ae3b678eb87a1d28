/**
 * Lists in RDB format. They are written in the form of Redis 7, which it and all later versions read: the number of nodes, then
 * for each node its container (1: plain, 2: a listpack) and a string of its bytes. The reader also knows the older forms: nodes
 * that are ziplists, a single ziplist, and plain strings one after the other.
 */
import { encodingOf, valueAddress, ValueType } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { ListEncoding, type Lists } from '../../keyspace/lists.ts';
import { compressWhileLoading } from '../../keyspace/node-packing.ts';
import { COPIED, readChunk } from '../../structures/compressed-chunk.ts';
import { bytesOf, type ChunkMemory, countOf, isCompressed, isPlain, sizeOf, startOf } from '../../structures/list-chunk.ts';
import { LISTPACK_END } from '../../structures/listpack-encoding.ts';
import { EMPTY_LISTPACK_BYTES, LISTPACK_HEADER_BYTES, UNKNOWN_COUNT } from '../../structures/listpack-reader.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import { expectFormat } from './bad-format.ts';
import type { RdbReader } from './rdb-reader.ts';
import { RdbType } from './rdb-types.ts';
import type { RdbWriter } from './rdb-writer.ts';
import type { TypeCodec } from './type-codec.ts';
import { eachOfZiplist } from './ziplist.ts';

const PLAIN = 1;
const PACKED = 2;
/** The oldest form has no nodes. So many of its elements count as one. */
const elementsPerNode = 128;
const header = new Uint8Array(LISTPACK_HEADER_BYTES);
const end = Uint8Array.of(LISTPACK_END);
const value = new ListpackValue();

export const listCodec: TypeCodec = {
  type: ValueType.list,
  rdbTypes: [RdbType.list, RdbType.listZiplist, RdbType.listQuicklist, RdbType.listQuicklist2],
  write(writer, keyspace, entry) {
    const chunks = chunksOf(keyspace, entry);
    writer.byte(RdbType.listQuicklist2);
    writer.count(chunks.length);
    for (const chunk of chunks) writeChunk(writer, keyspace, chunk);
  },
  read(reader, rdbType, keyspace, entry) {
    const { lists } = keyspace;
    const list = lists.begin(entry);
    const nodeCount = rdbType === RdbType.listZiplist ? 1 : reader.countOf(1);
    for (let i = 0; i < nodeCount; i++) {
      if (rdbType === RdbType.listQuicklist2) readNode(reader, lists, list);
      else if (rdbType === RdbType.list) readElement(reader, lists, list);
      else readZiplist(reader, lists, list);
      if (rdbType !== RdbType.list || i % elementsPerNode === 0) compressWhileLoading(keyspace, entry);
    }
    value.clear();
    lists.settle(entry, false);
    lists.compress(entry);
  },
};

function chunksOf({ arena, lists }: Keyspace, entry: number): number[] {
  const list = valueAddress(arena, entry);
  if (encodingOf(arena, entry) === ListEncoding.listpack) return [list];
  const chunks: number[] = [];
  lists.quicklists.each(list, (chunk) => chunks.push(chunk));
  return chunks;
}

export function writeChunk(writer: RdbWriter, { arena }: Keyspace, chunk: number): void {
  if (isCompressed(arena.i32, chunk)) writeElements(writer, readChunk(arena, chunk), COPIED);
  else writeElements(writer, arena, chunk);
}

function writeElements(writer: RdbWriter, { i32, u8 }: ChunkMemory, chunk: number): void {
  const bytes = bytesOf(i32, chunk);
  if (isPlain(i32, chunk)) {
    writer.count(PLAIN);
    writer.string(u8, startOf(i32, chunk), bytes);
    return;
  }
  const total = sizeOf(i32, chunk);
  const view = new DataView(header.buffer);
  view.setUint32(0, total, true);
  view.setUint16(4, Math.min(countOf(i32, chunk), UNKNOWN_COUNT), true);
  writer.count(PACKED);
  writer.beginBlob(total);
  writer.raw(header, 0, header.length);
  writer.raw(u8, startOf(i32, chunk), bytes);
  writer.raw(end, 0, 1);
  writer.endBlob();
}

function readNode(reader: RdbReader, lists: Lists, list: number): void {
  const container = reader.count();
  expectFormat(container === PLAIN || container === PACKED, 'a node of a list is plain or a listpack');
  if (container === PLAIN) {
    const bytes = reader.string();
    expectFormat(bytes.length > 0 || reader.isStored, 'a node of a list has content');
    value.setString(bytes, 0, bytes.length);
    const chunk = bytes.length === 0 ? lists.chunks.create(value) : lists.chunks.createPlain(value);
    lists.quicklists.addChunk(list, lists.quicklists.count(list), chunk);
    return;
  }
  const bytes = reader.listpack();
  const count = reader.elementCount;
  if (count === 0) return;
  const chunk = lists.chunks.fromBytes(bytes, LISTPACK_HEADER_BYTES, bytes.length - EMPTY_LISTPACK_BYTES, count);
  lists.quicklists.addChunk(list, lists.quicklists.count(list), chunk);
}

function readElement(reader: RdbReader, lists: Lists, list: number): void {
  reader.readText();
  value.setBytes(reader.text, reader.textAt, reader.textBytes);
  lists.quicklists.push(list, false, value);
}

/** Reads a ziplist, which becomes one node, however large it is. */
function readZiplist(reader: RdbReader, lists: Lists, list: number): void {
  let chunk = 0;
  try {
    eachOfZiplist(reader.string(), value, () => {
      chunk = chunk === 0 ? lists.chunks.create(value) : lists.chunks.append(chunk, value);
    });
  } catch (error) {
    if (chunk !== 0) lists.chunks.free(chunk);
    throw error;
  }
  if (chunk !== 0) lists.quicklists.addChunk(list, lists.quicklists.count(list), chunk);
}
