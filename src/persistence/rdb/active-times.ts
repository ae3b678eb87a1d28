/**
 * When the consumers of a stream were last active. The RDB type that redis-server 7.0 reads has no room for these
 * times, so they stand beside the value, where other servers pass over them: behind it in a payload, and in a fact
 * before its key in a file. In a cold record they come first.
 *
 *   0xff | int64 count | count × int64 time
 */
import { isCold, typeOfKey, ValueType } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { readCold } from '../../keyspace/read-cold.ts';
import { ConsumerWord, readLong64, writeLong64 } from '../../keyspace/streams/group-records.ts';
import { TreeCursor } from '../../structures/tree-cursor.ts';
import type { RdbReader } from './rdb-reader.ts';
import type { RdbWriter } from './rdb-writer.ts';

/** No type of value has this number. */
const timesMark = 0xff;
const timeBytes = 8;
const timesAt = 1 + timeBytes;
const none: readonly bigint[] = [];

/** Returns the times of all consumers of all groups, in order; none if each was active when it was last seen. */
export function activeTimesOf(keyspace: Keyspace, entry: number): readonly bigint[] {
  const { arena } = keyspace;
  if (typeOfKey(arena, entry) !== ValueType.stream) return none;
  if (isCold(arena, entry)) return splitColdRecord(readCold(keyspace, entry)).times;
  const words = timeWords(keyspace, entry);
  const times = words.map((at) => readLong64(arena.i32, at));
  const seenTimes = words.map((at) => readLong64(arena.i32, at - ConsumerWord.activeAt + ConsumerWord.seenAt));
  return times.every((time, i) => time === seenTimes[i]) ? none : times;
}

/** Gives the consumers of a stream the `times` of the stream that it was made of. */
export function setActiveTimes(keyspace: Keyspace, entry: number, times: readonly bigint[]): void {
  if (times.length === 0) return;
  for (const [i, at] of timeWords(keyspace, entry).entries()) writeLong64(keyspace.arena.i32, at, times[i]!);
}

/** Takes the rest of a payload for the times of the stream that was made of it, if it has their form. */
export function readActiveTimes(reader: RdbReader, keyspace: Keyspace, entry: number): void {
  const { offset, leftBytes } = reader;
  const count = timeWords(keyspace, entry).length;
  if (leftBytes !== timesAt + count * timeBytes || reader.peek() !== timesMark) return;
  const rest = Buffer.from(reader.raw(leftBytes));
  if (rest.readBigInt64LE(1) === BigInt(count)) setActiveTimes(keyspace, entry, splitColdRecord(rest).times);
  else reader.seek(offset);
}

/** Writes nothing without times. */
export function writeActiveTimes(writer: RdbWriter, times: readonly bigint[]): void {
  if (times.length === 0) return;
  writer.byte(timesMark);
  writer.int64(BigInt(times.length));
  for (const time of times) writer.int64(time);
}

export function splitColdRecord(record: Buffer): { readonly times: readonly bigint[]; readonly value: Buffer } {
  if (record[0] !== timesMark) return { times: [], value: record };
  const times = Array.from({ length: Number(record.readBigInt64LE(1)) }, (_, i) => record.readBigInt64LE(timesAt + i * timeBytes));
  return { times, value: record.subarray(timesAt + times.length * timeBytes) };
}

/** Returns where the times are in the arena's `i32`. */
function timeWords({ arena, streams }: Keyspace, entry: number): number[] {
  const words: number[] = [];
  const [group, consumer] = [new TreeCursor(arena), new TreeCursor(arena)];
  for (let hasGroup = streams.groups.first(streams.headOf(entry), group); hasGroup; hasGroup = group.next()) {
    for (let has = streams.groups.firstConsumer(group.ref, consumer); has; has = consumer.next()) words.push(consumer.ref * 2 + ConsumerWord.activeAt);
  }
  return words;
}
