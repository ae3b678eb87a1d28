/** What is done to the end of a log at a start and at a stop: it is kept aside before it is cut, and gets a checksum line once it is synced. */
import { basename, dirname } from 'node:path';
import { ChecksumLine, checksumLineBytesMax } from '../effects/checksum-line.ts';
import { crcOfRange } from './checksums.ts';
import { errnoOf } from './errno-of.ts';
import { type FileJob, succeeds, syncingDirectory, syncingFile, withSyncedFile } from './file-job.ts';
import type { Files } from './files.ts';
import { fullDiskErrno } from './full-disk.ts';
import { isOnDisk } from './read-back.ts';
import { chunksOf, sizeOfFile } from './with-file.ts';
import { writeFully } from './write-fully.ts';

/** What the checksum lines of a log's last file say. Plain data. */
export interface CheckedEnd {
  /** The offset behind the last line. */
  checkedOffset: number;
  /** The offset up to which the file is known to be on the disk. */
  syncedOffset: number;
}

/** Copies `pieces` into the file `name` in `dropped/`. Returns its path, or undefined if the disk does not take it. */
export function* keepAside(files: Files, root: string, name: string, pieces: Iterable<{ bytes: Uint8Array }>): FileJob<string | undefined> {
  const target = `${root}/dropped/${name}`;
  if (yield* succeeds(writePieces(files, target, pieces))) return target;
  errnoOf(() => files.remove(target));
  return undefined;
}

function* writePieces(files: Files, path: string, pieces: Iterable<{ bytes: Uint8Array }>): FileJob {
  const directory = dirname(path);
  files.makeDirectory(directory);
  yield* withSyncedFile(files, path, 'create', (file) => {
    let position = 0;
    for (const { bytes } of pieces) {
      writeFully(files, file, bytes, position);
      position += bytes.length;
    }
  });
  yield* syncingDirectory(directory);
  yield* syncingDirectory(dirname(directory));
}

/** Cuts a torn end off. Returns where it is kept, as `keepAside` does. */
export function* dropTornEnd(files: Files, root: string, { path, offset }: { path: string; offset: number }): FileJob<string | undefined> {
  const keptIn = yield* keepAside(files, root, `${basename(dirname(path))}.${basename(path)}.from-${offset}`, chunksOf(files, path, offset));
  yield* withSyncedFile(files, path, 'write', (file) => files.truncate(file, offset));
  return keptIn;
}

/**
 * Puts all of a file on the disk, and ends it with a line that says so and covers what had no checksum. The last process may have met a failed
 * sync, after which pages are readable in the cache and never written. So what is not known to be synced is written again first.
 * Returns how far the disk has let that go.
 */
export function* secureEnd(files: Files, path: string, { checkedOffset, syncedOffset }: CheckedEnd): FileJob<'unsynced' | 'synced' | 'marked'> {
  const end = sizeOfFile(files, path);
  if (!(yield* writeAgainAndSync(files, path, syncedOffset))) return 'unsynced';
  return syncedOffset === end || (yield* succeeds(endWithSyncedLine(files, path, checkedOffset, end), isDiskFull)) ? 'marked' : 'synced';
}

/** Returns whether the disk has all of the file afterwards. The sync may report a failure from the time of the last process. */
export function* writeAgainAndSync(files: Files, path: string, from: number): FileJob<boolean> {
  const file = files.open(path, 'write');
  try {
    const isRewritten = yield* succeeds(writeAgain(files, path, file, from), isDiskFull);
    const isSynced = yield* succeeds(syncingFile(file));
    // The sync of the line that ends at `from` may have failed too.
    return isRewritten && isSynced && (yield* isOnDisk(files, path, Math.max(0, from - checksumLineBytesMax)));
  } finally {
    files.close(file);
  }
}

function* writeAgain(files: Files, path: string, file: number, from: number): FileJob {
  for (const { offset, bytes } of chunksOf(files, path, from)) {
    writeFully(files, file, bytes, offset);
    yield 'pause';
  }
}

function* endWithSyncedLine(files: Files, path: string, checkedOffset: number, end: number): FileJob {
  const file = files.open(path, 'write');
  try {
    appendSyncedLine(files, file, end - checkedOffset, crcOfRange(files, path, checkedOffset, end));
    yield* syncingFile(file);
  } catch (error) {
    files.truncate(file, end);
    throw error;
  } finally {
    files.close(file);
  }
}

function isDiskFull(error: unknown): boolean {
  return fullDiskErrno(error) !== undefined;
}

/** Appends a checksum line that says that all before it is synced. Throws what the file system throws, and leaves no part of the line then. */
export function appendSyncedLine(files: Files, file: number, sectionBytes = 0, crc = 0): void {
  const line = Object.assign(new ChecksumLine(), { sectionBytes, crc: crc | 0, unsyncedBytes: 0 });
  const end = files.sizeBytes(file);
  try {
    writeFully(files, file, line.bytes.subarray(0, line.print()), end);
  } catch (error) {
    files.truncate(file, end);
    throw error;
  }
}
