/**
 * Says at the start that a dump.rdb is not loaded, since append-only files are the data. Somebody may have put it there to restore it.
 *
 * A snapshot that the node has written itself is often newer than those files too. So its fingerprint is kept beside them in
 * `tessera.snapshot`, which no load depends on: without it, there is one warning too many. The same file marks a
 * snapshot that a start has found to be newer, since it would look older once the node has written to its files.
 */
import { statSync } from 'node:fs';
import { ignoreSystemError, replaceFile } from '../../base/durable-file.ts';
import type { Logger } from '../../base/logger.ts';
import { errnoOf } from '../../persistence/errno-of.ts';
import { diskFiles } from '../../persistence/files.ts';
import { readTextFile } from '../../persistence/text-file.ts';
import { withFile } from '../../persistence/with-file.ts';

export interface UnloadedFile {
  readonly path: string;
  readonly modifiedMs: number;
}

const fingerprintName = 'tessera.snapshot';
const newerMark = 'newer ';
/** The beginning of a snapshot has its time, and the end its checksum. */
const endBytes = 128;

/** Records that the append-only files in `root` have all that the snapshot has. */
export function recordOwnDump(root: string, dumpPath: string): Promise<void> {
  return record(root, dumpPath, '');
}

/** Records that the snapshot has data which the append-only files in `root` lack. */
export function recordNewerDump(root: string, dumpPath: string): Promise<void> {
  return record(root, dumpPath, newerMark);
}

async function record(root: string, dumpPath: string, mark: string): Promise<void> {
  try {
    await replaceFile(`${root}/${fingerprintName}`, mark + fingerprintOf(dumpPath));
  } catch (error) {
    ignoreSystemError(error);
  }
}

/**
 * Has to be called before the append-only files, `logPaths` in `root`, are changed. Returns the snapshot if it was
 * written after them.
 */
export function reportIgnoredDump(
  logger: Logger, dumpPath: string, root: string, logPaths: readonly string[],
): UnloadedFile | undefined {
  let newer: UnloadedFile | undefined;
  // A file that cannot be read here must not stop the start.
  errnoOf(() => {
    const [recorded, fingerprint] = [readTextFile(diskFiles, `${root}/${fingerprintName}`), fingerprintOf(dumpPath)];
    if (recorded === fingerprint) return;
    const { mtimeMs, ctimeMs } = statSync(dumpPath);
    const comparedPaths = recorded === newerMark + fingerprint ? [] : logPaths;
    const writtenMs = comparedPaths.reduce((latest, path) => Math.max(latest, statSync(path).mtimeMs), 0);
    const remedy = `To restore it, stop the server before it writes a snapshot over the file, move ${root} away, and start again`;
    // mv and cp -p keep mtime, but not ctime.
    if (Math.max(mtimeMs, ctimeMs) <= writtenMs) logger.notice(`${dumpPath} is older than the append only files, and is not loaded. ${remedy}`);
    else logger.warning(`WARNING ${dumpPath} is newer than the append only files, but is NOT loaded: with appendonly yes they are the data. ${remedy}`);
    if (mtimeMs > writtenMs) newer = { path: dumpPath, modifiedMs: mtimeMs };
  });
  return newer;
}

export function fingerprintOf(path: string): string {
  return withFile(diskFiles, path, 'read', (file) => {
    const [bytes, sizeBytes] = [Buffer.alloc(endBytes), diskFiles.sizeBytes(file)];
    const ends = [0, Math.max(0, sizeBytes - endBytes)].map((position) => bytes.toString('base64', 0, diskFiles.read(file, bytes, 0, endBytes, position)));
    return `${sizeBytes} ${ends.join(' ')}\n`;
  });
}
