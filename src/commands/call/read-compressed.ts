/**
 * Lets a read under shared locks go on that has stopped at a compressed value. The value is decompressed into the
 * thread's view (keyspace/value-view.ts), and the read is repeated there. In the shard only the entry's clock and its
 * count of reads change.
 */
import { commandBytesMax, readsOfUse, smallBytesMax } from '../../keyspace/compressed-values.ts';
import { isCompressed } from '../../keyspace/entry.ts';
import { hasFlatForm, viewOf } from '../../keyspace/value-view.ts';
import type { Call } from './call.ts';
import { countsAsRead, isRepeatedRead } from './clock-after-use.ts';
import { isKeyOver } from './expire-fields.ts';

/**
 * Has `read` answer for key argument `i`, which it finds as argument 1. Returns false if the key needs exclusive locks
 * for another reason, or its value is to be plain again.
 */
export function readCompressed(call: Call, i: number, read: (call: Call) => void): boolean {
  const keyspace = call.keyspaceOf(i);
  const { arena, compressed } = keyspace;
  const entry = call.findStored(keyspace, call.slotOf(i), i);
  if (entry === 0 || !isCompressed(arena, entry) || !hasFlatForm(keyspace, entry)) return false;
  const bytes = compressed.plainBytes(entry);
  call.lookUps.decompressedBytes += bytes;
  if (bytes > smallBytesMax || call.lookUps.decompressedBytes > commandBytesMax) return false;
  if (isKeyOver(call, keyspace, entry)) return false;
  if (countsAsRead(call)) {
    const followsQuickly = isRepeatedRead(call, call.db, keyspace, entry);
    if (followsQuickly && compressed.quickReads(entry) + 1 >= readsOfUse) return false;
    compressed.noteRead(entry, followsQuickly);
  }
  if (!call.noTouch) call.touch(keyspace, entry);
  call.needsExclusiveLocks = false;
  call.readIn(viewOf(keyspace, entry), read);
  return true;
}
