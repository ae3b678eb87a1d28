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
import { readFileSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { dirname } from 'node:path';
import { syncFile } from '../base/durable-file.ts';
import { fileSystem } from '../base/lazy-modules.ts';
import { cannotSyncDirectories } from '../base/sync-directory.ts';
import { decodeText } from '../base/text-file.ts';
import { NodesConfError, parseNodesConf } from './nodes-conf.ts';
import type { ClusterState } from './state.ts';

/** The system calls that are used, all in the background. Tests replace them to inject faults. */
export interface NodesFileCalls {
  readonly open: (path: string, flags: string) => Promise<FileHandle>;
  /** Writes the bytes from `offset` on to where the last write has ended. Returns the number of bytes written. */
  readonly write: (file: FileHandle, bytes: Uint8Array, offset: number) => Promise<number>;
  /** Syncs a file or a directory. */
  readonly fsync: (path: string) => Promise<void>;
  readonly rename: (from: string, to: string) => Promise<void>;
  /** Gives a file a second name. */
  readonly link: (path: string, name: string) => Promise<void>;
}

/** The size of a file on disk grows by multiples of this. */
const blockBytes = 4096;
const lineEnd = 0x0a;

export const systemCalls: NodesFileCalls = {
  open: (path, flags) => fileSystem().open(path, flags),
  write: async (file, bytes, offset) => (await file.write(bytes, offset)).bytesWritten,
  fsync: syncFile,
  rename: (from, to) => fileSystem().rename(from, to),
  link: (path, name) => fileSystem().link(path, name),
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

/** The file of a running node. One call has to end before the next begins. */
export class NodesFile {
  readonly #path: string;
  #text = '';
  #mayOverwrite = false;
  /** Whether a sync has begun that is not known to have succeeded. */
  #isInDoubt = false;

  constructor(path: string) {
    this.#path = path;
  }

  async write(text: string): Promise<void> {
    this.#mayOverwrite = await writeNodesFile(this.#path, text, systemCalls, this.#mayOverwrite);
    this.#text = text;
  }

  async sync(): Promise<void> {
    // A file whose sync has failed may lack blocks that no later sync reports, so a new file takes its place.
    if (this.#isInDoubt) {
      this.#mayOverwrite = false;
      await this.write(this.#text);
    }
    this.#isInDoubt = true;
    await syncNodesFile(this.#path);
    this.#mayOverwrite = this.#isInDoubt = false;
  }
}

/**
 * Replaces the version at `path`. A crash of this process leaves either the old version or the new one. Throws errors of the
 * system; the old version stays then. Returns whether the last synced version lies beside the new one. `mayOverwrite` tells
 * that an earlier call has left it so, and that its file may be used again.
 */
export async function writeNodesFile(
  path: string, text: string, calls: NodesFileCalls = systemCalls, mayOverwrite = false,
): Promise<boolean> {
  const bytes = Buffer.from(text);
  const synced = mayOverwrite ? 'before' : await keepSyncedVersion(path, calls);
  // Blocks reach the disk one by one, and a mixture of two versions might be readable.
  const isOverwritten = mayOverwrite && bytes.length <= blockBytes && await overwrite(path, bytes, calls);
  if (!isOverwritten) await replace(path, bytes, synced, calls);
  return synced !== 'never';
}

/** Syncs the version at `path` to the disk. Throws errors of the system. */
export async function syncNodesFile(path: string, calls: NodesFileCalls = systemCalls): Promise<void> {
  const directorySync = calls.fsync(dirname(path)).catch((error: unknown) => {
    if (!cannotSyncDirectories(error)) throw error;
  });
  const syncs = [calls.fsync(path), directorySync];
  // If one fails, the other must not go on with its descriptor open.
  await Promise.allSettled(syncs);
  await Promise.all(syncs);
  await unlinkIfThere(syncedVersionOf(path));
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

async function keepSyncedVersion(path: string, calls: NodesFileCalls): Promise<Kept> {
  try {
    await calls.link(path, syncedVersionOf(path));
    return 'now';
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EEXIST' ? 'before' : 'never';
  }
}

async function replace(path: string, bytes: Buffer, synced: Kept, calls: NodesFileCalls): Promise<void> {
  const temporary = `${path}.tmp-${process.pid}`;
  try {
    await writeNew(temporary, bytes, calls);
    if (synced === 'never') await calls.fsync(temporary);
    await calls.rename(temporary, path);
  } catch (error) {
    await unlinkIfThere(temporary);
    // Both names now belong to the synced version, which must not be written in place. So the second one is removed.
    if (synced === 'now') await unlinkIfThere(syncedVersionOf(path));
    // On a full disk, the only room for another version is in the synced version itself. A power failure at this moment would
    // cost both.
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC' || synced === 'never') throw error;
    if (!await overwrite(path, bytes, calls)) throw error;
    await calls.fsync(path);
  }
}

/**
 * Writes the bytes into the file in place, if it has room for them even on a full disk. That is done with one write, so that a
 * crash leaves either version. If the old version was longer, line ends fill the difference.
 */
async function overwrite(path: string, bytes: Buffer, calls: NodesFileCalls): Promise<boolean> {
  const file = await calls.open(path, 'r+');
  try {
    const oldBytes = (await file.stat()).size;
    if (bytes.length > Math.ceil(oldBytes / blockBytes) * blockBytes) return false;
    const padding = Buffer.alloc(Math.max(0, oldBytes - bytes.length), lineEnd);
    await writeAll(file, Buffer.concat([bytes, padding]), calls);
    if (padding.length > 0) await file.truncate(bytes.length);
    return true;
  } finally {
    await file.close();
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

async function writeNew(path: string, bytes: Buffer, calls: NodesFileCalls): Promise<void> {
  const file = await calls.open(path, 'w');
  try {
    await writeAll(file, bytes, calls);
  } finally {
    await file.close();
  }
}

async function writeAll(file: FileHandle, bytes: Buffer, calls: NodesFileCalls): Promise<void> {
  for (let offset = 0; offset < bytes.length; ) offset += await calls.write(file, bytes, offset);
}

async function unlinkIfThere(path: string): Promise<void> {
  await fileSystem().unlink(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
  });
}
