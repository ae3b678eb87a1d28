/**
 * Streams in Redis's RDB format:
 *
 *   nodes      count, per node its id (16 bytes, as a string) and its listpack
 *   facts      length, last id; since type 19: first id, greatest deleted id, entries added
 *   groups     stream-groups-codec.ts
 *   producers  since type 26: stream-producers-codec.ts
 *
 * An id is two counts unless it is said to be 16 bytes. We write type 19, which redis-server 7.0 reads, and a newer type only
 * where the stream has something that only newer servers know: 26 for producers, 27 for entries that are pending for no consumer.
 * Type 19 does not hold the times at which consumers were last active (active-times.ts). Valkey's files get type 21,
 * which does. Valkey has no producers, so it is sent none.
 */
import { ValueType } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { compressWhileLoading } from '../../keyspace/node-packing.ts';
import { writeLong64 } from '../../keyspace/streams/group-records.ts';
import { HeadWord } from '../../keyspace/streams/stream-head.ts';
import type { Streams } from '../../keyspace/streams/streams.ts';
import { ID_WORDS, StreamId } from '../../structures/stream-id.ts';
import { expectFormat } from './bad-format.ts';
import { RdbReader } from './rdb-reader.ts';
import { RdbType } from './rdb-types.ts';
import { RdbWriter } from './rdb-writer.ts';
import { NodeCheck } from './stream-check.ts';
import { readEntries } from './stream-mending.ts';
import { hasUnowned, readGroups, writeGroups } from './stream-groups-codec.ts';
import { StreamEntry } from '../../structures/stream-entry.ts';
import { ID_BYTES, readId, writeId, writeIdBytes, writeUnsigned } from './stream-id-codec.ts';
import { readProducers, writeProducers } from './stream-producers-codec.ts';
import type { TypeCodec } from './type-codec.ts';

/** The fewest bytes that a node takes. */
const NODE_BYTES_LEAST = 18;

const id = new StreamId();

export const streamCodec: TypeCodec = {
  type: ValueType.stream,
  rdbTypes: [
    RdbType.streamListpacks, RdbType.streamListpacks2, RdbType.streamListpacks3, RdbType.streamListpacks4, RdbType.streamListpacks5,
  ],
  write(writer, { streams }, entry) {
    const head = streams.headOf(entry);
    beginStream(writer, streams, head);
    const opened = new StreamEntry(streams.arena);
    streams.forEachNode(head, (node) => writeNode(writer, streams, node, opened));
    endStream(writer, streams, head);
  },
  read(reader, rdbType, keyspace: Keyspace, entry) {
    const { streams } = keyspace;
    const head = streams.create(entry);
    readNodes(reader, keyspace, entry);
    readFacts(reader, rdbType, streams, head);
    readGroupsAndProducers(reader, rdbType, streams, head);
  },
};

function typeFor({ dialect }: RdbWriter, streams: Streams, head: number): number {
  if (hasUnowned(streams, head)) return RdbType.streamListpacks5;
  if (dialect === 'valkey') return RdbType.streamListpacks3;
  return streams.producers.isPlain(head) ? RdbType.streamListpacks2 : RdbType.streamListpacks4;
}

// Writing.

/** Writes what comes before the nodes. */
export function beginStream(writer: RdbWriter, streams: Streams, head: number): void {
  let count = 0;
  streams.forEachNode(head, (node) => void (count += Math.sign(streams.nodes.liveCount(node))));
  writer.byte(typeFor(writer, streams, head));
  writer.count(count);
}

/** A trim can leave a node of deleted entries only. That is left out, since Redis 8.8 refuses it. */
export function writeNode(writer: RdbWriter, streams: Streams, node: number, opened: StreamEntry): void {
  if (streams.nodes.liveCount(node) === 0) return;
  writer.count(ID_BYTES);
  writeIdBytes(writer, streams.arena.i32, node * 2);
  streams.nodes.open(node, opened);
  writer.blob(opened.u8, opened.base, streams.nodes.totalBytes(node));
}

/** Writes what follows the nodes. */
export function endStream(writer: RdbWriter, streams: Streams, head: number): void {
  const { i32 } = streams.arena;
  const at = head * 2;
  writer.count(i32[at + HeadWord.length]!);
  writeId(writer, i32, at + HeadWord.lastId);
  writeId(writer, i32, at + HeadWord.firstId);
  writeId(writer, i32, at + HeadWord.maxDeletedId);
  writeBehindIds(writer, streams, head);
}

/** Writes a stream as if it had never had an entry, but with its count of added entries, its groups and producers. */
export function writeWithoutEntries(writer: RdbWriter, { streams }: Keyspace, entry: number): void {
  const head = streams.headOf(entry);
  writer.byte(typeFor(writer, streams, head));
  // The number of nodes, the length, and three ids of two counts each.
  for (let counts = 0; counts < 8; counts++) writer.count(0);
  writeBehindIds(writer, streams, head);
}

