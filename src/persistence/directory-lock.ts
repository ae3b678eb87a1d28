/**
 * Keeps a second node off a data directory, by a lock that ends with its process (base/file-lock.ts). The process id of the
 * holder stands in a file beside the lock, which only serves the error message.
 */
import { FileLock } from '../base/file-lock.ts';
import type { Files } from './files.ts';
import { ifThereIsRoom } from './full-disk.ts';
import { PersistenceError } from './persistence-error.ts';
import { readTextFile, replaceTextFile } from './text-file.ts';

export class DirectoryLock {
  readonly #lock: FileLock;

  /** Creates the directory `root` if it does not exist, and locks it. Throws PersistenceError if another process holds the lock. */
  constructor(files: Files, root: string, pid: number) {
    files.makeDirectory(root);
    const lock = FileLock.take(`${root}/tessera.lock`);
    if (lock === undefined) {
      const holder = readTextFile(files, `${root}/tessera.pid`)?.trim() ?? 'unknown';
      throw new PersistenceError(`${root} is in use by another node (pid ${holder}). Give each node its own dir or appenddirname`);
    }
    this.#lock = lock;
    try {
      // On a full disk no pid is better than that of an earlier holder.
      files.remove(`${root}/tessera.pid`);
      ifThereIsRoom(() => replaceTextFile(files, `${root}/tessera.pid`, `${root}/temp-tessera.pid`, `${pid}\n`));
    } catch (error) {
      lock.release();
      throw error;
    }
  }

  release(): void {
    this.#lock.release();
  }
}
