/** The size of values for those who read or write all of one. */
import { typeOf, ValueType } from './entry.ts';
import type { Keyspace } from './keyspace.ts';

/** Returns what `entryBytes` does, but counts a list as if none of its chunks were compressed. */
export function expandedBytes(keyspace: Keyspace, entry: number): number {
  return keyspace.entryBytes(entry) + (typeOf(keyspace.arena, entry) === ValueType.list ? keyspace.lists.savedBytes(entry) : 0);
}
