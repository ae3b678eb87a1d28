/** Reads a string that may be compressed. */
import { isCompressed, valueLength, valueOffset } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';

/** Returns the bytes of a string in memory, without changing its entry. They are valid until the next call. */
export function stringBytes({ arena, compressed }: Pick<Keyspace, 'arena' | 'compressed'>, entry: number): Uint8Array {
  if (isCompressed(arena, entry)) return compressed.read(entry);
  const offset = valueOffset(arena, entry);
  return arena.u8.subarray(offset, offset + valueLength(arena, entry));
}
