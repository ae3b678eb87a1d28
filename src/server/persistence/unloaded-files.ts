/**
 * Finds append-only files with newer data than a start with `appendonly no` loads. They are not loaded instead, since
 * such a start is also how an operator goes back to a snapshot. ignored-dump.ts has the reverse case.
 *
 * A shutdown closes the append-only files with a last line, after its snapshot. So `tessera.saved` says when both have
 * the same data. No load depends on that file: without it, there is one warning too many.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { ignoreSystemError, replaceFile } from '../../base/durable-file.ts';
import type { Logger } from '../../base/logger.ts';
import { errnoOf } from '../../persistence/errno-of.ts';
import { diskFiles } from '../../persistence/files.ts';
import { fingerprintOf, type UnloadedFile } from './ignored-dump.ts';

const savedName = 'tessera.saved';

export interface LoadedFiles {
  /** `<dir>/<appenddirname>`. */
  readonly root: string;
  readonly appendFilename: string;
  /** Undefined if there is no snapshot. */
  readonly dumpPath: string | undefined;
  /** The second in which the snapshot says that it began, or NaN. Unlike the file's time, it survives a copy. */
  readonly dumpSecond: number;
}

/** Records that the snapshot has all that the closed append-only files in `root` have. */
export async function recordSavedLogs(root: string, dumpPath: string): Promise<void> {
  try {
    await replaceFile(`${root}/${savedName}`, recordOf(root, dumpPath));
  } catch (error) {
    ignoreSystemError(error);
  }
}

/** Warns of the append-only file that was written last, and returns it, if that was after the snapshot. */
export function reportIgnoredLogs(logger: Logger, files: LoadedFiles): UnloadedFile | undefined {
  const { root, appendFilename, dumpPath, dumpSecond } = files;
  let newest: UnloadedFile | undefined;
  // A file that cannot be read here must not stop the start.
  errnoOf(() => {
    if (dumpPath !== undefined && areSaved(root, dumpPath)) return;
    const dumpMs =
      dumpPath === undefined ? 0 : Math.min(statSync(dumpPath).mtimeMs, (dumpSecond + 1) * 1000 || Infinity);
    for (const path of [`${dirname(root)}/${appendFilename}`, ...logsIn(root)]) {
      const found = statSync(path, { throwIfNoEntry: false });
      if (found === undefined || found.size === 0) continue;
      if (found.mtimeMs > (newest?.modifiedMs ?? dumpMs)) newest = { path, modifiedMs: found.mtimeMs };
    }
  });
  if (newest === undefined) return undefined;
  const place = newest.path.startsWith(`${root}/`) ? root : newest.path;
  const loaded = dumpPath === undefined ? 'the server starts empty' : `the older ${basename(dumpPath)} is the data`;
  logger.warning(
    `WARNING The append only files in ${place} were written at ${new Date(newest.modifiedMs).toISOString()}, but are ` +
      `NOT loaded: with appendonly no ${loaded}. To load them, stop the server and start it with appendonly yes ` +
      '(CONFIG SET would overwrite them). If they are obsolete, move them away',
  );
  return newest;
}

function areSaved(root: string, dumpPath: string): boolean {
  const path = `${root}/${savedName}`;
  return existsSync(path) && readFileSync(path, 'utf8') === recordOf(root, dumpPath);
}

function recordOf(root: string, dumpPath: string): string {
  const sizes = logsIn(root).map((path) => `${path.slice(root.length + 1)} ${statSync(path).size}\n`);
  return fingerprintOf(dumpPath) + sizes.join('');
}

/** Lists the bases and increments of all shards, and those of redis-server. */
function logsIn(directory: string): string[] {
  return (diskFiles.list(directory) ?? []).flatMap((name) => {
    if (/^(gen|shard)-\d+$/.test(name)) return logsIn(`${directory}/${name}`);
    return /\.(aof|rdb)$/.test(name) ? [`${directory}/${name}`] : [];
  });
}
