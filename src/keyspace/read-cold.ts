/** Reads cold values, which stay where they are. */
import { copyOf } from '../base/copy-bytes.ts';
import { ColdReadError } from '../cold/cold-files.ts';
import { isCompressed, keyLength, keyOffset, readColdPlace } from './entry.ts';
import type { Keyspace } from './keyspace.ts';

/** Returns a value that is compressed or on disk, as `writeValue` wrote it. It is valid until the next one is read. Throws ColdReadError. */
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
