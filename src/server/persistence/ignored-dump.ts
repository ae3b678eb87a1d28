/**
 * Keeps a start with `appendonly yes` from serving append-only files that lack writes of the dump.rdb beside them.
 * A snapshot that the node has written or taken over itself is known to be in those files (dump-age.ts).
 */
import { statSync } from 'node:fs';
import { ignoreSystemError } from '../../base/durable-file.ts';
import type { Logger } from '../../base/logger.ts';
import { PersistenceError } from '../../persistence/persistence-error.ts';
import { dumpTimes, notedVerdict, notedWrittenMs, noteVerdict } from './dump-age.ts';

/**
 * Resolves with whether the snapshot was written after the append-only files, `logPaths` in `root`, and so has to be
 * called before they are changed. It logs an older one, which somebody may have put there to restore it.
 */
export async function isDumpNewer(
  logger: Logger,
  dumpPath: string,
  root: string,
  logPaths: readonly string[],
): Promise<boolean> {
  try {
    const noted = notedVerdict(root, dumpPath);
    if (noted === 'covered') {
      // The snapshot's own mark holds only until the time in `tessera.written` changes.
      await noteVerdict(root, dumpPath, 'covered');
      return false;
    }
    const writtenMs = notedWrittenMs(root);
    const { firstMs, lastMs } = dumpTimes(dumpPath);
    const isMarked = noted === 'newer';
    const isNewer =
      writtenMs === undefined ? firstMs > boundByFileTimes(logPaths, isMarked) : isMarked || lastMs >= writtenMs;
    if (isNewer) return true;
    if (writtenMs === undefined) {
      logger.notice(`${dumpPath} is not loaded: with appendonly yes the append only files are the data`);
      await noteVerdict(root, dumpPath, 'covered');
    } else {
      logger.warning(
        `WARNING ${dumpPath} is older than the append only files, and is NOT loaded: with appendonly yes they are ` +
          'the data. To restore it, stop the server before it writes a snapshot over the file, ' +
          `move ${root} away, and start again`,
      );
    }
  } catch (error) {
    // A file that cannot be read here must not stop the start.
    ignoreSystemError(error);
  }
  return false;
}

/** `place` is the directory of the append-only files, or the single file of Redis before 7.0. */
export function newerDumpError(dumpPath: string, place: string): PersistenceError {
  return new PersistenceError(
    `${dumpPath} is newer than the append only files, which may lack its last writes: ` +
      `move ${place} away to load the snapshot, or move the snapshot away to load those files`,
  );
}

/**
 * Returns the time after which a snapshot is newer than files without a note. A copy only makes that later, so it never
 * leads to the advice to drop them. An earlier release may have marked a snapshot as newer because of a copy. Its mark
 * holds if the snapshot is later than the oldest of the files.
 */
function boundByFileTimes(logPaths: readonly string[], isMarked: boolean): number {
  const times = logPaths.map((path) => statSync(path).mtimeMs);
  return isMarked ? Math.min(...times) : Math.max(...times);
}
