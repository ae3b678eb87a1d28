/** Decides whether a shutdown goes on although the data cannot be saved, because that loses no acknowledged write. */
import { fieldsOf } from '../health/info-fields.ts';
import { followsPrimary } from '../health/reason-to-stay.ts';
import type { Server } from './server.ts';

export function mayStopUnsaved({ node, persistence, replication }: Server): boolean {
  const { clock, logControl, observer } = node;
  const isFollowing = followsPrimary(fieldsOf(observer.info(['replication', 'group'], clock.now())));
  if (persistence.directory.loss !== '') return isFollowing;
  // SHUTDOWN SAVE asks for a snapshot.
  if (persistence.saves.atEnd === true) return false;
  if (isFollowing && !replication.replacement.aside.holdsSyncUp) return true;
  // A replica whose AOF cannot be written ends its link, but has acknowledged nothing that the files lack.
  const hasWholeFiles = persistence.isLogging && logControl.staleError === 0 && logControl.holeError === 0;
  return replication.isReplica && hasWholeFiles;
}
