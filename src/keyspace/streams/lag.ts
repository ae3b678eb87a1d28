/**
 * Tells how many of all entries ever added a group has read, as far as it is known. The rules are Redis's: while nothing is deleted
 * in the middle of a stream, the counter of an entry follows from where it stands.
 */
import type { Arena } from '../../memory/arena.ts';
import { compareIdsAt, StreamId } from '../../structures/stream-id.ts';
import { GroupWord, incrementLong, readLong, readLong64, writeLong64 } from './group-records.ts';
import { HeadWord } from './stream-head.ts';

/** The counter of a group of which it is not known how many entries it has read. */
export const UNKNOWN_READ = -1n;

/** Returns how many entries had been added when the one with this id was, or UNKNOWN_READ. */
export function estimateEntriesRead(arena: Arena, head: number, id: StreamId): bigint {
  const later = countLater(arena, head, id);
  return later === undefined ? UNKNOWN_READ : readLong64(arena.i32, head * 2 + HeadWord.entriesAdded) - BigInt(later);
}

/** Returns how many entries were added after the one with this id, or undefined when that is not known. */
function countLater({ i32 }: Arena, head: number, id: StreamId): number | undefined {
  const at = head * 2;
  const length = i32[at + HeadWord.length]!;
  if (readLong(i32, at + HeadWord.entriesAdded) === 0) return 0;
  const toLast = id.compareAt(i32, at + HeadWord.lastId);
  if (toLast > 0) return undefined;
  if (length === 0 || toLast === 0) return 0;
  if (isDeleted(i32, at) && compareIdsAt(i32, at + HeadWord.maxDeletedId, at + HeadWord.firstId) >= 0) return undefined;
  const toFirst = id.compareAt(i32, at + HeadWord.firstId);
  if (toFirst < 0) return length;
  return toFirst === 0 ? length - 1 : undefined;
}

/** The last id that the group in question has been given. */
const lastId = new StreamId();

/** Counts the entry `id`, which the group has been given and which comes after all that it had before. */
export function countRead(arena: Arena, head: number, group: number, id: StreamId): void {
  const { i32 } = arena;
  const at = group * 2 + GroupWord.entriesRead;
  lastId.load(i32, group * 2 + GroupWord.lastId);
  const isKnown = (i32[at]! & i32[at + 1]!) !== -1;
  const added = head * 2 + HeadWord.entriesAdded;
  if (isKnown && isWithoutGap(arena, head, lastId)) incrementLong(i32, at);
  else if ((i32[added]! | i32[added + 1]!) !== 0) writeLong64(i32, at, estimateEntriesRead(arena, head, id));
}

/**
 * Returns how many entries the group has not been given yet, or undefined when that is not known. It is a bigint only
 * for counters near 2^53 or beyond.
 */
export function lagOf(arena: Arena, head: number, group: number): number | bigint | undefined {
  const { i32 } = arena;
  const addedAt = head * 2 + HeadWord.entriesAdded;
  const readAt = group * 2 + GroupWord.entriesRead;
  const added = readLong(i32, addedAt);
  if (added === 0 || i32[head * 2 + HeadWord.length] === 0) return 0;
  lastId.load(i32, group * 2 + GroupWord.lastId);
  const read = readLong(i32, readAt);
  if (read === -1 || !isWithoutGap(arena, head, lastId)) return countLater(arena, head, lastId);
  if (Number.isSafeInteger(Math.abs(added) + Math.abs(read))) return added - read;
  return BigInt.asIntN(64, readLong64(i32, addedAt) - readLong64(i32, readAt));
}

/** Whether all entries behind that of `id` are still there, and it has not been left behind by the first one. */
function isWithoutGap(arena: Arena, head: number, id: StreamId): boolean {
  return id.compareAt(arena.i32, head * 2 + HeadWord.firstId) >= 0 && !hasDeletedFrom(arena, head, id);
}

/** Whether an entry between that of `id` and the last one may have been deleted, and not only those before the first one that is left. */
function hasDeletedFrom({ i32 }: Arena, head: number, id: StreamId): boolean {
  const at = head * 2;
  if (i32[at + HeadWord.length] === 0 || !isDeleted(i32, at)) return false;
  if (compareIdsAt(i32, at + HeadWord.firstId, at + HeadWord.maxDeletedId) > 0) return false;
  return id.compareAt(i32, at + HeadWord.maxDeletedId) <= 0;
}

function isDeleted(i32: Int32Array, at: number): boolean {
  const first = at + HeadWord.maxDeletedId;
  return (i32[first]! | i32[first + 1]! | i32[first + 2]! | i32[first + 3]!) !== 0;
}
