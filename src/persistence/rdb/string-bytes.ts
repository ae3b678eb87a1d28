/** Reads a string that is written in parts. It may have been compressed since its last part. */
import { isCompressed, valueLength, valueOffset } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { RdbReader } from './rdb-reader.ts';

/** Returns the bytes of a string in memory, without changing its entry. They are valid until the next call. */
export function stringBytes({ arena, compressed }: Pick<Keyspace, 'arena' | 'compressed'>, entry: number): Uint8Array {
  if (isCompressed(arena, entry)) {
    return new RdbReader(compressed.read(entry), 1, compressed.plainBytes(entry) - 1).string();
  }
  const offset = valueOffset(arena, entry);
  return arena.u8.subarray(offset, offset + valueLength(arena, entry));
}
