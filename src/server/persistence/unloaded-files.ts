/**
 * Keeps a start from serving a dump.rdb that is older than the append-only files; ignored-dump.ts has the reverse. With
 * `appendonly no`, those files are not loaded instead, since such a start is also how one goes back to a snapshot.
 *
 * A shutdown closes the append-only files with a last line, after its snapshot. So `tessera.saved` says when both have
 * the same data.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { ignoreSystemError, replaceFile } from '../../base/durable-file.ts';
import type { Logger } from '../../base/logger.ts';
import type { ConfigValues } from '../../config/options.ts';
import { isDirectoryLocked } from '../../persistence/directory-lock.ts';
import { diskFiles } from '../../persistence/files.ts';
import { layoutName } from '../../persistence/layout.ts';
import { PersistenceError } from '../../persistence/persistence-error.ts';
import {
  dumpTimes,
  fingerprintOf,
  neverUsedMs,
  notedVerdict,
  notedWrittenMs,
  noteVerdict,
  noteWrittenMs,
} from './dump-age.ts';

const savedName = 'tessera.saved';

export interface LoadedFiles {
  /** `<dir>/<appenddirname>`. */
  readonly root: string;
  readonly appendFilename: string;
  /** Undefined if there is no snapshot. */
  readonly dumpPath: string | undefined;
}

interface FoundLogs {
  /** The directory of the files, or the single file of Redis before 7.0. */
  readonly place: string;
  /** The latest time of a file, which a copy makes later. */
  readonly modifiedMs: number;
  /** As in `tessera.written`. */
  readonly notedMs: number | undefined;
  readonly foreignSizes: string;
}

export function filesOf({ dir, appenddirname, appendfilename, dbfilename }: ConfigValues): LoadedFiles {
  const dumpPath = resolve(dir, dbfilename);
  const root = resolve(dir, appenddirname);
  return { root, appendFilename: appendfilename, dumpPath: existsSync(dumpPath) ? dumpPath : undefined };
}

/** Records that the snapshot has all that the closed append-only files in `root` have. */
export async function recordSavedLogs(root: string, dumpPath: string): Promise<void> {
  try {
    await replaceFile(`${root}/${savedName}`, recordOf(root, dumpPath));
  } catch (error) {
    ignoreSystemError(error);
  }
}

/** For a start with `appendonly no`. Throws PersistenceError if append-only files were written after the snapshot. */
export async function refuseNewerLogs(files: LoadedFiles): Promise<void> {
  let logs: FoundLogs | undefined;
  try {
    logs = findLogs(files);
    if (logs === undefined || !(await areNewer(logs, files))) return;
  } catch (error) {
    // Files that cannot be read are those of another user's server.
    return ignoreSystemError(error);
  }
  // The files of a node that runs in the same directory are not this node's data.
  if (isDirectoryLocked(files.root)) return;
  const usedAt = new Date(logs.notedMs ?? logs.modifiedMs).toISOString();
  const loaded = files.dumpPath === undefined ? 'start empty' : `serve the older ${basename(files.dumpPath)}`;
  throw new PersistenceError(
    `The append only files in ${logs.place} were in use at ${usedAt}, and with appendonly no the server would ` +
      `${loaded}: start it with appendonly yes to load them, or move them away if they are obsolete`,
  );
}

/**
 * For a member whose AOF is on by default, and which may have run without one since the files were written. Moves them
 * away if the snapshot is newer, and resolves with whether it has. Throws PersistenceError if that is uncertain.
 */
export async function moveOutdatedLogs(logger: Logger, files: LoadedFiles): Promise<boolean> {
  const { root, appendFilename, dumpPath } = files;
  // Empty files would be loaded in place of the snapshot too.
  const logs = findLogs(files, 0);
  if (dumpPath === undefined || logs === undefined || notedVerdict(root, dumpPath) === 'covered') return false;
  if (areSaved(root, dumpPath) || (await areNewer(logs, files))) return false;
  const { firstMs } = dumpTimes(dumpPath);
  if (logs.modifiedMs > Math.max(firstMs, logs.notedMs ?? 0)) {
    throw new PersistenceError(
      `Either ${dumpPath} or the append only files in ${logs.place} may have the newer data: ` +
        'start with appendonly yes to load those files, or move them away to load the snapshot',
    );
  }
  for (const path of [root, `${dirname(root)}/${appendFilename}`].filter((each) => existsSync(each))) {
    const outdated = `${path}.outdated-${Math.floor(firstMs / 1000)}`;
    diskFiles.rename(path, outdated);
    logger.warning(`${dumpPath} is newer than ${path}, which is moved to ${outdated}. You may delete it`);
  }
  return true;
}

function findLogs({ root, appendFilename }: LoadedFiles, bytesMin = 1): FoundLogs | undefined {
  const paths = [`${dirname(root)}/${appendFilename}`, ...logsIn(root)].filter((path) => existsSync(path));
  const logs = paths.map((path) => ({ path, stats: statSync(path) })).filter(({ stats }) => stats.size >= bytesMin);
  const last = logs.toSorted((one, other) => one.stats.mtimeMs - other.stats.mtimeMs).at(-1);
  if (last === undefined) return undefined;
  const foreignSizes = existsSync(`${root}/${layoutName}`) ? '' : sizesOf(paths, dirname(root));
  const place = last.path.startsWith(`${root}/`) ? root : last.path;
  return { place, modifiedMs: last.stats.mtimeMs, notedMs: notedWrittenMs(root, foreignSizes), foreignSizes };
}

async function areNewer(logs: FoundLogs, { root, dumpPath }: LoadedFiles): Promise<boolean> {
  const { notedMs } = logs;
  if (notedMs === neverUsedMs || (dumpPath !== undefined && areSaved(root, dumpPath))) return false;
  const writtenMs = notedMs ?? logs.modifiedMs;
  if (notedMs === undefined) await noteWrittenMs(root, writtenMs, logs.foreignSizes);
  if (dumpPath === undefined || notedVerdict(root, dumpPath) === 'covered') return true;
  const { firstMs, lastMs } = dumpTimes(dumpPath);
  if (writtenMs > lastMs) return true;
  // Within the snapshot's second only the times of the files can tell.
  if (notedMs !== undefined || writtenMs <= Math.max(firstMs, statSync(dumpPath).mtimeMs)) return false;
  await noteVerdict(root, dumpPath, 'covered');
  return true;
}

function areSaved(root: string, dumpPath: string): boolean {
  const path = `${root}/${savedName}`;
  return existsSync(path) && readFileSync(path, 'utf8') === recordOf(root, dumpPath);
}

function recordOf(root: string, dumpPath: string): string {
  return fingerprintOf(dumpPath) + sizesOf(logsIn(root), root);
}

function sizesOf(paths: readonly string[], directory: string): string {
  return paths.map((path) => `${path.slice(directory.length + 1)} ${statSync(path).size}\n`).join('');
}

/** Lists the bases and increments of all shards, and those of redis-server. */
function logsIn(directory: string): string[] {
  return (diskFiles.list(directory) ?? []).flatMap((name) => {
    if (/^(gen|shard)-\d+$/.test(name)) return logsIn(`${directory}/${name}`);
    return /\.(aof|rdb)$/.test(name) ? [`${directory}/${name}`] : [];
  });
}