function writeBehindIds(writer: RdbWriter, streams: Streams, head: number): void {
  writeUnsigned(writer, streams.arena.i32, head * 2 + HeadWord.entriesAdded);
  writeGroupsAndProducers(writer, streams, head, typeFor(writer, streams, head));
}

function writeGroupsAndProducers(writer: RdbWriter, streams: Streams, head: number, rdbType: number): void {
  writeGroups(writer, streams, head, rdbType);
  if (rdbType >= RdbType.streamListpacks4) writeProducers(writer, streams, head);
}

// Copying.

/**
 * Gives a prepared entry a copy of a stream, maybe of another shard. Nodes are copied as they are, so compressed ones
 * are not expanded. Only groups and producers go through their serialized form. Throws ArenaFullError.
 */
export function copyStream(from: Streams, source: number, streams: Streams, entry: number): void {
  const theirs = from.headOf(source);
  const head = streams.create(entry);
  from.forEachNode(theirs, (node) => {
    if (from.nodes.liveCount(node) > 0) linkNode(streams, head, streams.nodes.copyFrom(from.nodes, node));
  });
  const copyWords = (word: number, count: number): void =>
    streams.arena.i32.set(from.arena.i32.subarray(theirs * 2 + word, theirs * 2 + word + count), head * 2 + word);
  for (const word of [HeadWord.lastId, HeadWord.maxDeletedId, HeadWord.firstId]) copyWords(word, ID_WORDS);
  copyWords(HeadWord.length, 1);
  copyWords(HeadWord.entriesAdded, 2);
  const writer = new RdbWriter();
  // This type is the first to have the times at which consumers were active.
  const rdbType = Math.max(typeFor(writer, from, theirs), RdbType.streamListpacks3);
  writer.isForClient = true;
  writeGroupsAndProducers(writer, from, theirs, rdbType);
  readGroupsAndProducers(new RdbReader(writer.bytes, 0, writer.length), rdbType, streams, head);
}

// Reading.

function readGroupsAndProducers(reader: RdbReader, rdbType: number, streams: Streams, head: number): void {
  readGroups(reader, rdbType, streams, head);
  if (rdbType >= RdbType.streamListpacks4) readProducers(reader, streams, head);
}

const nodeCheck = new NodeCheck();
const nodeId = new StreamId();
const lastId = new StreamId();

function readNodes(reader: RdbReader, keyspace: Keyspace, entry: number): void {
  const { streams } = keyspace;
  const [head, start] = [streams.headOf(entry), reader.offset];
  if (linkNodes(reader, keyspace, entry)) return;
  for (let node = streams.firstNode(head); node !== 0; node = streams.firstNode(head)) streams.removeNode(head, node);
  reader.isMended = true;
  reader.seek(start);
  readEntries(reader, streams, head);
}

/** Takes the nodes as they are. Returns false at the first that contradicts itself or those before. */
function linkNodes(reader: RdbReader, keyspace: Keyspace, entry: number): boolean {
  const { streams } = keyspace;
  const head = streams.headOf(entry);
  lastId.setZero();
  let length = 0;
  let isFirst = true;
  for (let left = reader.countOf(NODE_BYTES_LEAST); left > 0; left--) {
    const name = reader.string();
    expectFormat(name.length === ID_BYTES, "a node's id has 16 bytes");
    id.loadBytes(name, 0);
    const isBehind = isFirst || id.compare(nodeId) > 0;
    isFirst = false;
    nodeId.copy(id);
    const bytes = reader.listpack();
    if (!isBehind || !nodeCheck.isSound(bytes, id, lastId)) return false;
    lastId.copy(nodeCheck.lastId);
    length += nodeCheck.liveCount;
    linkNode(streams, head, streams.nodes.fromBytes(id, bytes));
    compressWhileLoading(keyspace, entry);
  }
  streams.arena.i32[head * 2 + HeadWord.length] = length;
  return true;
}

function linkNode(streams: Streams, head: number, node: number): void {
  try {
    streams.linkNode(head, node);
  } catch (error) {
    streams.nodes.free(node);
    throw error;
  }
}

/** Reads the stream's facts. Those that also follow from the entries are put right where they do not agree; the first id is not even looked at. */
function readFacts(reader: RdbReader, rdbType: number, streams: Streams, head: number): void {
  const { i32 } = streams.arena;
  const at = head * 2;
  const length = i32[at + HeadWord.length]!;
  const statedLength = reader.count();
  readId(reader, id);
  streams.lastLiveId(head, lastId);
  const isBelow = id.compare(lastId) < 0;
  reader.isMended ||= isBelow || statedLength !== length;
  (isBelow ? lastId : id).store(i32, at + HeadWord.lastId);
  streams.settleFirstId(head);
  writeLong64(i32, at + HeadWord.entriesAdded, BigInt(length));
  if (rdbType === RdbType.streamListpacks) return;
  readId(reader, id);
  readId(reader, id);
  id.store(i32, at + HeadWord.maxDeletedId);
  const added = reader.count64();
  reader.isMended ||= added < length;
  writeLong64(i32, at + HeadWord.entriesAdded, added < length ? BigInt(length) : added);
}
