/**
 * Keeps a second node off a data directory, by a lock that ends with its process (base/file-lock.ts). The process id of the
 * holder stands in a file beside the lock, which only serves the error message.
 */
import { existsSync } from 'node:fs';
import { replaceFile } from '../base/durable-file.ts';
import { FileLock } from '../base/file-lock.ts';
import { fileSystem } from '../base/lazy-modules.ts';
import { makingDirectory, runJob } from './file-job.ts';
import { isFullDisk } from './full-disk.ts';
import { PersistenceError } from './persistence-error.ts';

export const pidName = 'tessera.pid';
const lockName = 'tessera.lock';

/** Whether a running node holds the directory. */
export function isDirectoryLocked(root: string): boolean {
  if (!existsSync(`${root}/${lockName}`)) return false;
  const lock = FileLock.take(`${root}/${lockName}`);
  lock?.release();
  return lock === undefined;
}

/** Creates the directory `root` if need be, and locks it. Rejects with PersistenceError if it is locked already. */
export async function lockDirectory(root: string, pid: number): Promise<FileLock> {
  const [lockPath, pidPath] = [`${root}/${lockName}`, `${root}/${pidName}`];
  await runJob(makingDirectory(root));
  // Creating the file may wait for the disk. An existing one is not opened, and `take` reports any other failure.
  await fileSystem().open(lockPath, 'wx', 0o644).then((file) => file.close(), () => undefined);
  const lock = FileLock.take(lockPath);
  if (lock === undefined) {
    const holder = await fileSystem().readFile(pidPath, 'utf8').catch(() => 'unknown');
    const remedy = 'Give each node its own dir or appenddirname';
    throw new PersistenceError(`${root} is in use by another node (pid ${holder.trim()}). ${remedy}`);
  }
  try {
    // On a full disk no pid is better than that of an earlier holder.
    await fileSystem().rm(pidPath, { force: true });
    await replaceFile(pidPath, `${pid}\n`, { temporary: `${root}/temp-tessera.pid` });
  } catch (error) {
    if (isFullDisk(error)) return lock;
    lock.release();
    throw error;
  }
  return lock;
}
