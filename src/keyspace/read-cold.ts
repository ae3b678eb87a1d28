/** Reads cold values, which stay where they are. */
import { copyOf } from '../base/copy-bytes.ts';
import { ColdReadError } from '../cold/cold-files.ts';
import { hasLargeCompressed } from './compressed-values.ts';
import { isCompressed, keyLength, keyOffset, readColdPlace } from './entry.ts';
import type { Keyspace } from './keyspace.ts';

/**
 * Returns a value that is on disk, or a family's that is compressed, as `writeValue` wrote it.
 * It is valid until the next one is read. Throws ColdReadError.
 */
export function readCold(keyspace: Keyspace, entry: number): Buffer {
  const { arena } = keyspace;
  if (isCompressed(arena, entry)) return keyspace.compressed.read(entry);
  try {
    return keyspace.cold!.read(readColdPlace(arena, entry, { segment: 0, offset: 0, length: 0 }), keyspace.hashOfEntry(entry));
  } catch (error) {
    const offset = keyOffset(arena, entry);
    if (error instanceof ColdReadError) keyspace.onUnreadable(copyOf(arena.u8, offset, offset + keyLength(arena, entry)), error.message);
    throw error;
  }
}

/** Whether the values that a command uses in a shard may take long to come back. */
export function hasSlowValues(keyspace: Keyspace, hasOneKey: boolean): boolean {
  return hasLargeCompressed(keyspace.arena, hasOneKey) || hasValuesOnDisk(keyspace);
}

export function hasValuesOnDisk({ cold }: Keyspace): boolean {
  return cold !== undefined && cold.valueCount > 0;
}
