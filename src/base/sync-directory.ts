/** Makes the names in a directory durable. Some file systems cannot sync a directory; as in Redis, that is no failure. */
import { closeSync, fsyncSync, openSync } from 'node:fs';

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

/** Whether this error from the sync of a directory says that the file system has no such operation. */
export function cannotSyncDirectories(error: unknown): boolean {
  return ['EINVAL', 'EBADF', 'ENOTSUP'].includes((error as NodeJS.ErrnoException).code ?? '');
}
