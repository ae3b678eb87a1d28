/** Makes the names in a directory durable. Some file systems cannot sync a directory; as in Redis, that is no failure. */
import { closeSync, fsyncSync, openSync } from 'node:fs';
import { fileSystem } from './lazy-modules.ts';

/** Throws errors of the system. */
export function syncDirectory(path: string): void {
  const directory = openSync(path, 'r');
  try {
    fsyncSync(directory);
  } catch (error) {
    if (!cannotSyncDirectories(error)) throw error;
  } finally {
    closeSync(directory);
  }
}

/** Does the same while the thread goes on. */
export async function syncDirectoryInBackground(path: string): Promise<void> {
  const directory = await fileSystem().open(path, 'r');
  try {
    await directory.sync();
  } catch (error) {
    if (!cannotSyncDirectories(error)) throw error;
  } finally {
    await directory.close();
  }
}

/** Whether this error from the sync of a directory says that the file system has no such operation. */
export function cannotSyncDirectories(error: unknown): boolean {
  return ['EINVAL', 'EBADF', 'ENOTSUP'].includes((error as NodeJS.ErrnoException).code ?? '');
}
