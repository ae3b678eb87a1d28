/**
 * Replaces, renames and removes files durably, in Node's thread pool, so that a disk that hangs stops no thread.
 * Replacements and removals of one path happen in the order of their calls. All reject with errors of the system.
 */
import { dirname } from 'node:path';
import { fileSystem } from './lazy-modules.ts';
import { cannotSyncDirectories } from './sync-directory.ts';

export interface ReplaceOptions {
  /** A path in the same directory; by default the file's with `.new`. */
  readonly temporary?: string;
  /** The exact permissions; by default 644 less the umask. */
  readonly mode?: number;
}

/** The last unfinished change of each path. These never reject. */
const lastChanges = new Map<string, Promise<void>>();

/** After a crash or a failure, the file has either its old content or the new one. */
export function replaceFile(path: string, content: Uint8Array | string, options: ReplaceOptions = {}): Promise<void> {
  const { temporary = `${path}.new`, mode } = options;
  return inOrder(path, async () => {
    try {
      await writeSynced(temporary, content, mode);
      await renameFile(temporary, path);
    } catch (error) {
      await fileSystem().rm(temporary, { recursive: true, force: true }).catch(ignoreSystemError);
      throw error;
    }
  });
}

/** Does nothing if there is no such directory. */
export function removeFile(path: string): Promise<void> {
  return inOrder(path, async () => {
    await fileSystem().rm(path, { force: true });
    await syncDirectoryInBackground(dirname(path)).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error;
    });
  });
}

/** Renames a synced file within its directory. */
export async function renameFile(from: string, to: string): Promise<void> {
  await fileSystem().rename(from, to);
  await syncDirectoryInBackground(dirname(to));
}

export async function syncFile(path: string): Promise<void> {
  const file = await fileSystem().open(path, 'r');
  await file.sync().finally(() => void file.close().catch(ignoreSystemError));
}

export async function syncDirectoryInBackground(path: string): Promise<void> {
  await syncFile(path).catch((error: unknown) => {
    if (!cannotSyncDirectories(error)) throw error;
  });
}

/** Resolves when this thread has no replacement or removal under way. */
export async function fileChangesEnded(): Promise<void> {
  while (lastChanges.size > 0) await Promise.all(lastChanges.values());
}

/** Handles the rejection of a change that may fail without harm. Throws all errors but those of the system. */
export function ignoreSystemError(error: unknown): void {
  if (typeof (error as NodeJS.ErrnoException).errno !== 'number') throw error;
}

function inOrder(path: string, change: () => Promise<void>): Promise<void> {
  const outcome = lastChanges.get(path)?.then(change) ?? change();
  const forget = (): void => {
    if (lastChanges.get(path) === ended) lastChanges.delete(path);
  };
  const ended = outcome.then(forget, forget);
  lastChanges.set(path, ended);
  return outcome;
}

async function writeSynced(path: string, content: Uint8Array | string, mode: number | undefined): Promise<void> {
  const file = await fileSystem().open(path, 'w', mode === undefined ? 0o644 : 0o600);
  try {
    await file.writeFile(typeof content === 'string' ? Buffer.from(content) : content);
    // Some file systems refuse every chmod.
    if (mode !== undefined && mode !== 0o600) await file.chmod(mode);
    await file.sync();
  } finally {
    await file.close();
  }
}
