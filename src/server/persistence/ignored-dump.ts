/**
 * Says at the start that a dump.rdb is not loaded, since append-only files are the data. Somebody may have put it there
 * to restore it. Nothing is said of one that the node has written or taken over itself (dump-age.ts).
 */
import { statSync } from 'node:fs';
import { ignoreSystemError } from '../../base/durable-file.ts';
import type { Logger } from '../../base/logger.ts';
import { dumpTimes, fingerprintOf, notedVerdict, notedWrittenMs, noteVerdict, type UnloadedFile } from './dump-age.ts';

/**
 * Has to be called before the append-only files, `logPaths` in `root`, are changed. Resolves with the snapshot if it
 * was written after them.
 */
export async function reportIgnoredDump(
  logger: Logger,
  dumpPath: string,
  root: string,
  logPaths: readonly string[],
): Promise<UnloadedFile | undefined> {
  try {
    const noted = notedVerdict(root, dumpPath);
    if (noted === 'covered') return undefined;
    const writtenMs = notedWrittenMs(root);
    const { firstMs, lastMs } = dumpTimes(dumpPath);
    const isMarked = noted === 'newer';
    const isNewer =
      writtenMs === undefined ? firstMs > boundByFileTimes(logPaths, isMarked) : isMarked || lastMs >= writtenMs;
    if (!isNewer && writtenMs === undefined) {
      logger.notice(`${dumpPath} is not loaded: with appendonly yes the append only files are the data`);
      await noteVerdict(root, dumpPath, 'covered');
      return undefined;
    }
    logger.warning(
      `WARNING ${dumpPath} is ${isNewer ? 'newer' : 'older'} than the append only files, ${isNewer ? 'but' : 'and'} ` +
        'is NOT loaded: with appendonly yes they are the data. To restore it, stop the server before it writes a ' +
        `snapshot over the file, move ${root} away, and start again`,
    );
    if (!isNewer) return undefined;
    // It would look older once the node has written to its files.
    await noteVerdict(root, dumpPath, 'newer');
    return { path: dumpPath, fingerprint: fingerprintOf(dumpPath) };
  } catch (error) {
    // A file that cannot be read here must not stop the start.
    ignoreSystemError(error);
    return undefined;
  }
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
