/**
 * Keeps nodes.conf on disk. Writing a version takes microseconds, syncing it takes milliseconds. While the newest version is not
 * synced, the last synced one stays beside it:
 *
 *   last done    nodes.conf          nodes.conf.synced
 *   synced       the version         (absent)
 *   written      a file of its own   the last synced version
 *
 * After a power failure, a file that was not synced may have only a part of a version, or parts of several. A start that cannot
 * read nodes.conf then takes the version beside it.
 */
import {
  close, closeSync, fstatSync, fsync, fsyncSync, ftruncateSync, linkSync, open, openSync, readFileSync, renameSync, unlinkSync, writeSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { cannotSyncDirectories } from '../base/sync-directory.ts';
import { decodeText } from '../base/text-file.ts';
import { NodesConfError, parseNodesConf } from './nodes-conf.ts';
import type { StateFile } from './state-keeper.ts';
import type { ClusterState } from './state.ts';

/** The system calls that are used, as node:fs has them. Tests replace them to inject faults. */
export interface NodesFileCalls {
  readonly open: (path: string, flags: string) => number;
  /** Writes the bytes from `offset` on to where the last write has ended. Returns the number of bytes written. */
  readonly write: (fd: number, bytes: Uint8Array, offset: number) => number;
  readonly size: (fd: number) => number;
  readonly truncate: (fd: number, byteCount: number) => void;
  readonly fsync: (fd: number) => void;
  readonly close: (fd: number) => void;
  readonly rename: (from: string, to: string) => void;
  /** Gives a file a second name. */
  readonly link: (path: string, name: string) => void;
  readonly unlink: (path: string) => void;
}

/** The size of a file on disk grows by multiples of this. */
const blockBytes = 4096;
const lineEnd = 0x0a;

const systemCalls: NodesFileCalls = {
  open: openSync,
  write: writeSync,
  size: (fd) => fstatSync(fd).size,
  truncate: ftruncateSync,
  fsync: fsyncSync,
  close: closeSync,
  rename: renameSync,
  link: linkSync,
  unlink: unlinkSync,
};

export interface LoadedNodesFile {
  readonly state: ClusterState;
  /** Whether the file was damaged by a power failure, so that `state` is the last synced version before it. */
  readonly wasCut: boolean;
}

/**
 * Returns the state kept at `path`, or undefined if the file is absent or empty. Throws NodesConfError with path, line and reason
 * if the file cannot be trusted.
 */
export function loadNodesFile(path: string, nowMs: number, newShardId: string): LoadedNodesFile | undefined {
  const read = (bytes: Buffer): ClusterState => parseNodesConf(decodeText(bytes).text, nowMs, newShardId);
  const bytes = readIfThere(path);
  const synced = bytes === undefined ? undefined : readIfThere(syncedVersionOf(path));
  if (bytes === undefined || (bytes.length === 0 && synced === undefined)) return undefined;
  try {
    return synced !== undefined && isCut(bytes, synced) ? { state: read(synced), wasCut: true } : { state: read(bytes), wasCut: false };
  } catch (error) {
    if (!(error instanceof NodesConfError)) throw error;
    if (synced !== undefined) return { state: read(synced), wasCut: true };
    throw new NodesConfError(
      `the cluster config file ${path} is corrupt: ${error.message}. ` +
        'Restore it from a copy, or move it away to start as a new node without slots.',
    );
  }
}

/**
 * Whether the last line, `vars`, may lack its end, so that it would be read without some registers or digits. An editor too may leave the
 * line end out, so a file is whole if that line is the synced one, unless it ends with a block.
 */
function isCut(bytes: Buffer, synced: Buffer): boolean {
  const { text } = decodeText(bytes);
  if (text.endsWith('\n')) return false;
  const lastLine = text.slice(text.lastIndexOf('\n') + 1);
  return bytes.length % blockBytes === 0 || !decodeText(synced).text.endsWith(`\n${lastLine}\n`);
}

/** The file of a running node. */
export class NodesFile implements StateFile {
  readonly #path: string;
  /** The number of writes so far. It tells whether another version was written while one was being synced. */
  #versions = 0;
  #text = '';
  #mayOverwrite = false;
  /** Whether a sync has begun that is not known to have succeeded. */
  #isInDoubt = false;

  constructor(path: string) {
    this.#path = path;
  }

  write(text: string): void {
    this.#versions++;
    this.#mayOverwrite = writeNodesFile(this.#path, text, systemCalls, this.#mayOverwrite);
    this.#text = text;
  }

  sync(): void {
    this.#beginSync();
    syncNodesFile(this.#path);
    this.#mayOverwrite = this.#isInDoubt = false;
  }

  syncLater(done: (error: Error | undefined, isWhole: boolean) => void): void {
    try {
      this.#beginSync();
    } catch (error) {
      done(error as Error, false);
      return;
    }
    const version = this.#versions;
    syncInBackground(this.#path, (fileError) => {
      if (fileError !== undefined) return done(fileError, false);
      return syncInBackground(dirname(this.#path), (directoryError) => {
        const error = directoryError !== undefined && cannotSyncDirectories(directoryError) ? undefined : directoryError;
        const isWhole = error === undefined && version === this.#versions;
        if (isWhole) {
          unlinkIfThere(syncedVersionOf(this.#path), systemCalls);
          this.#mayOverwrite = this.#isInDoubt = false;
        }
        done(error, isWhole);
      });
    });
  }

  /** A file whose sync has failed may lack blocks that no later sync reports, so a new file takes its place. */
  #beginSync(): void {
    if (this.#isInDoubt) {
      this.#mayOverwrite = false;
      this.write(this.#text);
    }
    this.#isInDoubt = true;
  }
}

/**
 * Replaces the version at `path`. A crash of this process leaves either the old version or the new one. Throws errors of the
 * system; the old version stays then. Returns whether the last synced version lies beside the new one. `mayOverwrite` tells
 * that an earlier call has left it so, and that its file may be used again.
 */
export function writeNodesFile(path: string, text: string, calls: NodesFileCalls = systemCalls, mayOverwrite = false): boolean {
  const bytes = Buffer.from(text);
  const synced = mayOverwrite ? 'before' : keepSyncedVersion(path, calls);
  // Blocks reach the disk one by one, and a mixture of two versions might be readable.
  if (!mayOverwrite || bytes.length > blockBytes || !overwrite(path, bytes, calls)) replace(path, bytes, synced, calls);
  return synced !== 'never';
}

/** Syncs the version at `path` to the disk. Throws errors of the system. */
export function syncNodesFile(path: string, calls: NodesFileCalls = systemCalls): void {
  sync(path, calls);
  try {
    sync(dirname(path), calls);
  } catch (error) {
    if (!cannotSyncDirectories(error)) throw error;
  }
  unlinkIfThere(syncedVersionOf(path), calls);
}

/** Returns the path of the last synced version, which exists while nodes.conf itself is not synced. */
function syncedVersionOf(path: string): string {
  return `${path}.synced`;
}

/**
 * When the synced version got its second name: now or before. `never` means that there is no such version, or that the file
 * system allows files only one name.
 */
type Kept = 'now' | 'before' | 'never';

function keepSyncedVersion(path: string, calls: NodesFileCalls): Kept {
  try {
    calls.link(path, syncedVersionOf(path));
    return 'now';
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EEXIST' ? 'before' : 'never';
  }
}

function replace(path: string, bytes: Buffer, synced: Kept, calls: NodesFileCalls): void {
  const temporary = `${path}.tmp-${process.pid}`;
  try {
    writeNew(temporary, bytes, calls);
    if (synced === 'never') sync(temporary, calls);
    calls.rename(temporary, path);
  } catch (error) {
    unlinkIfThere(temporary, calls);
    // Both names now belong to the synced version, which must not be written in place. So the second one is removed.
    if (synced === 'now') unlinkIfThere(syncedVersionOf(path), calls);
    // On a full disk, the only room for another version is in the synced version itself. A power failure at this moment would
    // cost both.
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC' || synced === 'never' || !overwrite(path, bytes, calls)) throw error;
    sync(path, calls);
  }
}

/**
 * Writes the bytes into the file in place, if it has room for them even on a full disk. That is done with one write, so that a
 * crash leaves either version. If the old version was longer, line ends fill the difference.
 */
function overwrite(path: string, bytes: Buffer, calls: NodesFileCalls): boolean {
  const fd = calls.open(path, 'r+');
  try {
    const oldBytes = calls.size(fd);
    if (bytes.length > Math.ceil(oldBytes / blockBytes) * blockBytes) return false;
    const padding = Buffer.alloc(Math.max(0, oldBytes - bytes.length), lineEnd);
    writeAll(fd, Buffer.concat([bytes, padding]), calls);
    if (padding.length > 0) calls.truncate(fd, bytes.length);
    return true;
  } finally {
    calls.close(fd);
  }
}

function readIfThere(path: string): Buffer | undefined {
  try {
    return readFileSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

function writeNew(path: string, bytes: Buffer, calls: NodesFileCalls): void {
  const fd = calls.open(path, 'w');
  try {
    writeAll(fd, bytes, calls);
  } finally {
    calls.close(fd);
  }
}

function writeAll(fd: number, bytes: Buffer, calls: NodesFileCalls): void {
  for (let offset = 0; offset < bytes.length; ) offset += calls.write(fd, bytes, offset);
}

/** Syncs a file or a directory. */
function sync(path: string, calls: NodesFileCalls): void {
  const fd = calls.open(path, 'r');
  try {
    calls.fsync(fd);
  } finally {
    calls.close(fd);
  }
}

/** Syncs a file or a directory, while the thread goes on. */
function syncInBackground(path: string, done: (error: Error | undefined) => void): void {
  open(path, 'r', (openError, fd) => {
    if (openError !== null) return done(openError);
    return fsync(fd, (error) => close(fd, () => done(error ?? undefined)));
  });
}

function unlinkIfThere(path: string, calls: NodesFileCalls): void {
  try {
    calls.unlink(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}
