/**
 * What becomes of what groups know of an entry that is to go: it may be pending for some, or be yet to be read by some. A removal
 * leaves that as it is (`keep`), sees to it that no group knows the entry any more (`drop`), or only takes what every group has
 * read and acknowledged (`acked`).
 */
import { StreamId } from '../../structures/stream-id.ts';
import { GroupWord } from './group-records.ts';
import type { Streams } from './streams.ts';

export type References = 'keep' | 'drop' | 'acked';

/** Whether some group has not read the entry, or has it pending. */
function isReferenced({ groups, arena, groupWalk: cursor }: Streams, head: number, id: StreamId): boolean {
  for (let on = groups.first(head, cursor); on; on = cursor.next()) {
    if (id.compareAt(arena.i32, cursor.ref * 2 + GroupWord.lastId) > 0) return true;
    if (groups.findPending(cursor.ref, id) !== 0) return true;
  }
  return false;
}

/** Counts the pending entries that removals have dropped. */
export const dropped = { count: 0 };

/** Lets the entry be pending for no group. */
function dropReferences({ groups, groupWalk: cursor }: Streams, head: number, id: StreamId): void {
  for (let on = groups.first(head, cursor); on; on = cursor.next()) {
    const pending = groups.findPending(cursor.ref, id);
    if (pending === 0) continue;
    groups.removePending(cursor.ref, pending);
    dropped.count++;
  }
}

/** What became of an entry that was to go: it is gone (1), it is still needed (2), or there is none (-1). */
export type Fate = 1 | 2 | -1;

/** Removes an entry. With `acked` an id that a group has yet to come to is needed, whether there is such an entry or not. */
export function removeEntry(streams: Streams, head: number, id: StreamId, references: References): Fate {
  if (references === 'drop') dropReferences(streams, head, id);
  else if (references === 'acked' && isReferenced(streams, head, id)) return 2;
  return streams.deleteAndNote(head, id) ? 1 : -1;
}
