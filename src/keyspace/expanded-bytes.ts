/**
 * The size of values for those who read or write all of one, and for those who must not learn how well it compresses.
 */
import { isCollection, isCompressed } from './entry.ts';
import type { Keyspace } from './keyspace.ts';

/** Returns about what `entryBytes` would without any compression. For a list or a stream that is O(nodes). */
export function expandedBytes(keyspace: Keyspace, entry: number): number {
  const { arena } = keyspace;
  if (isCompressed(arena, entry)) return keyspace.compressed.expandedBytes(entry);
  const savedBytes = isCollection(arena, entry) ? keyspace.kindOf(entry).savedBytes?.(entry) : undefined;
  return keyspace.entryBytes(entry) + (savedBytes ?? 0);
}

/**
 * Returns the size of a key that a user is told. A restricted one gets that without compression, since how far a value
 * shrinks tells of its contents, and of those that its dictionary was made of.
 */
export function shownBytes(keyspace: Keyspace, entry: number, isRestricted = false): number {
  return isRestricted ? expandedBytes(keyspace, entry) : keyspace.entryBytes(entry);
}
