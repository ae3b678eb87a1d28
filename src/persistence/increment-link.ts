/**
 * In an AOF rewrite a log goes on in a new increment before the old one is synced, so that no client waits for that. A power loss may then leave
 * the new one without the end of the old one. To tell that, the old one ends with a link line and the new one begins with one
 * (effects/checksum-line.ts). Nothing in the new one counts as synced before all of the old one is.
 *
 *   the new increment                           the old one                      the new one is
 *   has no link, or tells of a sync             was synced                       loaded
 *   begins with a link, or with what is left    is whole and ends with a link    loaded, once the old one is synced
 *   of one                                      is not                           an orphan: the rest of a torn end
 */
import { linkLine } from '../effects/checksum-line.ts';
import type { FileJob } from './file-job.ts';
import type { Files } from './files.ts';
import { checkIncrement, searchLines } from './increment-check.ts';
import { writeAgainAndSync } from './log-end.ts';
import { chunksOf, sizeOfFile } from './with-file.ts';

/** Puts all of `oldPath` on the disk, unless `newPath` is an orphan or the disk does not take it again. Throws DamageError. */
export function* secureLink(files: Files, oldPath: string, newPath: string): FileJob<'synced' | 'orphan' | 'unsynced'> {
  const isLinked = lineAt(files, newPath, 0).every((byte, i) => byte === linkLine[i] || byte === 0);
  if (!isLinked || syncedOffsets(files, newPath).some((offset) => offset >= 0)) return 'synced';
  const lastLine = lineAt(files, oldPath, Math.max(0, sizeOfFile(files, oldPath) - linkLine.length));
  if (!lastLine.equals(linkLine) || checkIncrement(files, oldPath, true) !== undefined) return 'orphan';
  const syncedOffset = syncedOffsets(files, oldPath).reduce((most, offset) => Math.max(most, offset), 0);
  return (yield* writeAgainAndSync(files, oldPath, syncedOffset)) ? 'synced' : 'unsynced';
}

function lineAt(files: Files, path: string, offset: number): Buffer {
  return Buffer.concat(Array.from(chunksOf(files, path, offset, offset + linkLine.length), ({ bytes }) => Buffer.from(bytes)));
}

/** Returns how far the lines of a file say that it was synced. An offset below 0 lies in the file before. */
function syncedOffsets(files: Files, path: string): IteratorObject<number> {
  return searchLines(files, path, 0).filter(({ unsyncedBytes }) => unsyncedBytes >= 0).map(({ offset, unsyncedBytes }) => offset - unsyncedBytes);
}
