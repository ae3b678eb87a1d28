/** Gathers what a node's files say of their age, for archive/older-files.ts. */
import type { LogSize } from '../../archive/objects.ts';
import type { FileFacts } from '../../archive/older-files.ts';
import type { Extent } from '../../persistence/log-lengths.ts';
import type { Host } from '../host.ts';
import type { Persistence } from '../persistence/persistence.ts';
import type { Replication } from '../replication/replication.ts';
import type { Ownership } from './owner-file.ts';

/** What is needed of the node. */
export type FilesHost = Pick<Host, 'persistence'> & { readonly persistence: Partial<Pick<Persistence, 'found' | 'neededExtent'>> };

/** Called once the data is loaded, before clients change it. */
export function fileFactsOf({ persistence: { dump, found } }: FilesHost, { history, sync }: Replication, kept: Ownership): FileFacts {
  const { reach, syncedCopyId } = sync.evidence;
  const savedSeconds = Number(dump?.facts['ctime']);
  // A primary has given its history a new id by now.
  const place = history.isOwn ? { id: history.formerId, offset: history.formerEnd - 1 } : { id: history.id, offset: history.offset };
  return {
    ownTerms: kept.terms,
    place: history.isExact ? place : undefined,
    log: kept.flags.includes('new-aof') ? undefined : logSizeOf(found?.loadedExtent),
    reach: reach && { ...reach, isSynced: syncedCopyId !== '' },
    savedByMs: savedSeconds > 0 ? (savedSeconds + 1) * 1000 : undefined,
  };
}

export function logSizeOf(extent: Extent | undefined): LogSize | undefined {
  return extent && { generation: extent.generation, lengths: extent.lengths };
}
