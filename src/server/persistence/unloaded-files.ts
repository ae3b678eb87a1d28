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
import { diskFiles } from '../../persistence/files.ts';
import { layoutName } from '../../persistence/layout.ts';
import {
  dumpTimes,
  fingerprintOf,
  notedVerdict,
  notedWrittenMs,
  noteVerdict,
  noteWrittenMs,
  type UnloadedFile,
} from './dump-age.ts';

const savedName = 'tessera.saved';

export interface LoadedFiles {
  /** `<dir>/<appenddirname>`. */
  readonly root: string;
  readonly appendFilename: string;
  /** Undefined if there is no snapshot. */
  readonly dumpPath: string | undefined;
}

/** Records that the snapshot has all that the closed append-only files in `root` have. */
export async function recordSavedLogs(root: string, dumpPath: string): Promise<void> {
  try {
    await replaceFile(`${root}/${savedName}`, recordOf(root, dumpPath));
  } catch (error) {
    ignoreSystemError(error);
  }
}

/** Warns of the append-only files, and resolves with the last of them, if they were written after the snapshot. */
export async function reportIgnoredLogs(logger: Logger, files: LoadedFiles): Promise<UnloadedFile | undefined> {
  const { root, dumpPath } = files;
  // A file that cannot be read here must not stop the start.
  const newer = await findNewerLog(files).catch((error: unknown) => void ignoreSystemError(error));
  if (newer === undefined) return undefined;
  const place = newer.path.startsWith(`${root}/`) ? root : newer.path;
  const loaded = dumpPath === undefined ? 'the server starts empty' : `the older ${basename(dumpPath)} is the data`;
  logger.warning(
    `WARNING The append only files in ${place} were in use at ${new Date(newer.writtenMs).toISOString()}, but are ` +
      `NOT loaded: with appendonly no ${loaded}. To load them, stop the server and start it with appendonly yes ` +
      '(CONFIG SET would overwrite them). If they are obsolete, move them away',
  );
  return newer;
}

async function findNewerLog(files: LoadedFiles): Promise<(UnloadedFile & { writtenMs: number }) | undefined> {
  const { root, appendFilename, dumpPath } = files;
  if (dumpPath !== undefined && areSaved(root, dumpPath)) return undefined;
  const paths = [`${dirname(root)}/${appendFilename}`, ...logsIn(root)].filter((path) => existsSync(path));
  const logs = paths.map((path) => ({ path, stats: statSync(path) })).filter(({ stats }) => stats.size > 0);
  const last = logs.toSorted((one, other) => one.stats.mtimeMs - other.stats.mtimeMs).at(-1);
  if (last === undefined) return undefined;
  const foreignSizes = existsSync(`${root}/${layoutName}`) ? '' : sizesOf(paths, dirname(root));
  const notedMs = notedWrittenMs(root, foreignSizes);
  const writtenMs = notedMs ?? last.stats.mtimeMs;
  const found = { path: last.path, fingerprint: fingerprintOf(last.path), writtenMs };
  if (notedMs === undefined) await noteWrittenMs(root, writtenMs, foreignSizes);
  if (dumpPath === undefined || notedVerdict(root, dumpPath) === 'covered') return found;
  const { firstMs, lastMs } = dumpTimes(dumpPath);
  if (writtenMs > lastMs) return found;
  // Within the snapshot's second only the times of the files can tell.
  if (notedMs !== undefined || writtenMs <= Math.max(firstMs, statSync(dumpPath).mtimeMs)) return undefined;
  await noteVerdict(root, dumpPath, 'covered');
  return found;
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
