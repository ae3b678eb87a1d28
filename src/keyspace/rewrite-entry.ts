/**
 * Gives a key another entry, with room for an expiry or with a prefix. A value that lives outside stays where it is.
 */
import { Purpose } from '../memory/arena.ts';
import { copyEntry, type EntryShape, isCollection, isCompressed, releaseKey } from './entry.ts';
import type { Keyspace } from './keyspace.ts';

/** Returns the new entry, which is in no list of candidates yet. Throws ArenaFullError; nothing has changed then. */
export function rewriteEntry(keyspace: Keyspace, db: number, slot: number, entry: number, shape: EntryShape): number {
  const { arena } = keyspace;
  const fresh = copyEntry(arena, entry, shape);
  keyspace.candidates.remove(db, entry);
  keyspace.table.replace(keyspace.rootOf(db, slot), keyspace.hashOfEntry(entry), entry, fresh);
  if (isCompressed(arena, fresh)) keyspace.compressed.noteMove(entry, fresh);
  releaseKey(arena, entry);
  arena.free(entry, Purpose.entry);
  if (isCollection(arena, fresh)) arena.open(fresh);
  return fresh;
}
