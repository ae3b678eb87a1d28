/**
 * When the consumers of a stream were last active. The RDB type that redis-server 7.0 reads has no room for these times, so a stream that
 * is serialized only to be copied, or to go cold, takes them along beside its value. In a cold record they come first:
 *
 *   0xff | int64 count | count × int64 time | the value
 */
import { typeOf, ValueType } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { ConsumerWord, readLong64, writeLong64 } from '../../keyspace/streams/group-records.ts';
import { TreeCursor } from '../../structures/tree-cursor.ts';
import type { RdbWriter } from './rdb-writer.ts';

/** No type of value has this number. */
const timesMark = 0xff;
const timeBytes = 8;
const timesAt = 1 + timeBytes;

/** Returns the times of all consumers of all groups, in order; none for a value that is no stream. */
export function activeTimesOf(keyspace: Keyspace, entry: number): bigint[] {
  return timeWords(keyspace, entry).map((at) => readLong64(keyspace.arena.i32, at));
}

/** Gives the consumers of a stream the `times` of the stream that it was made of. */
export function setActiveTimes(keyspace: Keyspace, entry: number, times: readonly bigint[]): void {
  if (times.length === 0) return;
  for (const [i, at] of timeWords(keyspace, entry).entries()) writeLong64(keyspace.arena.i32, at, times[i]!);
}

/** Begins a cold record with the times, if there are any. */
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
  if (typeOf(arena, entry) !== ValueType.stream) return [];
  const words: number[] = [];
  const [group, consumer] = [new TreeCursor(arena), new TreeCursor(arena)];
  for (let hasGroup = streams.groups.first(streams.headOf(entry), group); hasGroup; hasGroup = group.next()) {
    for (let has = streams.groups.firstConsumer(group.ref, consumer); has; has = consumer.next()) words.push(consumer.ref * 2 + ConsumerWord.activeAt);
  }
  return words;
}
