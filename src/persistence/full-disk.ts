/** Tells a full disk from other failures: a node that has its data starts on one, and serves reads. */
import { constants } from 'node:os';
import { errnoText } from '../base/errno-text.ts';
import { PersistenceError } from './persistence-error.ts';

const fullErrnos = [constants.errno.ENOSPC, constants.errno.EDQUOT, constants.errno.EFBIG];

/** Returns the errno (positive) if `error` says that a disk, a quota or a file is full. Failures of shards arrive as the texts of file-error.ts. */
export function fullDiskErrno(error: unknown): number | undefined {
  if (error instanceof PersistenceError) return fullErrnos.find((errno) => error.message.endsWith(`: ${errnoText(errno)}`));
  return fullErrnos.find((errno) => (error as NodeJS.ErrnoException).errno === -errno);
}

export function isFullDisk(error: unknown): boolean {
  return fullDiskErrno(error) !== undefined;
}

/** Runs `write`, and returns false if there was no room for it. Throws other errors. */
export function ifThereIsRoom(write: () => void): boolean {
  try {
    write();
    return true;
  } catch (error) {
    if (fullDiskErrno(error) === undefined) throw error;
    return false;
  }
}
